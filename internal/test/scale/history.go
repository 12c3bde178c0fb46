package scale

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// History describes a cluster that keeps records for a long time and compacts them. Each writer serves its own partitions.
type History struct {
	Rate       units.Bytes // produced per second
	Partitions int
	Writers    int
	Workers    int           // agents with the role jobs
	Kept       time.Duration // how old the oldest records are
	For        time.Duration // the most recent period, which is written and compacted as in a real cluster
	Segment    units.Bytes   // size of a new segment
	WorkerRate units.Bytes   // what a worker merges per second
	Memory     units.Bytes   // of a worker, for new segments
}

// Week is a week of 1 GiB/s.
func Week() History {
	return History{Rate: units.GiB, Partitions: 6400, Writers: 32, Workers: 32, Kept: 7 * 24 * time.Hour, For: 35 * time.Minute,
		Segment: 4 * units.MiB, WorkerRate: 90_000_000, Memory: 512 * units.MiB}
}

// HistoryReport is the result of RunHistory.
type HistoryReport struct {
	Config        History
	Entries, Most int64 // index entries at the end, and at the peak
	Segments      int64
	Tasks         int
	Refused       int     // ranges of compactions that were not applied
	Working       float64 // workers with a task, on average
	SnapshotBytes int64
	// Measured on this machine: memory of the state, the longest command that applied a compaction, and the fraction of a core that
	// choosing compactions took.
	StateBytes uint64
	Longest    time.Duration
	Choosing   float64
}

// historyRun simulates a History.
type historyRun struct {
	cfg     History
	w       *world
	l       *leader
	report  HistoryReport
	writers []*historyWriter
	workers []*historyWorker
	topics  []topic.ID
	chooser *control.Compactions
	chose   time.Duration
	busy    int64
	seconds int64
}

type historyWriter struct {
	session  uint64
	sequence uint64
	rows     []segment.Row
}

type historyWorker struct {
	session uint64
	until   time.Duration
	finish  *controlpb.FinishTaskCommand // nil: no task
}

// RunHistory fills an index with old, compacted records, and then lets the real State and its Compactions work on new ones.
func RunHistory(cfg History) (*HistoryReport, error) {
	before := heap()
	h := &historyRun{cfg: cfg, w: &world{cfg: Default()}, chooser: control.NewCompactions(compact.Default()), report: HistoryReport{Config: cfg}}
	var err error
	if h.l, err = newLeader(h.w); err != nil {
		return nil, err
	}
	h.l.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules, Node: "1"}}})
	if err := h.raise(); err != nil {
		return nil, err
	}
	if err := h.fill(); err != nil {
		return nil, err
	}
	for end := h.w.now + cfg.For; h.w.now < end; h.w.now += time.Second {
		if err := h.second(); err != nil {
			return nil, fmt.Errorf("at %v: %w", h.w.now, err)
		}
	}
	r := &h.report
	stats := h.l.state.Stats()
	r.Entries, r.Segments = stats.IndexEntries, int64(stats.Segments)
	r.Choosing, r.Working = h.chose.Seconds()/cfg.For.Seconds(), float64(h.busy)/float64(max(h.seconds, 1))
	snapshot := h.l.state.Snapshot()
	defer snapshot.Release()
	r.SnapshotBytes, err = snapshot.WriteTo(io.Discard)
	r.StateBytes = heap() - before
	runtime.KeepAlive(h)
	return r, err
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func (h *historyRun) raise() error {
	for n := 0; n < h.cfg.Partitions; n += topicPartitions {
		id, err := h.l.createTopic(n/topicPartitions, min(topicPartitions, h.cfg.Partitions-n))
		if err != nil {
			return err
		}
		h.topics = append(h.topics, id)
	}
	each := h.cfg.Partitions / h.cfg.Writers
	length := uint32(int(h.cfg.Segment) / each)
	for i := range h.cfg.Writers {
		session, err := h.l.login(fmt.Sprintf("writer-%d", i), "prod", control.RoleProduce)
		if err != nil {
			return err
		}
		writer := &historyWriter{session: session}
		for k := range each {
			writer.rows = append(writer.rows, segment.Row{Partition: h.partition(i*each + k), Position: 100 + uint32(k)*length, Length: length,
				Records: max(1, length/1024), Producer: segment.Producer{ID: segment.NoProducer}})
		}
		h.writers = append(h.writers, writer)
	}
	for i := range h.cfg.Workers {
		session, err := h.l.login(fmt.Sprintf("worker-%d", i), "maintenance", control.RoleJobs)
		if err != nil {
			return err
		}
		h.workers = append(h.workers, &historyWorker{session: session})
	}
	return nil
}

