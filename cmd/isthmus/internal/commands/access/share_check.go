package access

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/control/client"
)

func newShareCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use: "check NAME", Short: "Compare the objects in a share's bucket with the index", Args: cobra.ExactArgs(1),
		Long: `check lists the objects of a share with your credentials, and compares them with the index of the control plane. It exits with 1 if an
object with records is missing. Objects that the control plane doesn't know are uploads that were not committed yet, abandoned
uploads (the daily sweep deletes them), or objects that something else wrote.`,
		Example: "  isthmus share check orders",
	}
	cli.AddVerboseFlag(cmd, "what the share needs for its first table")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) (err error) {
		b, err := shares.Open(ctx, o, args[0])
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, b.Close()) }()
		found, err := shares.Compare(o.Life, o, b, nil)
		if err != nil {
			return err
		}
		rows := [][]any{{"with records", found.Live}, {"waiting for deletion", found.Garbage}, {"missing", len(found.Missing)}, {"unknown", len(found.Unknown)}}
		for _, key := range found.Missing[:min(len(found.Missing), 20)] {
			rows = append(rows, []any{"missing", key})
		}
		for _, key := range found.Unknown[:min(len(found.Unknown), 20)] {
			rows = append(rows, []any{"unknown", key})
		}
		if err := o.Print(found, "OBJECTS\t", rows); err != nil {
			return err
		}
		if err := noteTablesNeed(o.Life, o, b.Share); err != nil {
			return err
		}
		if n := len(found.Missing); n > 0 {
			return fmt.Errorf("share %s: %d objects with records are missing in the bucket, the first is %s: restore them if the bucket keeps versions", found.Share, n, found.Missing[0])
		}
		return nil
	})
}

// noteTablesNeed says what a share needs for its first table, unless a table shows that it has it. The operator's credentials can't tell.
func noteTablesNeed(ctx context.Context, o *cli.Operator, s client.Share) error {
	at := slices.IndexFunc(s.Roles, func(r client.ShareRole) bool { return r.Role == grants.Jobs && r.ARN != "" })
	if !o.Verbose || !shares.AtCloud(s) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, cli.Timeout)
	defer cancel()
	tables, err := o.Client.Tables(ctx)
	switch {
	case err != nil:
		return err
	case slices.ContainsFunc(tables, func(t client.Table) bool { return t.Share == s.Name && t.Pointer != "" }):
		return nil
	}
	how := "give it what isthmus iam policy --role jobs prints"
	if at >= 0 {
		how = "run " + cloudsetup.RoleCommand(s.Name, s.Roles[at].Group, grants.Jobs)
	}
	o.Note("share %s has no table yet. A role jobs from before there were tables can't write one: apply Terraform again, or %s. isthmus doctor --role jobs checks it", s.Name, how)
	return nil
}
