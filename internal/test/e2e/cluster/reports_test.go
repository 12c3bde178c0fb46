//go:build e2e

package cluster

import (
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

// These types decode what commands print as JSON. They are declared here again, as they would be in a user's script.

type accessReport struct {
	Topic  string      `json:"topic"`
	Share  string      `json:"share"`
	Access []accessRow `json:"access"`
	// ShareReaders are groups without access to the topic whose agents can read the objects that hold its records.
	ShareReaders []string `json:"share_readers"`
}

type accessRow struct {
	Group      string                 `json:"group"`
	Access     string                 `json:"access"`
	Allowed    bool                   `json:"allowed"`
	Reason     string                 `json:"reason,omitempty"`
	Binding    string                 `json:"binding,omitempty"`
	Identity   string                 `json:"identity,omitempty"`
	Grants     []client.CoveringGrant `json:"grants"`
	Until      time.Time              `json:"until,omitzero"`
	BucketRole string                 `json:"bucket_role,omitempty"`
	LastUsed   time.Time              `json:"last_used,omitzero"`
	Agents     int32                  `json:"agents"`
}

type shareCheck struct {
	Share   string   `json:"share"`
	Live    int      `json:"live"`
	Garbage int      `json:"garbage"`
	Missing []string `json:"missing"`
	Unknown []string `json:"unknown"`
	Marked  bool     `json:"marked"`
}

type clusterCheck struct {
	Percent int          `json:"percent"`
	Shares  []shareCheck `json:"shares"`
}

type skipReport struct {
	Share    string       `json:"share"`
	DryRun   bool         `json:"dry_run"`
	Verified bool         `json:"verified"`
	Records  int64        `json:"records"`
	Objects  int          `json:"objects"`
	Topics   []skippedRow `json:"topics"`
	Intact   int64        `json:"intact"`
	Readable int          `json:"readable"`
	Doubtful int          `json:"doubtful"`
}

type skippedRow struct {
	Topic     string `json:"topic"`
	Deleted   bool   `json:"deleted,omitempty"`
	Records   int64  `json:"records"`
	Objects   int    `json:"objects"`
	Fault     string `json:"fault"`
	WrittenBy string `json:"written_by"`
	FoundBy   string `json:"found_by"`
}

type revocation struct {
	Bindings, Grants []string
	Applied          bool
}

type restoreReport struct {
	Topics         int
	Authority, Pin string
	Missing        []string
}

type statusReport struct {
	State, Leader string
	Findings      []finding
	Throughput    *throughput
	Agents        []map[string]any
	Groups        []struct {
		Agents     int
		Throughput throughput
	}
	Shares []struct {
		StoredBytes int64 `json:"stored_bytes"`
	}
	TopicList []struct {
		StoredBytes int64 `json:"stored_bytes"`
		Throughput  throughput
	} `json:"topics"`
	ConsumerGroups []struct {
		Members bool
		Lag     int64 `json:"lag_records"`
	} `json:"consumer_groups"`
}

type finding struct{ Kind, Text string }

type throughput struct {
	BytesIn    int64 `json:"bytes_in"`
	RecordsOut int64 `json:"records_out"`
}

// demoSnapshot is an event of the demo's page. The demo's result has some of its fields.
type demoSnapshot struct {
	Produced, Consumed, Puts, Gets, Lag int64

	ProduceRate float64 `json:"produce_rate"`
	ConsumeRate float64 `json:"consume_rate"`
	Revoked     bool    `json:"analytics_revoked"`
	Topic       string
	Agents      []demoAgent
	Thief       struct{ Attempts, Denied int64 }
	Request     struct{ Asked, Approved string }
	Revocation  struct{ Count int }
	Filtered    struct{ Sent, Read string }
	Followed    struct {
		Text   string
		Stored float64 `json:"stored_ms"`
		Read   float64 `json:"read_ms"`
	}
}

type demoAgent struct {
	Name string
	Up   bool
}
