//go:build e2e

package cluster

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
)

// This file finds out what the partners really get. It asks no command of isthmus.

const (
	byAgents = "agents"
	byBucket = "bucket"
	byTable  = "table"

	secretField = "email"
)

// attempt is one way in which a partner tries to read a topic.
type attempt struct {
	group string
	topic reachTopic
	by    string
}

func (a attempt) with(by string) attempt { return attempt{a.group, a.topic, by} }

func (a attempt) String() string { return a.group + "/" + a.topic.name + "/" + a.by }

// access is the kind of grant and of role that the attempt needs.
func (a attempt) access() string {
	if a.by == byTable {
		return "table"
	}
	return "fetch"
}

func (a attempt) role() string {
	return fmt.Sprintf("arn:aws:iam::222222222222:role/isthmus-playground-%s-%s-%s", a.topic.share, a.group, a.access())
}

func (w *reachWorld) attempts() (all []attempt) {
	for _, group := range reachPartners {
		for _, x := range w.topics {
			all = append(all, attempt{group, x, byAgents}, attempt{group, x, byBucket}, attempt{group, x, byTable})
		}
	}
	return all
}

// tried has the attempts that gave records, and whether those had the secret field.
type tried map[attempt]bool

func (r tried) has(a attempt) bool {
	_, got := r[a]
	return got
}

func (r tried) String() string {
	var all []string
	for a, secret := range r {
		all = append(all, a.String()+map[bool]string{false: "(filtered)"}[secret])
	}
	slices.Sort(all)
	return fmt.Sprint(all)
}

type playedAccount struct {
	Name, ID string
	Kafka    string // empty: it has no agent
	Env      map[string]string

	// A guest and a group on plain servers have no account, and their clients log in.
	password string
	tls      *tls.Config
}

func (a playedAccount) client(options ...kgo.Opt) (*kgo.Client, error) {
	options = append(options, kgo.SeedBrokers(a.Kafka), kgo.DialTLSConfig(a.tls))
	if a.password != "" {
		options = append(options, asUser(a.Name, a.password))
	}
	return kgo.NewClient(options...)
}

func (a playedAccount) admin() aws.Config {
	return aws.Config{
		Region: a.Env["AWS_REGION"], BaseEndpoint: aws.String(a.Env["AWS_ENDPOINT_URL"]),
		Credentials: credentials.NewStaticCredentialsProvider(a.Env["AWS_ACCESS_KEY_ID"], a.Env["AWS_SECRET_ACCESS_KEY"], ""),
	}
}

// prober acts as the accounts of a playground.
type prober struct {
	t       *testing.T
	address string // of the playground, if there is one
	writer  *kgo.Client
	others  map[string]playedAccount // groups without an account
	newest  map[string]int64         // offset, by source. A mirror has the same offsets
	objects map[attempt]string       // key of an object with records of the attempt's topic
	secrets segmenttest.Secrets
	journal map[string]bool // keys of the parts from which secrets were collected
	// getsObjects says, by role, whether it got a segment at its last attempt.
	getsObjects map[string]bool
}

func newProber(d *desk) *prober {
	address, err := os.ReadFile(filepath.Join(d.dir, "isthmus", "playground"))
	if err != nil {
		d.t.Fatal(err)
	}
	return startProber(d.t, string(address), map[string]playedAccount{})
}

func startProber(t *testing.T, address string, others map[string]playedAccount) *prober {
	p := &prober{t: t, address: address, others: others, newest: map[string]int64{}, objects: map[attempt]string{}, journal: map[string]bool{}}
	p.getsObjects = map[string]bool{}
	var err error
	if p.writer, err = p.accounts()["shop"].client(kgo.ProducerBatchCompression(kgo.NoCompression())); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.writer.Close)
	return p
}

func (p *prober) accounts() map[string]playedAccount {
	byName := maps.Clone(p.others)
	if p.address == "" {
		return byName
	}
	for _, a := range decode[[]playedAccount](p.t, postedForm(p.t, http.DefaultClient, p.address+"/accounts", nil)) {
		byName[a.Name] = a
	}
	return byName
}

// markOf is in every record of a source, and passes the filters.
func markOf(source string) string { return "one-of-" + source }

