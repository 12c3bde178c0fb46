package brokers

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

func TestKafkaGetsNoPasswordOverHTTP(t *testing.T) {
	kafka := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("the request has a login")
		}
		panic(http.ErrAbortHandler) // it hangs up
	}))
	defer kafka.Close()
	c := Config{Addresses: []string{kafka.Listener.Addr().String()}, User: "ann", PasswordFile: filepath.Join(t.TempDir(), "password")}
	r, err := c.Registry()
	if err := errors.Join(err, os.WriteFile(c.PasswordFile, []byte("secret"), 0o600)); err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if _, err := r.IDs(t.Context(), "a-value"); !errors.Is(err, ErrNoRegistry) {
		t.Errorf("got %v", err)
	}
	for _, c.TLS = range []bool{false, true} {
		unsent := httptest.NewRequest(http.MethodGet, "http://192.0.2.1:9092/", nil)
		if err := c.authorize(unsent); (err == nil) != c.TLS || (unsent.Header.Get("Authorization") != "") != c.TLS {
			t.Errorf("SCRAM across a network, TLS %t: %v", c.TLS, err)
		}
	}
}
