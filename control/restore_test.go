package control

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// restorable is a state that is restored from earlier copies of itself.
type restorable struct {
	*script
	t *testing.T
	p topic.Partition
}

func newRestorable(t *testing.T) *restorable {
	w := &restorable{script: newScript(testLimits()), t: t, p: topic.Partition{Topic: topic.ID{1}}}
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	w.apply(createShare("default"))
	id := w.p.Topic
	w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: "t", Id: id[:], Partitions: 1, Share: "default"}}})
	return w
}

func createShare(name string) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name, Bucket: "mem://"}}}}
}

func (w *restorable) login(agent string) uint64 {
	return w.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		GossipKey: []byte("gossip key"), Request: &controlpb.LoginRequest{Agent: agent, Group: "prod", Roles: []string{controlpb.RoleProduce}},
	}}}).Login.GetSession()
}

func (w *restorable) producerID() int64 {
	return w.apply(&controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Epoch: -1}}}).ProducerID
}

func (w *restorable) manifest(first int32, producer int64) segment.Manifest {
	r := segment.Row{Partition: w.p, Position: 50, Length: 100, Records: 10, Producer: segment.Producer{ID: producer, Order: segment.Lowest, First: first, Last: first + 9}}
	if producer == segment.NoProducer {
		r.Producer = segment.Producer{ID: segment.NoProducer}
	}
	return segment.Manifest{Size: 1000, Rows: []segment.Row{r}}
}

// place commits ten records, and returns the answer as text.
func (w *restorable) place(session, sequence uint64, first int32, producer int64) string {
	m := w.manifest(first, producer)
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: session, Share: "default", Sequence: sequence, After: sequence - 1, Nonce: append(make([]byte, 11), byte(sequence)), Manifest: segment.AppendManifest(nil, &m),
		Order: segment.EncodeOrder(m.Rows),
	}}})
	return strings.TrimSpace(w.reply(m, r))
}

// restore continues with the state as it was before lost was done.
func (w *restorable) restore(lost func()) { w.restoreFrom(Origin{}, lost) }

func resumeAll(s *State) {
	for _, group := range s.Suspension().GetGroups() {
		s.Apply(inOneof(&controlpb.Command{}, &controlpb.ChangeWallsCommand{Change: resumptionOf(group)}))
	}
}

func (w *restorable) restoreFrom(origin Origin, lost func()) {
	before := snapshotOf(w.t, w.s)
	lost()
	w.s = restored(w.t, before, w.limits)
	w.s.BeginIncarnation(w.s.Meta().Incarnation+1, origin, func() []byte { return []byte("new key") })
	resumeAll(w.s)
	w.limits = w.s.Limits()
	w.s = restored(w.t, snapshotOf(w.t, w.s), w.limits)
}

func (w *restorable) expect(what, got, want string) {
	w.t.Helper()
	if got != want {
		w.t.Errorf("%s: %s, want %s", what, got, want)
	}
}

func TestRestoreEndsSessionsAndLeavesOutNumbers(t *testing.T) {
	w := newRestorable(t)
	old := w.login("a")
	w.expect("before", w.place(old, 1, 0, segment.NoProducer), "t/0 placed at 0")
	var lostSession uint64
	var lostID int64
	w.restore(func() { lostSession, lostID = w.login("c"), w.producerID() })
	w.expect("an answer from before", w.place(old, 1, 0, segment.NoProducer), "t/0 placed at 0")
	w.expect("a commit of an old session", w.place(old, 2, 0, segment.NoProducer), "session ended, last 1")
	w.expect("a commit of a lost session", w.place(lostSession, 1, 0, segment.NoProducer), "gone, last 0")
	if s, id := w.login("b"), w.producerID(); s <= lostSession || id <= lostID {
		t.Errorf("session %d and producer %d come after %d and %d", s, id, lostSession, lostID)
	}
	if k, _ := w.s.GossipKeys("prod"); string(k.GetKeys()[0]) != "new key" {
		t.Errorf("the gossip key is still %q", k.GetKeys()[0])
	}
}

// TestProducerContinuesAfterARestore: its acknowledged batches may be lost, so a gap is normal. The lowest batch that is
// repeated is the next one.
func TestProducerContinuesAfterARestore(t *testing.T) {
	w := newRestorable(t)
	s, id := w.login("a"), w.producerID()
	w.place(s, 1, 0, id)
	w.restore(func() { w.place(s, 2, 10, id); w.place(s, 3, 20, id) })
	s = w.login("a")
	w.expect("a later batch", w.place(s, 1, 40, id), "t/0 refused code 19")
	w.expect("the next one", w.place(s, 2, 30, id), "t/0 refused code 19")
	w.expect("the later one again", w.place(s, 3, 40, id), "t/0 refused code 19")
	w.expect("the next one again", w.place(s, 4, 30, id), "t/0 placed at 10")
	w.expect("the later one", w.place(s, 5, 40, id), "t/0 placed at 20")
	w.expect("a repeat", w.place(s, 6, 30, id), "t/0 duplicate of 10")
	w.expect("one that its client gave up", w.place(s, 7, 20, id), "t/0 refused code 19")
	w.expect("a gap without a restore", w.place(s, 8, 70, id), "t/0 refused code 19")
	w.expect("the same again", w.place(s, 9, 70, id), "t/0 refused code 19")
}

