package control

import "github.com/isthmusdata/isthmus/control/internal/base"

// This file re-exports names of the internal package base.

// Meta identifies the cluster and its incarnation. It never changes during an incarnation.
type Meta = base.Meta

// Limits configures how much the state may hold (I10) and how long it keeps things. All nodes must use the same limits, because a replay
// with other limits could place a batch that was refused (I11). So each snapshot contains the limits, and so does a new leader's first
// command (see Limits.Proto). The limits given to NewState apply only until the state gets such a snapshot or command.
type Limits = base.Limits

// Default returns limits that suit a control node with 16 GiB of memory.
func Default() Limits { return base.Default() }

// ErrSnapshot is the error of an invalid snapshot.
var ErrSnapshot = base.ErrSnapshot
