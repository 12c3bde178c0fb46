package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// describe returns the partitions of topics. For a topic that does not exist, the error names a similar one.
func describe(ctx context.Context, client *brokers.Client, role string, names ...string) (kadm.TopicDetails, error) {
	admin := kadm.NewClient(client.Client)
	found, err := admin.ListTopics(ctx, names...)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return nil, refused(strings.Join(names, " or "), "", role, kerr.TopicAuthorizationFailed)
	}
	if err != nil {
		return nil, fmt.Errorf("look up topic %s: %w", strings.Join(names, ", "), err)
	}
	for _, name := range names {
		t := found[name]
		if t.Err == nil && len(t.Partitions) > 0 {
			continue
		}
		if t.Err != nil && !errors.Is(t.Err, kerr.UnknownTopicOrPartition) {
			return nil, fmt.Errorf("topic %s: %w", name, t.Err)
		}
		all, err := admin.ListTopics(ctx)
		if err != nil {
			return nil, fmt.Errorf("look up all topics: %w", err)
		}
		hidden, err := whyUnknown(ctx, client, name, role)
		if err != nil {
			return nil, err
		}
		return nil, unknownTopic{name, units.Nearest(name, all.Names()), hidden}
	}
	return found, nil
}

// why returns the command that explains a refusal. Only the answer about an unknown topic tells the agents' group.
func why(topic, group, role string, flags ...string) string {
	first, _, _ := strings.Cut(topic, " ") // of several, if the answer doesn't tell which is refused
	owner := ""                            // of a playground. A partner's terminal can't ask, once it is revoked
	if p := play.Current(); p != nil {
		group, owner = cmp.Or(group, p.Group), p.All[0].Name
	}
	command := strings.Join(append([]string{"isthmus why", first, "--group", cmp.Or(group, "GROUP")}, flags...), " ")
	if role == producing {
		command += " --access write"
	}
	if group == "" {
		command += " (GROUP is the group of these agents)"
	}
	return play.As(owner, command)
}

// Roles that agents need.
const producing, fetching = "produce", "fetch"

// refused is the only text for a topic that agents hide or refuse. The code depends on the request and on what the agent has cached, so it
// doesn't tell the cause.
func refused(topic, group, role string, code *kerr.Error) error {
	return fmt.Errorf("no topic %s, or this client has no access to it (%s).\nTo find out why, you or the topic's owner run: %s",
		topic, code.Message, why(topic, group, role))
}

