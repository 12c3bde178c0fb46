package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/source"
)

const tooOld = "is too old: mirrors need the topic ids of Kafka 2.8 or later, which Event Hubs and Redpanda before 25.2 lack"

// ErrTooLarge means that a response exceeds maxResponse. It fails a whole fetch, even if only one partition is the cause.
var ErrTooLarge = fmt.Errorf("has sent more than %d MiB at once: a batch is too large, or the port is not Kafka's", maxResponse>>20)

// explain rewords the error of a request for people. Only the agent's log gets the original, which has addresses and text from the broker.
func (c *Cluster) explain(err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	if last := c.refusals.last.Load(); last != nil && errors.Is(err, context.DeadlineExceeded) && time.Since(last.at) < c.wait {
		err = last.err
	}
	cause, detail := c.cause(err), err.Error()
	if errors.Is(err, kerr.SaslAuthenticationFailed) {
		detail = kerr.SaslAuthenticationFailed.Message // the broker's own text may quote the credentials
	}
	c.log.Warn(cause, "a request to a source has failed", "source", c.name, "error", detail)
	if cause == ErrTooLarge.Error() {
		return fmt.Errorf("source %s %w", c.name, ErrTooLarge)
	}
	return fmt.Errorf("source %s %s", c.name, cause)
}

func is[E error](err error) bool { return errors.As(err, new(E)) }

func (c *Cluster) cause(err error) string {
	says := func(text string) bool { return strings.Contains(err.Error(), text) } // for errors that have no exported type
	var login loginError
	var coded *kerr.Error
	switch {
	case errors.As(err, &login):
		return "has no usable login: " + login.Error()
	case errors.Is(err, kerr.SaslAuthenticationFailed) && c.file.Kafka.Mechanism == source.MSKIAM:
		return mskRefusal(says)
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return "refuses the login: check user, password and mechanism in the source's file"
	case errors.Is(err, kerr.UnsupportedSaslMechanism), errors.Is(err, kerr.IllegalSaslState):
		return "doesn't offer this login at this port: check mechanism and brokers in the source's file"
	case is[*tls.CertificateVerificationError](err):
		cause, remedy := certs.Distrust(err, "check brokers in the source's file, and advertised.listeners at Kafka",
			"name the authority's file with tls-ca in the source's file")
		return "has a broker whose certificate " + cause + ": " + remedy
	case says("remote error: tls"):
		return "refuses the TLS handshake: check tls-cert and tls-key in the source's file"
	case is[tls.RecordHeaderError](err), says("tls alert"):
		return "and the agent don't agree on TLS: check tls and the brokers' ports in the source's file"
	case says("too old"), says("below the user defined min"), errors.Is(err, kerr.UnsupportedVersion):
		return tooOld
	case says("invalid large response"):
		return ErrTooLarge.Error()
	case is[*net.DNSError](err):
		return "can't be reached: the agent can't resolve a broker's name. Check brokers in the source's file, and advertised.listeners at Kafka"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "can't be reached: a broker refuses connections. Check that it runs, and brokers in the source's file"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "has closed the connection: if that goes on, check tls, mechanism, user and password in the source's file"
	case errors.Is(err, context.DeadlineExceeded) && c.throttles.explain(c.wait):
		return Throttles
	case is[net.Error](err):
		return "can't be reached: a broker doesn't answer. Check the network between it and the agent"
	case errors.Is(err, kerr.GroupAuthorizationFailed): // Kafka has denied the request to find a consumer group's coordinator
		return "denies access to the consumer group: allow the agent's login the operation Describe on it"
	case errors.As(err, &coded):
		return "answers " + coded.Message
	}
	return "can't be read: the agent's log has the cause"
}

// mskRefusal explains a failed login at MSK. It matches the broker's text, because MSK has one error code for every failed login.
func mskRefusal(says func(string) bool) string {
	switch {
	case says("Too many connects"):
		return "gets too many new connections with IAM (Too many connects): if that goes on, raise reconnect.backoff.ms at its other clients, or use larger brokers"
	case says("Session too short"), says("Cannot change principals"):
		return "has ended the login, because the agent's AWS credentials expire or have changed: if that goes on, check how they are renewed"
	case says("Hostname verification failed"):
		return "refuses a login that is signed for this address: check brokers and region in the source's file"
	case says("Access denied"):
		return "refuses the login: allow kafka-cluster:Connect for the agent's IAM role, and check the region in the source's file"
	}
	return "refuses the login for an unknown reason: if that goes on, check the agent's AWS credentials and clock, and the broker's log"
}

// Refusal explains an error code, or returns nil for 0. operation is named as in Kafka's ACLs, and thing is for example "topic orders".
func (c *Cluster) Refusal(code int16, operation, thing string) error {
	switch code {
	case kafka.None:
		return nil
	case kafka.TopicAuthorizationFailed, kafka.GroupAuthorizationFailed:
		return fmt.Errorf("source %s denies access to %s: allow the agent's login the operation %s on it", c.name, thing, operation)
	case kafka.UnknownTopicOrPartition, kafka.UnknownTopicID:
		return errors.New(mirroring.Absence(c.name, thing))
	}
	return fmt.Errorf("source %s answers %s for %s", c.name, kerr.TypedErrorForCode(code).Message, thing)
}
