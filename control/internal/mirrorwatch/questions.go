package mirrorwatch

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
)

// maxQuestions is how many questions may wait for the agents of a group.
const maxQuestions = 16

// askAgain is after how many milliseconds a question is handed out again. Its first agent may be gone.
const askAgain = 3000

type question struct {
	*mirrorpb.Question
	asked  int64
	answer chan *mirrorpb.Answer
	hashes *searchpb.Hashes // set before the answer is sent
}

// Ask waits until an agent of a group has answered, or ctx has ended. The answer's fault says why there is no other.
func (w *Watch) Ask(ctx context.Context, group string, in *mirrorpb.Question) *mirrorpb.Answer {
	q := &question{Question: proto.CloneOf(in), answer: make(chan *mirrorpb.Answer, 1)}
	return w.ask(ctx, group, q)
}

// AskHashes waits until an agent of a group has hashed the values of a search, and returns nil if none does. The caller limits these
// questions, so that nobody else's can keep them out.
func (w *Watch) AskHashes(ctx context.Context, group string, h *mirrorpb.HashQuestion) *searchpb.Hashes {
	q := &question{Question: &mirrorpb.Question{Hash: h}, answer: make(chan *mirrorpb.Answer, 1)}
	if w.ask(ctx, group, q).GetFault() != "" {
		return nil
	}
	return q.hashes
}

func (w *Watch) ask(ctx context.Context, group string, q *question) *mirrorpb.Answer {
	q.Number = rand.Uint64() // an answer for an earlier leader must not fit
	if !w.add(group, q) {
		return &mirrorpb.Answer{Fault: fmt.Sprintf("%d questions wait for the agents of group %s: try again later", maxQuestions, group)}
	}
	defer w.remove(group, q)
	select {
	case a := <-q.answer:
		return a
	case <-ctx.Done():
		return &mirrorpb.Answer{Fault: fmt.Sprintf("no agent of group %s has answered in time: see their logs, and try again", group)}
	}
}

func (w *Watch) add(group string, q *question) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	ofPeople := 0
	for _, x := range w.questions[group] {
		if x.GetHash() == nil {
			ofPeople++
		}
	}
	if q.GetHash() == nil && ofPeople >= maxQuestions {
		return false
	}
	w.questions[group] = append(w.questions[group], q)
	return true
}

func (w *Watch) remove(group string, q *question) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.questions[group] = slices.DeleteFunc(w.questions[group], func(x *question) bool { return x == q }); len(w.questions[group]) == 0 {
		delete(w.questions, group)
	}
}

// Poll notes that an agent is there, delivers its answers, and returns its new questions.
func (w *Watch) Poll(group string, session uint64, r *mirrorpb.Report, now int64) (questions []*mirrorpb.Question) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.agents[group] == nil {
		w.agents[group] = map[uint64]agent{}
	}
	a := agent{now, r.GetSources(), r.GetSecretFingerprint(), filesOf(r)}
	w.agents[group][session] = a
	w.questions[group] = slices.DeleteFunc(w.questions[group], func(q *question) bool {
		i := slices.IndexFunc(r.GetAnswers(), func(x *mirrorpb.Answer) bool { return x.GetNumber() == q.GetNumber() })
		if i >= 0 {
			q.hashes = r.GetHashes()
			q.answer <- r.GetAnswers()[i]
		} else if now-q.asked >= askAgain && a.reaches(q.GetKafka()) && canHash(r, q.GetHash()) {
			q.asked, questions = now, append(questions, q.Question)
		}
		return i >= 0
	})
	return questions
}

// canHash reports whether an agent can answer the part of a question that asks for hashes, which may be nil. Others must not learn its values.
func canHash(r *mirrorpb.Report, q *mirrorpb.HashQuestion) bool {
	return q == nil || (r.GetAnswersHashes() && r.GetSecretFingerprint() == q.GetSecretFingerprint())
}
