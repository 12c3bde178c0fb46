package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// SecretURL is the value of a flag that takes a URL, or a file with one. The URL may be a secret, so neither --print-config nor an
// error shows it.
type SecretURL struct {
	Flag, example string
	onlyLogin     bool // a URL without a user and a password is no secret
	Text          string
}

// WebhookURL returns the value of --notice-webhook.
func WebhookURL() SecretURL {
	return SecretURL{Flag: "notice-webhook", example: "https://hooks.example.com/PATH"}
}

// RegistryURL returns the value of --schema-registry.
func RegistryURL() SecretURL {
	return SecretURL{Flag: "schema-registry", example: "https://registry.example.com:8081", onlyLogin: true}
}

// hiddenURL stands for a URL in --print-config. A process that reads it back says that the URL is missing.
const hiddenURL = "(hidden)"

// Set implements pflag.Value. It accepts everything, because pflag repeats a value that it refuses.
func (v *SecretURL) Set(s string) error { v.Text = strings.TrimSpace(s); return nil }

// Type implements pflag.Value.
func (v *SecretURL) Type() string { return "secret" }

// String implements pflag.Value.
func (v *SecretURL) String() string {
	if v.IsURL() && (!v.onlyLogin || strings.Contains(v.Text, "@")) {
		return hiddenURL
	}
	return v.Text
}

// IsURL reports whether the value is a URL, and not a file's name.
func (v *SecretURL) IsURL() bool { return strings.Contains(v.Text, "://") }

// URL returns the URL, or "" if the flag isn't set.
func (v *SecretURL) URL() (string, error) {
	switch {
	case v.Text == "" || v.IsURL():
		return v.Text, nil
	case v.Text == hiddenURL:
		return "", fmt.Errorf("--%s: --print-config has left out the URL: give it again, or a file with it", v.Flag)
	}
	raw, err := userfile.Read(v.Text, 64*units.KiB)
	if errors.Is(err, fs.ErrNotExist) { // it may be a URL without its scheme
		return "", fmt.Errorf("--%s: it is neither a URL like %s nor a file that exists", v.Flag, v.example)
	}
	if err == nil {
		raw, err = userfile.Secret(raw)
	}
	if err != nil {
		return "", fmt.Errorf("--%s: %w", v.Flag, err)
	}
	url := string(raw)
	if url == "" {
		return "", fmt.Errorf("--%s: %s is empty: write the URL into it", v.Flag, v.Text)
	}
	return url, nil
}

// RegistryUsage is the help of --schema-registry.
const RegistryUsage = "URL of a Confluent-compatible schema registry for the schemas that the topics of tables don't have (role jobs). It may contain USER:PASSWORD@, or be a file with the URL"
