package containers

import (
	"cmp"
	"net/url"
	"os"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// Container is where the requests for a bucket arrive.
type Container struct {
	Account string // empty: the URL doesn't name it, so it may be any
	Name    string
}

// Of returns the container of a bucket URL, and false for other kinds of buckets. The endpoint decides, not the option account=.
func Of(bucket string) (Container, bool) {
	spec, err := open.Parse(bucket)
	if err != nil || spec.Scheme != "azblob" {
		return Container{}, false
	}
	c := spec.Azure
	named := cmp.Or(c.Account, os.Getenv("AZURE_STORAGE_ACCOUNT"))
	if c.Endpoint == "" {
		return Container{named, c.Container}, true
	}
	account, ofAzure := accountAt(c.Endpoint)
	switch {
	case ofAzure && c.PathStyle:
		return Container{account, named}, true // Azure takes the first part of the path for the container
	case c.PathStyle:
		return Container{named, c.Container}, true
	}
	return Container{account, c.Container}, true
}

// domains are those of Azure's storage accounts.
var domains = []string{".core.windows.net", ".storage.azure.net", ".core.usgovcloudapi.net", ".core.chinacloudapi.cn"}

// accountAt returns the storage account that an endpoint of Azure belongs to. An account has many, such as ACCOUNT-secondary.blob… and
// ACCOUNT.privatelink.blob…. Any other server may forward to any account.
func accountAt(endpoint string) (account string, ofAzure bool) {
	u, err := url.Parse(endpoint)
	if err != nil {
		return "", false
	}
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	for _, domain := range domains {
		if strings.HasSuffix(host, domain) {
			return host[:strings.IndexAny(host, ".-")], true
		}
	}
	return "", false
}

// MayHold reports whether the objects of a bucket may be in this container.
func (c Container) MayHold(bucket string) bool {
	other, ok := Of(bucket)
	return ok && other.Name == c.Name && (other.Account == c.Account || other.Account == "" || c.Account == "")
}
