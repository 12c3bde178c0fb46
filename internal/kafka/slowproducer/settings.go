package slowproducer

import (
	"fmt"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka/alias"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// Library is a family of clients with the same settings.
type Library uint8

// The libraries.
const (
	Unknown Library = iota
	Java
	Librdkafka
	FranzGo
	KafkaPython
	Aiokafka
	Sarama
)

// LibraryOf recognizes a library by the name that it sends with ApiVersions.
func LibraryOf(software string) Library {
	if strings.Contains(software, "rdkafka") || strings.HasPrefix(software, "confluent-kafka") {
		return Librdkafka
	}
	return libraries[software]
}

var libraries = map[string]Library{"apache-kafka-java": Java, "kgo": FranzGo, "kafka-python": KafkaPython, "aiokafka": Aiokafka, "sarama": Sarama}

// What the advised settings amount to.
const (
	AdvisedLinger  = 50 * time.Millisecond
	AdvisedRequest = 1_000_000 // bytes
	// JavaRequest is Java's advised max.request.size, in bytes. With its default, a request has room for only one advised batch.
	JavaRequest = 8 << 20
	// JavaPartitions is for how many partitions Java's advised buffer has room. Each batch takes batch.size of it, however empty.
	JavaPartitions = 24
)

// Settings returns the advised settings, as a library spells them. An unknown library gets the names that most have.
func (l Library) Settings() []string {
	switch l {
	case Java:
		return []string{"linger.ms=50", "batch.size=1000000", "buffer.memory=134217728", fmt.Sprint("max.request.size=", JavaRequest)}
	case Librdkafka:
		return []string{"linger.ms=50", "batch.num.messages=100000", "queue.buffering.max.messages=500000"}
	case FranzGo:
		return []string{"kgo.ProducerLinger(50*time.Millisecond),", "kgo.MaxBufferedRecords(500000)"}
	case KafkaPython:
		return []string{"linger_ms=50,", "batch_size=1000000"}
	case Aiokafka:
		return []string{"linger_ms=50,", "max_batch_size=1000000"}
	case Sarama:
		return []string{"config.Producer.Flush.Frequency = 50 * time.Millisecond"}
	default:
		return []string{"linger.ms=50", "batch.size=1000000"}
	}
}

// ConnectionsFor returns how many connections to an agent to advise, for a producer that has some and writes so many partitions on one of
// them. That is a third of all these partitions, rounded up to a power of two. It returns 0 if the producer can't get more.
func ConnectionsFor(partitions, has int) int {
	n := 1
	for 3*n < partitions*has && n < alias.MaxOfAgent {
		n *= 2
	}
	if n <= has {
		return 0
	}
	return n
}

// plainID matches a client id that may be a part of the advice. Any other could pass for further settings, or may have been shortened.
var plainID = lazyregexp.New(`^[\w.,=-]{0,50}$`)

// Settings returns the settings that help the producer.
func (p Producer) Settings() []string {
	all := LibraryOf(p.Software).Settings()
	if p.Cause == Linger { // its batches aren't full. Larger ones would only use up Java's buffer
		return []string{strings.TrimSuffix(all[0], ",")}
	}
	if p.Cause == Requests && LibraryOf(p.Software) == Java { // it may have too many partitions for larger batches
		return all[2:]
	}
	if p.Connections > 0 {
		id := p.ClientID
		if !plainID.MatchString(id) {
			id = "ID"
		}
		return []string{"client.id=" + alias.Asking(id, p.Connections)}
	}
	if p.Cause == Partitions {
		// With a quarter more than a turn takes, a partition finds a free request when its batch is due.
		const step = 100 * time.Millisecond
		all[0] = fmt.Sprintf("linger.ms=%d", (p.Wait*5/4 + step - 1).Truncate(step).Milliseconds())
	}
	return all
}
