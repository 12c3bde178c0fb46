package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// secretURL is the value of a flag that takes a URL, or a file with one. The URL may be a secret, so neither --print-config nor an
// error shows it.
type secretURL struct {
	flag, example string
	onlyLogin     bool // a URL without a user and a password is no secret
	text          string
}

func webhookURL() secretURL {
	return secretURL{flag: "notice-webhook", example: "https://hooks.example.com/PATH"}
}

func registryURL() secretURL {
	return secretURL{flag: "schema-registry", example: "https://registry.example.com:8081", onlyLogin: true}
}

// hiddenURL stands for a URL in --print-config. A process that reads it back says that the URL is missing.
const hiddenURL = "(hidden)"

// Set implements pflag.Value. It accepts everything, because pflag repeats a value that it refuses.
func (v *secretURL) Set(s string) error { v.text = strings.TrimSpace(s); return nil }

// Type implements pflag.Value.
func (v *secretURL) Type() string { return "secret" }

func (v *secretURL) String() string {
	if v.isURL() && (!v.onlyLogin || strings.Contains(v.text, "@")) {
		return hiddenURL
	}
	return v.text
}

func (v *secretURL) isURL() bool { return strings.Contains(v.text, "://") }

// url returns the URL, or "" if the flag isn't set.
func (v *secretURL) url() (string, error) {
	switch {
	case v.text == "" || v.isURL():
		return v.text, nil
	case v.text == hiddenURL:
		return "", fmt.Errorf("--%s: --print-config has left out the URL: give it again, or a file with it", v.flag)
	}
	raw, err := userfile.Read(v.text, 64*units.KiB)
	if errors.Is(err, fs.ErrNotExist) { // it may be a URL without its scheme
		return "", fmt.Errorf("--%s: it is neither a URL like %s nor a file that exists", v.flag, v.example)
	}
	if err == nil {
		raw, err = userfile.Text(raw)
	}
	if err != nil {
		return "", fmt.Errorf("--%s: %w", v.flag, err)
	}
	url := strings.TrimSpace(string(raw))
	if url == "" {
		return "", fmt.Errorf("--%s: %s is empty: write the URL into it", v.flag, v.text)
	}
	return url, nil
}
