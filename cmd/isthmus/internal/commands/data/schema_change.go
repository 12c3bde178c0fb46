package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
)

func newSchemaAdd() *cobra.Command {
	var (
		which    subjectFlags
		breaking string
		dryRun   bool
	)
	cmd := &cobra.Command{
		Use: "add TOPIC FILE", Short: "Add a version to the schemas of a topic", Args: cobra.ExactArgs(2),
		Long: `add registers an Avro schema (.avsc), a Protobuf schema (.proto) or a JSON Schema (.json), with the files beside it that it imports.
A schema that is already there changes nothing.

The compatibility level and the topic's contract may refuse it. --breaking passes both, and tells readers your reason. Do that some weeks
before producers use the schema. --dry-run exits with 1 if the level or the contract would refuse it, or if you may not add it.`,
		Example: "  isthmus schema add orders order.avsc --dry-run\n  isthmus schema add orders order.avsc --breaking 'sku goes on 1 March'",
	}
	which.add(cmd, func(f *pflag.FlagSet) {
		f.StringVar(&breaking, "breaking", "", "your reason to add it although it may break readers")
		f.BoolVar(&dryRun, "dry-run", false, "only say what it would break")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		// In --breaking --dry-run, the second flag would become the reason.
		if breaking = strings.TrimSpace(strings.ToValidUTF8(breaking, "\uFFFD")); cmd.Flags().Changed("breaking") && (breaking == "" || strings.HasPrefix(breaking, "--")) {
			return cli.UsageError(errors.New("--breaking needs a reason for the readers, such as 'sku goes on 1 March'"))
		}
		b, err := formats.Load(args[1])
		if err != nil {
			return err
		}
		subject, _, err := which.find(ctx, o, args[0], false)
		if err != nil {
			return err
		}
		var got *controlpb.SubmitSchemaResponse
		if dryRun {
			got, err = o.Client.SubmitSchema(ctx, &controlpb.SubmitSchemaRequest{
				Asker: subject.Asker(), Action: controlpb.SchemaAction_SCHEMA_ACTION_CHECK, Subject: subject.Name, Bundle: b, Breaking: breaking,
			})
		} else {
			got, err = subject.Add(ctx, o.Client, b, breaking)
		}
		if err == nil {
			err = printAdded(o, subject, got, breaking != "")
		}
		if err != nil {
			return fmt.Errorf("add %s: %w%s", args[1], err,
				textIf(schema.CodeOf(err) == schema.Conflict && !strings.Contains(err.Error(), "--breaking"), " (--breaking REASON adds it anyway)"))
		}
		return nil
	})
}

// printAdded prints the answer to a registration or a check. It returns the refusal that a checked schema would get.
func printAdded(o *cli.Operator, subject schemas.Subject, got *controlpb.SubmitSchemaResponse, breaking bool) (refusal error) {
	data := map[string]any{
		"subject": subject.Name, "added": got.GetAdded(), "breaks": append([]string{}, got.GetBreaks()...), "conflicts": append([]string{}, got.GetConflicts()...),
	}
	var rows [][]any
	switch versions := got.GetSubject().GetVersions(); {
	case len(versions) > 0:
		data["version"], data["id"] = versions[0].GetVersion(), versions[0].GetId()
		verb := cmp.Or(textIf(got.GetAdded(), "added"), "it is already")
		rows = append(rows, []any{fmt.Sprintf("%s version %d of subject %s, with id %d", verb, data["version"], subject, data["id"])})
	case len(got.GetConflicts()) > 0 && !breaking:
		refusal = schema.Errorf(schema.Conflict, "it would be refused: %s", strings.Join(got.GetConflicts(), "; "))
	default:
		rows = append(rows, []any{"would add a version to subject " + subject.String()})
	}
	for _, change := range got.GetBreaks() {
		rows = append(rows, []any{"may break readers: " + change})
	}
	return cmp.Or(o.Print(data, "", rows), refusal)
}

