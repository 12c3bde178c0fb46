package machine

import (
	"net"
	"testing"
)

func TestAddressOfAFargateTask(t *testing.T) {
	var all []net.Addr
	for _, ip := range []string{"127.0.0.1", "169.254.172.2", "fe80::1", "2001:db8::1", "10.0.193.7"} {
		all = append(all, &net.IPNet{IP: net.ParseIP(ip)})
	}
	if got := chooseAddress(all); got != "10.0.193.7" {
		t.Error(got)
	}
}
