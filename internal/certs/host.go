package certs

import (
	"fmt"
	"net/netip"
	"strings"
)

// CheckHost returns an error unless a text is an IP address or a name in lower case, and stands for one host. The replicated state uses it,
// so what it accepts must not change.
func CheckHost(host string) error {
	if ip, err := netip.ParseAddr(host); err == nil && !ip.IsUnspecified() && ip.Zone() == "" {
		return nil
	}
	labels := strings.Split(host, ".")
	valid := len(host) <= 253 && strings.Trim(labels[len(labels)-1], "0123456789") != ""
	for _, label := range labels {
		known := strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_") == ""
		valid = valid && known && label != "" && len(label) <= 63 && label[0] != '-'
	}
	if !valid {
		return fmt.Errorf("%.80q is not the name or IP address of one host, such as kafka1.example", host)
	}
	return nil
}
