package slowproducer

import (
	"slices"
	"testing"
	"time"
)

func TestMergePromisesTheLeastAndFitsTheMostPartitions(t *testing.T) {
	got := Merge([]Producer{
		{ClientID: "a", Cause: Linger, Bytes: 1, Wait: 50}, {ClientID: "b", Cause: Partitions, Bytes: 4, Wait: 300, Connections: 4},
		{ClientID: "a", Cause: Linger, Bytes: 2, Wait: 30}, {ClientID: "b", Cause: Partitions, Bytes: 4, Wait: 900},
		{ClientID: "a", Software: "kgo", Cause: Linger, Bytes: 5, Wait: 40},
	})
	want := []Producer{
		{ClientID: "b", Cause: Partitions, Bytes: 8, Wait: 900, Connections: 4}, {ClientID: "a", Software: "kgo", Cause: Linger, Bytes: 5, Wait: 40},
		{ClientID: "a", Cause: Linger, Bytes: 3, Wait: 30},
	}
	if !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestSettingsFitTheLibrary(t *testing.T) {
	for want, p := range map[string]Producer{
		"buffer.memory=134217728":             {Software: "apache-kafka-java"},
		"queue.buffering.max.messages=500000": {Software: "confluent-kafka-dotnet"},
		"linger.ms=1200":                      {Software: "rust-rdkafka", Cause: Partitions, Wait: 950 * time.Millisecond},
		"kgo.MaxBufferedRecords(500000)":      {Software: "kgo"},
		"max.request.size=8388608":            {Software: "apache-kafka-java", Cause: Batches},
		"client.id=a,zone=b,connections=8":    {ClientID: "a,zone=b", Software: "librdkafka", Cause: Partitions, Connections: 8},
		"client.id=a,connections=16":          {ClientID: "a,connections=2", Software: "librdkafka", Cause: Partitions, Connections: 16},
		"client.id=ID,connections=4":          {ClientID: "a\nacks=0", Software: "librdkafka", Cause: Partitions, Connections: 4},
		"batch.size=1000000":                  {},
	} {
		if !slices.Contains(p.Settings(), want) {
			t.Errorf("%+v: %q lack %s", p, p.Settings(), want)
		}
	}
}

// With 200 partitions, batches of a megabyte raised the median of a Java producer from half a second to eight seconds.
func TestAShortLingerNeedsNoLargerBatches(t *testing.T) {
	for software, want := range map[string]string{"apache-kafka-java": "linger.ms=50", "kafka-python": "linger_ms=50"} {
		if got := (Producer{Software: software, Cause: Linger}).Settings(); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: %q", software, got)
		}
	}
}

func TestFullRequestsNeedNoLargerBatches(t *testing.T) {
	got := Producer{Software: "apache-kafka-java", Cause: Requests}.Settings()
	if !slices.Equal(got, []string{"buffer.memory=134217728", "max.request.size=8388608"}) {
		t.Errorf("%q", got)
	}
}

func TestConnectionsAreAThirdOfThePartitions(t *testing.T) {
	for _, c := range []struct{ partitions, has, want int }{{6, 1, 2}, {7, 1, 4}, {24, 1, 8}, {25, 1, 16}, {256, 1, 32}, {12, 2, 8}, {6, 20, 32}, {8, 32, 0}} {
		if got := ConnectionsFor(c.partitions, c.has); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}
