package console

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// schemaOf takes pairs of path and type.
func schemaOf(pairs ...string) *controlpb.TopicSchemas {
	t := &controlpb.TopicSchemas{Type: "JSON"}
	for pair := range slices.Chunk(pairs, 2) {
		t.Fields = append(t.Fields, &schemapb.Field{Path: pair[0], Type: pair[1]})
	}
	return t
}

// oneSchema gives every topic the same schema.
type oneSchema struct {
	source
	schema *controlpb.TopicSchemas
}

func (s oneSchema) ListTopicSchemas(context.Context, *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error) {
	return []*controlpb.TopicSchemas{s.schema}, nil
}

func siteWith(t *testing.T, schema *controlpb.TopicSchemas) *site {
	s := newSite(t)
	s.console.sourceOf = func(p Person) source { return oneSchema{s.people[p.Name], schema} }
	return s
}

var orders = schemaOf("id", "integer", "tenant", "string", "customer", "object", "customer.id", "string", "customer.email", "string")

// filtering has an address for each form that creates a mirror. Only the first asks what passes: the others show a plan.
var filtering = []string{
	link("/do/mirror", "from", topicName(0), "share", "us"),
	link("/do/invite", "group", "lab", "account", "555555555555", "topic", topicName(0)),
	link("/do/grant", "group", groupName(1), "topic", topicName(0)),
	link("/do/approve", "number", "41"),
}

var seenAnswer = regexp.MustCompile(`name="seen" value="(\w+)"`)

// confirmed sends a form that must ask what passes. It returns the address with the answer, and the page.
func (s *site) confirmed(address string) (answered, body string) {
	s.t.Helper()
	s.ran = nil
	_, body = s.post("admin", address)
	seen := seenAnswer.FindStringSubmatch(body)
	if seen == nil || len(s.ran) > 0 {
		s.t.Fatalf("%s ran %q, or doesn't ask:\n%s", address, s.ran, body)
	}
	return address + "&seen=" + seen[1], html.UnescapeString(body)
}

func TestAFilterRunsOnceItIsConfirmed(t *testing.T) {
	s := siteWith(t, orders)
	const choice = "&keep=id&keep=+items.*+,,@header.trace&hash=@key&hash=customer.id&where=tenant%3Dacme%0D%0A%0D%0A+region+in+eu,uk+"
	const want = "--format|registry|--where|tenant=acme|--where|region in eu,uk|--keep|id,items.*,@header.trace|--hash|@key,customer.id"
	for _, form := range filtering[1:] {
		s.ran = nil
		if s.post("admin", form+choice); !strings.Contains(strings.Join(slices.Concat(s.ran...), "|"), "--mirror|"+want) {
			t.Errorf("%.12s ran %q", form, s.ran)
		}
	}
	for _, form := range filtering[:1] {
		s.has("admin", form, `aria-label="Keep customer.email">`, `aria-label="Hash @key">`, `!"Keep customer"`, "!--format")
		answered, body := s.confirmed(form + choice)
		for _, text := range []string{
			"holds: tenant=acme, and region in eu,uk", "Kept: id, items.* (all of it, also what is added later), @header.trace", "Hashed: @key, customer.id",
			`"Keep id" checked`, `name="keep" value="items.*, @header.trace"`,
		} {
			if !strings.Contains(body, text) {
				t.Errorf("%.12s doesn't show %s", form, text)
			}
		}
		if s.post("admin", answered+"&keep=customer.email"); len(s.ran) > 0 {
			t.Errorf("%.12s took the answer for a wider filter, and ran %q", form, s.ran)
		}
		if _, body := s.post("admin", strings.Replace(answered, choice, "", 1)); len(s.ran) > 0 || seenAnswer.MatchString(body) {
			t.Errorf("%.12s took the answer for no filter at all, and ran %q, or keeps the answer", form, s.ran)
		}
		s.ran = nil
		_, body = s.post("admin", answered)
		ran := slices.Concat(s.ran...)
		if !strings.Contains(strings.Join(ran, "|"), want) || slices.Contains(ran, "--mirror") || !strings.Contains(body, "Hashed: @key") {
			t.Errorf("%.12s ran %q, or its result doesn't say what passes", form, ran)
		}
	}
}

