package files

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/commands/access"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

const terraformsEntries = `
shares:
- {name: orders, bucket: "mem://orders", roles: [{group: bi, role: fetch}]}
groups: [{name: bi, roles: [fetch]}]
grants: [{name: read, group: bi, share: orders, access: fetch}]
bindings:
- {name: ops, match: {uri: "spiffe://lab/ops"}, grant: {admin: true}}
- {name: bi-agents, match: {uri: "spiffe://lab/bi"}, grant: {group: bi, roles: [fetch]}}
`

func issuedOn(day int, entries string) string {
	return fmt.Sprintf("issued: 2020-01-%02dT00:00:00Z\n%s", day, entries)
}

// deployed is a cluster whose control node gets an access file.
type deployed struct {
	*cluster
	bucket string
}

func newDeployed(t *testing.T) *deployed {
	d := &deployed{cluster: &cluster{T: t, dir: t.TempDir(), ca: testca.MustSign(t, nil, testca.Authority("lab"))}, bucket: t.TempDir()}
	t.Cleanup(d.stop)
	return d
}

func (d *deployed) stop() {
	if d.control != nil {
		d.must(d.control.Stop(context.Background()))
	}
}

// deploy restarts the node with the hash of one text, while the bucket has another. It waits until the node's verdict has the given words.
func (d *deployed) deploy(hashed, stored, verdict string) {
	d.Helper()
	d.stop()
	object := filepath.Join(d.bucket, "main", "meta", "access.yaml")
	d.must(os.MkdirAll(filepath.Dir(object), 0o700))
	d.must(os.WriteFile(object, []byte(stored), 0o600))
	authority, _ := d.ca.MustWrite(d.T, d.dir, "ca")
	var err error
	d.control, err = local.Start(d.Context(), local.Options{
		Dir: d.dir, Bucket: "file://" + d.bucket, Log: slog.New(slog.DiscardHandler),
		Control: func(config *node.Config, deps *node.Deps) {
			config.Cluster, config.Tick, config.Admission.ClientCAs = "main", 10*time.Millisecond, []string{"lab=" + authority}
			config.Access, deps.ParseAccess = fmt.Sprintf("sha256:%X", sha256.Sum256([]byte(hashed))), clusterfile.ParseAccess
		},
	})
	d.must(err)
	eventually.Succeeds(d.T, "the node decides on its file", func() error {
		err := d.control.Control().(interface{ AccessFileReady() error }).AccessFileReady()
		if (err == nil) != (verdict == "") || (err != nil && !strings.Contains(err.Error(), verdict)) {
			return fmt.Errorf("its verdict is %v, want %q", fmt.Sprint(err), verdict)
		}
		return nil
	})
	d.cluster = d.as("ops")
}

// operate runs a command of the family access. Its output and error must have the text.
func (c *cluster) operate(line, text string) {
	c.Helper()
	if _, all, _ := c.execute(line, access.Commands()...); !strings.Contains(all, text) {
		c.Fatalf("%s: want %q in:\n%s", line, text, all)
	}
}

func (c *cluster) warnings() (all string) {
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		status, err := o.Client.Status(ctx)
		all = strings.Join(status.Warnings, "\n")
		return err
	})
	return all
}

func (c *cluster) warns(text string) {
	c.Helper()
	eventually.True(c.T, "status says "+text, func() bool { return strings.Contains(c.warnings(), text) })
}

func TestTerraformAndFilesNeverUndoEachOther(t *testing.T) {
	t.Parallel()
	d, first, second := newDeployed(t), issuedOn(1, terraformsEntries), issuedOn(2, terraformsEntries)
	d.deploy(first, first, "")
	d.operate("group alter bi --bytes-out 10MiB", "altered")
	d.operate("grant alter read --topic paid", "change the input groups")
	exported := d.file("all.yaml", d.says("export", "bytes_out", "# Terraform owns these:", "#   - {name: read"))
	d.says("apply --adopt -f "+exported, "!made")
	d.says("apply --adopt -f "+d.file("theirs.yaml", first), "!made")
	d.says("apply --prune --delete-records -f "+d.file("theirs.yaml", "{}"), "!made")

	d.operate("grant delete read", "deleted")
	before := d.says("export")
	d.deploy(second, second, "")
	d.says("apply --prune -f "+exported, "!made")
	d.exits(1, "apply -f "+d.file("theirs.yaml", first), "isthmus grant restore read", "nothing was changed")
	if after := d.says("export"); after != before {
		t.Errorf("the export was\n%s\nand is\n%s", before, after)
	}
	d.warns("isthmus grant restore read")
	d.operate("grant restore read", "restored grant read")
	if said := d.warnings(); strings.Contains(said, "Terraform") {
		t.Errorf("status still says %s", said)
	}
}

