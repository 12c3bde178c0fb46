package records

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Produce writes the records of an input to a topic. Writes are idempotent, and each partition preserves their order.
type Produce struct {
	Brokers     brokers.Config
	Topic       string
	Input       Input
	Key         *string            // for records without a key
	Headers     []kgo.RecordHeader // for all records, after their own
	Partition   int32              // for all records; AnyPartition: chosen by the key
	Repartition bool               // ignore the partitions that the input names
	Compression string             // none, gzip, snappy, lz4 or zstd
	Create      bool               // let the cluster create the topic
	Interactive bool               // a user is typing the input, so each line is sent immediately

	Places io.Writer // gets one JSON object for each written record; may be nil
	Notes  io.Writer // for the user
}

// AnyPartition lets the key choose the partition of a record.
const AnyPartition = anyPartition

// Codecs are the compression codecs by their names.
var Codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

const (
	linger      = 50 * time.Millisecond // as docs/use/clients.md advises
	stay        = 1 << 20               // bytes of keyless records to write to one partition before moving to the next
	maxPending  = 64 << 20              // bytes that are sent or wait to be sent
	maxMerged   = 8 << 20               // bytes of a batch before compression, which each of its readers may hold
	leastBatch  = 512                   // the lowest limit for batches that franz-go takes
	maxRecords  = 200_000               // records that are pending; each needs about 300 extra bytes
	deliverIn   = 2 * time.Minute       // Kafka's default delivery.timeout.ms
	noticeAfter = 5 * time.Second       // without an acknowledgement
)

// Run writes all records of in, which it reads while it writes.
func (p *Produce) Run(ctx context.Context, in io.Reader) error {
	admin, err := brokers.Connect(ctx, p.Brokers, kgo.ClientID("isthmus-produce"))
	if err != nil {
		return err
	}
	defer admin.Close()
	w, err := p.begin(ctx, admin, in)
	if err != nil {
		return err
	}
	client, err := brokers.Connect(ctx, p.Brokers, w.options()...)
	if err != nil {
		return err
	}
	defer client.Close()
	w.client = client
	return w.run(ctx, in)
}

// options are those of the client that writes.
func (w *writing) options() []kgo.Opt {
	wait := linger
	if w.Interactive {
		wait = 0
	}
	options := []kgo.Opt{
		kgo.ClientID("isthmus-produce"), kgo.RecordPartitioner(partitioner{kgo.StickyKeyPartitioner(nil)}), kgo.ProducerBatchCompression(Codecs[w.Compression]),
		kgo.ProducerLinger(wait), kgo.ProducerBatchMaxBytes(int32(w.most)), kgo.BrokerMaxWriteBytes(int32(max(100<<20, 2*w.most))),
		kgo.MaxBufferedBytes(max(maxPending, 2*w.most)), kgo.MaxBufferedRecords(maxRecords),
		// The process ends after a failure and sends nothing again, so giving up is safe. franz-go's own timeout counts from a
		// record's timestamp, which may be old.
		kgo.AllowIdempotentProduceCancellation(),
	}
	switch {
	case w.most < leastBatch: // the client can't keep batches so small, unless each has one record
		options = append(options, kgo.ProducerBatchMaxBytes(leastBatch), kgo.MaxBufferedRecords(1), kgo.ProducerLinger(0))
	case w.asSent:
		// Idempotence allows five batches in flight for a partition, so their size sets its throughput. Batches that wait are merged until
		// they are full after compression.
		options = append(options, kgo.StreamingCompression(), kgo.MaxDecompressBatchBytes(max(maxMerged, w.most)))
	}
	return options
}

// begin refuses what it can before anything changes, and then creates the topic if necessary.
func (p *Produce) begin(ctx context.Context, admin *brokers.Client, in io.Reader) (*writing, error) {
	topics, err := describe(ctx, admin, producing, p.Topic)
	w := &writing{Produce: p, missing: errors.As(err, new(unknownTopic)), failed: make(chan struct{})}
	switch {
	case w.missing && !p.Create:
		return nil, fmt.Errorf("%w\nisthmus topic create %s creates it, and so does --create if the cluster allows it", err, p.Topic)
	case err != nil && !w.missing:
		return nil, err
	}
	if w.encoding, err = p.encoders(ctx); err != nil {
		return nil, err
	}
	if w.missing {
		w.limits = newTopicLimits(ctx, admin)
		if err := w.check(ctx, in); err != nil {
			return nil, fmt.Errorf("%w\ntopic %s was not created", err, p.Topic)
		}
		if topics, err = create(ctx, admin, p.Topic); err != nil {
			return nil, err
		}
		w.missing = false
	}
	assumed := w.limits
	w.limits = topicLimits(ctx, admin, topics[p.Topic])
	if w.partitions == assumed.partitions && w.most == assumed.most { // the input has passed them already
		return w, nil
	}
	return w, w.check(ctx, in)
}

