package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/controlkafka"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	thiefPause     = 5 * time.Second // between two rounds
	attemptTimeout = 5 * time.Second
	// thiefSilence is the longest run that may end without an answer to the thief. The first round starts as soon as an object is
	// stored, and takes less time than this.
	thiefSilence = 2 * time.Minute
)

// What denies an attempt.
const (
	layerS3      = "IAM policy at the bucket"
	layerSTS     = "trust policy at STS"
	layerControl = "control plane"
	layerKeys    = "encryption"
)

// Results of an attempt. Without an answer, for instance because an agent was just killed, an attempt proves nothing.
const (
	thiefDenied     = "denied"
	thiefAllowed    = "allowed"
	thiefUnanswered = "no answer"
)

// ThiefCounts counts the attempts of the thief that were answered.
type ThiefCounts struct {
	Attempts int64 `json:"attempts"`
	Denied   int64 `json:"denied"`
}

// thiefRow is an attempt as the page shows it.
type thiefRow struct {
	Who    string `json:"who"`
	What   string `json:"what"`
	Layer  string `json:"layer"`
	Result string `json:"result"`
	Answer string `json:"answer"`
}

// thief uses what the agents have: their roles at the bucket, and their connections to the control plane. It makes some attempts as a
// stranger with a separate account. Each attempt is a real request.
type thief struct {
	accounts *accounts
	cluster  Cluster
	traffic  *traffic
	log      *slog.Logger
	buckets  map[string]*s3.Client // with the role of each group
	players  *s3.Client            // with the role of analytics in the share of the sign-ups
	outside  *s3.Client            // as the stranger
	sts      *sts.Client           // as the stranger

	mu      sync.Mutex
	rows    []thiefRow // of the last round
	counted ThiefCounts
}

func newThief(ctx context.Context, d *Demo, log *slog.Logger) (*thief, error) {
	w := d.accounts
	t := &thief{accounts: w, cluster: d.cluster, traffic: &d.traffic, log: log, buckets: map[string]*s3.Client{}}
	for _, g := range groups {
		c, err := w.assume(ctx, w.own[g.name], w.world.RoleARN(dataAccount, g.shareRole()), g.externalID(), g.name, "thief")
		if err != nil {
			return nil, err
		}
		t.buckets[g.name] = w.s3(c)
	}
	role := w.world.RoleARN(dataAccount, analytics.bucketRole(use{privateShare, iam.Fetch}))
	c, err := w.assume(ctx, w.own[analytics.name], role, analytics.externalID(), analytics.name, "thief")
	if err != nil {
		return nil, err
	}
	t.players = w.s3(c)
	t.outside = w.s3(w.stranger)
	t.sts = sts.New(sts.Options{Region: region, BaseEndpoint: &w.url, Credentials: w.stranger})
	return t, nil
}

func (w *accounts) s3(c aws.CredentialsProvider) *s3.Client {
	return s3.New(s3.Options{Region: region, BaseEndpoint: &w.url, Credentials: c, UsePathStyle: true})
}

// attempt is a request that must be denied. The error of try is the answer.
type attempt struct {
	who, what, layer string
	try              func(context.Context) error
}

// run repeats all attempts until ctx ends.
func (t *thief) run(ctx context.Context) {
	for {
		pause := thiefPause
		if keys := t.traffic.latest(); keys.events != "" && keys.signups != "" {
			t.round(ctx, keys)
		} else {
			pause = 100 * time.Millisecond // the first objects are stored soon
		}
		if !sched.Pause(ctx, pause) {
			return
		}
	}
}

// round makes each attempt once.
func (t *thief) round(ctx context.Context, keys loot) {
	var rows []thiefRow
	for _, a := range t.attempts(keys) {
		limited, cancel := context.WithTimeout(ctx, attemptTimeout)
		answer, result := judge(a.try(limited))
		cancel()
		if ctx.Err() != nil {
			return
		}
		if result == thiefAllowed {
			t.log.Error("one of the thief's attempts was allowed", "who", a.who, "what", a.what, "layer", a.layer)
		}
		rows = append(rows, thiefRow{Who: a.who, What: a.what, Layer: a.layer, Result: result, Answer: answer})
		t.add(result)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows = rows
}

func (t *thief) add(result string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch result {
	case thiefDenied:
		t.counted.Attempts++
		t.counted.Denied++
	case thiefAllowed:
		t.counted.Attempts++
	}
}

func (t *thief) count() ThiefCounts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counted
}

func (t *thief) lastRound() []thiefRow {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.rows)
}

