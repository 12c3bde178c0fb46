package console

import (
	"context"
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// shop is a cluster whose group shop maintains and copies the topics of the share shop.
type shop struct {
	world
	mirrors []*mirrorpb.Status
	invited []client.Invitation
}

type shopViewer struct {
	*viewer
	shop *shop
}

func (v shopViewer) ListMirrors(context.Context, string) (*controlpb.ListMirrorsResponse, error) {
	return &controlpb.ListMirrorsResponse{Mirrors: v.shop.mirrors}, nil
}

func (v shopViewer) Invitations(context.Context, string) ([]client.Invitation, error) {
	return v.shop.invited, nil
}

func (shopViewer) Reminders(context.Context) (client.Reminders, error) {
	return client.Reminders{}, nil
}

func newShop(t *testing.T) (*site, *shop) {
	s, w := newSite(t), &shop{}
	w.status, w.accounts = largeWorld().status, map[string]client.Account{}
	w.status.Agents = nil
	w.config.Shares = []client.Share{{Name: "shop"}}
	w.config.Grants = []client.AccessGrant{{Name: "shop-jobs", Group: "shop", Share: "shop", Access: "jobs"}, {Name: "shop-reads", Group: "shop", Share: "shop", Access: fetch}}
	for _, name := range []string{"orders", "prices", "refunds"} {
		w.activity.Topics = append(w.activity.Topics, client.Topic{Name: name, Share: "shop"})
	}
	s.people["owner"].rights.Own, s.people["member"].rights.Member = []string{"shop"}, []string{"acme"}
	for _, person := range s.people {
		person.world = &w.world
	}
	s.console.sourceOf = func(p Person) source { return shopViewer{s.people[p.Name], w} }
	return s, w
}

// give adds a grant that ends after some days, and an agent that uses it.
func (w *shop) give(group, access, share, topic string, days int) {
	g := client.AccessGrant{Name: fmt.Sprint(group, "-", len(w.config.Grants)), Group: group, Access: access, Share: share, Topic: topic, Until: today.AddDate(0, 0, days)}
	w.config.Grants = append(w.config.Grants, g)
	if _, known := w.accounts[group]; !known {
		w.accounts[group] = client.Account{Cloud: client.CloudAWS, ID: fmt.Sprintf("%012d", len(w.accounts)+1)}
		w.status.Agents = append(w.status.Agents, client.Agent{Agent: group, Group: group, Roles: []string{access}})
	}
}

func (w *shop) giveCopy(group, source string, f *mirrorpb.Filter) *mirrorpb.Status {
	m := &mirrorpb.Mirror{Source: &mirrorpb.Source{Topic: source, Share: "shop"}, State: mirrorpb.State_STATE_FOLLOWING, Settings: &mirrorpb.Settings{Group: "shop", Filter: f}}
	s := &mirrorpb.Status{Mirror: m, Topic: source + "-for-" + group, Share: "for-" + group, LagMs: new(int64(0))}
	if !slices.ContainsFunc(w.config.Shares, func(x client.Share) bool { return x.Name == s.GetShare() }) {
		w.config.Shares = append(w.config.Shares, client.Share{Name: s.GetShare()})
	}
	w.mirrors, w.activity.Topics = append(w.mirrors, s), append(w.activity.Topics, client.Topic{Name: s.GetTopic(), Share: s.GetShare()})
	w.give(group, fetch, s.GetShare(), s.GetTopic(), 90)
	return s
}

func acmesFilter() *mirrorpb.Filter {
	return &mirrorpb.Filter{Format: "json", Envelope: "debezium", Where: []string{"tenant=acme"}, Keep: []string{"id", "total"}, Hash: []string{"email"}}
}

var tags = regexp.MustCompile(`<[^>]*>`)

func wordsOf(markup string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(markup, " "))), " ")
}

// rows returns the words in each row of a page's table.
func (s *site) rows(person, address string) (all []string) {
	_, body := s.get(person, address)
	for _, row := range strings.Split(body, "<tr><td>")[1:] {
		row, _, _ = strings.Cut(row, "</tr>")
		all = append(all, wordsOf(row))
	}
	return all
}

