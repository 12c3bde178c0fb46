package cli

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Milliseconds is a time span in a quota. As text it is a duration, such as 15m.
type Milliseconds int64

// Set implements pflag.Value.
func (m *Milliseconds) Set(s string) error {
	d, err := units.ParseDuration(s)
	switch {
	case err != nil:
		return err
	case d < 0:
		return fmt.Errorf("%q must not be negative; 0 is no limit", s)
	case d > 0 && d < time.Millisecond: // it would be rounded to 0
		return fmt.Errorf("%q is less than a millisecond; 0 is no limit", s)
	}
	*m = Milliseconds(d.Milliseconds())
	return nil
}

// String implements pflag.Value.
func (m *Milliseconds) String() string {
	if *m == 0 {
		return "0"
	}
	return (time.Duration(*m) * time.Millisecond).String()
}

// Type implements pflag.Value.
func (m *Milliseconds) Type() string { return "duration" }
