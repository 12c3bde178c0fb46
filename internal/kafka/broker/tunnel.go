package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// unavailableText is the error message when the control plane doesn't answer, in responses that have a field for it.
const unavailableText = "the control plane did not answer; the request may or may not have been applied"

// fault is an error in a response.
type fault struct {
	code int16
	text *string
}

// failedResponse builds the response to req with an error.
type failedResponse func(req kmsg.Request, f fault) kmsg.Response

// tunnelled returns the API of a request that the control plane answers.
func (b *broker) tunnelled(key kmsg.Key, failed failedResponse) wire.API {
	return b.api(key, func(ctx context.Context, r *wire.Request) (kmsg.Response, error) {
		if b.Redirects.Client(r).NotCoordinator(key) {
			return failed(r.Body, fault{code: kafka.NotCoordinator}), nil
		}
		return b.call(ctx, r, failed), nil
	})
}

// Weights of requests, see wire.API. A tunnelled request is encoded again, and its response decoded and encoded. A
// request that the agent answers itself needs memory for a query and an answer for each of its small parts. A parked
// request needs no more memory while it waits.
const (
	tunnelledWeight = 4
	localWeight     = 10
	parkedWeight    = 1
)

// withWeight returns the API with another weight.
func withWeight(weight int, a wire.API) wire.API {
	a.Weight = weight
	return a
}

// api returns the API of a request that serve passes to the control plane.
func (b *broker) api(key kmsg.Key, serve serveFunc) wire.API {
	row := kafka.Tunnelled(key)
	return b.inVersions(key, row.Min, row.Max, serve)
}

// serveFunc answers a request. An error closes the connection.
type serveFunc func(context.Context, *wire.Request) (kmsg.Response, error)

// inVersions returns an API whose requests are answered in the order of their connection. See joined.go for those that are answered
// together.
func (b *broker) inVersions(key kmsg.Key, minVersion, maxVersion int16, serve serveFunc) wire.API {
	b.serve[int16(key)] = serve
	return wire.API{Key: int16(key), Min: minVersion, Max: maxVersion, ServeMin: minVersion, Handler: b.inOrder, Weight: tunnelledWeight}
}

// call sends a request to the control plane and returns its response, or one with an error.
func (b *broker) call(ctx context.Context, r *wire.Request, failed failedResponse) kmsg.Response {
	ctx, cancel := context.WithTimeout(ctx, b.cfg.CallTimeout)
	defer cancel()
	resp, err := b.send(ctx, r, r.Body)
	if err != nil {
		return b.fail(r, err, failed)
	}
	return resp
}

// errTooLarge means that the request can never succeed, so clients must not retry it.
var errTooLarge = errors.New("the request is too large for the control plane")

// lastWord is how old a request of a closed connection may be. A client that commits and exits expects the commit to count, as in Apache
// Kafka. A client that has waited longer may have given up, and its commit could replace one from its next connection.
const lastWord = time.Second

// send sends one request once. body may differ from the client's request.
func (b *broker) send(ctx context.Context, r *wire.Request, body kmsg.Request) (kmsg.Response, error) {
	if ctx.Err() != nil && time.Since(r.Read) > lastWord {
		return nil, ctx.Err()
	}
	name := kmsg.NameForKey(r.Key)
	call, err := wire.Append(nil, body)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errTooLarge, err)
	}
	if len(call) > b.cfg.MaxCall {
		return nil, fmt.Errorf("%w: %s has %d bytes, the limit is %d", errTooLarge, name, len(call), b.cfg.MaxCall)
	}
	start, login := time.Now(), r.Conn.Identity()
	answer, err := b.Control.Call(ctx, Call{
		Key: r.Key, Version: r.Version, Body: call, Joined: r.Joined,
		ClientID: r.ClientID, ClientHost: r.Conn.RemoteHost(), Principal: r.Conn.Principal(), Ticket: r.Conn.Ticket(), Connection: r.Conn.ID(),
	})
	b.metrics.seconds.WithLabelValues(name).Observe(time.Since(start).Seconds())
	if errors.Is(err, ErrLoginEnded) { // the client learns why when it connects again
		r.Conn.EndLogin(login, err)
	}
	if err != nil {
		result := "away"
		if final(err) {
			result = "refused"
		}
		b.metrics.calls.WithLabelValues(name, result).Inc()
		return nil, fmt.Errorf("call %s: %w", name, err)
	}
	b.Topics.cutOff.answered()
	resp, err := b.decode(body, answer)
	if err != nil {
		b.metrics.calls.WithLabelValues(name, "undecodable").Inc()
		return nil, fmt.Errorf("decode answer to %s version %d: %w", name, r.Version, err)
	}
	b.metrics.calls.WithLabelValues(name, "answered").Inc()
	return resp, nil
}

