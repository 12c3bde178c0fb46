package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Some commands accept names of things that do not exist yet, such as a grant for a group without agents. If such a name looks like a
// typo, they print a note on standard error.

func (o *operator) note(format string, args ...any) {
	fmt.Fprintf(o.err, "note: "+format+"\n", args...)
}

// sight says whether the lists that the caller gets are complete.
type sight bool

const (
	seesAll  sight = true
	seesSome sight = false
)

// sight asks the control plane. An older one hides nothing. After another error it returns seesSome, whose words are true for everybody.
func (o *operator) sight(ctx context.Context) sight {
	if o.sees == nil {
		rights, err := o.client.Rights(ctx)
		o.sees = new(sight(rights.SeesAll() || rights.Open || errors.Is(err, client.ErrOlder)))
	}
	return *o.sees
}

// limit follows the statement that something does not exist.
func (s sight) limit() string {
	if s == seesAll {
		return ""
	}
	return " that you may see"
}

// missing reports that something does not exist, and suggests a similar name. Who sees only some groups gets none for a group: the name may be
// right, and the similar one another account's.
func (s sight) missing(what, name string, known []string) string {
	text := fmt.Sprintf("no %s %s%s", what, name, s.limit())
	if near := s.nearest(what, name, known); near != "" {
		text += fmt.Sprintf("; did you mean %s?", printable.Line(near))
	}
	return text
}

func (s sight) nearest(what, name string, known []string) string {
	if s == seesSome && what == "group" {
		return ""
	}
	return units.Nearest(name, known)
}

// noteMissing prints a note if a name is not known.
func (o *operator) noteMissing(ctx context.Context, what, name string, known []string) {
	if name != "" && !slices.Contains(known, name) {
		o.note("%s", o.sight(ctx).missing(what, name, known))
	}
}

// noteNear prints a note if a name is new and similar to a known one.
func (o *operator) noteNear(ctx context.Context, what, name string, known []string) {
	if name != "" && !slices.Contains(known, name) && units.Nearest(name, known) != "" {
		o.noteMissing(ctx, what, name, known)
	}
}

// groups returns all groups that a share, group, grant, binding or running agent names.
func (o *operator) groups(ctx context.Context, w client.AccessConfig) ([]string, error) {
	status, err := o.client.Status(ctx)
	if err != nil {
		return nil, err
	}
	all := groupsOf(w)
	for _, a := range status.Agents {
		all = append(all, a.Group)
	}
	return all, nil
}

func groupsOf(w client.AccessConfig) (all []string) {
	for _, g := range w.Groups {
		all = append(all, g.Name)
	}
	for _, b := range w.Bindings {
		all = append(all, b.Group)
	}
	for _, g := range w.Grants {
		all = append(all, g.Group)
	}
	for _, b := range w.Bindings {
		all = append(all, b.Member...)
	}
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			all = append(all, r.Group)
		}
	}
	return slices.DeleteFunc(all, func(name string) bool { return name == "" })
}

// mostNotes limits the notes of one command: a file may name thousands of things.
const mostNotes = 20

// noteAll prints the first few of many notes. It builds the text of only those, because searching for a similar name is slow.
func (o *operator) noteAll(notes []func() string) {
	for _, text := range notes[:min(len(notes), mostNotes)] {
		o.note("%s", text())
	}
	if more := len(notes) - mostNotes; more > 0 {
		o.note("and %d more like these", more)
	}
}

