// Package mirroring has the limits and terms of mirrors that agents, commands and the control plane agree on.
package mirroring

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Limits of mirrors.
const (
	MaxOfGroup  = 1000 // that one group copies
	MaxOfSource = 1000 // of one topic in this cluster, because a command that changes the topic changes them all
	MaxChain    = 4    // mirrors of mirrors, in a row

	// MaxPartitions bounds the partitions in one report, and in one answer about a source. An answer has at most MaxOfGroup topics.
	MaxPartitions = 10_000
	// MaxGap bounds the offsets without a record in one span.
	MaxGap = 1 << 40
	// MaxOffsets bounds the committed offsets that a group copies from one source, and MaxPatterns its patterns there.
	MaxOffsets, MaxPatterns = 100_000, 20
	// MaxText is how many bytes the control plane keeps of a fault or reason.
	MaxText = 500
)

// How long agents collect records for one object.
const (
	DefaultFreshness = time.Second
	MinFreshness     = 100 * time.Millisecond
	MaxFreshness     = time.Minute
)

const (
	// ReportLife is how long the leader believes a report.
	ReportLife = 15 * time.Second
	// SeenLife is how long a look at a source says that a mirror has caught up.
	SeenLife = 5 * time.Second
	// AnswerTime is how long the leader waits for an agent's answer to a question.
	AnswerTime = 8 * time.Second
	// OffsetsEvery is how often an agent reads the committed offsets at a followed source, and TopicsEvery how often it looks for new topics.
	OffsetsEvery, TopicsEvery = 5 * time.Second, 15 * time.Second
	// Watch is how long agents look for records at the source of a promoted mirror.
	Watch = 7 * 24 * time.Hour
)

// StartNow stands for the present time, as the start of a mirror.
const StartNow = -1

// NoEpoch is an unknown leader epoch.
const NoEpoch = -1

// Stale refuses a row whose span doesn't continue its partition. The agent asks for the position, and reads again from there.
const Stale = kafka.OffsetOutOfRange

// NotPromoted is in the message with which a mirror of Kafka refuses a client's records.
const NotPromoted = "is a mirror of Kafka, and takes records only after isthmus mirror promote"

// Absence is the fault with which an agent says that a source lacks something, such as "topic orders".
func Absence(kafka, thing string) string { return "source " + kafka + " has no " + thing }

// Configs returns the names of the topic configs that a mirror takes from Kafka.
func Configs() []string {
	return []string{
		"cleanup.policy", "delete.retention.ms", "max.compaction.lag.ms", "max.message.bytes",
		"message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.type",
		"min.cleanable.dirty.ratio", "min.compaction.lag.ms", "retention.bytes", "retention.ms",
	}
}

// Name returns a source as people write it: orders, or prod/orders at Kafka.
func Name(s *mirrorpb.Source) string {
	if s.GetKafka() == "" {
		return s.GetTopic()
	}
	return s.GetKafka() + "/" + s.GetTopic()
}
