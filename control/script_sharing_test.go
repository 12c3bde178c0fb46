package control

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// Commands of scripts for sharing. Each is by an admin, unless it has own=(…), member=(…), view or agents=GROUP. In texts, _ is a space.
//
//	describe  SHARE | topic=NAME  [owner=] [about=] [contact=] [listed=true]
//	search    [WORD …] [kind=] [share=] [group=] [after=] [limit=]
//	ask       group= share= [access=fetch] [topic=] [prefix] [partitions=] [until=+1h] [reason=] | renews=GRANT
//	approve   NUMBER [until=] [ready]     refuse NUMBER reason=     withdraw NUMBER
//	requests  [waiting] [before=] [limit=]
//	use       GROUP TOPIC [kind=fetch]    an audit event about records
//	proof     GROUP SHARE [role=fetch] [failed] [detail=]
//	remind                                prints the reminders
//	notify                                prints the notices that are due, and records them as sent
//	decide    SHARE [keep=(…)] [end=(…)] [shorten=GRANT until=] [finish]
//	review    [share=] [number=] [finished]
//	keep      GROUP TOPIC/P=OFFSET of=AGENT-GROUP   commits an offset
//	kept      GROUP                       prints for which topics a consumer group has offsets
func (w *script) sharingSteps() map[string]func(*args) string {
	return map[string]func(*args) string{
		"describe": w.describeListing, "search": w.searchListings, "ask": w.askAccess, "approve": w.approveAccess, "refuse": w.closeAccess,
		"withdraw": w.closeAccess, "requests": w.showRequests, "use": w.useTopic, "proof": w.reportProof, "remind": w.showReminders,
		"notify": w.sendNotices, "decide": w.decideGrants, "review": w.showReviews, "keep": w.keepOffset, "kept": w.showKept,
	}
}

func (w *script) viewer(a *args) *access.Viewer {
	v := &access.Viewer{Rights: access.Rights{Name: "ann", View: a.is("view"), Own: a.list("own"), Member: a.list("member")}, Agents: a.text("agents", ""), Now: w.now}
	if v.Admin = !v.Any() && v.Agents == ""; v.Admin {
		v.Name = "root"
	}
	return v
}

func (a *args) prose(key string) string { return strings.ReplaceAll(a.text(key, ""), "_", " ") }

// inDays shows a time as days from now.
func (w *script) inDays(at int64) string {
	if at == 0 {
		return "none"
	}
	return fmt.Sprintf("%+.4gd", float64(at-w.now)/float64(oneDay))
}

// changeSharing makes a change as the server does.
func (w *script) changeSharing(a *args, c *controlpb.ChangeSharingRequest) string {
	v := w.viewer(a)
	if d := w.s.AllowSharing(v, c); d.Code == kafka.ClusterAuthorizationFailed {
		return "needs " + d.Reason + "\n"
	} else if !d.Allowed {
		return answerText(Result{Code: d.Code, Reason: d.Reason})
	}
	w.nextID++
	id := append([]byte{w.nextID, 9}, make([]byte, idBytes-2)...)
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: &controlpb.SharingCommand{Change: c, Identity: v.Name, TopicId: id}}})
	if r.Number != 0 {
		return fmt.Sprintf("number %d\n", r.Number)
	}
	return answerText(r)
}

func (w *script) describeListing(a *args) string {
	c := &controlpb.SetListing{Topic: a.text("topic", "")}
	if c.GetTopic() == "" {
		c.Share = a.words[0]
	}
	for key, field := range map[string]**string{"owner": &c.Owner, "about": &c.Description, "contact": &c.Contact} {
		if a.text(key, "") != "" {
			*field = new(a.prose(key))
		}
	}
	if listed := a.text("listed", ""); listed != "" {
		c.Listed = new(listed == "true")
	}
	return w.changeSharing(a, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_SetListing{SetListing: c}})
}

