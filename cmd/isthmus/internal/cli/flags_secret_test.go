package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWebhookStaysSecret(t *testing.T) {
	const url = "https://hooks.example/T0/s3cret"
	file := filepath.Join(t.TempDir(), "url")
	if err := os.WriteFile(file, []byte("\uFEFF"+url+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for typed, fault := range map[string]string{url: "", " " + url + "\n": "", file: "", "hooks.example/T0/s3cret": "neither a URL", hiddenURL: "give it again"} {
		v := WebhookURL()
		if err := v.Set(typed); err != nil {
			t.Fatal(err)
		}
		got, err := v.URL()
		if (fault == "" && (err != nil || got != url)) || (fault != "" && (err == nil || !strings.Contains(err.Error(), fault) || strings.Contains(err.Error(), "s3cret"))) {
			t.Errorf("%q: %q, %v", typed, got, err)
		}
		if fault == "" && strings.Contains(v.String(), "s3cret") {
			t.Errorf("%q is printed as %q", typed, v.String())
		}
	}
}

func TestOnlyARegistryWithALoginIsHidden(t *testing.T) {
	for typed, want := range map[string]string{"https://r.example": "https://r.example", "https://key:s3cret@r.example": hiddenURL} {
		v := RegistryURL()
		if err := v.Set(typed); err != nil || v.String() != want {
			t.Errorf("%q is printed as %q: %v", typed, v.String(), err)
		}
	}
}
