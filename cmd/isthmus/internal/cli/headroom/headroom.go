// Package headroom postpones garbage collection while the program starts.
//
// The libraries allocate about 12 MB before a command runs, and keep most of it. Collecting three times meanwhile took a third of a short
// command's processor time. This package imports nothing, so Go initializes it before those libraries.
package headroom

// ballast raises the collector's goal. Its pages are never touched, so they take no memory.
var ballast []byte //nolint:unused // only the collector reads it

func init() { ballast = make([]byte, 24<<20) }

// Release lets the collector's goal follow the real heap again, from its next run on.
func Release() { ballast = nil }
