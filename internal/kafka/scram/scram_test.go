package scram

import (
	"bytes"
	"encoding/base64"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl"
	franz "github.com/twmb/franz-go/pkg/sasl/scram"
)

func salted(t testing.TB, m Mechanism, password string, c Challenge) []byte {
	t.Helper()
	b, err := m.Salted(password, c.Salt, c.Iterations)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestAnotherClientLogsIn with franz-go's SCRAM, which also checks the server's signature.
func TestAnotherClientLogsIn(t *testing.T) {
	auth := franz.Auth{User: "a=b,c", Pass: "secret"}
	for m, mechanism := range map[Mechanism]sasl.Mechanism{SHA256: auth.AsSha256Mechanism(), SHA512: auth.AsSha512Mechanism()} {
		session, message, err := mechanism.Authenticate(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		first, err := ParseFirst(message)
		if err != nil || first.User != auth.User {
			t.Fatalf("%+v, %v", first, err)
		}
		c := Challenge{first.Nonce + "server", []byte("salt"), MinIterations}
		if _, message, err = session.Challenge([]byte(c.String())); err != nil {
			t.Fatal(err)
		}
		if _, err := m.Verify(m.Keys(salted(t, m, "other", c)), first, c, message); !errors.Is(err, ErrProof) {
			t.Errorf("%s with another password: %v", m, err)
		}
		signature, err := m.Verify(m.Keys(salted(t, m, auth.Pass, c)), first, c, message)
		if err != nil {
			t.Fatal(err)
		}
		if done, _, err := session.Challenge(signature); !done || err != nil {
			t.Errorf("%s: the client does not accept the signature: %v", m, err)
		}
	}
}

func TestTheLastNonceMustEndWithTheServers(t *testing.T) {
	first, _ := ParseFirst(ClientFirst("alice", "client"))
	c := Challenge{"clientserver", []byte("salt"), MinIterations}
	password := salted(t, SHA256, "secret", c)
	for nonce, right := range map[string]bool{"clientserver": true, "clientclientserver": true, "server": false, "clientserverx": false, "": false} {
		final := "c=biws,r=" + nonce
		proof := SHA256.mac(SHA256.Keys(password).Stored, first.bare+","+c.String()+","+final)
		for i, b := range SHA256.mac(password, "Client Key") {
			proof[i] ^= b
		}
		if _, err := SHA256.Verify(SHA256.Keys(password), first, c, []byte(final+",p="+base64.StdEncoding.EncodeToString(proof))); (err == nil) != right {
			t.Errorf("nonce %q: %v", nonce, err)
		}
	}
}

func TestFirstMessages(t *testing.T) {
	for message, want := range map[string]string{
		"n,,n=a,r=x": "", "y,,n=a,r=x": "", "n,a=a,n=a,r=x,other=1": "", "n,,n=ä,r=x": "",
		"n,a=b,n=a,r=x": "authorization id", "p=tls-unique,,n=a,r=x": "channel binding", "n,,n=a=b,r=x": "escape", "n,,n=,r=x": "empty",
		"n,,n=a,r=": "nonce", "n,,n=a,r=x,tokenauth=true": "delegation", "n,,m=x,n=a,r=x": "malformed", "n,,n=\xff,r=x": "malformed", "": "malformed",
		"n,,n=a,r=" + strings.Repeat("x", MaxMessage): "at most",
	} {
		if _, err := ParseFirst([]byte(message)); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%.40q: %v, want %q", message, err, want)
		}
	}
}

// FuzzExchange: whatever first message is accepted, the right password logs in, and no other last message does.
func FuzzExchange(f *testing.F) {
	f.Add([]byte("n,,n=a=2Cb,r=x,e=1"), []byte("c=biws,r=xy,p=AAAA"))
	password := bytes.Repeat([]byte{7}, SHA256.Size())
	f.Fuzz(func(t *testing.T, message, last []byte) {
		if c, err := ParseChallenge(last); err == nil && c.String() != string(last) {
			t.Fatalf("%q is read as %q", last, c)
		}
		first, err := ParseFirst(message)
		if err != nil {
			return
		}
		c := Challenge{first.Nonce + "y", []byte("salt"), MinIterations}
		right := SHA256.ClientFinal([]byte("n,,"+first.bare), c, password)
		if _, err := SHA256.Verify(SHA256.Keys(password), first, c, right); err != nil {
			t.Fatal(err)
		}
		if _, err := SHA256.Verify(SHA256.Keys(password[1:]), first, c, last); err == nil {
			t.Fatalf("%q is accepted", last)
		}
	})
}
