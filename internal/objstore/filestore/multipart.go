package filestore

import (
	"context"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// upload writes an object part by part to a temporary file.
type upload struct {
	key   string
	temp  *temp
	rules objstore.Parts
	done  bool
}

// Multipart implements objstore.Store.
func (s *Store) Multipart(ctx context.Context, key string) (objstore.Multipart, error) {
	if err := objstore.Check(ctx, "multipart", key); err != nil {
		return nil, err
	}
	var t *temp
	c := &call{op: "multipart", name: key, undo: func() {
		if t != nil {
			t.discard()
		}
	}}
	if err := s.run(ctx, c, func() (err error) { t, err = s.newTemp("multipart"); return err }); err != nil {
		return nil, err
	}
	return &upload{key: key, temp: t}, nil
}

// Part implements objstore.Multipart. A failure ends the upload, because the file may contain half of the part.
func (u *upload) Part(ctx context.Context, body [][]byte) error {
	if err := objstore.CheckUpload(ctx, u.key, u.done); err != nil {
		return err
	}
	if err := objstore.Invalid("multipart", u.key, u.rules.Add(objstore.Size(body))); err != nil {
		return err
	}
	c := &call{op: "multipart", name: u.key, once: true, body: body, undo: u.temp.discard}
	err := u.temp.store.run(ctx, c, func() error {
		err := u.temp.write(c)
		if err != nil {
			u.temp.discard()
		}
		return err
	})
	return u.ended(c, err)
}

// ended notes that the upload is over after an error, unless the request didn't begin.
func (u *upload) ended(c *call, err error) error {
	u.done = u.done || (err != nil && c.started)
	return err
}

func (u *upload) Complete(ctx context.Context) error {
	if err := objstore.CheckUpload(ctx, u.key, u.done); err != nil {
		return err
	}
	c := &call{op: "multipart", name: u.key, once: true, write: true}
	err := u.temp.store.run(ctx, c, func() error {
		defer u.temp.discard()
		return u.temp.publish(ctx, c, u.key)
	})
	u.done = u.done || c.started
	return err
}

func (u *upload) Abort(ctx context.Context) error {
	if u.done {
		return nil
	}
	c := &call{op: "multipart", name: u.key, once: true}
	err := u.temp.store.run(ctx, c, func() error {
		u.temp.discard()
		return nil
	})
	u.done = u.done || c.started
	return err
}
