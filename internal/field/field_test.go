package field

import (
	"slices"
	"strings"
	"testing"
)

func valueOf(json string) Value {
	switch {
	case json == "":
		return Value{}
	case json[0] == '"':
		return Value{String, []byte(strings.Trim(json, `"`))}
	case json[0] == '{' || json[0] == '[':
		return Value{Composite, []byte(json)}
	case json == "null":
		return Value{Kind: Null}
	case json == "true" || json == "false":
		return Value{Bool, []byte(json)}
	}
	return Value{Number, []byte(json)}
}

func TestJudge(t *testing.T) {
	for text, want := range map[string][3]string{ // values that meet it, that don't, and that can't be judged
		"a=acme":                        {`"acme"`, `"Acme" "acme2" null`, `1 true ["acme"] {}`},
		"a != internal":                 {`"acme" ""`, `"internal" null`, `1 ["internal"]`},
		"a==42":                         {`42 42.0 4.2e1 "42"`, `43 "42.0"`, `true`},
		`a="42"`:                        {`"42"`, `"43"`, `42`},
		"a=null":                        {`null "null"`, `1 false "x"`, `{}`},
		"a!=null":                       {`1 "x" true`, `null`, `[]`},
		"a=true":                        {`true "true"`, `false`, `1`},
		"a>=100":                        {`100 1e3 "100.5"`, `99.9 "-1" null`, `"many" "NaN" true`},
		"a<9007199254740993":            {`9007199254740992`, `9007199254740993`, ``},
		"a>=9007199254740996":           {`9007199254740996.0 9.007199254740996e15 "9007199254740997"`, `9007199254740995.5 "9007199254740995"`, ``},
		"a<9223372036854775809":         {`9223372036854775808`, `9223372036854775809.0 9223372036854775810`, ``},
		"a=9007199254740993":            {`9007199254740993`, `9007199254740992`, ``},
		`a in 7,"8",0,9007199254740993`: {`7 7.0 7e0 "7" "8" -0 9007199254740993`, `8 "7.0" 70 9007199254740992`, `true`},
		"a in eu,uk":                    {`"eu" "uk"`, `"us" "eu,uk" null`, `1`},
		`a IN ( 1 , "x=,y" )`:           {`1 1.0 "x=,y"`, `2 "x="`, `true`},
		" a in [null,eu]\r\n":           {`null "eu"`, `"us"`, ``},
		`a="logged-in,in,away"`:         {`"logged-in,in,away"`, `"away"`, ``},
	} {
		c, err := ParseCondition(text)
		if err != nil || c.Unambiguous() != nil || c.Field != "a" {
			t.Fatalf("%q: %+v, %v", text, c, err)
		}
		for i, values := range want {
			for v := range strings.FieldsSeq(values) {
				if holds, ok := c.Judge(valueOf(v)); holds != (i == 0) || ok != (i < 2) {
					t.Errorf("%q of %s: holds %t, ok %t", text, v, holds, ok)
				}
			}
		}
		if holds, ok := c.Judge(Value{}); holds || !ok {
			t.Errorf("%q holds without the field", text)
		}
	}
}

func TestConditionsThatMeanSomethingElseAreRefused(t *testing.T) {
	for _, text := range []string{"a!=x,y", "a!='x'", "a!=“x”", "a!=", "a!=x and b=y", "a!=x&&b", "a not in x,y", "a in x,,y", "a!=x*", "a.*=x", `a!="x`, "a!==x"} {
		if c, err := ParseCondition(text); err == nil && c.Unambiguous() == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestTheAdviceKeepsTheOperator(t *testing.T) {
	c, _ := ParseCondition("tenant!='globex'")
	if advice := c.Unambiguous().Error(); !strings.Contains(advice, "'tenant!=A'") || strings.Contains(advice, "tenant=") || strings.Contains(advice, `="'globex'"`) {
		t.Error(advice)
	}
}

func FuzzParseCondition(f *testing.F) {
	f.Add(`a.b[0] in (1,"x\"",)`, "1")
	f.Fuzz(func(t *testing.T, text, value string) {
		c, err := ParseCondition(text)
		if err != nil {
			return
		}
		v := valueOf(value)
		if holds, _ := c.Judge(v); (holds && v.Kind != Null && !c.Holds(v)) || !c.Implies(c) {
			t.Errorf("%q of %q", text, value)
		}
	})
}

func TestDeepSelectionsAreComparedInOnePass(t *testing.T) {
	var kept, hashed Selection
	path := slices.Repeat(Path{"a"}, 200)
	for s, action := range map[*Selection]Action{&kept: Keep, &hashed: Hash} {
		if err := s.Add(path, action); err != nil {
			t.Fatal(err)
		}
	}
	if got, found := hashed.Beyond(&kept); found {
		t.Errorf("a hash shows more than %s", got)
	}
	if got, _ := kept.Beyond(&hashed); got != path.String() {
		t.Errorf("the kept path is %q", got)
	}
}

func TestAListImpliesALongerOne(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"a in 3,1", "a in 1,2,3"}: true, {"a=2", "a in 3,2,2"}: true, {`a="\u0041"`, `a in B,"A"`}: true,
		{"a in 1,4", "a in 1,2,3"}: false, {"a=1", `a in "1",2`}: false, {"a!=1", "a in 1,2"}: false,
	} {
		c, _ := ParseCondition(pair[0])
		if other, _ := ParseCondition(pair[1]); c.Implies(other) != want {
			t.Errorf("%q: want %t", pair, want)
		}
	}
}

func TestARangeIsWithinAWiderOne(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"a>=100", "a>=50"}: true, {"a>50", "a>=50.0"}: true, {"a<1", "a<2"}: true,
		{"a>=50", "a>50"}: false, {"a>=50", "a>=100"}: false, {"a<1", "a>0"}: false, {"a=1", "a=1"}: false,
	} {
		c, _ := ParseCondition(pair[0])
		if other, _ := ParseCondition(pair[1]); c.InRangeOf(other) != want {
			t.Errorf("%q: want %t", pair, want)
		}
	}
}
