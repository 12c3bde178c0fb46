package sharingtext

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Opens says what the approval of a request really opens. shareTopics is 0 if it is not known.
func Opens(a client.Ask, shareTopics int32) []string {
	all := "every topic of " + a.Share
	if shareTopics > 1 {
		all = fmt.Sprintf("all %d topics of %s", shareTopics, a.Share)
	}
	switch {
	case a.Access == controlpb.RoleFetch && a.Topic != "" && !a.Prefix:
		return []string{fmt.Sprintf("Its agents could read %s with all its records.", a.Topic)}
	case a.Access == controlpb.RoleFetch && a.Prefix:
		return []string{fmt.Sprintf("Its agents could read %s, also unlisted and future ones.", words.Topics(a.Share, a.Topic, a.Prefix))}
	case a.Access == controlpb.RoleFetch:
		return []string{fmt.Sprintf("Its agents could read %s, also unlisted and future ones.", all)}
	case a.Access == controlpb.AccessTable && a.Topic != "" && !a.Prefix:
		return []string{fmt.Sprintf("Its query engines could read the table of %s with all its rows, and nothing else.", a.Topic)}
	case a.Access == controlpb.AccessTable:
		return []string{fmt.Sprintf("Its query engines could read the tables of %s, also unlisted and future ones, and nothing else.", words.Topics(a.Share, a.Topic, a.Prefix))}
	case a.Access == controlpb.RoleProduce:
		return []string{fmt.Sprintf("Its agents could store objects in the bucket of %s, which the bucket's owner pays for. They could not read that share.", a.Share)}
	case a.Access == controlpb.RoleJobs:
		return []string{fmt.Sprintf("Its agents could read, rewrite and delete the objects of %s.", all)}
	}
	return nil
}

// Summary says what a request asks for or has got, and what that opens.
func Summary(r client.Request) []string {
	what, until := words.Verb(r.Access)+" "+words.Topics(r.Share, r.Topic, r.Prefix), ""
	if !r.Ends.IsZero() {
		until = " until " + words.LastDay(r.Ends)
	}
	if r.Renews != "" {
		until += ", as a renewal of grant " + r.Renews
	}
	first := fmt.Sprintf("%s asked to %s%s.", r.Group, what, until)
	switch {
	case r.State == access.RequestAsked:
		first = fmt.Sprintf("%s asks to %s%s.", r.Group, what, until)
	case r.State != access.RequestApproved || r.Stage == access.StageEnded:
		return []string{first}
	default:
		first = fmt.Sprintf("%s may %s%s.", r.Group, what, until)
	}
	lines := append([]string{first}, Opens(r.Ask, r.ShareTopics)...)
	d := r.Details
	if d == nil || r.State != access.RequestAsked {
		return lines
	}
	if d.Share.Name == "" {
		lines = append(lines, fmt.Sprintf("There is no share %s yet. An admin creates it first: isthmus share create %s --bucket URL", r.Share, r.Share))
	}
	if d.CreatesTopic {
		lines = append(lines, fmt.Sprintf("The approval creates the topic %s with %s.", r.Topic, words.Plural(int64(max(r.Partitions, 1)), "partition")))
	}
	if r.Access == controlpb.RoleProduce && r.Renews == "" && len(d.OtherWriters) > 0 {
		lines = append(lines, fmt.Sprintf("%s has other writers: %s. A share of its own keeps a partner's records, costs and readers apart.", r.Share, strings.Join(d.OtherWriters, ", ")))
	}
	return lines
}

// ForOwner is Summary, with who asks and why.
func ForOwner(r client.Request) []string {
	lines := append(Summary(r), DirectAccess(r)...)
	var who []string
	if r.Details != nil {
		for _, b := range r.Details.Bindings {
			who = append(who, b.Match.ARN+b.Match.Subject+b.Match.URI)
		}
	}
	if more := len(who) - maxNamed; more > 0 {
		who = append(who[:maxNamed], fmt.Sprintf("%d more", more))
	}
	if len(who) > 0 {
		lines = append(lines, "Its agents log in as "+strings.Join(who, ", ")+".")
	}
	return append(lines, strings.TrimSuffix(fmt.Sprintf("Asked by %s on %s: %s", r.AskedBy, words.ShortDay(r.AskedAt), r.Reason), ": "))
}

// Progress shows the stages of an approved or waiting request, with the present one in brackets.
func Progress(r client.Request) string {
	last := access.StageReading
	if r.Access == controlpb.RoleProduce {
		last = access.StageWriting
	}
	stages := []string{access.RequestAsked, access.RequestApproved, access.StageBucketReady, last}
	at := slices.Index(stages, r.Stage)
	if at < 0 {
		return r.Stage
	}
	stages[at] = "[" + r.Stage + "]"
	return strings.Join(stages, " > ")
}

// DirectAccess says, for a request for tables, what deleting its grant won't do by itself.
func DirectAccess(r client.Request) []string {
	if r.Access == controlpb.AccessTable && r.Details != nil {
		if text := words.DirectAccess(r.Details.Share.Bucket, r.Group); text != "" {
			return []string{text}
		}
	}
	return nil
}
