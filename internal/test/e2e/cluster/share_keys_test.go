//go:build e2e

package cluster

import (
	"regexp"
	"strings"
	"testing"
)

// TestKeysOfNewShares: the key of the share orders is its own, and the bucket has none. Only mirrors of its topics get that key. Agents
// store with their share's key, so a mirror catches up only if they may assume its new role, and that role may use the key.
func TestKeysOfNewShares(t *testing.T) {
	t.Parallel()
	const key = "arn:aws:kms:us-east-1:222222222222:key/1234abcd"
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,analytics")
	d = d.playing("shop")
	bucket := regexp.MustCompile(`s3://\S+`).FindString(d.runs("share describe default"))
	d.runs("share create orders --kms-key " + key + " --bucket " + bucket)
	d.types("one\n", "produce paid --create", 0)

	d.runs("mirror create --from paid --share copies --yes")
	d.runs("share describe copies", "isthmus-playground-copies-shop-jobs")
	d.runs("mirror describe paid-copies --wait 1m", "caught up")
	d.runs("topic create billed --share orders")
	d.runs("mirror create --from billed --share bills --group shop --jobs-group shop --yes")
	d.runs("share create typed --bucket "+bucket, "share typed has no KMS key")
	d.runs("share create keyed --kms-key " + key + " --bucket " + bucket)
	file := "shares:\n- {name: filed, bucket: '" + bucket + "'}\n- {name: keyed, bucket: '" + bucket + "'}\n"
	d.types(file, "apply --yes -f -", 0, "share filed has no KMS key")
	for share, want := range map[string]bool{"bills": true, "copies": false, "typed": false, "filed": false, "keyed": false} {
		if said := d.runs("share describe " + share); strings.Contains(said, key) != want {
			t.Errorf("share %s:\n%s", share, said)
		}
	}
	d.runs("share role default --group shop --access fetch --yes", "share default has no KMS key")
}

// TestFirstRoleOfAShareIsMadeInTheBucketsAccount: only another share names that account, and the credentials are of a different one.
func TestFirstRoleOfAShareIsMadeInTheBucketsAccount(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,analytics")
	d = d.playing("shop")
	for _, share := range []string{"first --account 555555555555", "second"} { // the shop's grants for all shares need roles there too
		d.types("", "share create "+share+" --bucket s3://elsewhere?region=us-east-1", 1, "created share", "belongs in account 555555555555")
	}
	d.types("", "invite create analytics --account analytics --share second --yes", 1, "belongs in account 555555555555")
}
