//go:build e2e

package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

const lakeRole = "isthmus-main-orders-lake-table"

// startWorker starts an agent with the role jobs, with the role at the bucket that isthmus share role creates, and narrow sessions.
func (w *sharingAccount) startWorker() {
	w.t.Helper()
	host := w.administrator(prodAccount, "host")
	role := w.aws.Role(prodAccount, "worker", policyOf(w.t, `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::`+prodAccount+`:root"}}`),
		policyOf(w.t, `{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"*"}`))
	w.admin.runs("binding create workers --group maintenance --roles jobs --arn " + role)
	w.owner.runs("grant create --group maintenance --access jobs --share orders")
	w.admin.runs("grant accept maintenance-jobs-orders --access jobs")
	w.owner.runs("share role orders --group maintenance --access jobs --yes")
	control := decode[struct{ Options map[string]string }](w.t, w.owner.runs("context describe main -o json")).Options
	host.startAgent(fmt.Sprintf("agent --group maintenance --roles jobs --narrow-sessions --login aws-sigv4 --login-region us-east-1 --login-as %s --sts-endpoint %s --control %s --control-ca %s",
		role, w.url, control["control"], control["control-ca"]))
}

// engine reads the bucket as a query engine of an account does, with a new session of the table role.
func (w *sharingAccount) engine(ctx context.Context, account string) objstore.Store {
	w.t.Helper()
	key, secret := w.aws.User(account, "engine")
	w.aws.SetPermission(w.aws.UserARN(account, "engine"), policyOf(w.t, `{"Effect":"Allow","Action":"*","Resource":"*"}`))
	o := creds.Default()
	o.RoleARN, o.ExternalID, o.Group, o.Agent = w.aws.RoleARN(prodAccount, lakeRole), "main/lake", "any", "name"
	o.Region, o.STSEndpoint, o.Source = "us-east-1", w.url, credentials.NewStaticCredentialsProvider(key, secret, "")
	session, err := creds.New(ctx, o)
	if err != nil {
		w.t.Fatal(err)
	}
	store, err := open.With(ctx, "s3://acme-orders?region=us-east-1&path-style=true&endpoint="+w.url, open.Access{Credentials: session})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = store.Close() })
	return store
}

// readRows returns the values of a table, as far as a store reaches it. It finds the newest metadata file by listing.
func readRows(ctx context.Context, store objstore.Store, topic string) (values []string, err error) {
	listed, _, err := store.List(ctx, "main/tables/orders/"+topic+"/", "", 1000)
	listed = slices.DeleteFunc(listed, func(o objstore.Info) bool { return !strings.HasSuffix(o.Key, ".metadata.json") })
	if err != nil || len(listed) == 0 {
		return nil, err
	}
	folder, name, _ := strings.Cut(listed[len(listed)-1].Key, "/metadata/")
	place := &iceberg.Place{Store: store, Prefix: folder + "/", URL: "s3://acme-orders/" + folder}
	opened, err := iceberg.Open(ctx, place, "metadata/"+name)
	if err != nil {
		return nil, err
	}
	files, err := opened.Files(ctx)
	for i := 0; err == nil && i < len(files); i++ {
		err = place.EachRow(ctx, &files[i], opened.Schema(), func(r *iceberg.Row) error { values = append(values, string(r.Value)); return nil })
	}
	slices.Sort(values)
	return values, err
}

// TestAnotherAccountReadsATable takes a group without agents from its invitation through a request and a review to the end of its access.
func TestAnotherAccountReadsATable(t *testing.T) {
	t.Parallel()
	w, ctx := startSharingAccount(t, nil, "--min-table-freshness", "1s"), t.Context()
	w.writes()
	w.startWorker()
	w.owner.runs("share check orders --verbose", "share orders has no table yet", "isthmus share role orders --group maintenance --access jobs")
	w.aws.PutObject("acme-orders", policy.Outside, nil)
	w.admin.runs("topic create salaries --share orders")
	w.owner.runs("table create checkouts --freshness 1s")
	w.owner.runs("table create salaries --freshness 1s")
	line := invitationLine.FindString(w.owner.runs("invite create lake --share orders --access table --topic checkouts --yes --verbose --account "+analyticsAccount,
		"will query the table of checkouts", "which only the account "+analyticsAccount+" may use", "an agent with the role jobs reaches IAM"))
	first := w.engine(ctx, analyticsAccount)
	eventually.Succeeds(t, "the other account reads the rows", func() error {
		rows, err := readRows(ctx, first, "checkouts")
		if err == nil && !slices.Equal(rows, []string{"first", "second"}) {
			err = fmt.Errorf("rows %q", rows)
		}
		return err
	})
	analytics := w.administrator(analyticsAccount, "admin")
	analytics.runs("join --verbose --yes "+line, "can read its tables in orders, and nothing else", lakeRole, "main/lake")
	w.stageIs("lake", client.StageReady)
	if list := analytics.runs("table list", "checkouts"); strings.Contains(list, "salaries") {
		t.Errorf("a member sees a table without a grant:\n%s", list)
	}
	if bindings := w.admin.runs("binding list"); strings.Contains(bindings, "lake-agents") {
		t.Errorf("the invitation has bound agents:\n%s", bindings)
	}
	w.owner.runs("access checkouts", "query engines", lakeRole)
	denied := func(store objstore.Store, topic string) bool {
		_, err := readRows(ctx, store, topic)
		return errors.Is(err, objstore.ErrDenied)
	}
	if _, _, err := first.List(ctx, "main/data/orders/", "", 1); !errors.Is(err, objstore.ErrDenied) || !denied(first, "salaries") {
		t.Errorf("the role reads segments or another table: %v", err)
	}
	if _, err := readRows(ctx, w.engine(ctx, thiefAccount), "checkouts"); err == nil {
		t.Error("a third account reads the table")
	}

	analytics.runs("find salaries", "(with table)")
	number := decode[struct{ Number int }](t, analytics.runs("request create -o json --topic salaries --access table --reason audit")).Number
	w.owner.runs("request approve --yes "+strconv.Itoa(number), "could read the table of salaries", "if an agent with the role jobs reaches IAM")
	if second := w.engine(ctx, analyticsAccount); denied(second, "salaries") || denied(second, "checkouts") {
		t.Error("after the approval, the role doesn't read both tables")
	}
	analytics.runs("doctor --role table --cluster main --share orders --group lake --topic checkouts --topic salaries --settle 0s --outside-canary --report --sts-endpoint "+w.url+
		" --role-arn "+w.aws.RoleARN(prodAccount, lakeRole)+" --bucket s3://acme-orders?region=us-east-1&path-style=true&endpoint="+w.url, "read the tables of salaries")

	w.owner.runs("access review --share orders --end lake-table-orders")
	eventually.True(t, "the worker removes the tag", func() bool { return len(w.aws.Tags(w.aws.RoleARN(prodAccount, lakeRole))) == 3 })
	last := w.engine(ctx, analyticsAccount)
	if !denied(last, "checkouts") || denied(last, "salaries") {
		t.Error("the role reads the table whose grant is gone, or not the other one")
	}
	w.owner.runs("grant create --group pond --access table --share orders", "if an agent with the role jobs reaches IAM")
	w.admin.runs("revoke lake --access table", "lake-table-orders-2")
	if !denied(first, "checkouts") || !denied(last, "salaries") {
		t.Error("sessions from before a revoke still read")
	}
	w.checksInvitedTopics()
}
