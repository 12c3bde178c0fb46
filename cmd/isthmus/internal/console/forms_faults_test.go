package console

import "testing"

func TestAFaultAdvisesNoFlag(t *testing.T) {
	f := &form{words: []string{"grant", "create"}, Fields: []*field{{Name: "until", Label: "Until", flag: "until", Value: "1d"}}}
	const terminal = "\nThe form has no field for what this needs. In a terminal, this command says more:\n  isthmus grant create --until 1d"
	const command = "an admin first runs:\n  isthmus binding alter acme --roles fetch,produce"
	for text, want := range map[string]string{
		"it expired: give a new expiry with --until":               "it expired: give a new expiry with “Until”",
		"It shows more. If that is meant, add --widen-filters":     "It shows more." + terminal,
		"the name is taken: choose another with --name":            "the name is taken" + terminal,
		"no role (isthmus share role --group a creates it). Retry": "no role (isthmus share role --group a creates it). Retry",
		"check its name, or name its share with --share. Retry":    "check its name. Retry",
		"there is no topic a--b":                                   "there is no topic a--b",
		command:                                                    command,
	} {
		if got := f.inFormsWords(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
