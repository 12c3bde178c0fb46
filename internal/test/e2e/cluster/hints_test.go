//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// This file brings a playground into the states in which commands give a hint, and pastes the hint into another terminal.

var (
	pastedCommand = regexp.MustCompile(`(?m)ISTHMUS_PLAY=\S+ isthmus .*$`)
	// detail matches what only --verbose may show, outside of commands.
	detail = regexp.MustCompile(`arn:|s3://|-fetch-|\bfetch\b|\bproduce\b|January|\d{4}-\d\d-\d\dT`)
)

// waitingNotice is what commands print only on a busy machine.
var waitingNotice = regexp.MustCompile(`waiting for the control plane.*\n`)

// says waits until a command says all the words, however its lines are broken, and returns its output.
func (d *desk) says(line string, words ...string) (said string) {
	d.t.Helper()
	eventually.Succeeds(d.t, line, func() error {
		said = waitingNotice.ReplaceAllString(d.lacks("", line), "")
		for _, word := range words {
			if !strings.Contains(strings.Join(strings.Fields(said), " "), word) {
				return fmt.Errorf("it doesn't say %q:\n%s", word, said)
			}
		}
		return nil
	})
	d.t.Logf("$ isthmus %s\n%s", line, said)
	return said
}

// isShort checks the size of an answer. Commands count as neither words nor columns, because they are never broken.
func isShort(t *testing.T, said string, lines, words int) {
	t.Helper()
	text := pastedCommand.ReplaceAllString(said, "")
	if strings.Count(said, "\n") > lines || len(strings.Fields(text)) > words || detail.MatchString(text) {
		t.Errorf("more than %d lines or %d words, or a detail:\n%s", lines, words, said)
	}
	for line := range strings.Lines(text) {
		if utf8.RuneCountInString(line) > 80+len("\n") {
			t.Errorf("more than 80 columns: %s", line)
		}
	}
}

// hint returns the only command in a short answer that has all the words.
func (d *desk) hint(line string, words ...string) string {
	d.t.Helper()
	said := d.says(line, words...)
	if strings.HasPrefix(line, "why") {
		isShort(d.t, said, 5, 36)
	}
	commands := pastedCommand.FindAllString(said, -1)
	if len(commands) != 1 {
		d.t.Fatalf("%d commands in:\n%s", len(commands), said)
	}
	return commands[0]
}

// pastesHint runs a hint in a terminal that plays no account, and says yes to its questions.
func (d *desk) pastesHint(hint string) {
	d.t.Helper()
	d.playing("").onTerminal("yes\nyes\n", hint, 0)
}

// joinsWith runs the line that a hint prints.
func (d *desk) joinsWith(hint string) {
	d.t.Helper()
	d.pastesHint(hint + " > line")
	d.pastesHint("sh line")
}

// termsOf returns the rows of isthmus access for a group, as "may gets until" by topic. An open role has the topic "role in SHARE".
func (d *desk) termsOf(group string) map[string]string {
	d.t.Helper()
	type terms struct {
		Topics []struct {
			Topic  string
			Ended  bool
			Void   bool `json:"void_filter"`
			Mirror *struct{ Filter *struct{ Keep []string } }
			Grant  struct {
				Access string
				Waits  bool
				Until  time.Time
			}
		}
		OpenRoles []struct{ Share string } `json:"open_roles"`
	}
	got := map[string]string{}
	for _, t := range decode[[]terms](d.t, d.runs("access -o json --group "+group)) {
		for _, x := range t.Topics {
			gets := "all"
			if x.Mirror != nil && x.Mirror.Filter != nil && !x.Void {
				gets = strings.Join(x.Mirror.Filter.Keep, ",")
			} else if x.Mirror != nil && !x.Void {
				gets = "copy"
			}
			if !x.Ended && !x.Grant.Waits {
				got[x.Topic] += fmt.Sprintf("%s %s %.0fd", x.Grant.Access, gets, time.Until(x.Grant.Until).Hours()/24)
			}
		}
		for _, role := range t.OpenRoles {
			got["role in "+role.Share] = "open"
		}
	}
	return got
}

// hasTerms checks all that a group gets. The pairs are topics and their terms.
func (d *desk) hasTerms(group string, pairs ...string) {
	d.t.Helper()
	want := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		want[pairs[i]] = pairs[i+1]
	}
	if got := d.termsOf(group); !maps.Equal(got, want) {
		d.t.Fatalf("%s gets %v, want %v", group, got, want)
	}
}

// endsGrant lets a grant run out.
func (d *desk) endsGrant(name string) {
	d.t.Helper()
	d.says("grant alter "+name+" --until 2s", "altered")
	d.says("grant describe "+name, "expired")
}

