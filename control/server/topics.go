package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Topics describes topics, first by name and then by id, or all. It creates missing names if the call asks
// for it and the caller may. If two callers create a topic at once, both get the same one.
func (s *service) Topics(ctx context.Context, r *controlpb.TopicsRequest) (*controlpb.TopicsResponse, error) {
	who, err := s.authorizeRead(ctx, access.CallTopics, r.GetSession(), len(r.GetNames())+len(r.GetIds()), s.config.TopicNames)
	if err != nil {
		return nil, err
	}
	for _, id := range r.GetIds() {
		if len(id) != len(topic.ID{}) {
			return nil, fmt.Errorf("%w: the topic id has %d bytes instead of 16", errInvalid, len(id))
		}
	}
	found, missing, err := s.describe(ctx, who, r)
	if err != nil {
		return nil, err
	}
	if r.GetCreate() && s.config.AutoCreate && len(missing) > 0 {
		codes, err := s.create(ctx, who, missing)
		if err != nil {
			return nil, err
		}
		if found, _, err = s.describe(ctx, who, r); err != nil {
			return nil, err
		}
		for i := range found {
			if code, refused := codes[found[i].Topic.Name]; refused && found[i].Code == kafka.UnknownTopicOrPartition {
				found[i].Code = code
			}
		}
	}
	if err := checkRepeats(found); err != nil {
		return nil, err
	}
	answer := &controlpb.TopicsResponse{Topics: make([]*controlpb.Topic, len(found))}
	for i := range found {
		answer.Topics[i] = encodeTopic(found[i])
	}
	if r.GetErasing() && len(found) == 1 && found[0].Code == 0 {
		err = s.readFor(ctx, func(st *control.State, visited func(int)) {
			t := answer.Topics[0]
			t.Erasing, t.Trimmed = st.Erasing(found[0].Topic.ID, visited)
			t.NoWorker = t.Erasing > 0 && !st.HasWorker(found[0].Topic.Share)
		})
	}
	if err == nil && r.GetExpiring() != nil && len(found) == 1 && found[0].Code == 0 {
		answer.Topics[0].Expiring, err = s.expiring(ctx, who, &found[0].Topic, r.GetExpiring())
	}
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// maxExpiring is how many index entries one call may count.
const maxExpiring = 1 << 20

// expiring returns nil unless the caller sees the topic's share. A grant isn't enough, so agents can't make the leader count.
func (s *service) expiring(ctx context.Context, who access.Caller, t *topic.Topic, limit *controlpb.Retention) (count *controlpb.Expiring, err error) {
	now := s.node.Now()
	err = s.readFor(ctx, func(st *control.State, visited func(int)) {
		if st.Rights(who).SeesShare(t.Share) {
			count = st.Expiring(t, limit, now, maxExpiring, visited)
		}
	})
	return count, err
}

// repeatedConfigBytes is how many bytes of configs an answer may repeat. It has an entry for each name, even for equal ones.
const repeatedConfigBytes = 256 << 10

func checkRepeats(found []topic.Found) error {
	seen, repeated := map[topic.ID]bool{}, 0
	for i := range found {
		t := &found[i].Topic
		if len(t.Overrides) == 0 {
			continue
		}
		if seen[t.ID] {
			for name, value := range t.Overrides {
				repeated += len(name) + len(value)
			}
		}
		if seen[t.ID] = true; repeated > repeatedConfigBytes {
			return fmt.Errorf("%w: the call names topics such as %s too often: name each once", errInvalid, t.Name)
		}
	}
	return nil
}

// describe reads the topics. authorizeRead has confirmed before that this node leads.
func (s *service) describe(ctx context.Context, who access.Caller, r *controlpb.TopicsRequest) (found []topic.Found, missing []string, err error) {
	found = make([]topic.Found, 0, len(r.GetNames())+len(r.GetIds())) // so that it doesn't grow while the state is locked
	err = s.readFor(ctx, func(st *control.State, visited func(int)) {
		as := reader{who, st}
		if r.GetAll() {
			found = as.all(visited)
			return
		}
		for _, name := range r.GetNames() {
			visited(1)
			f := topic.Found{Topic: topic.Topic{Name: name}, Code: kafka.UnknownTopicOrPartition}
			if t, ok := st.TopicByName(name); ok {
				f = as.visible(t, kafka.UnknownTopicOrPartition)
			} else {
				missing = append(missing, name)
			}
			if f.Code != 0 && slices.Contains(who.Roles, controlpb.RoleProduce) {
				f.Topic.Unwritable = st.RefusesName(who, name)
			}
			found = append(found, f)
		}
		for _, raw := range r.GetIds() {
			visited(1)
			id := topic.ID(raw)
			t, ok := st.TopicByID(id)
			if !ok {
				found = append(found, topic.Found{Topic: topic.Topic{ID: id}, Code: kafka.UnknownTopicID})
				continue
			}
			found = append(found, as.visible(t, kafka.TopicAuthorizationFailed))
		}
	})
	return found, missing, err
}

// reader is a caller that asks for topics.
type reader struct {
	access.Caller
	st *control.State
}

// all returns the topics that the caller sees. Every agent asks again and again, so the shares of other groups must cost next to nothing.
func (as reader) all(visited func(int)) (found []topic.Found) {
	x, isAgent := as.st.Session(as.Session)
	confined, shares := isAgent && x.Binding == as.Binding && !as.st.Rights(as.Caller).Admin, map[string]bool{}
	if confined { // not if a renewed login has another binding than the session, because that binding may cover other shares
		for _, share := range as.st.SharesOf(x) {
			shares[share.GetName()] = true
		}
	}
	for t := range as.st.Topics() {
		if !confined || t.Internal || shares[t.Share] {
			if f := as.visible(t, kafka.UnknownTopicOrPartition); f.Code == 0 {
				found = append(found, f)
			}
		}
		visited(1)
	}
	return found
}

// visible returns a topic as the caller may see it. A topic without a grant does not exist for the caller and gets the code hidden. Nor
// does an encrypted one for an agent that can't decrypt.
// Only a caller that has seen a topic knows its id, so a call by id gets a denial, which explains why the topic has disappeared.
func (as reader) visible(t topic.Topic, hidden int16) topic.Found {
	allowed := as.st.Allow(as.Caller, access.Call{Kind: access.CallTopics, Topic: t.Name, Share: t.Share}).Allowed
	if allowed && (t.Internal || !as.st.TooOldFor(as.Session, t.Share)) {
		known := as.st.WithSchemas(t)
		if slices.Contains(as.Roles, controlpb.RoleProduce) { // otherwise the agent would upload records that nobody places
			known.Unwritable = cmp.Or(as.st.ReadOnly(&t), as.st.Allow(as.Caller, access.Call{Kind: access.CallCommit, Topic: t.Name, Share: t.Share}).Reason)
			known.Mirror = as.st.AwaitsPromotion(t.ID)
		}
		return topic.Found{Topic: known}
	}
	if hidden == kafka.UnknownTopicOrPartition {
		return topic.Found{Topic: topic.Topic{Name: t.Name}, Code: hidden}
	}
	return topic.Found{Topic: topic.Topic{ID: t.ID}, Code: hidden}
}

// create creates topics with default settings and returns the codes of refusals. A topic that another caller has created in the meantime
// counts as a success. Names that the caller may not create are skipped and stay unknown.
func (s *service) create(ctx context.Context, who access.Caller, names []string) (map[string]int16, error) {
	codes := map[string]int16{}
	pending := make([]*raft.Pending, 0, len(names))
	asked := make([]string, 0, len(names))
	seen := map[string]bool{}
	for _, name := range names {
		if seen[name] {
			continue
		}
		seen[name] = true
		share, allowed := s.shareFor(who, name)
		if !allowed {
			continue
		}
		c, err := s.createTopic(name, share, who.Group)
		if err != nil {
			return nil, err
		}
		c.By = s.author(who)
		p, err := s.node.EnqueueFor(who.Group, c)
		if errors.Is(err, raft.ErrInvalid) || errors.Is(err, raft.ErrTooLarge) {
			codes[name] = kafka.InvalidTopicException
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("create topic %q: %w", name, err)
		}
		pending, asked = append(pending, p), append(asked, name)
	}
	for i, p := range pending {
		results, err := p.Wait(ctx)
		if err != nil {
			return nil, fmt.Errorf("create topic %q: %w", asked[i], err)
		}
		switch code := results[0].Code; code {
		case 0:
			s.log.Info("topic created on first use", "topic", asked[i], "partitions", s.config.DefaultPartitions)
		case kafka.TopicAlreadyExists:
		default:
			codes[asked[i]] = code
		}
	}
	return codes, nil
}

// shareFor returns the share of a topic that the caller creates by asking for it, and whether it may.
func (s *service) shareFor(who access.Caller, name string) (share string, allowed bool) {
	s.node.Peek(func(st *control.State) {
		var d access.Decision
		share, d = st.ShareFor(who, name)
		allowed = d.Allowed
	})
	return share, allowed
}

func (s *service) createTopic(name, share, group string) (*controlpb.Command, error) {
	id := make([]byte, len(topic.ID{}))
	if _, err := rand.Read(id); err != nil {
		return nil, fmt.Errorf("create id of topic %q: %w", name, err)
	}
	return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: name, Id: id, Partitions: s.config.DefaultPartitions, Share: share, Group: group,
	}}}, nil
}
