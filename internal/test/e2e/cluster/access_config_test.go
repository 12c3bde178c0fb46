//go:build e2e

package cluster

import (
	"bytes"
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// labCA signs certificates with which the agents and the operator of these tests log in.
type labCA struct {
	*testca.Pair
	t    *testing.T
	dir  string
	file string // in PEM
}

func newLabCA(t *testing.T) *labCA {
	t.Helper()
	template := testca.Authority("ca")
	template.URIs, template.NotAfter = []*url.URL{{Scheme: "spiffe", Host: "lab"}}, time.Now().Add(time.Hour)
	ca := &labCA{Pair: testca.MustSign(t, nil, template), t: t, dir: t.TempDir()}
	ca.file, _ = ca.MustWrite(t, ca.dir, "ca")
	return ca
}

// issue signs a certificate, and writes it and its key to files.
func (ca *labCA) issue(name string, template *x509.Certificate) (certFile, keyFile string) {
	ca.t.Helper()
	template.Subject, template.NotAfter = pkix.Name{CommonName: name}, time.Now().Add(time.Hour)
	return testca.MustSign(ca.t, ca.Pair, template).MustWrite(ca.t, ca.dir, strings.ReplaceAll(name, "/", "-"))
}

// identity returns the files of a certificate for spiffe://lab/NAME.
func (ca *labCA) identity(name string) (certFile, keyFile string) {
	ca.t.Helper()
	return ca.issue(name, &x509.Certificate{
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		URIs: []*url.URL{{Scheme: "spiffe", Host: "lab", Path: "/" + name}},
	})
}

// boundCluster is a cluster with bindings and grants: one group produces, another fetches, and two shares have a bucket each.
type boundCluster struct {
	*testCluster
	login []string // an operator's flags, without --control
	ca    *labCA
}

// startBoundCluster starts a cluster with the bindings of a file, and two agents of each group.
func startBoundCluster(t *testing.T, file string) *boundCluster {
	t.Helper()
	ca := newLabCA(t)
	l := startControl(t, func(c *controlConfig) {
		c.Admission.ClientCAs = []string{"lab=" + ca.file}
	})
	w := &boundCluster{testCluster: l, ca: ca}
	pin := l.pin()
	cert, key := ca.identity("operator")
	w.login = []string{"--login-cert", cert, "--login-key", key, "--control-pin", pin}
	accessConfig := filepath.Join(l.dir, "access.yaml")
	l.must(os.WriteFile(accessConfig, []byte(file), 0o600))
	w.run("apply", "-f", accessConfig)
	for _, a := range []struct{ name, group, role string }{
		{"prod-1", "prod", "produce"}, {"prod-2", "prod", "produce"}, {"analytics-1", "analytics", "fetch"}, {"analytics-2", "analytics", "fetch"},
	} {
		cert, key := ca.identity(a.group + "/" + a.name)
		l.addAgent(a.name, a.group, rolesOf(a.role), func(c *agent.Config) {
			c.Login.Method, c.Login.Cert, c.Login.Key, c.Login.Pin = "mtls", cert, key, pin
		})
	}
	return w
}

// run runs a command as the operator, and expects that it succeeds.
func (w *boundCluster) run(args ...string) (stdout string) {
	w.t.Helper()
	return w.operate(append(args, w.login...)...)
}

const accessConfig = `
shares:
- {name: ledger, bucket: "mem://TEST"}
groups:
- {name: prod, roles: [produce]}
- {name: analytics, roles: [fetch], note: "another account"}
grants:
- {name: p1, group: prod, share: default, access: produce, create: true}
- {name: p2, group: prod, share: ledger, access: produce, topic: ledger-, prefix: true, create: true}
- {name: a1, group: analytics, share: default, access: fetch, topic: events}
- {name: a2, group: analytics, share: ledger, access: fetch, topic: ledger-paid-, prefix: true}
bindings:
- name: prod
  match: {method: mtls, uri: "spiffe://lab/prod/*"}
  grant: {cluster: isthmus, group: prod, roles: [produce]}
- name: analytics
  match: {uri: "spiffe://lab/analytics/*"}
  grant: {group: analytics, roles: [fetch]}
- name: operator
  match: {uri: "spiffe://lab/operator"}
  grant: {admin: true}
`

// TestAccessControlSeparatesTwoGroups: a group writes to two shares, and another may read some of their topics. Grants are deleted,
// expire and are created again while a consumer reads. Producers notice nothing.
func TestAccessControlSeparatesTwoGroups(t *testing.T) {
	t.Parallel()
	bucket := strings.ReplaceAll(t.Name(), "/", "-")
	t.Cleanup(func() { memstore.Forget(bucket) })
	w := startBoundCluster(t, strings.Replace(accessConfig, "TEST", bucket, 1))
	w.applyAgain()

	// A topic belongs to the share of the grant that allows its creation. One agent writes to both buckets.
	producer := w.client("prod", kgo.AllowAutoTopicCreation())
	w.run("topic", "create", "ledger-open-eu", "--share", "ledger")
	for _, name := range []string{"events", "metrics", "ledger-paid-eu", "ledger-open-eu"} {
		w.produce(producer, texts(name, numbered(name, 20)...)...)
	}
	for name, share := range map[string]string{"events": "default", "metrics": "default", "ledger-paid-eu": "ledger", "ledger-open-eu": "ledger"} {
		var topic struct{ Share string }
		w.must(json.Unmarshal([]byte(w.run("topic", "describe", name, "-o", "json")), &topic))
		if topic.Share != share {
			t.Errorf("topic %s is of share %q, want %q", name, topic.Share, share)
		}
	}
	w.holdsOnly("default", "file://"+filepath.Join(w.dir, "bucket"))
	w.holdsOnly("ledger", "mem://"+bucket)
	w.shareIsPermanent()
	w.readersSeeWhatIsGranted()
	w.producersAndReadersKeepApart()
	w.grantDeletedWhileReading(producer)
	w.grantExpires(producer)
	w.bindingDeleted(producer)
	w.producersLoseAGrant(producer)
}

// applyAgain applies the file a second time, which must change nothing.
func (w *boundCluster) applyAgain() {
	w.t.Helper()
	if said := w.run("apply", "-f", filepath.Join(w.dir, "access.yaml")); !strings.Contains(said, "nothing to change") {
		w.t.Errorf("applied again: %s", said)
	}
	refusal(w.t, 1, []string{"share", "list", "--control", w.controlAddr()}, "accepts logins by mtls", "--login")
}

// applyAnew gives back what the file names and somebody has deleted. For that, the file must once be applied without it.
func (w *boundCluster) applyAnew() {
	w.t.Helper()
	file := filepath.Join(w.dir, "access.yaml")
	whole, err := os.ReadFile(file)
	w.must(err)
	for _, text := range [][]byte{[]byte("{}"), whole} {
		w.must(os.WriteFile(file, text, 0o600))
		w.run("apply", "-f", file)
	}
}

// holdsOnly expects that a bucket has only objects of the given share.
func (w *boundCluster) holdsOnly(share, bucket string) {
	w.t.Helper()
	store, err := open.Open(w.ctx, bucket)
	w.must(err)
	defer store.Close()
	page, _, err := store.List(w.ctx, "isthmus/data/", "", 1000)
	w.must(err)
	if len(page) == 0 {
		w.t.Errorf("no objects in %s", bucket)
	}
	for _, o := range page {
		if !strings.HasPrefix(o.Key, "isthmus/data/"+share+"/prod/") {
			w.t.Errorf("object %s in the bucket of share %s", o.Key, share)
		}
	}
}

// shareIsPermanent tries to move a topic to another share, and to create one in a share that does not exist.
func (w *boundCluster) shareIsPermanent() {
	w.t.Helper()
	if out := w.run("topic", "describe", "events"); !strings.Contains(out, "share  default") {
		w.t.Errorf("described without its share:\n%s", out)
	}
	with := append(w.login, "--control", w.controlAddr())
	refusal(w.t, 1, append([]string{"topic", "alter", "events", "--config", "isthmus.share=ledger"}, with...), "permanently", "ledger")
	refusal(w.t, 1, append([]string{"topic", "create", "lost", "--share", "nowhere"}, with...), `there is no share "nowhere"`)
}

// consumer returns a client of group analytics that reads topics from their beginning.
func (w *boundCluster) consumer(topics ...string) *kgo.Client {
	w.t.Helper()
	return w.client("analytics", kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
}

// readersSeeWhatIsGranted reads the topics that are granted, and expects that all others are unknown.
func (w *boundCluster) readersSeeWhatIsGranted() {
	w.t.Helper()
	for _, name := range []string{"events", "ledger-paid-eu"} {
		if got := values(w.poll(w.consumer(name), 20)); !slices.Equal(got, numbered(name, 20)) {
			w.t.Errorf("%s: read %v", name, got)
		}
	}
	shown, err := w.admin("analytics").ListTopics(w.ctx)
	w.must(err)
	if names := shown.Names(); !slices.Equal(names, []string{"events", "ledger-paid-eu"}) {
		w.t.Errorf("analytics is shown %v", names)
	}
	shown, err = w.admin("analytics").ListTopics(w.ctx, "metrics", "ledger-open-eu", "nowhere")
	w.must(err)
	for _, d := range shown {
		if !errors.Is(d.Err, kerr.UnknownTopicOrPartition) || len(d.Partitions) != 0 {
			w.t.Errorf("analytics asks for %s: %+v", d.Topic, d)
		}
	}
	// A client that has got hold of a topic's id is denied.
	var topic struct{ ID string }
	w.must(json.Unmarshal([]byte(w.run("topic", "describe", "metrics", "-o", "json")), &topic))
	if p := w.fetchByName("metrics"); p.ErrorCode != kerr.UnknownTopicOrPartition.Code {
		w.t.Errorf("fetched by name: code %d", p.ErrorCode)
	}
}

// fetchByName asks an agent of analytics for the first partition of a topic, without asking for metadata first.
func (w *boundCluster) fetchByName(topic string) kmsg.FetchResponseTopicPartition {
	w.t.Helper()
	return w.dial("analytics-1").fetch(12, fetchRequest(topic, 0, 0))[0]
}

// isDenied waits until an agent denies a topic, and expects that it continues to do so. Another agent may do so earlier.
func (w *boundCluster) isDenied(topic string) {
	w.t.Helper()
	eventually.True(w.t, topic+" is denied at analytics-1", func() bool { return w.fetchByName(topic).ErrorCode == kerr.TopicAuthorizationFailed.Code })
	for range 3 {
		if p := w.fetchByName(topic); p.ErrorCode != kerr.TopicAuthorizationFailed.Code || len(p.RecordBatches) > 0 {
			w.t.Errorf("the next fetch of %s: code %d, %d bytes", topic, p.ErrorCode, len(p.RecordBatches))
		}
	}
}

// producersAndReadersKeepApart sends requests that only the other group may send.
func (w *boundCluster) producersAndReadersKeepApart() {
	w.t.Helper()
	t, prod, analytics := w.t, w.admin("prod"), w.admin("analytics")
	commit := func(a *kadm.Client, group string) error {
		return a.CommitAllOffsets(w.ctx, group, kadm.OffsetsFromFetches(kgo.Fetches{{Topics: []kgo.FetchTopic{{
			Topic: "events", Partitions: []kgo.FetchPartition{{Partition: 0, Records: []*kgo.Record{{Topic: "events", Offset: 4}}}},
		}}}}))
	}
	for what, got := range map[string]error{
		"a consumer group under its own prefix":      commit(analytics, "analytics-dashboard"),
		"a consumer group under another":             commit(analytics, "dashboard"),
		"a consumer group of producers":              commit(prod, "prod-dashboard"),
		"deletion of a topic by those who read it":   errOf(analytics.DeleteTopics(w.ctx, "events")),
		"deletion of a topic by those who write it":  errOf(prod.DeleteTopics(w.ctx, "events")),
		"deletion of a topic that is not there":      errOf(analytics.DeleteTopics(w.ctx, "metrics")),
		"retention changed by those who read":        alterErr(analytics.AlterTopicConfigs(w.ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "retention.ms", Value: kadm.StringPtr("1")}}, "events")),
		"a topic created by name by those who write": createErr(prod.CreateTopic(w.ctx, 1, -1, nil, "another")),
		"a producer id for those who read":           initErr(w, "analytics-1"),
		"a producer id for those who write":          initErr(w, "prod-1"),
	} {
		want := map[string]error{
			"a consumer group under another":             kerr.GroupAuthorizationFailed,
			"a consumer group of producers":              kerr.GroupAuthorizationFailed,
			"deletion of a topic by those who read it":   kerr.TopicAuthorizationFailed,
			"deletion of a topic by those who write it":  kerr.TopicAuthorizationFailed,
			"deletion of a topic that is not there":      kerr.UnknownTopicOrPartition,
			"retention changed by those who read":        kerr.TopicAuthorizationFailed,
			"a topic created by name by those who write": kerr.TopicAuthorizationFailed,
			"a producer id for those who read":           kerr.ClusterAuthorizationFailed,
		}[what]
		if !errors.Is(got, want) {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}
	groups := w.in(t).listing(analytics, nil, "analytics-dashboard")
	if names := groups.Groups(); !slices.Equal(names, []string{"analytics-dashboard"}) {
		t.Errorf("analytics is shown the consumer groups %v", names)
	}
}

func errOf(all kadm.DeleteTopicResponses, err error) error { return errors.Join(err, all.Error()) }

func alterErr(all kadm.AlterConfigsResponses, err error) error {
	for _, r := range all {
		err = errors.Join(err, r.Err)
	}
	return err
}

func createErr(r kadm.CreateTopicResponse, err error) error { return errors.Join(err, r.Err) }

func initErr(w *boundCluster, agent string) error {
	w.t.Helper()
	return kerr.ErrorForCode(call[*kmsg.InitProducerIDResponse](w.dial(agent), 4, kmsg.NewPtrInitProducerIDRequest()).ErrorCode)
}

// tailing reads a topic continuously, and keeps the values and errors.
type tailing struct {
	client *kgo.Client
	mu     sync.Mutex
	values []string
	faults []error
}

func (w *boundCluster) tail(topic string) *tailing {
	w.t.Helper()
	r := &tailing{client: w.consumer(topic)}
	ctx, cancel := context.WithCancel(w.ctx)
	var reading sync.WaitGroup
	reading.Go(func() {
		for ctx.Err() == nil {
			fetches := r.client.PollFetches(ctx)
			r.mu.Lock()
			fetches.EachError(func(_ string, _ int32, err error) {
				if ctx.Err() == nil {
					r.faults = append(r.faults, err)
				}
			})
			r.values = append(r.values, values(fetches.Records())...)
			r.mu.Unlock()
		}
	})
	w.t.Cleanup(func() {
		cancel()
		reading.Wait()
	})
	return r
}

func (r *tailing) hasRead(value string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Contains(r.values, value)
}

func (r *tailing) denied() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.faults, func(err error) bool { return errors.Is(err, kerr.TopicAuthorizationFailed) })
}

