package gcsstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cloud.google.com/go/auth"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/storetest"
)

// at opens a store at a server of this test.
func at(t *testing.T, endpoint string, timeout time.Duration) objstore.Store {
	return open(t, endpoint, timeout)
}

func open(t *testing.T, endpoint string, timeout time.Duration) *Store {
	t.Helper()
	c := Default()
	c.Bucket, c.Endpoint, c.retryWait = "bucket", endpoint, time.Microsecond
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

func serve(t *testing.T, handler http.HandlerFunc) *Store {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return open(t, server.URL, 0)
}

func TestFaults(t *testing.T) { storetest.RunRemote(t, at) }

// TestPutIsOneRequest looks at what a put sends: the condition, the caller's checksum and the bytes.
func TestPutIsOneRequest(t *testing.T) {
	var requests []*http.Request
	var described object
	var stored string
	s := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		requests = append(requests, r)
		_, params, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
		if err != nil {
			t.Error(err)
			return
		}
		parts := multipart.NewReader(r.Body, params["boundary"])
		if part, err := parts.NextPart(); err != nil || json.NewDecoder(part).Decode(&described) != nil {
			t.Errorf("description: %v", err)
		}
		part, err := parts.NextPart()
		if err != nil {
			t.Error(err)
			return
		}
		body, _ := io.ReadAll(part)
		stored = string(body)
	})
	body := [][]byte{[]byte("he"), nil, []byte("llo\r\n")}
	if err := s.PutNew(t.Context(), "a/b c", body, objstore.Sum(body)); err != nil {
		t.Fatal(err)
	}
	if len(requests) != 1 || requests[0].URL.Path != "/upload/storage/v1/b/bucket/o" || requests[0].URL.Query().Get("ifGenerationMatch") != "0" ||
		requests[0].ContentLength <= 0 || requests[0].Header.Get("Authorization") != "" {
		t.Errorf("got %d requests: %+v", len(requests), requests)
	}
	if described.Name != "a/b c" || described.CRC32C != encodeSum(objstore.Sum(body)) || stored != "hello\r\n" {
		t.Errorf("stored %q as %+v", stored, described)
	}
}

// TestAnswersAreClassified: status and reason of an answer, and how a put and a read classify it.
func TestAnswersAreClassified(t *testing.T) {
	for _, c := range []struct {
		status    int
		reason    string
		message   string
		put, read error
	}{
		{412, "conditionNotMet", "", objstore.ErrExists, objstore.ErrExists},
		{409, "conflict", "", objstore.ErrUnavailable, objstore.ErrUnavailable},
		{404, "notFound", "No such object: bucket/k", objstore.ErrNoBucket, objstore.ErrNotFound},
		{404, "notFound", "The specified bucket does not exist.", objstore.ErrNoBucket, objstore.ErrNoBucket},
		{404, "", "", objstore.ErrNoBucket, objstore.ErrUnavailable},
		{400, "cloudKmsDisabledKey", "The Cloud KMS key is disabled.", objstore.ErrDenied, objstore.ErrDenied},
		{400, "", "The Cloud KMS key is destroyed.", objstore.ErrDenied, objstore.ErrDenied},
		{401, "authError", "", objstore.ErrDenied, objstore.ErrDenied},
		{403, "forbidden", "", objstore.ErrDenied, objstore.ErrDenied},
		{403, "forbidden", "a@b does not have storage.objects.delete access to the Google Cloud Storage object.", objstore.ErrExists, objstore.ErrDenied},
		{403, "userRateLimitExceeded", "", objstore.ErrThrottled, objstore.ErrThrottled},
		{429, "rateLimitExceeded", "", objstore.ErrThrottled, objstore.ErrThrottled},
		{503, "backendError", "", objstore.ErrUnknownOutcome, objstore.ErrThrottled},
		{500, "backendError", "", objstore.ErrUnknownOutcome, objstore.ErrUnavailable},
		{502, "", "", objstore.ErrUnknownOutcome, objstore.ErrUnavailable},
		{408, "", "", objstore.ErrUnknownOutcome, objstore.ErrUnavailable},
		{416, "requestedRangeNotSatisfiable", "", objstore.ErrInvalid, objstore.ErrInvalid},
		{400, "invalid", "", objstore.ErrInvalid, objstore.ErrInvalid},
		{302, "", "", objstore.ErrInvalid, objstore.ErrInvalid},
	} {
		t.Run(fmt.Sprint(c.status, c.reason), func(t *testing.T) {
			var puts atomic.Int32
			s := serve(t, func(w http.ResponseWriter, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				if r.Method == http.MethodPost {
					puts.Add(1)
				}
				w.WriteHeader(c.status)
				_, _ = fmt.Fprintf(w, `{"error":{"message":%q,"errors":[{"reason":%q}]}}`, c.message, c.reason)
			})
			err := s.PutNew(t.Context(), "k", nil, 0)
			if !errors.Is(err, c.put) || objstore.Class(err) != objstore.Class(c.put) || !strings.Contains(err.Error(), c.reason) ||
				errors.Is(err, objstore.ErrConflict) != (c.status == 409) || errors.Is(err, objstore.ErrPermission) {
				t.Errorf("put: got %v, want %v", err, c.put)
			}
			if puts.Load() != 1 {
				t.Errorf("a put made %d requests", puts.Load())
			}
			_, err = s.GetRange(t.Context(), "k", 0, 5)
			explained := errors.Is(c.read, objstore.ErrDenied) && !strings.Contains(c.message, "storage.objects")
			if errors.Is(err, objstore.ErrShort) != (c.status == 416) || objstore.Explained(err) != explained ||
				errors.Is(err, objstore.ErrKey) != strings.Contains(c.message, "KMS") {
				t.Errorf("get: got %v, explained: %t", err, objstore.Explained(err))
			}
			if !errors.Is(err, c.read) || objstore.Class(err) != objstore.Class(c.read) || errors.Is(err, objstore.ErrPermission) != strings.Contains(c.message, "storage.objects") {
				t.Errorf("get: got %v, want %v", err, c.read)
			}
		})
	}
}