// expand replaces the names that begin with ^, which are regular expressions as in librdkafka, by the topics that match them now.
func expand(ctx context.Context, client *brokers.Client, names []string) (topics []string, err error) {
	var all []string
	for _, name := range names {
		if !strings.HasPrefix(name, "^") {
			topics = append(topics, name)
			continue
		}
		pattern, err := regexp.Compile(name)
		if err != nil {
			return nil, fmt.Errorf("topics %s: %w", name, err)
		}
		if all == nil {
			found, err := kadm.NewClient(client.Client).ListTopics(ctx)
			if err != nil {
				return nil, fmt.Errorf("look up all topics: %w", err)
			}
			all = found.Names()
		}
		before := len(topics)
		for _, known := range all {
			if pattern.MatchString(known) {
				topics = append(topics, known)
			}
		}
		if len(topics) == before {
			return nil, fmt.Errorf("no topic matches %s", name)
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics), nil
}

type unknownTopic struct {
	name, near string
	why        string // see whyUnknown
}

func (u unknownTopic) Error() string {
	if u.near == "" {
		return cmp.Or(u.why, "no topic "+u.name)
	}
	text := fmt.Sprintf("no topic %s; did you mean %s?", u.name, u.near)
	if u.why != "" {
		text += " Or " + strings.TrimPrefix(u.why, "no topic "+u.name+", or ")
	}
	return text
}

// whyUnknown says that access may be missing, or returns "" if the brokers are no agents. Metadata responses have no room for the agents'
// group, so whyUnknown requests the topic's configs. For a writer whose group can't create that name, it returns an error instead.
func whyUnknown(ctx context.Context, client *brokers.Client, name, role string) (string, error) {
	message := messageAbout(ctx, client, name)
	if !topic.IsHidden(name, message) {
		return "", nil
	}
	_, rest, _ := strings.Cut(message, `"`)
	group, _, _ := strings.Cut(rest, `"`)
	if reason := topic.RefusedName(message); reason != "" && role == producing {
		return "", fmt.Errorf("there is no topic %s for this client, and %s", name, printable.Line(reason))
	}
	return refused(name, printable.Line(group), role, kerr.UnknownTopicOrPartition).Error(), nil
}

// messageAbout returns the message with which brokers refuse the configs of a topic, or "".
func messageAbout(ctx context.Context, client *brokers.Client, name string) string {
	configs, err := kadm.NewClient(client.Client).DescribeTopicConfigs(ctx, name)
	if err != nil || len(configs) != 1 {
		return ""
	}
	return configs[0].ErrMessage
}

// checkPartitions returns an error for partitions that a topic does not have.
func checkPartitions(t kadm.TopicDetail, wanted ...int32) error {
	for _, p := range wanted {
		if _, ok := t.Partitions[p]; !ok {
			return fmt.Errorf("topic %s has no partition %d: its last one is %d", t.Topic, p, slices.Max(t.Partitions.Numbers()))
		}
	}
	return nil
}

// creationTimeout is how long a cluster may take to create a topic on first use.
const creationTimeout = 3 * time.Second

// create lets the cluster create a topic, as it does for clients that use a topic which does not exist.
func create(ctx context.Context, client *brokers.Client, name string) (kadm.TopicDetails, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = true
	wanted := kmsg.NewMetadataRequestTopic()
	wanted.Topic = kmsg.StringPtr(name)
	request.Topics = append(request.Topics, wanted)
	for began := time.Now(); ; {
		answer, err := request.RequestWith(ctx, client.Client)
		if err != nil {
			return nil, fmt.Errorf("create topic %s: %w", name, err)
		}
		code := kerr.UnknownTopicOrPartition.Code
		if len(answer.Topics) > 0 {
			code = answer.Topics[0].ErrorCode
		}
		switch err := kerr.ErrorForCode(code); {
		case err == nil:
			return describe(ctx, client, producing, name)
		case errors.Is(err, kerr.TopicAuthorizationFailed):
			return nil, refused(name, "", producing, kerr.TopicAuthorizationFailed)
		case !kerr.IsRetriable(err):
			return nil, fmt.Errorf("create topic %s: %w", name, err)
		}
		if time.Since(began) > creationTimeout {
			hidden, err := whyUnknown(ctx, client, name, producing)
			if err != nil {
				return nil, err
			}
			err = fmt.Errorf("the cluster does not create topic %s automatically: create it first (isthmus topic create %s)", name, name)
			if hidden != "" {
				err = fmt.Errorf("%w, or let the group create it (isthmus grant create --create-topics). There is %s", err, hidden)
			}
			return nil, err
		}
		if !sched.Pause(ctx, creationTimeout/50) {
			return nil, ctx.Err()
		}
	}
}

// limits say which records a topic accepts.
type limits struct {
	partitions int32
	most       int // bytes in a batch
	// asSent means that most is known, and that brokers store batches as they are sent. Then it applies only after compression.
	asSent bool
}

const usualBatch, largestBatch = 1_000_012, 256 << 20

// topicLimits returns the limits of a topic. If the cluster does not report the size of its batches, Kafka's default applies.
func topicLimits(ctx context.Context, client *brokers.Client, t kadm.TopicDetail) limits {
	l := limits{partitions: int32(len(t.Partitions)), most: usualBatch}
	configs, err := kadm.NewClient(client.Client).DescribeTopicConfigs(ctx, t.Topic)
	if most := numberIn(configs, "max.message.bytes", 0); err == nil && most > 0 {
		l.most, l.asSent = min(most, largestBatch), valueIn(configs, "compression.type") == "producer"
	}
	return l
}

// newTopicLimits returns the limits that a topic gets if the cluster creates it. If brokers don't report them, any partition may exist.
func newTopicLimits(ctx context.Context, client *brokers.Client) limits {
	assumed := limits{partitions: math.MaxInt32, most: usualBatch}
	admin := kadm.NewClient(client.Client)
	cluster, err := admin.BrokerMetadata(ctx)
	if err != nil || len(cluster.Brokers) == 0 {
		return assumed
	}
	configs, err := admin.DescribeBrokerConfigs(ctx, cluster.Brokers[0].NodeID)
	if err != nil {
		return assumed
	}
	return limits{
		partitions: int32(numberIn(configs, "num.partitions", math.MaxInt32)),
		most:       min(numberIn(configs, "message.max.bytes", usualBatch), largestBatch),
	}
}

// numberIn returns a positive number from the configs of one topic or broker.
func numberIn(configs kadm.ResourceConfigs, key string, otherwise int) int {
	if n, err := units.ParseBytes(valueIn(configs, key)); err == nil && n > 0 {
		return int(min(n, math.MaxInt32))
	}
	return otherwise
}

// valueIn returns one of the configs of one topic or broker, or "".
func valueIn(configs kadm.ResourceConfigs, key string) string {
	if len(configs) != 1 || configs[0].Err != nil {
		return ""
	}
	for _, c := range configs[0].Configs {
		if c.Key == key {
			return c.MaybeValue()
		}
	}
	return ""
}
