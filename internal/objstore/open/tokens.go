package open

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
)

// serversOf has the domains of the clouds' own servers.
var serversOf = map[string][]string{
	"gs":     {".googleapis.com"},
	"azblob": {".core.windows.net", ".storage.azure.net", ".core.usgovcloudapi.net", ".core.chinacloudapi.cn"},
}

// CheckTokens refuses a bucket whose server would get an access token, though it is neither the cloud's nor on this machine. Those who
// learn the URL from the control plane call it: somebody who took that over could otherwise collect tokens and read records. AWS needs no
// such check, because signatures are of no use to others.
//
// ambient means that the store uses the credentials of this machine. They may be a key, which signs requests, too.
func (s Spec) CheckTokens(ambient bool) error {
	endpoint := s.GCS.Endpoint + s.Azure.Endpoint
	u, err := url.Parse(endpoint)
	if err != nil {
		return fmt.Errorf("endpoint %q: %w", endpoint, err)
	}
	if u.Scheme != "https" || s.GCS.Anonymous || (ambient && s.signs()) {
		return nil // there is no other server, or it gets no token
	}
	host := strings.ToLower(u.Hostname())
	ip := net.ParseIP(host)
	own := func(domain string) bool { return strings.HasSuffix(host, domain) }
	if host == "localhost" || (ip != nil && ip.IsLoopback()) || slices.ContainsFunc(serversOf[s.Scheme], own) {
		return nil
	}
	return fmt.Errorf("%s does not belong to the cloud of %s:// buckets, and would get an access token (leave endpoint= out; with azblob://, AZURE_STORAGE_KEY works at other servers)",
		host, s.Scheme)
}

// signs reports whether there is a key for the account, as package azurestore decides.
func (s Spec) signs() bool {
	account := os.Getenv("AZURE_STORAGE_ACCOUNT")
	return s.Scheme == "azblob" && os.Getenv("AZURE_STORAGE_KEY") != "" && (account == "" || s.Azure.Account == "" || account == s.Azure.Account)
}
