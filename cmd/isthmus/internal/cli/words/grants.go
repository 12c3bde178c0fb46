package words

import (
	"cmp"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// verbs says what each access allows: in a sentence, and where there is little room.
var verbs = map[string]struct{ long, short string }{
	"fetch":   {"read", "read"},
	"produce": {"write to", "write to"},
	"jobs":    {"maintain", "maintain"},
	"table":   {"query the tables of", "query"},
	"offsets": {"commit offsets of", "commit offsets in"},
}

// Verb says what an access allows. The result of Topics can follow it.
func Verb(access string) string { return cmp.Or(verbs[access].long, verbs["offsets"].long) }

// ShortVerb is Verb for the console. It returns an unknown access as it is.
func ShortVerb(access string) string { return cmp.Or(verbs[access].short, access) }

// Topics names the topics of a grant or a request in a sentence.
func Topics(share, topic string, prefix bool) string {
	switch {
	case share == controlpb.AllShares:
		return "all shares"
	case topic == "":
		return "all topics of " + share
	case prefix:
		return "the topics " + topic + "* of " + share
	}
	return "the topic " + topic + " of " + share
}

// Pattern names the topics of a grant or a request in a table: "orders", "orders*" or "all".
func Pattern(topic string, prefix bool) string {
	switch {
	case topic == "":
		return "all"
	case prefix:
		return topic + "*"
	}
	return topic
}

// DirectAccess says what deleting a group's grant for tables does to engines that use its role at this bucket without the catalog. It
// returns "" for a bucket that has no roles.
func DirectAccess(bucket, group string) string {
	switch scheme, _, _ := strings.Cut(bucket, "://"); scheme {
	case "s3":
		return "Engines that use the role of " + group + " without the catalog stop when the grant is deleted with credentials of the bucket's account, " +
			"or else if an agent with the role jobs reaches IAM (isthmus status warns if none does)."
	case "gs", "azblob":
		return "Engines that use the role of " + group + " without the catalog read until the role's expiry, if it has one. " +
			"Deleting the grant says how to stop them."
	}
	return ""
}
