package userfile

import (
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

func TestPEMAsEditorsSaveIt(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}
	for name, as := range map[string]encoding.Encoding{
		"UTF-8": unicode.UTF8, "UTF-8 with a mark": unicode.UTF8BOM,
		"UTF-16LE": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		// Each block is saved by itself, and the files are joined.
		var joined string
		for _, block := range []*pem.Block{certificate, certificate, {Type: "PRIVATE KEY", Bytes: key}} {
			saved, err := as.NewEncoder().String(strings.ReplaceAll(string(pem.EncodeToMemory(block)), "\n", "\r\n"))
			if err != nil {
				t.Fatal(err)
			}
			joined += saved
		}
		file := filepath.Join(t.TempDir(), "all.pem")
		if err := os.WriteFile(file, []byte(joined), 0o600); err != nil {
			t.Fatal(err)
		}
		if pair, err := KeyPair(file, file); err != nil || len(pair.Certificate) != 2 {
			t.Errorf("%s: a chain of %d, want 2: %v", name, len(pair.Certificate), err)
		}
		if _, err := ReadAuthorities(nil, file); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