// TestMissingObjects: the service names the object in plain text. An emulator doesn't, so its metadata decide.
func TestMissingObjects(t *testing.T) {
	for text, want := range map[string]int32{"No such object: bucket/k": 1, "Not Found": 2} {
		var requests atomic.Int32
		s := serve(t, func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			if r.URL.Query().Get("alt") == "media" {
				http.Error(w, text, http.StatusNotFound)
			} else {
				http.Error(w, `{"error":{"code":404,"message":"Not Found"}}`, http.StatusNotFound)
			}
		})
		if _, err := s.GetRange(t.Context(), "k", 0, 5); !errors.Is(err, objstore.ErrNotFound) || requests.Load() != want {
			t.Errorf("%s: got %v after %d requests, want %d", text, err, requests.Load(), want)
		}
	}
}

// TestWholeObjectsAreChecked against the checksum that the service sends.
func TestWholeObjectsAreChecked(t *testing.T) {
	sum := "crc32c=AAAAAA==,md5=x"
	s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Goog-Hash", sum)
		_, _ = io.WriteString(w, "hello")
	})
	if _, err := s.GetRange(t.Context(), "k", 0, -1); !errors.Is(err, objstore.ErrUnavailable) || !strings.Contains(err.Error(), "CRC-32C") {
		t.Errorf("a damaged response: %v", err)
	}
	sum = "crc32c=" + encodeSum(objstore.Sum([][]byte{[]byte("hello")}))
	if b, err := s.GetRange(t.Context(), "k", 0, -1); err != nil || string(b) != "hello" {
		t.Errorf("%q, %v", b, err)
	}
}

// resumable is a server of one resumable upload. It takes only whole granules, loses answers, and sometimes takes less than it gets.
type resumable struct {
	mu       sync.Mutex
	t        *testing.T
	requests int
	got      []byte
	complete bool
	over     bool
}

