package root

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// TestBusyHTTPPortCostsNoPrefix: a control node claims a prefix of the bucket only once, so it does that after everything that
// can fail.
func TestBusyHTTPPortCostsNoPrefix(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	dir := t.TempDir()
	bucket := filepath.Join(dir, "bucket")
	var stderr bytes.Buffer
	code := execute(t.Context(), []string{"control", "--data-dir", filepath.Join(dir, "control"), "--bucket", "file://" + bucket,
		"--listen", "127.0.0.1:0", "--http", taken.Addr().String()}, io.Discard, &stderr)
	if code != 1 || !strings.Contains(stderr.String(), "--http") {
		t.Errorf("code %d, %s; want 1 and an error that names --http", code, stderr.String())
	}
	if _, err := os.Stat(bucket); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the bucket was touched: %v", err)
	}
}

// TestControlWaitsForItsBucket: while the bucket does not answer, a control node says so at /readyz, and an interrupt ends it
// without an error.
func TestControlWaitsForItsBucket(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	dir := t.TempDir()
	address := freeport.Of(t)
	ended := make(chan int, 1)
	go func() {
		ended <- execute(ctx, []string{"control", "--data-dir", filepath.Join(dir, "control"), "--bucket", "file://" + dir + "/bucket?faults=error:1",
			"--listen", "127.0.0.1:0", "--http", address}, io.Discard, io.Discard)
	}()
	eventually.True(t, "readyz to tell of the bucket", func() bool {
		response, err := http.Get("http://" + address + "/readyz")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		return err == nil && response.StatusCode == http.StatusServiceUnavailable && strings.Contains(string(text), "bucket")
	})
	interrupt()
	if code := <-ended; code != 0 {
		t.Errorf("an interrupted wait ends with code %d", code)
	}
}
