package gcsstore

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"cloud.google.com/go/auth"

	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// Config has the bucket and how to reach it.
type Config struct {
	Bucket    string
	Endpoint  string // http(s)://host[:port] of another server; empty: STORAGE_EMULATOR_HOST, or Google
	CAFile    string // PEM certificates to trust in addition to the system's
	Anonymous bool   // send no credentials. Over plain HTTP none are sent in any case
	remote.Limits

	// WriteInterval is the time in which the server carries out one write of a key. Google documents one second. Writes
	// that are refused because of their condition count too.
	WriteInterval time.Duration

	Credentials auth.TokenProvider // nil: the application default credentials

	retryWait time.Duration // the longest delay between attempts of a read
}

// Default returns a configuration that needs only a bucket.
func Default() Config {
	return Config{Limits: remote.DefaultLimits(), WriteInterval: time.Second, retryWait: time.Second}
}

// Validate reports all faults at once.
func (c Config) Validate() error {
	var faults []error
	if err := checkBucket(c.Bucket); err != nil {
		faults = append(faults, err)
	}
	if c.Endpoint != "" {
		faults = append(faults, remote.CheckEndpoint(c.Endpoint, "GOOGLE_APPLICATION_CREDENTIALS"))
	}
	return errors.Join(append(faults, c.Limits.Validate())...)
}

func checkBucket(name string) error {
	if len(name) < 3 || len(name) > 222 {
		return fmt.Errorf("bucket %q is not a bucket name: write 3 to 63 lowercase letters, digits, dots, dashes and underscores", name)
	}
	for _, r := range name {
		if ok := (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') || r == '-' || r == '.' || r == '_'; !ok {
			return fmt.Errorf("bucket %q contains %q: write lowercase letters, digits, dots, dashes and underscores", name, r)
		}
	}
	return nil
}

// endpoint returns the server's address without a slash at the end. Google's own libraries read the same variable, in which
// the scheme may be missing.
func (c Config) endpoint() (string, error) {
	const variable = "STORAGE_EMULATOR_HOST"
	endpoint := c.Endpoint
	if endpoint == "" {
		if endpoint = os.Getenv(variable); endpoint == "" {
			return "https://storage.googleapis.com", nil
		}
		if !strings.Contains(endpoint, "://") {
			endpoint = "http://" + endpoint
		}
		if err := remote.CheckEndpoint(endpoint, "GOOGLE_APPLICATION_CREDENTIALS"); err != nil {
			return "", fmt.Errorf("%s: %w", variable, err)
		}
	}
	return strings.TrimRight(endpoint, "/"), nil
}

// SendsTokens reports whether requests have access tokens. Those over plain HTTP have none.
func (c Config) SendsTokens() bool {
	endpoint, err := c.endpoint()
	return err == nil && !c.Anonymous && strings.HasPrefix(endpoint, "https://")
}
