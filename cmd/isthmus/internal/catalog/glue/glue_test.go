package glue

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/control/client"
)

type entry struct {
	Name, VersionID string
	Parameters      map[string]string
}

// world is a control plane with the namespace shop, and a Glue whose entries are DATABASE or DATABASE.TABLE.
type world struct {
	pointers map[string]string
	glue     map[string]entry
	calls    int
	before   func(action string) // may be nil
}

func (w *world) GrantedTables(_ context.Context, q client.TableQuery) (client.GrantedTables, error) {
	g := client.GrantedTables{Cluster: "main"}
	for name, pointer := range w.pointers {
		if g.Namespaces = []string{"shop"}; q.Namespace == "shop" && (q.Table == "" || q.Table == name) {
			g.Tables = append(g.Tables, client.GrantedTable{Name: name, Location: "s3://b", Pointer: pointer})
		}
	}
	return g, nil
}

func (w *world) Do(r *http.Request) (*http.Response, error) {
	var in struct {
		DatabaseName, Name, VersionID string
		DatabaseInput, TableInput     entry
	}
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		return nil, err
	}
	action := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "AWSGlue.")
	if w.calls++; w.before != nil {
		w.before(action)
	}
	status, out, key := http.StatusOK, map[string]any{}, in.DatabaseName+"."+in.TableInput.Name
	switch action {
	case "GetDatabases", "GetTables":
		var list []map[string]any
		for key, e := range w.glue {
			if strings.TrimSuffix(strings.TrimSuffix(key, e.Name), ".") == in.DatabaseName {
				list = append(list, map[string]any{"Name": e.Name, "VersionId": e.VersionID, "Parameters": e.Parameters})
			}
		}
		out["DatabaseList"], out["TableList"] = list, list
	case "CreateDatabase":
		w.glue[in.DatabaseInput.Name] = in.DatabaseInput
	case "CreateTable", "UpdateTable":
		if in.TableInput.VersionID = in.VersionID + "1"; w.glue[key].VersionID == in.VersionID {
			w.glue[key] = in.TableInput
		} else {
			status, out["__type"] = http.StatusBadRequest, "ConcurrentModificationException"
		}
	default:
		delete(w.glue, strings.TrimPrefix(in.DatabaseName+"."+in.Name, "."))
	}
	body, err := json.Marshal(out)
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(string(body)))}, err
}

func TestGlueFollowsTheControlPlane(t *testing.T) {
	w, now := &world{pointers: map[string]string{"a": "1", "b": "1"}, glue: map[string]entry{"main_lab_x": {Name: "main_lab_x"}}}, time.Unix(0, 0)
	start := func() *Copier {
		sdk := aws.Config{HTTPClient: w, Credentials: credentials.NewStaticCredentialsProvider("key", "secret", "")}
		c, err := New(Target{Group: "lab", Region: "eu-west-1"}, sdk, "", w, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	update := func(c *Copier, what, want string) {
		t.Helper()
		var got []string
		if err := c.Update(t.Context(), now); err != nil {
			got = append(got, "failed")
		}
		for _, key := range slices.Sorted(maps.Keys(w.glue)) {
			got = append(got, strings.TrimPrefix(key, "main_lab_")+strings.TrimPrefix(w.glue[key].Parameters[pointerKey], "s3://b"))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %s", what, got, want)
		}
	}
	c := start()
	update(c, "at first", "shop shop.a/1 shop.b/1 x")
	calls := w.calls
	w.glue["main_lab_shop.a"].Parameters[pointerKey] = "/elsewhere"
	if update(c, "without a change", "shop shop.a/elsewhere shop.b/1 x"); w.calls != calls {
		t.Errorf("%d calls without a change", w.calls-calls)
	}
	now = now.Add(recheck)
	update(c, "at the next check", "shop shop.a/1 shop.b/1 x")

	w.pointers["a"] = "2"
	w.before = func(action string) {
		if action == "UpdateTable" {
			w.before, w.pointers["a"] = nil, "3"
			update(start(), "another catalog", "shop shop.a/3 shop.b/1 x")
		}
	}
	update(c, "the overtaken catalog", "shop shop.a/3 shop.b/1 x")

	w.glue["main_lab_shop.view"] = entry{Name: "view", VersionID: "1"}
	w.pointers = map[string]string{"view": "1", "z": "1"}
	update(c, "with a name that is taken", "failed shop shop.view shop.z/1 x")
	w.pointers = nil
	update(start(), "without grants", "shop shop.view x")
	delete(w.glue, "main_lab_shop.view")
	update(start(), "without the view", "x")
}

func TestParseTargets(t *testing.T) {
	const role = "arn:aws:iam::333333333333:role/a@b=c"
	if got, err := ParseTargets([]string{" lab ", "", "ads@EU-West-1 = " + role}); err != nil || fmt.Sprint(got) != "[{lab  } {ads eu-west-1 "+role+"}]" {
		t.Errorf("%v, %v", got, err)
	}
	for text, says := range map[string]string{role: "write GROUP", "lab@europe": "a region", "lab=": "arn:aws", "ads": "twice"} {
		if _, err := ParseTargets([]string{"ads", text}); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v, want %q", text, err, says)
		}
	}
}

func TestNestedTypesKeepTheNamesOfTheirMembers(t *testing.T) {
	got := *hiveType("list<struct<long: long, longitude: map<string, timestamptz>, list: decimal(9, 2)>>")
	if got != "array<struct<long:bigint,longitude:map<string,timestamp>,list:decimal(9,2)>>" {
		t.Error(got)
	}
}
