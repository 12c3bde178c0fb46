// Package usage checks options, and marks errors in the command line and the configuration. The command exits with 2 for those.
package usage

import (
	"fmt"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Error is an error in the command line or the configuration.
type Error struct{ Err error }

func (e Error) Error() string { return e.Err.Error() }

// Unwrap returns the underlying error.
func (e Error) Unwrap() error { return e.Err }

// LoopbackOnly returns an error if other machines could reach an address.
func LoopbackOnly(address, flag string) error {
	loopback, err := units.Loopback(address)
	if err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	if !loopback {
		return fmt.Errorf("%s %s is not a loopback address: use 127.0.0.1", flag, address)
	}
	return nil
}

// PlainText returns an error if other machines could reach an address in plain text, unless that is allowed. The error says what
// to do instead.
func PlainText(address, flag, instead string, allowed bool) error {
	loopback, err := units.Loopback(address)
	if err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	if loopback || allowed {
		return nil
	}
	return fmt.Errorf("%s %s would be reachable from other machines in plain text: %s, or accept that with --insecure", flag, address, instead)
}
