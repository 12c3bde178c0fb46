package gcsstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// granule is what the length of each request of an upload must be a multiple of, except for the last.
const granule = 256 << 10

// upload is one resumable upload. The server takes the object's bytes in order. Those that don't fill a granule wait for the
// next part, or for the end.
type upload struct {
	store   *Store
	key     string
	session string // URL of the upload, a secret
	rules   objstore.Parts
	stored  int64  // bytes of complete parts that the server has
	rest    []byte // the bytes after them, less than a granule
	crc     uint32 // of all complete parts
	unsure  bool   // a request failed, so the server may have more than stored
	over    bool
}

// Multipart implements objstore.Store.
func (s *Store) Multipart(ctx context.Context, key string) (objstore.Multipart, error) {
	if err := objstore.Check(ctx, "multipart", key); err != nil {
		return nil, err
	}
	description, err := json.Marshal(object{Name: key, ContentType: binaryType})
	if err != nil {
		return nil, objstore.Invalid("multipart", key, err)
	}
	r, ctx, cancel := s.begin(ctx, "multipart", key, true)
	defer cancel()
	u := &upload{store: s, key: key}
	err = r.Repeat(ctx, s.cfg.retryWait, func() error {
		response, err := s.send(ctx, r.Request, call{
			method: http.MethodPost, url: s.bucketURL("/upload") + "?uploadType=resumable" + onlyNew,
			header: map[string]string{"Content-Type": "application/json; charset=UTF-8", "X-Upload-Content-Type": binaryType}, body: [][]byte{description},
		})
		if err != nil {
			return r.failed(ctx, err)
		}
		defer response.Body.Close()
		u.session = response.Header.Get("Location")
		return nil
	})
	switch {
	case errors.Is(err, objstore.ErrExists): // the server may check the condition here already, but only Complete reports it
		return u, nil
	case err != nil:
		return nil, err
	case u.session == "":
		return nil, objstore.Invalid("multipart", key, errors.New("the server started an upload without a Location"))
	}
	return u, nil
}

// Part uploads a part. After an error, the caller can repeat it.
func (u *upload) Part(ctx context.Context, buffers [][]byte) error {
	if err := objstore.CheckUpload(ctx, u.key, u.over); err != nil {
		return err
	}
	rules := u.rules
	if err := objstore.Invalid("multipart", u.key, rules.Add(objstore.Size(buffers))); err != nil {
		return err
	}
	body := append([][]byte{u.rest}, buffers...)
	size := objstore.Size(body)
	send := size / granule * granule
	if u.session != "" && send > 0 {
		r, ctx, cancel := u.store.begin(ctx, "multipart", u.key, true)
		defer cancel()
		if err := r.Repeat(ctx, u.store.cfg.retryWait, func() error { return u.transmit(ctx, r, body, send) }); err != nil {
			return err
		}
	}
	rest := make([]byte, 0, size-send)
	for _, b := range cut(body, send, size) {
		rest = append(rest, b...)
	}
	for _, b := range buffers {
		u.crc = crc32.Update(u.crc, objstore.Castagnoli, b)
	}
	u.rules, u.rest, u.stored = rules, rest, u.stored+send
	return nil
}

// cut returns the bytes from begin to end of several buffers.
func cut(buffers [][]byte, begin, end int64) (part [][]byte) {
	at := int64(0)
	for _, b := range buffers {
		size := int64(len(b))
		if from, to := max(begin-at, 0), min(end-at, size); from < to {
			part = append(part, b[from:to])
		}
		at += size
	}
	return part
}

// transmit sends the first size bytes of body, which come after stored. The server may already have some of them from an
// earlier attempt, and may take fewer than it gets.
func (u *upload) transmit(ctx context.Context, r request, body [][]byte, size int64) error {
	has := u.stored
	if u.unsure {
		var err error
		if has, _, err = u.put(ctx, r, nil, "bytes */*"); err != nil {
			return err
		}
	}
	for end := u.stored + size; has < end; {
		if has < u.stored {
			return &objstore.Error{Op: r.Op, Name: u.key, Class: objstore.ErrNotFound, Cause: fmt.Errorf("the server has lost bytes of the upload: it has %d of %d", has, u.stored)}
		}
		before := has
		var err error
		if has, _, err = u.put(ctx, r, cut(body, has-u.stored, size), fmt.Sprintf("bytes %d-%d/*", has, end-1)); err != nil {
			return err
		}
		if has == before {
			return &objstore.Error{Op: r.Op, Name: u.key, Class: objstore.ErrUnavailable, Cause: fmt.Errorf("the server took none of %d bytes", end-has)}
		}
	}
	return nil
}