func (h *historyRun) partition(n int) topic.Partition {
	return topic.Partition{Topic: h.topics[n/topicPartitions], Index: int32(n % topicPartitions)}
}

// fill gives each partition compacted extents of the largest size, as compaction leaves them.
func (h *historyRun) fill() error {
	large := compact.Default().Large
	every := time.Duration(float64(large) / float64(h.cfg.Rate) * float64(h.cfg.Partitions) * float64(time.Second))
	for ; h.w.now < h.cfg.Kept-h.cfg.For; h.w.now += every {
		for _, writer := range h.writers {
			if err := h.commit(writer); err != nil {
				return err
			}
		}
		const together = 15 // as many as fit into a segment
		for n := 0; n < h.cfg.Partitions; n += together {
			var runs []control.CompactionRun
			for p := n; p < min(n+together, h.cfg.Partitions); p++ {
				at := h.partition(p)
				_, end, _ := h.l.state.Ends(at)
				runs = append(runs, control.CompactionRun{Partition: at, Locations: h.l.state.Plan(at, end-1, 1).Locations})
			}
			finish, err := h.lease(h.workers[0], runs)
			if err != nil {
				return err
			}
			finish.Output.Size = uint32(together*large + 1<<20)
			for i, x := range finish.Ranges {
				x.Position, x.Length = uint32(int64(i)*large), uint32(large)
			}
			if err := h.finish(finish); err != nil {
				return err
			}
		}
	}
	return nil
}

// second simulates one second of writing and compaction.
func (h *historyRun) second() error {
	segments := int(h.cfg.Rate) / int(h.cfg.Segment)
	for i := range segments {
		if err := h.commit(h.writers[(int(h.w.now/time.Second)*segments+i)%len(h.writers)]); err != nil {
			return err
		}
	}
	h.seconds++
	for _, worker := range h.workers {
		if worker.finish != nil && worker.until <= h.w.now {
			if err := h.finish(worker.finish); err != nil {
				return err
			}
			worker.finish = nil
		}
		if worker.finish == nil {
			if err := h.choose(worker); err != nil {
				return err
			}
		}
		if worker.finish != nil {
			h.busy++
		}
	}
	h.report.Most = max(h.report.Most, h.l.state.Stats().IndexEntries)
	return nil
}

func (h *historyRun) commit(writer *historyWriter) error {
	writer.sequence++
	nonce := make([]byte, len(segment.Nonce{}))
	binary.BigEndian.PutUint64(nonce, writer.sequence)
	last := writer.rows[len(writer.rows)-1]
	manifest := segment.Manifest{Size: last.Position + last.Length + 1000, Rows: writer.rows}
	r := h.l.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: writer.session, Share: "default", Sequence: writer.sequence, After: writer.sequence - 1, Acked: writer.sequence - 1, Nonce: nonce,
		Manifest: segment.AppendManifest(nil, &manifest),
	}}})
	if r.Reply.Outcome != segment.Answered || slices.ContainsFunc(r.Reply.Answers, func(a segment.Answer) bool { return a.Verdict != segment.Placed }) {
		return fmt.Errorf("commit %d of session %d: outcome %d", writer.sequence, writer.session, r.Reply.Outcome)
	}
	return nil
}

