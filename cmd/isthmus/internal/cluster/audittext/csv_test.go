package audittext

import (
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

func TestAuditCellsStayText(t *testing.T) {
	got := Cells(client.AuditEvent{
		Number: 7, Time: time.Unix(0, 0).UTC(), Kind: "login", Identity: "ana@acme.example", Group: "-g", Agent: " =1+1", Topic: "@t;=1", Detail: "\t+1\n",
	})
	want := []string{"7", "1970-01-01T00:00:00Z", "login", "ana@acme.example", "", "'-g", "' =1+1", "", "", "'@t;'=1", "0", "0", `\t+1\n`}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
