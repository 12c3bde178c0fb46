// The race detector allocates too.
//go:build !race

package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	runtimemetrics "runtime/metrics"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// What a call may cost, in bytes: for each byte of its request, and for what the caller may see. That is a topic with 15 KiB of configs
// and 1,000 index entries.
const (
	memoryPerByte, memoryBase = 128, 4 << 20 // allocated by both sides
	holdPerByte, holdBase     = 8, 1 << 20   // allocated in one hold of the state's lock
	logPerByte, logBase       = 8, 4 << 10   // of commands, which all nodes store and apply under the lock
	maxLogged                 = 2 << 20      // for one long text of a caller without admin
	floodPerByte              = 16           // memory for a list of empty entries, which must be refused before it is decoded
	planBase                  = 3 << 20      // is added for Plan, which returns up to control.MaxPlanLocations of a partition
)

// unreached are the methods that none of the test's callers may call. Only the decoding of their requests is checked.
var unreached = []string{"NodesService.Meet"}

// TestI10EveryCallHasABoundedCost fills each list and text of each method, up to the size that the method refuses, with equal and with
// different entries. It finds them by reflection, so a new method or field is covered at once. Kafka's requests in Call have their own test.
//
// It doesn't run in parallel with others, because it counts what the process allocates.
func TestI10EveryCallHasABoundedCost(t *testing.T) {
	w := newCostBed(t)
	for _, service := range slices.Sorted(maps.Keys(w.node.grpc.GetServiceInfo())) {
		found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
		must(t, err)
		methods := found.(protoreflect.ServiceDescriptor).Methods()
		for i := range methods.Len() {
			w.checkMethod(methods.Get(i))
		}
	}
}

// costBed is a cluster that counts what calls cost.
type costBed struct {
	*partners
	conn         *grpc.ClientConn
	decisions    map[string]decision
	samples      map[string]any
	sessions     map[string]int // by binding
	calls        int
	hold, logged atomic.Int64
}