func TestTheRestBecomesTicksBeforeItIsConfirmed(t *testing.T) {
	s := siteWith(t, orders)
	for _, form := range filtering[:1] {
		answered, body := s.confirmed(form + "&drop=customer.email&hash=tenant&keep=@header.trace")
		if !strings.Contains(body, "Kept: id, customer.id, @header.trace") || !strings.Contains(body, `name="drop" value=""`) {
			t.Errorf("%.12s shows no list, or still asks for the rest:\n%s", form, body)
		}
		s.post("admin", strings.Replace(answered, "drop=customer.email", "keep=id&keep=customer.id", 1))
		if ran := strings.Join(slices.Concat(s.ran...), "|"); !strings.Contains(ran, "--keep|id,customer.id,@header.trace|--hash|tenant") {
			t.Errorf("%.12s ran %q", form, ran)
		}
	}
	for choice, want := range map[string]string{"drop=customer.emial": "you meant customer.email", "rest=on&hash=tenat": "you meant tenant", "drop=id&whole=on": "choose either"} {
		s.ran = nil
		if status, body := s.post("admin", filtering[0]+"&"+choice); status != http.StatusUnprocessableEntity || !strings.Contains(body, want) || len(s.ran) > 0 {
			t.Errorf("%s: status %d, ran %q, want a page with %q", choice, status, s.ran, want)
		}
	}
	if _, body := siteWith(t, schemaOf()).post("admin", filtering[0]+"&drop=email"); !strings.Contains(body, "has no schema") || !strings.Contains(body, "--drop email") {
		t.Errorf("without a schema:\n%s", body)
	}
}

func TestAStarThatCoversAHashBecomesTicks(t *testing.T) {
	s := siteWith(t, orders)
	if _, body := s.confirmed(filtering[0] + "&keep=customer.*&hash=customer.email"); !strings.Contains(body, "Kept: customer.id<") {
		t.Errorf("the form shows no list:\n%s", body)
	}
}

func TestAFormReadsNoFile(t *testing.T) {
	s := siteWith(t, orders)
	for _, form := range filtering {
		if _, body := s.post("admin", form+"&keep=id&where=id+in+file+/etc/passwd"); !strings.Contains(body, "only the command line") || len(s.ran) > 0 {
			t.Errorf("%.12s ran %q, or doesn't refuse", form, s.ran)
		}
	}
}

func TestAnUnfinishedFilterRunsNothing(t *testing.T) {
	s := siteWith(t, orders)
	for choice, want := range map[string]string{
		"filter=on":                          "tick or name the fields",
		"filter=on&keep=+,+":                 "tick or name the fields",
		"where=tenant%3Dacme":                "tick or name the fields",
		"whole=on&where=%0D%0A":              "Write a condition",
		"whole=on&keep=id&where=id%3D1":      "choose either",
		"keep=id&hash=id":                    "choose one",
		"keep=id&where=tenant!%3Da,b":        "double quotes",
		"keep=id&where=%EF%BB%BFtenant!%3Da": "invisible character",
		"keep=id&format=glue":                "Glue",
		"keep=" + strings.Repeat("x", 9000):  "at most 8192 bytes",
	} {
		for _, form := range filtering {
			if status, body := s.post("admin", form+"&"+choice); status != http.StatusUnprocessableEntity || !strings.Contains(body, want) || len(s.ran) > 0 {
				t.Errorf("%.12s with %.40s: status %d, ran %q, want a page with %q", form, choice, status, s.ran, want)
			}
		}
	}
	s.has("admin", "/", "/do/approve?filter=on&number=", "!Keep customer")
	s.has("admin", filtering[1]+"&filter=on", "--mirror --format registry --keep FIELDS")
	if _, body := s.confirmed(filtering[0] + "&whole=on&where=tenant%3Dacme"); !strings.Contains(body, "They pass whole") || strings.Contains(body, "--keep") {
		t.Error("the form doesn't say that whole records pass")
	}
}

