package requestcost

import (
	"cmp"
	"errors"
	"flag"
	"reflect"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tunnel"
)

var (
	entries     = flag.Int("entries", 3000, "entries of a long list at the tunnel. At the agent, which takes longer, it has a third")
	allVersions = flag.Bool("all-versions", false, "send each shape in every version that has its fields, not only in the newest")
)

// The bounds that docs/reference/limits.md states.
const (
	perRequestByte = 1000
	perVisibleByte = 100
	visible        = 40 << 10 // about all that the world has to tell
	fixed          = 2 << 20
	perPattern     = 16 << 20
)

// tooMuch reports whether work exceeds its bounds. A long read must let others in, so no hold has most of it. Commands cost a multiple of
// the request, and many of them share a proposal.
func (w work) tooMuch(s shape, size int) bool {
	const little = 4000
	return (w.longestRead > little && w.longestRead > w.read*3/4) || w.applied > little+uint64(size) || w.proposals > 10+s.entries/100
}

// plainErrors are the requests whose plain shape gets an error, with its code. All others must succeed, so that their other shapes
// reach the work that they cause.
var plainErrors = map[string]int16{
	"SASLHandshake": 34, "SASLAuthenticate": 34, // the listener has no logins. Before a login, requests have at most 32 KiB
	"DescribeACLs": 54, "CreateACLs": 54, "DeleteACLs": 54, // the authorizer is on only for the tunnel's part of the test
	"ElectLeaders": 84, "DescribeQuorum": 3, "DescribeUserSCRAMCredentials": 91, // each entry gets this answer
	"PushTelemetry": 117, // the client has no subscription
	"ShareFetch":    121, // the member holds no records. Package queue tests those that do
}

// TestEveryRequest measures each shape of each request twice: from an agent's socket through the control node, and at the tunnel alone,
// where a stolen agent can send anything.
func TestEveryRequest(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // the test makes much garbage, and keeps little
	w := newWorld(t)
	served := w.served(t)
	slices.SortStableFunc(served, func(a, b kmsg.ApiVersionsResponseApiKey) int {
		return cmp.Compare(destroys(a.ApiKey), destroys(b.ApiKey))
	})
	for _, api := range served {
		t.Run(kmsg.NameForKey(api.ApiKey), func(t *testing.T) {
			w.checkAgent(t, api)
			w.checkTunnel(t, api.ApiKey)
		})
	}
}

// served returns the requests that the agent serves.
func (w *world) served(t *testing.T) []kmsg.ApiVersionsResponseApiKey {
	versions := &kmsg.ApiVersionsRequest{}
	body, err := w.ask(versions.Key(), 0, nil)
	must(t, err)
	return decode(t, versions, body).(*kmsg.ApiVersionsResponse).ApiKeys
}

// destroys orders the requests: those that remove what others need come last.
func destroys(key int16) int {
	return slices.Index([]kmsg.Key{
		kmsg.OffsetCommit, kmsg.WriteTxnMarkers, kmsg.EndTxn, kmsg.InitProducerID, kmsg.JoinGroup, kmsg.LeaveGroup, kmsg.OffsetDelete, kmsg.DeleteGroups,
		kmsg.DeleteRecords, kmsg.DeleteTopics,
	}, kmsg.Key(key))
}

func (w *world) checkAgent(t *testing.T, api kmsg.ApiVersionsResponseApiKey) {
	defer w.hangUp()
	name := kmsg.NameForKey(api.ApiKey)
	plain := shape{key: api.ApiKey, version: api.MaxVersion, resource: kmsg.ConfigResourceTypeTopic}
	for _, s := range append([]shape{plain}, w.shapes(api.ApiKey, api.MinVersion, api.MaxVersion, *entries/3)...) {
		w.openShareSession(t, s.key)
		req := w.build(s)
		body := req.AppendTo(nil)
		answer, err := measure(t, "agent", s, body, func() ([]byte, error) { return w.ask(s.key, s.version, body) })
		if s != plain && errors.Is(err, errClosed) {
			continue
		}
		if must(t, err); s == plain {
			if code := firstError(decode(t, req, answer)); code != plainErrors[name] {
				t.Errorf("%s gets error %d, not %d: make it succeed in adjust, or add a row to plainErrors", s, code, plainErrors[name])
			}
		}
	}
}

