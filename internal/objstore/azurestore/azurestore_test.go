package azurestore

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/storetest"
)

// at opens a store at a server of this test. A key in the environment keeps the SDK from looking for a managed identity.
func at(t *testing.T, endpoint string, timeout time.Duration) objstore.Store {
	t.Helper()
	t.Setenv(accountVariable, "acme")
	t.Setenv(keyVariable, "c2VjcmV0")
	c := Default()
	c.Container, c.Endpoint, c.PathStyle, c.retryWait = "container", endpoint, true, time.Microsecond
	if timeout > 0 {
		c.Timeout = timeout
	}
	s, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func serve(t *testing.T, handler http.HandlerFunc) objstore.Store {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return at(t, server.URL, 0)
}

func TestFaults(t *testing.T) { storetest.RunRemote(t, at) }

// TestPutIsOneRequest looks at what a put sends: the condition, the service's checksum and the bytes.
func TestPutIsOneRequest(t *testing.T) {
	var requests []*http.Request
	var stored string
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		requests = append(requests, r)
		body, _ := io.ReadAll(r.Body)
		stored = string(body)
		w.WriteHeader(http.StatusCreated)
	})
	body := [][]byte{[]byte("he"), nil, []byte("llo")}
	if err := s.PutNew(t.Context(), "a/b c", body, objstore.Sum(body)); err != nil {
		t.Fatal(err)
	}
	if len(requests) != 1 || requests[0].URL.Path != "/acme/container/a/b c" || stored != "hello" {
		t.Fatalf("got %d requests with %q: %+v", len(requests), stored, requests)
	}
	sum := binary.LittleEndian.AppendUint64(nil, crc64.Checksum([]byte("hello"), sums))
	for header, want := range map[string]string{
		"If-None-Match": "*", "X-Ms-Content-Crc64": base64.StdEncoding.EncodeToString(sum), "Content-Length": "5", "Expect": "", "X-Ms-Blob-Type": "BlockBlob",
	} {
		if got := requests[0].Header.Get(header); got != want {
			t.Errorf("%s: %q, want %q", header, got, want)
		}
	}
	if err := s.PutNew(t.Context(), "k", body, objstore.Sum(body)+1); !errors.Is(err, objstore.ErrInvalid) || len(requests) != 1 {
		t.Errorf("a body with another checksum: %v, %d requests", err, len(requests))
	}
}

