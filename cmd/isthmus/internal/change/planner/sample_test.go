package planner

import "testing"

func TestConditionsThatDifferInLetterCase(t *testing.T) {
	for _, c := range []struct {
		condition, value string
		want             bool
	}{
		{`tenant!=Globex`, `{"tenant":"globex","name":"Globex"}`, true},
		{`Buyer.Name!="Acme, Inc."`, `{"Buyer":{"Name":"acme, inc."}}`, true},
		{`tenant!=globex`, `{"tenant":"globex"}`, false},
		{`tenant=Globex`, `{"tenant":"Globex"}`, false},
		{`type!=ID`, `{"id":1,"type":"x"}`, false},
		{`tenant!=Globex`, `"globex"`, false},
	} {
		if got := differsInCase(c.condition, [][]byte{[]byte(c.value), nil}); got != c.want {
			t.Errorf("%s with %s: %t", c.condition, c.value, got)
		}
	}
}