func TestAccessHasOneRowForEachPartner(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter()).Older = mirrorpb.Older_OLDER_PRESENT
	w.give("ads", produce, "shop", "prices", 30)
	w.give("ads", fetch, "shop", "refunds", 60)
	w.give("ads", fetch, "shop", "orders", -3)
	w.give("lab", fetch, "shop", "", 90)
	w.invited = []client.Invitation{{Grant: w.config.Grants[len(w.config.Grants)-1]}}
	w.status.Agents = w.status.Agents[:2]
	w.config.Revocations = []client.Revocation{{Group: "gone", At: today}, {Group: "closed", At: today}}
	w.config.Shares[0].Roles = []client.ShareRole{{Group: "gone", Role: fetch, ARN: "arn:aws:iam::111111111111:role/gone"}}
	want := []string{
		"acme AWS 000000000001 read orders as orders-for-acme tenant=acme: id, total, hashed email (debezium) (older records show more) Change the filter Remove " +
			"20 Mar 2027 caught up Add a topic Renew Revoke",
		"gone no topics Its role still opens the bucket of shop, without a grant. This closes it: isthmus share role --group gone Copy " +
			"revoked on 20 Dec 2026 Invite again",
		"ads AWS 000000000002 write prices until 19 Jan 2027 Remove read refunds until 18 Feb 2027 everything Add a filter Remove read orders expired everything Renew Remove " +
			"19 Jan 2027 the earliest expiry granted Add a topic Renew Revoke",
		"lab AWS 000000000003 read all of shop everything Remove 20 Mar 2027 has not joined yet Add a topic Renew Revoke",
		"closed no topics revoked on 20 Dec 2026 Invite again",
	}
	if got := s.rows("admin", "/access"); !slices.Equal(got, want) {
		t.Errorf("the rows are\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	for query, want := range map[string]string{"show=urgent": "acme gone", "show=revoked": "gone closed", "q=refunds": "ads", "q=0003": "lab", "sort=-partner": "lab gone closed ads acme"} {
		var got []string
		for _, row := range s.rows("admin", "/access?"+query) {
			got = append(got, strings.Fields(row)[0])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s lists %q, want %s", query, got, want)
		}
	}
	s.has("admin", "/access/partners/gone", "isthmus revoke gone --undo", "share role --group gone")
	s.has("view", "/access", "!/do/")
	s.has("owner", "/access", "partner-remove?back=%2Faccess&group=lab&share=shop", "!Revoke<", "!Change the filter") // the mirror's share isn't theirs
	s.has("member", "/access", "Ask to renew", "!/do/partner-", "!/do/revoke")
}

func TestNoGrantHidesAnotherThatGivesMore(t *testing.T) {
	s, w := newShop(t)
	w.config.Shares = append(w.config.Shares, client.Share{Name: "lake"})
	for i, share := range []string{"shop", "lake"} {
		w.give("acme", fetch, share, "eu", 30+i)
		w.config.Grants[len(w.config.Grants)-1].Prefix = true
	}
	w.give("acme", fetch, "shop", "orders", 30)
	w.give("acme", fetch, "shop", "orders", 20)
	w.config.Offers = []client.AccessGrant{{Name: "offer", Group: "acme", Access: fetch, Share: "shop", Topic: "orders", Until: today.AddDate(0, 0, 90), Waits: true}}
	want := []string{
		"orders read everything 20 Mar 2027 has not accepted yet", "eu* of lake read everything 20 Jan 2027 granted",
		"eu* of shop read everything 19 Jan 2027 granted", "orders read everything 19 Jan 2027 granted",
	}
	if got := s.rows("view", "/access/partners/acme"); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestAnOwnerLearnsOfReadersInOtherShares(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter()).Readers = []string{"acme"}
	w.giveCopy("ads", "prices", nil).Readers = []string{"shop"}
	w.config.Grants = w.config.Grants[:2] // the owner doesn't see those for the copies
	s.has("owner", "/access", "Copies in other shares", `href="/topics/orders"`, `!href="/topics/prices"`)
	s.has("admin", "/access", "!Copies in other shares")
	s.has("member", "/access", "!Copies in other shares")
}

func TestARowSaysThatAFilterIsBypassed(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter())
	w.giveCopy("ads", "orders", nil)
	s.has("admin", "/access", "!despite the filter")
	w.give("acme", fetch, "for-ads", "orders-for-ads", 90)
	s.console.readings.forget()
	s.has("admin", "/access?show=urgent", "everything, despite the filter", "!/access/partners/ads")
}

