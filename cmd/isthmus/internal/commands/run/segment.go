package run

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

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
		newSegmentDump(),
		cli.Locally(&cobra.Command{
			Use: "verify FILE|URL", Short: "Check every length and checksum of a segment", Args: cobra.ExactArgs(1),
			Long:    "verify checks a segment without a control plane. Of an encrypted one, it checks the checksum of all stored bytes, which needs no key.",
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
