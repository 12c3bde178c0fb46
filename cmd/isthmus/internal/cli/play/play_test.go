package play

import "testing"

func TestAdvice(t *testing.T) {
	const hint = "no topic a (isthmus topic list shows all topics)"
	if got := Advice(hint); got != hint {
		t.Errorf("outside a playground: %q", got)
	}
	current = &Player{Account: Account{Name: "shop"}, Commands: []string{"topic", "consumer-group"}}
	defer func() { current = nil }()
	for text, want := range map[string]string{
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
