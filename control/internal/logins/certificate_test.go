package logins

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// certify signs a template. Without an authority it signs itself.
func certify(w *world, by *testca.Pair, template *x509.Certificate) *testca.Pair {
	if template.NotBefore = w.now.Add(-48 * time.Hour); template.NotAfter.IsZero() {
		template.NotAfter = w.now.Add(24 * time.Hour)
	}
	return testca.MustSign(w.t, by, template)
}

func newAuthority(w *world, by *testca.Pair) *testca.Pair {
	return certify(w, by, testca.Authority(rand.Text()))
}

func (w *world) addRule(r *controlpb.CertificateRule) {
	w.t.Helper()
	if r.Groups = []string{"prod"}; CheckRule(r) != nil {
		w.t.Fatal(CheckRule(r))
	}
	w.change(&controlpb.UsersChange{Change: &controlpb.UsersChange_PutRule{PutRule: r}})
}

func (c connection) show(chain ...*testca.Pair) *controlpb.LoginAnswer {
	shown := &controlpb.ClientCertificate{}
	for _, s := range chain {
		shown.Chain = append(shown.Chain, s.Certificate.Raw)
	}
	return c.send(&controlpb.LoginStep{Step: &controlpb.LoginStep_Certificate{Certificate: shown}})
}

func TestCertificates(t *testing.T) {
	w := newWorld(t)
	corp, mesh, stranger := newAuthority(w, nil), newAuthority(w, nil), newAuthority(w, nil)
	w.addUser("alice", "secret", "prod")
	w.addRule(&controlpb.CertificateRule{Name: "a", Authorities: corp.PEM(), Pattern: "CN=([^,]+),OU=Services", User: "$1", LetterCase: "lower"})
	w.addRule(&controlpb.CertificateRule{Name: "b", Authorities: corp.PEM()})
	w.addRule(&controlpb.CertificateRule{Name: "c", Authorities: mesh.PEM(), Uri: true, Pattern: "spiffe://mesh/(.+)", User: "mesh/$1x"})
	of := func(by *testca.Pair, name, unit string) *testca.Pair {
		return certify(w, by, &x509.Certificate{Subject: pkix.Name{CommonName: name, OrganizationalUnit: []string{unit}}})
	}
	c, between := w.at("prod"), newAuthority(w, corp)
	login := c.show(of(corp, "Orders", "Services"))
	expect(t, login, "ok orders")
	expect(t, c.show(of(corp, "Bob", "People")), "ok CN=Bob,OU=People")
	expect(t, c.show(of(corp, "orders,OU=Services", "People")), `ok CN=orders\,OU\=Services,OU=People`)
	expect(t, c.show(of(between, "Orders", "Services"), between), "ok orders")
	expect(t, c.show(certify(w, mesh, &x509.Certificate{URIs: []*url.URL{{Scheme: "spiffe", Host: "mesh", Path: "/pay"}}})), "ok mesh/payx")

	expect(t, c.show(of(between, "Orders", "Services")), "wrong unknown authority")
	expect(t, c.show(of(stranger, "Orders", "Services"), stranger), "wrong unknown authority")
	expect(t, c.show(of(mesh, "Orders", "Services")), "wrong unknown authority")
	expect(t, c.show(of(corp, "Alice", "Services")), "wrong belongs to a user with a password")
	expect(t, c.show(of(corp, "mesh/payx", "Services")), "wrong belongs to certificate rule c")
	expect(t, c.show(certify(w, corp, &x509.Certificate{Subject: pkix.Name{CommonName: "x"}, NotAfter: w.now.Add(-time.Hour)})), "wrong expired")
	expect(t, c.show(certify(w, corp, &x509.Certificate{Subject: pkix.Name{CommonName: "x"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})), "wrong key usage")
	expect(t, c.show(), "wrong 0 certificates")
	expect(t, w.at("ads").show(of(corp, "Orders", "Services")), "wrong no certificate rule of group ads")

	if login.GetLifeMs() != (24 * time.Hour).Milliseconds() {
		t.Errorf("a life of %d ms", login.GetLifeMs())
	}
	w.addUser("orders", "secret", "prod")
	expect(t, c.renewal(login.GetTicket()), "wrong belongs to a user with a password")
}

func TestRulesThatCannotWorkAreRefused(t *testing.T) {
	ca := newAuthority(newWorld(t), nil).PEM()
	for want, r := range map[string]*controlpb.CertificateRule{
		"in PEM": {}, "its pattern": {Authorities: ca, Pattern: "a)|(b"}, "has $2": {Authorities: ca, Pattern: "(a)", User: "$2"},
		"a digit": {Authorities: ca, User: "$name"}, "neither": {Authorities: ca, LetterCase: "title"},
		"not a certificate": {Authorities: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("x")})},
	} {
		if err := CheckRule(r); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestLongChainsFromOneAddressDoNotBlockOthers(t *testing.T) {
	w := newWorld(t)
	corp, stranger := newAuthority(w, nil), newAuthority(w, nil)
	for n := range 30 {
		w.addRule(&controlpb.CertificateRule{Name: fmt.Sprint("r", n), Authorities: corp.PEM()})
	}
	hostile := w.at("prod")
	hostile.address = "10.0.0.66"
	for range 100 {
		hostile.show(stranger, stranger, stranger, stranger, stranger)
	}
	expect(t, hostile.show(stranger), "again from 10.0.0.66 are wrong")
	expect(t, w.at("prod").show(certify(w, corp, &x509.Certificate{Subject: pkix.Name{CommonName: "x"}})), "ok CN=x")
}

func TestAChangedRuleEndsOnlyTheLoginsThatItWouldRefuse(t *testing.T) {
	first := newWorld(t)
	corp, next := newAuthority(first, nil), newAuthority(first, nil)
	orders := certify(first, corp, &x509.Certificate{Subject: pkix.Name{CommonName: "orders"}})
	for what, c := range map[string]struct {
		to    *controlpb.CertificateRule
		stays bool
	}{
		"a further authority": {&controlpb.CertificateRule{Authorities: append(next.PEM(), corp.PEM()...), Pattern: "CN=(orders)", User: "$1"}, true},
		"a further name":      {&controlpb.CertificateRule{Authorities: corp.PEM(), Pattern: "CN=(billing|orders)", User: "$1"}, true},
		"another authority":   {&controlpb.CertificateRule{Authorities: next.PEM(), Pattern: "CN=(orders)", User: "$1"}, false},
		"another name":        {&controlpb.CertificateRule{Authorities: corp.PEM(), Pattern: "CN=(billing)", User: "$1"}, false},
		"another user":        {&controlpb.CertificateRule{Authorities: corp.PEM(), Pattern: "CN=(order)s", User: "$1"}, false},
		"URIs":                {&controlpb.CertificateRule{Authorities: corp.PEM(), Pattern: "CN=(orders)", User: "$1", Uri: true}, false},
	} {
		w := newWorld(t)
		w.addRule(&controlpb.CertificateRule{Name: "corp", Authorities: corp.PEM(), Pattern: "CN=(orders)", User: "$1"})
		login := w.at("prod").show(orders)
		expect(t, login, "ok orders")
		c.to.Name, c.to.Groups = "corp", []string{"prod"}
		w.change(&controlpb.UsersChange{Replace: true, Change: &controlpb.UsersChange_PutRule{PutRule: c.to}})
		w.expectStanding(what, login, c.stays)
	}
}

func TestAuthoritiesAreNamedAllOrNone(t *testing.T) {
	w := newWorld(t)
	corp := newAuthority(w, nil)
	pinned := certify(w, newAuthority(w, nil), &x509.Certificate{Subject: pkix.Name{CommonName: "orders"}})
	w.addRule(&controlpb.CertificateRule{Name: "a", Authorities: corp.PEM()})
	w.addRule(&controlpb.CertificateRule{Name: "b", User: "b/$0", Authorities: append(corp.PEM(), pinned.PEM()...)})
	w.addIssuer(&controlpb.TokenIssuer{Name: "sso", Url: issuerURL})
	want := [][]byte{corp.Certificate.RawSubject, pinned.Certificate.RawSubject, pinned.Certificate.RawIssuer}
	if got := w.AuthorityNames(w.state.LoginSources("prod")); !reflect.DeepEqual(got, want) {
		t.Errorf("named %q, want %q", got, want)
	}
	for _, name := range []string{"c", "d"} {
		long := certify(w, nil, &x509.Certificate{Subject: pkix.Name{CommonName: strings.Repeat(name, maxAuthorityNames/2)}})
		w.addRule(&controlpb.CertificateRule{Name: name, User: name + "/$0", Authorities: long.PEM()})
	}
	if got := w.AuthorityNames(w.state.LoginSources("prod")); got != nil {
		t.Errorf("named %d authorities of a list that doesn't fit", len(got))
	}
}
