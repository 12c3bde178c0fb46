//go:build e2e && linux

package e2e

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"path/filepath"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	grpccredentials "google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

// caller sends any message to the control plane, with the credentials that somebody really has.
type caller struct {
	*twoAccounts
	actor   string
	user    string     // whose identity, from its own account, it has
	denial  codes.Code // the expected code of denials
	conn    *grpc.ClientConn
	token   string
	session uint64
	last    map[string]uint64 // last committed sequence, by share
	cluster string            // its id
}

// call connects to the control plane from a VPC, with or without a client certificate.
func (w *twoAccounts) call(actor string, in security.VPC, certificates ...tls.Certificate) *caller {
	w.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+w.net.Services.At(controlPort),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) { return in.Dial(ctx, "tcp", address) }),
		grpc.WithTransportCredentials(grpccredentials.NewTLS(&tls.Config{RootCAs: w.controlRoots, Certificates: certificates, MinVersion: tls.VersionTLS13})))
	w.check(err)
	w.t.Cleanup(func() { conn.Close() })
	return &caller{twoAccounts: w, actor: actor, denial: codes.Unauthenticated, conn: conn, last: map[string]uint64{}}
}

// ctx returns the context of a call, with the token if there is one.
func (c *caller) ctx() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	c.t.Cleanup(cancel)
	if c.token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.token)
	}
	return ctx
}

func (c *caller) auth() controlpb.AuthServiceClient { return controlpb.NewAuthServiceClient(c.conn) }

// begin asks for the values that a proof must contain.
func (c *caller) begin() *controlpb.BeginResponse {
	c.t.Helper()
	begun, err := c.auth().Begin(c.ctx(), &controlpb.BeginRequest{})
	if err != nil {
		c.t.Fatalf("%s: begin to log in: %v", c.actor, err)
	}
	c.cluster = begun.GetClusterId()
	return begun
}

// proof signs one claim with a user's own keys.
func (c *caller) proof(key security.Key, server string, nonce []byte, claim identity.Claim) []byte {
	c.t.Helper()
	source := identity.NewSigV4Source(credentials.NewStaticCredentialsProvider(key.ID, key.Secret, ""), "us-east-1", time.Now)
	proof, err := source.Proof(c.t.Context(), identity.Challenge{Server: server, Nonce: nonce, Claim: claim})
	if err != nil {
		c.t.Fatalf("%s: make a proof: %v", c.actor, err)
	}
	return proof
}

// callAs connects as somebody with an identity in an account.
func (w *twoAccounts) callAs(actor, user string, in security.VPC) *caller {
	w.t.Helper()
	var shown []tls.Certificate
	if own, ok := w.certificates[user]; ok {
		shown = append(shown, own)
	}
	c := w.call(actor, in, shown...)
	c.user, c.denial = user, codes.PermissionDenied // the identity itself is valid
	return c
}

// logIn proves the identity and claims a group, an agent's name and roles. It keeps the token and returns the
// certificate.
func (c *caller) logIn(group, agent string, roles ...string) (tls.Certificate, error) {
	c.t.Helper()
	return c.authenticate(group, agent, roles, func(r *controlpb.AuthenticateRequest) {
		r.Method = identity.MethodMTLS
		if _, shows := c.certificates[c.user]; !shows {
			r.Method = identity.MethodSigV4
			r.Proof = c.proof(c.keys[c.user], c.cluster, r.GetNonce(), identity.Claim{Group: group, Agent: agent, Roles: roles, CSR: r.GetCsr()})
		}
	})
}

// authenticate is logIn with the method and the proof that prove sets.
func (c *caller) authenticate(group, agent string, roles []string, prove func(*controlpb.AuthenticateRequest)) (tls.Certificate, error) {
	c.t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	c.check(err)
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, private)
	c.check(err)
	r := &controlpb.AuthenticateRequest{Nonce: c.begin().GetNonce(), Group: group, Agent: agent, Roles: roles, Csr: csr}
	prove(r)
	got, err := c.auth().Authenticate(c.ctx(), r)
	if err != nil {
		return tls.Certificate{}, err
	}
	c.token = got.GetToken()
	return tls.Certificate{Certificate: [][]byte{got.GetCertificate(), got.GetAuthority()}, PrivateKey: private}, nil
}

