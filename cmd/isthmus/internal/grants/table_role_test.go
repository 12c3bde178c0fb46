package grants

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestANewGrantForTablesSaysWhatEndsDirectAccess(t *testing.T) {
	for _, c := range []struct{ bucket, access, want string }{
		{"s3://acme", Table, "only if an agent with the role jobs reaches IAM"},
		{"gs://acme", Table, "deleting the grant won't stop engines"},
		{"azblob://acme?account=a", Table, "isthmus iam revoke --group lake --role table\n"},
		{"file:///data", Table, ""},
		{"gs://acme", Fetch, ""},
	} {
		var notes strings.Builder
		g := client.AccessGrant{Group: "lake", Share: "orders", Access: c.access}
		NoteDirectAccess(&cli.Operator{Err: &notes}, []client.Share{{Name: "orders", Bucket: c.bucket}}, g, g)
		if got := notes.String(); !strings.Contains(got, c.want) || strings.Count(got, "\n") != min(len(c.want), 1) {
			t.Errorf("%s at %s: %q, want %q once", c.access, c.bucket, got, c.want)
		}
	}
}
