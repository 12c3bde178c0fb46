package play

import "testing"

func TestAdvice(t *testing.T) {
	const hint = "no topic a (isthmus topic list shows all topics)"
	if got := Advice(hint); got != hint {
		t.Errorf("outside a playground: %q", got)
	}
	current = &Player{Account: Account{Name: "shop"}, All: []Account{{Name: "owner"}}, Commands: []string{"topic", "consumer-group", "grant"}}
	defer func() { current = nil }()
	for text, want := range map[string]string{
		"(an operator can create it: isthmus grant create)": "(an operator can create it: ISTHMUS_PLAY=owner isthmus grant create)",
		hint: "no topic a (ISTHMUS_PLAY=shop isthmus topic list shows all topics)",
		"run isthmus topic list, or:\n  isthmus consumer-group list": "run ISTHMUS_PLAY=shop isthmus topic list, or:\n  ISTHMUS_PLAY=shop isthmus consumer-group list",
	} {
		if got := Advice(text); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	for _, text := range []string{"run ISTHMUS_PLAY=ads isthmus topic list", "so isthmus has no replicas", "run ./isthmus topic list", "see isthmus topics"} {
		if got := Advice(text); got != text {
			t.Errorf("%q has become %q", text, got)
		}
	}
}
