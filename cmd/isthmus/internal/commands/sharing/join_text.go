package sharing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

func (j *joining) say(format string, args ...any) {
	for i, a := range args {
		args[i] = printable.Line(fmt.Sprint(a)) // the other account chose much of it, and must not be able to add lines
	}
	fmt.Fprint(j.to, j.o.Fit(fmt.Sprintf(format, args...)))
}

// step reports a detail for --verbose.
func (j *joining) step(what, result string) {
	if j.o.Verbose {
		j.say("  %-10s %s\n", what, result)
	}
}

var (
	plainContact = lazyregexp.New(`^[\w.@+#-]{1,60}$`)
	awsIdentity  = lazyregexp.New(`^arn:[\w-]+:(?:iam|sts)::([0-9]{12}):`)
)

// inviter names who invites. Anybody can choose a share's contact, so one that could pass for the verified identity gets quotes.
func (j *joining) inviter() string {
	verified, contact := j.offer.Invitation.InvitedBy, j.offer.Contact
	if found := awsIdentity.FindStringSubmatch(verified); found != nil && !j.o.Verbose {
		verified = "AWS " + found[1]
	}
	switch {
	case contact == "":
		return verified
	case plainContact.MatchString(contact):
		return contact + " (" + verified + ")"
	}
	return fmt.Sprintf("%.60q (%s)", contact, verified)
}

// topicsOf names the topics of a grant as clients do.
func topicsOf(g client.AccessGrant) string {
	if g.Topic == "" {
		return "all topics of " + g.Share
	}
	return words.Pattern(g.Topic, g.Prefix)
}

func mayDo(g client.AccessGrant) string { return words.ShortVerb(g.Access) + " " + topicsOf(g) }

func (j *joining) sayOffer() {
	g := j.offer.Terms[0]
	if len(j.offer.Terms) == 1 {
		j.say("%s invites you to %s %s.\n", j.inviter(), mayDo(g), partners.Until(g.Until))
	} else {
		j.say("%s invites you to\n", j.inviter())
		for _, x := range j.offer.Terms {
			j.say("  %s %s\n", mayDo(x), partners.Until(x.Until))
		}
	}
	for _, x := range j.offer.Terms {
		if x.Create {
			j.say("Topics that your clients create will be in %s, whose owners decide who reads them.\n", x.Share)
		}
	}
	j.step("cluster", j.offer.Cluster)
	j.step("share", g.Share)
	j.step("group", g.Group)
}

func (j *joining) sayPlan(plan *cloudsetup.Plan) {
	switch {
	case plan.Empty():
		j.say("%s\n", plan.Note)
	case j.o.Verbose:
		j.say("In %s this creates\n", plan.Where)
		for _, line := range plan.Creates {
			j.say("  %s\n", line)
		}
	default:
		j.say("This creates %s.\n", plan.Summary)
	}
}

// sayJoined says how the join has ended. also is a further clause, or "".
func (j *joining) sayJoined(also string) {
	var clauses []string
	if j.admitted {
		j.step("bucket", j.report.Bucket)
		clauses = append(clauses, "the bucket lets you in")
	}
	if also != "" {
		clauses = append(clauses, also)
	}
	rest := strings.Join(clauses, ", and ")
	if rest != "" {
		rest = " " + strings.ToUpper(rest[:1]) + rest[1:] + "."
	}
	j.say("✓ Joined as %s.%s\n", j.report.Grant.Group, rest)
	if !j.admitted {
		j.sayBucket()
	}
	j.say("\n")
}

// sayBucket says what the check of the bucket showed instead of access.
func (j *joining) sayBucket() {
	found := j.report.Bucket
	if strings.HasPrefix(found, "not ") {
		found = "is " + found
	}
	j.say("! The bucket %s\n", found)
	switch stage := j.report.Stage; {
	case stage != client.StageRefused && stage != client.StageNeedsRole:
	case j.ownerUnaware:
		j.say("  Ask the owner to run: %s\n  Then run the same command again.\n", reach.RolesCommand(j.report.Grant.Group))
	default:
		j.say("  The owner sees this too, with the command that helps. Then run the same command again.\n")
	}
}

func (j *joining) saySetting(name, value string) { j.say("  %-17s   %s\n", name, value) }

// sayClient lists what a Kafka client needs.
func (j *joining) sayClient(ctx context.Context, servers string, accepted client.Accepted) {
	j.saySetting("bootstrap.servers", servers)
	known, err := j.readAsMember(ctx)
	if err != nil {
		defer j.o.Note("cannot tell which fields you get: %v", err)
	}
	accesses := map[string]bool{}
	for _, g := range j.offer.Terms {
		accesses[g.Access] = true
	}
	for _, g := range j.offer.Terms {
		text := topicsOf(g)
		if m, _ := known.Mirror(g.Topic); m.Filter != nil {
			text += " (" + m.Filter.ShortFields() + ")"
		}
		switch {
		case g.Access == grants.Table:
			j.saySetting("table", text)
		case len(accesses) > 1:
			j.saySetting("topic to "+words.ShortVerb(g.Access), text)
		default:
			j.saySetting("topic", text)
		}
	}
	if prefixes := accepted.IDPrefixes; len(prefixes) > 0 && !slices.Contains(prefixes, "*") {
		setting := map[bool]string{true: "group.id", false: "transactional.id"}[accesses[grants.Fetch]]
		j.saySetting(setting, "must begin with "+strings.Join(prefixes, " or "))
	}
	for _, s := range known.Shares {
		for _, role := range s.Roles {
			if role.Group == j.report.Grant.Group && role.Role == grants.Table && accesses[grants.Table] {
				j.sayTableRole(role)
			}
		}
	}
	j.say("\n")
	if accesses[grants.Table] {
		j.sayHowToQuery()
	}
}

// readAsMember asks for what the invitation doesn't say: the fields of filtered topics, and the roles for tables.
func (j *joining) readAsMember(ctx context.Context) (*reach.Map, error) {
	ctx, cancel := context.WithTimeout(ctx, cli.Timeout)
	defer cancel()
	member, err := j.dialAs(j.person, "", "", []string{})
	if err != nil {
		return &reach.Map{}, err
	}
	facts, err := reading.Of(ctx, member, reading.Reach)
	return facts.Reach, errors.Join(err, member.Close())
}

// sayContext names the context that was saved, if one was.
func (j *joining) sayContext(previous string) {
	if j.report.Context != "" {
		j.say("Your commands now use the context %s.\n", j.report.Context)
	}
	if previous != "" && previous != j.report.Context {
		j.say("To go back: isthmus context use %s\n", shell.Quote(previous))
	}
}