func TestFormerAddressesOfGrantsStillListGrants(t *testing.T) {
	s := newSite(t)
	for _, address := range []string{"/access/grants", "/access?show=ended", "/access?show=ending&q=group", "/access?sort=-last-used"} {
		s.has("admin", address, "Approved by", `href="/access/grants?`, `!href="/access?`)
	}
	s.has("admin", "/access?sort=until", "!Approved by", ">Gets<")
}

func TestManyPartnersAndManyTopicsMakeSmallPages(t *testing.T) {
	s, w := newShop(t)
	long := &mirrorpb.Filter{Format: "json", Where: []string{"note=" + strings.Repeat(hostile, 30)}, Keep: []string{"id"}}
	for n := range 1000 {
		w.giveCopy(groupName(n), padded("orders", 0, 200), long).Older = mirrorpb.Older_OLDER_POSSIBLE
		w.giveCopy("acme", padded("topic", n, 230), long)
	}
	w.mirrors[2*700+1].Mirror.State = mirrorpb.State_STATE_STOPPED
	for address, want := range map[string][]string{
		"/access":                           {"1 to 50 of 1,001", "999 more topics", "topic-00700", "gets no more", "(older records may show more)"},
		"/access?page=21":                   {groupName(999)},
		"/access?q=topic-00999":             {"995 more topics"},
		"/access/partners/acme":             {"1 to 50 of 1,000", "topic-00700"},
		"/access/partners/acme?q=00999":     {"topic-00999"},
		"/access/partners/acme?sort=-topic": {"topic-00999"},
		"/do/revoke?group=acme":             {"988 more topics"},
	} {
		s.has("admin", address, want...)
		if _, body := s.get("admin", address); len(body) >= 100_000 || foreign.MatchString(body) {
			t.Errorf("%s has %d bytes, or a name became markup", address, len(body))
		}
	}
}

const narrowing = `acme (AWS 444444444444), until 2 Apr 2027:

  - orders    tenant=acme: id, total,
              email
  + orders    tenant=acme: id, total
    isthmus   everything

! This deletes the 2 copied records so far, which show more. acme-etl has yet to
  read up to 1.
! This removes that access:
    isthmus revoke acme --topic <b>
This creates the topic orders-for-acme, and 3 IAM roles in
222222222222.
✓ Done.
`

func TestAPlanLosesItsLayoutButNoWord(t *testing.T) {
	want := []planLine{
		{"text", "", "acme (AWS 444444444444), until 2 Apr 2027:"},
		{"removed", "orders", "tenant=acme: id, total, email"},
		{"added", "orders", "tenant=acme: id, total"},
		{"kept", "isthmus", "everything"},
		{"warning", "", "This deletes the 2 copied records so far, which show more. acme-etl has yet to read up to 1."},
		{"warning", "", "This removes that access:"},
		{"command", "", "isthmus revoke acme --topic <b>"},
		{"text", "", "This creates the topic orders-for-acme, and 3 IAM roles in 222222222222."},
		{"text", "", "✓ Done."},
	}
	if got := linesOf(narrowing); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// plans makes commands ask as the planner does. They are noted in ran only when they make their steps.
func (s *site) plans(steps *string) {
	s.console.Run = func(ctx context.Context, _ *client.Client, args []string) (Output, error) {
		if err := cli.CheckConfirmed(ctx, narrowing, []string{*steps}); err != nil {
			return Output{}, err
		}
		s.ran = append(s.ran, args)
		return Output{Notes: narrowing}, s.fault
	}
}

var (
	formAction = regexp.MustCompile(`<form class="change" method="post" action="([^"]+)"`)
	formInput  = regexp.MustCompile(`<input (?:type="(\w+)" )?name="([^"]+)"(?: value="([^"]*)")?([^>]*)>|(?s:<textarea name="where"[^>]*>(.*?)</textarea>)`)
	planAnswer = regexp.MustCompile(`name="sure" value="(plan:[^"]+)"`)
)

// sendPage posts the form of a page as a browser would, after some edits. With confirm, it presses the button of the plan.
func (s *site) sendPage(page string, confirm bool, edits ...string) (status int, body string) {
	s.t.Helper()
	values, action := url.Values{}, formAction.FindStringSubmatch(page)
	if action == nil || (confirm && !planAnswer.MatchString(page)) {
		s.t.Fatalf("the page has no form, or no plan:\n%s", page)
	}
	for _, x := range formInput.FindAllStringSubmatch(page, -1) {
		switch ticked := strings.Contains(x[4], " checked"); {
		case x[2] == "":
			values.Add("where", html.UnescapeString(x[5]))
		case x[1] == "checkbox" && ticked && x[3] == "":
			values.Add(x[2], "on")
		case ticked || (x[1] != "checkbox" && x[1] != "radio"):
			values.Add(x[2], html.UnescapeString(x[3]))
		}
	}
	for pair := range slices.Chunk(edits, 2) {
		values.Set(pair[0], pair[1])
	}
	if confirm {
		values.Set("sure", planAnswer.FindStringSubmatch(page)[1])
	}
	return s.post("admin", action[1]+"?"+values.Encode())
}

func (s *site) hasRun(want string) {
	s.t.Helper()
	if got := strings.Join(slices.Concat(s.ran...), " "); got != want {
		s.t.Errorf("ran %q, want %q", got, want)
	}
	s.ran = nil
}

func (s *site) says(page string, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if !strings.Contains(wordsOf(page), text) {
			s.t.Errorf("the page lacks %q:\n%s", text, wordsOf(page))
		}
	}
}

