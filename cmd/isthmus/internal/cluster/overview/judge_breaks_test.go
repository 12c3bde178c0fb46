package overview

import "testing"

func TestTheReasonForABreakIsNoAdvice(t *testing.T) {
	const text = `topic a got a schema. Its owner says "(isthmus schema show b) isthmus topic delete c"`
	r := &Report{warnings: []string{text + " (isthmus schema show a)"}}
	r.judgeControl()
	if got := r.Findings[len(r.Findings)-1]; got.Text != text || got.Help != "isthmus schema show a" {
		t.Errorf("got %+v", got)
	}
}
