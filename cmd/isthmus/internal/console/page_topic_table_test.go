package console

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	iceberg "github.com/isthmusdata/isthmus/internal/table"
)

// Table answers for every topic. The listings decide which have one.
func (w *world) Table(_ context.Context, topic string) (client.Table, bool, error) {
	return client.Table{
		Topic: topic, Namespace: "orders", Name: "paid", Location: hostile, Pointer: "metadata/1.json", Settings: iceberg.Settings{Format: "json", Freshness: 5 * time.Minute},
		Committed: today.Add(-2 * time.Hour), Rows: 12345, Errors: 7, Waiting: 3, Behind: time.Hour, Fault: w.text, HasWorker: true,
	}, true, nil
}

func TestATopicShowsItsTableAndItsReaders(t *testing.T) {
	s := newSite(t)
	_, body := s.get("admin", pathTo("topic", topicName(0)))
	_, section, _ := strings.Cut(body, `id="table"`)
	for _, want := range []string{"orders.paid", "failing", "12,345", "Rows with errors<dd>7", "3 records", `id="queriers"`, groupName(199), "not through the catalog"} {
		if !strings.Contains(section, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if found := foreign.FindString(body); found != "" {
		t.Errorf("the page contains %s", found)
	}
	if _, body := s.get("admin", pathTo("topic", topicName(1))); strings.Contains(body, `id="table"`) || strings.Contains(body, "its table") {
		t.Error("a topic without a table shows one")
	}
}

func TestFormsOfferAccessToTables(t *testing.T) {
	s := newSite(t)
	for _, form := range []string{"/do/invite", "/do/grant", "/do/ask"} {
		_, body := s.get("admin", link(form, "group", groupName(1), "share", shareName(0), "access", "table"))
		if !strings.Contains(body, "--access table") {
			t.Errorf("%s doesn't ask for tables", form)
		}
	}
}
