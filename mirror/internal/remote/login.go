package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/isthmusdata/isthmus/internal/source"
)

// dialTimeout is shorter than a request's timeout, which leaves time to try another broker.
const dialTimeout = 3 * time.Second

// mskGap is the time between two connections to a broker. With IAM, MSK's smallest brokers accept 4 a second from all clients together.
const mskGap = 500 * time.Millisecond

// refusals remembers why the last connection to MSK failed. While all connections fail, a request can time out as it waits for its turn to
// connect, and the timeout would hide the cause.
type refusals struct{ last atomic.Pointer[refusal] }

type refusal struct {
	err error
	at  time.Time
}

// OnBrokerConnect implements kgo.HookBrokerConnect. err is also set if the login has failed.
func (r *refusals) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err != nil && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		r.last.Store(&refusal{err, time.Now()})
	}
}

// loginError says why the agent could not load its credentials or certificates.
type loginError struct{ error }

func dialer(k *source.Kafka) func(ctx context.Context, network, address string) (net.Conn, error) {
	var turns sync.Map // for each address, a channel that is full for mskGap after each new connection
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if k.Mechanism == source.MSKIAM {
			stored, _ := turns.LoadOrStore(address, make(chan struct{}, 1))
			turn := stored.(chan struct{})
			select {
			case turn <- struct{}{}:
				time.AfterFunc(mskGap, func() { <-turn })
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		config, err := k.TLS(address)
		if err != nil {
			return nil, loginError{err}
		}
		d := &net.Dialer{Timeout: dialTimeout}
		if config == nil {
			return d.DialContext(ctx, network, address)
		}
		return (&tls.Dialer{NetDialer: d, Config: config}).DialContext(ctx, network, address)
	}
}

// mechanisms returns at most one SASL mechanism, because Kafka closes the connection if a client names a mechanism that Kafka lacks. Each
// login reads the password again.
func mechanisms(k *source.Kafka) []sasl.Mechanism {
	user := func(context.Context) (scram.Auth, error) {
		password, err := k.Secret()
		if err != nil {
			return scram.Auth{}, loginError{err}
		}
		return scram.Auth{User: k.User, Pass: password}, nil
	}
	switch k.Mechanism {
	case source.MSKIAM:
		return []sasl.Mechanism{&mskIAM{region: k.Region}}
	case source.Plain:
		return []sasl.Mechanism{plain.Plain(func(ctx context.Context) (plain.Auth, error) {
			u, err := user(ctx)
			return plain.Auth{User: u.User, Pass: u.Pass}, err
		})}
	case source.SCRAM256:
		return []sasl.Mechanism{scram.Sha256(user)}
	case source.SCRAM512:
		return []sasl.Mechanism{scram.Sha512(user)}
	}
	return nil
}
