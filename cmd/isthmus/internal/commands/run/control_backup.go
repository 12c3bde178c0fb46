package run

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
)

func newControlBackup() *cobra.Command {
	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Write a copy of the control plane's state to a file", Args: cobra.ExactArgs(1),
		Long: `backup writes topics, the index, consumer groups, grants and everything else that the control plane knows, but no records.
isthmus control restore FILE rebuilds the cluster from it. The file has the secret of each object, unencrypted: whoever has it and can
read the bucket can read the records. If the control plane has a --secrets-key, the file also has the cluster's authority, encrypted
with that key.

A backup is for the day when the journal in the bucket is gone: while that is newer, restore refuses the file. It gives back only
records whose objects still exist, and workers rewrite most objects within hours.`,
		Example: "  isthmus control backup control.backup",
	}
	return cli.AsOperator(cmd, func(_ context.Context, o *cli.Operator, args []string) error {
		ctx, cancel := context.WithTimeout(o.Life, cli.TransferTimeout)
		defer cancel()
		size, err := writeBackup(ctx, o, args[0])
		if err != nil {
			return err
		}
		return o.Print(map[string]any{"file": args[0], "bytes": size}, "", [][]any{{fmt.Sprintf("wrote %s (%s)", args[0], overview.Size(size))}})
	})
}

// writeBackup replaces the file only when the copy is complete.
func writeBackup(ctx context.Context, o *cli.Operator, path string) (size int64, err error) {
	f, err := os.OpenFile(path+".tmp", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, fmt.Errorf("write the backup: %w", err)
	}
	out := bufio.NewWriterSize(f, 1<<20)
	if err = o.Client.Backup(ctx, out); err == nil {
		err = errors.Join(out.Flush(), f.Sync())
	}
	info, statErr := f.Stat()
	if err = errors.Join(err, statErr, f.Close()); err != nil {
		return 0, errors.Join(err, os.Remove(path+".tmp"))
	}
	return info.Size(), os.Rename(path+".tmp", path)
}