// put sends bytes of the object, or asks how many the server has. complete means that the object exists.
func (u *upload) put(ctx context.Context, r request, body [][]byte, contentRange string) (has int64, complete bool, err error) {
	u.unsure = true
	header := map[string]string{"Content-Range": contentRange}
	if !strings.HasSuffix(contentRange, "/*") {
		header["X-Goog-Hash"] = "crc32c=" + encodeSum(u.crc)
	}
	response, err := u.store.send(ctx, r.Request, call{method: http.MethodPut, url: u.session, header: header, body: body, session: true})
	if err != nil {
		err = r.failed(ctx, err)
		if errors.Is(err, objstore.ErrNoBucket) { // 404 for an upload that has ended
			err = &objstore.Error{Op: r.Op, Name: u.key, Class: objstore.ErrNotFound, Cause: errors.New("the server no longer knows the upload")}
		}
		return 0, false, err
	}
	defer response.Body.Close()
	u.unsure = false
	if response.StatusCode != http.StatusPermanentRedirect {
		return 0, true, nil
	}
	if text := response.Header.Get("Range"); text != "" {
		var last int64
		if _, err := fmt.Sscanf(text, "bytes=0-%d", &last); err != nil {
			return 0, false, objstore.Invalid(r.Op, u.key, fmt.Errorf("the server returned the range %q", text))
		}
		has = last + 1
	}
	return has, false, nil
}

// Complete makes the object visible. It can be repeated after an error: the server still knows how the upload ended.
func (u *upload) Complete(ctx context.Context) error {
	if err := objstore.CheckUpload(ctx, u.key, u.over); err != nil {
		return err
	}
	if u.session == "" {
		return u.lost(ctx)
	}
	if u.rules.Count == 0 {
		return errors.Join(u.Abort(ctx), u.store.PutNew(ctx, u.key, nil, 0))
	}
	r, bounded, cancel := u.store.begin(ctx, "multipart", u.key, true)
	defer cancel()
	err := r.Repeat(bounded, u.store.cfg.retryWait, func() error { return u.complete(bounded, r) })
	if errors.Is(err, objstore.ErrNotFound) { // the upload has ended. If that was an earlier Complete, there is an object
		if _, there := u.store.Head(ctx, u.key); there == nil {
			err = objstore.ErrExists
		}
	}
	switch {
	case errors.Is(err, objstore.ErrExists):
		return u.lost(ctx)
	case err == nil:
		u.over = true
	}
	return err
}

func (u *upload) complete(ctx context.Context, r request) error {
	total := u.stored + int64(len(u.rest))
	has := u.stored
	if u.unsure {
		there, complete, err := u.put(ctx, r, nil, fmt.Sprintf("bytes */%d", total))
		if err != nil || complete {
			return err
		}
		has = there
	}
	if has < u.stored || has > total {
		return &objstore.Error{Op: r.Op, Name: u.key, Class: objstore.ErrNotFound, Cause: fmt.Errorf("the server has %d bytes of the upload instead of %d", has, u.stored)}
	}
	contentRange := fmt.Sprintf("bytes %d-%d/%d", has, total-1, total)
	if has == total {
		contentRange = fmt.Sprintf("bytes */%d", total)
	}
	_, complete, err := u.put(ctx, r, [][]byte{u.rest[has-u.stored:]}, contentRange)
	if err == nil && !complete {
		u.unsure = true
		err = &objstore.Error{Op: r.Op, Name: u.key, Class: objstore.ErrUnavailable, Cause: errors.New("the server waits for more than the whole object")}
	}
	return err
}

// lost aborts an upload whose key has an object already. If that fails, the server deletes the parts after a week. So the
// failure is only the cause of the error, and its class stays ErrExists.
func (u *upload) lost(ctx context.Context) error {
	e := &objstore.Error{Op: "multipart", Name: u.key, Class: objstore.ErrExists}
	if err := u.Abort(ctx); err != nil {
		e.Cause = errors.New(err.Error()) // without its class
	}
	return e
}

// statusCancelled is the answer to the end of an upload.
const statusCancelled = 499

// Abort ends the upload. An upload that no longer exists is not an error.
func (u *upload) Abort(ctx context.Context) error {
	if u.over {
		return nil
	}
	if u.session == "" {
		u.over = true
		return nil
	}
	r, ctx, cancel := u.store.begin(ctx, "multipart", u.key, true)
	defer cancel()
	err := r.Repeat(ctx, u.store.cfg.retryWait, func() error {
		response, err := u.store.send(ctx, r.Request, call{method: http.MethodDelete, url: u.session, session: true})
		var a *answer
		switch {
		case err == nil:
			return response.Body.Close()
		case errors.As(err, &a) && (a.status == statusCancelled || a.status == http.StatusNotFound || a.status == http.StatusGone):
			return nil
		}
		return r.failed(ctx, err)
	})
	if err == nil {
		u.over = true
	}
	return err
}