// check finds the faults that show before the first record is sent.
func (w *writing) check(ctx context.Context, in io.Reader) error {
	if w.Partition >= w.partitions {
		return fmt.Errorf("topic %s has no partition %d: its last one is %d", w.Topic, w.Partition, w.partitions-1)
	}
	if file, ok := in.(io.ReadSeeker); ok && w.Input.isJSONFile() {
		if err := w.checkFile(ctx, file); err != nil {
			return fmt.Errorf("%w\nnothing was written", err)
		}
	}
	return nil
}

// checkFile reads a whole file without writing, and rewinds it. Records can't be taken back, and unlike lines, the rest of an array is
// hard to send alone.
func (w *writing) checkFile(ctx context.Context, file io.ReadSeeker) error {
	next, err := w.Input.open(file, w.most)
	if err != nil {
		return err
	}
	defer progress.Begin(ctx, "checking the file").End()
	for number := int64(1); ctx.Err() == nil; number++ {
		record, line, err := next()
		if errors.Is(err, io.EOF) {
			_, err := file.Seek(0, io.SeekStart)
			return err
		}
		if err := w.prepare(item{record, origin{number, line}, err}); err != nil {
			return err
		}
	}
	return errors.New("interrupted")
}

// writing is one run of Produce.
type writing struct {
	*Produce
	limits
	missing  bool // the topic is not created yet
	client   *brokers.Client
	encoding []encoder

	pending  sync.WaitGroup // records without a result
	mu       sync.Mutex
	sent     int64
	written  int64
	first    origin // of the first record that failed
	err      error  // why
	failed   chan struct{}
	printing error // why writing to Places stopped
}

// item is the next element of the input.
type item struct {
	record *kgo.Record
	origin origin
	err    error
}

// origin is where a record is in the input. Both numbers begin at 1.
type origin struct{ number, line int64 }

func (w *writing) run(ctx context.Context, in io.Reader) error {
	// An interrupt stops the reading. Records that were already sent get a little more time.
	sending, giveUp := context.WithCancelCause(context.WithoutCancel(ctx))
	defer giveUp(nil)
	defer context.AfterFunc(ctx, func() { time.AfterFunc(noticeAfter, func() { giveUp(errors.New("interrupted")) }) })()
	defer w.watchSilence(giveUp)()
	defer progress.Watch(ctx, func() string { return w.progress(in) }).End()

	reading, stop := context.WithCancel(ctx)
	defer stop()
	items := make(chan item, 1000)
	go w.read(reading, in, items)
	wrong := w.send(ctx, sending, items)
	stop()
	if w.client.Flush(sending) != nil {
		w.client.Close() // gives every record a result
	}
	w.pending.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprintf(w.Notes, "wrote %s to %s\n", words.Plural(w.written, "record"), w.Topic)
	switch cause := context.Cause(sending); {
	case w.err != nil && errors.Is(cause, errMirror):
		return fmt.Errorf("topic %s %w: until then, produce to its source", w.Topic, cause)
	case w.err != nil && cause != nil:
		return fmt.Errorf("%s: %w, so it and later records may or may not be written", w.at(w.first), cause)
	case w.err != nil:
		return fmt.Errorf("%s: %w", w.at(w.first), w.err)
	case wrong != nil:
		return wrong
	case w.printing != nil && !errors.Is(w.printing, syscall.EPIPE):
		return fmt.Errorf("print where the records are: %w", w.printing)
	}
	return nil
}

// at names a position in the input. A template may read several lines for a record, or none. A whole array may be on one line.
func (w *writing) at(o origin) string {
	switch {
	case strings.Contains(w.Input.Format, "%"):
		return fmt.Sprintf("record %d", o.number)
	case w.Input.isJSONFile():
		return fmt.Sprintf("record %d, line %d", o.number, o.line)
	}
	return fmt.Sprintf("line %d", o.line)
}

