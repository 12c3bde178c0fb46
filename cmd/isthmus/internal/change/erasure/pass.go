package erasure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

const (
	// partsAtOnce is how many parts the leader takes for a share.
	partsAtOnce = 8
	// minPiece is the fewest offsets that are worth a search of their own.
	minPiece = 100_000
	// maxAbsent is how many ranges may wait for a search in the copies.
	maxAbsent = 1_000_000

	firstPause, lastPause = 50 * time.Millisecond, 2 * time.Second
)

// place is the records or the table of a copy.
type place struct {
	copy  int // in the plan
	table bool
}

func (p place) inMirror() bool { return p.copy > 0 }

// pass is one search through some offsets of a topic. Wherever a copy has no record, it goes on in that copy's table. Wherever that has no
// row either, it goes on in the copy's mirrors.
type pass struct {
	*Erasure
	topic     *topicSearch
	condition *searchpb.Condition
	doing     string // for the progress
	rechecks  bool   // it checks the matches of another pass
	// see gets one result at a time.
	see func(place, *searchpb.Result) error

	held     []heldResult
	ownBytes int // of heldBytes
}

// run searches a set of offsets for each partition.
func (p *pass) run(ctx context.Context, wanted []offsets.Set) error {
	if err := p.inCopy(ctx, 0, wanted); err != nil {
		return err
	}
	return p.settle(ctx, 0)
}

func (p *pass) inCopy(ctx context.Context, at int, wanted []offsets.Set) error {
	inMirrors := func(absent []offsets.Set) error { return p.inMirrorsOf(ctx, at, absent) }
	return p.inPlace(ctx, place{copy: at}, wanted, func(absent []offsets.Set) error {
		if !p.topic.plan.GetCopies()[at].GetTable() {
			return inMirrors(absent)
		}
		return p.inPlace(ctx, place{at, true}, absent, inMirrors)
	})
}

func (p *pass) inMirrorsOf(ctx context.Context, source int, wanted []offsets.Set) error {
	for i, c := range p.topic.plan.GetCopies() {
		if int(c.GetSource()) != source {
			continue
		}
		if err := p.inCopy(ctx, i, wanted); err != nil {
			return err
		}
	}
	return nil
}

// inPlace searches one place, and gives goOn the offsets that it lacks, in one or more calls.
func (p *pass) inPlace(ctx context.Context, at place, wanted []offsets.Set, goOn func(absent []offsets.Set) error) error {
	var pieces []*searchpb.Offsets
	together := 1
	if at.table { // its files have rows of many partitions
		for i, set := range wanted {
			pieces = append(pieces, &searchpb.Offsets{Index: int32(i), Offsets: set})
		}
		together = len(pieces)
	} else {
		pieces = p.split(wanted)
	}
	v := p.begin(at, pieces)
	for pieces = slices.DeleteFunc(pieces, isDone); len(pieces) > 0; pieces = slices.DeleteFunc(pieces, isDone) {
		v.absent, v.ranges = make([]offsets.Set, len(wanted)), 0
		group, inGroup := errgroup.WithContext(ctx)
		group.SetLimit(partsAtOnce)
		for some := range slices.Chunk(pieces, together) {
			group.Go(func() error { return v.search(inGroup, slices.Clone(some)) })
		}
		if err := group.Wait(); err != nil {
			return err
		}
		if err := goOn(v.absent); err != nil {
			return err
		}
	}
	return nil
}

// split divides offsets into pieces that can be searched in parallel. The offsets before the log start belong to a partition's first
// piece, because most copies have no records there.
func (p *pass) split(wanted []offsets.Set) (pieces []*searchpb.Offsets) {
	var total int64
	for i, set := range wanted {
		total += p.stored(int32(i), set)
	}
	size := max(total/(2*partsAtOnce), minPiece)
	for i, rest := range wanted {
		for len(rest) > 0 {
			end := max(rest[0], p.topic.plan.GetPartitions()[i].GetStart()) + size
			pieces = append(pieces, &searchpb.Offsets{Index: int32(i), Offsets: rest.Within(0, end)})
			rest = rest.Within(end, math.MaxInt64)
		}
	}
	return pieces
}

// stored counts the offsets that the topic still has, which take nearly all the time.
func (p *pass) stored(partition int32, set offsets.Set) int64 {
	return set.Within(p.topic.plan.GetPartitions()[partition].GetStart(), math.MaxInt64).Count()
}

func isDone(piece *searchpb.Offsets) bool { return len(piece.GetOffsets()) == 0 }

// visit is the part of a pass in one place. The erasure's mutex guards it.
type visit struct {
	*pass
	place
	total, done int64         // offsets, for the progress
	absent      []offsets.Set // by partition
	ranges      int           // in absent, or more
}

func (p *pass) begin(at place, pieces []*searchpb.Offsets) *visit {
	v := &visit{pass: p, place: at}
	for _, piece := range pieces {
		v.total += v.weight(piece.GetIndex(), piece.GetOffsets())
	}
	return v
}

func (v *visit) weight(partition int32, set offsets.Set) int64 {
	if v.place == (place{}) {
		return v.stored(partition, set)
	}
	return set.Count()
}

