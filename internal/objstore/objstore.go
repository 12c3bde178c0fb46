package objstore

import (
	"context"
	"errors"
	"time"
)

// The classes of errors. Callers check them with errors.Is. Every error of a store is an *Error that wraps exactly one
// of these, or the error of the context. If the context of a write ends after the request was sent, the error wraps
// both ErrUnknownOutcome and the context's error, because the write may still be carried out.
var (
	// ErrExists means that there is already an object under the key.
	ErrExists = errors.New("object already exists")
	// ErrNotFound means that the store says that there is no such object.
	ErrNotFound = errors.New("object not found")
	// ErrNoBucket means that there is no such bucket or folder.
	ErrNoBucket = errors.New("bucket not found")
	// ErrDenied means that the credentials don't allow the request.
	ErrDenied = errors.New("access denied")
	// ErrPermission means that the store knows the caller, and that a permission is missing. The error also wraps ErrDenied.
	// Only the stores for Google and Azure return it.
	ErrPermission = errors.New("missing permission")
	// ErrKey means that the store can't use the encryption key, for example because it is disabled. The error also wraps ErrDenied.
	ErrKey = errors.New("the encryption key can't be used")
	// ErrArchived means that nobody can read the object, because of its storage class. The error also wraps ErrDenied. Only S3 returns it.
	ErrArchived = errors.New("the object is archived")
	// ErrThrottled means that the store gets too many requests. The request was not carried out.
	ErrThrottled = errors.New("throttled by the store")
	// ErrUnknownOutcome means that the request may have been carried out, or may be carried out later.
	ErrUnknownOutcome = errors.New("outcome unknown")
	// ErrUnavailable means that the request was certainly not carried out. The caller can retry it.
	ErrUnavailable = errors.New("store unavailable")
	// ErrConflict means that there was another write of the key at the same time. The error also wraps ErrUnavailable.
	ErrConflict = errors.New("conflicting write")
	// ErrInvalid means that the request can never succeed, for example because of a bad key or a range outside of the
	// object. If the store doesn't support the request, the error also wraps errors.ErrUnsupported. Refusals that the store doesn't
	// recognize have this class too, so it says nothing about the object.
	ErrInvalid = errors.New("invalid request")
	// ErrShort means that the store has found the object, and that it ends before the range does. The error also wraps ErrInvalid.
	ErrShort = errors.New("the object is too short")
)

// Putter stores new objects.
type Putter interface {
	// PutNew stores the joined slices of body under key, unless there is already an object (ErrExists). crc32c is the
	// CRC-32C of the whole body. When PutNew returns nil, every reader can read the object. PutNew makes one attempt,
	// so that the caller can count and limit retries. It doesn't change the slices of body, nor read them after it has
	// returned.
	PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error
}

// Getter reads ranges of objects.
type Getter interface {
	// GetRange reads length bytes from position, into a new slice or the buffer from Lend. It returns all of them or an
	// error. A length of 0 or above MaxWhole is ErrInvalid, and a range that ends after the object ErrShort. With length <
	// 0 it reads to the end of the object, if that is at most MaxWhole bytes. There must be at least one, unless the
	// object is empty.
	GetRange(ctx context.Context, key string, position, length int64) ([]byte, error)
}

// MaxWhole limits a read to the end of an object of unknown size, in bytes.
const MaxWhole = 128 << 20

// Info describes a stored object.
type Info struct {
	Key      string
	Size     int64     // bytes
	Modified time.Time // by the store's clock
}

// Store has all operations. Callers that need fewer use smaller interfaces. All methods are safe for concurrent use.
type Store interface {
	Putter
	Getter
	// Head describes an object, or returns ErrNotFound.
	Head(ctx context.Context, key string) (Info, error)
	// Delete deletes an object. A missing object is not an error.
	Delete(ctx context.Context, key string) error
	// List returns up to limit objects whose keys begin with prefix and are greater than after, in byte order. more
	// means that there are more objects after this page.
	List(ctx context.Context, prefix, after string, limit int) (page []Info, more bool, err error)
	// Multipart starts a multipart upload, for objects that are stored while they are being written.
	Multipart(ctx context.Context, key string) (Multipart, error)
	// Close releases the store's resources.
	Close() error
}

// Multipart is one multipart upload. Only one goroutine may use it.
type Multipart interface {
	// Part appends a part. All but the last must have at least MinPart bytes.
	Part(ctx context.Context, body [][]byte) error
	// Complete makes the object visible, unless there is already one (ErrExists). Some servers ignore this condition.
	// The store then checks it first, and documents that in its package comment.
	Complete(ctx context.Context) error
	// Abort ends the upload and deletes its parts.
	Abort(ctx context.Context) error
}

// The limits of S3 for multipart uploads: MinPart is the smallest size of every part but the last, and MaxParts the
// largest number of parts.
const (
	MinPart  = 5 << 20
	MaxParts = 10_000
)

// Clocked is a store with a clock. Programs compare it with their own, which may be wrong.
type Clocked interface {
	// Clock returns the store's time, exact to at least one second.
	Clock(ctx context.Context) (time.Time, error)
}

// Clock returns a store's time, or an error if it has no clock.
func Clock(ctx context.Context, s Store) (time.Time, error) {
	if c, ok := s.(Clocked); ok {
		return c.Clock(ctx)
	}
	return time.Time{}, &Error{Op: "clock", Class: ErrInvalid, Cause: errors.ErrUnsupported}
}
