package shell

import "testing"

func TestQuote(t *testing.T) {
	for text, want := range map[string]string{
		"/var/lib/isthmus": "/var/lib/isthmus", "2=10.0.0.2:7400": "2=10.0.0.2:7400", "": "''", "/my data": "'/my data'", "~/$HOME": "'~/$HOME'",
		"/Bob's": `'/Bob'\''s'`, "s3://b?region=a&ca=c": "'s3://b?region=a&ca=c'", "[::1]:7400": "'[::1]:7400'", "=ls": "'=ls'",
	} {
		if got := Quote(text); got != want {
			t.Errorf("Quote(%q) = %s, want %s", text, got, want)
		}
	}
}
