package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

const (
	share, topic = "orders", "checkouts"
	records      = "first\nsecond\nthird\n"
)

// proof is one run.
type proof struct {
	name                  string // of the cluster, and part of all other names
	binary, region, dir   string
	production, analytics account
	timeout               time.Duration
	progress              io.Writer

	version, key          string
	route                 string // the options that lead to the control plane
	owner, writer, reader desk
	writeLine, readLine   string
	readAt                string
	engine                objstore.Store // a session of the table role
	servers               []*proc.Process
	results               []result
}

func (p *proof) bucket() string              { return "isthmus-" + p.name }
func (p *proof) bucketURL() string           { return "s3://" + p.bucket() + "?region=" + p.region }
func (p *proof) group(use string) string     { return p.name + use }
func (p *proof) controlRole() string         { return "isthmus-" + p.name + "-control" }
func (p *proof) agentRole(use string) string { return "isthmus-agent-" + p.group(use) }
func (p *proof) bucketRole(use, access string) string {
	return strings.Join([]string{"isthmus", p.name, share, p.group(use), access}, "-")
}

// prove runs the steps until one fails, and then removes everything.
func (p *proof) prove(ctx context.Context) (passed bool) {
	passed = true
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"create the bucket", p.createBucket}, {"start the cluster", p.startCluster}, {"invite", p.invite}, {"join", p.join},
		{"write", p.write}, {"read", p.read}, {"query a table", p.query}, {"revoke", p.revoke},
	} {
		if passed {
			passed = p.step(ctx, step.name, step.do)
		} else {
			p.results = append(p.results, result{name: step.name, skipped: true})
		}
	}
	whole, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Minute)
	defer cancel()
	return p.step(whole, "remove everything", p.remove) && passed
}

func (p *proof) startCluster(ctx context.Context) (err error) {
	if p.owner, err = p.newDesk(&p.production, "owner"); err != nil {
		return err
	}
	address, err := freeport.Address()
	if err != nil {
		return err
	}
	line := fmt.Sprintf("control --data-dir control --cluster %s --bucket %s --meta-role-arn %s --listen %s --sts-regions %s --min-table-freshness 5s",
		p.name, p.bucketURL(), p.production.arn("role/"+p.controlRole()), address, p.region)
	if endpoint := os.Getenv("AWS_ENDPOINT_URL"); endpoint != "" { // logins don't follow the environment
		line += " --sts-endpoint " + endpoint
	}
	if err := p.start(ctx, p.owner, line); err != nil {
		return err
	}
	p.route = "--control " + address + " --control-ca control/ca/ca.crt"
	jobs, worker := p.group("jobs"), p.production.arn("role/"+p.agentRole("jobs"))
	_, err = p.runs(ctx, p.owner,
		"control admin-cert --data-dir control --out admin",
		"context create proof "+p.route+" --login-cert admin/admin.crt --login-key admin/admin.key",
		"binding create operator --admin --uri spiffe://"+p.name+"/operator",
		"binding create workers --roles jobs --group "+jobs+" --arn "+worker,
		"share create "+share+" --bucket "+p.bucketURL()+" --account "+p.production.id+" --kms-key "+p.key,
		"topic create "+topic+" --share "+share,
		"table create "+topic+" --freshness 5s",
		"grant create --access jobs --group "+jobs+" --share "+share,
		"share role "+share+" --access jobs --yes --group "+jobs,
	)
	if err != nil {
		return err
	}
	_, err = p.startAgent(ctx, p.owner, "--roles jobs --login aws-sigv4 --group "+jobs+" --login-as "+worker+" "+p.route)
	return err
}

var invitation = regexp.MustCompile(`isthmusinvite\d+\.\S+`)

func (p *proof) invite(ctx context.Context) (err error) {
	create := func(use, access string, a *account) (line string) {
		if err == nil {
			line, err = p.runs(ctx, p.owner, "invite create "+p.group(use)+" --yes --until 1d --share "+share+" --access "+access+" --account "+a.id)
		}
		return invitation.FindString(line)
	}
	p.writeLine, p.readLine = create("write", "produce", &p.production), create("read", "fetch", &p.analytics)
	create("lake", "table", &p.analytics)
	return err
}

func (p *proof) join(ctx context.Context) (err error) {
	join := func(a *account, name, line string) (desk, error) {
		d, err := p.newDesk(a, name)
		if err != nil {
			return d, err
		}
		return d, p.await(ctx, func() error {
			said, err := p.runs(ctx, d, "join --verbose --yes --settle "+(p.timeout/3).String()+" "+line)
			if err == nil && !strings.Contains(said, share+", and nothing else") {
				err = errors.New(said)
			}
			return err
		})
	}
	if p.writer, err = join(&p.production, "writer", p.writeLine); err == nil {
		p.reader, err = join(&p.analytics, "reader", p.readLine)
	}
	return err
}

