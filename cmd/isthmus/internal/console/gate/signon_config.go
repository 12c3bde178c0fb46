package gate

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Config configures the console of a control node. Errors name its fields by the flags of isthmus control.
type Config struct {
	Listen          string // empty: the node has no console
	URL             string // at which browsers reach the console; empty: Listen, which must then be on loopback
	TLSCert, TLSKey string // PEM files; empty: plain text, on loopback or behind a proxy
	Issuer          string // URL of the OpenID Connect provider
	ClientID        string
	SecretFile      string   // has the client's secret; empty: the client has none
	Scopes          []string // beside openid
}

// Default returns the configuration of a node without a console.
func Default() Config { return Config{Scopes: []string{"email", "profile"}} }

// Validate reports every fault at once.
func (c Config) Validate() error {
	if c.Listen == "" {
		if c.URL+c.TLSCert+c.TLSKey+c.Issuer+c.ClientID+c.SecretFile != "" {
			return errors.New("the --console-... options need --console, the address of the console, such as 0.0.0.0:7443")
		}
		return nil
	}
	var faults []error
	if c.Issuer == "" || c.ClientID == "" {
		faults = append(faults, errors.New("--console needs --console-issuer and --console-client-id, because it never runs without a login (on your own machine, run isthmus console)"))
	} else if err := identity.CheckProvider(c.Issuer); err != nil {
		faults = append(faults, fmt.Errorf("--console-issuer: %w", err))
	}
	if (c.TLSCert == "") != (c.TLSKey == "") {
		faults = append(faults, errors.New("--console-tls-cert and --console-tls-key: give both or neither"))
	}
	if local, err := units.Loopback(c.Listen); err != nil {
		faults = append(faults, fmt.Errorf("--console: %w", err))
	} else {
		faults = append(faults, c.checkURL(local))
	}
	return errors.Join(faults...)
}

// checkURL makes sure that no cookie travels between a browser and another machine in plain text.
func (c Config) checkURL(local bool) error {
	if c.URL == "" {
		if !local {
			return errors.New("--console on an address that other machines reach needs --console-url, such as https://console.example.com, and either --console-tls-cert or a proxy with TLS at that URL")
		}
		return nil
	}
	u, err := url.Parse(strings.TrimSpace(c.URL))
	switch {
	case err != nil || u.Hostname() == "" || (u.Scheme != "https" && u.Scheme != "http"):
		return fmt.Errorf("--console-url %q: write https://HOST or https://HOST:PORT", c.URL)
	case u.User != nil || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "":
		return fmt.Errorf("--console-url %q: the console needs a host name of its own, without a path: write %s://%s", c.URL, u.Scheme, u.Host)
	case u.Scheme == "http" && (!slices.Contains(Loopback(), strings.ToLower(u.Hostname())) || c.TLSCert != ""):
		return fmt.Errorf("--console-url %q: write https://%s; http is only for localhost, without --console-tls-cert", c.URL, u.Host)
	}
	return nil
}

// Address returns the URL at which browsers reach a valid configuration's console, which listens at an address.
func (c Config) Address(listens net.Addr) *url.URL {
	if u, err := url.Parse(strings.TrimSpace(c.URL)); err == nil && c.URL != "" {
		return &url.URL{Scheme: u.Scheme, Host: strings.ToLower(u.Host)}
	}
	u := &url.URL{Scheme: "http", Host: listens.String()}
	if host, _, err := net.SplitHostPort(c.Listen); err == nil && host == "localhost" {
		u.Host = net.JoinHostPort(host, u.Port())
	}
	if c.TLSCert != "" {
		u.Scheme = "https"
	}
	return u
}

// ReadSecret returns the client's secret, or "" if it has none.
func (c Config) ReadSecret() (string, error) {
	if c.SecretFile == "" {
		return "", nil
	}
	raw, err := userfile.Read(c.SecretFile, 16*units.KiB)
	if err == nil {
		raw, err = userfile.Secret(raw)
	}
	if err != nil {
		return "", fmt.Errorf("--console-client-secret-file: %w", err)
	}
	secret := string(raw)
	if secret == "" {
		return "", fmt.Errorf("--console-client-secret-file: %s is empty: put the secret into it, or leave the option out for a client without one", c.SecretFile)
	}
	return secret, nil
}

// scopes returns the scopes to ask for, each once. People separate them with spaces, as providers' pages do, or with commas.
func (c Config) scopes() []string {
	all := []string{"openid"}
	for _, scope := range strings.Fields(strings.Join(c.Scopes, " ")) {
		if !slices.Contains(all, scope) {
			all = append(all, scope)
		}
	}
	return all
}