// noteGrants prints a note for each group that only these grants name, and for each topic and consumer group of theirs that does not
// exist yet.
func (o *operator) noteGrants(ctx context.Context, w client.AccessConfig, grants ...client.AccessGrant) error {
	if len(grants) == 0 {
		return nil
	}
	these := map[string]bool{}
	for _, g := range grants {
		these[g.Name] = true
	}
	w.Grants = slices.DeleteFunc(slices.Clone(w.Grants), func(have client.AccessGrant) bool { return these[have.Name] })
	groups, err := o.groups(ctx, w)
	if err != nil {
		return err
	}
	var topics, consumers []string
	if slices.ContainsFunc(grants, func(g client.AccessGrant) bool { return g.Topic != "" }) {
		if topics, err = o.topicNames(ctx); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(grants, func(g client.AccessGrant) bool { return g.ConsumerGroup != "" }) {
		if consumers, err = o.consumerGroups(ctx); err != nil {
			return err
		}
	}
	o.noteAll(o.sight(ctx).grantNotes(grants, groups, topics, consumers))
	return nil
}

func (s sight) grantNotes(grants []client.AccessGrant, groups, topics, consumers []string) (notes []func() string) {
	slices.Sort(groups)
	slices.Sort(topics)
	slices.Sort(consumers)
	said := map[string]bool{}
	add := func(about string, text func() string) {
		if !said[about] {
			said[about] = true
			notes = append(notes, text)
		}
	}
	check := func(what, name string, prefix bool, names []string) {
		at, known := slices.BinarySearch(names, name)
		switch {
		case name == "" || known:
		case !prefix:
			add(what+" "+name, func() string { return s.missing(what, name, names) })
		case at == len(names) || !strings.HasPrefix(names[at], name):
			add(what+" "+name+"*", func() string { return "no " + what + s.limit() + " begins with " + name + " yet" })
		}
	}
	for _, g := range grants {
		// A group that only reads tables has no agents or bindings, so its grant may be the first to name it.
		if g.Access != accessTable || units.Nearest(g.Group, groups) != "" {
			check("group", g.Group, false, groups)
		}
		check("topic", g.Topic, g.Prefix, topics)
		consumer, prefix := strings.CutSuffix(g.ConsumerGroup, "*")
		check("consumer group", consumer, prefix, consumers)
	}
	return notes
}

// topicFault adds the name of a similar topic to the error for an unknown one.
func (o *operator) topicFault(ctx context.Context, name string, err error) error {
	if !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return err
	}
	names, more := o.topicNames(ctx)
	if more != nil {
		return errors.Join(err, more)
	}
	return fmt.Errorf("%s (isthmus topic list shows all topics): %w", o.sight(ctx).missing("topic", name, names), codeName{kerr.UnknownTopicOrPartition})
}

func (o *operator) topicNames(ctx context.Context) ([]string, error) {
	found, err := o.client.Topics(ctx, topic.Query{All: true})
	if err != nil {
		return nil, err
	}
	names := make([]string, len(found))
	for i, f := range found {
		names[i] = f.Topic.Name
	}
	return names, nil
}

// noteLogins prints a note for each binding through which nobody can log in.
func (o *operator) noteLogins(w client.AccessConfig, bindings ...client.Binding) {
	var notes []func() string
	for _, b := range bindings {
		if why := whyNoLogin(w, b.Match); why != "" {
			notes = append(notes, func() string { return "nobody can log in through binding " + b.Name + ": " + why })
		}
	}
	o.noteAll(notes)
}

// whyNoLogin returns why nobody can log in with the identity of a binding, or "".
func whyNoLogin(w client.AccessConfig, m client.Match) string {
	if len(w.Logins) == 0 {
		return "" // an older control plane does not list its login methods
	}
	at := slices.IndexFunc(w.Logins, func(l client.Login) bool { return l.Method == m.Method })
	if at < 0 {
		option := map[string]string{
			methodSSO: "--console", methodSigV4: "--sts-regions", methodOIDC: "--oidc-issuer", methodGoogle: "--oidc-issuer " + identity.GoogleIssuer,
			methodAzure: "--oidc-issuer https://sts.windows.net/" + m.Issuer + "/ --oidc-audience AUDIENCE",
		}[m.Method]
		return fmt.Sprintf("the control plane does not accept logins by %s (isthmus control %s)", m.Method, option)
	}
	of := w.Logins[at].Of
	switch {
	case m.Method == methodSSO && !slices.Contains(of, m.Issuer):
		return fmt.Sprintf("people sign on at %s, not at %s (isthmus control --console-issuer)", strings.Join(of, ", "), m.Issuer)
	case m.Method == methodOIDC && !slices.Contains(of, m.Issuer):
		return fmt.Sprintf("the control plane does not accept tokens of %s (isthmus control --oidc-issuer)", m.Issuer)
	case m.Method == methodAzure && !slices.ContainsFunc(of, func(issuer string) bool { return identity.AzureTenant(issuer) == m.Issuer }):
		return fmt.Sprintf("the control plane does not accept tokens of the tenant %s (isthmus control --oidc-issuer https://sts.windows.net/%s/)", m.Issuer, m.Issuer)
	case m.Method == methodMTLS && !slices.ContainsFunc(of, func(domain string) bool { return inDomain(m.URI, domain) }):
		return fmt.Sprintf("the control plane accepts only certificates of %s (isthmus control --client-ca)", strings.Join(of, ", "))
	}
	return ""
}

// inDomain reports whether a URI, which may end with *, can match certificates of a trust domain.
func inDomain(uri, domain string) bool {
	all := "spiffe://" + domain + "/"
	begin, open := strings.CutSuffix(uri, "*")
	return strings.HasPrefix(uri, all) || open && strings.HasPrefix(all, begin)
}
