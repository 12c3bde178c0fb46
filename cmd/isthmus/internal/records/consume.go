package records

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// Consume prints the records of topics. It stops at the end that the log had when the command started.
type Consume struct {
	Brokers     brokers.Config
	Topics      []string // names, and regular expressions that begin with ^
	Partitions  []int32  // empty: all
	From        Position
	Until       Position // the first record that is not printed
	Follow      bool     // wait for more at the end of the log
	Max         int64    // maximum number of records; 0 means all
	Last        int64    // only this many of the newest records across all partitions; 0 means all
	Filter      Filter
	Group       string // consumer group that commits what was printed; may be empty
	Uncommitted bool   // also records of open and aborted transactions
	Layout      Layout
	Raw         bool // keys and values with known schemas are not converted to JSON
	Terminal    bool // the output is a terminal, which must not interpret the content of records

	Notes         io.Writer // for the user
	NotesTerminal bool      // Notes is a terminal, so a person can decide how long to wait

	sample func(*decoder, []printout) error // with Last: gets the records themselves, after they are printed
}

// Validate returns an error for conflicting options.
func (c *Consume) Validate() error {
	switch {
	case c.Group != "" && len(c.Partitions) > 0:
		return errors.New("--partition with --consumer-group: the group assigns the partitions, so leave one of them out")
	case c.Max < 0:
		return fmt.Errorf("--max %d is negative", c.Max)
	case c.Last < 0:
		return fmt.Errorf("--last %d is negative: write --last %d", c.Last, -c.Last)
	case c.Last > 0 && c.Max > 0:
		return errors.New("--last with --max: --last prints the newest records, --max the first, so leave one of them out")
	case c.Group != "" && c.Last > 0:
		return errors.New("--last with --consumer-group: the group would skip all earlier records, so leave one of them out")
	case c.Group != "" && !c.Filter.empty():
		return errors.New("a search with --consumer-group: the group would skip the records that don't match, so leave it out")
	case c.Follow && c.Until != (Position{Timed: true, Timestamp: Latest}):
		return errors.New("--follow with --until: leave one of them out")
	case !c.Follow && c.Group == "" && c.From == Position{Timed: true, Timestamp: Latest}:
		return errors.New("--from end: no record comes after the end, so add --follow to wait for more")
	}
	return nil
}

const (
	idleAfter  = time.Second      // after this long without a record, look for the reason
	commitTime = 10 * time.Second // for the last commit
)

// reading is one run of Consume.
type reading struct {
	*Consume
	admin   *brokers.Client
	log     *log
	search  *search
	task    *progress.Task
	print   printer
	decoder *decoder
	out     *bufio.Writer
	printed int64
	unused  bool // other members of the consumer group have all partitions
}

// pass reads a part of the log once, forwards.
type pass struct {
	*reading
	part   *log
	follow bool
	each   func(*kgo.FetchPartition, *kgo.Record) error
	client *kgo.Client
	stall  stall
}

// Run prints records until the end, or with Follow until ctx ends or the reader of out is gone.
func (c *Consume) Run(ctx context.Context, out io.Writer) (err error) {
	admin, err := brokers.Connect(ctx, c.Brokers, kgo.ClientID("isthmus-consume"))
	if err != nil {
		return err
	}
	defer admin.Close()
	if c.Topics, err = expand(ctx, admin, c.Topics); err != nil {
		return err
	}
	topics, err := describe(ctx, admin, fetching, c.Topics...)
	if err != nil {
		return err
	}
	for _, t := range topics.Sorted() {
		if err := checkPartitions(t, c.Partitions...); err != nil {
			return err
		}
	}
	r := &reading{Consume: c, admin: admin, out: bufio.NewWriterSize(out, 64<<10)}
	if r.log, err = c.look(ctx, admin, topics); err != nil {
		return err
	}
	heading, format, err := c.Layout.printer()
	if err != nil {
		return err
	}
	r.print = format
	if _, err := r.out.WriteString(heading); err != nil {
		return err
	}
	r.search = &search{filter: &c.Filter, notes: c.Notes, total: r.log.size(), hasField: make([]bool, len(c.Filter.Where))}
	if c.sample == nil { // a sample is a small part of other work
		r.task = progress.Begin(ctx, "reading")
	}
	defer r.task.End()
	registry, err := c.Brokers.Registry()
	if err != nil {
		return err
	}
	defer registry.Close()
	r.decoder = &decoder{registry: registry, follows: c.Follow, now: time.Now, sides: map[side]*known{}, note: func(text string) { fmt.Fprintln(c.Notes, text) }}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	gone := watchReader(ctx, out, cancel)
	err = r.printAll(ctx)
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		return r.groupRefusal(ctx)
	}
	if gone() || errors.Is(err, syscall.EPIPE) {
		return nil
	}
	if err == nil {
		r.conclude(!r.Follow && r.noteStops(ctx))
	}
	return err
}

