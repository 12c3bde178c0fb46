//go:build e2e

package requestcost

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/wire"
)

const (
	// sample is the length of the lists with which shapes are compared.
	sample = 300
	// perRefusedByte bounds what a request above the limits costs. It is only read and decoded.
	perRefusedByte = 100
)

// route is a way to send a request.
type route struct {
	name   string
	tunnel bool
	open   func(t *testing.T, s shape) (send func(body []byte) ([]byte, error), b *backend)
}

// trial is a shape on a route.
type trial struct {
	shape
	route route
	cost  uint64 // of the full list, as estimated from the sample
}

// TestFullLists fills each list of each request as far as the limits allow, and then adds one entry. All shapes on all routes would take
// hours. So each list is filled three times: with equal and with different entries at the agent, and with different ones at the
// tunnel. Each time it has the shape and the caller whose sample cost most.
func TestFullLists(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(5 << 30))
	for _, api := range newWorld(t).served(t) {
		t.Run(kmsg.NameForKey(api.ApiKey), func(t *testing.T) {
			w := newWorld(t) // full requests leave much behind
			defer w.hangUp()
			for _, tr := range w.costliest(t, api) {
				w.checkFull(t, tr)
			}
		})
	}
}

func (w *world) agentRoute() route {
	return route{name: "agent", open: func(t *testing.T, s shape) (func([]byte) ([]byte, error), *backend) {
		w.openShareSession(t, s.key)
		return func(body []byte) ([]byte, error) { return w.ask(s.key, s.version, body) }, nil
	}}
}

func (w *world) tunnelRoute(who caller) route {
	return route{name: who.name, tunnel: true, open: func(t *testing.T, s shape) (func([]byte) ([]byte, error), *backend) {
		b := w.newTunnel(t, roughObjects)
		return func(body []byte) ([]byte, error) { return b.call(who, s.key, s.version, body) }, b
	}}
}

func refused(err error) bool { return errors.Is(err, errClosed) || errors.Is(err, tunnel.ErrMalformed) }

// costliest returns the trials for each list of a request.
func (w *world) costliest(t *testing.T, api kmsg.ApiVersionsResponseApiKey) []trial {
	best := map[string]trial{}
	try := func(s shape, r route) {
		if s.list == "" || s.text != "" || (r.tunnel && !s.different) { // a long text gets most requests refused before their work
			return
		}
		body, fits := w.build(s).AppendTo(nil), uint64(w.room(t, s, r))
		send, _ := r.open(t, s)
		before := exactStats().TotalAlloc
		_, err := send(body)
		cost := (exactStats().TotalAlloc - before) * fits / sample
		if refused(err) {
			return
		}
		must(t, err)
		if kind := fmt.Sprint(s.list, " ", s.different, r.tunnel); cost > best[kind].cost {
			best[kind] = trial{s, r, cost}
		}
	}
	for _, s := range w.shapes(api.ApiKey, api.MinVersion, api.MaxVersion, sample) {
		try(s, w.agentRoute())
	}
	for _, s := range w.tunnelShapes(w.newTunnel(t, roughObjects), api.ApiKey, sample) {
		for _, who := range callers {
			try(s, w.tunnelRoute(who))
		}
	}
	return slices.SortedFunc(maps.Values(best), func(a, b trial) int { return cmp.Compare(a.String()+a.route.name, b.String()+b.route.name) })
}

// checkFull sends the longest list that is accepted. Equal entries have equal sizes, so they also show where exactly the limit is.
func (w *world) checkFull(t *testing.T, tr trial) {
	s, body := w.fullest(t, tr.shape, tr.route)
	if !s.different {
		w.checkRefused(t, tr.route, s)
	}
	send, b := tr.route.open(t, s)
	began := time.Now()
	answer, err := measure(t, tr.route.name, s, body, func() ([]byte, error) { return send(body) })
	if err != nil {
		t.Errorf("%s, %s: %v", tr.route.name, s, err)
	}
	t.Logf("the answer has %d bytes, and took %s", len(answer), time.Since(began).Round(time.Millisecond))
	if b != nil {
		if got := b.takeWork(); got.tooMuch(s, len(body)) {
			t.Errorf("%s, %s: %d bytes cause too much work under the lock: %+v", tr.route.name, s, len(body), got)
		}
	}
}

