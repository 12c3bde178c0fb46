package console

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

// change gives everybody a changed copy of the world, and lets the readings expire. edit must not write into the slices, which tests share.
func (s *site) change(edit func(*world)) {
	w := *largeWorld()
	edit(&w)
	for _, person := range s.people {
		person.world = &w
	}
	s.console.readings.forget()
}

func (s *site) offer(offers ...client.AccessGrant) {
	s.change(func(w *world) { w.config.Offers = offers })
}

func offerOf(name string) client.AccessGrant {
	return client.AccessGrant{Name: name, Group: groupName(1), Share: shareName(1), Access: produce, Topic: "ads", Waits: true}
}

func TestHomeShowsOffersToThoseWhoMayAcceptThem(t *testing.T) {
	s := newSite(t)
	over, others := offerOf("over"), offerOf("others")
	over.Until, others.Group = today.AddDate(0, 0, -1), groupName(2)
	s.offer(over, others, offerOf("a"), offerOf("b"), offerOf("c"))
	for person, want := range map[string]string{"member": "[a b c]", "admin": "[others a b 1 more offer]", "owner": "[]", "view": "[]"} {
		_, body := s.get(person, "/")
		var got []string
		for _, found := range regexp.MustCompile(`href="/do/accept\?grant=(\w+)">Accept<|(\d+ more offers?)`).FindAllStringSubmatch(body, -1) {
			got = append(got, found[1]+found[2])
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s sees %v, want %s", person, got, want)
		}
	}
}

// sentBy returns the address with which a browser would send the accept form of a page.
func sentBy(page string) string {
	var pairs []string
	for _, found := range regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)">`).FindAllStringSubmatch(page, -1) {
		pairs = append(pairs, found[1], html.UnescapeString(found[2]))
	}
	return link("/do/accept", pairs...)
}

func TestTheAcceptFormSendsTheTermsThatItShows(t *testing.T) {
	s := newSite(t)
	for terms, edit := range map[string]func(*client.AccessGrant){
		" --topic other":               func(g *client.AccessGrant) { g.Topic = "other" },
		" --prefix ads":                func(g *client.AccessGrant) { g.Prefix = true },
		" --topic ads --create-topics": func(g *client.AccessGrant) { g.Create = true },
		"":                             func(g *client.AccessGrant) { g.Topic = "" },
	} {
		g := offerOf("w")
		s.offer(g)
		_, before := s.get("member", "/do/accept?grant=w")
		edit(&g)
		s.offer(g)
		s.ran = nil
		status, refused := s.post("member", sentBy(before))
		if status != http.StatusUnprocessableEntity || len(s.ran) > 0 || !strings.Contains(refused, "no longer those that you saw") {
			t.Errorf("%q: the old form has status %d, and ran %q", terms, status, s.ran)
		}
		_, reloaded := s.get("member", sentBy(before))
		_, byName := s.get("member", "/do/accept?grant=w")
		want := "grant accept w --group " + g.Group + " --access write --share " + g.Share + terms
		for name, page := range map[string]string{"refused": refused, "reloaded": reloaded, "by name": byName} {
			if got := shown.FindStringSubmatch(page); got == nil || got[1] != want {
				t.Errorf("%s: shows %q, want %q", name, got, want)
			}
			s.ran = nil
			if status, _ := s.post("member", sentBy(page)); status != http.StatusOK || len(s.ran) != 1 || strings.Join(s.ran[0], " ") != want {
				t.Errorf("%s: status %d, ran %q, want %q", name, status, s.ran, want)
			}
		}
	}
}

func TestHomeCountsTopics(t *testing.T) {
	s := newSite(t)
	for n, want := range []string{"<b>0</b> topics<", "<b>1</b> topic<", "<b>2</b> topics<"} {
		s.change(func(w *world) { w.activity.Topics = w.activity.Topics[:n:n] })
		if _, body := s.get("admin", "/"); !strings.Contains(body, want) {
			t.Errorf("Home lacks %s", want)
		}
	}
}

// emptyPool is a source whose groups have used up their pool.
type emptyPool struct{ *viewer }

func (emptyPool) Budgets(context.Context, string) ([]client.BudgetUse, error) {
	return []client.BudgetUse{{Name: "topics", Pool: "orders"}}, nil
}

func TestAGroupsPageSaysThatItsPoolIsUsedUp(t *testing.T) {
	s := newSite(t)
	s.console.sourceOf = func(p Person) source { return emptyPool{s.people[p.Name]} }
	if _, body := s.get("admin", "/groups/"+groupName(1)); !strings.Contains(body, "the pool of share orders is used up") {
		t.Error("the budget looks unlimited")
	}
}