func (u *resumable) serve(w http.ResponseWriter, r *http.Request) {
	u.mu.Lock()
	defer u.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	if r.Method == http.MethodPost {
		w.Header().Set("Location", "http://"+r.Host+"/session?upload_id=SECRET")
		return
	}
	if r.Method == http.MethodDelete {
		u.over = true
		w.WriteHeader(statusCancelled)
		return
	}
	u.requests++
	var first, last, total int64
	contentRange := r.Header.Get("Content-Range")
	known, _ := fmt.Sscanf(contentRange, "bytes %d-%d/%d", &first, &last, &total)
	if known >= 2 {
		if first != int64(len(u.got)) || last-first+1 != int64(len(body)) || (known == 2 && len(body)%granule != 0) {
			u.t.Errorf("%s with %d bytes, after %d", contentRange, len(body), len(u.got))
		}
		if known == 2 && len(body) > granule && u.requests%3 == 0 {
			body = body[:granule]
		}
		u.got = append(u.got, body...)
	} else if _, err := fmt.Sscanf(contentRange, "bytes */%d", &total); err != nil {
		total = -1
	}
	u.complete = u.complete || total == int64(len(u.got))
	if u.requests%4 == 2 {
		panic(http.ErrAbortHandler)
	}
	if u.complete {
		return
	}
	if len(u.got) > 0 {
		w.Header().Set("Range", fmt.Sprintf("bytes=0-%d", len(u.got)-1))
	}
	w.WriteHeader(http.StatusPermanentRedirect)
}

// TestUploadResumes: parts of any size arrive once and in order, though answers are lost.
func TestUploadResumes(t *testing.T) {
	server := &resumable{t: t}
	s := serve(t, server.serve)
	u, err := s.Multipart(t.Context(), "k")
	if err != nil {
		t.Fatal(err)
	}
	var want []byte
	for i, size := range []int{objstore.MinPart + 1, objstore.MinPart + 3*granule, objstore.MinPart + 17, 100} {
		part := make([]byte, size)
		for j := range part {
			part[j] = byte(i + j*j>>7)
		}
		if err := u.Part(t.Context(), [][]byte{part[:50], part[50:]}); err != nil {
			t.Fatalf("part %d: %v", i, err)
		}
		want = append(want, part...)
	}
	if err := u.Complete(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !server.complete || string(server.got) != string(want) {
		t.Errorf("the server has %d bytes, want %d", len(server.got), len(want))
	}
}

func TestAbortEndsAnUpload(t *testing.T) {
	server := &resumable{t: t}
	u, err := serve(t, server.serve).Multipart(t.Context(), "k")
	if err != nil {
		t.Fatal(err)
	}
	if err := u.Abort(t.Context()); err != nil || !server.over {
		t.Errorf("%v, the server was told: %v", err, server.over)
	}
}

// TestRefusedTokenIsRenewed: a request is sent again with another token, once.
func TestRefusedTokenIsRenewed(t *testing.T) {
	var seen []string
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		seen = append(seen, r.Header.Get("Authorization"))
		if r.Header.Get("Authorization") != "Bearer 2" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	found := 0
	s.tokens = newTokens(func() (auth.TokenProvider, error) { found++; return fixed(fmt.Sprint(found)), nil })
	if err := s.PutNew(t.Context(), "k", nil, 0); err != nil {
		t.Error(err)
	}
	if fmt.Sprint(seen) != "[Bearer 1 Bearer 2]" {
		t.Errorf("the server saw %q", seen)
	}
	s.tokens = newTokens(func() (auth.TokenProvider, error) { return nil, errors.New("there are none") })
	if err := s.PutNew(t.Context(), "k", nil, 0); !errors.Is(err, objstore.ErrDenied) || !strings.Contains(err.Error(), "GOOGLE_APPLICATION_CREDENTIALS") {
		t.Errorf("without credentials: %v", err)
	}
}

func TestEndpoints(t *testing.T) {
	t.Setenv("STORAGE_EMULATOR_HOST", "127.0.0.1:1")
	c := Default()
	c.Bucket = "bucket"
	s, err := New(c)
	if err != nil || s.endpoint != "http://127.0.0.1:1" || s.tokens != nil {
		t.Errorf("with an emulator: %+v, %v", s, err)
	}
	t.Setenv("STORAGE_EMULATOR_HOST", "")
	if s, err = New(c); err != nil || s.endpoint != "https://storage.googleapis.com" || s.tokens == nil {
		t.Errorf("without one: %+v, %v", s, err)
	}
	c.Anonymous = true
	if s, err = New(c); err != nil || s.tokens != nil {
		t.Errorf("anonymous: %+v, %v", s, err)
	}
}

// fixed is a provider of one token.
type fixed string

func (f fixed) Token(context.Context) (*auth.Token, error) { return &auth.Token{Value: string(f)}, nil }
