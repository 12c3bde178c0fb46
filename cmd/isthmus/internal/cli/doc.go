// Package cli is what all commands share: options from flags, variables, files and contexts; the connection to the control plane; tables,
// JSON and notes; questions; and completion. It knows no command.
package cli
