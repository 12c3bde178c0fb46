package kafkadiff

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestScriptsAreValid finds mistakes in the scripts without a server.
func TestScriptsAreValid(t *testing.T) {
	scripts, err := Read("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, sc := range scripts.scenarios {
		r := (&Server{}).newRun(runMark, time.Now())
		for _, s := range sc.steps {
			if s.finish {
				continue
			}
			if _, err := r.request(s, 0); err != nil {
				t.Error(err)
			}
			for _, keep := range s.keep {
				r.values[keep[0]] = "1"
			}
		}
	}
}

func TestWhatFailsTheComparison(t *testing.T) {
	scripts := &Scripts{}
	if err := scripts.parse("x", "scenario s\ncase: DeleteRecords {}\ndiffers *[1].ErrorCode 0 3 | why\ndiffers *.LowWatermark 1 2"); err != nil {
		t.Fatal(err)
	}
	server := &Server{versions: map[int16]versions{int16(kmsg.DeleteRecords): {0, 1}}}
	type partition = kmsg.DeleteRecordsResponseTopicPartition
	answerOf := func(partitions ...partition) answer {
		return server.newRun(runMark, time.Now()).flatten(&kmsg.DeleteRecordsResponse{Topics: []kmsg.DeleteRecordsResponseTopic{{Topic: "t", Partitions: partitions}}})
	}
	c := Compare(scripts, server, server, "none")
	c.judge(sent{scripts.scenarios[0].steps[0], 1}, compare(
		answerOf(partition{LowWatermark: 5}, partition{Partition: 1, LowWatermark: 5}, partition{Partition: 2}, partition{Partition: 3}),
		answerOf(partition{Partition: 3}, partition{Partition: 1, LowWatermark: -1, ErrorCode: 3}, partition{LowWatermark: 6})))
	c.checkCoverage()
	const want = `no script compares DeleteRecords, in versions [0]
x:2: DeleteRecords, case: Topics[t].Partitions[0].LowWatermark is 5 at Apache Kafka and 6 at isthmus, in versions [1]
x:2: DeleteRecords, case: Topics[t].Partitions[2] is present at Apache Kafka and absent at isthmus, in versions [1]
x:4: this difference didn't occur`
	if got := strings.Join(c.Faults(), "\n"); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
