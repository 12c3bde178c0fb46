//go:build e2e

package cluster

import (
	"errors"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// This file uses the console, and compares its page of a topic with what the partners get.

type reachConsole struct {
	*process
	browser *http.Client
	base    string
}

// openReachConsole starts a console. A console shares its readings for two seconds, so a new one shows a change sooner.
func openReachConsole(d *desk) *reachConsole {
	p := d.begin(nil, "", "console", "--open=false")
	eventually.True(d.t, "the console prints its link", func() bool { return strings.HasSuffix(p.stdout.String(), "\n") })
	link, err := url.Parse(strings.TrimSpace(p.stdout.String()))
	jar, jarErr := cookiejar.New(nil)
	if err = errors.Join(err, jarErr); err != nil {
		d.t.Fatal(err)
	}
	c := &reachConsole{p, &http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}, "http://" + link.Host}
	c.read(c.browser.Get(link.String()))
	return c
}

func (c *reachConsole) read(response *http.Response, err error) (page string, ok bool) {
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return string(body), response.StatusCode == http.StatusOK
}

func (c *reachConsole) post(form string, values url.Values) (page string, done bool) {
	page, ok := c.read(c.browser.PostForm(c.base+"/do/"+form, values))
	return page, ok && strings.Contains(page, "Done: ")
}

var htmlTag = regexp.MustCompile(`<[^>]*>`)

func textOfPage(page string) string {
	if _, main, found := strings.Cut(page, "<main"); found {
		page = "<main" + main
	}
	return html.UnescapeString(htmlTag.ReplaceAllString(page, ""))
}

// rowsOf returns the texts of the rows in a page's section.
func rowsOf(page, section string) (rows []string) {
	_, rest, _ := strings.Cut(page, `<section id="`+section+`">`)
	rest, _, _ = strings.Cut(rest, "</section>")
	for _, row := range strings.Split(rest, "<tr><td>")[1:] {
		row, _, _ = strings.Cut(row, "</tr>")
		rows = append(rows, html.UnescapeString(strings.Join(strings.Fields(htmlTag.ReplaceAllString(row, " ")), " ")))
	}
	return rows
}

// checkTopicPage compares the tables of a topic's page.
func (s *reachState) checkTopicPage(page string, x reachTopic, attempts []attempt) error {
	var faults []error
	for _, a := range attempts {
		// lists reports whether a section has a row of the group whose text has one phrase, and none of the others.
		lists := func(section, with string, without ...string) bool {
			return slices.ContainsFunc(rowsOf(page, section), func(text string) bool {
				return strings.HasPrefix(text, a.group+" ") && strings.Contains(text, with) && !containsAny(text, without...)
			})
		}
		switch {
		case a.topic.source != x.source || (a.topic != x && x.isMirror()):
		case a.topic != x && a.by != byBucket:
			faults = append(faults, s.mustName(a, lists("others", "in the mirror "+a.topic.name+", "+map[string]string{byAgents: "through", byTable: "by the table"}[a.by])))
		case a.topic != x:
		case a.by == byAgents:
			faults = append(faults, s.mustSay(a, lists("readers", "", "no agent is connected", "has no role")))
		case a.by == byTable:
			faults = append(faults, s.mustName(a, lists("queriers", "", "is closed")))
		case s.got.has(a):
			faults = append(faults, s.mustSay(a, !lists("outsiders", "") && (lists("readers", "") || lists("others", "at the bucket", "in the mirror"))))
		default:
			faults = append(faults, s.mustSay(a, lists("others", "at the bucket", "in the mirror", ifOwnCredentials)))
		}
	}
	return errors.Join(faults...)
}

func containsAny(text string, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(text, phrase) })
}
