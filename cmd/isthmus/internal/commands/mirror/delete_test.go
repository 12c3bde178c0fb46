package mirror

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
)

func TestAWatchStaysUntilItsSchemasHaveArrived(t *testing.T) {
	all := []mirrortext.Mirror{{Topic: "copy", MissingSchemas: []string{"7"}}, {Topic: "views", FailedOver: true}}
	if err := checkSchemasArrived(all); err != nil {
		t.Errorf("no topic that has failed over lacks a schema, but: %v", err)
	}
	err := checkSchemasArrived(append(all, mirrortext.Mirror{Topic: "orders", FailedOver: true, MissingSchemas: []string{"12"}}))
	if err == nil || !strings.Contains(err.Error(), "records in orders need schemas that haven't arrived: 12.") {
		t.Errorf("got %v", err)
	}
}
