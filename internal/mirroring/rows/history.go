package rows

import (
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// This file tells whether Kafka's log still continues what a mirror has.

// deleteHorizonBit is the attribute of a batch that log compaction has rewritten, although it has kept all records.
const deleteHorizonBit = 0x40

// checksumOf returns the checksum of a batch that is as its producer wrote it, or else 0.
func checksumOf(b record.Batch) uint32 {
	if int64(b.NumRecords()) < offsets(b) || b.Attributes()&deleteHorizonBit != 0 {
		return 0
	}
	return b.CRC()
}

// Compare looks for the batch before Next in an answer that began earlier. A Kafka that was put back to a snapshot gives out the same
// offsets and leader epochs again, so only the records show that. reached is false if the answer ends too early.
func (b *Builder) Compare(data []byte) (reached, differs bool) {
	for {
		batch, rest, err := record.Split(data)
		if err != nil {
			return !errors.Is(err, record.ErrTruncated), false // Add reports the damage
		}
		if data = rest; batch.BaseOffset()+offsets(batch) >= b.at.next {
			now := checksumOf(batch)
			return true, batch.BaseOffset() < b.at.next && now != 0 && b.at.checksum != 0 && now != b.at.checksum
		}
	}
}

// MissedTombstones says why offsets that are missing at Kafka may have been tombstones for the mirror's records, or returns "". whole is
// from the position, and behind is the time since the partition was last complete. Kafka's present configs must be among configs.
func MissedTombstones(whole bool, behind time.Duration, configs ...topic.Config) string {
	if whole {
		return "offsets are missing there, and its configs for compaction have changed while the mirror was behind"
	}
	for _, c := range configs {
		if c.Cleanup.Keyed() && behind.Milliseconds() > c.DeleteRetentionMs {
			return fmt.Sprintf("it was behind for longer than delete.retention.ms, %v", time.Duration(c.DeleteRetentionMs)*time.Millisecond)
		}
	}
	return ""
}
