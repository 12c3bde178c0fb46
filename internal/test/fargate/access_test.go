package fargate

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// parseAccess stands in for the reader of YAML, which only the command line may import.
func parseAccess(text []byte, _ string) (*controlpb.AccessFile, error) {
	file := &controlpb.AccessFile{}
	return file, prototext.Unmarshal(text, file)
}

// deployAccess starts a node with an access file, and returns the file's hash.
func (w *world) deployAccess(id, text string) (hash string, stop func()) {
	w.t.Helper()
	w.PutObject("bucket", "streams/main/meta/access.yaml", []byte(text))
	c := w.diskless(id)
	c.PublishPin = false // as with the default inputs of the Terraform module
	c.Access = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text)))
	_, stop = w.deploy(c)
	return c.Access, stop
}

// reported returns what Terraform reads from the pin's metadata.
func (w *world) reported() (hash, refusals string) {
	header := func(name string) string {
		value, _ := w.pinHeader.Load(name)
		text, _ := value.(string)
		return text
	}
	decoded, err := base64.StdEncoding.DecodeString(header("X-Amz-Meta-Refused"))
	check(w.t, err)
	return header("X-Amz-Meta-Access"), string(decoded)
}

// TestLeaderReportsWhatItHasRefused: the second file drops the last operator, which only the leader can notice.
func TestLeaderReportsWhatItHasRefused(t *testing.T) {
	const operator = `bindings {name: "ops" admin: true match {method: "mtls" uri: "spiffe://lab/ops"}}`
	w := newWorld(t)
	first, stopOld := w.deployAccess("a", "issued: 1 "+operator)
	if hash, refusals := w.reported(); hash != first || refusals != "" {
		t.Fatalf("the leader has started, and reports %q, %q", hash, refusals)
	}

	second, stop := w.deployAccess("b", "issued: 2")
	stopOld()
	eventually.True(t, "the new leader reports the refusal", func() bool {
		hash, refusals := w.reported()
		return hash == second && strings.Contains(refusals, `binding "ops" is the last one with admin`)
	})
	stop()

	_, stop = w.deployAccess("c", "issued: 2") // a refusal keeps no node from starting
	stop()

	third, _ := w.deployAccess("d", "issued: 3 "+operator)
	eventually.True(t, "the refusal ends with the third file", func() bool {
		hash, refusals := w.reported()
		return hash == third && refusals == ""
	})
}
