package raft

import (
	"context"
	"flag"
	"log/slog"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

var restoreEntries = flag.Int("restore-entries", 1_000_000, "index entries of BenchmarkRestore and BenchmarkDisklessStart")

// BenchmarkRestore restores a cluster from a bucket that is as slow as S3 Standard, without the wait for an old leader.
//
//	go test ./control/raft -run '^$' -bench Restore -benchtime 1x -restore-entries 50000000
func BenchmarkRestore(b *testing.B) {
	store, err := open.Open(b.Context(), "file://"+b.TempDir()+"?latency=s3-standard")
	if err != nil {
		b.Fatal(err)
	}
	defer store.Close()
	fillJournal(b, store.(Claims))
	for b.Loop() {
		r, err := Restore(b.Context(), RestoreOptions{
			Dir: filepath.Join(b.TempDir(), "new"), NodeID: "1", Cluster: "main", Store: store.(Claims), Bucket: "file", Pause: time.Nanosecond, Logger: slog.New(slog.DiscardHandler),
		}, nil)
		if err != nil {
			b.Fatal(err)
		}
		if n := r.State.Stats().IndexEntries; n < int64(*restoreEntries) {
			b.Fatalf("restored %d entries", n)
		}
		if err := r.Save(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkDisklessStart measures how long a new process needs until it leads, after its predecessor has stopped. The bucket is as slow as
// S3 Standard. The journal is at its longest: a snapshot of the index, and all parts until the next one is due.
//
//	go test ./control/raft -run '^$' -bench DisklessStart -benchtime 3x -restore-entries 10000000
func BenchmarkDisklessStart(b *testing.B) {
	bucket, bed := "file://"+b.TempDir(), newDisklessBed(b)
	use := func(url string) {
		store, err := open.Open(b.Context(), url)
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { store.Close() })
		bed.store = store.(Claims)
	}
	use(bucket)
	d := bed.start("first")
	fillIndex(b, d.node)
	if err := d.Snapshot(b.Context()); err != nil {
		b.Fatal(err)
	}
	for range journalParts - 100 { // each start adds two
		bed.propose(d, &controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	}
	use(bucket + "?latency=s3-standard")
	for i := 0; b.Loop(); i++ {
		if err := d.Close(); err != nil {
			b.Fatal(err)
		}
		d = bed.start(strconv.Itoa(i))
	}
	d.Peek(func(s *control.State) {
		if n := s.Stats().IndexEntries; n < int64(*restoreEntries) {
			b.Errorf("the node has %d entries", n)
		}
	})
}

// fillJournal runs a node until its index is large enough.
func fillJournal(b *testing.B, store Claims) {
	elected := make(chan struct{}, 1)
	config := Default()
	config.Dir = filepath.Join(b.TempDir(), "old")
	n, err := Open(b.Context(), config, Deps{
		Cluster: "main", Store: store, Logger: slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry(),
		Applied: func(*control.State, control.Result) {}, Restored: func() {}, Elected: func(context.Context) { elected <- struct{}{} },
	})
	if err != nil {
		b.Fatal(err)
	}
	<-elected
	fillIndex(b, n)
	if err := n.Close(); err != nil {
		b.Fatal(err)
	}
}

// fillIndex commits until the index is large enough. Each commit has a row in 1,000 partitions.
func fillIndex(b *testing.B, n *Node) {
	propose := func(c *controlpb.Command) control.Result {
		r, err := n.Propose(b.Context(), c)
		if err != nil {
			b.Fatal(err)
		}
		return r[0]
	}
	id := topic.ID{1}
	propose(createShare("default"))
	propose(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: "t", Id: id[:], Partitions: 1000, Share: "default"}}})
	session := propose(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		GossipKey: make([]byte, 32), Request: &controlpb.LoginRequest{Agent: "a", Group: "prod", Roles: []string{controlpb.RoleProduce}},
	}}}).Login.GetSession()
	m := segment.Manifest{Size: 4 << 20}
	for i := range 1000 {
		m.Rows = append(m.Rows, segment.Row{
			Partition: topic.Partition{Topic: id, Index: int32(i)}, Position: uint32(100 + 4000*i), Length: 4000, Records: 10, Producer: segment.Producer{ID: segment.NoProducer},
		})
	}
	manifest := segment.AppendManifest(nil, &m)
	var waiting []*Pending
	for sequence := uint64(1); sequence <= uint64(*restoreEntries)/1000; sequence++ {
		p, err := n.EnqueueFor("", &controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
			Session: session, Share: "default", Sequence: sequence, After: sequence - 1, Acked: sequence - min(sequence, 70), Nonce: append(make([]byte, 4), byte(sequence), byte(sequence>>8), byte(sequence>>16), 1, 2, 3, 4, 5), Manifest: manifest,
		}}})
		if err != nil {
			b.Fatal(err)
		}
		if waiting = append(waiting, p); len(waiting) > 60 {
			r, err := waiting[0].Wait(b.Context())
			if err != nil || r[0].Reply.Outcome != segment.Answered {
				b.Fatal(r, err)
			}
			waiting = waiting[1:]
		}
	}
	for _, p := range waiting {
		if _, err := p.Wait(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}