func (r *reading) printAll(ctx context.Context) error {
	if err := r.out.Flush(); err != nil { // the heading
		return err
	}
	if r.Last > 0 {
		if err := r.printLast(ctx); err != nil || !r.Follow {
			return err
		}
		for _, p := range r.log.partitions {
			p.from, p.next = p.end, p.end
		}
	}
	if !r.Follow && r.Group == "" && r.log.done() {
		return nil
	}
	var line []byte
	return r.read(ctx, r.log, r.Follow, func(p *kgo.FetchPartition, record *kgo.Record) error {
		var found bool
		if line, found = r.render(ctx, line[:0], p, record); !found {
			return nil
		}
		return r.write(line)
	})
}

// render appends a record as it is printed, if the search finds it.
func (r *reading) render(ctx context.Context, dst []byte, p *kgo.FetchPartition, record *kgo.Record) (_ []byte, found bool) {
	var key, value []byte
	if !r.Raw {
		key, value = r.decoder.decode(ctx, record, true), r.decoder.decode(ctx, record, false)
	}
	shown := record
	if key != nil || value != nil {
		shown = new(*record)
	}
	if value != nil {
		shown.Value = value
	}
	if key != nil {
		if shown.Key = key; r.Filter.Key != nil && plain(gjson.ParseBytes(key)) == *r.Filter.Key { // people type a string without its quotes
			shown.Key = []byte(*r.Filter.Key)
		}
	}
	if found = r.search.matches(shown); key != nil {
		shown.Key = key
	}
	switch {
	case !found:
		return dst, false
	case r.Layout.Format == "json":
		return appendDecoded(r.print(dst, p, record), key, value), true
	}
	return r.print(dst, p, shown), true
}

// conclude prints the result of a search, or why nothing was printed. stopped means that a topic gets no more records.
func (r *reading) conclude(stopped bool) {
	topics := "topic " + r.Topics[0]
	if len(r.Topics) > 1 {
		topics = "topics " + strings.Join(r.Topics, ", ")
	}
	if len(r.Partitions) > 0 {
		topics = "these partitions of " + topics
	}
	start, end := r.log.bounds()
	switch {
	case !r.Filter.empty() && r.search.read > 0:
		r.search.conclude(r.printed)
		if n := r.decoder.undecoded; n > 0 {
			fmt.Fprintf(r.Notes, "note: %s could not be decoded, so the search may have missed records\n", words.Plural(n, "value"))
		}
	case r.printed > 0 || r.Follow:
	case r.unused:
		fmt.Fprintf(r.Notes, "other members of consumer group %s read all partitions\n", r.Group)
	case stopped && (start == end || r.Group != ""): // --follow wouldn't help
	case start == end && end > 0:
		fmt.Fprintf(r.Notes, "no records in %s: all were deleted (--follow waits for new ones)\n", topics)
	case start == end:
		fmt.Fprintf(r.Notes, "no records in %s yet (--follow waits for them)\n", topics)
	case r.Group != "":
		fmt.Fprintf(r.Notes, "no new records in %s for consumer group %s (--follow waits for them; isthmus consumer-group reset goes back)\n", topics, r.Group)
	case r.search.total == 0:
		fmt.Fprintf(r.Notes, "no records between --from and --until in %s: the offsets are %d to %d (--last 10 --output table shows the newest)\n", topics, start, end-1)
	default:
		fmt.Fprintf(r.Notes, "no records in this part of %s: a filter has withheld them, compaction has removed them, or their transactions were aborted (--uncommitted prints those)\n", topics)
	}
}

// read calls each for the records in a part of the log. With follow, it continues until ctx ends.
func (r *reading) read(ctx context.Context, part *log, follow bool, each func(*kgo.FetchPartition, *kgo.Record) error) error {
	p := &pass{reading: r, part: part, follow: follow, each: each}
	if err := p.connect(); err != nil {
		return err
	}
	defer p.client.CloseAllowingRebalance()
	err := p.run(ctx)
	if r.Group != "" {
		r.unused = part.idle()
		err = errors.Join(err, p.commit(ctx))
	}
	return err
}

