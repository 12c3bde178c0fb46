package tabletoken

import (
	"strings"
	"testing"
	"time"
)

var (
	key, hash = []byte("key"), []byte("hash")
	issued    = time.Unix(1_800_000_000, 0)
)

func TestTokenEndsWithItsTimeSecretAndKey(t *testing.T) {
	token := New(key, "lab/spark", hash, issued)
	if Login(token) != "lab/spark" || !Valid(key, token, hash, issued.Add(Life-time.Second)) {
		t.Fatalf("%s is not a valid token of lab/spark", token)
	}
	for name, valid := range map[string]bool{
		"expired":        Valid(key, token, hash, issued.Add(Life)),
		"rotated":        Valid(key, token, []byte("other"), issued),
		"other cluster":  Valid([]byte("other"), token, hash, issued),
		"other login":    Valid(key, strings.Replace(token, "lab/", "ads/", 1), hash, issued),
		"a later expiry": Valid(key, strings.Replace(token, "~18", "~19", 1), hash, issued),
	} {
		if valid {
			t.Errorf("%s: the token is valid", name)
		}
	}
}

func FuzzValid(f *testing.F) {
	token := New(key, "lab", hash, issued)
	f.Add(token)
	f.Add(strings.Replace(token, "~18", "~+018", 1))
	f.Fuzz(func(t *testing.T, given string) {
		if valid := Valid(key, given, hash, issued); valid != (given == token) {
			t.Errorf("%q of %q is valid: %v", given, Login(given), valid)
		}
	})
}
