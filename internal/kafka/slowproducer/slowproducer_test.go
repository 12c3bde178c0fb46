package slowproducer

import (
	"slices"
	"testing"
	"time"
)

func TestMergePromisesTheLeastAndFitsTheMostPartitions(t *testing.T) {
	got := Merge([]Producer{
		{ClientID: "a", Cause: Linger, Bytes: 1, Wait: 50}, {ClientID: "b", Cause: Partitions, Bytes: 4, Wait: 300},
		{ClientID: "a", Cause: Linger, Bytes: 2, Wait: 30}, {ClientID: "b", Cause: Partitions, Bytes: 4, Wait: 900},
		{ClientID: "a", Software: "kgo", Cause: Linger, Bytes: 5, Wait: 40},
	})
	want := []Producer{
		{ClientID: "b", Cause: Partitions, Bytes: 8, Wait: 900}, {ClientID: "a", Software: "kgo", Cause: Linger, Bytes: 5, Wait: 40},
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
