package contract_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/schema/contract/contracttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	used int32 = schema.FirstID + iota
	unused
	forKeys
	protobuf
	unreadable
	unknown

	fits, lacks = "<nil>", "doesn't have"
)

type rig struct {
	contracttest.Source
	t     *testing.T
	cache *contract.Cache
	topic topic.Topic
}

func run(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, topic: topic.Topic{Name: "orders"}}
		r.cache = contract.NewCache(r, 64<<20)
		for id, s := range map[int32]contracttest.Schema{
			used: {Text: "ok", Used: true}, unused: {Text: "ok"}, forKeys: {Text: "ok", Key: true}, protobuf: {Type: schema.Protobuf, Text: "\x02\x02ok"}, unreadable: {},
		} {
			r.Schemas.Store(id, s)
		}
		test(r)
		time.Sleep(time.Minute) // of virtual time, in which reads end
	})
}

func id(n int32) string { return string(schema.AppendID(nil, n)) }

func guid(n int32) string { return "\x01" + contracttest.GUID(n) }

func (r *rig) expect(value, header, want string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), 5*time.Second)
	defer cancel()
	b := r.cache.Batch(&r.topic)
	check := func() error { return b.Check([]byte(value), append([]byte(nil), header...)) }
	err := check()
	if b.Skipped() {
		if err = b.Load(ctx, time.Now()); err == nil {
			err = check()
		}
	}
	if !strings.Contains(fmt.Sprint(err), want) || (err == nil && b.Skipped()) {
		r.t.Errorf("%.30q with the header %q: %v, want %q", value, header, err, want)
	}
}

func TestVerdicts(t *testing.T) {
	run(t, func(r *rig) {
		for _, c := range [][3]string{
			{id(used) + "ok", "", fits}, {guid(used) + "ok", "", fits}, {"ok", id(used), fits}, {"ok", guid(used), fits},
			{id(used) + "no", "", "doesn't fit schema 1073741824: another payload"},
			{"", "", "names no schema"}, {"plain", "", "names no schema"}, {id(used) + "ok", "x", "has no id or GUID"},
			{id(used) + "ok", guid(unknown), lacks}, {id(forKeys) + "ok", "", lacks}, {"ok", guid(forKeys), lacks},
			{id(unknown), "", "subject orders-value"}, {id(7), "", "another registry"}, {id(unreadable), "", "upgrade"},
			{id(protobuf) + "\x02\x02ok", "", fits}, {"ok", guid(protobuf) + "\x02\x02", fits},
			{"\x02\x02ok", guid(protobuf), "indexes"}, {"\x02ok", guid(protobuf) + "\x02", "indexes"}, {"k", guid(protobuf) + "\x02\x02o", "indexes"},
		} {
			r.expect(c[0], c[1], c[2])
		}
		r.topic.Registry = "corp"
		r.expect(id(7), "", "isthmus schema import corp")
	})
}

func TestAnEarlierReadRefusesNothing(t *testing.T) {
	for _, tag := range []string{id(unknown), guid(unknown)} {
		for step := range 3 {
			run(t, func(r *rig) {
				first := lacks
				if tag == guid(unknown) && step == 0 { // a GUID is looked up after the list
					first = fits
				}
				go r.expect(tag+"ok", "", first)
				time.Sleep(contracttest.Delay/2 + time.Duration(step)*contracttest.Delay)
				r.Schemas.Store(unknown, contracttest.Schema{Text: "ok"})
				r.expect(tag+"ok", "", fits)
			})
		}
	}
}

func TestWrongIDsShareFewReads(t *testing.T) {
	run(t, func(r *rig) {
		var clients sync.WaitGroup
		end := time.Now().Add(10 * time.Second)
		for i := range int32(10) {
			clients.Go(func() {
				for time.Now().Before(end) {
					r.expect(id(unknown+i), "", lacks)
				}
			})
		}
		if clients.Wait(); r.Reads.Load() > 200+11*20 {
			r.t.Errorf("%d reads", r.Reads.Load())
		}
	})
}

func TestSchemasLastAsLongAsTheTopicHasThem(t *testing.T) {
	run(t, func(r *rig) {
		later := func(ofUsed, ofUnused string) {
			r.t.Helper()
			time.Sleep(time.Minute)
			r.expect(id(used)+"ok", "", ofUsed)
			r.expect(id(unused)+"ok", "", ofUnused)
		}
		later(fits, fits)
		r.Away.Store(true)
		later(fits, fits)
		r.expect(id(unknown), "", "read schema")
		r.Away.Store(false)
		r.Schemas.Clear()
		later(fits, lacks)
		r.Restores.Add(1)
		later(lacks, lacks)
	})
}

func TestMemoryIsBounded(t *testing.T) {
	run(t, func(r *rig) {
		text := strings.Repeat("x", schema.MaxBytes)
		for i := range int32(5) {
			r.Schemas.Store(unknown+i, contracttest.Schema{Text: text, Used: true})
			r.expect(id(unknown+i)+text, "", fits)
		}
		r.Away.Store(true)
		r.expect(id(unknown+4)+text, "", fits)
		r.expect(id(unknown)+text, "", "read schema")
	})
}

func TestAWaitForARenewalEndsWithTheRequest(t *testing.T) {
	run(t, func(r *rig) {
		r.expect(id(unused)+"ok", "", fits)
		time.Sleep(time.Minute)
		r.Away.Store(true)
		b := r.cache.Batch(&r.topic)
		if err := b.Check([]byte(id(unused)+"ok"), nil); !b.Skipped() {
			r.t.Fatalf("an old schema is not read again: %v", err)
		}
		ctx, cancel := context.WithTimeout(r.t.Context(), time.Millisecond)
		defer cancel()
		late := time.AfterFunc(2*time.Millisecond, func() { r.t.Error("the wait outlasts the request") })
		defer late.Stop()
		if err := b.Load(ctx, time.Now()); err != nil {
			r.t.Error(err)
		}
	})
}
