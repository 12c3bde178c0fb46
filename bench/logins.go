package main

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/isthmusdata/isthmus/internal/bench"
)

// loginCases show what a login costs a connection that stands. Both have the same load, with many small requests, because the
// agent checks the login for each. It has an end, so that check reads the clock. The producers connect before the load begins, and
// the time that this takes is a figure of its own.
func loginCases() []Case {
	load := with(func(c *bench.Config) {
		c.Clients, c.RecordSize, c.Linger, c.Rate, c.ConnectFirst = 200, 100, 0, 50_000, true
	})
	return []Case{
		{"logins-none", "200 producers without linger, 50,000 records of 100 B a second", []System{Isthmus}, produce("logins-none", load)},
		{"logins-scram", "the same, logged in with SCRAM", []System{Isthmus}, produceLoggedIn("logins-scram", load)},
	}
}

func produceLoggedIn(name string, c bench.Config) func(context.Context, *Env, System) (Sample, error) {
	user := scram.Auth{User: "bench", Pass: rand.Text()}
	c.Connection = []kgo.Opt{kgo.SASL(user.AsSha256Mechanism())}
	return produceWith(name, c, Options{
		Fetch: -1, TLS: true, Agent: []string{"--kafka-logins", "scram", "--connections-max-reauth", "1h"},
		Prepare: func(ctx context.Context, cluster *Cluster) error {
			file := filepath.Join(cluster.dir, "password")
			if err := os.WriteFile(file, []byte(user.Pass), 0o600); err != nil {
				return err
			}
			return cluster.operate(ctx, "user", "create", user.User, "--group", "prod", "--password-file", file)
		},
	})
}
