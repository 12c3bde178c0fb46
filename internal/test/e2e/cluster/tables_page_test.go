//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// startCatalog starts a catalog with an IAM role of its own.
func (w *sharingAccount) startCatalog() {
	w.t.Helper()
	host, health := w.administrator(prodAccount, "catalog"), freeport.Of(w.t)
	role := w.aws.Role(prodAccount, "isthmus-catalog", policyOf(w.t, `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::`+prodAccount+`:root"}}`),
		policyOf(w.t, `{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"*"}`))
	w.admin.runs("binding create catalog --catalog --arn " + role)
	control := decode[struct{ Options map[string]string }](w.t, w.owner.runs("context describe main -o json")).Options
	host.begin(nil, "", "catalog", "--listen", freeport.Of(w.t), "--http", health, "--login", "aws-sigv4", "--login-region", "us-east-1", "--login-as", role, "--sts-endpoint", w.url,
		"--control", control["control"], "--control-ca", control["control-ca"])
	proc.AwaitReady(w.t, "the catalog", health)
}

// TestFromATopicToSQL follows the first section of docs/use/tables.md as typed. For its last command it does what DuckDB does with the
// settings, which TestTables gives to the real one.
func TestFromATopicToSQL(t *testing.T) {
	t.Parallel()
	w := startSharingAccount(t, nil)
	w.admin.runs("topic create paid --share orders")
	writer := w.administrator(prodAccount, "writer")
	writer.runs("join --yes " + invitationLine.FindString(w.owner.runs("invite create prod --share orders --access produce --yes --account "+prodAccount)))
	_, at := writer.startAgent(startsAgent)
	at.types("{\"id\": 1}\nno JSON\n", "produce paid", 0)
	w.startWorker()
	w.startCatalog()

	section, _, _ := strings.Cut(readPage(t, "docs/use/tables.md"), "\n## Columns")
	steps := docpage.Commands(section)
	if len(steps) != 4 || !strings.Contains(steps[3].Text, "FROM lake.orders.paid") {
		t.Fatalf("the page's first section has the commands %+v", steps)
	}
	var settings string
	for _, step := range steps[:3] {
		settings = w.admin.runs(strings.TrimSuffix(strings.TrimPrefix(step.Text, "isthmus "), " --out lake.sql"))
	}
	setting := func(name string) string {
		return regexp.MustCompile(name + ` '([^']*)'`).FindStringSubmatch(settings)[1]
	}
	ask := func(method, url, token string) (string, error) {
		r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
		if err != nil {
			return "", err
		}
		r.Header.Set("Authorization", "Bearer "+token)
		r.Header.Set("X-Iceberg-Access-Delegation", "vended-credentials")
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %s", response.Status, body)
		}
		return string(body), err
	}
	var loaded string
	eventually.Succeeds(t, "the catalog has the table", func() error {
		body, err := ask(http.MethodPost, setting("OAUTH2_SERVER_URI")+"?grant_type=client_credentials&client_id="+setting("CLIENT_ID")+"&client_secret="+setting("CLIENT_SECRET"), "")
		if err == nil {
			loaded, err = ask(http.MethodGet, setting("ENDPOINT")+"/v1/namespaces/orders/tables/paid", fmt.Sprint(decode[map[string]any](t, body)["access_token"]))
		}
		return err
	})
	vended := decode[struct{ Config map[string]string }](t, loaded).Config
	store, err := open.With(t.Context(), "s3://acme-orders?region=us-east-1&path-style=true&endpoint="+w.url, open.Access{
		Credentials: credentials.NewStaticCredentialsProvider(vended["s3.access-key-id"], vended["s3.secret-access-key"], vended["s3.session-token"]),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if values, err := readRows(t.Context(), store, "paid"); err != nil || !slices.Equal(values, []string{"", "no JSON"}) {
		t.Errorf("kafka_value is %q: %v", values, err)
	}
	if _, _, err := store.List(t.Context(), "main/data/orders/", "", 1); !errors.Is(err, objstore.ErrDenied) {
		t.Errorf("the credentials list segments: %v", err)
	}
}
