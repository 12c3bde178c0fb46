package coordinator

import (
	"errors"
	"time"
)

// Config limits the groups. Names in brackets are Kafka's broker configs.
type Config struct {
	// MinSessionTimeout and MaxSessionTimeout limit the session timeout of members
	// [group.min.session.timeout.ms, group.max.session.timeout.ms].
	MinSessionTimeout, MaxSessionTimeout time.Duration
	// InitialRebalanceDelay is how long an empty group waits for more members
	// after its first one [group.initial.rebalance.delay.ms].
	InitialRebalanceDelay time.Duration
	// NewMemberJoinTimeout is how long a group waits for a new member that does not know
	// its id, because such a member cannot send heartbeats.
	NewMemberJoinTimeout time.Duration
	// MaxMembers is the maximum number of members of a group, including pending ones
	// [group.max.size].
	MaxMembers int
	// MaxGroups is the maximum number of groups, including empty ones. Restored groups
	// may exceed it.
	MaxGroups int
	// MaxGroupBytes limits the subscriptions of all members that the leader of a group
	// receives.
	MaxGroupBytes int
	// MaxTotalBytes limits the memory of the members of all groups. Equal metadata of
	// several members counts once.
	MaxTotalBytes int
}

// Default returns Kafka's defaults with two differences. The initial delay is shorter:
// 250 ms is enough for members that start together, and a single one does not wait for
// three seconds. And there are limits where Kafka has none.
func Default() Config {
	return Config{
		MinSessionTimeout:     6 * time.Second,
		MaxSessionTimeout:     30 * time.Minute,
		InitialRebalanceDelay: 250 * time.Millisecond,
		NewMemberJoinTimeout:  5 * time.Minute,
		MaxMembers:            10_000,
		MaxGroups:             100_000,
		MaxGroupBytes:         128 << 20,
		MaxTotalBytes:         1 << 30,
	}
}

// Validate reports all errors at once.
func (c Config) Validate() error {
	var errs []error
	if c.MinSessionTimeout < time.Millisecond {
		errs = append(errs, errors.New("coordinator: min session timeout must be at least 1ms"))
	}
	if c.MaxSessionTimeout < c.MinSessionTimeout {
		errs = append(errs, errors.New("coordinator: max session timeout must not be below the min session timeout"))
	}
	if c.InitialRebalanceDelay < 0 {
		errs = append(errs, errors.New("coordinator: initial rebalance delay must not be negative"))
	}
	if c.NewMemberJoinTimeout < time.Millisecond {
		errs = append(errs, errors.New("coordinator: new member join timeout must be at least 1ms"))
	}
	if c.MaxMembers < 1 || c.MaxGroups < 1 {
		errs = append(errs, errors.New("coordinator: max members and max groups must be at least 1"))
	}
	if c.MaxGroupBytes < 1 || c.MaxTotalBytes < c.MaxGroupBytes {
		errs = append(errs, errors.New("coordinator: max group bytes must be at least 1, and max total bytes no less"))
	}
	return errors.Join(errs...)
}
