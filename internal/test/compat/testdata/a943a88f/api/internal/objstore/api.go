package objstore

import context "context"
import time "time"

type Getter interface {
	GetRange(ctx context.Context, key string, position int64, length int64) ([]byte, error)
}

type Info struct {
	Key      string
	Size     int64
	Modified time.Time
}

type Multipart interface {
	Abort(ctx context.Context) error
	Complete(ctx context.Context) error
	Part(ctx context.Context, body [][]byte) error
}

type Putter interface {
	PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error
}

type Store interface {
	Close() error
	Delete(ctx context.Context, key string) error
	Head(ctx context.Context, key string) (Info, error)
	List(ctx context.Context, prefix string, after string, limit int) (page []Info, more bool, err error)
	Multipart(ctx context.Context, key string) (Multipart, error)
	Putter
	Getter
}