func (w *writing) read(ctx context.Context, in io.Reader, items chan<- item) {
	defer close(items)
	next, err := w.Input.open(in, w.most)
	for number := int64(1); err == nil; number++ {
		i := item{origin: origin{number: number}}
		i.record, i.origin.line, i.err = next()
		if err = i.err; errors.Is(err, io.EOF) {
			return
		}
		select {
		case items <- i:
		case <-ctx.Done():
			return
		}
	}
	if next == nil {
		items <- item{origin: origin{1, 1}, err: err}
	}
}

// send sends records until the input ends or something fails. It returns the error of the input.
func (w *writing) send(ctx, sending context.Context, items <-chan item) error {
	for {
		select {
		case <-w.failed:
			return nil
		case <-ctx.Done():
			if w.Interactive {
				return nil // everything that was typed is sent
			}
			return errors.New("interrupted before the end of the input")
		case i, ok := <-items:
			if !ok {
				return nil
			}
			if err := w.prepare(i); err != nil {
				return err
			}
			w.mu.Lock()
			w.sent++
			w.mu.Unlock()
			w.pending.Add(1)
			w.client.Produce(sending, i.record, func(r *kgo.Record, err error) { w.done(r, i.origin, err) })
		}
	}
}

// prepare makes a record ready to be sent. Its error names the place in the input.
func (w *writing) prepare(i item) error {
	if i.err == nil {
		i.err = w.complete(i.record)
	}
	if i.err == nil && batchSize(i.record) > w.most {
		i.err = tooLarge{w.most}
	}
	if i.err == nil {
		return nil
	}
	if errors.As(i.err, new(tooLarge)) {
		i.err = w.tooLarge()
	}
	return fmt.Errorf("%s: %w", w.at(i.origin), i.err)
}

// batchSize returns the size of a batch with only this record. franz-go refuses a larger one too, but only after it has taken others.
func batchSize(r *kgo.Record) int {
	const batchHeader, attributesAndDeltas = 65, 3
	withLength := func(n int) int { return kbin.VarintLen(int32(n)) + n }
	size := attributesAndDeltas + withLength(len(r.Key)) + withLength(len(r.Value)) + kbin.VarintLen(int32(len(r.Headers)))
	for _, h := range r.Headers {
		size += withLength(len(h.Key)) + withLength(len(h.Value))
	}
	return batchHeader + withLength(size)
}

// complete applies the options that affect every record.
func (w *writing) complete(r *kgo.Record) error {
	r.Topic = w.Topic
	if field := w.Input.KeyField; field != nil {
		var err error
		if r.Key, err = field.key(r.Value); err != nil && w.Key == nil {
			return fmt.Errorf("%w (--key gives such records a key)", err)
		}
		r.Partition = anyPartition // the one in the input belongs to another key
	}
	if r.Key == nil && w.Key != nil {
		r.Key = []byte(*w.Key)
	}
	r.Headers = append(r.Headers, w.Headers...)
	for _, e := range w.encoding {
		if err := e.encode(r); err != nil {
			return err
		}
	}
	if w.Repartition || w.Partition != anyPartition {
		r.Partition = w.Partition
	}
	if r.Partition >= w.partitions {
		return fmt.Errorf("it is for partition %d, but the last one of topic %s is %d: --partition auto chooses partitions by key", r.Partition, w.Topic, w.partitions-1)
	}
	return nil
}

func (w *writing) tooLarge() error {
	verb := "alter"
	if w.missing {
		verb = "create"
	}
	return fmt.Errorf("the record is too large: topic %s takes %s at once. Split it, or raise the topic's max.message.bytes "+
		"(isthmus topic %s %s --config max.message.bytes=10MiB)", w.Topic, units.Bytes(w.most), verb, w.Topic)
}

// done handles the result of a record. franz-go calls it for one record at a time.
func (w *writing) done(r *kgo.Record, from origin, err error) {
	defer w.pending.Done()
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		w.written++
		if w.Places != nil && w.printing == nil {
			w.printing = json.NewEncoder(w.Places).Encode(place{from.line, r.Topic, r.Partition, r.Offset, r.Timestamp.UnixMilli()})
		}
		return
	}
	if w.err == nil {
		close(w.failed)
	} else if from.number > w.first.number {
		return
	}
	w.first, w.err = from, w.explain(r, err)
}