// forget deletes the errors so far.
func (r *tailing) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.faults = nil
}

// grantDeletedWhileReading deletes the grant for a topic while a consumer reads it, and creates it again.
func (w *boundCluster) grantDeletedWhileReading(producer *kgo.Client) {
	w.t.Helper()
	t := w.t
	events, paid := w.tail("events"), w.tail("ledger-paid-eu")
	w.produce(producer, texts("events", "before")...)
	eventually.True(t, "the reader is at the tail", func() bool { return events.hasRead("before") })
	if p := w.fetchByName("events"); p.ErrorCode != 0 {
		t.Errorf("before: code %d", p.ErrorCode)
	}
	// A Fetch request that waits for records when the grant is deleted gets an answer, too.
	waiting := w.dial("analytics-2")
	waiting.send(12, fetchRequest("events", 0, 21))

	w.run("grant", "delete", "a1")
	w.produce(producer, texts("events", "after the revocation")...)
	eventually.True(t, "the reader is denied", events.denied)
	if p := fetched(t, receive[*kmsg.FetchResponse](waiting)); p[0].ErrorCode != 29 || len(p[0].RecordBatches) > 0 {
		t.Errorf("the fetch that waited: code %d, %d bytes", p[0].ErrorCode, len(p[0].RecordBatches))
	}
	w.isDenied("events")
	if events.hasRead("after the revocation") {
		t.Error("read from after the revocation")
	}
	w.produce(producer, texts("ledger-paid-eu", "meanwhile")...)
	eventually.True(t, "another grant still works", func() bool { return paid.hasRead("meanwhile") })
	eventually.True(t, "the topic has left metadata", func() bool {
		shown, err := w.admin("analytics").ListTopics(w.ctx)
		return err == nil && !shown.Has("events")
	})
	w.run("grant", "create", "a1", "--group", "analytics", "--access", "fetch", "--topic", "events")
	eventually.True(t, "the reader continues where it was", func() bool { return events.hasRead("after the revocation") })
	paid.mu.Lock()
	defer paid.mu.Unlock()
	if len(paid.faults) > 0 {
		t.Errorf("a reader whose grant remained: %v", paid.faults)
	}
}

