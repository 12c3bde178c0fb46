package words

import (
	"testing"
	"time"
)

func TestWords(t *testing.T) {
	late := time.Date(2026, 3, 2, 23, 0, 0, 0, time.FixedZone("", -5*3600)) // the next day in UTC
	for _, c := range [][2]string{
		{Plural(1, "topic"), "1 topic"}, {Plural(0, "topic"), "0 topics"}, {Plural(3000, "topic"), "3000 topics"},
		{CountOf(1, "topic"), "1 topic"}, {CountOf(3000, "topic"), "3,000 topics"}, {CountOf(2, "copy"), "2 copies"},
		{Span(time.Second), "1 minute"}, {Span(90 * time.Minute), "90 minutes"}, {Span(14*24*time.Hour - time.Second), "14 days"},
		{Day(late), "3 March 2026"}, {ShortDay(late), "3 Mar 2026"}, {Date(late), "2026-03-03"},
		{Verb("table"), "query the tables of"}, {ShortVerb("table"), "query"}, {ShortVerb("new"), "new"},
		{Topics("s", "", false), "all topics of s"}, {Topics("s", "t", true), "the topics t* of s"}, {Topics("s", "t", false), "the topic t of s"},
		{Pattern("", false), "all"}, {Pattern("t", true), "t*"}, {Pattern("t", false), "t"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
