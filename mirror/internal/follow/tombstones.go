package follow

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// configLife is how long configs that were read from Kafka count as current. The next read may have to wait for a broker that has died.
const configLife = 10 * time.Second

func (m *mirror) awaitsConfig() error {
	return fmt.Errorf("the agent must read the configs of %s before it copies more: allow its login the operation DescribeConfigs on the topic",
		mirroring.Name(m.source))
}

// maySkip reports whether a cursor may skip offsets that have no records at Kafka. If it may not, maySkip resets the cursor.
func (f *Follower) maySkip(c *cursor) bool {
	m := c.mirror
	present, err := topic.ParseConfig(m.config)
	if err != nil || time.Since(m.configAt) > configLife { // the configs are unknown or old, and compaction may have been turned on since
		c.reading.fail(m.awaitsConfig(), maxPause)
		f.drop(c)
		m.watcher.survey.ring()
		return false
	}
	why := rows.MissedTombstones(c.pass.whole, time.Since(later(c.pass.current, c.complete)), m.stored, present)
	if why != "" {
		f.doubt(c, fmt.Sprintf("partition %d may have missed tombstones of %s: %s", c.index, mirroring.Name(m.source), why))
	}
	return why == ""
}
