package queuepb

// The limits of a Call.
const (
	// MaxBytes limits its encoding. It has room for all that the other limits allow.
	MaxBytes = 8 << 20
	// MaxPartitions keeps one call from delaying others. An agent makes several calls for a larger share session.
	MaxPartitions = 1000
	// MaxRanges limits the acknowledgements of all partitions together, and likewise their empty ranges.
	MaxRanges = 100_000
	// MaxUndelivered limits the undelivered ranges of each partition.
	MaxUndelivered = 2
	// MaxMember is the longest id of a member in bytes, as in Kafka.
	MaxMember = 36
)
