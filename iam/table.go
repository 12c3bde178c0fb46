package iam

import (
	"strings"
	"time"
)

// TableScope is the tables of a share that one grant covers.
type TableScope struct {
	Topic  string    // empty: all
	Prefix bool      // all topics whose names begin with Topic
	Until  time.Time // zero: no end
}

// Below returns what the keys of the tables' files begin with, after CLUSTER/tables/SHARE/.
func (s TableScope) Below() string {
	if s.Topic == "" || s.Prefix {
		return s.Topic
	}
	return s.Topic + "/"
}

// Covers reports whether s has every table that other can have, whenever they end.
func (s TableScope) Covers(other TableScope) bool { return strings.HasPrefix(other.Below(), s.Below()) }