func (r *pass) connect() error {
	options, err := r.Brokers.Options()
	if err != nil {
		return err
	}
	level := kgo.ReadCommitted()
	if r.Uncommitted {
		level = kgo.ReadUncommitted()
	}
	options = append(options, kgo.ClientID("isthmus-consume"), kgo.FetchIsolationLevel(level), kgo.FetchMaxWait(idleAfter/2),
		kgo.KeepControlRecords(), // the last record of a partition may be a marker
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if r.Group == "" {
		options = append(options, kgo.ConsumePartitions(r.part.starts()))
	} else {
		options = append(options, r.groupOptions()...)
	}
	r.client, err = kgo.NewClient(options...)
	return err
}

// enough reports whether Max records have been printed.
func (r *reading) enough() bool { return r.Max > 0 && r.printed >= r.Max }

func (r *pass) run(ctx context.Context) error {
	for (r.follow || !r.part.done()) && !r.enough() {
		timeout := idleAfter
		if r.follow {
			timeout *= 5
		}
		if r.follow && (r.Group != "" || r.part.reachedEnd()) { // that has no end, and other members may have some partitions
			progress.Stop(ctx)
		}
		r.task.Set("%s", r.search.progress())
		idle, cancel := context.WithTimeout(ctx, timeout)
		fetches := r.client.PollRecords(idle, 10_000)
		cancel()
		err := r.take(ctx, fetches)
		r.client.AllowRebalance()
		switch {
		case err != nil:
			return err
		case ctx.Err() != nil && r.follow:
			return nil
		case ctx.Err() != nil:
			return errors.New("interrupted before the end of the log")
		case fetches.NumRecords() == 0:
			if err := r.idle(ctx); err != nil {
				return err
			}
		default:
			r.stall = stall{}
		}
	}
	return nil
}

// take handles records, and marks them for the next commit only after they are printed.
func (r *pass) take(ctx context.Context, fetches kgo.Fetches) error {
	var fault error
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		switch {
		case p.Err == nil, errors.Is(p.Err, context.DeadlineExceeded), errors.Is(p.Err, context.Canceled):
		case r.reachedStop(ctx, &p):
			r.part.stop(p.Topic, p.Partition, p.HighWatermark)
		case fault == nil:
			fault = fetchFault(p.Topic, p.Partition, p.Err)
		}
	})
	if fault != nil {
		return fault
	}
	var marked []*kgo.Record
	for _, f := range fetches {
		for _, t := range f.Topics {
			for i := range t.Partitions {
				p := &t.Partitions[i]
				for _, record := range p.Records {
					if r.enough() {
						break
					}
					if !r.part.take(record) {
						// Otherwise the client reads this partition to its end while others catch up.
						r.client.PauseFetchPartitions(map[string][]int32{record.Topic: {record.Partition}})
						break
					}
					marked = append(marked, record)
					if record.Attrs.IsControl() {
						continue
					}
					if err := r.each(p, record); err != nil {
						return err
					}
				}
			}
		}
	}
	if err := r.out.Flush(); err != nil {
		return err
	}
	if r.Group != "" {
		r.client.MarkCommitRecords(marked...)
	}
	if r.follow {
		return r.part.stopped()
	}
	return nil
}

// write prints one record.
func (r *reading) write(line []byte) error {
	if r.Terminal {
		line = appendVisible(nil, line, "\n\t")
	}
	r.printed++
	_, err := r.out.Write(line)
	return err
}

// fetchFault adds a remedy to the error of a partition. The answer to Fetch has no room for the broker's reason.
func fetchFault(topic string, partition int32, err error) error {
	switch {
	case topic == "": // of the consumer group
		return err
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return refused(topic, "", fetching, kerr.TopicAuthorizationFailed)
	case isGone(err):
		return refused(topic, "", fetching, kerr.UnknownTopicOrPartition)
	case errors.Is(err, kerr.KafkaStorageError):
		return fmt.Errorf("the brokers can't read the records of %s/%d (%s). Their role at the bucket may be missing or denied: %s checks that, and their log has the cause",
			topic, partition, kerr.KafkaStorageError.Message, why(topic, "", fetching))
	}
	return fmt.Errorf("read %s/%d: %w", topic, partition, err)
}

// groupRefusal says why the consumer group is refused. The answer to JoinGroup has no text, so this asks with a request whose answer
// has one. Older brokers and Apache Kafka give none.
func (r *reading) groupRefusal(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, silence/3)
	defer cancel()
	reason := "its name must begin with an id prefix of the agents' group, they need the role fetch, and ACLs must allow it"
	request := kmsg.ConsumerGroupDescribeRequest{Groups: []string{r.Group}}
	if answer, err := request.RequestWith(ctx, r.admin); err == nil && len(answer.Groups) == 1 {
		if g := answer.Groups[0]; g.ErrorCode == kerr.GroupAuthorizationFailed.Code && g.ErrorMessage != nil {
			reason = printable.Line(*g.ErrorMessage)
		}
	}
	return fmt.Errorf("consumer group %s is refused: %s (%s). This says more: %s",
		r.Group, reason, kerr.GroupAuthorizationFailed.Message, why(r.Topics[0], "", fetching, "--consumer-group", shell.Quote(r.Group)))
}