// search asks for parts, and takes them off the pieces. It returns early if the copies must be searched first.
func (v *visit) search(ctx context.Context, pieces []*searchpb.Offsets) error {
	for pieces = slices.DeleteFunc(pieces, isDone); len(pieces) > 0 && !v.full(); pieces = slices.DeleteFunc(pieces, isDone) {
		r := &controlpb.SearchPartRequest{
			Incarnation: v.topic.plan.GetIncarnation(), TopicId: v.topic.plan.GetCopies()[v.copy].GetTopicId(), Table: v.table, Condition: v.condition,
		}
		room := 2 * search.MaxRanges
		for _, piece := range pieces {
			if n := min(room, len(piece.GetOffsets())); n > 0 {
				r.Partitions = append(r.Partitions, &searchpb.Offsets{Index: piece.GetIndex(), Offsets: piece.GetOffsets()[:n]})
				room -= n
			}
		}
		result, err := v.ask(ctx, r)
		if err == nil {
			err = v.take(r.GetPartitions(), result, pieces)
		}
		if err != nil {
			return fmt.Errorf("search %s: %w", v.topic.title(v.place), err)
		}
		if err := v.settle(ctx, maxHeldBytes); err != nil {
			return err
		}
	}
	return nil
}

// ask waits for the result of a part. A mirror's workers may be a partner's, who must not be able to keep the person in all other copies.
// So if they don't answer, the part is unjudged, and the mirror's further parts wait no more.
func (v *visit) ask(ctx context.Context, r *controlpb.SearchPartRequest) (result *searchpb.Result, _ error) {
	var later *client.SearchLater
	err := v.patiently(ctx, func(ctx context.Context) (waitsFor string, err error) {
		if err := v.parts.Acquire(ctx, 1); err != nil {
			return "", err
		}
		result, err = v.Cluster.SearchPart(ctx, r)
		v.parts.Release(1)
		if later, _ = errors.AsType[*client.SearchLater](err); later == nil {
			return "", err
		}
		if _, known := v.topic.unanswered.Load(v.copy); known {
			return "", errWaited
		}
		return later.Reason, nil
	})
	if !errors.Is(err, errWaited) || later == nil || !v.inMirror() {
		return result, err
	}
	if _, known := v.topic.unanswered.LoadOrStore(v.copy, true); !known {
		fmt.Fprintf(v.Waiting.To, "%s can't be searched: %s\n", v.topic.title(v.place), printable.Line(err.Error()))
	}
	result = &searchpb.Result{}
	for _, asked := range r.GetPartitions() {
		all := offsets.Set(asked.GetOffsets())
		result.Partitions = append(result.Partitions, &searchpb.PartitionResult{Index: asked.GetIndex(), Next: all.End(), Unjudged: all, Absent: all})
	}
	return result, nil
}

func (v *visit) full() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.ranges >= maxAbsent
}

// take handles the result for the beginnings of the first pieces.
func (v *visit) take(asked []*searchpb.Offsets, result *searchpb.Result, pieces []*searchpb.Offsets) error {
	if err := checkResult(asked, result, search.Count(v.condition)); err != nil {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for i, got := range result.GetPartitions() {
		next := min(got.GetNext(), offsets.Set(asked[i].GetOffsets()).End())
		covered := offsets.Set(asked[i].GetOffsets()).Within(0, next)
		pieces[i].Offsets = offsets.Set(pieces[i].GetOffsets()).Within(next, math.MaxInt64)
		v.done += v.weight(got.GetIndex(), covered)
		got.Unjudged = common(covered, got.GetUnjudged())
		if absent := common(covered, got.GetAbsent()); len(absent) > 0 {
			v.absent[got.GetIndex()] = v.absent[got.GetIndex()].Union(absent)
			v.ranges += absent.NumRanges()
		}
	}
	if !v.hold(v.place, result) {
		if err := v.see(v.place, result); err != nil {
			return err
		}
	}
	v.task.Set("%s %s: %d%%, found %s", v.doing, v.topic.title(v.place), int(100*float64(v.done)/float64(max(v.total, 1))), humanize.Comma(v.topic.records()))
	return nil
}

func common(a, b offsets.Set) offsets.Set { return a.Without(a.Without(b)) }

// checkResult refuses a result that doesn't answer the question. A mirror's worker may belong to another account, and whatever it names is
// erased in the source too.
func checkResult(asked []*searchpb.Offsets, result *searchpb.Result, values int) error {
	wrong := errors.New("a worker has answered for other offsets or values than it was asked for")
	if len(result.GetPartitions()) != len(asked) {
		return wrong
	}
	advanced := false
	for i, got := range result.GetPartitions() {
		set := offsets.Set(asked[i].GetOffsets())
		if got.GetIndex() != asked[i].GetIndex() || !offsets.Set(got.GetUnjudged()).Valid() || !offsets.Set(got.GetAbsent()).Valid() {
			return wrong
		}
		for _, m := range got.GetMatches() {
			if !set.Has(m.GetOffset()) || m.GetPosition() < 0 || int(m.GetPosition()) >= max(values, 1) {
				return wrong
			}
		}
		advanced = advanced || got.GetNext() > set[0]
	}
	if !advanced {
		return errors.New("a worker has answered without searching anything")
	}
	return nil
}

// patience is how long an erasure waits for one thing, such as a worker that restarts.
const patience = 5 * time.Minute

var errWaited = fmt.Errorf("stopped waiting after %v", patience)

// patiently calls try until it has nothing to wait for. It also waits for a control plane without a leader.
func (e *Erasure) patiently(ctx context.Context, try func(context.Context) (waitsFor string, _ error)) error {
	var began time.Time // after the first try, which may itself have waited long for a worker that is gone
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		waitsFor, err := try(ctx)
		if errors.Is(err, client.ErrUnavailable) && ctx.Err() == nil {
			waitsFor, err = err.Error(), nil
		}
		if err != nil || waitsFor == "" {
			return err
		}
		if began = cmp.Or(began, time.Now()); time.Since(began) >= patience {
			return fmt.Errorf("%w: %s", errWaited, waitsFor)
		}
		e.Waiting.Tell("waiting: " + waitsFor)
		if !sched.Pause(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}
