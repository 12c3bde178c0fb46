package main

import (
	"strings"
	"testing"
)

func TestLicensesAreKnownOrRefused(t *testing.T) {
	const (
		two   = "Redistribution and use in source and binary forms, with or without\r\nmodification, are permitted provided that"
		three = two + " the names may not be used to endorse or promote products derived from this software"
		gpl   = "GNU GENERAL PUBLIC LICENSE\nVersion 3, 29 June 2007"
	)
	for _, c := range []struct {
		texts         map[string]string
		want, refusal string
	}{
		{texts: map[string]string{"LICENSE": two}, want: "BSD-2-Clause"},
		{texts: map[string]string{"LICENSE": three, "PATENTS": "A grant."}, want: "BSD-3-Clause"},
		{texts: map[string]string{"LICENSE": three, "a/LICENSE": two, "b/COPYING": two}, want: "BSD-2-Clause BSD-3-Clause"},
		{texts: map[string]string{"LICENSE": gpl}, refusal: "unknown licence in LICENSE"},
		{texts: map[string]string{"LICENSE": two, "notices/COPYING": gpl}, refusal: "unknown licence in notices/COPYING"},
		{texts: map[string]string{"LICENSE": two + " Everyone is permitted to copy and distribute verbatim copies"}, refusal: "further terms in LICENSE"},
		{texts: map[string]string{"LICENSE": two, "NOTICE": "The “Commons Clause” applies."}, refusal: "further terms in NOTICE"},
		{texts: map[string]string{"NOTICE": "By somebody."}, refusal: "has no licence"},
	} {
		m := module{texts: c.texts}
		err := m.identify()
		if c.refusal != "" {
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%q: %v, want an error with %q", c.texts, err, c.refusal)
			}
		} else if got := strings.Join(m.licenses, " "); err != nil || got != c.want {
			t.Errorf("%q: %s, %v, want %s", c.texts, got, err, c.want)
		}
	}
}