func (r *reading) groupOptions() []kgo.Opt {
	return []kgo.Opt{
		kgo.ConsumerGroup(r.Group), kgo.ConsumeTopics(r.Topics...), kgo.AutoCommitMarks(), kgo.BlockRebalanceOnPoll(),
		// Members of a group must have a balancer in common. Most clients have one of these.
		kgo.Balancers(kgo.RangeBalancer(), kgo.RoundRobinBalancer(), kgo.StickyBalancer()),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, all map[string][]int32) { r.log.assign(all) }),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, all map[string][]int32) { r.log.revoke(all) }),
		kgo.OnPartitionsRevoked(func(ctx context.Context, client *kgo.Client, all map[string][]int32) {
			if err := client.CommitMarkedOffsets(ctx); err != nil {
				fmt.Fprintf(r.Notes, "commit offsets of consumer group %s: %v\n", r.Group, err)
			}
			r.log.revoke(all)
		}),
		kgo.AdjustFetchOffsetsFn(func(_ context.Context, all map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
			return r.log.begin(all), nil
		}),
	}
}

// commit commits what was printed, even after an interrupt.
func (r *pass) commit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTime)
	defer cancel()
	if err := r.client.CommitMarkedOffsets(ctx); err != nil {
		return fmt.Errorf("commit offsets of consumer group %s: %w", r.Group, err)
	}
	return nil
}

// look returns the part of the log to read.
func (c *Consume) look(ctx context.Context, client *brokers.Client, topics kadm.TopicDetails) (*log, error) {
	admin := kadm.NewClient(client.Client)
	list := func(f func(context.Context, ...string) (kadm.ListedOffsets, error)) (kadm.ListedOffsets, error) {
		found, err := f(ctx, c.Topics...)
		if err == nil {
			err = found.Error()
		}
		if errors.Is(err, kerr.TopicAuthorizationFailed) {
			return nil, refused(strings.Join(c.Topics, " or "), "", fetching, kerr.TopicAuthorizationFailed)
		}
		if err != nil {
			return nil, fmt.Errorf("look up offsets of %s: %w", strings.Join(c.Topics, ", "), err)
		}
		return found, nil
	}
	starts, err := list(admin.ListStartOffsets)
	if err != nil {
		return nil, err
	}
	last := admin.ListCommittedOffsets
	if c.Uncommitted {
		last = admin.ListEndOffsets
	}
	ends, err := list(last)
	if err != nil {
		return nil, err
	}
	at := func(p Position) (func(*partition) int64, error) {
		switch {
		case p.Timed && p.Timestamp == Latest:
			return func(p *partition) int64 { return p.end }, nil
		case p.Timed && p.Timestamp == Earliest:
			return func(p *partition) int64 { return p.start }, nil
		case p.Timed:
			found, err := list(func(ctx context.Context, names ...string) (kadm.ListedOffsets, error) {
				return admin.ListOffsetsAfterMilli(ctx, p.Timestamp, names...)
			})
			return func(p *partition) int64 { o, _ := found.Lookup(p.topic, p.index); return o.Offset }, err
		case p.Offset < 0:
			return func(part *partition) int64 { return part.end + p.Offset }, nil
		}
		return func(*partition) int64 { return p.Offset }, nil
	}
	highest := int64(0)
	ends.Each(func(o kadm.ListedOffset) { highest = max(highest, o.Offset) })
	from, err := at(c.From.Meant(highest, "from", c.Notes))
	if err != nil {
		return nil, err
	}
	until, err := at(c.Until.Meant(highest, "until", c.Notes))
	if err != nil {
		return nil, err
	}
	l := &log{joined: c.Group == "", partitions: map[partitionID]*partition{}}
	for _, t := range topics {
		for _, d := range t.Partitions {
			if len(c.Partitions) > 0 && !slices.Contains(c.Partitions, d.Partition) {
				continue
			}
			start, _ := starts.Lookup(t.Topic, d.Partition)
			end, _ := ends.Lookup(t.Topic, d.Partition)
			p := &partition{
				partitionID: partitionID{t.Topic, d.Partition}, topicID: t.ID, leader: d.Leader,
				start: start.Offset, end: end.Offset, until: endless, mine: c.Group == "",
			}
			p.from = min(max(from(p), p.start), p.end)
			if p.next = p.from; !c.Follow {
				p.until = min(until(p), p.end)
			}
			l.partitions[p.partitionID] = p
		}
	}
	return l, nil
}
