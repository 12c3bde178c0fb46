package agent

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/agent/internal/logins"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Listener is an address for Kafka clients.
type Listener struct {
	Name      string // the same at all agents of the group
	Address   string // to listen on
	Advertise string // HOST:PORT for clients; empty: as Address, on the host of Config.Advertise if Address has none
	TLSCert   string // PEM files; empty: plain text
	TLSKey    string
	Logins    []string // of LoginWays; may be empty only on loopback, where it means NoLogins
}

// LoginWays returns the ways in which clients can log in. scram stands for both of its kinds.
func LoginWays() []string {
	return []string{"scram", "scram-sha-512", "scram-sha-256", "plain", "oauthbearer", "certificate", NoLogins}
}

// NoLogins stands in place of the ways to log in at a listener that serves every client.
const NoLogins = "none"

// maxListeners is what fits into an agent's gossip.
const maxListeners = 8

var listenerName = lazyregexp.New(`^[a-z0-9]([a-z0-9-]{0,13}[a-z0-9])?$`)

// listeners returns all listeners, that of --kafka first.
func (c *Config) listeners() []Listener {
	if c.Kafka == "" && len(c.Listeners) > 0 {
		return c.Listeners
	}
	first := Listener{Name: wire.DefaultListener, Address: c.Kafka, Advertise: c.Advertise, TLSCert: c.TLSCert, TLSKey: c.TLSKey, Logins: c.KafkaLogins}
	return append([]Listener{first}, c.Listeners...)
}

// checkListeners reports every fault of the listeners.
func (c *Config) checkListeners() error {
	var faults []error
	names := map[string]bool{}
	for _, l := range c.Listeners {
		switch {
		case l.Name == wire.DefaultListener:
			faults = append(faults, errors.New("--listener: the name default belongs to --kafka: choose another, such as secure"))
		case !listenerName.MatchString(l.Name):
			faults = append(faults, fmt.Errorf("--listener %q: name it with up to 15 lower-case letters, digits and dashes, such as secure", l.Name))
		case names[l.Name]:
			faults = append(faults, fmt.Errorf("--listener %s is there twice: give each its own name", l.Name))
		}
		names[l.Name] = true
	}
	all := c.listeners()
	if len(all) > maxListeners {
		faults = append(faults, fmt.Errorf("--listener: an agent can have %d listeners, not %d", maxListeners, len(all)))
	}
	if len(all) == len(c.Listeners) && (c.TLSCert != "" || len(c.KafkaLogins) > 0) {
		faults = append(faults, errors.New("--tls-cert and --kafka-logins apply to --kafka, which is turned off: write tls-cert= and logins= into each --listener"))
	}
	for _, l := range all {
		faults = append(faults, l.check(c))
	}
	if d := c.Wire.MaxReauth; d != 0 && d < time.Second {
		faults = append(faults, fmt.Errorf("--connections-max-reauth %v: use at least 1s, or 0 for no limit. Some clients fail below 1m", d))
	}
	return errors.Join(faults...)
}

// option returns how the user sets one of the listener's keys.
func (l Listener) option(key string) string {
	switch {
	case l.Name != wire.DefaultListener:
		return key + "= of --listener " + l.Name
	case key == "address":
		return "--kafka"
	case key == "logins":
		return "--kafka-logins"
	}
	return "--" + key
}

func (l Listener) check(c *Config) error {
	var faults []error
	add := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	pair, tls := "--tls-cert and --tls-key", l.TLSCert != ""
	if l.Name != wire.DefaultListener {
		pair = "tls-cert= and " + l.option("tls-key")
	}
	if tls != (l.TLSKey != "") {
		add("%s: give both or neither", pair)
	}
	tls = tls || c.certified(l)
	faults = append(faults, usage.PlainText(l.Address, l.option("address"), "give it a certificate with "+pair, c.Insecure || tls))
	if l.Advertise != "" {
		if _, _, err := splitAdvertised(l.Advertise); err != nil {
			add("%s %q: write HOST:PORT: %w", l.option("advertise"), l.Advertise, err)
		} else if strings.ContainsAny(strings.ReplaceAll(strings.ToLower(l.Advertise), taskMark, ""), "{}") {
			add("%s %q: only %s is replaced", l.option("advertise"), l.Advertise, taskMark)
		}
	}
	mechanisms, certificates, err := l.ways()
	if err != nil {
		add("%s: %w", l.option("logins"), err)
	}
	if certificates && !tls {
		add("%s: clients can only show certificates with TLS: add %s", l.option("logins"), pair)
	}
	exposes := slices.Contains(mechanisms, logins.Plain) || slices.Contains(mechanisms, logins.Bearer)
	loopback, err := units.Loopback(l.Address)
	reachable := err == nil && !loopback
	if reachable && len(l.Logins) == 0 {
		faults = append(faults, l.errServesAll())
	}
	if reachable && !tls && exposes && !c.PlaintextSecrets {
		add("%s: with plain and oauthbearer, passwords and tokens would cross the network readable: add %s, or use scram. "+
			"If a load balancer or a service mesh encrypts them, add --allow-plaintext-secrets", l.option("logins"), pair)
	}
	return errors.Join(faults...)
}