// grantExpires lets a grant expire while a consumer reads.
func (w *boundCluster) grantExpires(producer *kgo.Client) {
	w.t.Helper()
	paid := w.tail("ledger-paid-eu")
	eventually.True(w.t, "the reader is at the tail", func() bool { return paid.hasRead("meanwhile") })
	paid.forget()
	eventually.True(w.t, "the grant gets an end", func() bool { // on a busy machine, that may have passed before the command arrives
		code, _, _ := command(w.t, append([]string{"grant", "alter", "a2", "--until", "2s", "--control", w.controlAddr()}, w.login...)...)
		return code == 0
	})
	eventually.True(w.t, "the reader is denied", paid.denied)
	w.produce(producer, texts("ledger-paid-eu", "too late")...)
	w.isDenied("ledger-paid-eu")
	if out := w.run("grant", "list"); !strings.Contains(out, "(expired)") {
		w.t.Errorf("grants:\n%s", out)
	}
	if paid.hasRead("too late") {
		w.t.Error("read after the grant ran out")
	}
}

// bindingDeleted deletes the binding of the consumers' agents while they run, and creates it again.
func (w *boundCluster) bindingDeleted(producer *kgo.Client) {
	w.t.Helper()
	t := w.t
	events := w.tail("events")
	eventually.True(t, "the reader is at the tail", func() bool { return events.hasRead("after the revocation") })
	w.run("binding", "delete", "analytics")
	eventually.True(t, "the reader is denied", events.denied)
	eventually.True(t, "the agents say that they are not let in", func() bool {
		err := errors.Join(w.running("analytics-1").ready(), w.running("analytics-2").ready())
		return err != nil && strings.Count(err.Error(), "not let in") == 2
	})
	w.produce(producer, texts("events", "without a binding")...)
	w.isDenied("events")
	if out := w.run("session", "list", "--group", "analytics", "-o", "json"); strings.TrimSpace(out) != "[]" {
		t.Errorf("sessions of a group without a binding: %s", out)
	}
	w.applyAnew()
	eventually.True(t, "the reader continues where it was", func() bool { return events.hasRead("without a binding") })
	eventually.True(t, "the agents are ready", func() bool {
		return errors.Join(w.running("analytics-1").ready(), w.running("analytics-2").ready()) == nil
	})
}

