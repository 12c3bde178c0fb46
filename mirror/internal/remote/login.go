package remote

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/isthmusdata/isthmus/internal/source"
)

// dialTimeout leaves time to try another broker within patience.
const dialTimeout = 3 * time.Second

// loginError says why the agent has nothing to log in with.
type loginError struct{ error }

func dialer(k *source.Kafka) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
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

// mechanisms returns at most one, because Kafka closes the connection of a client that names one it lacks.
// Each login reads the password again.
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
