package catalog

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog/glue"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// Config has the options of a catalog.
type Config struct {
	Login login.Config

	Listen          string
	Advertise       string // URL at which engines reach it; empty: that of Listen
	TLSCert, TLSKey string // PEM files; empty: plain text
	Insecure        bool   // allow plain text beyond loopback
	Proxies         []string

	HTTP, Health, Metrics string // addresses; empty: none

	GroupRate int         // requests a second
	Cache     units.Bytes // of metadata files
	STS       string      // URL; empty: the region's
	Glue      []string    // as glue.ParseTargets reads them
}

// Default returns the options of a catalog on this machine.
func Default() Config {
	return Config{Login: login.Default(), Listen: "127.0.0.1:8181", HTTP: "127.0.0.1:7483", GroupRate: 100, Cache: 128 * units.MiB}
}

// Validate reports every fault at once.
func (c *Config) Validate() error {
	faults := []error{c.Login.Check(), usage.PlainText(c.Listen, "--listen", "add --tls-cert and --tls-key", c.Insecure || c.TLSCert != "")}
	fault := func(format string, a ...any) { faults = append(faults, fmt.Errorf(format, a...)) }
	if c.HTTP != "" {
		faults = append(faults, usage.LoopbackOnly(c.HTTP, "--http"))
	}
	if (c.TLSCert == "") != (c.TLSKey == "") {
		fault("--tls-cert and --tls-key: give both or neither")
	}
	if host, _, err := net.SplitHostPort(c.Listen); err == nil && c.Advertise == "" && (host == "" || net.ParseIP(host).IsUnspecified()) {
		fault("--listen %s is every address of this machine: name the one that engines use with --advertise https://HOST", c.Listen)
	}
	if c.Advertise != "" {
		if _, err := ParseURL(c.Advertise); err != nil {
			fault("--advertise %w", err)
		}
	}
	if c.GroupRate < 1 {
		fault("--group-rate %d: it must be at least 1", c.GroupRate)
	}
	if c.STS != "" && !strings.HasPrefix(c.STS, "https://") && !strings.HasPrefix(c.STS, "http://") {
		fault("--sts-endpoint %q: write https://HOST", c.STS)
	}
	if _, err := glue.ParseTargets(c.Glue); err != nil {
		fault("--glue %w", err)
	}
	_, err := parseProxies(c.Proxies)
	return errors.Join(append(faults, err)...)
}

// ParseURL returns the URL of a catalog as engines need it, without /v1 or a slash at the end.
func ParseURL(text string) (string, error) {
	scheme, rest, _ := strings.Cut(strings.TrimSpace(text), "://")
	url := strings.ToLower(scheme) + "://" + strings.TrimSuffix(strings.TrimRight(rest, "/"), "/v1")
	if !table.IsCatalogURL(url) {
		return "", fmt.Errorf("%q: write a URL such as https://tables.example.com or https://tables.example.com:8181", text)
	}
	return url, nil
}

func parseProxies(texts []string) (all []netip.Prefix, err error) {
	for _, text := range texts {
		text = strings.TrimSpace(text)
		if one, err := netip.ParseAddr(text); err == nil {
			text = netip.PrefixFrom(one, one.BitLen()).String()
		}
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, fmt.Errorf("--trusted-proxies %q: write an address or a network, such as 10.0.0.0/16", text)
		}
		all = append(all, network)
	}
	return all, nil
}
