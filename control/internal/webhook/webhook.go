// Package webhook posts JSON to an address that an operator has chosen.
//
// The address is a secret, because services such as Slack put a token into it. No error of this package contains any part of it.
package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/isthmusdata/isthmus/internal/certs"
)

// timeout bounds one Post.
const timeout = 10 * time.Second

// ErrRejected means that the receiver works but doesn't accept this message. Others may pass.
var ErrRejected = errors.New("the webhook rejects the message")

// Check returns an error unless an address is a URL of HTTP or HTTPS.
func Check(address string) error {
	if u, err := url.Parse(address); err != nil || u.Hostname() == "" || (u.Scheme != "https" && u.Scheme != "http") {
		return errors.New("it is not a URL like https://hooks.example.com/PATH")
	}
	return nil
}

// Post sends a message and returns nil if the receiver has accepted it. id is the same each time a message is sent, so a receiver can
// drop copies. Post follows no redirect.
//
// Mattermost takes the field type for the kind of its post, and refuses ours. So it gets the message again without that field.
func Post(ctx context.Context, address, id string, message any) error {
	body, err := json.Marshal(message)
	if err != nil {
		return fmt.Errorf("encode the message: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err = post(ctx, address, id, body); !errors.As(err, &fromMattermost{}) {
		return err
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil || fields["type"] == nil {
		return err
	}
	delete(fields, "type")
	if body, err = json.Marshal(fields); err != nil {
		return fmt.Errorf("encode the message: %w", err)
	}
	return post(ctx, address, id, body)
}

// fromMattermost marks a refusal by Mattermost, whose status depends on its version.
type fromMattermost struct{ error }

func (e fromMattermost) Unwrap() error { return e.error }

func post(ctx context.Context, address, id string, body []byte) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return errors.New("the address of the webhook is not a URL")
	}
	r.Close = true // messages are days apart
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", id)
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	answer, err := client.Do(r)
	if err != nil {
		return withoutAddress(err)
	}
	defer answer.Body.Close()
	status := fmt.Sprintf("HTTP %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	switch code := answer.StatusCode; {
	case code/100 == 2:
		return nil
	case code == http.StatusBadRequest, code == http.StatusRequestEntityTooLarge, code == http.StatusUnprocessableEntity:
		err = fmt.Errorf("%w with %s", ErrRejected, status)
	default:
		err = errors.New("the webhook answers with " + status)
	}
	var said struct{ ID string } // its message repeats the address
	if json.NewDecoder(io.LimitReader(answer.Body, 4<<10)).Decode(&said) == nil && strings.HasSuffix(said.ID, ".app_error") {
		return fromMattermost{err}
	}
	return err
}

// withoutAddress names the cause of a failed request. The errors of net and net/http repeat the URL or its host.
func withoutAddress(err error) error {
	var errno syscall.Errno
	switch {
	case errors.Is(err, context.Canceled):
		return context.Canceled
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("the webhook doesn't answer within %v", timeout)
	case errors.As(err, new(*net.DNSError)):
		return errors.New("the host name of the webhook can't be resolved")
	case errors.As(err, new(*tls.CertificateVerificationError)):
		cause, remedy := certs.Distrust(err, "check the webhook's address", "add the authority to those of the system")
		return fmt.Errorf("the certificate of the webhook %s: %s", cause, remedy)
	case errors.As(err, &errno):
		return fmt.Errorf("the webhook can't be reached: %w", errno)
	case errors.Is(err, io.EOF):
		return errors.New("the webhook closed the connection without an answer")
	}
	return errors.New("the connection to the webhook failed")
}
