package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// ACLs and quotas match names exactly. One that is stored with a list or a pattern for a name matches nobody, so it denies and limits
// nothing. The commands refuse such names unless --literal is given.

var (
	// subjectStart begins the subject of a certificate, in which commas are normal.
	subjectStart = regexp.MustCompile(`^[A-Za-z0-9.]+=`)
	// clientOption begins an option in a client id.
	clientOption = regexp.MustCompile(`,[^,=]+=`)
	// foreignSubject finds what openssl and keytool print, but no subject has as the name of a user: spaces around separators, other
	// keywords, and escaped bytes.
	foreignSubject = regexp.MustCompile(`^/?[A-Za-z]+ = |^/[A-Za-z]+=|^[A-Za-z0-9.]+=.*([^\\], +[A-Za-z]+ ?=|\\[C-F][0-9A-F]\\[89AB][0-9A-F])|` +
		`(^|[^\\],)(?i:emailAddress|serialNumber)=`)
)

// checkOneName returns an error if the value of a flag looks like a list or a pattern. hint says which patterns the flag has.
func checkOneName(flag, name, hint string) error {
	return refuseName(flag, name, listOrPattern(name, hint))
}

// checkUserName is checkOneName for --user, which may be the subject of a certificate.
func checkUserName(name string) error {
	const hint = "only * alone is a wildcard"
	switch {
	case foreignSubject.MatchString(name):
		return refuseName("user", name, "no certificate has a name in this form: isthmus user subject prints the right one")
	case subjectStart.MatchString(name): // CN=*.example.com is the name of a certificate
		return refuseName("user", name, listOrPattern(strings.NewReplacer(",", "", "=*.", "").Replace(name), hint))
	}
	return checkOneName("user", name, hint)
}

func listOrPattern(name, hint string) string {
	switch {
	case strings.Contains(name, ","):
		return "this is one name, not a list: give each name by itself"
	case strings.Contains(name, acl.Wildcard) && name != acl.Wildcard:
		return hint
	}
	return ""
}

func refuseName(flag, name, why string) error {
	if why == "" {
		return nil
	}
	return usage.Error{Err: fmt.Errorf("--%s %q: %s (--literal takes it as it is)", flag, name, why)}
}

// checkNames refuses the names of new ACLs that look like lists or patterns.
func (s *aclSelection) checkNames() error {
	for _, principal := range s.principals {
		if err := checkUserName(cli.UserOf(principal)); err != nil {
			return err
		}
	}
	for _, r := range s.resources {
		if err := checkOneName(r.Type.String(), r.Name, "only a trailing * is a wildcard"); err != nil {
			return err
		}
	}
	return nil
}

// checkQuotaNames does the same for new quotas. Any quota can be removed. A client id may have options, as in app,zone=eu-1a.
func checkQuotaNames(changes []quota.Change) error {
	for _, c := range changes {
		id := c.Entity.Client.Text
		why := listOrPattern(clientOption.ReplaceAllString(id, ""), "only * alone is a wildcard")
		if err := cmp.Or(checkUserName(c.Entity.User.Text), refuseName("client-id", id, why)); err != nil && c.Rate > 0 {
			return err
		}
	}
	return nil
}

// flagsFor returns the flags with which acl create makes an ACL for a literal name.
func flagsFor(a acl.ACL) string {
	s := aclSelection{principals: []string{a.Principal}, resources: []namedResource{{a.Resource, a.Pattern}}}
	if flags := a.Flags(); s.checkNames() != nil && !strings.HasSuffix(flags, " --literal") {
		return flags + " --literal"
	}
	return a.Flags()
}

// noteOddUsers prints a note for each user with such a name that stored ACLs deny something. Kafka's tools and earlier versions accept them.
func noteOddUsers(o *cli.Operator, group string, acls []acl.ACL) {
	noted := ""
	for _, a := range acls { // sorted by principal
		if name := cli.UserOf(a.Principal); a.Permission == acl.Deny && name != noted && checkUserName(name) != nil {
			o.Note("in group %s, the ACLs for %q deny only a user with exactly this name", group, name)
			noted = name
		}
	}
}

// noteResources prints a note for each topic that doesn't exist, and for each id that no agent of the group may use.
func noteResources(ctx context.Context, o *cli.Operator, s *aclSelection) error {
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	var prefixes, topics []string
	anyID := false
	for _, b := range w.Bindings {
		if b.Group == s.group {
			prefixes, anyID = append(prefixes, b.IDPrefixes...), anyID || b.Admin || slices.Contains(b.IDPrefixes, "*")
		}
	}
	for _, r := range s.resources {
		fits := func(prefix string) bool {
			return strings.HasPrefix(r.Name, prefix) || (r.pattern == acl.Prefixed && strings.HasPrefix(prefix, r.Name))
		}
		switch isID := r.Type == acl.ConsumerGroup || r.Type == acl.TransactionalID; {
		case r.Name == acl.Wildcard:
		case r.Type == acl.Topic && r.pattern == acl.Literal:
			topics = append(topics, r.Name)
		case isID && !anyID && len(prefixes) > 0 && !slices.ContainsFunc(prefixes, fits):
			o.Note("%s is not of group %s: names there begin with %s", r.Resource, s.group, strings.Join(tidyNames(prefixes), " or "))
		}
	}
	o.NoteUnknown(ctx, "topic", topics...)
	return nil
}

// noteUnknownUsers prints a note for each principal under which no client of a group can log in.
func noteUnknownUsers(ctx context.Context, o *cli.Operator, group string, principals []string) error {
	users, err := o.Client.Users(ctx, group)
	if errors.Is(err, client.ErrDenied) || len(users.Rules) > 0 { // a rule may give any name
		return nil
	} else if err != nil {
		return err
	}
	for _, note := range unknownUsers(users, principals) {
		o.Note("%s", note)
	}
	return nil
}

// unknownUsers never suggests the wildcard for a typo, because that would deny everybody.
func unknownUsers(users client.Users, principals []string) (notes []string) {
	known := []string{cli.UserOf(acl.Anonymous)}
	for _, u := range users.Users {
		known = append(known, u.Name)
	}
	for _, principal := range principals {
		name := cli.UserOf(principal)
		issues := func(i client.TokenIssuer) bool { return i.SharedNames || strings.HasPrefix(name, i.Name+":") }
		if name != acl.Wildcard && !slices.Contains(known, name) && !slices.ContainsFunc(users.Issuers, issues) {
			notes = append(notes, cli.SeesAll.Missing("user", name, known))
		}
	}
	return notes
}
