package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Feature is one of Kafka's features, from which clients infer which protocols they may use. Its level is finalized, and nothing
// changes it but an upgrade. A feature that is left out has level 0.
type Feature struct {
	Name          string
	Lowest, Level int16

	needs kmsg.Key // the feature is on if this request is advertised
}

var features = []Feature{
	// Tools infer Kafka's release from this. 7 is 3.3-IV3, the lowest that Kafka 4 knows, and 25 is 4.0-IV3.
	{"metadata.version", 7, 25, kmsg.ApiVersions},
	// Each transaction has its own producer epoch (KIP-890).
	{"transaction.version", 0, 2, kmsg.ApiVersions},
	{"group.version", 0, 1, kmsg.ConsumerGroupHeartbeat},
	{"share.version", 0, 1, kmsg.ShareGroupHeartbeat},
	{"streams.version", 0, 1, kmsg.StreamsGroupHeartbeat},
}

// Features returns the features that are on, given which requests are served.
func Features(served func(key int16) bool) []Feature {
	return slices.DeleteFunc(slices.Clone(features), func(f Feature) bool { return f.needs != kmsg.ApiVersions && !served(int16(f.needs)) })
}

// featuresEpoch must rise with every change to the finalized features. If two agents answer differently, clients keep the answer
// with the higher epoch.
func featuresEpoch(on []Feature) int64 { return int64(len(on)) }