func TestTheMainAnswersAreShort(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	for _, d := range []*desk{shop, acme} {
		isShort(t, d.says("why orders-for-acme --group acme", "✓ acme can read orders-for-acme (id) until"), 1, 12)
		isShort(t, d.says("status", "✓ playground is healthy", "PARTNER MAY TOPIC GETS UNTIL NOW acme read orders", "caught up"), 5, 33)
		isShort(t, d.says("access", "acme read orders", "caught up"), 2, 16)
	}
	isShort(t, shop.types("", "why orders --group acme", 1, "✗ acme can't read orders. It reads the filtered copy orders-for-acme"), 2, 18)
	shop.lacks("", "why orders --group acme", "isthmus")
	shop.types("", "why orders --group acme --verbose", 1, "It has a mirror of this topic instead", "Its agents may log in")
	shop.runs("status --verbose", "cluster playground: all right", "GROUP", "BUCKET")
	shop.runs("status -o json", `"partners":[{"group":"acme"`)
	shop.lacks("", "audit --kind denied", "ransaction")

	// A partner who reads needn't run another line.
	shop.runs("invite create acme --account acme --topic orders --keep id --yes")
	shop.says("invite list", "ready; agents running: 1")
	shop.lacks("", "status --verbose", "waiting")

	shop.runs("revoke acme --yes")
	isShort(t, shop.types("", "why orders-for-acme --group acme", 1, "its access was revoked on"), 2, 18)
	isShort(t, shop.says("access", "acme - - nothing", "revoked"), 2, 16)
}

func TestHintsForAFilteredPartner(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	const orders, why = "fetch id 90d", "why orders-for-acme --group acme"
	reads := func(pairs ...string) {
		t.Helper()
		shop.hasTerms("acme", append(pairs, "orders", orders)...)
		shop.says(why, "✓")
		acme.says("consume orders-for-acme", `{"id":1}`)
		shop.lacks("", "access orders", "ALSO READ BY", "bypass")
	}

	for _, asked := range []string{why, "why orders --group acme", "status"} {
		shop.endsGrant("acme-fetch-for-acme")
		hint := pastedCommand.FindString(shop.says(asked, "expired on"))
		shop.pastesHint(hint)
		reads()
	}

	// The partner asks for more time.
	shop.endsGrant("acme-fetch-for-acme")
	asks := acme.hint(why, "its grant expired on")
	acme.says("status", asks)
	acme.pastesHint(asks)
	shop.pastesHint(shop.hint(why, "its request 1 waits"))
	reads()

	shop.runs("revoke acme --yes")
	shop.pastesHint(shop.hint(why, "was revoked"))
	reads()

	for _, d := range []*desk{shop, acme} {
		shop.runs("grant delete acme-fetch-for-acme")
		shop.types("", "grant create --group acme --access read --topic orders-for-acme --until 90d --sts-endpoint http://127.0.0.1:1", 1, "is still closed")
		d.pastesHint(d.hint(why, "its role at the bucket is closed"))
		reads()
	}

	// Other topics of the share need no copies.
	shop.pastesHint(shop.hint("why prices --group acme", "it has no grant", "To let it in"))
	reads("prices", "fetch all 90d")
	shop.endsGrant("acme-fetch-for-acme")
	shop.pastesHint(shop.hint(why, "its grant expired on", "--topic orders"))
	reads("prices", "fetch all 90d")
	shop.runs("topic create refunds")
	shop.runs("topic alter refunds --listed")
	acme.pastesHint(acme.hint("why refunds", "it has no grant", "To ask for it"))
	acme.pastesHint(acme.hint("why refunds", "its request 2 waits"))
	shop.pastesHint(shop.hint("why refunds --group acme", "its request 2 waits", "To approve it"))
	reads("prices", "fetch all 90d", "refunds", "fetch all 90d")

	// Its agents were bound only to read, so they must restart. In a playground, joining does that.
	shop.runs("topic create scores")
	shop.pastesHint(shop.hint("why scores --group acme --access write", "it has no grant"))
	acme.joins(shop.runs("invite create acme --account acme --yes"))
	shop.says("why scores --group acme --access write", "✓")
	reads("prices", "fetch all 90d", "refunds", "fetch all 90d", "scores", "produce all 90d")
}

func TestHintsForANewPartner(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,ads,lab")
	shop, ads := d.playing("shop"), d.playing("ads")
	shop.types("order 1\n", "produce orders --create", 0)
	shop.runs("topic create prices")
	const direct = "fetch all 90d"

	shop.joinsWith(shop.hint("why orders --group ads", "it has no grant", "To invite it"))
	ads.says("consume orders", "order 1")
	shop.hasTerms("ads", "orders", direct)

	shop.pastesHint(shop.hint("why prices --group ads", "it has no grant"))
	shop.says("why prices --group ads", "✓")
	shop.hasTerms("ads", "orders", direct, "prices", direct)

	// A role to read gives nothing without its grants.
	for _, g := range decode[[]struct{ Name string }](t, shop.runs("grant list --group ads -o json")) {
		shop.runs("grant delete " + g.Name)
	}
	shop.hasTerms("ads")
	shop.lacks("", "access orders", "ads")
	shop.lacks("", "status", "opens the bucket")
	shop.pastesHint(shop.hint("invite list", "To take it off the list"))
	shop.lacks("", "invite list", "ads")
	shop.pastesHint(shop.hint("why orders --group ads", "it has no grant"))
	ads.says("consume orders", "order 1")
	shop.hasTerms("ads", "orders", direct)

	// A code works only while its group has a valid grant, and again after a renewal.
	labsCode := shop.runs("invite create lab --account lab --topic orders --until 20d --yes")
	shop.says("grant alter lab-fetch-default --until 3s", "altered grant")
	shop.says("grant describe lab-fetch-default", "expired")
	d.playing("lab").types("", "join --yes "+invitationText.FindString(labsCode), 1)
	shop.runs("grant alter lab-fetch-default --until 20d")
	d.playing("lab").joins(labsCode)
	d.playing("lab").says("consume orders", "order 1")
	shop.hasTerms("lab", "orders", "fetch all 20d")
}