// place is where a record was written.
type place struct {
	Line      int64  `json:"line"` // of the input; with a template, the number of the record
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Timestamp int64  `json:"timestamp"` // in milliseconds since 1970
}

func (w *writing) explain(r *kgo.Record, err error) error {
	text := w.client.Refusal(r.Partition)
	switch {
	case errors.Is(err, kerr.MessageTooLarge):
		return w.tooLarge()
	case text != "":
		name, _, _ := strings.Cut(err.Error(), ":")
		return fmt.Errorf("the broker refuses the record: %s (%s)", text, name)
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		return fmt.Errorf("%w These agents or this client may not write.\nTo find out why, run: %s", err, why(w.Topic, "", producing))
	}
	return err
}

var errMirror = errors.New(mirroring.NotPromoted)

// progress counts the acknowledged records. The size of a file also tells about how many there will be.
func (w *writing) progress(in io.Reader) string {
	w.mu.Lock()
	written, sent := w.written, w.sent
	w.mu.Unlock()
	text := "wrote " + words.CountOf(written, "record")
	if file, is := in.(*os.File); is && sent > 0 {
		info, statErr := file.Stat()
		if read, err := file.Seek(0, io.SeekCurrent); err == nil && statErr == nil && info.Mode().IsRegular() && info.Size() > 0 {
			text += fmt.Sprintf(" (%.0f%%)", min(99, 100*float64(read)/float64(info.Size())*float64(written)/float64(sent)))
		}
	}
	return text
}

// refusal tells why brokers last refused records, which the client then sends again.
func (w *writing) refusal() string {
	for i := range w.partitions {
		if text := w.client.Refusal(i); text != "" {
			return "they last said: " + printable.Line(text)
		}
	}
	return "they have given no reason"
}

// watchSilence warns the user while no broker acknowledges records, and gives up after deliverIn.
func (w *writing) watchSilence(giveUp context.CancelCauseFunc) (stop func()) {
	ticker, done := time.NewTicker(noticeAfter), make(chan struct{})
	go func() {
		last, since := int64(0), time.Now()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			}
			w.mu.Lock()
			written, waiting := w.written, w.sent-w.written
			w.mu.Unlock()
			switch {
			case written != last || waiting == 0:
				last, since = written, time.Now()
			case written == 0 && strings.Contains(w.refusal(), mirroring.NotPromoted): // clients would retry until it is promoted
				giveUp(errMirror)
			case time.Since(since) > deliverIn:
				giveUp(fmt.Errorf("no broker has acknowledged a record for %v (%s)", deliverIn, w.refusal()))
			default:
				fmt.Fprintf(w.Notes, "waiting for the brokers to acknowledge %s: %s. %s checks their role at the bucket\n",
					words.Plural(waiting, "record"), w.refusal(), why(w.Topic, "", producing))
			}
		}
	}()
	return func() {
		ticker.Stop()
		close(done)
	}
}

// partitioner uses the partition that a record names, or the one that Kafka's clients choose by its key. Records without either go to
// one partition for a while, so that a short input stays in order.
type partitioner struct{ byKey kgo.Partitioner }

func (p partitioner) ForTopic(topic string) kgo.TopicPartitioner {
	return &topicPartitioner{byKey: p.byKey.ForTopic(topic), current: rand.Uint32(), left: stay}
}

type topicPartitioner struct {
	byKey   kgo.TopicPartitioner
	current uint32 // modulo the number of partitions
	left    int    // bytes until the next partition
}

// RequiresConsistency implements kgo.TopicPartitioner. n counts all partitions then, not only those that can be written to.
func (t *topicPartitioner) RequiresConsistency(*kgo.Record) bool { return true }

// Partition implements kgo.TopicPartitioner.
func (t *topicPartitioner) Partition(r *kgo.Record, n int) int {
	switch {
	case r.Partition != anyPartition:
		return int(r.Partition)
	case r.Key != nil:
		return t.byKey.Partition(r, n)
	}
	if t.left -= len(r.Value); t.left < 0 {
		t.current, t.left = t.current+1, stay
	}
	return int(t.current % uint32(n))
}
