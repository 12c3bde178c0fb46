package field

import (
	"fmt"
	"strings"
	"testing"
)

func TestAListIsReadAsPeopleSaveIt(t *testing.T) {
	for text, want := range map[string]string{
		"8\r\n\r\n 7 \r\n\ufeff8\r\n":        "7\n8",
		"b\ra":                               "a\nb",
		"Acme Inc\n\"a,b\"\nYQ==\n\"7\"\n-1": "\"7\"\n\"Acme Inc\"\n\"YQ==\"\n\"a,b\"\n-1",
		"\n \n":                              "it has no value",
		"1\n\n2,ada":                         "line 3 has a comma",
		"1;2":                                "line 1 has a comma",
		"'1'":                                "line 1 has a stray quote",
		"1\u200b":                            "line 1 has a stray quote or an invisible character",
		"1\nnull":                            "line 2 is null",
		"1\n2\n3\n4\n5\n6":                   "it has more than 5 values",
	} {
		got, err := ReadList(text, 5)
		if (err == nil && got != want) || (err != nil && !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestAListWithoutItsValuesImpliesOnlyItself(t *testing.T) {
	of := func(name, values string) Condition {
		c, _ := InList("a", NewList(name, values))
		return c
	}
	short, _ := ParseCondition("a in 8,7")
	got := fmt.Sprint(of("x", "").Implies(of("x", "7")), of("x", "").Implies(of("y", "7")), of("x", "7").Implies(of("y", "")),
		of("x", "7").Implies(of("y", "7\n8")), of("x", "7").Implies(short), short.Implies(of("x", "7")))
	if got != "true false false true true false" {
		t.Error(got)
	}
}

func FuzzReadList(f *testing.F) {
	f.Add("7\r\n\"a,\\n\"\nb c")
	f.Fuzz(func(t *testing.T, text string) {
		values, err := ReadList(text, 100)
		if err != nil {
			return
		}
		if again, err := ReadList(values, 100); again != values {
			t.Errorf("%q becomes %q: %v", values, again, err)
		}
		c, _ := InList("a", NewList("x", values))
		for line := range strings.SplitSeq(values, "\n") {
			if holds, _ := c.Judge(Value{String, []byte(parseOperand(line).text)}); !holds {
				t.Errorf("%q lacks %q", values, line)
			}
		}
	})
}