func (w *script) searchListings(a *args) string {
	page := w.s.Find(w.viewer(a), &controlpb.FindRequest{
		Words: strings.Join(a.words, " "), Kind: a.text("kind", ""), Share: a.text("share", ""), Group: a.text("group", ""), After: a.text("after", ""), Limit: int32(a.num("limit", 0)),
	}, func(int) {})
	var b strings.Builder
	for _, e := range page.GetEntries() {
		l := e.GetListing()
		fmt.Fprintf(&b, "%s/%s of %d: owner %q, %q, listed %t, readers %v, writers %v, request %d\n",
			e.GetShare(), e.GetTopic(), e.GetShareTopics(), l.GetOwner(), l.GetDescription(), l.GetListed(), e.GetReaders(), e.GetWriters(), e.GetRequest())
	}
	return b.String() + fmt.Sprintf("total %d, next %q\n", page.GetTotal(), page.GetNext())
}

func (w *script) askAccess(a *args) string {
	return w.changeSharing(a, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Ask{Ask: &controlpb.Ask{
		Group: a.text("group", ""), Share: a.text("share", ""), Access: a.text("access", controlpb.RoleFetch), Topic: a.text("topic", ""), Prefix: a.is("prefix"),
		Partitions: int32(a.num("partitions", 0)), Until: w.when(a, "until", ""), Reason: a.prose("reason"), Contact: a.text("contact", ""), Renews: a.text("renews", ""),
	}}})
}

func (w *script) approveAccess(a *args) string {
	c := &controlpb.Approve{Number: uint64(a.number(a.words[0])), Until: w.when(a, "until", ""), BucketReady: a.is("ready")}
	return w.changeSharing(a, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Approve{Approve: c}})
}

func (w *script) closeAccess(a *args) string {
	c := &controlpb.CloseRequest{Number: uint64(a.number(a.words[0])), Answer: a.prose("reason")}
	if a.d.Cmd == "refuse" {
		return w.changeSharing(a, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Refuse{Refuse: c}})
	}
	return w.changeSharing(a, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Withdraw{Withdraw: c}})
}

func (w *script) showRequests(a *args) string {
	q := &controlpb.ListRequestsRequest{Waiting: a.is("waiting"), Before: uint64(a.num("before", 0)), Limit: int32(a.num("limit", 0))}
	page := w.s.ListRequests(w.viewer(a), q, func(int) {})
	var b strings.Builder
	for _, p := range page.GetRequests() {
		r, ask := p.GetRequest(), p.GetRequest().GetAsk()
		text := fmt.Sprintf("%d %s: %s %s %s/%s of %d, ends %s, grant %q", r.GetNumber(), p.GetStage(), ask.GetGroup(), ask.GetAccess(), ask.GetShare(), ask.GetTopic(),
			p.GetShareTopics(), w.inDays(p.GetEnds()), r.GetGrant())
		fmt.Fprintln(&b, withText(withText(text, r.GetAnswer()), p.GetMissing()))
	}
	return b.String() + fmt.Sprintf("more %t\n", page.GetMore())
}

func (w *script) useTopic(a *args) string {
	t, _ := w.s.TopicByName(a.words[1])
	e := &controlpb.AuditEvent{Kind: a.text("kind", controlpb.RoleFetch), Group: a.words[0], Share: t.Share, Topic: t.Name, Records: 1}
	return answerText(w.apply(&controlpb.Command{Op: &controlpb.Command_Audit{Audit: &controlpb.AuditCommand{Events: []*controlpb.AuditEvent{e}}}}))
}

func (w *script) reportProof(a *args) string {
	p := &controlpb.Proof{Group: a.words[0], Share: a.words[1], Role: a.text("role", controlpb.RoleFetch), Ok: !a.is("failed"), Detail: a.prose("detail"), By: "forged", At: 1}
	return w.changeSharing(a, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Proof{Proof: p}})
}

func (w *script) showReminders(a *args) string {
	r := w.s.Reminders(w.viewer(a), func(int) {})
	var b strings.Builder
	for _, e := range r.GetEnds() {
		fmt.Fprintf(&b, "%s ends %s, within %d days, renewal %d\n", e.GetGrant().GetName(), w.inDays(e.GetGrant().GetUntil()), e.GetDays(), e.GetRenewal())
	}
	for _, d := range r.GetReviews() {
		fmt.Fprintf(&b, "review of %s due %s\n", d.GetShare(), w.inDays(d.GetDue()))
	}
	return b.String() + fmt.Sprintf("%d ends, %d requests wait\n", r.GetTotalEnds(), r.GetWaitingRequests())
}