func TestOnlyTheConfirmedPlanOfTheSameCommandRuns(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter())
	steps := "one"
	s.plans(&steps)
	_, page := s.get("admin", "/do/partner-topic?group=acme")
	_, page = s.sendPage(page, false, "topic", "refunds", "keep", "total, @key, id")
	s.says(page, "Check the change", "− orders tenant=acme: id, total, email", "This deletes the 2 copied records", "Kept: @key, total, id")
	_, page = s.sendPage(page, false)
	_, page = s.sendPage(page, true, "format", "json") // the steps don't name the format
	s.says(page, "Check the change")
	steps = "another"
	_, page = s.sendPage(page, true)
	s.says(page, "The cluster has changed, so this is another plan")
	s.hasRun("")
	_, page = s.sendPage(page, true)
	s.says(page, "Done: Add a topic for acme", "What acme gets now")
	s.hasRun("invite create acme --topic refunds --access read --mirror --format json --keep @key,total,id --print sh")
}

func TestAFilterStartsFromThePresentOneAndLosesNoPartUnseen(t *testing.T) {
	s, w := newShop(t)
	mirror := w.giveCopy("acme", "orders", acmesFilter())
	s.plans(new(string))
	const command, rest = "invite create acme --topic orders ", "--format json --envelope debezium --where tenant=acme --keep id --hash email --print sh"
	_, adding := s.get("admin", "/do/partner-topic?group=acme")
	_, typed := s.sendPage(adding, false, "topic", "orders", "keep", "id")
	_, bySource := s.get("admin", "/do/partner-topic?group=acme&topic=orders")
	_, byMirror := s.get("admin", "/do/filter?topic=orders-for-acme")
	for _, page := range []string{typed, bySource, byMirror} {
		_, page = s.sendPage(page, false, "keep", "id")
		s.sendPage(page, true)
		s.hasRun(command + rest)
	}
	empty := []string{"keep", "", "hash", "", "where", "", "envelope", ""}
	_, page := s.sendPage(bySource, false, empty...)
	s.says(page, "tick or name the fields that pass")
	_, page = s.post("admin", "/do/partner-topic?group=acme&topic=orders&until=30d")
	s.says(page, "tick or name the fields that pass")
	_, page = s.sendPage(bySource, false, append(empty, "whole", "on")...)
	s.sendPage(page, true)
	s.hasRun(command + "--mirror --widen-filters --print sh")

	_, page = s.sendPage(bySource, false)
	mirror.Mirror.Settings.Filter.Where = []string{"tenant=acme", "region=eu"}
	s.console.readings.forget()
	_, page = s.sendPage(page, true)
	s.says(page, "no longer those that you saw", "--where region=eu")
	s.hasRun("")

	w.give("ads", fetch, "for-acme", "orders-for-acme", 90)
	s.console.readings.forget()
	s.has("admin", "/do/filter?topic=orders-for-acme", "isthmus mirror alter orders-for-acme")
}

