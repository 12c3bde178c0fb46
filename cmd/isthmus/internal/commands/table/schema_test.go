package table

import (
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
)

var someColumns = []table.Column{
	{Name: "kafka_tombstone", Type: "boolean"}, {Name: "unitprice", Type: "long", Source: "unitPrice"}, {Name: "unitprice__double", Type: "double", Source: "unitPrice"},
	{Name: "id_", Type: "string", Source: "_id"}, {Name: "after", Type: "struct<id: long>", Source: "after"},
}

func TestATypeIsChosenByFieldOrByColumn(t *testing.T) {
	for name, want := range map[string]string{
		"unitPrice": "unitPrice", "unitprice": "unitPrice", "UNITPRICE": "unitPrice", "id_": "_id", "later": "later",
		"after.id":        `"after.id" is inside column after: only a top-level field can get a type`,
		"kafka_timestamp": "column kafka_timestamp describes the record, and its type can't change",
	} {
		got, err := fieldFor(name, someColumns)
		if err != nil {
			got = fmt.Sprint(err)
		}
		if got != want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestNotesAboutColumns(t *testing.T) {
	got := columnNotes(&client.Table{Columns: someColumns, Settings: table.Settings{Columns: []table.Column{{Source: "_ID"}, {Source: "after"}}}})
	if want := []string{
		`field "unitPrice" has the column unitprice, and from changes of its type also unitprice__double (docs/use/tables.md#when-a-fields-type-changes)`,
		`a type is chosen for the field "_ID", and not for the field "_id" of the records`,
	}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestNoteAboutAFieldWithoutAColumn(t *testing.T) {
	x := client.Table{Columns: someColumns, Settings: table.Settings{Columns: []table.Column{{Source: "unitPrice"}, {Source: "untiPrice"}}}}
	x.Rows = 1
	want := `the field "untiPrice" has no column so far: check its spelling. The next commit adds one, unless the table already has 500 columns`
	if got := waitingNotes(&x); !slices.Equal(got, []string{want}) {
		t.Errorf("%q", got)
	}
}