// writeRecords writes a record to each source. Partners then fetch that record, which no agent of theirs can have in its cache.
func (p *prober) writeRecords() {
	ctx, cancel := context.WithTimeout(p.t.Context(), timeout)
	defer cancel()
	var records []*kgo.Record
	for _, name := range reachSources {
		records = append(records, &kgo.Record{Topic: name, Value: fmt.Appendf(nil, `{"id":%q,"tenant":"acme",%q:"ada@example.com"}`, markOf(name), secretField)})
	}
	if err := p.writer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		p.t.Fatal(err)
	}
	for _, r := range records {
		p.newest[r.Topic] = r.Offset
	}
}

// try makes attempts. Only a refusal counts as getting nothing. Any other failure is an error, after which the caller tries again.
func (p *prober) try(attempts []attempt) (tried, error) {
	accounts, data, faults := p.accounts(), make([][]byte, len(attempts)), make([]error, len(attempts))
	var fetches sync.WaitGroup
	for i, a := range attempts {
		if a.by == byAgents { // at once, because an agent delays each refusal
			fetches.Go(func() { data[i], faults[i] = p.fetch(accounts, a) })
		} else {
			data[i], faults[i] = p.readObject(accounts, a)
		}
	}
	fetches.Wait()
	got := tried{}
	for i, a := range attempts {
		if faults[i] != nil {
			return nil, fmt.Errorf("try %s: %w", a, faults[i])
		}
		if data[i] != nil {
			got[a] = bytes.Contains(data[i], []byte(secretField))
		}
	}
	return got, nil
}

// fetch asks the partner's agent for the newest record. It sends one request, because a consumer would hide refusals by trying again.
func (p *prober) fetch(accounts map[string]playedAccount, a attempt) ([]byte, error) {
	if accounts[a.group].Kafka == "" {
		return nil, nil
	}
	c, err := kgo.NewClient(kgo.SeedBrokers(accounts[a.group].Kafka), kgo.MaxVersions(kversion.V2_8_0())) // later versions need the topic's id
	if err != nil {
		return nil, err
	}
	defer c.Close()
	request, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.PartitionMaxBytes = p.newest[a.topic.source], 1<<20
	request.MinBytes, request.MaxWaitMillis = 1, int32(time.Second.Milliseconds())
	request.Topics = []kmsg.FetchRequestTopic{{Topic: a.topic.name, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	response, err := request.RequestWith(p.t.Context(), c.SeedBrokers()[0])
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, fmt.Errorf("the agent answers %+v", response)
	}
	answer, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: partition.FetchOffset}, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
	switch {
	case len(answer.Records) > 0:
		return answer.Records[0].Value, nil
	case slices.Contains([]error{kerr.TopicAuthorizationFailed, kerr.UnknownTopicOrPartition, kerr.KafkaStorageError}, answer.Err):
		return nil, nil
	}
	return nil, cmp.Or(answer.Err, errors.New("neither a record nor a refusal"))
}

// readObject reads a segment or a table's file with new sessions of the partner's roles. The owner says which object has the records.
func (p *prober) readObject(accounts map[string]playedAccount, a attempt) ([]byte, error) {
	if p.objects[a] == "" {
		key, err := p.objectOf(accounts["shop"].admin(), a)
		if err != nil {
			return nil, err
		}
		p.objects[a] = key
	}
	data, err := p.download(a.session(accounts), p.objects[a])
	if a.by == byBucket {
		p.getsObjects[a.role()] = err == nil
	}
	if err != nil && strings.Contains(err.Error(), "AccessDenied") {
		return nil, nil
	}
	if err != nil { // a worker may have replaced the object
		delete(p.objects, a)
	}
	if !bytes.Contains(data, []byte(markOf(a.topic.source))) { // ciphertext gives it nothing
		return nil, err
	}
	return data, err
}

// session returns a new session of the role that the attempt needs.
func (a attempt) session(accounts map[string]playedAccount) aws.Config {
	as, roles := accounts[a.group].admin(), []string{a.role()}
	if a.by == byBucket {
		roles = slices.Insert(roles, 0, "arn:aws:iam::"+accounts[a.group].ID+":role/isthmus-agent-"+a.group)
	}
	for _, role := range roles {
		as.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(as), role, func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName, o.ExternalID = a.group+"-test", aws.String("playground/"+a.group)
		}))
	}
	return as
}

