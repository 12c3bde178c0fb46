//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func TestAFilterIsNotUndoneByADetour(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	const void = "acme can bypass the filter of mirror orders-for-acme"
	for name, grant := range map[string]string{
		"instead.yaml": "{name: acme-fetch-for-acme, group: acme, access: read, topic: orders}",
		"offer.yaml":   "{name: offer, group: lab, access: jobs, share: default}",
	} {
		if err := os.WriteFile(filepath.Join(shop.dir, name), []byte("grants:\n- "+grant+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	shop.types("", "diff -f instead.yaml", 3, void)
	shop.runs("grant create --group lab --access read --topic orders-for-acme")
	shop.runs("binding create owner --arn arn:aws:iam::333333333333:user/admin --own default")
	eventually.Succeeds(t, "acme's person is an owner", func() error {
		return acme.check(docpage.Command{Text: "isthmus whoami", Comment: "prints: own default"})
	})
	acme.types("", "diff -f offer.yaml", 3, "once the group accepts it", "lab can bypass the filter")

	shop.runs("grant create second --group acme --access read --share for-acme --topic second --yes")
	shop.runs("mirror create second --from orders --share for-acme --keep id --wait 0")
	counted := docpage.Command{Text: "isthmus mirror alter second --keep id,email --yes 2>&1 | grep -c '" + void + "' | grep -x 1"}
	if err := shop.check(counted); err != nil {
		t.Errorf("a wider mirror must warn once: %v", err)
	}
	shop.runs("mirror delete second")
	shop.runs("topic undelete second", void)
	shop.runs("mirror delete second")

	shop.runs("grant alter acme-fetch-for-acme --until 1s")
	eventually.Succeeds(t, "the grant ends at the control plane", func() error {
		return shop.check(docpage.Command{Text: "isthmus why orders --group acme", Comment: "refused: Its grant for the filtered copy orders-for-acme"})
	})
	shop.onTerminal("no\n", "isthmus invite create acme --account acme --topic orders", 1, void, "nothing was changed")
}
