// Package mirrorpb has the messages about mirrors that roles, commands and the control plane share.
package mirrorpb