func newCostBed(t *testing.T) *costBed {
	w := &costBed{partners: newPartners(t).withSchemas(), sessions: map[string]int{}}
	w.decisions = decisions(w.partners)
	ctx, roles := t.Context(), []string{controlpb.RoleProduce, controlpb.RoleFetch, controlpb.RoleJobs, controlpb.RoleMirror}
	must(t,
		w.op.PutBinding(ctx, client.Binding{Name: "partner", Match: arnOf("partner"), Own: []string{"orders"}, Member: []string{"lab"}}),
		w.op.PutBinding(ctx, client.Binding{Name: "catalog", Match: arnOf("catalog"), Catalog: true}),
		w.op.PutBinding(ctx, client.Binding{Name: "agent", Match: arnOf("agent"), Group: "agent", Roles: roles}),
	)
	for _, role := range roles[:3] {
		must(t, w.op.PutGrant(ctx, client.AccessGrant{Name: role, Group: "agent", Share: "orders", Access: role}))
	}
	a, paid := w.member("agent", "agent", roles...), w.topics["paid"].ID
	w.sessions["agent"] = int(a.grant.Session)
	commits := a.commits(t)
	for i := range uint64(1000) {
		c := a.commit(i+1, topic.Partition{Topic: paid}, 1)
		c.Share, c.Acked = "orders", i-min(i, 100)
		must(t, commits.Send(c))
		if i%50 == 49 {
			for range 50 {
				if r, err := commits.Recv(); err != nil || r.Outcome != segment.Answered {
					t.Fatal(r, err)
				}
			}
		}
	}
	must(t, commits.Close())
	if r := askKafka[*kmsg.AlterConfigsResponse](t, w.op.Client, 1, &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "paid",
		Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("-1" + strings.Repeat(" ", 15<<10))}},
	}}}); r.Resources[0].ErrorCode != 0 {
		t.Fatalf("%+v", r)
	}
	id, later := string(paid[:]), int(time.Now().Add(time.Hour).UnixMilli())
	w.samples = map[string]any{
		"share": "orders", "shares": "orders", "group": "lab", "groups": "lab", "topic": "paid", "topics": "paid", "names": "paid", "name": "x", "access": "fetch",
		"topic_id": id, "ids": id, "id": id, "role": "fetch", "roles": "fetch", "max_bytes": 1 << 30, "until": later, "grant": "lab-out", "action": "keep",
		"format": "json", "freshness_ms": 60_000, "type": "string", "source": "x", "reason": "x", "principal": "User:x", "host": "*", "sizes": 1, "keys": "x",
		"resource_type": 2, "operation": 3, "permission": 3, "pattern": 3, "agent": "agent", "LoginRequest.group": "agent", "sequence": 2000,
		"CallRequest.key": int(kmsg.ListGroups), "CallRequest.id": nil, "HeartbeatRequest.topics": nil, "UserChange.set": nil, "ChangeRequest.more": nil,
		"put_grant": true, "ask": true, "put_bucket_role": true, "ChangeTableRequest.create": true, "UsersChange.user": true, "Share.name": "orders",
		"cloud": "aws", "CloudAccount.id": "555555555555", "hash": id + id, "role_arn": "arn:aws:iam::111111111111:role/bucket-lab", "span_ms": 3_600_000,
		"ChangeTableLoginRequest.id": "lab.x", "IssueTableTokenRequest.id": "lab.x", "LoginRequest.feature_level": oldestLevel,
		"Schema.references": nil, "Bundle.imports": nil, "SchemaAsker.group": nil, "subject": "paid-key", "SubmitSchemaRequest.action": 1, "Schema.type": "AVRO", "Schema.text": `"long"`, "Schema.id": 1,
		"Reference.id": 1, "Reference.subject": "paid-value", "Reference.version": 1, "FindSchemaRequest.id": 1, "Noted.ids": 1, "outside_id": 1, "CopySchemaRequest.registry": "x",
		"Filter.hash": "x", "ChangeMirrorRequest.create": true,
		"file": "x", "object": "x", "CheckChangesRequest.logins": nil, "CheckChangesRequest.issuers": nil,
	}
	var err error
	w.conn, err = grpc.NewClient("passthrough:///"+inProcess, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(rawCodec{}), grpc.MaxCallRecvMsgSize(maxAnswer)),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return w.listener.Load().DialContext(ctx) }))
	must(t, err)
	t.Cleanup(func() { w.conn.Close() })
	w.node.raft.(*raft.Node).Observe(func(entryBytes int) func() {
		w.logged.Add(int64(entryBytes))
		before := allocated()
		return func() { w.hold.Store(max(w.hold.Load(), allocated()-before)) }
	})
	return w
}

