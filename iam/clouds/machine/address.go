package machine

import "net"

// Address returns an IP address of this machine that others may reach, preferably of IPv4. It is empty if there is none.
func Address() string {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return "" // callers then use a name
	}
	return chooseAddress(all)
}

// chooseAddress passes over link-local addresses. On Fargate, the first interface has one.
func chooseAddress(all []net.Addr) (found string) {
	for _, a := range all {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() {
			if n.IP.To4() != nil {
				return n.IP.String()
			}
			found = n.IP.String()
		}
	}
	return found
}
