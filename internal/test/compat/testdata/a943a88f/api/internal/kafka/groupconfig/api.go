package groupconfig

import time "time"

type Config struct {
	Consumer              Timing
	Share                 Timing
	Streams               Timing
	RecordLock            time.Duration
	DeliveryLimit         int
	RecordLocks           int
	Reset                 Reset
	ReadCommitted         bool
	Renew                 bool
	StandbyReplicas       int
	InitialRebalanceDelay time.Duration
}

type Reset struct {
	Earliest   bool
	ByDuration bool
	Duration   time.Duration
}

type Timing struct {
	SessionTimeout     time.Duration
	HeartbeatInterval  time.Duration
	AssignmentInterval time.Duration
}