// checkRefused adds an entry to a full shape. The request must cost no more than decoding it.
func (w *world) checkRefused(t *testing.T, r route, s shape) {
	s.entries++
	body := w.build(s).AppendTo(nil)
	send, b := r.open(t, s)
	before := exactStats().TotalAlloc
	_, err := send(body)
	if cost := exactStats().TotalAlloc - before; !refused(err) || cost > uint64(perRefusedByte*len(body)) {
		t.Errorf("%s, %s: %d bytes are above the limits, but cost %d KiB and get the error %v", r.name, s, len(body), cost>>10, err)
	}
	if b != nil && b.takeWork().proposals > 0 {
		t.Errorf("%s, %s: a refused request has changed the state", r.name, s)
	}
}

// fullest returns a shape with as many entries as the limits allow, and its request.
func (w *world) fullest(t *testing.T, s shape, r route) (shape, []byte) {
	most := largestBody(s, r)
	for s.entries = w.room(t, s, r); ; {
		body := w.build(s).AppendTo(nil)
		if len(body) > most {
			s.entries = min(s.entries-1, s.entries*most/len(body))
			continue
		}
		return s, body
	}
}

// room returns how many entries fit, or a few more: later names and the list's length may need more bytes.
func (w *world) room(t *testing.T, s shape, r route) int {
	sized := func(entries int) (bytes int, c count) {
		s.entries = entries
		body, decoded := w.build(s).AppendTo(nil), kmsg.RequestForKey(s.key)
		decoded.SetVersion(s.version) // drops the fields of other versions
		must(t, decoded.ReadFrom(body))
		c.add(reflect.ValueOf(decoded).Elem())
		return len(body), c
	}
	bytes, counted := sized(2)
	moreBytes, moreCounted := sized(3)
	room := 2 + (largestBody(s, r)-bytes)/(moreBytes-bytes)
	if each := moreCounted.entries - counted.entries; each > 0 {
		room = min(room, 2+(wire.MaxEntries-counted.entries)/each)
	}
	if each := moreCounted.partitions - counted.partitions; each > 0 && !r.tunnel && s.key == kmsg.Fetch.Int16() {
		room = min(room, 2+(fetch.Default().MaxRequestPartitions-counted.partitions)/each)
	}
	if s.key == kmsg.Produce.Int16() { // it may have 2,048 entries, and one more for each 61 bytes
		const free, bytesEach = 2048, 61
		if lack := (moreCounted.entries-counted.entries)*bytesEach - (moreBytes - bytes); lack > 0 {
			room = min(room, 2+((free-counted.entries)*bytesEach+bytes)/lack)
		}
	}
	return room
}

// largestBody returns the most bytes that a route takes, without a request's header.
func largestBody(s shape, r route) int {
	if r.tunnel {
		return tunnel.Default().MaxRequestBytes
	}
	if s.key == kmsg.Produce.Int16() {
		return wire.Default().MaxFrame - len(header(s.key, s.version)) + 4
	}
	return wire.Default().MaxOtherFrame - len(header(s.key, s.version)) + 4
}

// count is the entries of a request's lists.
type count struct {
	entries    int // that aren't numbers
	partitions int
}

func (c *count) add(v reflect.Value) {
	if v.Kind() != reflect.Struct {
		return
	}
	for field, part := range v.Fields() {
		if part.Kind() != reflect.Slice || part.Type() == reflect.TypeFor[[]byte]() {
			c.add(part)
			continue
		}
		if kind := field.Type.Elem().Kind(); kind == reflect.Struct || kind == reflect.String {
			c.entries += part.Len()
		}
		if field.Name == "Partitions" {
			c.partitions += part.Len()
		}
		for i := range part.Len() {
			c.add(part.Index(i))
		}
	}
}
