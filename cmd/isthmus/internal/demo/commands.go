package demo

import (
	"context"
	"errors"
	"maps"
	"net/http"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
)

// player lets commands in other terminals be the demo's operator, and clients of analytics.
type player struct {
	account play.Account
	load    *load
}

// Accounts implements play.Playground.
func (p player) Accounts() []play.Account {
	p.load.expectErrors() // the command may end the consumer's access. The ledger still finds every lost event
	return []play.Account{p.account}
}

// StartAgent implements play.Playground.
func (player) StartAgent(context.Context, play.Agent) (string, error) {
	return "", play.ErrDemoIsFull
}

// FollowBindings implements play.Playground. No account can join the demo.
func (player) FollowBindings(context.Context) error { return nil }

// Publish lets the user's commands find the demo until withdraw is called. login has their variables for the control plane and the agents.
func (d *Demo) Publish(ctx context.Context, dir string, login map[string]string) (withdraw func() error, err error) {
	if _, none := play.Find(ctx, play.OfDemo); none == nil {
		return nil, errors.New("they find another demo that is running")
	}
	key, secret := d.accounts.world.User(dataAccount, adminName)
	d.accounts.world.SetPermission(d.accounts.world.UserARN(dataAccount, adminName), everything)
	env := map[string]string{"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret, "AWS_REGION": region, "AWS_ENDPOINT_URL": d.accounts.url}
	maps.Copy(env, login)
	calls := http.NewServeMux()
	d.page.Handle("/_play/", calls)
	account := play.Account{Name: play.Demo, ID: dataAccount, Dir: dir, Kafka: d.brokers(analytics)[0], Group: analytics.name, Env: env}
	withdraw, err = play.Publish(play.OfDemo, player{account, d.load}, calls, "http://"+d.page.Addr())
	d.published = err == nil
	return withdraw, err
}
