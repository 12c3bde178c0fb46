package root

import (
	"strings"
	"testing"
)

func TestTableRoleIsPrinted(t *testing.T) {
	t.Parallel()
	const role = "iam policy --role table --bucket bkt --cluster c --share s "
	for line, c := range map[string]struct {
		code  int
		words []string
	}{
		role + "--topic paid --topic web-*=2099-06-30 --until 2099-01-31":                           {0, []string{"tables/s/paid/*", "2099-02-01T00:00:00Z", "tables/s/web-*", "2099-07-01T00:00:00Z", "--tags"}},
		role + "--topic paid --tags":                                                                {0, []string{`"Key":"isthmus:tables"`, `"Value":"topic:paid"`}},
		role + "--cloud gcp --project acme-prod --member user:a@b.example --until 2099-01-31 -o sh": {0, []string{"objects/c/tables/s/", "request.time"}},
		role + "--topic a*b":    {2, []string{"--topic", "paid-*"}},
		role + "--topic paid=":  {2, []string{"--until"}},
		role + "--topic =never": {2, []string{"names no topic"}},
		"iam policy --role fetch --bucket bkt --cluster c --share s --topic paid":                    {2, []string{"only --role table"}},
		"iam session-policy --role table --bucket bkt --cluster c --share s --topic paid":            {0, []string{"tables/s/paid/*"}},
		"iam trust --role table --principal 3333-3333-3333 --group g --cluster c":                    {0, []string{"arn:aws:iam::333333333333:root", "c/g"}},
		"iam trust --role table --principal 333333333333 --group g --cluster c --allow-session-tags": {2, []string{"--allow-session-tags"}},
		"iam trust --catalog-role arn:aws:iam::111111111111:role/x --group g --cluster c":            {2, []string{"--role table"}},
	} {
		code, stdout, stderr := command(t, strings.Fields(line)...)
		for _, word := range c.words {
			if code != c.code || !strings.Contains(stdout+stderr, word) {
				t.Errorf("isthmus %s: code %d, want %d and %q: %s%s", line, code, c.code, word, stdout, stderr)
			}
		}
	}
}
