package files

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/reconcile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

func newExport() *cobra.Command {
	var only []string
	var schema, partners bool
	most := 16 * units.MiB
	cmd := &cobra.Command{
		Use: "export", Short: "Print the cluster's configuration as a file for apply",
		Long: `export prints YAML with the shares, groups, topics, mirrors, schemas, tables, descriptions, grants, bindings, users, ACLs, quotas and budgets of the
cluster. It has no passwords and no records. An owner gets the objects of the owned shares. Comments say what is left out, and what Terraform owns.
It leaves out what apply derives, so the file also rebuilds the cluster with another bucket: default values, the bucket of the default share,
roles with the usual name, the copies of grants for all shares, and the mirrors and bindings of partners. A guest is always an entry of
partners, without its users.`,
		Example: "  isthmus export > cluster.yaml\n  isthmus export --share orders > orders.yaml\n  isthmus export --schema > isthmus.schema.json",
	}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.StringSliceVar(&only, "share", nil, "only these shares, with their topics, tables and grants: a file that their owners can apply")
		f.BoolVar(&partners, "partners", true, "write each partner as one entry of partners, if that says the same; false: its grants, mirrors, share and bindings")
		f.Var(&most, "max-schemas", "size after which further schemas of one share or group are left out, with a warning")
		f.BoolVar(&schema, "schema", false, "print the JSON Schema with which editors complete such files; needs no cluster")
	})
	export := cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		ctx, err := reach(ctx, o)
		if err != nil {
			return err
		}
		cluster, err := reconcile.Read(ctx, o.Client)
		if err != nil {
			return err
		}
		file, err := cluster.Export(only)
		if err != nil {
			return err
		}
		leftOut, err := cluster.ExportSchemas(ctx, o.Client, file, len(only) == 0, int64(most))
		if err != nil {
			return err
		}
		if len(leftOut) > 0 {
			fmt.Fprintf(o.Err, "warning: the file lacks some subjects, because the schemas of their share or group exceed --max-schemas %s: %s\n",
				most, printable.Line(schemas.Few(leftOut)))
		}
		if err := cluster.ExportStarts(ctx, o.Client, file); err != nil {
			return err
		}
		if err := cluster.ExportPartners(ctx, file, partners); err != nil {
			return err
		}
		terraforms := cluster.TakeTerraforms(file)
		cluster.LeaveOutDerived(file)
		if err := printFile(o, file, cluster.LeftOut); err != nil {
			return err
		}
		return printAsComment(o, terraforms)
	}).RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !schema {
			return export(cmd, args)
		}
		text, err := cli.IndentedJSON(clusterfile.Schema())
		if err == nil {
			_, err = fmt.Fprintln(cmd.OutOrStdout(), text)
		}
		return err
	}
	return cmd
}

// neverExported begins every file. These things are not listed one by one, so that the file doesn't change with them.
const neverExported = `# An export has no passwords, records, offsets, invitations, requests, logins for tables or configs of consumer groups.
# It lacks the bucket of the default share, deleted versions and read-only modes of schemas, and subjects that no group or topic here can name.
`

func printFile(o *cli.Operator, file *clusterfile.File, leftOut []string) error {
	text, err := file.YAML()
	if err != nil {
		return err
	}
	if !o.JSON {
		marks := []byte(neverExported)
		for _, what := range leftOut {
			marks = fmt.Appendf(marks, "# Left out: %s\n", what)
		}
		_, err = o.Out.Write(append(marks, text...))
		return err
	}
	var values any
	if err := yaml.Unmarshal(text, &values); err != nil {
		return fmt.Errorf("convert the file to JSON: %w", err)
	}
	return o.Print(values, "", nil)
}

// printAsComment shows Terraform's objects to readers, and hides them from apply.
func printAsComment(o *cli.Operator, file *clusterfile.File) error {
	text, err := file.YAML()
	if err != nil || o.JSON || len(file.Sections()) == 0 {
		return err
	}
	_, err = fmt.Fprintf(o.Out, "# Terraform owns these:\n# %s\n", strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", "\n# "))
	return err
}