// producersLoseAGrant deletes one of two grants of the producers, and later their binding. Meanwhile another producer writes to
// the share of the other grant.
func (w *boundCluster) producersLoseAGrant(producer *kgo.Client) {
	w.t.Helper()
	t := w.t
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	steady, client := make(chan error, 1), w.client("prod")
	go func() {
		for ctx.Err() == nil {
			if err := client.ProduceSync(w.ctx, texts("metrics", "steady")...).FirstErr(); err != nil {
				steady <- err
				return
			}
		}
		steady <- nil
	}()
	w.run("grant", "delete", "p2")
	if err := producer.ProduceSync(w.ctx, texts("ledger-open-eu", "refused")...).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("produced without a grant: %v", err)
	}
	w.run("grant", "create", "p2", "--group", "prod", "--access", "produce", "--share", "ledger", "--prefix", "ledger-")
	eventually.True(t, "the producer is let in again", func() bool {
		return producer.ProduceSync(w.ctx, texts("ledger-open-eu", "taken")...).FirstErr() == nil
	})
	cancel()
	if err := <-steady; err != nil {
		t.Errorf("a producer whose grant remained: %v", err)
	}
	w.run("binding", "delete", "prod")
	if err := producer.ProduceSync(w.ctx, texts("metrics", "refused")...).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("produced without a binding: %v", err)
	}
	w.applyAnew()
	eventually.True(t, "the producer's agents are let in again", func() bool {
		return producer.ProduceSync(w.ctx, texts("metrics", "taken")...).FirstErr() == nil
	})
}

