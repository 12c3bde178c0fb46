// Package containers keeps shares of Azure apart while the control plane issues tokens. Such a token reaches a whole container, and
// isthmus can't revoke it early. So a container has either tokens or several shares, never both.
package containers