func allocated() int64 {
	sample := []runtimemetrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	runtimemetrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// checkMethod tries a method as the callers that may call it. An admin is trusted, and only stands in if no partner may.
func (w *costBed) checkMethod(m protoreflect.MethodDescriptor) {
	name, paths := string(m.Parent().Name())+"."+string(m.Name()), growingFields(m.Input(), nil)
	if len(paths) == 0 {
		return
	}
	var callers []string
	if w.decisions[strings.Replace(name, "Service.", "/", 1)].may == noLogin || m.Name() == "IssueTableToken" {
		callers = []string{"catalog"} // their proofs are wrong
	}
	for _, caller := range []string{"agent", "partner", "catalog", "ops"} {
		if len(callers) == 0 || (caller == "partner" && callers[0] == "agent") {
			if code := status.Code(w.call(m, caller, w.request(m, caller, filling{}))); code != codes.PermissionDenied && code != codes.Unauthenticated {
				callers = append(callers, caller)
			}
		}
	}
	if len(callers) == 0 != slices.Contains(unreached, name) {
		w.t.Errorf("%s admits %q: give the test a caller and samples that it admits, and keep the list unreached true", name, callers)
	}
	for _, p := range paths {
		perByte := int64(floodPerByte)
		if p.String() == "results.partitions" { // of tables, which may be empty
			perByte = memoryPerByte
		}
		if f := p.last(); isRepeated(f) && !f.IsPacked() {
			w.check(m, "", p.String()+" with empty entries", flood(p, 512<<10), perByte)
		}
		for _, caller := range callers {
			w.checkField(m, caller, p)
		}
	}
}

func (w *costBed) checkField(m protoreflect.MethodDescriptor, caller string, p fieldPath) {
	try := func(x filling) codes.Code {
		x.path = p
		return w.check(m, caller, fmt.Sprintf("%s with %d entries, %d bytes, different %t", p, x.entries, x.text, x.different), w.request(m, caller, x), memoryPerByte)
	}
	if isText(p.last()) {
		for _, x := range []filling{{text: 240}, {text: 240, different: true}, {text: 8 << 10}, {text: 400 << 10, different: true}} {
			try(x)
		}
		if w.logged.Load() > 400<<10 {
			try(filling{text: maxLogged + 1, different: true})
		}
	}
	for _, different := range []bool{false, true} {
		for _, n := range []int{64, 1000, 10_000} {
			if !isRepeated(p.last()) || try(filling{entries: n, different: different}) == codes.InvalidArgument {
				break
			}
		}
	}
}

func (w *costBed) request(m protoreflect.MethodDescriptor, caller string, x filling) []byte {
	x.samples, w.samples["session"] = w.samples, w.sessions[caller]
	request, err := proto.Marshal(x.message(m.Input(), x.path, 0).Interface())
	must(w.t, err)
	return request
}

// flood returns a request with as many empty entries as fit into size. They cost the most for each byte.
func flood(p fieldPath, size int) []byte {
	entry := protowire.AppendBytes(protowire.AppendTag(nil, p.last().Number(), protowire.BytesType), nil)
	request := bytes.Repeat(entry, size/len(entry))
	for _, f := range slices.Backward(p[:len(p)-1]) {
		request = protowire.AppendBytes(protowire.AppendTag(nil, f.Number(), protowire.BytesType), request)
	}
	return request
}

// check makes a call and checks its cost. Other goroutines, as for a snapshot, can only add to the counts. So the call has five tries.
func (w *costBed) check(m protoreflect.MethodDescriptor, caller, what string, request []byte, perByte int64) codes.Code {
	var err error
	size, over, seen := int64(len(request)), "", int64(0)
	if m.Name() == "Plan" {
		seen = planBase
	}
	for range 5 {
		w.hold.Store(0)
		w.logged.Store(0)
		before := allocated()
		err = w.call(m, caller, request)
		memory, hold, logged := allocated()-before, w.hold.Load(), w.logged.Load()
		if memory <= perByte*size+memoryBase+seen && hold <= holdPerByte*size+holdBase+seen &&
			(caller == "ops" || (logged <= logPerByte*size+logBase && (size <= maxLogged || logged <= maxLogged))) {
			return status.Code(err)
		}
		over = fmt.Sprintf("%d KiB cost %d KiB of memory, %d KiB in one hold of the lock and %d KiB in the log", size>>10, memory>>10, hold>>10, logged>>10)
	}
	w.t.Errorf("%s by %q, %s: %s (%.80v)", m.Name(), caller, what, over, err)
	return status.Code(err)
}

// call sends a request with a binding's token, and discards the answers. Each call has an identity of its own, so no rate limit refuses it.
func (w *costBed) call(m protoreflect.MethodDescriptor, binding string, request []byte) error {
	var options []grpc.CallOption
	if binding != "" {
		w.calls++
		claims := authority.Claims{Method: "mtls", Identity: fmt.Sprint(binding, w.calls), Binding: binding, Admin: binding == "ops"}
		w.node.Peek(func(st *control.State) {
			b, _ := st.Binding(binding)
			claims.Match, claims.Group, claims.Agent, claims.Roles = matchHash(b), b.GetGroup(), b.GetGroup(), b.GetRoles()
		})
		token, _, err := w.node.service.authority.Sign(claims)
		must(w.t, err)
		options = append(options, grpc.PerRPCCredentials(staticToken(token)))
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	stream, err := w.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name()), options...)
	must(w.t, err)
	if err := stream.SendMsg(request); !errors.Is(err, io.EOF) { // EOF: RecvMsg has the error
		must(w.t, err, stream.CloseSend())
	}
	for err == nil {
		err = stream.RecvMsg(nil)
	}
	return err
}

// rawCodec sends bytes as they are, and doesn't decode answers.
type rawCodec struct{}

func (rawCodec) Marshal(v any) ([]byte, error) { return v.([]byte), nil }
func (rawCodec) Unmarshal([]byte, any) error   { return nil }
func (rawCodec) Name() string                  { return "proto" }