func (b *broker) decode(req kmsg.Request, answer []byte) (kmsg.Response, error) {
	if len(answer) > b.cfg.MaxAnswer {
		return nil, fmt.Errorf("%d bytes are over the limit of %d", len(answer), b.cfg.MaxAnswer)
	}
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	return resp, resp.ReadFrom(answer)
}

// fail logs why a call failed and returns the response for it.
func (b *broker) fail(r *wire.Request, err error, failed failedResponse) kmsg.Response {
	name := kmsg.NameForKey(r.Key)
	b.logFailure(r, name, "request to the control plane failed", err, "request", name)
	switch {
	case errors.Is(err, topic.ErrDenied):
		return failed(r.Body, fault{kafka.Tunnelled(r.Key).Denied, new(deniedText)})
	case errors.Is(err, errTooLarge), errors.Is(err, ErrInvalid):
		return failed(r.Body, fault{kafka.InvalidRequest, new(err.Error())})
	}
	return failed(r.Body, fault{kafka.Tunnelled(r.Key).Unavailable, new(unavailableText)})
}

// deniedText is the error message when the control plane denies a request.
const deniedText = "the control plane does not allow this agent to send the request"

// final reports whether a retry would fail too.
func final(err error) bool {
	return errors.Is(err, topic.ErrDenied) || errors.Is(err, ErrInvalid) || errors.Is(err, errTooLarge)
}

// logFailure logs why a request failed or is answered from older data. It logs nothing if the client has disconnected:
// then the call was cancelled, which is not the control plane's fault.
func (b *broker) logFailure(r *wire.Request, about, msg string, err error, more ...any) {
	select {
	case <-r.Conn.Done():
	default:
		b.rate.Warn("away "+about, msg, append(more, "client_id", r.ClientID, "remote", r.Conn.RemoteHost(), "error", err)...)
	}
}

// After a failure, a parked request is sent again after parkRetry. The delay doubles up to parkRetryMax.
const (
	parkRetry    = 50 * time.Millisecond
	parkRetryMax = time.Second
)

// park sends a request that may wait for other clients for up to wait. If the call fails, for example because the
// control plane fails over, park sends it again. It gives up when calls have failed for CallTimeout without a break,
// when the control plane answers no other requests either, or when the listener drains.
func (b *broker) park(ctx context.Context, r *wire.Request, wait time.Duration, failed failedResponse) kmsg.Response {
	ctx, cancel := context.WithTimeout(ctx, min(wait, b.cfg.MaxPark)+b.cfg.CallTimeout)
	defer cancel()
	go b.watch(ctx, r.Conn, cancel)
	retry := parkRetry
	var failing time.Time // when calls began to fail; zero while the control plane holds the call
	for {
		sent := time.Now()
		resp, err := b.send(ctx, r, r.Body)
		if err == nil {
			return resp
		}
		if failing.IsZero() || time.Since(sent) > b.cfg.CallTimeout {
			failing, retry = time.Now(), parkRetry
		}
		if ctx.Err() != nil || final(err) || time.Since(failing) > b.cfg.CallTimeout {
			return b.fail(r, err, failed)
		}
		sched.Pause(ctx, retry)
		retry = min(2*retry, parkRetryMax)
	}
}

// watch cancels a parked call when the listener drains or the control plane is unavailable. The agent can't tell a
// call that the control plane holds from one that is retried again and again. So watch sends a read that is always
// answered at once. All parked calls share these reads.
func (b *broker) watch(ctx context.Context, c *wire.Conn, cancel func()) {
	tick := time.NewTicker(b.cfg.CallTimeout)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.Draining():
			cancel()
			return
		case <-tick.C:
		}
		_, err, _ := b.probe.Do("", func() (any, error) {
			ctx, stop := context.WithTimeout(context.Background(), b.cfg.CallTimeout)
			defer stop()
			_, err := b.Control.Topics(ctx, topic.Query{})
			return nil, err
		})
		if err != nil {
			cancel()
			return
		}
	}
}