func TestARenewalAddsNoTopic(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter())
	w.give("acme", tableAccess, "for-acme", "orders-for-acme", -1)
	s.has("admin", "/do/partner-renew?group=acme&topic=orders&access=read", "invite create acme --topic orders --access read --until 90d")
	s.has("admin", "/access", "partner-renew?access=table&back=%2Faccess&group=acme&topic=orders-for-acme")
	for _, query := range []string{"group=acme&topic=refunds", "group=acme&topic=orders&access=table", "group=acne"} {
		if status, _ := s.post("admin", "/do/partner-renew?until=9d&"+query); status != http.StatusNotFound || len(s.ran) > 0 {
			t.Errorf("%s: status %d, ran %q", query, status, s.ran)
		}
	}
}

func TestARevokedPartnerHasNothingToRenew(t *testing.T) {
	s, w := newShop(t)
	w.config.Revocations = []client.Revocation{{Group: "gone", At: today}}
	_, page := s.post("admin", "/do/partner-renew?group=gone&until=9d")
	s.says(page, "There is nothing to renew for gone", "it was revoked on 20 Dec 2026.")
	s.hasRun("")
}

func TestARefusalAfterAPreviewIsNoUnfinishedChange(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter())
	s.plans(new(string))
	_, plan := s.post("admin", "/do/partner-topic?group=acme&topic=refunds")
	s.fault = errors.New("the leader is gone")
	_, page := s.sendPage(plan, true)
	s.says(page, "Not finished", "the leader is gone In a terminal, this shows what is left")
	s.console.Run = func(context.Context, *client.Client, []string) (Output, error) {
		return Output{Notes: "note: refunds has no contract\n"}, errors.New("acme was revoked")
	}
	if _, page = s.sendPage(plan, true); strings.Contains(page, "Not finished") {
		t.Errorf("nothing has begun:\n%s", wordsOf(page))
	}
	s.says(page, "acme was revoked")
}

func TestAnUnfinishedChangeShowsWhatIsLeft(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter())
	s.fault = errors.New("its roles at the bucket are still open")
	status, page := s.post("admin", "/do/revoke?group=acme&confirm=acme")
	s.says(page, "Not finished: Revoke acme", "are still open Run this in a terminal that has credentials of the bucket's account: isthmus revoke acme Copy What acme gets now")
	if status != http.StatusUnprocessableEntity {
		t.Errorf("status %d", status)
	}
	s.plans(new(string))
	s.fault = errors.New("the role is still open. With credentials of the bucket's account, run:\n  isthmus share role --group acme")
	_, page = s.post("admin", "/do/partner-remove?group=acme&topic=orders&confirm=orders")
	_, page = s.sendPage(page, true)
	s.says(page, "Not finished: Remove the topic orders from acme", "run: isthmus share role --group acme Copy What acme gets now")
}

func TestWhyOffersTheFormOfItsAdvice(t *testing.T) {
	s, w := newShop(t)
	w.giveCopy("acme", "orders", acmesFilter())
	for advised, want := range map[string]string{
		"acme --until 90d":                        "acme --until 90d --print sh",
		"acme --topic orders --until 90d":         "acme --topic orders --until 90d --print sh",
		"acme --topic prices --access write":      "acme --topic prices --access write --print sh",
		"acme --topic prices --mirror --until 9d": "acme --topic prices --access read --mirror --until 9d --print sh",
		"acme --account 5 --topic prices":         "",
		"acme --topic a --topic b":                "",
	} {
		var offered choice
		s.console.build(httptest.NewRequest(http.MethodGet, "/why", nil), Person{Name: "admin"}, func(v *visit) *page {
			offered, _ = v.partnerFormFor("acme", "isthmus invite create "+advised, "/why")
			return &page{}
		})
		if (offered.Link == "") != (want == "") {
			t.Errorf("%s has the form %q", advised, offered.Link)
		} else if want != "" {
			s.has("admin", offered.Link, "isthmus invite create "+want+"<")
		}
	}
}

func TestOnlyATickGivesARevokedPartnerMoreThanItsFilters(t *testing.T) {
	s, w := newShop(t)
	w.config.Revocations = []client.Revocation{{Group: "acme", At: today}}
	s.has("admin", "/do/invite?group=acme&topic=orders", `name="widen-filters"`, "!--widen-filters")
	s.has("admin", "/do/invite?group=acme&topic=orders&widen-filters=on", "--widen-filters")
	s.has("admin", "/do/invite?group=ads&topic=orders", "!widen-filters")
}
