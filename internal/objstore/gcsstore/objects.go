package gcsstore

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// object is an object's metadata, as the server returns or receives it.
type object struct {
	Name        string     `json:"name"`
	Size        int64      `json:"size,string,omitempty"`
	Updated     *time.Time `json:"updated,omitempty"`
	ContentType string     `json:"contentType,omitempty"`
	CRC32C      string     `json:"crc32c,omitempty"`
}

func (o object) info() objstore.Info {
	info := objstore.Info{Key: o.Name, Size: o.Size}
	if o.Updated != nil {
		info.Modified = *o.Updated
	}
	return info
}

const (
	binaryType   = "application/octet-stream"
	objectFields = "name,size,updated"
)

// encodeSum encodes a CRC-32C as the service does.
func encodeSum(crc uint32) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc))
}

// onlyNew is the condition that there is no object under the key.
const onlyNew = "&ifGenerationMatch=0"

// PutNew implements objstore.Putter with one conditional request.
func (s *Store) PutNew(ctx context.Context, key string, buffers [][]byte, crc32c uint32) error {
	return s.put(ctx, key, buffers, crc32c, onlyNew)
}

// Replace stores an object even if there is one under the key. It is only for checking that a role can't do that: ErrExists
// means that the caller may store objects, but not replace them.
func (s *Store) Replace(ctx context.Context, key string, body []byte) error {
	buffers := [][]byte{body}
	return s.put(ctx, key, buffers, objstore.Sum(buffers), "")
}

// put sends a request whose body has two parts, the description and the bytes.
func (s *Store) put(ctx context.Context, key string, buffers [][]byte, crc32c uint32, condition string) error {
	if err := objstore.Check(ctx, "put", key); err != nil {
		return err
	}
	description, err := json.Marshal(object{Name: key, ContentType: binaryType, CRC32C: encodeSum(crc32c)})
	if err != nil {
		return objstore.Invalid("put", key, err)
	}
	boundary := rand.Text() // 130 bits, so no record contains it
	body := make([][]byte, 0, len(buffers)+2)
	body = append(body, fmt.Appendf(nil, "--%s\r\nContent-Type: application/json; charset=UTF-8\r\n\r\n%s\r\n--%s\r\nContent-Type: %s\r\n\r\n", boundary, description, boundary, binaryType))
	body = append(body, buffers...)
	body = append(body, fmt.Appendf(nil, "\r\n--%s--\r\n", boundary))

	r, ctx, cancel := s.begin(ctx, "put", key, true)
	defer cancel()
	return s.receive(ctx, r, call{
		method: http.MethodPost, url: s.bucketURL("/upload") + "?uploadType=multipart&fields=name" + condition,
		header: map[string]string{"Content-Type": "multipart/related; boundary=" + boundary}, body: body,
	}, nil)
}

// GetRange implements objstore.Getter.
func (s *Store) GetRange(ctx context.Context, key string, position, length int64) (b []byte, err error) {
	if err := objstore.CheckGet(ctx, key, position, length); err != nil {
		return nil, err
	}
	r, ctx, cancel := s.begin(ctx, "get", key, false)
	defer cancel()
	err = r.Repeat(ctx, s.cfg.retryWait, func() (err error) {
		b, err = s.get(ctx, r, key, position, length)
		return err
	})
	return b, err
}

func (s *Store) get(ctx context.Context, r request, key string, position, length int64) ([]byte, error) {
	c := call{method: http.MethodGet, url: s.objectURL(key) + "?alt=media"}
	if header := remote.RangeHeader(position, length); header != "" {
		c.header = map[string]string{"Range": header}
	}
	response, err := s.send(ctx, r.Request, c)
	if err != nil {
		return nil, r.failed(ctx, s.confirm(ctx, r, key, err))
	}
	defer response.Body.Close() // an error would add no information
	n, err := remote.Answered(response.Header.Get("Content-Range"), response.ContentLength, position, length)
	if err != nil {
		return nil, objstore.Invalid("get", key, err)
	}
	b, err := r.ReadAll(ctx, response.Body, n)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		if err := checkSum(response.Header, b); err != nil {
			return nil, &objstore.Error{Op: "get", Name: key, Class: objstore.ErrUnavailable, Cause: err}
		}
	}
	return b, nil
}

