package sharing

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
)

// readInvitation takes the line from the arguments, or from standard input.
func (j *joining) readInvitation(args []string) (invite.Code, error) {
	if len(args) > 0 && !slices.Equal(args, []string{"-"}) {
		return invite.Parse([]byte(strings.Join(args, " ")))
	}
	if !cli.IsTerminal(j.cmd.InOrStdin()) {
		text, err := io.ReadAll(io.LimitReader(j.cmd.InOrStdin(), invite.MaxText+1))
		if err != nil {
			return invite.Code{}, fmt.Errorf("read the invitation: %w", err)
		}
		cli.AnswerOnTerminal(j.cmd)
		return invite.Parse(text)
	}
	fmt.Fprintln(j.o.Err, "Paste the invitation:")
	for text := ""; ; {
		more, ended := j.ReadLine(j.o)
		text += more
		line, err := invite.Parse([]byte(text))
		if err == nil || ended != nil || len(text) > invite.MaxText || (strings.TrimSpace(more) == "" && strings.Contains(text, "isthmusinvite")) {
			return line, err
		}
	}
}

// connect reads the invitation from the control plane.
func (j *joining) connect(ctx context.Context) error {
	j.person = login.Config{Addresses: j.line.Addresses, Pin: j.line.Pin, Method: login.Auto, STS: j.STSEndpoint}
	c, err := j.dial(j.person, nil)
	if err != nil {
		return err
	}
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	go func() {
		if err := cli.AwaitAddress(ctx, j.line.Addresses); errors.Is(err, cli.ErrRefused) {
			giveUp(cli.ErrRefused)
		}
	}()
	if j.offer, err = c.ReadInvitation(ctx, j.line.Secret); err != nil {
		if errors.Is(err, client.ErrUnavailable) || errors.Is(err, cli.ErrRefused) {
			err = fmt.Errorf("%w (this machine must reach the control plane at %s: ask whoever invited you)", err, strings.Join(j.line.Addresses, ", "))
		}
		return errors.Join(withoutCall(err), c.Close())
	}
	j.o.Client = c
	j.report = joinReport{Cluster: j.offer.Cluster, Grant: j.offer.Invitation.Grant, Terms: j.offer.Terms}
	j.chooseLogins()
	return nil
}

// withoutCall drops the name of a call from the control plane's refusal, which is written for the person who joins.
func withoutCall(err error) error {
	if reason, denied := client.DenialReason(err); denied {
		return errors.New(reason)
	}
	return err
}

// dial connects to the control plane as the line says. With nil roles, the client doesn't log in.
func (j *joining) dial(l login.Config, roles []string) (*client.Client, error) {
	return j.dialAs(l, j.offer.Invitation.Grant.Group, "join", roles)
}

// dialAs is dial for an agent of a group or, without both, for a person.
func (j *joining) dialAs(l login.Config, group, agent string, roles []string) (*client.Client, error) {
	config, err := l.Client(group, agent, roles)
	if err != nil {
		return nil, err
	}
	if roles == nil {
		config.Auth = nil
	}
	if j.line.Authority != "" {
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM([]byte(j.line.Authority)) {
			return nil, errors.New("the invitation's certificate authority is not a certificate: ask for a new invitation")
		}
		if config.TLS, err = client.TLS(pool, ""); err != nil {
			return nil, err
		}
	}
	config.Patience, config.LeaveStrangers = cli.Timeout, true
	return client.Dial(config, slog.New(quietHandler{j.log.Handler()}), prometheus.NewRegistry())
}

// quietHandler drops the notes of a client that logs in as an agent, unless debugging is on.
type quietHandler struct{ slog.Handler }

func (h quietHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.Handler.Enabled(ctx, level) && (level > slog.LevelInfo || h.Handler.Enabled(ctx, slog.LevelDebug))
}
