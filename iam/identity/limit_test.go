package identity

import (
	"errors"
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
)

// TestFloodLeavesSTSToOthers: callers from several addresses use up every shared limit. Credentials that have logged in before still work,
// also from one of those addresses, and so do new ones from another address.
func TestFloodLeavesSTSToOthers(t *testing.T) {
	w := newFixture(t, func(o *SigV4Options) {
		o.Limits = CallLimits{Source: Rate{0.001, 8}, Key: Rate{0.001, 2}, Overall: Rate{0.001, 12}}
	})
	n := byte(0)
	login := func(keys aws.Credentials, address string) error {
		n++
		w.keys = keys
		_, err := w.verifier.Authenticate(t.Context(), challenge(n), w.proof(t, challenge(n)), Peer{Address: address})
		return err
	}
	honest := w.keys
	if err := login(honest, "192.0.2.1:1"); err != nil {
		t.Fatal(err)
	}
	named := aws.Credentials{AccessKeyID: honest.AccessKeyID, SecretAccessKey: "guessed", SessionToken: "guessed"}
	for i := range 5 {
		if err := login(named, "192.0.2.1:1"); err == nil || (i == 4 && !errors.Is(err, ErrLimited)) {
			t.Fatalf("with the name of another's key: %v", err)
		}
	}
	for i := range 40 {
		invented := aws.Credentials{AccessKeyID: fmt.Sprintf("AKIAINVENTED%08d", i), SecretAccessKey: "guessed"}
		if err := login(invented, fmt.Sprintf("192.0.2.%d:1", 1+i%3)); err == nil || (i == 39 && !errors.Is(err, ErrLimited)) {
			t.Fatalf("with an invented key: %v", err)
		}
	}
	if err := login(honest, "192.0.2.1:1"); err != nil {
		t.Errorf("known credentials: %v", err)
	}
	if err := login(w.sts.session("333333333333", "analytics", prodID, "i-1"), "198.51.100.1:1"); err != nil {
		t.Errorf("new credentials from another address: %v", err)
	}
}

// TestTokensOfOthersUseUpNothing: neither forged tokens nor those of another identity keep a caller out, even at the same address.
func TestTokensOfOthersUseUpNothing(t *testing.T) {
	w := newIssued(t, func(o *OIDCOptions) { o.Limits = CallLimits{Rate{0.001, 2}, Rate{0.001, 2}, Rate{0.001, 2}} })
	login := func(proof []byte, port int) error {
		_, err := w.verifier.Authenticate(t.Context(), challenge(1), proof, Peer{Address: fmt.Sprint("192.0.2.1:", port)})
		return err
	}
	for i, want := range []error{ErrRefused, ErrRefused, ErrLimited} {
		forged := w.issuer.token(w.claims("forged"))
		copy(forged[len(forged)-8:], "AAAAAAAA")
		if err := login(forged, 1); !errors.Is(err, want) {
			t.Errorf("forged token %d: %v", i, err)
		}
	}
	for i, want := range []error{nil, nil, ErrLimited} {
		claims := w.claims(fmt.Sprint(i))
		claims["sub"] = "arn:aws:iam::222222222222:role/busy"
		if err := login(w.issuer.token(claims), 10+i); !errors.Is(err, want) {
			t.Errorf("token %d of a busy identity: %v", i, err)
		}
	}
	if err := login(w.issuer.token(w.claims("honest")), 2); err != nil {
		t.Error(err)
	}
}
