// Package lint tests the structure of the repository: which packages may import which, that every package is
// documented, and that the docs match the code. It contains only tests.
package lint