func (w *script) sendNotices(*args) string {
	var b strings.Builder
	for _, n := range w.s.Notices(w.now, func(int) {}) {
		sent := &controlpb.NoticeSent{Grant: n.GetGrant().GetName(), Until: n.GetGrant().GetUntil(), Days: n.GetDays()}
		r := w.apply(&controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: &controlpb.SharingCommand{NoticeSent: sent}}})
		fmt.Fprintf(&b, "%s, %d days, to %q and %q: %s", sent.GetGrant(), sent.GetDays(), n.OwnerContact, n.GroupContact, answerText(r))
	}
	return b.String() + "end\n"
}

func (w *script) decideGrants(a *args) string {
	c := &controlpb.Decide{Share: a.words[0], Finish: a.is("finish")}
	for _, action := range []string{access.ReviewKeep, access.ReviewShorten, access.ReviewEnd} {
		for _, name := range a.list(action) {
			d := &controlpb.ReviewDecision{Grant: name, Action: action, Note: a.prose("note")}
			if action == access.ReviewShorten {
				d.Until = w.when(a, "until", "")
			}
			c.Decisions = append(c.Decisions, d)
		}
	}
	return w.changeSharing(a, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Decide{Decide: c}})
}

func (w *script) showReviews(a *args) string {
	q := &controlpb.ReviewsRequest{Share: a.text("share", ""), Number: uint64(a.num("number", 0)), Finished: a.is("finished")}
	var b strings.Builder
	for _, r := range w.s.Reviews(w.viewer(a), q, func(int) {}).GetReviews() {
		fmt.Fprintf(&b, "review %d of %s by %q, previous %s, due %s\n", r.GetNumber(), r.GetShare(), r.GetBy(), w.inDays(r.GetPrevious()), w.inDays(r.GetDue()))
		for _, l := range r.GetLines() {
			record, p, d := l.GetRecord(), l.GetProof(), l.GetRecord().GetDecision()
			fmt.Fprintf(&b, "  %s ends %s (%t) as %v with %q, approved by %q %q, used %s", l.GetGrant().GetName(), w.inDays(l.GetGrant().GetUntil()), l.GetEnded(),
				l.GetIdentities(), l.GetBucketRole(), record.GetApprovedBy(), record.GetOrigin(), w.inDays(record.GetLastUsed()))
			if p != nil {
				fmt.Fprintf(&b, ", proof %t by %s %s", p.GetOk(), p.GetBy(), w.inDays(p.GetAt()))
			}
			if d != nil {
				fmt.Fprintf(&b, ", %s by %s %q", d.GetAction(), d.GetBy(), d.GetNote())
			}
			b.WriteString("\n")
		}
		for _, c := range r.GetChanges() {
			fmt.Fprintf(&b, "  %s %s: %s\n", c.GetKind(), c.GetGrant(), c.GetDetail())
		}
	}
	return b.String() + "end\n"
}

func (w *script) keepOffset(a *args) string {
	c := &controlpb.CommitOffsetsCommand{}
	for _, x := range a.d.CmdArgs {
		if strings.Contains(x.Key, "/") {
			p := w.place(a, x.Key)
			c.Offsets = append(c.Offsets, &controlpb.GroupOffset{Group: a.words[0], TopicId: p.Topic[:], Partition: p.Index, Offset: a.number(x.Vals[0]), AgentGroup: a.text("of", "")})
		}
	}
	return fmt.Sprintln(w.apply(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: c}}).Codes)
}

func (w *script) showKept(a *args) string {
	var names []string
	if g, ok := w.s.groups.byName.Get(a.words[0]); ok {
		for t := range w.s.Topics() {
			for _, key := range g.offsets.Keys() {
				if key[:idBytes] == string(t.ID[:]) {
					names = append(names, t.Name)
				}
			}
		}
	}
	return fmt.Sprintln(names)
}

func withText(text, more string) string {
	if more == "" {
		return text
	}
	return text + ": " + more
}