func TestAFilterFollowsTheTopicThatIsTyped(t *testing.T) {
	s := siteWith(t, orders)
	s.has("admin", link("/do/mirror", "from", "prod/orders", "keep", "id"), "--format json --keep id", "!Keep tenant")
	s.has("admin", filtering[0]+"&keep=id&format=json&listed=", "--format registry")
	s.has("admin", filtering[0]+"&keep=id&format=json&listed="+topicName(0), "--format json")
	_, body := s.post("admin", link("/do/grant", "group", groupName(1)+"y", "topic", topicName(1), "keep", "id", "where", "id=1"))
	meant := regexp.MustCompile(`Did you mean <a href="([^"]+)"`).FindStringSubmatch(body)
	if meant == nil {
		t.Fatalf("the form suggests no name:\n%s", body)
	}
	s.has("admin", html.UnescapeString(meant[1]), "--where id=1 --keep id")
}

func TestATickStandsForOneField(t *testing.T) {
	pairs := []string{"id", "integer", "id", "string", "@timestamp", "string", "größe in cm", "number", "tags", "map<string>", "extra", "object", "$", "object"}
	odd := []string{"*", "@key", "@KEY", "id,email", "user.email", ".id", " id", "id[]", `id\`, "id\u202e", "long...name", "..."}
	for _, name := range odd {
		pairs = append(pairs, name, "string")
	}
	pairs = append(pairs, "items", "array<object>", "items.*", "string", "items.sku", "string", "@header", "object", "@header.token", "string")
	rows, unlisted := ticksOf(schemaOf(pairs...))
	var paths []string
	for _, row := range rows {
		paths = append(paths, row.Path)
	}
	if want := []string{"id", "@timestamp", "größe in cm", "tags.*", "extra.*", "items.sku"}; !slices.Equal(paths, want) || unlisted != len(odd)+3 {
		t.Errorf("the rows are %q, and %d fields have none, want %q and %d", paths, unlisted, want, len(odd)+3)
	}
}

func TestAFormWithALargeSchemaStaysSmall(t *testing.T) {
	for _, length := range []int{1, 500} {
		var pairs []string
		for n := range 2000 {
			pairs = append(pairs, fmt.Sprint(strings.Repeat("f", length), n), strings.Repeat(`"`, 120))
		}
		if _, body := siteWith(t, schemaOf(pairs...)).get("admin", filtering[1]); len(body) >= 100_000 || !strings.Contains(body, "Not listed") {
			t.Errorf("with names of %d bytes, the form has %d bytes, or doesn't say that it leaves fields out", length, len(body))
		}
	}
}

func TestAFilterOfChangesNamesColumns(t *testing.T) {
	s := siteWith(t, orders)
	answered, body := s.confirmed(filtering[0] + "&envelope=debezium-full&keep=id&where=tenant%3Dacme")
	if !strings.Contains(body, "changes from Debezium. The names are those of columns") || strings.Contains(body, "Keep customer.email") {
		t.Errorf("the form says:\n%s", body)
	}
	const word = "You say that the table has REPLICA IDENTITY FULL"
	if _, other := s.confirmed(filtering[0] + "&envelope=debezium&keep=id&where=tenant%3Dacme"); !strings.Contains(body, word) || strings.Contains(other, word) ||
		!strings.Contains(other, "readers get a tombstone for it") {
		t.Errorf("the two envelopes are confirmed with:\n%s\nand:\n%s", body, other)
	}
	if s.post("admin", answered); !strings.Contains(fmt.Sprint(s.ran), "debezium-full") {
		t.Errorf("the form ran %q", s.ran)
	}
}