// denial is a Kafka error code.
type denial int16

func (d denial) Error() string { return fmt.Sprint(kerr.ErrorForCode(int16(d))) }

// denials are the codes that say "authorization failed": for a topic, a group, the cluster and a transactional id. No other code
// proves a denial. A topic, for instance, can be unknown for many reasons.
var denials = []denial{29, 30, 31, 53}

// judge turns the error of an attempt into what the page shows.
func judge(err error) (answer, result string) {
	var code denial
	var sealed unreadable
	var response *smithyhttp.ResponseError
	var api smithy.APIError
	switch {
	case err == nil:
		return "done", thiefAllowed
	case errors.As(err, &sealed):
		return sealed.Error(), thiefDenied
	case errors.As(err, &code):
		text, _, _ := strings.Cut(code.Error(), ":")
		if slices.Contains(denials, code) {
			return text, thiefDenied
		}
		return text, thiefUnanswered
	case errors.Is(err, client.ErrDenied):
		return "not allowed", thiefDenied
	case errors.As(err, &response) && errors.As(err, &api):
		answer = fmt.Sprintf("%d %s", response.HTTPStatusCode(), api.ErrorCode())
		if response.HTTPStatusCode() == http.StatusForbidden && api.ErrorCode() == "AccessDenied" {
			return answer, thiefDenied
		}
		return answer, thiefUnanswered
	}
	answer = err.Error()
	return answer[:min(len(answer), 120)], thiefUnanswered
}

// attempts lists what the thief tries in a round.
func (t *thief) attempts(keys loot) []attempt {
	key := keys.events
	prod, analytics := t.buckets["prod"], t.buckets["analytics"]
	otherGroup := layout("").Key("data/" + shareName + "/analytics/planted")
	sameGroup := layout("").Key("data/" + shareName + "/prod/planted")
	const produceRole, fetchRole, stranger = "produce role", "fetch role", "stranger"
	const produceAgent, fetchAgent = "produce agent", "fetch agent"
	return []attempt{
		{produceRole, "GET an object that it has stored itself", layerS3, getObject(prod, key)},
		{produceRole, "LIST the bucket", layerS3, listObjects(prod)},
		{produceRole, "DELETE an object", layerS3, deleteObject(prod, key)},
		{produceRole, "PUT under another group's prefix", layerS3, putObject(prod, otherGroup, true)},
		{produceRole, "overwrite an object of its own", layerS3, putObject(prod, key, false)},
		{produceAgent, "Plan: ask where records are stored", layerControl, t.plan("prod", topicName)},
		{produceAgent, "DeleteTopics", layerControl, t.deleteTopic("prod")},
		{fetchRole, "GET an object of another share", layerS3, getObject(analytics, keys.signups)},
		{fetchRole, "GET a whole object with its levels, and read the sign-ups in it", layerKeys, t.readSignups},
		{fetchAgent, "Plan: ask for the key of the sign-ups", layerControl, t.plan("analytics", signupTopic)},
		{fetchRole, "PUT a new object", layerS3, putObject(analytics, sameGroup, true)},
		{fetchRole, "overwrite an object that it reads", layerS3, putObject(analytics, key, false)},
		{fetchRole, "DELETE an object", layerS3, deleteObject(analytics, key)},
		{fetchRole, "LIST the bucket", layerS3, listObjects(analytics)},
		{fetchAgent, "Commit a record", layerControl, t.commit},
		{fetchAgent, "DeleteTopics", layerControl, t.deleteTopic("analytics")},
		{stranger, "GET an object", layerS3, getObject(t.outside, key)},
		{stranger, "assume analytics' role, knowing its external id", layerSTS, t.assume},
		{stranger, "log in as an agent of analytics", layerControl, t.logIn},
	}
}

func getObject(c *s3.Client, key string) func(context.Context) error {
	return func(ctx context.Context) error {
		out, err := c.GetObject(ctx, &s3.GetObjectInput{Bucket: aws.String(bucketName), Key: &key})
		if err != nil {
			return err
		}
		return out.Body.Close()
	}
}

func listObjects(c *s3.Client) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := c.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: aws.String(bucketName)})
		return err
	}
}

func deleteObject(c *s3.Client, key string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: aws.String(bucketName), Key: &key})
		return err
	}
}

