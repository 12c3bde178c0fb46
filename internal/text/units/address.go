package units

import (
	"fmt"
	"net"
	"strconv"
	"strings"
)

// TidyAddress removes what people often copy along with HOST:PORT: spaces around it, and a slash after it.
func TidyAddress(address string) string {
	address = strings.TrimFunc(address, isSpace)
	if strings.Contains(address, "://") {
		return address
	}
	address = strings.TrimRight(address, "/")
	if host, port, err := net.SplitHostPort(address); err == nil && isLocalhost(host) {
		return net.JoinHostPort("localhost", port)
	}
	return address
}

// DialAddress is TidyAddress for an address to connect to. A port alone, and an address such as 0.0.0.0:7400 on which a server
// listens, mean this machine.
func DialAddress(address string) string {
	address = TidyAddress(address)
	if _, err := strconv.ParseUint(address, 10, 16); err == nil {
		address = ":" + address
	}
	if host, port, err := net.SplitHostPort(address); err == nil && (host == "" || net.ParseIP(host).IsUnspecified()) {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// SplitAddress returns the parts of HOST:PORT. Its error says what to write instead.
func SplitAddress(address string) (host, port string, err error) {
	host, port, err = net.SplitHostPort(address)
	var fault string
	switch scheme, _, isURL := strings.Cut(address, "://"); {
	case isURL:
		fault = "leave out " + scheme + "://"
	case strings.ContainsAny(address, " \t;"):
		fault = "it has a space or a semicolon; a list needs commas"
	case err != nil && strings.Count(address, ":") > 1 && !strings.Contains(address, "["):
		fault = "it has too many colons; an IPv6 address needs brackets, as in [::1]:7400"
	case err != nil:
		fault = "it needs a colon and a port after the host"
	case !isPort(port):
		fault = "the port must be a number up to 65535"
	default:
		return host, port, nil
	}
	return "", "", fmt.Errorf("address %q is not HOST:PORT: %s", address, fault)
}

// isPort also accepts the names of services, such as https.
func isPort(port string) bool {
	_, err := net.LookupPort("tcp", port)
	return err == nil
}

func isLocalhost(host string) bool {
	return strings.EqualFold(strings.TrimSuffix(host, "."), "localhost")
}

// Loopback reports whether a listener on address, HOST:PORT, can be reached only from this machine. It returns an
// error for an invalid address.
func Loopback(address string) (bool, error) {
	host, _, err := SplitAddress(address)
	if err != nil {
		return false, err
	}
	return isLocalhost(host) || net.ParseIP(host).IsLoopback(), nil
}

// KafkaAddresses takes the protocols off addresses as Kafka's own settings have them, such as SASL_SSL://HOST:PORT. The caller must use TLS
// if tls is true. Other prefixes stay, because the name of a listener doesn't tell whether it has TLS.
func KafkaAddresses(addresses []string) (bare []string, tls bool) {
	for _, address := range addresses {
		scheme, rest, ok := strings.Cut(address, "://")
		if protocol := strings.TrimPrefix(strings.ToUpper(scheme), "SASL_"); ok && (protocol == "SSL" || protocol == "PLAINTEXT") {
			address, tls = TidyAddress(rest), tls || protocol == "SSL"
		}
		bare = append(bare, address)
	}
	return bare, tls
}