// TestI22CompleteRestoreSkipsNoBatch: nothing was lost, so a batch after a gap must wait for the missing one.
func TestI22CompleteRestoreSkipsNoBatch(t *testing.T) {
	w := newRestorable(t)
	s, id := w.login("a"), w.producerID()
	w.place(s, 1, 0, id)
	w.restoreFrom(Origin{Whole: true}, func() {})
	s = w.login("a")
	w.expect("a later batch", w.place(s, 1, 20, id), "t/0 refused code 19")
	w.expect("the same again", w.place(s, 2, 20, id), "t/0 refused code 19")
	w.expect("the next one", w.place(s, 3, 10, id), "t/0 placed at 10")
	w.expect("a repeat", w.place(s, 4, 0, id), "t/0 duplicate of 0")
}

func TestEndOfEpoch(t *testing.T) {
	w := newRestorable(t)
	for range 3 {
		s := w.login("a")
		for sequence := range uint64(100) {
			w.place(s, sequence+1, 0, segment.NoProducer)
		}
		w.restore(func() {})
	}
	w.restore(func() {}) // nothing is written in epoch 4
	for epoch, want := range []string{"0 at 0", "1 at 1000", "2 at 2000", "3 at 3000", "3 at 3000", "3 at 3000"} {
		found, end, ok := w.s.EndOfEpoch(w.p, uint32(epoch))
		w.expect(fmt.Sprintf("epoch %d, known %t", epoch, ok), fmt.Sprintf("%d at %d", found, end), want)
	}
	id := w.p.Topic
	w.apply(&controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{Partition: &controlpb.Partition{TopicId: id[:]}, Offset: 2505}}})
	w.s.Apply(&controlpb.Command{Time: w.now, Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	if _, end, _ := w.s.EndOfEpoch(w.p, 1); end != 2505 {
		t.Errorf("after its records are deleted, epoch 1 ends at %d", end)
	}
	if _, _, ok := w.s.EndOfEpoch(topic.Partition{Topic: id, Index: 7}, 1); ok {
		t.Error("an unknown partition has an end")
	}
}

// TestRecordsOfMissingObjects leave their offsets without a record.
func TestRecordsOfMissingObjects(t *testing.T) {
	w := newRestorable(t)
	s := w.login("a")
	for sequence := range uint64(200) {
		w.place(s, sequence+1, 0, segment.NoProducer)
	}
	gone := w.s.DropObjects(func(o segment.Object) bool { return o.ID.Sequence%3 == 0 })
	if len(gone) != 1 || gone["t"] != 660 {
		t.Errorf("records gone: %v", gone)
	}
	w.check(t)
	plan := w.s.Plan(w.p, 20, 1)
	if l := plan.Locations[0]; l.Records != 0 || l.Empty != 10 || plan.HighWatermark != 2000 {
		t.Errorf("at 20 there is %+v", l)
	}
	if w.s.DropObjects(func(segment.Object) bool { return false }) != nil {
		t.Error("records are gone although no object is")
	}
}

// TestCopiesHaveNoSecrets: neither entries nor snapshots for other places contain a secret.
func TestCopiesHaveNoSecrets(t *testing.T) {
	secret := []byte("a gossip key of 32 bytes .......")
	login := &controlpb.Command{Time: 5, Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		GossipKey: secret, Request: &controlpb.LoginRequest{Agent: "a", Group: "prod", Roles: []string{controlpb.RoleProduce}},
	}}}
	change := &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{GossipKey: secret}}}
	entry, err := proto.Marshal(&controlpb.Entry{Term: 7, Commands: []*controlpb.Command{createShare("s"), login, change}})
	if err != nil {
		t.Fatal(err)
	}
	before := bytes.Clone(entry)
	out := WithoutSecrets(entry)
	got := &controlpb.Entry{}
	if err := proto.Unmarshal(out, got); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(entry, before) || bytes.Contains(out, secret) || len(got.GetCommands()[1].GetLogin().GetGossipKey()) != len(secret) || got.GetTerm() != 7 {
		t.Errorf("the entry became %v", got)
	}
	w := newRestorable(t)
	w.apply(login)
	var b bytes.Buffer
	sn := w.s.Snapshot().WithoutSecrets()
	defer sn.Release()
	if _, err := sn.WriteTo(&b); err != nil || bytes.Contains(b.Bytes(), secret) || !bytes.Contains(snapshotOf(t, w.s), secret) {
		t.Errorf("a snapshot without secrets: %v, has it %t", err, bytes.Contains(b.Bytes(), secret))
	}
	restored(t, b.Bytes(), w.limits)
}

// TestSecretsAreFound: WithoutSecrets looks only at the fields of a command's message, not deeper.
func TestSecretsAreFound(t *testing.T) {
	var deeper func(m protoreflect.MessageDescriptor, depth int, seen map[protoreflect.FullName]bool)
	deeper = func(m protoreflect.MessageDescriptor, depth int, seen map[protoreflect.FullName]bool) {
		if seen[m.FullName()] {
			return
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			name := string(f.Name())
			if named := (strings.Contains(name, "key") || strings.HasSuffix(name, "_seed")) && f.Kind() == protoreflect.BytesKind; isSecret(f) != named || (named && depth != 1) {
				t.Errorf("%s at depth %d: marked as a secret: %t", f.FullName(), depth, isSecret(f))
			}
			if f.Message() != nil {
				deeper(f.Message(), depth+1, seen)
			}
		}
	}
	deeper((&controlpb.Command{}).ProtoReflect().Descriptor(), 0, map[protoreflect.FullName]bool{})
}
