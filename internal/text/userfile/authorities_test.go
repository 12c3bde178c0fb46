package userfile

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
)

// A shell passes <(command) as a pipe.
func TestAuthoritiesFromAPipeStay(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	server.Close()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	pem.Encode(w, &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	w.Close()
	a, err := ReadAuthorities(nil, fmt.Sprintf("/dev/fd/%d", r.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	first := a.pool
	if again, err := a.Pool(); err != nil || again != first {
		t.Errorf("the second time: another pool is %v, error %v", again != first, err)
	}
}