func TestANodeServesWithoutItsAccessFile(t *testing.T) {
	t.Parallel()
	d, old := newDeployed(t), issuedOn(1, terraformsEntries)
	newer := issuedOn(2, strings.Replace(terraformsEntries, "name: read", "name: renamed", 1))
	d.deploy(old, newer, "another hash") // whoever may write to the bucket can't become the first operator
	d.deploy(newer, newer, "")
	d.deploy(old, newer, "") // a rollback
	d.warns("another hash")
	d.deploy(old, old, "older access file") // or Terraform would report success
	d.warns("older access file")
	for fault, text := range map[string]string{
		"in the future":        "issued: 2999-01-01T00:00:00Z" + terraformsEntries,
		"no share \"nowhere\"": issuedOn(3, strings.Replace(terraformsEntries, "share: orders", "share: nowhere", 1)),
	} {
		d.deploy(text, text, fault)
		d.warns(fault)
	}
	d.says("export", "name: renamed", "!name: read")
}

func TestARefusedEntryIsAppliedOnceItFits(t *testing.T) {
	t.Parallel()
	d, first := newDeployed(t), issuedOn(1, terraformsEntries)
	d.deploy(first, first, "")
	d.operate("binding create mine --uri spiffe://lab/mine --group mine --roles fetch --id-prefixes ads-", "created")
	second := issuedOn(2, terraformsEntries+`- {name: ads-agents, match: {uri: "spiffe://lab/ads"}, grant: {group: ads, roles: [fetch]}}`)
	d.deploy(second, second, "")
	d.warns("overlaps")
	d.operate("binding delete mine", "deleted")
	eventually.True(t, "the binding is created", func() bool { return strings.Contains(d.says("export"), "ads-agents") })
}

func TestApplyKeepsWhatTerraformDoesNotKnow(t *testing.T) {
	t.Parallel()
	c := startCluster(t, func(config *node.Config, _ *node.Deps) { // invitations need a way to verify AWS accounts, but nobody logs in
		config.Admission.STSRegions, config.Admission.STSEndpoint = []string{"eu-west-1"}, "https://127.0.0.1:1"
	})
	file := c.file("bindings.yaml", terraformsEntries)
	c.says("apply -f "+file, "+ create")
	c = c.as("ops")
	c.operate("group alter bi --bytes-out 10MiB --zones a", "altered")
	c.operate("grant alter read --until 30d", "altered")
	c.byHand(func(ctx context.Context, o *cli.Operator) error {
		_, err := o.Client.InviteAccount(ctx, client.InviteRequest{
			Grant: client.AccessGrant{Name: "trial", Group: "lab", Share: "orders", Access: "fetch"}, Account: client.Account{Cloud: "aws", ID: "333333333333"},
			Hash: make([]byte, sha256.Size), BucketRole: client.ShareRole{Group: "lab", Role: "fetch", ARN: "arn:aws:iam::111111111111:role/lab"},
		})
		return err
	})
	before := c.says("export --partners=false", "bytes_out", "zones", "until", "role/lab")
	c.says("apply --prune -f "+file, "nothing to change")
	if after := c.says("export --partners=false"); after != before {
		t.Errorf("the export was\n%s\nand is\n%s", before, after)
	}
	reset := strings.NewReplacer("name: bi,", "name: bi, quota: {}, zones: [],", "access: fetch", "access: fetch, until: never").Replace(terraformsEntries)
	c.says("apply -f "+c.file("reset.yaml", reset), "made 2 changes")
	c.says("export", "!bytes_out", "!zones", "!until: \"")
}