// TestOperatorsSetUpAccessControl runs every command for access control on a cluster without bindings.
func TestOperatorsSetUpAccessControl(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	at := []string{"--control", l.controlAddr()}
	refused := func(words []string, args ...string) {
		t.Helper()
		refusal(t, 1, append(args, at...), words...)
	}
	says := func(want string, args ...string) {
		t.Helper()
		if got := l.operate(args...); !strings.Contains(got, want) {
			t.Errorf("isthmus %s lacks %q:\n%s", strings.Join(args, " "), want, got)
		}
	}
	says("default", "share", "list")
	says("created share orders", "share", "create", "orders", "--bucket", "mem://orders", "--region", "eu-west-1", "--role", "prod/produce=arn:aws:iam::111111111111:role/p")
	says("isthmus/prod", "share", "describe", "orders") // the external id
	refused([]string{"already exists", "share alter orders"}, "share", "create", "orders", "--bucket", "mem://orders")
	says("created share google", "share", "create", "google", "--bucket", "gs://orders")
	for _, line := range []string{"create azure --bucket azblob://orders?account=acme", "alter google"} { // whose settings of AWS would have no effect
		usage := func(setting string, words ...string) {
			t.Helper()
			refusal(t, 2, append(strings.Fields("share "+line+" "+setting), at...), words...)
		}
		usage("--role prod/produce=arn:aws:iam::111111111111:role/p", "--role of prod/produce", map[string]string{"create": "application of Azure", "alter": "service account"}[strings.Fields(line)[0]])
		usage("--kms-key arn:aws:kms:eu-west-1:111111111111:key/1", "only s3:// buckets", "KMS key")
		usage("--account 111111111111", "only s3:// buckets", "account")
	}
	says("altered share orders", "share", "alter", "orders", "--remove-role", "prod/produce", "--role", "analytics/fetch=arn:aws:iam::111111111111:role/f,mine")
	says("mine", "share", "describe", "orders")
	refused([]string{"no role of prod/produce"}, "share", "alter", "orders", "--remove-role", "prod/produce")
	refused([]string{`"ordres"`, "did you mean orders?", "isthmus share list"}, "share", "describe", "ordres")
	says("created group prod", "group", "create", "prod", "--roles", "produce", "--zones", "a,b", "--bytes-in", "1MiB", "--note", "first")
	says("1MiB", "group", "describe", "prod")
	says("altered group prod", "group", "alter", "prod", "--requests", "100", "--note", "second")
	says("second", "group", "list")
	says("100", "group", "describe", "prod")
	says("created grant prod-produce-orders", "grant", "create", "--group", "prod", "--access", "produce", "--share", "orders", "--create-topics")
	refused([]string{"already exists", "give this one a name"}, "grant", "create", "--group", "prod", "--access", "produce", "--share", "orders")
	says("created grant some", "grant", "create", "some", "--group", "audit", "--access", "fetch", "--share", "orders", "--prefix", "paid-", "--until", "8h")
	says("paid-*", "grant", "list")
	says("altered grant some", "grant", "alter", "some", "--until", "never", "--topic", "paid-eu")
	says("never", "grant", "describe", "some")
	refused([]string{`"orderz"`, "did you mean orders?"}, "grant", "create", "--group", "a", "--access", "fetch", "--share", "orderz")
	refused([]string{"orders"}, "share", "delete", "orders")
	says("deleted grant some", "grant", "delete", "some")
	says("deleted grant prod-produce-orders", "grant", "delete", "prod-produce-orders")
	says("deleted share orders", "share", "delete", "orders")
	says("deleted group prod", "group", "delete", "prod")
	var found []struct{ Kind, Detail string }
	for line := range strings.Lines(l.operate("audit", "-o", "json", "--limit", "100")) {
		var e struct{ Kind, Detail string }
		l.must(json.Unmarshal([]byte(line), &e))
		found = append(found, e)
	}
	if len(found) < 11 || found[0].Kind != "change" {
		t.Errorf("audit: %+v", found)
	}
	says("KIND", "audit", "--since", "1h", "--limit", "3")
	l.firstBinding(at)
}

