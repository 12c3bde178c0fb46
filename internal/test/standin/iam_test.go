package standin

import "testing"

func TestExtract(t *testing.T) {
	const name = "projects/_/buckets/acme/objects/lake/orders/order_date=2019-11-03/x"
	for template, want := range map[string]string{
		"/order_date={date}/": "2019-11-03", "buckets/{name}/": "acme", "/orders/{rest}": "order_date=2019-11-03/x", "{start}/": "projects", "/{x}/none/": "", "none/{x}": "",
	} {
		if got := extract(name, template); got != want {
			t.Errorf("%s: %q, want %q", template, got, want)
		}
	}
}

func TestConditions(t *testing.T) {
	r := azureRequest{"read", "Blob.List", map[string]string{"@Request[p]": "a/b/c"}}
	for text, want := range map[string]bool{
		"": true, "ActionMatches{'read'}": true, "!(ActionMatches{'read'})": false, "ActionMatches{'read'} AND NOT SubOperationMatches{'Blob.List'}": false,
		"@Request[p] StringStartsWith 'a/'": true, "@Request[p] StringEquals 'a/'": false, "@Request[p] StringLike 'a/*/c'": true, "@Request[p] StringLike 'a/*/d'": false,
		"@Resource[p] StringStartsWith ''": false, "ActionMatches{'x'} AND ActionMatches{'x'} OR ActionMatches{'read'}": true,
	} {
		if c, err := parse(text); err != nil || c(r) != want {
			t.Errorf("%s: not %v, %v", text, want, err)
		}
	}
	for _, text := range []string{"Unknown{'x'}", "(ActionMatches{'x'}", "ActionMatches{'x'} ActionMatches{'x'}", "ActionMatches{'x'} AND", "@Request[p] NumericEquals '1'"} {
		if _, err := parse(text); err == nil {
			t.Errorf("%s: no error", text)
		}
	}
}
