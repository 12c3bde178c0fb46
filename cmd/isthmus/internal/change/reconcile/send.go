package reconcile

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// position says when a step is sent. Neighbours with equal positions don't depend on each other, and are sent at once.
type position struct {
	section section
	rank    rank
	earlier int // the most steps in a row that must come first, because they concern the same thing
}

// section is equal for the neighbouring changes among which steps may move.
type section struct {
	kind    kind
	depth   int
	removes bool
}

// rank orders the steps of a section.
type rank int

const (
	inOneRequest  rank = iota // no object has such a step after one of another rank
	groupDefaults             // they apply to the group's subjects
	ordinary
	showsMore // a new or wider mirror waits until the others are narrower
)

func (s *script) positionOf(c *Change, x *step) position {
	o := c.object()
	at := position{section: section{o.id().kind, s.target.depth(o), c.wanted == nil}, rank: ordinary}
	switch defaults, is := o.(*subject); {
	case x.send == nil:
		at.rank = inOneRequest
	case is && defaults.name.Name == "":
		at.rank = groupDefaults
	case isMirror(c.wanted) && (c.Action == Create || c.Widens != ""):
		at.rank = showsMore
	}
	return at
}

// concerns names what an object's steps change. Steps that concern the same thing keep their order.
func (s *script) concerns(o object) []string {
	switch x := o.(type) {
	case *user: // the name may go from one user to another
		return []string{x.Name}
	case *userIssuer:
		was, _ := s.base[x.id()].(*userIssuer)
		return []string{x.URL, cmp.Or(was, x).URL}
	case *userRule: // a group's first rule that fits a certificate names its user
		was, _ := s.base[x.id()].(*userRule)
		return slices.Concat(x.Groups, cmp.Or(was, x).Groups)
	case *subject:
		if name, _ := x.topic(); name != "" { // either subject may change the topic's settings
			return []string{name}
		}
	}
	return []string{o.id().name}
}

// order brings the steps of each section together that can be sent at once.
func (s *script) order() {
	for left := s.steps; len(left) > 0; {
		some := leading(left, func(x *step) bool { return x.at.section == left[0].at.section })
		last := map[string]int{}
		for _, x := range some {
			if x.send == nil {
				continue
			}
			things := s.concerns(x.of[0])
			for _, thing := range things {
				x.at.earlier = max(x.at.earlier, last[thing])
			}
			for _, thing := range things {
				last[thing] = x.at.earlier + 1
			}
		}
		slices.SortStableFunc(some, func(a, b *step) int {
			return cmp.Or(cmp.Compare(a.at.rank, b.at.rank), cmp.Compare(a.at.earlier, b.at.earlier))
		})
		left = left[len(some):]
	}
}

func leading(steps []*step, is func(*step) bool) []*step {
	if n := slices.IndexFunc(steps, func(x *step) bool { return !is(x) }); n >= 0 {
		return steps[:n]
	}
	return steps
}

// run sends the steps, and notes their results. It sends no more after a failure.
func (s *script) run(ctx context.Context, o *cli.Operator, t *tally) error {
	t.expect(s.steps)
	for left := s.steps; len(left) > 0; {
		first, send := left[0], sendAtOnce
		together := func(x *step) bool { return x.at == first.at }
		if first.send == nil {
			send = sendInOneRequest
			together = func(x *step) bool {
				return x.send == nil && reflect.TypeOf(x.command.GetOp()) == reflect.TypeOf(first.command.GetOp())
			}
		}
		some := leading(left, together)
		if err := send(ctx, o, some, t); err != nil {
			return err
		}
		left = left[len(some):]
	}
	return nil
}

func sendAtOnce(ctx context.Context, o *cli.Operator, steps []*step, t *tally) error {
	results, err := bulk.Job{Items: len(steps)}.Run(ctx, func(ctx context.Context, i int) error {
		err := steps[i].sendPatiently(ctx, o)
		t.note(steps[i], err)
		return err
	})
	return cmp.Or(faultsOf(steps, results), err)
}

// sendInOneRequest makes steps that create topics, or steps that change the access config.
func sendInOneRequest(ctx context.Context, o *cli.Operator, steps []*step, t *tally) (err error) {
	var answers []error
	if steps[0].command.GetCreateTopic() != nil {
		answers, err = createTopics(ctx, o, steps, false)
	} else {
		changes := make([]*controlpb.WallChange, len(steps))
		for i, x := range steps {
			changes[i] = x.command.GetChangeWalls().GetChange()
		}
		answers, err = o.Client.PutAll(ctx, changes)
	}
	for i, x := range steps {
		if i < len(answers) {
			t.note(x, answers[i])
		} else {
			t.note(x, err)
		}
	}
	return errors.Join(faultsOf(steps, answers), err)
}

func faultsOf(steps []*step, answers []error) error {
	var faults clusterfile.Faults
	for i, why := range answers {
		faults.Add(steps[i].fault(why))
	}
	return faults.Err()
}

// sendPatiently repeats a call while an owner has made too many changes in a short time. The pauses grow, because dozens of steps may wait.
func (x *step) sendPatiently(ctx context.Context, o *cli.Operator) error {
	during := ctx
	if !x.of[0].id().kind.lasts() { // an interrupt waits for the answer, without which a new object would get no label
		during = context.WithoutCancel(ctx)
	}
	for pause := time.Second; ; pause = min(2*pause, 8*time.Second) {
		err := x.send(during, o)
		if refused, ok := errors.AsType[*client.Refused](err); (!ok || refused.Code != kafka.ThrottlingQuotaExceeded) && schema.CodeOf(err) != schema.TooOften {
			return err
		}
		if !bulk.Pause(ctx, pause) {
			return err
		}
	}
}

// topicsAtOnce keeps a request well below its time limit.
const topicsAtOnce = 1000

func createTopics(ctx context.Context, o *cli.Operator, steps []*step, onlyCheck bool) (answers []error, _ error) {
	for part := range slices.Chunk(steps, topicsAtOnce) {
		wanted := make([]topics.New, len(part))
		for i, x := range part {
			c := x.command.GetCreateTopic()
			wanted[i] = topics.New{Name: c.GetName(), Partitions: c.GetPartitions(), Configs: map[string]string{topic.ShareConfig: c.GetShare()}}
			maps.Copy(wanted[i].Configs, c.GetConfig())
		}
		got, err := topics.CreateAll(ctx, o, wanted, onlyCheck)
		if err != nil {
			return answers, err
		}
		for _, t := range got {
			answers = append(answers, cli.Refused("create topic "+t.Topic, t.ErrorCode, t.ErrorMessage))
		}
	}
	return answers, nil
}