// firstBinding creates the first binding, after which every caller must log in.
func (l *testCluster) firstBinding(at []string) {
	l.t.Helper()
	refusal(l.t, 1, append([]string{"binding", "create", "agents", "--uri", "spiffe://lab/a", "--group", "a", "--roles", "fetch"}, at...), "admin")
	l.operate("grant", "create", "--group", "prod", "--access", "produce", "--create-topics")
	l.addAgent("open-1", "prod", rolesOf("produce"))
	producer := l.client("prod", kgo.AllowAutoTopicCreation())
	l.produce(producer, texts("before", "open")...)
	code, stdout, stderr := command(l.t, append([]string{"binding", "create", "me", "--uri", "spiffe://lab/me", "--admin"}, at...)...)
	if code != 0 || !strings.Contains(stdout, "created binding me") || !strings.Contains(stderr, "first binding") {
		l.t.Fatalf("code %d\n%s%s", code, stdout, stderr)
	}
	refusal(l.t, 1, append([]string{"binding", "list"}, at...), "accepts logins by mtls", "--login")
	// Agents that logged in without a binding lose their access, too.
	eventually.True(l.t, "the agent says that it is not let in", func() bool {
		err := l.running("open-1").ready()
		return err != nil && strings.Contains(err.Error(), "not let in")
	})
	if err := producer.ProduceSync(l.ctx, texts("before", "refused")...).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		l.t.Errorf("produced after the first binding: %v", err)
	}
	// An operator on the control node's machine can always log in.
	admin := filepath.Join(l.dir, "admin")
	if code, _, stderr := command(l.t, "control", "admin-cert", "--data-dir", filepath.Join(l.dir, "control"), "--out", admin); code != 0 {
		l.t.Fatal(stderr)
	}
	login := append(at, "--control-ca", filepath.Join(admin, "ca.crt"), "--login-cert", filepath.Join(admin, "admin.crt"), "--login-key", filepath.Join(admin, "admin.key"))
	var all bytes.Buffer
	for _, line := range [][]string{
		{"binding", "list"}, {"binding", "describe", "me"}, {"binding", "create", "agents", "--uri", "spiffe://lab/a", "--group", "a", "--roles", "fetch"},
		{"binding", "alter", "agents", "--max-agents", "7"}, {"binding", "describe", "agents"}, {"binding", "delete", "agents"},
	} {
		code, stdout, stderr := command(l.t, append(line, login...)...)
		if code != 0 {
			l.t.Fatalf("isthmus %s: code %d, %s", strings.Join(line, " "), code, stderr)
		}
		all.WriteString(stdout)
	}
	for _, want := range []string{"spiffe://lab/me", "created binding agents", "a-", "altered binding agents", "7", "deleted binding agents"} {
		if !strings.Contains(all.String(), want) {
			l.t.Errorf("bindings lack %q:\n%s", want, all.String())
		}
	}
}
