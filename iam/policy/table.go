package policy

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/iam"
)

// TablesKey returns the key of an object below the tables of the share.
func (l Layout) TablesKey(below string) string { return l.Key("tables/" + l.Share + "/" + below) }

func (l Layout) tablesARN(below string) string { return l.BucketARN() + "/" + l.TablesKey(below) }

// TableSession returns a session policy that limits the role table to some tables, each until its end. It fails if they don't fit the
// 2,048 bytes of such a policy. One table always does.
func TableSession(l Layout, tables []iam.TableScope) (Document, error) {
	l = l.whole()
	if err := l.checkTables(tables); err != nil {
		return Document{}, err
	}
	var all []Statement
	for _, t := range mergedScopes(tables) {
		all = append(all, l.readTables(t)...)
	}
	all = append(all, l.useKey("", "kms:Decrypt")...)
	for i := range all {
		all[i].Sid = "" // session policies must be small
	}
	return fits(document(all...), "session policy", LimitSession)
}

var topicName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,249}$`)

// CheckTables reports scopes that no grant can have. The error is a Faults.
func CheckTables(tables []iam.TableScope) error {
	var c checks
	c.that(len(tables) > 0, "topic", "is missing: name the tables that the role may read")
	for _, t := range tables {
		valid := topicName.MatchString(t.Topic) && (t.Prefix || t.Topic != "." && t.Topic != "..")
		c.that(t.Topic == "" || valid, "topic", "%q: write one like orders, or paid-* for all that begin with paid-", t.Topic)
	}
	return c.err()
}

func (l Layout) checkTables(tables []iam.TableScope) error {
	if err := l.check(iam.Fetch); err != nil { // which needs the same fields
		return err
	}
	return CheckTables(tables)
}

// mergedScopes returns the scopes in a fixed order. Of those with the same tables, it keeps the one that ends last.
func mergedScopes(tables []iam.TableScope) []iam.TableScope {
	endless := func(t iam.TableScope) int {
		if t.Until.IsZero() {
			return 1
		}
		return 0
	}
	all := slices.SortedFunc(slices.Values(tables), func(a, b iam.TableScope) int {
		return cmp.Or(cmp.Compare(a.Below(), b.Below()), cmp.Compare(endless(b), endless(a)), b.Until.Compare(a.Until))
	})
	return slices.CompactFunc(all, func(a, b iam.TableScope) bool { return a.Below() == b.Below() })
}

// readTables allows reading and listing the files of some tables until their end.
func (l Layout) readTables(t iam.TableScope) []Statement {
	read := allow("ReadTables", Strings{l.tablesARN(t.Below() + "*")}, "s3:GetObject")
	list := l.listOnly([]string{"s3:ListBucket"}, l.TablesKey(t.Below()+"*"))
	if !t.Until.IsZero() {
		until := map[string]Strings{"aws:CurrentTime": {t.Until.UTC().Format(time.RFC3339)}}
		read.Condition, list.Condition["DateLessThan"] = Conditions{"DateLessThan": until}, until
	}
	return []Statement{read, list}
}
