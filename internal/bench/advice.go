package bench

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
)

// advices lists the errors that retries can't fix, and the options that help.
var advices = []struct {
	answer error
	advice string
}{
	{kerr.TopicAuthorizationFailed, "these agents refuse the request: name others with --brokers to produce and --consume-brokers to fetch, or another --topic"},
	{kerr.ClusterAuthorizationFailed, "these agents refuse the request: name others with --brokers"},
	{kerr.MessageTooLarge, "make --record-size or --batch-size smaller, or the topic's max.message.bytes larger"},
	{kerr.RecordListTooLarge, "make --batch-size smaller"},
	{kerr.UnsupportedCompressionType, "choose another --compression"},
	{kerr.InvalidTopicException, "choose another --topic"},
	{kerr.InvalidPartitions, "choose other --partitions"},
	{kerr.PolicyViolation, "the agents there only fetch: name agents that produce with --brokers"},
}

// advice returns the option that fixes an error that retries can't fix. For other errors it returns "".
func advice(err error) string {
	for _, a := range advices {
		if errors.Is(err, a.answer) {
			return a.advice
		}
	}
	return ""
}

// withAdvice adds the option that helps to an error.
func withAdvice(err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) { // advice doesn't have it, because it is temporary while an agent restarts
		return fmt.Errorf("%w (nothing listens there: name the agents with --brokers)", err)
	}
	if text := advice(err); text != "" {
		return fmt.Errorf("%w (%s)", err, text)
	}
	return err
}
