package demo

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Sign-ups have email addresses, so group analytics reads only a filtered mirror of them. It may read the levels, which are in the same
// objects.
const (
	privateShare = "players"
	signupTopic  = "signups"
	levelTopic   = "levels"
	signupMirror = "signups-filtered"
	signupPause  = 4 * time.Second
)

var signupFields = []string{"player", "name", "country"}

func (w *accounts) createMirror(ctx context.Context) error {
	if err := errors.Join(w.createTopic(ctx, signupTopic, privateShare, 1), w.createTopic(ctx, levelTopic, privateShare, 1)); err != nil {
		return err
	}
	return w.operator.ChangeMirror(ctx, &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: &controlpb.CreateMirror{
		Topic: signupMirror, Share: shareName, Source: signupTopic,
		Settings: &mirrorpb.Settings{
			Group: mirrorGroup.name, FreshnessMs: mirroring.MinFreshness.Milliseconds(), Filter: &mirrorpb.Filter{Format: filter.JSON, Keep: signupFields},
		},
	}}})
}

// Filtered is the latest sign-up that has reached group analytics. It is empty until one has.
type Filtered struct {
	Sent string `json:"sent"` // to an agent of prod
	Read string `json:"read"` // from an agent of analytics
}

// signups is a producer of sign-ups, and a consumer of their mirror.
type signups struct {
	mu     sync.Mutex
	sent   map[int]string // by player, until it is read
	latest Filtered
	failed error
}

// run sends and reads sign-ups until ctx ends. It fails if an email address arrives.
func (s *signups) run(ctx context.Context, l *load, writeAt, readAt []string) error {
	// As the other clients, these leave a killed agent soon, and remember a topic to which access is revoked.
	options := []kgo.Opt{
		l.user.login(), kgo.WithContext(ctx), kgo.MetadataMinAge(250 * time.Millisecond), kgo.ConsiderMissingTopicDeletedAfter(24 * time.Hour),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
	}
	uncompressed := kgo.ProducerBatchCompression(kgo.NoCompression()) // so that only encryption hides the text from the thief
	producer, err := kgo.NewClient(append(options, kgo.SeedBrokers(writeAt...), kgo.ClientID("sign-up-form"), uncompressed)...)
	if err != nil {
		return fmt.Errorf("start the producer of sign-ups: %w", err)
	}
	defer producer.Close()
	consumer, err := kgo.NewClient(append(options, kgo.SeedBrokers(readAt...), kgo.ClientID("sign-up-report"), kgo.ConsumeTopics(signupMirror))...)
	if err != nil {
		return fmt.Errorf("start the consumer of sign-ups: %w", err)
	}
	defer consumer.Close()
	var writing sync.WaitGroup
	writing.Go(func() { s.write(ctx, producer) })
	for ctx.Err() == nil {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil && ctx.Err() == nil && !l.expectsErrors() {
			s.fail(fmt.Errorf("consume %s: %w", signupMirror, err))
		}
		fetches.EachRecord(func(r *kgo.Record) { s.read(r.Value) })
	}
	writing.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failed
}

func (s *signups) write(ctx context.Context, producer *kgo.Client) {
	for player := players; ctx.Err() == nil; player++ {
		done := func(r *kgo.Record, err error) {
			if err != nil && ctx.Err() == nil {
				s.fail(fmt.Errorf("produce to %s: %w", r.Topic, err))
			}
		}
		producer.Produce(ctx, &kgo.Record{Topic: signupTopic, Value: s.next(player)}, done)
		producer.Produce(ctx, &kgo.Record{Topic: levelTopic, Value: fmt.Appendf(nil, `{"player":%d,"level":1}`, player)}, done)
		sched.Pause(ctx, signupPause)
	}
}

// next returns a player's sign-up, and remembers it.
func (s *signups) next(player int) []byte {
	name, country := playerName(player), []string{"BR", "DE", "GH", "JP"}[player%4]
	value := fmt.Sprintf(`{"player":%d,"name":%q,"email":"%s@example.com","country":%q}`, player, name, strings.ToLower(name), country)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sent == nil {
		s.sent = map[int]string{}
	}
	s.sent[player] = value
	return []byte(value)
}

func (s *signups) read(value []byte) {
	if bytes.Contains(value, []byte(`"email":`)) {
		s.fail(errors.New("an email address has passed the filter"))
	}
	var signup struct{ Player int }
	if json.Unmarshal(value, &signup) != nil {
		return // people's own clients may send anything
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if sent, ok := s.sent[signup.Player]; ok {
		s.latest = Filtered{Sent: sent, Read: string(value)}
		delete(s.sent, signup.Player)
	}
}

func (s *signups) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed = cmp.Or(s.failed, err)
}

func (s *signups) now() Filtered {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.latest
}
