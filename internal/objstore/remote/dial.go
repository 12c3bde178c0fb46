package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/isthmusdata/isthmus/internal/gather"
)

// connectTimeout limits opening a connection, and then its handshake.
const connectTimeout = 5 * time.Second

// dial opens a connection without TLS. Tests replace it.
var dial = (&net.Dialer{Timeout: connectTimeout, KeepAlive: 15 * time.Second}).DialContext

// dialTLS opens a connection that sends bodies in few system calls.
func dialTLS(ctx context.Context, config *tls.Config, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	plain, err := dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	config = config.Clone()
	config.ServerName = host
	c := tls.Client(gather.Under(plain), config)
	if err := handshake(ctx, c); err != nil {
		_ = plain.Close() // the handshake's error says more
		return nil, err
	}
	return uploader{c}, nil
}

func handshake(ctx context.Context, c *tls.Conn) error {
	if err := c.SetDeadline(time.Now().Add(connectTimeout)); err != nil {
		return err
	}
	switch err := c.HandshakeContext(ctx); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("no answer to the TLS handshake within %v: %w", connectTimeout, err)
	case err != nil:
		return err // net/http has a better text for some, if they aren't wrapped
	}
	return c.SetDeadline(time.Time{})
}

// uploader is a TLS connection that gathers the records of a request's body.
type uploader struct{ *tls.Conn }

// ReadFrom sends a body. net/http passes a body with a known length as a LimitedReader.
func (u uploader) ReadFrom(body io.Reader) (sent int64, err error) {
	var length int64
	if limited, ok := body.(*io.LimitedReader); ok {
		length = limited.N
	}
	err = gather.Records(u.Conn, length, func() (err error) {
		sent, err = io.Copy(u.Conn, body)
		return err
	})
	return sent, err
}
