package azurestore

import (
	"context"
	"errors"
	"hash/crc64"
	"net/http"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/remote"
)

// sums is the table for the service's checksums. Its polynomial isn't one of those in hash/crc64.
var sums = crc64.MakeTable(0x9A6C9329AC4BC9B5)

// sum returns the service's checksum of the buffers, one after another.
func sum(buffers [][]byte) blob.TransferValidationType {
	var crc uint64
	for _, b := range buffers {
		crc = crc64.Update(crc, sums, b)
	}
	return blob.TransferValidationTypeCRC64(crc)
}

// onlyNew is the condition that there is no blob under the key.
func onlyNew() *blob.AccessConditions {
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: to.Ptr(azcore.ETagAny)}}
}

func contentType() *blob.HTTPHeaders {
	return &blob.HTTPHeaders{BlobContentType: to.Ptr("application/octet-stream")}
}

// PutNew implements objstore.Putter with one conditional request. The service doesn't know the caller's CRC-32C, so it is
// checked here.
func (s *Store) PutNew(ctx context.Context, key string, buffers [][]byte, crc32c uint32) error {
	if err := objstore.Check(ctx, "put", key); err != nil {
		return err
	}
	if err := objstore.Invalid("put", key, objstore.CheckSum(objstore.Sum(buffers), crc32c)); err != nil {
		return err
	}
	err := s.put(ctx, key, buffers, onlyNew())
	if errors.Is(err, objstore.ErrExists) && s.hasOnlyBlocks(ctx, key) {
		return s.putBlocks(ctx, key, buffers)
	}
	return err
}

// Replace stores a blob even if there is one under the key. It is only for checking that a role can't do that: ErrExists
// means that the caller may store blobs, but not replace them.
func (s *Store) Replace(ctx context.Context, key string, body []byte) error {
	if err := objstore.Check(ctx, "put", key); err != nil {
		return err
	}
	return s.put(ctx, key, [][]byte{body}, nil)
}

func (s *Store) put(ctx context.Context, key string, buffers [][]byte, condition *blob.AccessConditions) error {
	r, ctx, cancel := s.begin(ctx, "put", key, true)
	defer cancel()
	body := remote.NewBody(buffers)
	defer body.Release()
	_, err := s.blob(key).Upload(ctx, body, &blockblob.UploadOptions{
		HTTPHeaders: contentType(), AccessConditions: condition, TransactionalValidation: sum(buffers),
	})
	if err != nil {
		return r.failed(ctx, err)
	}
	return nil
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
	out, err := s.blob(key).DownloadStream(ctx, &blob.DownloadStreamOptions{Range: blob.HTTPRange{Offset: position, Count: max(length, 0)}})
	if err != nil {
		return nil, r.failed(ctx, err)
	}
	defer out.Body.Close() // an error would add no information
	size, contentRange := int64(-1), ""
	if out.ContentLength != nil {
		size = *out.ContentLength
	}
	if out.ContentRange != nil {
		contentRange = *out.ContentRange
	}
	n, err := remote.Answered(contentRange, size, position, length)
	if err != nil {
		return nil, objstore.Invalid("get", key, err)
	}
	return r.ReadAll(ctx, out.Body, n)
}

// Head implements objstore.Store.
func (s *Store) Head(ctx context.Context, key string) (objstore.Info, error) {
	if err := objstore.Check(ctx, "head", key); err != nil {
		return objstore.Info{}, err
	}
	r, ctx, cancel := s.begin(ctx, "head", key, false)
	defer cancel()
	var out blob.GetPropertiesResponse
	err := r.Repeat(ctx, s.cfg.retryWait, func() (err error) {
		if out, err = s.blob(key).GetProperties(ctx, nil); err != nil {
			return r.failed(ctx, err)
		}
		return nil
	})
	if err != nil {
		return objstore.Info{}, err
	}
	return info(key, out.ContentLength, out.LastModified), nil
}

func info(key string, size *int64, modified *time.Time) objstore.Info {
	i := objstore.Info{Key: key}
	if size != nil {
		i.Size = *size
	}
	if modified != nil {
		i.Modified = *modified
	}
	return i
}

// Delete implements objstore.Store. A blob with snapshots can only be deleted together with them.
func (s *Store) Delete(ctx context.Context, key string) error {
	if err := objstore.Check(ctx, "delete", key); err != nil {
		return err
	}
	r, ctx, cancel := s.begin(ctx, "delete", key, true)
	defer cancel()
	err := r.Repeat(ctx, s.cfg.retryWait, func() error {
		if _, err := s.blob(key).Delete(ctx, &blob.DeleteOptions{DeleteSnapshots: to.Ptr(blob.DeleteSnapshotsOptionTypeInclude)}); err != nil {
			return r.failed(ctx, err)
		}
		return nil
	})
	if errors.Is(err, objstore.ErrNotFound) {
		return nil
	}
	return err
}

const maxResults = 5000 // the largest page that the service returns

// List implements objstore.Store. The service begins a list at a key, not after it, so the first blob may be one too many.
func (s *Store) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	options := container.ListBlobsFlatOptions{}
	if prefix != "" {
		options.Prefix = &prefix
	}
	if after != "" {
		options.StartFrom = &after
	}
	return remote.List(ctx, prefix, after, limit, func(most int) (some []objstore.Info, more bool, err error) {
		options.MaxResults = to.Ptr(int32(min(most+1, maxResults)))
		out, err := s.listSome(ctx, prefix, options)
		if err != nil {
			return nil, false, err
		}
		for _, b := range out.Segment.BlobItems {
			some = append(some, info(*b.Name, b.Properties.ContentLength, b.Properties.LastModified))
		}
		options.Marker = out.NextMarker
		return some, out.NextMarker != nil && *out.NextMarker != "", nil
	})
}

// listSome makes one request.
func (s *Store) listSome(ctx context.Context, prefix string, options container.ListBlobsFlatOptions) (out container.ListBlobsFlatResponse, err error) {
	r, ctx, cancel := s.begin(ctx, "list", prefix, false)
	defer cancel()
	err = r.Repeat(ctx, s.cfg.retryWait, func() (err error) {
		if out, err = s.client.NewListBlobsFlatPager(&options).NextPage(ctx); err != nil {
			return r.failed(ctx, err)
		}
		if out.Segment == nil {
			return objstore.Invalid("list", prefix, errors.New("the server returned no list"))
		}
		return nil
	})
	return out, err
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
	var response *http.Response
	_, err := s.blob(clockKey).GetProperties(policy.WithCaptureResponse(ctx, &response), nil)
	if response != nil {
		if at, parseErr := http.ParseTime(response.Header.Get("Date")); parseErr == nil {
			return at, nil
		}
	}
	if err == nil {
		err = errors.New("the response has no Date header")
	}
	return time.Time{}, r.failed(ctx, err)
}
