package access

import "testing"

func TestTheAddressOfAGuest(t *testing.T) {
	for address, want := range map[string]bool{
		"acme.streams.example:9093": true, "10.0.0.1:65535": true, "[fd00::1]:9093": true,
		"acme": false, ":9093": false, "acme:0": false, "acme:65536": false, "fd00::1:9093": false, "acme:9093\n": false, "a b:9093": false,
	} {
		if got := isGuestAddress(address); got != want {
			t.Errorf("%q: %t", address, got)
		}
	}
}
