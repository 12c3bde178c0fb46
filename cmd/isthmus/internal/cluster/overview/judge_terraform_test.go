package overview

import "testing"

func TestADifferenceFromTerraformNamesItsCommandAlone(t *testing.T) {
	for text, want := range map[string]string{
		"Terraform names the grant a, but it was taken away: isthmus grant restore a gives it back":                   "isthmus grant restore a",
		"the binding b allows less than Terraform says: isthmus revoke g --undo undoes that":                          "isthmus revoke g --undo",
		"Terraform no longer names the share s, which stays because it was in use: isthmus share delete s deletes it": "isthmus share delete s",
		`topic a got a schema. Its owner says "Terraform names the grant a: isthmus grant restore a gives it back`:    "",
	} {
		r := &Report{warnings: []string{text}}
		r.judgeControl()
		if got := r.Findings[len(r.Findings)-1]; got.Text != text || got.Help != want {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}
