// Package canary finds out whether a role can read a share's records, without knowing the key of one.
//
// S3 answers 403 for a missing object if the caller may not list the bucket, as it does for an object that the caller may not read. To tell
// the two apart, a reader needs an object with a known key that is stored like records, so that the same policies apply. The share's marker
// is one. It keeps its first KMS key, so a share with a key has a probe of a worker for each key instead. The cluster's canary
// lies elsewhere, and stands in only while a share without a key has no marker.
package canary

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/metered"
	"github.com/isthmusdata/isthmus/internal/segment"
)

var (
	// ErrUnmarked says that the role reaches the bucket, but that nothing shows whether it can use the share's KMS key.
	ErrUnmarked = errors.New("the share has a KMS key, and its canary is missing or denied: start an agent with the role jobs, which writes it")
	// ErrForeign says that the canary is not this cluster's.
	ErrForeign = errors.New("it belongs to another cluster")
)

// Reader reads the canaries of one share.
type Reader struct {
	Cluster, Share, KMSKey string
	Name, Body             string // of the cluster's canary, which lies below the cluster's prefix
	Get                    func(ctx context.Context, key string) ([]byte, error)
	Missing                func(error) bool // reports whether an error of Get is one that a missing object causes
}

// Read returns nil if the share's records can be read.
func (r Reader) Read(ctx context.Context) error {
	key := segment.MarkerKey(r.Cluster, r.Share)
	if r.KMSKey != "" {
		key = WorkerKey(r.Cluster, r.Share, r.KMSKey)
	}
	if _, err := r.Get(metered.MayBeMissing(ctx), key); err == nil || !r.Missing(err) || Refused(err) {
		return err
	}
	body, err := r.Get(ctx, r.Cluster+"/"+r.Name)
	switch {
	case err != nil && r.KMSKey != "" && Hidden(err): // such a share need not have the cluster's canary
		return ErrUnmarked
	case err != nil:
		return err
	case string(body) != r.Body:
		return fmt.Errorf("the canary says %.80q, not %q: %w", strings.TrimSpace(string(body)), strings.TrimSpace(r.Body), ErrForeign)
	case r.KMSKey != "":
		return ErrUnmarked
	}
	return nil
}

var refusal = regexp.MustCompile(`not authorized to perform:? (s3:GetObject|kms:Decrypt)\b`)

// Refused reports whether the store says that it has denied the read itself, or can't use the key. For a missing object, AWS names
// s3:ListBucket instead. Other stores name nothing, so false proves nothing.
func Refused(err error) bool {
	return err != nil && (errors.Is(err, objstore.ErrKey) || refusal.MatchString(err.Error()))
}

// Hidden reports whether AWS says that it has denied a read because the caller may not learn that the object is missing.
func Hidden(err error) bool {
	return strings.Contains(err.Error(), "not authorized to perform: s3:ListBucket")
}

// probe begins the names of the objects that writers put among the records, to see that policies let them. Producers can't delete theirs, so
// a name is always the same: a store decides about permission before it looks for an object. Probes come after the marker in a list.
const probe = ".probe"

// ProducerKey returns the key of a group's probe.
func ProducerKey(cluster, share, group string) string {
	return segment.GroupPrefix(cluster, share, group) + probe
}

// WorkerKey returns the key of the probe that the role jobs stores with a KMS key, which may be empty.
func WorkerKey(cluster, share, kmsKey string) string {
	sum := sha256.Sum256([]byte(kmsKey))
	return fmt.Sprintf("%s%s-%x", segment.SharePrefix(cluster, share), probe, sum[:8])
}

// CopyKey returns the key of the probe in a share's second bucket, while that has the copy of an incarnation.
func CopyKey(cluster, share string, incarnation uint32) string {
	return fmt.Sprintf("%s%s-copy-%d", segment.SharePrefix(cluster, share), probe, incarnation)
}

// IsProbe reports whether a key among the records is that of a probe.
func IsProbe(key string) bool { return strings.HasPrefix(path.Base(key), probe) }