// admin returns an operator with a certificate of the cluster's own authority.
func (w *twoAccounts) admin() *caller {
	w.t.Helper()
	pair, err := tls.LoadX509KeyPair(filepath.Join(w.adminFolder(), "admin.crt"), filepath.Join(w.adminFolder(), "admin.key"))
	w.check(err)
	c := w.call("operator", w.net.Services, pair)
	got, err := c.auth().Authenticate(c.ctx(), &controlpb.AuthenticateRequest{Method: identity.MethodMTLS, Nonce: c.begin().GetNonce()})
	w.check(err)
	c.token = got.GetToken()
	return c
}

// join begins a session, as an agent does.
func (c *caller) join(group, agent string, roles ...string) error {
	got, err := controlpb.NewMembershipServiceClient(c.conn).Login(c.ctx(), &controlpb.LoginRequest{Agent: agent, Group: group, Roles: roles, Version: "thief", FeatureLevel: controlpb.FeatureLevel})
	if err == nil {
		c.session = got.GetSession()
	}
	return err
}

func (c *caller) heartbeat(session uint64) error {
	got, err := controlpb.NewMembershipServiceClient(c.conn).Heartbeat(c.ctx(), &controlpb.HeartbeatRequest{Session: session})
	if err == nil && got.GetEnded() {
		return fmt.Errorf("session %d has ended", session)
	}
	return err
}

func (c *caller) endSession(session uint64) error {
	_, err := controlpb.NewMembershipServiceClient(c.conn).EndSession(c.ctx(), &controlpb.EndSessionRequest{Session: session})
	return err
}

// first returns partition 0 of a topic.
func first(topic *controlpb.Topic) *controlpb.Partition {
	return &controlpb.Partition{TopicId: topic.GetId()}
}

// topicNamed asks the control plane for a topic. Its error is in the response.
func (c *caller) topicNamed(name string) (*controlpb.Topic, error) {
	got, err := controlpb.NewIndexServiceClient(c.conn).Topics(c.ctx(), &controlpb.TopicsRequest{Session: c.session, Names: []string{name}})
	if err != nil {
		return nil, err
	}
	if len(got.GetTopics()) != 1 {
		return nil, fmt.Errorf("%d answers for one topic", len(got.GetTopics()))
	}
	return got.GetTopics()[0], nil
}

// plan asks where a topic's records are.
func (c *caller) plan(topic *controlpb.Topic) (code int32, err error) {
	got, err := controlpb.NewIndexServiceClient(c.conn).Plan(c.ctx(), &controlpb.PlanRequest{Session: c.session,
		Partitions: []*controlpb.PlanPartition{{Partition: first(topic), MaxBytes: 1 << 20}}})
	if err != nil {
		return 0, err
	}
	if len(got.GetPartitions()) != 1 {
		return 0, fmt.Errorf("%d answers for one partition", len(got.GetPartitions()))
	}
	return got.GetPartitions()[0].GetError(), nil
}

// watch waits for a topic's first event.
func (c *caller) watch(topic *controlpb.Topic) (removed bool, err error) {
	stream, err := controlpb.NewIndexServiceClient(c.conn).Watch(c.ctx())
	if err != nil {
		return false, err
	}
	defer stream.CloseSend()
	if err := stream.Send(&controlpb.WatchRequest{Session: c.session, Add: []*controlpb.Partition{first(topic)}}); err != nil {
		return false, errOfStream(stream.RecvMsg, err)
	}
	for {
		got, err := stream.Recv()
		if err != nil {
			return false, err
		}
		for _, event := range got.GetEvents() {
			return event.GetRemoved(), nil
		}
	}
}

// errOfStream returns why a stream ended. The error from sending only says that it did.
func errOfStream(receive func(any) error, sent error) error {
	if err := receive(new(controlpb.WatchResponse)); err != nil {
		return err
	}
	return sent
}