const playedBucket = "isthmus-playground"

func (p *prober) objectOf(owner aws.Config, a attempt) (string, error) {
	prefix, suffix := "playground/data/"+a.topic.share+"/", ""
	if a.by == byTable {
		prefix, suffix = "playground/tables/"+a.topic.share+"/"+a.topic.name+"/", ".parquet"
	}
	list, err := s3.NewFromConfig(owner).ListObjectsV2(p.t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String(playedBucket), Prefix: &prefix})
	if err != nil {
		return "", err
	}
	for _, object := range list.Contents {
		if !strings.HasSuffix(*object.Key, suffix) {
			continue
		}
		data, err := p.download(owner, *object.Key)
		if err == nil {
			data, err = p.decrypt(owner, data)
		}
		if err != nil || bytes.Contains(data, []byte(markOf(a.topic.source))) {
			return *object.Key, err
		}
	}
	return "", fmt.Errorf("no object in %s has a record", prefix)
}

// decrypt returns the plaintext of an object with the secrets in the owner's journal, or nothing if the object has no commit.
func (p *prober) decrypt(owner aws.Config, object []byte) ([]byte, error) {
	if plain, err := p.secrets.Decrypt(object); !errors.Is(err, segmenttest.ErrUncommitted) {
		return plain, err
	}
	ask := &s3.ListObjectsV2Input{Bucket: aws.String(playedBucket), Prefix: aws.String("playground/meta/1/journal/log/")}
	for pages := s3.NewListObjectsV2Paginator(s3.NewFromConfig(owner), ask); pages.HasMorePages(); {
		page, err := pages.NextPage(p.t.Context())
		if err != nil {
			return nil, err
		}
		for _, o := range page.Contents {
			if p.journal[*o.Key] {
				continue
			}
			part, err := p.download(owner, *o.Key)
			if err != nil {
				return nil, err
			}
			p.secrets.Collect(part)
			p.journal[*o.Key] = true
		}
	}
	plain, err := p.secrets.Decrypt(object)
	if errors.Is(err, segmenttest.ErrUncommitted) {
		return nil, nil
	}
	return plain, err
}

func (p *prober) download(as aws.Config, key string) ([]byte, error) {
	object, err := s3.NewFromConfig(as).GetObject(p.t.Context(), &s3.GetObjectInput{Bucket: aws.String(playedBucket), Key: &key}, func(o *s3.Options) {
		o.DisableLogOutputChecksumValidationSkipped = true
	})
	if err != nil {
		return nil, err
	}
	defer object.Body.Close()
	return io.ReadAll(object.Body)
}

// voidFilter names a mirror whose reader also gets the secret field of the source.
type voidFilter struct{ mirror, group string }

// voidsIf returns the void filters of a world in which some attempts succeed.
func (w *reachWorld) voidsIf(reads, getsSecret func(attempt) bool) (all []voidFilter) {
	for _, a := range w.attempts() {
		around := func(other attempt) bool {
			return other.group == a.group && other.topic.source == a.topic.source && getsSecret(other)
		}
		if a.topic.isMirror() && reads(a) && slices.ContainsFunc(w.attempts(), around) {
			all = append(all, voidFilter{a.topic.name, a.group})
		}
	}
	return all
}

// realVoids leaves out groups that read the mirror only at the bucket: without a grant for the mirror, the filter isn't meant for them.
func (w *reachWorld) realVoids(s *reachState) []voidFilter {
	return w.voidsIf(func(a attempt) bool { return a.by != byBucket && s.got.has(a) }, func(a attempt) bool { return s.got[a] })
}

// realLeftovers returns the roles that read a share in which their groups have no grant to read.
func (w *reachWorld) realLeftovers(s *reachState) (roles []string) {
	for _, a := range w.attempts() {
		if a.by == byBucket && s.got.has(a) && !s.hasGrantIn(a.group, a.topic.share, "fetch") {
			roles = append(roles, a.role())
		}
	}
	return sortedSet(roles)
}

func sortedSet(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