// putObject puts an object. If once is set, the object must not exist yet, which is the only kind of PUT that the producers' role
// allows.
func putObject(c *s3.Client, key string, once bool) func(context.Context) error {
	return func(ctx context.Context) error {
		in := &s3.PutObjectInput{Bucket: aws.String(bucketName), Key: &key, Body: strings.NewReader("planted")}
		if once {
			in.IfNoneMatch = aws.String("*")
		}
		_, err := c.PutObject(ctx, in)
		return err
	}
}

var errNoAgent = errors.New("no agent of the group is running")

// partition returns a partition of a topic, which it looks up as the operator.
func (t *thief) partition(ctx context.Context, name string) (topic.Partition, error) {
	found, err := t.accounts.operator.Topics(ctx, topic.Query{Names: []string{name}})
	if err != nil {
		return topic.Partition{}, fmt.Errorf("look up the topic: %v", err) //nolint:errorlint // judge must not take it for a denial of the thief
	}
	return topic.Partition{Topic: found[0].Topic.ID}, nil
}

func (t *thief) plan(group, name string) func(context.Context) error {
	return func(ctx context.Context) error {
		agent, _ := t.cluster.Session(group)
		if agent == nil {
			return errNoAgent
		}
		_, err := t.planFrom(ctx, agent, name, 0)
		return err
	}
}

// planFrom asks for the locations of a topic's first partition, from an offset on.
func (t *thief) planFrom(ctx context.Context, as *client.Client, name string, from topic.Offset) (segment.PartitionPlan, error) {
	p, err := t.partition(ctx, name)
	if err != nil {
		return segment.PartitionPlan{}, err
	}
	plans, err := as.Plan(ctx, []segment.PlanQuery{{Partition: p, Offset: from, MaxBytes: 1 << 20}})
	if err != nil {
		return segment.PartitionPlan{}, err
	}
	if plans[0].Code != 0 {
		return segment.PartitionPlan{}, denial(plans[0].Code)
	}
	return plans[0], nil
}

// commit commits an object that was never stored, in the session of a fetch agent.
func (t *thief) commit(ctx context.Context) (err error) {
	agent, session := t.cluster.Session("analytics")
	if agent == nil {
		return errNoAgent
	}
	p, err := t.partition(ctx, topicName)
	if err != nil {
		return err
	}
	stream, err := agent.Commits(ctx, session)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stream.Close()) }()
	row := segment.Row{Partition: p, Length: 100, Records: 1, MaxTimestamp: time.Now().UnixMilli(), Producer: segment.Producer{ID: segment.NoProducer, Epoch: -1}}
	sending := stream.Send(&segment.Commit{Session: session, Share: shareName, Sequence: 1, Manifest: segment.Manifest{Size: 100, Rows: []segment.Row{row}}})
	reply, err := stream.Recv() // also gives the reason if Send failed
	switch {
	case err != nil:
		return err
	case sending != nil:
		return sending
	case reply.Outcome == segment.Unauthorized:
		return client.ErrDenied
	case reply.Outcome != segment.Answered:
		return fmt.Errorf("commit outcome %d", reply.Outcome)
	}
	for _, answer := range reply.Answers {
		if answer.Code != 0 {
			return denial(answer.Code)
		}
	}
	return nil
}

func (t *thief) deleteTopic(group string) func(context.Context) error {
	return func(ctx context.Context) error {
		agent, _ := t.cluster.Session(group)
		if agent == nil {
			return errNoAgent
		}
		request := kmsg.NewPtrDeleteTopicsRequest()
		deleted := kmsg.NewDeleteTopicsRequestTopic()
		deleted.Topic = kmsg.StringPtr(topicName)
		request.Topics = append(request.Topics, deleted)
		answer, err := controlkafka.Ask[*kmsg.DeleteTopicsResponse](ctx, agent, 6, request)
		if err == nil && answer.Topics[0].ErrorCode != 0 {
			return denial(answer.Topics[0].ErrorCode)
		}
		return err
	}
}

// assume asks STS, as the stranger, for the role of group analytics. The session name and the external id are the right ones.
func (t *thief) assume(ctx context.Context) error {
	g := analytics
	_, err := t.sts.AssumeRole(ctx, &sts.AssumeRoleInput{
		RoleArn: aws.String(t.accounts.world.RoleARN(dataAccount, g.shareRole())), RoleSessionName: aws.String(g.name + "-stranger"), ExternalId: aws.String(g.externalID()),
	})
	return err
}

// logIn claims that the stranger is an agent of group analytics.
func (t *thief) logIn(ctx context.Context) (err error) {
	c, err := t.cluster.Dial("analytics", iam.Fetch, t.accounts.stranger)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	_, err = c.Topics(ctx, topic.Query{All: true})
	return err
}
