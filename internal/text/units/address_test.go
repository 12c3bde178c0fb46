package units

import (
	"strings"
	"testing"
)

func TestAddressesAsTyped(t *testing.T) {
	for _, c := range []struct{ typed, listen, dial string }{
		{" a.example:7400/\r", "a.example:7400", "a.example:7400"},
		{"LOCALHOST:7400", "localhost:7400", "localhost:7400"},
		{":7400", ":7400", "127.0.0.1:7400"},
		{"0.0.0.0:7400", "0.0.0.0:7400", "127.0.0.1:7400"},
		{"7400", "7400", "127.0.0.1:7400"},
		{"[::1]:7400/", "[::1]:7400", "[::1]:7400"},
		{"http://a/", "http://a/", "http://a/"},
		{"", "", ""},
	} {
		if listen, dial := TidyAddress(c.typed), DialAddress(c.typed); listen != c.listen || dial != c.dial {
			t.Errorf("%q becomes %q and %q, want %q and %q", c.typed, listen, dial, c.listen, c.dial)
		}
	}
}

func TestWrongAddressesNameTheirFault(t *testing.T) {
	for address, want := range map[string]string{
		"https://a:7400": "leave out https://", "https://a": "leave out https://", "a:1 b:2": "needs commas", "a:1;b:2": "needs commas",
		"a.example": "a port", "::1:7400": "brackets", "a:74000": "up to 65535", "a:7400/v1": "up to 65535",
	} {
		if _, _, err := SplitAddress(address); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", address, err, want)
		}
	}
}

func TestLoopback(t *testing.T) {
	for address, want := range map[string]bool{"LocalHost:1": true, "127.0.0.2:1": true, "[::1]:1": true, ":1": false, "0.0.0.0:1": false, "localhost.example:1": false} {
		if got, err := Loopback(address); err != nil || got != want {
			t.Errorf("Loopback(%q) = %v, %v", address, got, err)
		}
	}
}