// confirm replaces the doubtful 404 of a download by the 404 for the object's metadata, which is JSON. Emulators answer a download with the
// same few words as proxies do.
func (s *Store) confirm(ctx context.Context, r request, key string, err error) error {
	var a *answer
	if !errors.As(err, &a) || a.status != http.StatusNotFound || !a.foreign {
		return err
	}
	response, again := s.send(ctx, r.Request, call{method: http.MethodGet, url: s.objectURL(key) + "?fields=" + objectFields})
	if again != nil {
		return again
	}
	_ = response.Body.Close() // the object is there, and nothing else is needed
	return err
}

// checkSum compares a whole object with its checksum, if the response has one.
func checkSum(h http.Header, b []byte) error {
	for _, line := range h.Values("X-Goog-Hash") {
		for hash := range strings.SplitSeq(line, ",") {
			want, ok := strings.CutPrefix(strings.TrimSpace(hash), "crc32c=")
			if got := encodeSum(objstore.Sum([][]byte{b})); ok && got != want {
				return fmt.Errorf("the received bytes have the CRC-32C %s, but the object has %s", got, want)
			}
		}
	}
	return nil
}

// Head implements objstore.Store.
func (s *Store) Head(ctx context.Context, key string) (objstore.Info, error) {
	if err := objstore.Check(ctx, "head", key); err != nil {
		return objstore.Info{}, err
	}
	r, ctx, cancel := s.begin(ctx, "head", key, false)
	defer cancel()
	var o object
	err := r.Repeat(ctx, s.cfg.retryWait, func() error {
		return s.receive(ctx, r, call{method: http.MethodGet, url: s.objectURL(key) + "?fields=" + objectFields}, &o)
	})
	if err != nil {
		return objstore.Info{}, err
	}
	return o.info(), nil
}

// Delete implements objstore.Store.
func (s *Store) Delete(ctx context.Context, key string) error {
	if err := objstore.Check(ctx, "delete", key); err != nil {
		return err
	}
	r, ctx, cancel := s.begin(ctx, "delete", key, true)
	defer cancel()
	err := r.Repeat(ctx, s.cfg.retryWait, func() error {
		return s.receive(ctx, r, call{method: http.MethodDelete, url: s.objectURL(key)}, nil)
	})
	if errors.Is(err, objstore.ErrNotFound) {
		return nil
	}
	return err
}

const maxResults = 1000 // the largest page that the service returns

// List implements objstore.Store. The service begins a list at a key, not after it, so the first object may be one too
// many.
func (s *Store) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	query := url.Values{"fields": {"nextPageToken,items(" + objectFields + ")"}}
	if prefix != "" {
		query.Set("prefix", prefix)
	}
	if after != "" {
		query.Set("startOffset", after)
	}
	return remote.List(ctx, prefix, after, limit, func(most int) (some []objstore.Info, more bool, err error) {
		query.Set("maxResults", strconv.Itoa(min(most+1, maxResults)))
		items, token, err := s.listSome(ctx, prefix, query)
		for _, o := range items {
			some = append(some, o.info())
		}
		query.Set("pageToken", token)
		return some, token != "", err
	})
}

// listSome makes one request.
func (s *Store) listSome(ctx context.Context, prefix string, query url.Values) (items []object, next string, err error) {
	r, ctx, cancel := s.begin(ctx, "list", prefix, false)
	defer cancel()
	var list struct {
		Items         []object
		NextPageToken string
	}
	err = r.Repeat(ctx, s.cfg.retryWait, func() error {
		list.Items, list.NextPageToken = nil, ""
		return s.receive(ctx, r, call{method: http.MethodGet, url: s.bucketURL("") + "?" + query.Encode()}, &list)
	})
	return list.Items, list.NextPageToken, err
}

// clockKey is the key that Clock asks for. It need not exist, because errors have a Date header too.
const clockKey = "clock"

// Clock implements objstore.Clocked with the Date header of a response.
func (s *Store) Clock(ctx context.Context) (time.Time, error) {
	if err := objstore.Ended(ctx, "clock", s.cfg.name()); err != nil {
		return time.Time{}, err
	}
	r, ctx, cancel := s.begin(ctx, "clock", s.cfg.name(), false)
	defer cancel()
	response, err := s.send(ctx, r.Request, call{method: http.MethodGet, url: s.objectURL(clockKey) + "?fields=name"})
	var a *answer
	switch {
	case err == nil:
		defer response.Body.Close()
		a = &answer{date: response.Header.Get("Date")}
	case !errors.As(err, &a):
		return time.Time{}, r.failed(ctx, err)
	}
	at, parseErr := http.ParseTime(a.date)
	if parseErr == nil {
		return at, nil
	}
	if err == nil {
		err = errors.New("the response has no Date header")
	}
	return time.Time{}, r.failed(ctx, err)
}