func (p *proof) write(ctx context.Context) error {
	at, err := p.startAgent(ctx, p.writer, "--config agent.yaml")
	if err == nil {
		_, err = p.types(ctx, p.writer, records, "produce", topic, "--brokers", at)
	}
	return err
}

func (p *proof) consume(ctx context.Context) (string, error) {
	return p.runs(ctx, p.reader, "consume "+topic+" --from beginning --until end --brokers "+p.readAt)
}

func (p *proof) read(ctx context.Context) (err error) {
	if p.readAt, err = p.startAgent(ctx, p.reader, "--config agent.yaml"); err != nil {
		return err
	}
	got, err := p.consume(ctx)
	if err == nil && got != records {
		err = fmt.Errorf("the invited account reads %q instead of %q", got, records)
	}
	return err
}

// session opens the bucket with a role that the invited account assumes through another one, or directly.
func (p *proof) session(ctx context.Context, use, access string, through ...string) (objstore.Store, error) {
	o := creds.Default()
	o.Region, o.Group, o.Agent, o.Source = p.region, p.group(use), "proof", p.analytics.config.Credentials
	for _, arn := range through {
		o.RoleARN = arn
		first, err := creds.New(ctx, o)
		if err != nil {
			return nil, err
		}
		o.Source = first
	}
	o.RoleARN, o.ExternalID = p.production.arn("role/"+p.bucketRole(use, access)), p.name+"/"+p.group(use)
	session, err := creds.New(ctx, o)
	if err != nil {
		return nil, err
	}
	return open.With(ctx, p.bucketURL(), open.Access{Credentials: session})
}

// rows reads a table as a query engine without a catalog does: it lists the metadata files, and follows the newest one.
func (p *proof) rows(ctx context.Context) (values []string, err error) {
	listed, _, err := p.engine.List(ctx, p.name+"/tables/"+share+"/"+topic+"/", "", 1000)
	listed = slices.DeleteFunc(listed, func(o objstore.Info) bool { return !strings.HasSuffix(o.Key, ".metadata.json") })
	if err != nil || len(listed) == 0 {
		return nil, err
	}
	folder, name, _ := strings.Cut(listed[len(listed)-1].Key, "/metadata/")
	place := &iceberg.Place{Store: p.engine, Prefix: folder + "/", URL: "s3://" + p.bucket() + "/" + folder}
	table, err := iceberg.Open(ctx, place, "metadata/"+name)
	if err != nil {
		return nil, err
	}
	files, err := table.Files(ctx)
	for i := 0; err == nil && i < len(files); i++ {
		err = place.EachRow(ctx, &files[i], table.Schema(), func(r *iceberg.Row) error { values = append(values, string(r.Value)); return nil })
	}
	slices.Sort(values)
	return values, err
}

func (p *proof) query(ctx context.Context) (err error) {
	if p.engine, err = p.session(ctx, "lake", "table"); err != nil {
		return err
	}
	return p.await(ctx, func() error {
		rows, err := p.rows(ctx)
		if err == nil && !slices.Equal(rows, strings.Fields(records)) {
			err = fmt.Errorf("the table has the rows %q", rows)
		}
		return err
	})
}

// revoke checks that the agent serves no more, and that the bucket denies sessions that began before.
func (p *proof) revoke(ctx context.Context) (err error) {
	stolen, err := p.session(ctx, "read", "fetch", p.analytics.arn("role/"+p.agentRole("read")))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stolen.Close(), p.engine.Close()) }()
	marker := segment.MarkerKey(p.name, share)
	if _, err := stolen.GetRange(ctx, marker, 0, -1); err != nil {
		return fmt.Errorf("read with the role of the agents: %w", err)
	}
	if _, err := p.runs(ctx, p.owner, "revoke "+p.group("read"), "revoke "+p.group("lake")); err != nil {
		return err
	}
	return p.await(ctx, func() error {
		if _, err := stolen.GetRange(ctx, marker, 0, -1); !errors.Is(err, objstore.ErrDenied) {
			return errors.Join(errors.New("the role of the agents is not denied"), err)
		}
		if _, err := p.rows(ctx); !errors.Is(err, objstore.ErrDenied) {
			return errors.Join(errors.New("the table role is not denied"), err)
		}
		if got, err := p.consume(ctx); err == nil {
			return fmt.Errorf("the invited account still reads %q", got)
		}
		return ctx.Err()
	})
}