// TestAnswersAreClassified: status and code of an answer, and how a put and a read classify it.
func TestAnswersAreClassified(t *testing.T) {
	for _, c := range []struct {
		status    int
		code      string
		put, read error
	}{
		{409, "BlobAlreadyExists", objstore.ErrExists, objstore.ErrExists},
		{412, "ConditionNotMet", objstore.ErrExists, objstore.ErrExists},
		{409, "BlobImmutableDueToPolicy", objstore.ErrUnavailable, objstore.ErrUnavailable},
		{409, "ContainerBeingDeleted", objstore.ErrNoBucket, objstore.ErrNoBucket},
		{404, "ContainerNotFound", objstore.ErrNoBucket, objstore.ErrNoBucket},
		{404, "BlobNotFound", objstore.ErrNotFound, objstore.ErrNotFound},
		{404, "", objstore.ErrNoBucket, objstore.ErrUnavailable},
		{404, "ResourceNotFound", objstore.ErrNoBucket, objstore.ErrUnavailable},
		{403, "KeyVaultEncryptionKeyNotFound", objstore.ErrDenied, objstore.ErrDenied},
		{401, "InvalidAuthenticationInfo", objstore.ErrDenied, objstore.ErrDenied},
		{403, "AuthenticationFailed", objstore.ErrDenied, objstore.ErrDenied},
		{403, "AuthorizationPermissionMismatch", objstore.ErrDenied, objstore.ErrDenied},
		{403, "UnauthorizedBlobOverwrite", objstore.ErrExists, objstore.ErrExists},
		{503, "ServerBusy", objstore.ErrThrottled, objstore.ErrThrottled},
		{429, "", objstore.ErrThrottled, objstore.ErrThrottled},
		{500, "OperationTimedOut", objstore.ErrUnknownOutcome, objstore.ErrUnavailable},
		{500, "InternalError", objstore.ErrUnknownOutcome, objstore.ErrUnavailable},
		{416, "InvalidRange", objstore.ErrInvalid, objstore.ErrInvalid},
		{400, "Crc64Mismatch", objstore.ErrInvalid, objstore.ErrInvalid},
	} {
		t.Run(fmt.Sprint(c.status, c.code), func(t *testing.T) {
			var puts atomic.Int32
			s := serve(t, func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				if r.Method == http.MethodPut {
					puts.Add(1)
				}
				if c.code != "" {
					w.Header().Set("X-Ms-Error-Code", c.code)
				}
				w.WriteHeader(c.status)
			})
			err := s.PutNew(t.Context(), "k", nil, 0)
			if !errors.Is(err, c.put) || objstore.Class(err) != objstore.Class(c.put) || !strings.Contains(err.Error(), c.code) || strings.Contains(err.Error(), "\n") {
				t.Errorf("put: got %v, want %v", err, c.put)
			}
			if puts.Load() != 1 {
				t.Errorf("a put made %d requests", puts.Load())
			}
			_, err = s.GetRange(t.Context(), "k", 0, 5)
			if !errors.Is(err, c.read) || objstore.Class(err) != objstore.Class(c.read) || errors.Is(err, objstore.ErrPermission) != (c.code == "AuthorizationPermissionMismatch") {
				t.Errorf("get: got %v, want %v", err, c.read)
			}
			explained := errors.Is(c.read, objstore.ErrDenied) && c.code != "AuthorizationPermissionMismatch"
			if errors.Is(err, objstore.ErrShort) != (c.status == 416) || objstore.Explained(err) != explained ||
				errors.Is(err, objstore.ErrKey) != strings.HasPrefix(c.code, "KeyVault") {
				t.Errorf("get: got %v, explained: %t", err, objstore.Explained(err))
			}
		})
	}
}

// TestEnvironment: the key belongs to the account beside it, and to no other.
func TestEnvironment(t *testing.T) {
	t.Setenv(accountVariable, "")
	t.Setenv(keyVariable, "")
	c := Default()
	c.Container = "container"
	if _, err := New(c); !errors.Is(err, objstore.ErrInvalid) || !strings.Contains(err.Error(), "account=") {
		t.Errorf("without an account: %v", err)
	}
	c.Account = "acme"
	c.Endpoint = "http://127.0.0.1:1"
	if _, err := New(c); !errors.Is(err, objstore.ErrInvalid) || !strings.Contains(err.Error(), keyVariable) {
		t.Errorf("over plain HTTP without a key: %v", err)
	}
	t.Setenv(accountVariable, "other")
	t.Setenv(keyVariable, "c2VjcmV0")
	if _, err := New(c); !errors.Is(err, objstore.ErrInvalid) {
		t.Errorf("with another account's key: %v", err)
	}
	t.Setenv(accountVariable, "acme")
	if s, err := New(c); err != nil || s.cfg.url() != "http://127.0.0.1:1/container" {
		t.Errorf("%v, %v", s, err)
	}
	t.Setenv(keyVariable, "not base64!")
	if _, err := New(c); !errors.Is(err, objstore.ErrInvalid) || strings.Contains(err.Error(), "not base64!") {
		t.Errorf("with a key that is none: %v", err)
	}
}

// TestNoCredentials: without credentials nothing is sent, and the error says in one line where they belong. The SDK's variable keeps it
// from asking for a managed identity.
func TestNoCredentials(t *testing.T) {
	for _, name := range []string{accountVariable, keyVariable, "AZURE_CLIENT_ID", "AZURE_TENANT_ID", "AZURE_CLIENT_SECRET"} {
		t.Setenv(name, "")
	}
	t.Setenv("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential")
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request without credentials") }))
	defer server.Close()
	c := Default()
	c.Container, c.Account, c.Endpoint = "container", "acme", server.URL
	s, err := New(c)
	if err == nil {
		defer s.Close()
		err = s.PutNew(t.Context(), "k", nil, 0)
	}
	if !errors.Is(err, objstore.ErrDenied) || !strings.Contains(err.Error(), "az login") || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v", err)
	}
}
