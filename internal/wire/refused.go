package wire

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Refused logs why a request, or a part of it, is answered with an error. about is the topic or group in question.
// reason is the error message that the client gets with the code, if any. Errors that clients meet in normal
// operation, while a consumer group rebalances or an agent restarts, are logged at debug level.
func (r *Request) Refused(about string, code int16, reason string) {
	if r.Conn == nil || code == 0 {
		return
	}
	if reason == "" && code == kafka.UnknownTopicOrPartition { // Kafka's own message suggests that another broker has it
		reason = "no such topic or partition, or this agent's group has no grant for the topic"
	}
	name := fmt.Sprintf("error %d", code)
	if known, ok := errors.AsType[*kerr.Error](kerr.ErrorForCode(code)); ok {
		if name = known.Message; reason == "" {
			reason = known.Description
		}
	}
	args := []any{"client_id", text(r.ClientID), "remote", r.Conn.remote, "request", r.name(), "version", r.Version,
		"about", text(about), "error", name, "reason", text(reason)}
	if user := r.Conn.User(); user != "" {
		args = append(args, "user", text(user))
	}
	r.Conn.server.refusals.Log(levelOf(r.Key, code), strings.Join([]string{r.name(), name, r.ClientID, r.Conn.remote, r.Conn.User()}, "\x00"), "request refused", args...)
}

// levelOf is the log level of an error: debug for errors that clients of a healthy cluster get and handle, info when
// something doesn't exist or exists already, and warn for the rest.
func levelOf(key, code int16) slog.Level {
	switch code {
	case kafka.LeaderNotAvailable, kafka.NotLeaderForPartition, kafka.RequestTimedOut, kafka.NotEnoughReplicas,
		kafka.CoordinatorLoadInProgress, kafka.CoordinatorNotAvailable, kafka.NotCoordinator,
		kafka.RebalanceInProgress, kafka.MemberIDRequired, kafka.FetchSessionIDNotFound, kafka.InvalidFetchSessionEpoch:
		return slog.LevelDebug
	case kafka.UnknownTopicOrPartition, kafka.UnknownTopicID, kafka.TopicAlreadyExists, kafka.GroupIDNotFound, kafka.SecurityDisabled:
		return slog.LevelInfo
	case kafka.UnknownMemberID, kafka.IllegalGeneration:
		// A late member just joins again. One that can't commit its offsets has lost work.
		if key != int16(kmsg.OffsetCommit) {
			return slog.LevelDebug
		}
	}
	return slog.LevelWarn
}

// maxText limits how much of a client's text a log line repeats, in bytes.
const maxText = 256

// text makes a client's text safe for a log line: short, and without control characters.
func text(s string) string { return shortened(s, maxText) }

func shortened(s string, most int) string {
	if len(s) > most {
		s = s[:most] + "..."
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || (r >= 0x80 && r < 0xa0) {
			return '?'
		}
		return r
	}, strings.ToValidUTF8(s, "?"))
}
