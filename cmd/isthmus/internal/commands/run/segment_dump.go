package run

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment"
)

func newSegmentDump() *cobra.Command {
	cmd := &cobra.Command{
		Use: "dump FILE|URL", Short: "Print the parts of a segment: header, extents, batches, footer, trailer", Args: cobra.ExactArgs(1),
		Long: `dump prints the parts of a segment, but no keys or values of records. To decrypt a segment, it gets the secret from the control plane.
That needs admin, and the audit records it. Without the secret, dump prints only the header and the trailer.`,
		Example: "  isthmus segment dump ./bucket/isthmus/data/default/prod/3f/1-2-7-9c0a...\n" +
			"  isthmus segment dump 's3://b/main/data/orders/prod/3f/1-2...?region=eu-west-1'",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		return withObject(o.Life, args[0], func(r io.ReaderAt, size int64) error {
			f, err := segment.ReadFooter(r, size)
			var plain []byte
			if f.Header.Encrypted {
				var why error
				if plain, why = decryptObject(ctx, o, f.Header, r, size); why != nil {
					o.Note("the segment is encrypted, and dump can't show its extents: %v", why)
				}
			}
			if !o.JSON {
				return dumpText(o.Out, r, size, plain)
			}
			if plain != nil {
				var decrypted segment.Footer
				decrypted, err = segment.ReadFooter(bytes.NewReader(plain), size)
				f.Extents = decrypted.Extents
			}
			if err != nil {
				return fmt.Errorf("read %s: %w", args[0], err)
			}
			return o.Print(describeSegment(args[0], size, f), "", nil)
		})
	})
}

// dumpText prints a segment as it is stored, and then its decrypted form, if there is one.
func dumpText(out io.Writer, stored io.ReaderAt, size int64, plain []byte) error {
	err := segment.Dump(out, stored, size)
	if plain == nil {
		return err
	}
	fmt.Fprintln(out, "\n# decrypted, it is this segment of version 1:")
	return errors.Join(err, segment.Dump(out, bytes.NewReader(plain), size))
}

// decryptObject decrypts a segment with its secret from the control plane. It finds the object in the index by its header, because a
// downloaded file has lost the path.
func decryptObject(ctx context.Context, o *cli.Operator, h segment.Header, r io.ReaderAt, size int64) ([]byte, error) {
	objects := map[segment.Object]bool{} // the outputs of one compaction have the same id
	_, err := o.Client.Entries(ctx, h.Share, true, func(e *client.Entry) bool {
		if e.Object.ID == h.ID && int64(e.Size) == size {
			objects[e.Object] = true
		}
		return false
	})
	if cause := context.Cause(ctx); errors.Is(cause, cli.ErrRefused) {
		return nil, cause
	}
	if err != nil {
		return nil, err
	}
	var secrets []segment.Secret
	for object := range objects {
		secret, err := o.Client.SecretOf(ctx, h.Cluster, object)
		if err != nil {
			return nil, err
		}
		secrets = append(secrets, secret)
	}
	err = errors.New("the index of this control plane has no such object, and so no secret for it")
	if len(secrets) == 0 {
		return nil, err
	}
	stored := make([]byte, size)
	if _, err := io.ReadFull(io.NewSectionReader(r, 0, size), stored); err != nil {
		return nil, fmt.Errorf("read the segment: %w", err)
	}
	for _, secret := range secrets {
		var plain []byte
		if plain, err = segment.Decrypt(stored, secret); err == nil {
			return plain, nil
		}
	}
	return nil, err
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

// describeSegment returns what dump prints as JSON. Extents that are not known are left out, because an empty list would be untrue.
func describeSegment(object string, size int64, f segment.Footer) any {
	described := map[string]any{
		"object": object, "bytes": size, "cluster": f.Header.Cluster, "share": f.Header.Share, "id": f.Header.ID.String(),
		"compacted": f.Header.Kind != segment.KindLevel0, "encrypted": f.Header.Encrypted,
	}
	var extents []segmentExtent
	for _, e := range f.Extents {
		extents = append(extents, segmentExtent{
			e.Partition.Topic.String(), e.Partition.Index, e.Position, e.Length, e.Records, time.UnixMilli(e.MaxTimestamp).UTC(),
		})
	}
	if extents != nil {
		described["extents"] = extents
	}
	return described
}