// caller is an agent and its client.
type caller struct {
	name, principal string
	agent           access.Caller
}

var (
	admin   = access.Caller{Open: true, Admin: true, Group: "all", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}}
	callers = []caller{
		{"no grants", "", access.Caller{Group: "other", Roles: []string{controlpb.RoleFetch}}},
		{"no ACLs", "", admin},
		{"admin", superUser, admin},
	}
)

func (w *world) checkTunnel(t *testing.T, key int16) {
	b := w.newTunnel(t, roughObjects)
	for _, s := range w.tunnelShapes(b, key, *entries) {
		body := w.build(s).AppendTo(nil)
		for _, who := range callers {
			if _, err := measure(t, who.name, s, body, func() ([]byte, error) { return b.call(who, key, s.version, body) }); !errors.Is(err, tunnel.ErrMalformed) {
				must(t, err)
			}
			if !b.takeWork().tooMuch(s, len(body)) {
				continue
			}
			exact := w.newTunnel(t, func() uint64 { return exactStats().Mallocs }) // too slow for all requests
			_, err := exact.call(who, key, s.version, body)
			must(t, err)
			if got := exact.takeWork(); got.tooMuch(s, len(body)) {
				t.Errorf("%s, %s: %d bytes cause too much work under the lock: %+v", who.name, s, len(body), got)
			}
		}
	}
}

// tunnelShapes returns the shapes of a request in the versions that the tunnel serves.
func (w *world) tunnelShapes(b *backend, key int16, entries int) []shape {
	var versions []int16
	for v := range kmsg.RequestForKey(key).MaxVersion() + 1 {
		if _, err := b.call(caller{}, key, v, nil); !errors.Is(err, tunnel.ErrUnsupported) {
			versions = append(versions, v)
		}
	}
	if len(versions) == 0 {
		return nil
	}
	return w.shapes(key, versions[0], versions[len(versions)-1], entries)
}

// measure sends a request, and checks what the process allocates until the answer.
func measure(t *testing.T, who string, s shape, body []byte, send func() ([]byte, error)) ([]byte, error) {
	t.Helper()
	before := exactStats().TotalAlloc
	answer, err := send()
	cost, most := exactStats().TotalAlloc-before, uint64(perRequestByte*len(body)+perVisibleByte*visible+fixed)
	switch {
	case slices.Contains(patterns, s.value):
		most += perPattern
	case s.different && (s.key == kmsg.DescribeConfigs.Int16() || s.key == kmsg.CreateTopics.Int16()):
		most += uint64(perVisibleByte * len(answer)) // any name has default configs. The tunnel limits how many such names it answers
	}
	if cost > most {
		t.Errorf("%s, %s: %d bytes cost %d KiB, at most %d KiB are allowed", who, s, len(body), cost>>10, most>>10)
	} else if cost > 1<<20 {
		t.Logf("%s, %s: %d bytes cost %d KiB, %d times as much", who, s, len(body), cost>>10, cost/uint64(max(len(body), 1)))
	}
	return answer, err
}

// roughObjects returns how many objects the process has allocated. It may lag by a block of each size.
func roughObjects() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:objects"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func exactStats() (m runtime.MemStats) {
	runtime.ReadMemStats(&m)
	return m
}

func decode(t *testing.T, req kmsg.Request, body []byte) kmsg.Response {
	t.Helper()
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	must(t, resp.ReadFrom(body))
	return resp
}

// firstError returns the first error code anywhere in a response, or 0.
func firstError(resp kmsg.Response) int16 { return errorIn(reflect.ValueOf(resp).Elem()) }

func errorIn(v reflect.Value) (code int16) {
	switch v.Kind() {
	case reflect.Slice:
		for i := 0; i < v.Len() && code == 0; i++ {
			code = errorIn(v.Index(i))
		}
	case reflect.Struct:
		for i := 0; i < v.NumField() && code == 0; i++ {
			if code = errorIn(v.Field(i)); strings.HasSuffix(v.Type().Field(i).Name, "ErrorCode") {
				code = int16(v.Field(i).Int())
			}
		}
	}
	return code
}
