package policy

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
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
	for _, t := range MergeTables(tables) {
		all = append(all, l.readTables(t)...)
	}
	all = append(all, l.useKey("", "kms:Decrypt")...)
	for i := range all {
		all[i].Sid = "" // session policies must be small
	}
	return fits(document(all...), "session policy", LimitSession)
}

var topicName = lazyregexp.New(`^[A-Za-z0-9._-]{1,249}$`)

// CheckTables reports scopes that no grant can have. The error is a Faults.
func CheckTables(tables []iam.TableScope) error {
	var c checks
	c.that(len(tables) > 0, "topic", "is missing: name the tables that the role may read")
	for _, t := range tables {
		valid := topicName.MatchString(t.Topic) && (t.Prefix || (t.Topic != "." && t.Topic != ".."))
		c.that(t.Topic == "" || valid, "topic", "%q: write one like orders, or paid-* for all that begin with paid-", t.Topic)
	}
	return c.err()
}

func (l Layout) checkTables(tables []iam.TableScope) error {
	if err := l.check(iam.Table); err != nil {
		return err
	}
	return CheckTables(tables)
}

// MergeTables returns the scopes in a fixed order. Of those with the same tables, it keeps the one that ends last.
func MergeTables(tables []iam.TableScope) []iam.TableScope {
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

// TablePermission returns the policy of the role table. It allows reading and listing the files of some tables, each until its end, and only
// while the role has the tag for them. So the role needs the tags of TableTags, and taking one away ends that access.
func TablePermission(l Layout, tables []iam.TableScope) (Document, error) {
	l = l.whole()
	if err := l.checkTables(tables); err != nil {
		return Document{}, err
	}
	d, err := fits(document(l.atBoth(func(l Layout) []Statement { return l.readTagged(tables) })...), "permission policy", LimitPermission)
	if err != nil {
		return d, fmt.Errorf("%w: grant a prefix of topics, or the whole share, instead of many topics", err)
	}
	return d, nil
}

func (l Layout) readTagged(tables []iam.TableScope) (all []Statement) {
	for _, t := range MergeTables(tables) {
		key, value := tableTag(t)
		for _, s := range l.readTables(t) {
			if s.Condition == nil {
				s.Condition = Conditions{}
			}
			s.Sid += strings.TrimPrefix(key, scopeTag)
			s.Condition["StringEquals"] = map[string]Strings{"aws:PrincipalTag/" + key: {value}}
			all = append(all, s)
		}
	}
	return append(all, l.useKey("DecryptOnly", "kms:Decrypt")...)
}

// The keys of a table role's tags.
const (
	shareTag = "isthmus:tables" // its value is CLUSTER/SHARE. It lets the share's role jobs remove the other tags
	scopeTag = "isthmus:table:" // followed by a digest of some tables, which the value names
)

// TableTags returns the tags that the role table needs for TablePermission to allow anything.
func TableTags(l Layout, tables []iam.TableScope) map[string]string {
	tags := map[string]string{shareTag: l.Cluster + "/" + l.Share}
	for _, t := range tables {
		key, value := tableTag(t)
		tags[key] = value
	}
	return tags
}

// tableTag returns the tag for some tables. Keys ignore letter case and are shorter than the names of topics, so they have a digest. The
// longest value has the 256 characters that AWS allows.
func tableTag(t iam.TableScope) (key, value string) {
	switch {
	case t.Topic == "":
		value = "all"
	case t.Prefix:
		value = "prefix:" + t.Topic
	default:
		value = "topic:" + t.Topic
	}
	sum := sha256.Sum256([]byte(value))
	return scopeTag + hex.EncodeToString(sum[:8]), value
}

// UngrantedTags returns the keys of those tags of a table role that let it read more than the granted tables, sorted. It fails for a role
// that is not one of the share's, whose tags say nothing about its access.
func UngrantedTags(l Layout, tags map[string]string, granted []iam.TableScope) (keys []string, err error) {
	if want := l.Cluster + "/" + l.Share; tags[shareTag] != want {
		return nil, fmt.Errorf("it lacks the tag %s=%s", shareTag, want)
	}
	for key, value := range tags {
		var t iam.TableScope // an unknown value counts as all tables
		if kind, name, ok := strings.Cut(value, ":"); ok && (kind == "topic" || kind == "prefix") {
			t = iam.TableScope{Topic: name, Prefix: kind == "prefix"}
		}
		if strings.HasPrefix(key, scopeTag) && !slices.ContainsFunc(granted, func(g iam.TableScope) bool { return g.Covers(t) }) {
			keys = append(keys, key)
		}
	}
	return sorted(keys), nil
}

// untagTableRoles lets the role jobs end the access of the share's table roles. It can't give any, and can't touch other roles or tags.
// Table roles that people have made may have any name, so only the tag selects them.
func (l Layout) untagTableRoles(account string) Statement {
	s := allow("EndTableAccess", Strings{"arn:" + l.Partition + ":iam::" + account + ":role/*"}, "iam:ListRoleTags", "iam:UntagRole")
	s.Condition = Conditions{
		"StringEquals":            {"iam:ResourceTag/" + shareTag: {l.Cluster + "/" + l.Share}},
		"ForAllValues:StringLike": {"aws:TagKeys": {scopeTag + "*"}},
	}
	return s
}

// UntagSession returns the session policy with which the role jobs ends the access of table roles. Session has no room for that.
func UntagSession(l Layout) (Document, error) {
	l = l.whole()
	if err := l.check(iam.Jobs); err != nil {
		return Document{}, err
	}
	return fits(document(l.untagTableRoles("*")), "session policy", LimitSession)
}

// TableTrustSpec describes who may assume the role table.
type TableTrustSpec struct {
	// TrustSpec has the readers. Its Principals may also be users, as Snowflake's are, and whole accounts: arn:aws:iam::ACCOUNT:root.
	TrustSpec
	Catalogs []string // ARNs of the roles with which isthmus catalog runs

	// ForConsole lets Principals assume the role without the external id, which AWS's console can't send. They must be roles or users, because
	// an account may run a service that acts for others. Catalogs still need it.
	ForConsole bool
}

var readerARN = lazyregexp.New(`^arn:aws(?:-[a-z]+)*:iam::[0-9]{12}:(?:root|(?:role|user)/[\w+=,.@/-]{1,576})$`)

// TableTrust returns the trust policy of the role table. Engines choose the names of their sessions, so it accepts any. It never allows
// session tags: they could stand in for the role's own tags, on which its access depends.
func TableTrust(s TableTrustSpec) (Document, error) {
	s.Mode = cmp.Or(s.Mode, ByCondition)
	s.wholeFederated()
	var c checks
	c.that(!s.AllowSessionTags && !s.AllowPodTags, "allow-session-tags", "is not for the role table, whose tags decide what it may read: at EKS Pod Identity, disable session tags")
	for _, p := range s.Principals {
		c.name(readerARN, "principal", p, "arn:aws:iam::333333333333:root for an account, or the ARN of a role or a user")
		c.that(!s.ForConsole || strings.Contains(p, "/"), "principal", "%q: without an external id, name roles or users instead of a whole account", p)
	}
	for _, arn := range s.Catalogs {
		c.name(roleARN, "catalog-role", arn, "arn:aws:iam::111111111111:role/isthmus-catalog")
	}
	rest := s.TrustSpec // with a principal that its check accepts
	if rest.Principals = nil; len(s.Principals)+len(s.Catalogs) > 0 {
		rest.Principals = []string{"arn:aws:iam::000000000000:role/reader"}
	}
	var faults Faults
	errors.As(rest.check(), &faults)
	if c.faults = append(c.faults, faults...); c.err() != nil {
		return Document{}, c.err()
	}
	all := s.federatedStatements()
	add := func(sid string, mode Mode, principals []string) {
		if len(principals) == 0 {
			return
		}
		of := s.TrustSpec
		of.Mode, of.Principals = mode, principals
		of.WithoutExternalID = s.WithoutExternalID || (s.ForConsole && sid == "Readers")
		statement := of.roleStatements()[0]
		statement.Sid = sid
		all = append(all, statement)
	}
	isAccount := func(arn string) bool { return strings.HasSuffix(arn, ":root") && !strings.Contains(arn, "/") }
	add("ReaderAccounts", ByARN, slices.DeleteFunc(slices.Clone(s.Principals), func(arn string) bool { return !isAccount(arn) }))
	add("Readers", s.Mode, slices.DeleteFunc(slices.Clone(s.Principals), isAccount))
	add("Catalog", s.Mode, s.Catalogs)
	for i := range all {
		if delete(all[i].Condition, "StringLike"); len(all[i].Condition) == 0 { // the session's name
			all[i].Condition = nil
		}
	}
	return fitsTrust(all)
}