func TestTheHintOfAnOffer(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,ads,lab")
	shop, ads, lab := d.playing("shop"), d.playing("ads"), d.playing("lab")
	shop.runs("topic create orders")
	ads.runs("join --yes " + invitationText.FindString(shop.runs("invite create ads --account ads --topic orders --access write --yes")))
	shop.runs("topic create scores")
	shop.env = append(shop.env, "ISTHMUS_CATALOG=false") // the playground has got its address, and binding create has a flag of that name
	shop.runs("binding create lab --arn arn:aws:iam::444444444444:user/admin --own default")
	lab.runs("grant create offer --group ads --access write --topic scores --until 30d", "waits")
	shop.hasTerms("ads", "orders", "produce all 90d")
	ads.pastesHint(shop.hint("why scores --group ads --access write", "it hasn't accepted its grant"))
	shop.hasTerms("ads", "orders", "produce all 90d", "scores", "produce all 30d")
}

// client connects to the agent of an account.
func (d *desk) client(account string, options ...kgo.Opt) *kgo.Client {
	d.t.Helper()
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(newProber(d).accounts()[account].Kafka))...)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(c.Close)
	return c
}

func TestTheHintOfAStuckTransaction(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	acme.says("consume orders-for-acme -g acme-etl -n 1", `{"id":1}`)
	shop.runs("mirror create second --from orders --share for-acme --keep id --yes")
	stuck := shop.client("shop", kgo.TransactionalID("shop-stuck"), kgo.TransactionTimeout(10*time.Minute))
	if err := stuck.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := stuck.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(`{"id":2}`)}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	shop.types(`{"id":3}`+"\n", "produce orders", 0)

	aborts := shop.hint("status", "2 copies of orders are", " behind: the transaction shop-stuck is open.", "has 1 warning")
	for _, line := range []string{"why orders-for-acme --group acme", "consumer-group describe acme-etl"} {
		if got := shop.hint(line, "orders-for-acme is", " behind: the transaction shop-stuck is open in orders."); got != aborts {
			t.Errorf("%s advises %s", line, got)
		}
	}
	acme.pastesHint(acme.hint("why orders-for-acme", "✓", "doesn't advance: the owner of the share can see why"))
	acme.lacks("", "status", "shop-stuck")

	shop.pastesHint(aborts)
	if got := acme.says("consume orders-for-acme", `{"id":3}`); strings.Contains(got, `{"id":2}`) {
		t.Errorf("the aborted record was copied:\n%s", got)
	}
	shop.says("status", "is healthy")
}

func TestTheHintOfAQuota(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	shop.runs("group alter acme --bytes-out 8KiB")
	producer := shop.client("shop", kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(4096))
	var records []*kgo.Record
	for i := range 2000 {
		records = append(records, &kgo.Record{Topic: "orders", Value: fmt.Appendf(nil, `{"id":"%01000d"}`, i)})
	}
	if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	reader := acme.client("acme", kgo.ConsumeTopics("orders-for-acme"), kgo.ConsumerGroup("acme-etl"), kgo.AutoCommitInterval(200*time.Millisecond))
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go func() {
		for ctx.Err() == nil {
			reader.PollFetches(ctx)
		}
	}()

	const cause = " behind: acme has reached its quota of 8.0 KiB/s."
	raises := shop.hint("status", "acme-etl is", cause, "is healthy", "at its quota")
	for _, d := range []*desk{shop, acme} {
		for _, line := range []string{"why orders-for-acme --group acme", "consumer-group describe acme-etl"} {
			if got := d.hint(line, cause); got != raises {
				t.Errorf("%s advises %s", line, got)
			}
		}
	}
	acme.pastesHint(raises)
	shop.runs("group describe acme -o json", `"bytes_out":16384`)
}

func TestHintsAfterAPartnersMirrorIsGone(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	shop.endsGrant("acme-fetch-for-acme")
	acme.says("access", "acme read orders-for-acme - ", "expired") // it no longer sees the filter
	shop.runs("grant alter acme-fetch-for-acme --until 90d")
	shop.runs("mirror delete orders-for-acme")
	shop.says("access", "acme read orders-for-acme - ", "no such topic")
	shop.endsGrant("acme-fetch-for-acme")
	shop.pastesHint(pastedCommand.FindString(shop.says("status", "expired on", "To keep it at that")))
	shop.hasTerms("acme")

	shop.pastesHint(shop.hint("why prices --group acme", "it has no grant", "To let it in"))
	shop.hasTerms("acme", "prices", "fetch all 90d")
}
