package clusterfile

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

var update = flag.Bool("update", false, "write the JSON Schema")

func TestReferenceOfTheSchema(t *testing.T) {
	const path = "../../../../../docs/reference/isthmus.schema.json"
	want, err := cli.IndentedJSON(Schema())
	if err == nil && *update {
		err = os.WriteFile(path, []byte(want+"\n"), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	if have, err := os.ReadFile(path); err != nil || string(have) != want+"\n" {
		t.Errorf("%s is out of date: run make reference (%v)", path, err)
	}
	if strings.Contains(want, `"description": ""`) {
		t.Error("a field has no tag doc")
	}
}