// errServesAll says what to write for a listener that other machines reach. Version 0.6 served them without being told to.
func (l Listener) errServesAll() error {
	const text = "%s %s would serve everybody who reaches it, without a login. Add %s. To keep serving everybody, as before version 0.7, add %s"
	if l.Name == wire.DefaultListener {
		return fmt.Errorf(text, "--kafka", l.Address, "--kafka-logins scram", "--kafka-logins none (in a file: kafka-logins: [none], or ISTHMUS_KAFKA_LOGINS=none)")
	}
	return fmt.Errorf(text, "--listener "+l.Name+" at", l.Address, "logins=scram to it", "logins=none (in a file: logins: [none])")
}

// ways returns the listener's SASL mechanisms, and whether clients may log in by certificate.
func (l Listener) ways() (mechanisms []string, certificates bool, err error) {
	chosen := map[string]bool{}
	for _, way := range l.Logins {
		way = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(way)), "_", "-")
		if !slices.Contains(LoginWays(), way) {
			if near := units.Nearest(way, LoginWays()); near != "" {
				return nil, false, fmt.Errorf("unknown way to log in %q: did you mean %s?", way, near)
			}
			return nil, false, fmt.Errorf("unknown way to log in %q: choose from %s", way, strings.Join(LoginWays(), ", "))
		}
		chosen[strings.ToUpper(way)] = true
	}
	if chosen[strings.ToUpper(NoLogins)] && len(chosen) > 1 {
		return nil, false, errors.New("none can't stand beside a way to log in: for clients without a login, add another --listener")
	}
	for _, m := range []string{logins.Scram512, logins.Scram256, logins.Plain, logins.Bearer} {
		if chosen[m] || (chosen["SCRAM"] && strings.HasPrefix(m, "SCRAM")) {
			mechanisms = append(mechanisms, m)
		}
	}
	return mechanisms, chosen[wire.MechanismCertificate], nil
}

var listenerKeys = []string{"name", "address", "advertise", "logins", "tls-cert", "tls-key"}

// ParseListeners reads KEY=VALUE pairs with commas between them, as Listener.String writes them. Each name begins another
// listener. Only logins can have several values.
func ParseListeners(text string) ([]Listener, error) {
	var all []map[string]string
	last := ""
	for part := range strings.SplitSeq(text, ",") {
		key, value, isPair := strings.Cut(part, "=")
		key, value = strings.ToLower(strings.TrimSpace(key)), strings.TrimSpace(value)
		switch {
		case key == "" && !isPair:
			continue
		case isPair && key == "name":
			all = append(all, map[string]string{})
		case len(all) == 0:
			return nil, errors.New("begin with the listener's name, as in name=secure,address=0.0.0.0:9093,logins=scram")
		case !isPair && last == "logins":
			all[len(all)-1][last] += "," + strings.TrimSpace(part)
			continue
		case !isPair:
			return nil, fmt.Errorf("%q has no value: write KEY=VALUE, with the keys %s", strings.TrimSpace(part), strings.Join(listenerKeys, ", "))
		case !slices.Contains(listenerKeys, key):
			if near := units.Nearest(key, listenerKeys); near != "" {
				return nil, fmt.Errorf("unknown key %q: did you mean %s?", key, near)
			}
			return nil, fmt.Errorf("unknown key %q: a listener has %s", key, strings.Join(listenerKeys, ", "))
		}
		values := all[len(all)-1]
		if _, twice := values[key]; twice {
			return nil, fmt.Errorf("listener %s has %s twice: begin each listener with name=", values["name"], key)
		}
		values[key], last = value, key
	}
	var listeners []Listener
	for _, v := range all {
		l := Listener{Name: strings.ToLower(v["name"]), Address: units.TidyAddress(v["address"]), Advertise: units.TidyAddress(v["advertise"]), TLSCert: v["tls-cert"], TLSKey: v["tls-key"]}
		if ways, given := v["logins"]; given {
			// An unset variable in a script must not open the listener to everybody.
			if l.Logins = strings.Fields(strings.ReplaceAll(ways, ",", " ")); len(l.Logins) == 0 {
				return nil, fmt.Errorf("listener %s: logins is empty: name a way to log in, or write logins=none", l.Name)
			}
		}
		if l.Address == "" {
			return nil, fmt.Errorf("listener %s has no address: add one, as in address=0.0.0.0:9093", l.Name)
		}
		listeners = append(listeners, l)
	}
	return listeners, nil
}

// String returns the listener as --listener takes it.
func (l Listener) String() string {
	text := "name=" + l.Name
	for i, value := range []string{l.Address, l.Advertise, strings.Join(l.Logins, ","), userfile.Shown(l.TLSCert), userfile.Shown(l.TLSKey)} {
		if value != "" {
			text += "," + listenerKeys[i+1] + "=" + value
		}
	}
	return text
}

func splitAdvertised(address string) (host string, port int32, err error) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return "", 0, errors.New("the port must be a number up to 65535")
	}
	return host, int32(n), nil
}