func (c *caller) listOffsets(topic *controlpb.Topic) (code int32, err error) {
	got, err := controlpb.NewIndexServiceClient(c.conn).ListOffsets(c.ctx(), &controlpb.ListOffsetsRequest{Session: c.session,
		Partitions: []*controlpb.ListOffsetsPartition{{Partition: first(topic), Timestamp: -1}}})
	if err != nil {
		return 0, err
	}
	if len(got.GetPartitions()) != 1 {
		return 0, fmt.Errorf("%d answers for one partition", len(got.GetPartitions()))
	}
	return got.GetPartitions()[0].GetError(), nil
}

// commit asks for the offset of one record, which nobody has stored. Without a topic it only gives up the sequence.
func (c *caller) commit(session uint64, share string, topic *controlpb.Topic) error {
	r := &controlpb.CommitRequest{Session: session, Share: share, After: c.last[share], Sequence: c.last[share] + 1}
	if topic != nil {
		row := segment.Row{Length: 100, Records: 1, MaxTimestamp: time.Now().UnixMilli(), Producer: segment.Producer{ID: segment.NoProducer, Epoch: -1}}
		copy(row.Partition.Topic[:], topic.GetId())
		r.Nonce = make([]byte, len(segment.Nonce{}))
		r.Manifest = segment.AppendManifest(nil, &segment.Manifest{Size: 100, Rows: []segment.Row{row}})
	}
	got, err := c.send(r)
	if err != nil {
		return err
	}
	if outcome := segment.Outcome(got.GetOutcome()); outcome != segment.Answered {
		return refusedCommit(outcome)
	}
	c.last[share] = r.GetSequence()
	if topic == nil {
		return nil // an empty commit has no answers
	}
	answers, err := segment.ParseAnswers(got.GetAnswers())
	if err != nil {
		return err
	}
	for _, answer := range answers {
		if answer.Code != 0 {
			return kafkaError(answer.Code)
		}
	}
	return nil
}

func (c *caller) send(r *controlpb.CommitRequest) (*controlpb.CommitResponse, error) {
	stream, err := controlpb.NewSequencerServiceClient(c.conn).Commit(c.ctx())
	if err != nil {
		return nil, err
	}
	defer stream.CloseSend()
	if err := stream.Send(r); err != nil {
		if _, why := stream.Recv(); why != nil {
			return nil, why
		}
		return nil, err
	}
	return stream.Recv()
}

// kafkaCall sends a tunnelled Kafka request in a given version, and decodes the response.
func (c *caller) kafkaCall(version int16, request kmsg.Request, response kmsg.Response) error {
	request.SetVersion(version)
	response.SetVersion(version)
	got, err := controlpb.NewTunnelServiceClient(c.conn).Call(c.ctx(), &controlpb.CallRequest{Session: c.session, Key: int32(request.Key()),
		Version: int32(version), Body: request.AppendTo(nil), ClientId: "thief", ClientHost: "thief", Principal: "User:thief"})
	if err != nil {
		return err
	}
	return response.ReadFrom(got.GetBody())
}

func (c *caller) change(change *controlpb.WallChange) error {
	got, err := controlpb.NewWallsServiceClient(c.conn).Change(c.ctx(), &controlpb.ChangeRequest{Change: change})
	if err == nil && got.GetError() != 0 {
		return kafkaError(got.GetError())
	}
	return err
}

func (c *caller) audit() error {
	_, err := controlpb.NewWallsServiceClient(c.conn).Audit(c.ctx(), &controlpb.AuditRequest{Limit: 10})
	return err
}

func (c *caller) deletedTopics() error {
	_, err := controlpb.NewDeletedTopicsServiceClient(c.conn).ListDeleted(c.ctx(), &controlpb.ListDeletedRequest{})
	return err
}

func (c *caller) meter() error {
	_, err := controlpb.NewStatusServiceClient(c.conn).Meter(c.ctx(), &controlpb.MeterRequest{SpanMs: 3_600_000})
	return err
}

func (c *caller) see() error {
	_, err := controlpb.NewWallsServiceClient(c.conn).Walls(c.ctx(), &controlpb.WallsRequest{})
	return err
}

// kafkaError is a Kafka error code as an error.
type kafkaError int32

func (e kafkaError) Error() string { return fmt.Sprintf("Kafka error %d", int32(e)) }
