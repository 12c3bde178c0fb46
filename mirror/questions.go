package mirror

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

const (
	// answerTime is how long the agent may work on a question. It leaves time for the polls that bring the question and take the answer.
	answerTime = mirroring.AnswerTime - 2*time.Second
	// maxQuestions is how many questions about sources an agent works on at once.
	maxQuestions = 64
)

// questions holds the questions that people ask about sources. Each question has its own goroutine, so a silent source delays no poll.
type questions struct {
	clusters map[string]*remote.Cluster
	hurry    func()
	running  sync.WaitGroup

	mu   sync.Mutex
	open map[uint64]*mirrorpb.Answer // the answers by the number of their question; nil: not answered yet
}

// answers returns the answers for the next report. It returns at most one answer, because each may be large.
func (q *questions) answers() (next []*mirrorpb.Answer) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, a := range q.open {
		if a != nil && next != nil {
			q.hurry()
		} else if a != nil {
			next = append(next, a)
		}
	}
	return next
}

// update forgets the answers that the leader has received, and starts to answer new questions.
func (q *questions) update(ctx context.Context, delivered []*mirrorpb.Answer, asked []*mirrorpb.Question) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, a := range delivered {
		delete(q.open, a.GetNumber())
	}
	for _, question := range asked {
		number := question.GetNumber()
		if _, known := q.open[number]; known || len(q.open) >= maxQuestions {
			continue
		}
		q.open[number] = nil
		q.running.Go(func() {
			a, err := q.answer(ctx, question)
			if err != nil {
				a = &mirrorpb.Answer{Fault: err.Error()}
			}
			q.mu.Lock()
			defer q.mu.Unlock()
			a.Number, q.open[number] = number, a
			q.hurry()
		})
	}
}

func (q *questions) answer(ctx context.Context, question *mirrorpb.Question) (*mirrorpb.Answer, error) {
	name := question.GetKafka()
	if name == "" {
		return &mirrorpb.Answer{}, nil
	}
	if q.clusters[name] == nil {
		return nil, fmt.Errorf("the agent has no source %s: start it with --source %[1]s=FILE", name)
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	return q.clusters[name].Answer(ctx, question)
}
