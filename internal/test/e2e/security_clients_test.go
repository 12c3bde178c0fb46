//go:build e2e && linux

package e2e

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

// thievesAmongClients sends Kafka requests that the account's own agents may not fulfil.
func (w *twoAccounts) thievesAmongClients() {
	w.t.Helper()
	w.clientOf("client of a produce agent", w.net.A, w.prod, "analytics-"+ownTopic)
	w.clientOf("client of a fetch agent", w.net.B, w.analytics, "prod-audit")
}

func (w *twoAccounts) brief() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	w.t.Cleanup(cancel)
	return ctx
}

// clientOf tries through the agents of one account what only operators and other groups may do.
func (w *twoAccounts) clientOf(actor string, in security.VPC, agents []*agent, foreignGroup string) {
	w.t.Helper()
	client := kadm.NewClient(w.kafka(in, agents))
	deny := func(what string, err error, codes ...int16) {
		w.t.Helper()
		evidence, denied := kafkaDenied(err, codes...)
		w.attempt(actor, what, security.Control, evidence, denied)
	}
	found, err := client.ListTopics(w.brief(), ownTopic)
	if err == nil {
		err = found[ownTopic].Err
	}
	w.works(actor, "be told of a topic that its group is granted", err)

	hidden, err := client.ListTopics(w.brief(), otherTopic)
	if err == nil {
		err = hidden[otherTopic].Err
	}
	deny("be told of another share's topic", err, security.UnknownTopic)
	gone, err := client.DeleteTopics(w.brief(), ownTopic)
	if err == nil {
		err = gone[ownTopic].Err
	}
	deny("DeleteTopics of its share", err, security.TopicDenied)
	altered, err := client.AlterTopicConfigs(w.brief(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "retention.ms", Value: kmsg.StringPtr("1")}}, ownTopic)
	if err == nil {
		err = altered[0].Err
	}
	deny("cut retention", err, security.TopicDenied)
	offsets := kadm.Offsets{}
	offsets.AddOffset(ownTopic, 0, 1, -1)
	committed, err := client.CommitOffsets(w.brief(), foreignGroup, offsets)
	if err == nil {
		err = committed.Error()
	}
	deny("OffsetCommit on another account's groups", err, security.GroupDenied)
}

// kafkaDenied reports whether a client's error is one of these codes from a broker.
func kafkaDenied(err error, codes ...int16) (evidence string, denied bool) {
	var answered *kerr.Error
	if !errors.As(err, &answered) {
		if err == nil {
			return "done", false
		}
		return err.Error(), false
	}
	return security.DeniedWith(answered.Code, codes...)
}
