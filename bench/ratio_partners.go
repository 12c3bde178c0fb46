package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

func partnersRatios() []Case {
	return []Case{
		{"ratio-invitation", "inviting a partner to mirrors of 100 topics and revoking them, diskless, against 10 topics", []System{Isthmus}, ratioInvitation},
	}
}

func ratioInvitation(ctx context.Context, e *Env, _ System) (Sample, error) {
	// The control plane asks STS only when an account joins.
	c, err := e.StartIsthmus(ctx, Options{Diskless: 1, Fetch: -1, Query: standard, Control: []string{"--sts-regions", "eu-west-1", "--sts-endpoint", "http://127.0.0.1:1"}})
	if err != nil {
		return Sample{}, err
	}
	defer c.Stop()
	admin := filepath.Join(c.dir, "admin")
	if _, err := c.timed(ctx, nil, nil, "control", "admin-cert", "--bucket", c.bucket, "--secrets-key", c.secretsKey(), "--out", admin); err != nil {
		return Sample{}, err
	}
	login := []string{"--control", c.address, "--control-ca", admin + "/ca.crt", "--login-cert", admin + "/admin.crt", "--login-key", admin + "/admin.key"}
	var out bytes.Buffer
	run := func(line string, more ...string) (spent, error) {
		out.Reset()
		return c.timed(ctx, nil, &out, slices.Concat(strings.Fields(line), more, login)...)
	}
	most := 100
	if e.Short {
		most = 20
	}
	var topics []string
	for i := range most {
		topics = append(topics, fmt.Sprint("t", i))
	}
	for _, line := range []string{
		"binding create me --uri spiffe://bench/me --admin",
		"share create data --bucket file://" + filepath.Join(c.dir, "data"),
		"invite create export --server 127.0.0.1 --share * --access read,write,jobs --until never --yes",
		"topic create --share data --partitions 1 " + strings.Join(topics, " "),
	} {
		if _, err := run(line); err != nil {
			return Sample{}, err
		}
	}
	s := Sample{Extra: map[string]float64{}}
	for _, n := range []int{10, most} {
		named := fmt.Sprintf(" p%d --yes --topic %s", n, strings.Join(topics[:n], ","))
		for _, step := range []struct {
			name, line string
			mirrors    int
		}{{"invite", "invite create" + named + " --account 333333333333 --mirror --mirror-group export", n}, {"revoke", "revoke" + named, 0}} {
			took, err := run(step.line)
			if err == nil {
				_, err = run("mirror list --output json")
			}
			if err != nil {
				return Sample{}, err
			}
			var mirrors []json.RawMessage
			if err := json.Unmarshal(out.Bytes(), &mirrors); err != nil || len(mirrors) != step.mirrors {
				return Sample{}, fmt.Errorf("after %s there should be %d mirrors: %.200s", step.name, step.mirrors, &out)
			}
			s.Extra[fmt.Sprint(step.name, " ", n, " s")] = took.clock.Seconds()
		}
	}
	for _, name := range []string{"invite", "revoke"} {
		s.Extra[name+" ratio"] = s.Extra[fmt.Sprint(name, " ", most, " s")] / s.Extra[name+" 10 s"]
	}
	return s, nil
}