// choose gives a worker a task, if there is one.
func (h *historyRun) choose(worker *historyWorker) error {
	began := time.Now()
	share, task, runs := h.chooser.Next(func(f func(*control.State)) { f(h.l.state) }, control.Worker{Session: worker.session, Memory: int64(h.cfg.Memory)}, epoch+h.w.now.Milliseconds())
	h.chose += time.Since(began)
	if share == "" {
		return nil
	}
	finish, err := h.lease(worker, runs)
	if err != nil {
		return err
	}
	h.chooser.Started(finish.Task, task)
	h.report.Tasks++
	worker.finish, worker.until = finish, h.w.now+time.Duration(float64(finish.Output.Size)/float64(h.cfg.WorkerRate)*float64(time.Second))
	return nil
}

// lease leases a task and returns its result, as a worker would after merging the runs.
func (h *historyRun) lease(worker *historyWorker, runs []control.CompactionRun) (*controlpb.FinishTaskCommand, error) {
	r := h.l.apply(&controlpb.Command{Op: &controlpb.Command_LeaseTask{LeaseTask: &controlpb.LeaseTaskCommand{
		Session: worker.session, Kind: controlpb.TaskKind_TASK_KIND_COMPACTION, Share: "default",
	}}})
	if r.Task.Number == 0 {
		return nil, fmt.Errorf("lease a compaction: code %d: %s", r.Code, r.Reason)
	}
	nonce := make([]byte, len(segment.Nonce{}))
	binary.BigEndian.PutUint64(nonce, r.Task.Number)
	finish := &controlpb.FinishTaskCommand{Session: worker.session, Task: r.Task.Number, Output: &controlpb.CompactedObject{Nonce: nonce}}
	size := uint64(100)
	for _, run := range runs {
		x := &controlpb.CompactedRange{Partition: &controlpb.Partition{TopicId: run.Partition.Topic[:], Index: run.Partition.Index}, Base: int64(run.Locations[0].Base), Position: uint32(size)}
		var inputs segment.Inputs
		for i := range run.Locations {
			l := &run.Locations[i]
			inputs.Add(l)
			x.Records += l.Records
			x.Length += l.Length
		}
		x.Offsets, x.Inputs = x.Records, uint64(inputs)
		size += uint64(x.Length)
		finish.Ranges = append(finish.Ranges, x)
	}
	if size > segment.MaxSize {
		return nil, errors.New("a compaction is larger than a segment")
	}
	finish.Output.Size = uint32(size)
	return finish, nil
}

func (h *historyRun) finish(c *controlpb.FinishTaskCommand) error {
	began := time.Now()
	r := h.l.apply(&controlpb.Command{Op: &controlpb.Command_FinishTask{FinishTask: c}})
	h.report.Longest = max(h.report.Longest, time.Since(began))
	if r.LeaseOver {
		return errors.New("the lease of a compaction has ended")
	}
	for _, code := range r.Codes {
		if code != 0 {
			h.report.Refused++
		}
	}
	return nil
}

// Print writes the report as a Markdown table.
func (r *HistoryReport) Print(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 1, ' ', 0)
	c := &r.Config
	for _, line := range [][2]string{
		{fmt.Sprintf("%v/s to %d partitions, kept for %v", c.Rate, c.Partitions, c.Kept), ""}, {"---", "---"},
		{"index entries, and the most at any time", fmt.Sprintf("%.1f million, %.1f million", float64(r.Entries)/1e6, float64(r.Most)/1e6)},
		{"segments", fmt.Sprint(r.Segments)},
		{"memory of the state", fmt.Sprintf("%.0f MB", float64(r.StateBytes)/1e6)},
		{"snapshot", fmt.Sprintf("%.0f MB", float64(r.SnapshotBytes)/1e6)},
		{"workers with a task, on average", fmt.Sprintf("%.1f of %d", r.Working, c.Workers)},
		{"choosing compactions, of a core", fmt.Sprintf("%.1f %%", 100*r.Choosing)},
		{"longest command that applied a compaction", fmt.Sprintf("%.1f ms", float64(r.Longest)/1e6)},
	} {
		fmt.Fprintf(t, "| %s\t| %s\t|\n", line[0], line[1])
	}
	return t.Flush()
}
