package monitoring

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/soak"
)

var update = flag.Bool("update", false, "write the dashboards, the alerts and their pages")

const root = "../../.."

func TestGeneratedFiles(t *testing.T) {
	d, err := Define(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	t.Run("are current", func(t *testing.T) {
		files, err := d.Files()
		if err != nil {
			t.Fatal(err)
		}
		for name, text := range files {
			compare(t, filepath.Join(Folder, name), string(text))
		}
		compare(t, "docs/evidence/alerts.md", alertsPage())
		compare(t, Runbooks, runbooksPage(t))
		err = fs.WalkDir(os.DirFS(filepath.Join(root, Folder)), ".", func(name string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && files[name] == nil {
				t.Errorf("%s/%s is not generated: delete it", Folder, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	})

	t.Run("describe the metric of the process that a panel shows", func(t *testing.T) {
		for label, want := range map[string]string{"mechanism": "Logins of Kafka clients", "method": "Proofs of identity"} {
			p, err := d.panel(graphOf("", perSecond, inCluster.rate("isthmus_control_client_logins_total{"+label+`!=""}`, "")))
			if got := fmt.Sprint(p["description"]); err != nil || !strings.Contains(got, want) {
				t.Errorf("with the label %s: got %q (%v), want %q", label, got, err, want)
			}
		}
	})

	t.Run("name only what is defined", func(t *testing.T) {
		for _, c := range []struct{ query, legend, want string }{
			{`sum by (op) (rate(isthmus_objstore_requests_total{result!="a{b=c}"}[5m]))`, "{{op}}", ""},
			{`rate(isthmus_jobs_task_seconds_bucket{le="1"}[5m])`, "{{kind}}", ""}, // has no series yet
			{`isthmus_fetch_cache_bytes{class="tail"}`, "", ""},                    // a constant label
			{`isthmus_control_leaders`, "", "no process has the series isthmus_control_leaders"},
			{`up and rate(isthmus_control_log_seconds[5m])`, "", "no process has the series isthmus_control_log_seconds"},
			{`rate(isthmus_control_topics_bucket[5m])`, "", "no process has the series"},
			{`isthmus_control_leader{share="a"}`, "", "isthmus_control_leader has no label share"},
			{`sum by (group) (isthmus_wire_connections)`, "", "no metric of the query has the label group"},
			{`isthmus_wire_connections`, "{{zone}}", "no metric of the query has the label zone"},
			{`sum(isthmus_produce_alarms_total)`, "", "needs rate or increase"},
			{`rate(isthmus_control_topics[5m])`, "", "is a gauge"},
			{`rate(isthmus_control_client_logins_total{result="ok"}[5m])`, "", "has several meanings"},
			{`rate(isthmus_control_client_logins_total{mechanism!=""}[5m])`, "{{method}}", "no metric of the query has the label method"},
		} {
			_, panelErr := d.grafana(dashboard{rows: []row{{"", []panel{graphOf("", number, line{c.query, c.legend})}}}})
			_, alertErr := d.rules([]Alert{{Query: c.query, Summary: c.legend}})
			for _, err := range []error{panelErr, alertErr} {
				if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
					t.Errorf("%s: got %v, want %q", c.query, err, c.want)
				}
			}
		}
	})
}

func compare(t *testing.T, name, want string) {
	t.Helper()
	path := filepath.Join(root, name)
	if *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v): run make monitoring", name, err)
	}
}

func alertsPage() string {
	var page strings.Builder
	page.WriteString(`# Alerts, and where each is shown to fire

` + "`make monitoring`" + ` writes this page. Each name links to the alert's severity, delay and runbook.

- **Unit tests** run in ` + "`make e2e`" + `, with promtool and simulated metrics. The alert must fire on its fault, end after it, and stay
  silent on a healthy cluster and in the tests of all other alerts.
- **The soak** (` + "`make soak`" + `) injects [real faults](../judge/performance.md#faults) while Prometheus runs the rules with all their times
  divided by ` + fmt.Sprint(soak.AlertSpeed) + `. It fails if a fault in the last column doesn't cause the alert, or if any alert fires that the current
  fault doesn't explain.

| alert | unit tests | faults of the soak |
| --- | --- | --- |
`)
	for _, a := range Alerts() {
		tests := 0
		for _, f := range faults() {
			if f.alert == a.Name {
				tests++
			}
		}
		fmt.Fprintf(&page, "| [%s](../reference/alerts.md#%s) | %d | %s |\n",
			a.Name, strings.ToLower(a.Name), tests, strings.Join(soak.FaultsThatFire(a.Name), ", "))
	}
	return page.String()
}

// runbooksPage returns the runbooks, each below a quote of its alert's definition. Only the quotes are generated.
func runbooksPage(t *testing.T) string {
	old, err := os.ReadFile(filepath.Join(root, Runbooks))
	if err != nil {
		t.Fatal(err)
	}
	page := definitionQuote.ReplaceAllString(string(old), "$1")
	for _, a := range Alerts() {
		delay := "at once"
		if a.For != "" {
			delay = "after " + a.For
		}
		heading := "\n### " + a.Name + "\n\n"
		quote := fmt.Sprintf("> **%s**, fires %s: %s\n\n", a.Severity, delay, placeholder.ReplaceAllString(a.Summary, "`$$$1`"))
		page = strings.Replace(page, heading, heading+quote, 1)
	}
	return page
}

var definitionQuote = regexp.MustCompile(`(\n### .*\n\n)> .*\n\n`)

func TestEveryAlertHasARunbookAndAFault(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(root, Runbooks))
	if err != nil {
		t.Fatal(err)
	}
	page = definitionQuote.ReplaceAll(page, []byte("$1")) // a quote alone is no runbook
	var links []string
	for _, heading := range regexp.MustCompile(`(?m)^### (.*)\n\n[^#\n]`).FindAllStringSubmatch(string(page), -1) {
		links = append(links, repository+Runbooks+"#"+strings.ToLower(heading[1]))
	}
	var names []string
	for _, a := range Alerts() {
		if slices.Contains(names, a.Name) {
			t.Errorf("two alerts have the name %s", a.Name)
		}
		names = append(names, a.Name)
		if !slices.Contains(links, a.Runbook()) {
			t.Errorf("%s has no section for %s", Runbooks, a.Name)
		}
		links = slices.DeleteFunc(links, func(l string) bool { return l == a.Runbook() })
		if !slices.ContainsFunc(faults(), func(f fault) bool { return f.alert == a.Name }) {
			t.Errorf("faults.go has no fault for %s", a.Name)
		}
	}
	if len(links) > 0 {
		t.Errorf("no alert links to %v", links)
	}
	for _, name := range soak.AlertNames() {
		if !slices.Contains(names, name) {
			t.Errorf("the soak expects the alert %s, which doesn't exist", name)
		}
	}
}
