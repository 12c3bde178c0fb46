package run

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

func newSegment() *cobra.Command {
	cmd := &cobra.Command{
		Use: "segment", Short: "Inspect the objects in a bucket, and skip lost ones",
		Example: "  isthmus segment verify ./bucket/isthmus/data/default/prod/3f/1-2-7-9c0a...",
	}
	cmd.AddCommand(
		cli.Locally(&cobra.Command{
			Use: "dump FILE|URL", Short: "Print the parts of a segment: header, extents, batches, footer, trailer", Args: cobra.ExactArgs(1),
			Example: "  isthmus segment dump ./bucket/isthmus/data/default/prod/3f/1-2-7-9c0a...\n" +
				"  isthmus segment dump 's3://b/main/data/orders/prod/3f/1-2...?region=eu-west-1'",
		}, func(o *cli.Operator, args []string) error {
			return withObject(o.Life, args[0], func(r io.ReaderAt, size int64) error {
				if !o.JSON {
					return segment.Dump(o.Out, r, size)
				}
				f, err := segment.ReadFooter(r, size)
				if err != nil {
					return fmt.Errorf("read %s: %w", args[0], err)
				}
				return o.Print(describeSegment(args[0], size, f), "", nil)
			})
		}),
		cli.Locally(&cobra.Command{
			Use: "verify FILE|URL", Short: "Check every length and checksum of a segment", Args: cobra.ExactArgs(1),
			Example: "  isthmus segment verify ./bucket/isthmus/data/default/prod/3f/1-2-7-9c0a...",
		}, func(o *cli.Operator, args []string) error {
			return withObject(o.Life, args[0], func(r io.ReaderAt, size int64) error {
				if err := segment.Verify(r, size); err != nil {
					return fmt.Errorf("verify %s: %w", args[0], err)
				}
				return o.Print(map[string]any{"object": args[0], "bytes": size, "sound": true}, "", [][]any{{fmt.Sprintf("%s: sound, %d bytes", args[0], size)}})
			})
		}),
		newSegmentSkip(),
	)
	return cmd
}

// segmentExtent is the part of a segment that belongs to one partition.
type segmentExtent struct {
	TopicID      string    `json:"topic_id"`
	Partition    int32     `json:"partition"`
	Position     uint32    `json:"position"`
	Bytes        uint32    `json:"bytes"`
	Records      uint64    `json:"records"`
	MaxTimestamp time.Time `json:"max_timestamp"`
}

// describeSegment returns what dump prints as JSON.
func describeSegment(object string, size int64, f segment.Footer) any {
	extents := make([]segmentExtent, len(f.Extents))
	for i, e := range f.Extents {
		extents[i] = segmentExtent{e.Partition.Topic.String(), e.Partition.Index, e.Position, e.Length, e.Records, time.UnixMilli(e.MaxTimestamp).UTC()}
	}
	return map[string]any{
		"object": object, "bytes": size, "cluster": f.Header.Cluster, "share": f.Header.Share, "id": f.Header.ID.String(),
		"compacted": f.Header.Kind != segment.KindLevel0, "extents": extents,
	}
}

// withObject opens a file, or an object by its URL, and passes it to read.
func withObject(ctx context.Context, name string, read func(io.ReaderAt, int64) error) (err error) {
	if !strings.Contains(name, "://") {
		file, size, err := userfile.Open(name)
		if err != nil {
			return fmt.Errorf("open segment: %w", err)
		}
		defer file.Close()
		return read(file, size)
	}
	bucket, key, err := splitObjectURL(name)
	if err != nil {
		return err
	}
	store, err := open.Open(ctx, bucket)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	info, err := store.Head(ctx, key)
	if err != nil {
		return fmt.Errorf("find object %s in %s: %w", key, bucket, err)
	}
	return read(segment.ReaderAt(ctx, store, key, info.Size), info.Size)
}

// splitObjectURL splits the URL of a segment into the bucket's URL and the key. A key begins with the cluster's name, followed by
// /data/.
func splitObjectURL(name string) (bucket, key string, err error) {
	address, query, _ := strings.Cut(name, "?")
	at := strings.LastIndex(address, "/data/")
	if at < 0 {
		return "", "", usage.Error{Err: fmt.Errorf("%s is not the URL of a segment: its path lacks /data/", name)}
	}
	cluster := path.Base(address[:at])
	bucket = strings.TrimSuffix(address[:at], "/"+cluster)
	if query != "" {
		bucket += "?" + query
	}
	return bucket, address[at-len(cluster):], nil
}