func newSchemaAlter() *cobra.Command {
	var which subjectFlags
	var typed string
	cmd := &cobra.Command{
		Use: "alter [TOPIC]", Short: "Set which new versions a topic or a subject accepts", Args: cobra.MaximumNArgs(1),
		Long: `alter sets a compatibility level. With BACKWARD, a new schema must read the records of the latest version. With FORWARD, that version
must read the new records. FULL is both, and _TRANSITIVE compares with all versions. With only --group, alter sets that group's default.

No level keeps a running reader safe. isthmus topic alter --contract does.`,
		Example: "  isthmus schema alter orders --compatibility full\n  isthmus schema alter --group prod --compatibility full_transitive",
	}
	which.add(cmd, func(f *pflag.FlagSet) {
		f.StringVar(&typed, "compatibility", "", strings.Join(schema.Levels(), ", ")+" or "+schemas.DefaultLevel)
	})
	addAdvice(cmd.Flags(), "contract", "", "it is a setting of the topic: isthmus topic alter TOPIC --contract")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		level, err := schemas.ParseLevel(typed)
		if err != nil {
			return cli.UsageError(fmt.Errorf("--compatibility %w", err))
		}
		subject := schemas.Subject{Group: strings.TrimSpace(which.group)}
		if len(args) == 0 && subject.Group != "" && !which.key {
			err = checkGroup(ctx, o, subject.Group)
		} else {
			subject, _, err = which.find(ctx, o, cmp.Or(args...), false)
		}
		if err != nil {
			return err
		}
		if err := subject.SetLevel(ctx, o.Client, level); err != nil {
			return err
		}
		level = cmp.Or(level, schemas.DefaultLevel)
		return o.Print(map[string]any{"subject": subject.Name, "compatibility": level}, "", [][]any{{fmt.Sprintf("altered %s: compatibility %s", subject, level)}})
	})
}

func newSchemaDelete() *cobra.Command {
	var (
		which     subjectFlags
		version   versionFlag
		permanent bool
	)
	cmd := &cobra.Command{
		Use: "delete TOPIC", Short: "Delete versions of a topic's schema", Args: cobra.ExactArgs(1),
		Long: `delete hides versions from clients that list them, and from the compatibility level. With --permanent it also frees their room.
Records stay readable, because a topic keeps each schema that its records have named.`,
		Example: "  isthmus schema delete orders --version 3\n  isthmus schema delete common.proto --group prod --permanent",
	}
	which.add(cmd, func(f *pflag.FlagSet) {
		f.Var(&version, "version", "only this version, or latest; default: all")
		f.BoolVar(&permanent, "permanent", false, "remove the versions, also if they are already deleted")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		subject, t, err := which.find(ctx, o, args[0], false)
		if err != nil {
			return err
		}
		change := &controlpb.ChangeSubjectRequest_DeleteVersion{DeleteVersion: int32(version)}
		r := &controlpb.ChangeSubjectRequest{Asker: subject.Asker(), Subject: subject.Name, Topic: subject.Topic(), Change: change}
		got, err := o.Client.ChangeSubject(ctx, r)
		switch already := schema.CodeOf(err) == schema.SubjectDeleted || schema.CodeOf(err) == schema.VersionDeleted; {
		case permanent && (err == nil || already): // the registry removes only what is deleted
			if r.Permanent = true; version == schema.Latest && len(got.GetDeleted()) == 1 {
				change.DeleteVersion = got.GetDeleted()[0]
			}
			got, err = o.Client.ChangeSubject(ctx, r)
		case already:
			err = errors.New("it is already deleted (--permanent removes it)")
		}
		if err != nil {
			return fmt.Errorf("delete from subject %s: %w", subject, err)
		}
		if t.GetContract() {
			warnOfEmptyContract(ctx, o, t.GetTopic())
		}
		what := words.Plural(int64(len(got.GetDeleted())), "version")
		if len(got.GetDeleted()) == 1 {
			what = fmt.Sprint("version ", got.GetDeleted()[0])
		}
		data := map[string]any{"subject": subject.Name, "versions": got.GetDeleted(), "permanent": permanent}
		return o.Print(data, "", [][]any{{fmt.Sprintf("deleted %s of subject %s%s", what, subject, textIf(permanent, " permanently"))}})
	})
}
