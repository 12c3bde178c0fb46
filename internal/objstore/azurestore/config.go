package azurestore

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// The Azure command line reads the same variables. The key is used only for the account in the other one, if that is set.
const (
	accountVariable = "AZURE_STORAGE_ACCOUNT"
	keyVariable     = "AZURE_STORAGE_KEY"
)

// Config has the container and how to reach it.
type Config struct {
	Container string
	Account   string // storage account; empty: AZURE_STORAGE_ACCOUNT
	Endpoint  string // http(s)://host[:port] of another server, or of another cloud; empty: ACCOUNT.blob.core.windows.net
	PathStyle bool   // the account is in the path, not in the host name
	CAFile    string // PEM certificates to trust in addition to the system's
	remote.Limits

	Credential azcore.TokenCredential // nil: AZURE_STORAGE_KEY, or what the SDK finds
	SAS        SAS                    // instead of any credential; may be nil

	retryWait time.Duration // the longest delay between attempts of a read
}

// Default returns a configuration that needs only a container and an account.
func Default() Config { return Config{Limits: remote.DefaultLimits(), retryWait: time.Second} }

// Validate reports all faults at once.
func (c Config) Validate() error {
	var faults []error
	if err := checkName("container", c.Container, "-", 63); err != nil {
		faults = append(faults, err)
	}
	if c.Account != "" {
		faults = append(faults, checkName("storage account", c.Account, "", 24))
	}
	if c.Endpoint != "" {
		faults = append(faults, remote.CheckEndpoint(c.Endpoint, keyVariable))
	}
	return errors.Join(append(faults, c.Limits.Validate())...)
}

// checkName checks a name of 3 to longest lowercase letters and digits, and the characters in others.
func checkName(what, name, others string, longest int) error {
	allowed := "lowercase letters and digits"
	if others != "" {
		allowed = "lowercase letters, digits and dashes"
	}
	if len(name) < 3 || len(name) > longest {
		return fmt.Errorf("%s %q is not a name: write 3 to %d %s", what, name, longest, allowed)
	}
	for _, r := range name {
		if ok := (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') || strings.ContainsRune(others, r); !ok {
			return fmt.Errorf("%s %q contains %q: write %s", what, name, r, allowed)
		}
	}
	return nil
}

// complete reads the account's settings from the environment.
func (c *Config) complete() (key string, err error) {
	environment := os.Getenv(accountVariable)
	if c.Account == "" {
		if environment == "" {
			return "", errors.New("no storage account is configured")
		}
		if err := checkName(accountVariable, environment, "", 24); err != nil {
			return "", err
		}
		c.Account = environment
	}
	if environment != "" && environment != c.Account {
		return "", nil // the key belongs to another account
	}
	return os.Getenv(keyVariable), nil
}

// url returns the container's address.
func (c Config) url() string {
	base := "https://" + c.Account + ".blob.core.windows.net"
	if c.Endpoint != "" {
		base = strings.TrimRight(c.Endpoint, "/")
		if c.PathStyle {
			base += "/" + c.Account
		}
	}
	return base + "/" + url.PathEscape(c.Container)
}
