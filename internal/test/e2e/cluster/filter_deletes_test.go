//go:build e2e

package cluster

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// writesRows produces records such as a=acme, which gives the key a to a tenant, and -a, its tombstone.
func (d *desk) writesRows(topic, rows string) {
	d.t.Helper()
	var lines strings.Builder
	for word := range strings.FieldsSeq(rows) {
		key, tenant, isPut := strings.Cut(word, "=")
		value := "null"
		if isPut {
			value = `"{\"id\":1,\"tenant\":\"` + tenant + `\"}"`
		}
		lines.WriteString(`{"key":"` + strings.TrimPrefix(key, "-") + `","value":` + value + "}\n")
	}
	d.types(lines.String(), "produce "+topic+" --format json", 0)
}

// awaitsKeys waits until a topic has records with some keys, of which tombstones have a - in front.
func (d *desk) awaitsKeys(topic, want string) {
	d.t.Helper()
	eventually.True(d.t, topic+" has "+want, func() bool {
		p := d.begin(nil, "", "consume", topic, "-o", "json")
		p.wait()
		var got []string
		for line := range strings.Lines(p.stdout.String()) {
			var r struct {
				Key   string
				Value *string
			}
			if err := json.Unmarshal([]byte(line), &r); err != nil {
				d.t.Fatal(err)
			}
			got = append(got, map[bool]string{true: "-"}[r.Value == nil]+r.Key)
		}
		return strings.Join(got, " ") == want
	})
}

// pastesFix waits for a problem of a mirror, and runs the command at its end.
func (d *desk) pastesFix(mirror, problem, more string) {
	d.t.Helper()
	d.awaitsWords("mirror describe "+mirror, problem)
	d.types("", "status", 1, "the filter of mirror "+mirror+" has a problem")
	fix := regexp.MustCompile(regexp.QuoteMeta(problem) + `[^"]*: (isthmus [^"]*)"`).FindStringSubmatch(d.runs("mirror describe " + mirror + " -o json"))
	d.followsMirrors("    " + fix[1] + more + "\n")
}

func TestAPartnerGetsItsOwnDeletesAndNoOthers(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	shop, acme := d.playing("shop"), d.playing("acme")
	var grants []struct{ Name, Share, Access string }
	if err := json.Unmarshal([]byte(shop.runs("grant list --group shop -o json")), &grants); err != nil {
		t.Fatal(err)
	}
	shop.runs("grant create own --group shop --access read --share default")
	for _, g := range grants {
		if g.Share == "*" && (g.Access == "fetch" || g.Access == "table") { // in a playground, the group that copies reads all shares
			shop.runs("grant delete " + g.Name)
		}
	}
	shop.runs("topic create users --partitions 1 --config cleanup.policy=compact")
	shop.runs("topic create orders --partitions 1")
	shop.writesRows("users", "a=acme b=acme c=acme")
	shop.writesRows("orders", "a=acme x=globex")
	acme.runs("join --yes " + invitationText.FindString(shop.runs("invite create acme --account acme --topic users,orders --where tenant=acme --keep @key,id --yes")))
	acme.awaitsKeys("users-for-acme", "a b c")
	acme.awaitsKeys("orders-for-acme", "a")

	// The agent has no keys yet, and reads them from the bucket with its role.
	shop.writesRows("users", "x=globex b=globex b=bolt -x -a -b d=acme")
	acme.awaitsKeys("users-for-acme", "a b c -b -a d")
	shop.runs("mirror describe users-for-acme -o json", `"readers":["acme"]`, `"withheld_tombstones":0`)
	shop.types("", "consume users-for-acme", 1)
	shop.runs("status")

	// A mirror of version 0.6 has no such role.
	shop.runs("share alter for-acme --remove-role shop/fetch")
	shop.writesRows("orders", "-x -a e=acme")
	acme.awaitsKeys("orders-for-acme", "a e")
	shop.pastesFix("orders-for-acme", "the bucket refuses them", "")
	shop.pastesFix("orders-for-acme", "their deletes were withheld", " --yes")
	acme.awaitsKeys("orders-for-acme", "a -a e")
	shop.runs("status")
}

func TestStatusSaysWhenReadersMayKeepDeletedRows(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	d = d.playing("shop")
	d.runs("topic create orders --partitions 1")
	d.writesRows("orders", "a=acme b=acme")
	d.runs("mirror create lost --from orders --share out --where tenant=acme --keep @key,id --wait 1m --yes")
	d.runs("mirror create keyless --from orders --share out --where tenant=acme --keep id --wait 1m --yes")
	d.runs("topic trim orders --partition 0 --to 1 --yes")
	d.writesRows("orders", "-a -b c=acme")
	d.awaitsWords("mirror describe lost", "1 delete withheld")
	d.pastesFix("keyless", "a delete needs its key", " --yes")
	d.pastesFix("lost", "whose records have left the mirror", " --yes")
	d.awaitsWords("mirror describe lost", "4 passed, 0 failed")
	d.runs("status")
}
