package data

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// importPoll is how often schema import looks at the progress.
const importPoll = 500 * time.Millisecond

func newSchemaImport() *cobra.Command {
	var promote bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "import REGISTRY", Short: "Copy all schemas of your topics from an outside registry", Args: cobra.ExactArgs(1),
		Long: `Agents copy a schema from an outside registry when a new record names it. import has them copy all that may leave it, for older records
and for topics with a contract. It concerns your topics that have the registry (isthmus topic alter --registry), and waits for the end.

With --promote, clients can then register schemas for these topics at the agents, so that you can retire the registry. All ids stay.`,
		Example: "  isthmus schema import corp\n  isthmus schema import corp --promote",
	}
	cli.AddOnlyTyped(cmd.Flags(), func(f *pflag.FlagSet) {
		f.BoolVar(&promote, "promote", false, "after the import, make the topics' subjects writable")
		units.DurationVar(f, &timeout, "timeout", 10*time.Minute, "how long to wait for the agents")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		i := &schemaImport{Operator: o, registry: strings.ToLower(strings.TrimSpace(args[0]))}
		if err := i.findTopics(ctx); err != nil {
			return err
		}
		if err := i.alterAll(&controlpb.AlterTopicSchemasRequest{Import: true}); err != nil {
			return err
		}
		if err := i.wait(timeout); err != nil {
			return fmt.Errorf("%w. The import goes on%s: run the command again to wait for it", err, textIf(promote, ", but nothing was promoted"))
		}
		if promote {
			if err := i.alterAll(&controlpb.AlterTopicSchemasRequest{Promoted: &promote}); err != nil {
				return err
			}
		}
		data, rows := []*topicSchemas{}, [][]any{}
		for _, t := range i.topics {
			t.Promoted = t.GetPromoted() || promote
			data, rows = append(data, topicSchemasOf(t)), append(rows, []any{t.GetTopic(), len(t.GetSchemas()), words.YesOrNo(t.GetPromoted())})
			if ids := wantedIDs(t, false, true); ids != "" {
				o.Note("records of topic %s name ids that the registry lacks, or that may not leave it: %s", t.GetTopic(), ids)
			}
		}
		return o.Print(data, "TOPIC\tSCHEMAS\tPROMOTED", rows)
	})
}

// schemaImport is one run of schema import.
type schemaImport struct {
	*cli.Operator
	registry string
	topics   []*controlpb.TopicSchemas
}

func (i *schemaImport) findTopics(ctx context.Context) error {
	all, err := i.Client.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{})
	if err != nil {
		return err
	}
	rights, err := i.Client.Rights(ctx)
	if err != nil {
		return err
	}
	var known, foreign []string
	for _, t := range slices.DeleteFunc(all, func(t *controlpb.TopicSchemas) bool { return t.GetRegistry() == "" }) {
		switch {
		case t.GetRegistry() != i.registry:
			known = append(known, t.GetRegistry())
		case rights.Decides(t.GetShare()):
			i.topics = append(i.topics, t)
		default:
			foreign = append(foreign, t.GetTopic())
		}
	}
	switch {
	case len(i.topics)+len(foreign) == 0:
		return fmt.Errorf("%s (isthmus topic alter TOPIC --registry NAME gives a topic one)", i.Sight(ctx).Missing("registry", i.registry, known))
	case len(i.topics) == 0:
		return fmt.Errorf("an import for %s needs a binding with admin, or own for the share", schemas.Few(foreign))
	case len(foreign) > 0:
		i.Note("this leaves out the topics that you don't own: %s", schemas.Few(foreign))
	}
	return nil
}

func (i *schemaImport) alterAll(r *controlpb.AlterTopicSchemasRequest) error {
	var names []string
	for _, t := range i.topics {
		names = append(names, t.GetTopic())
	}
	results, err := i.RunJob(bulk.Job{Items: len(names), Doing: "changing topics"}, func(o *cli.Operator, at int) error {
		own := proto.CloneOf(r)
		own.Topic = names[at]
		if err := o.Within(func(ctx context.Context) error { return o.Client.AlterTopicSchemas(ctx, own) }); err != nil {
			return fmt.Errorf("topic %s: %w", names[at], err)
		}
		return nil
	})
	return cli.Outcome(names, results, err)
}

// wait says what keeps the import, whenever that changes.
func (i *schemaImport) wait(timeout time.Duration) error {
	end, told := time.After(timeout), ""
	for done := 0; done < len(i.topics); {
		why, err := i.look(done)
		switch {
		case err != nil:
			return err
		case why == "":
			done++
			continue
		case why != told:
			told = why
			fmt.Fprintf(i.Err, "waiting for topic %s (%d of %d): %s\n", i.topics[done].GetTopic(), done+1, len(i.topics), printable.Line(why))
		}
		select {
		case <-i.Life.Done():
			return errors.New("interrupted")
		case <-end:
			return fmt.Errorf("not complete after %v: %s", timeout, why)
		case <-time.After(importPoll):
		}
	}
	return nil
}

// look reads a topic again, and returns why its import is not complete, or "".
func (i *schemaImport) look(at int) (why string, _ error) {
	ctx, cancel := context.WithTimeout(i.Life, cli.Timeout)
	defer cancel()
	name := i.topics[at].GetTopic()
	t, err := schemas.OfTopic(ctx, i.Client, name, false)
	if err == nil && t.GetRegistry() != i.registry {
		err = fmt.Errorf("topic %s is gone, or no longer has the registry", name)
	}
	if i.topics[at] = t; err != nil || !t.GetImporting() {
		return "", err
	}
	group := t.GetRegistryGroup()
	if group == "" {
		return fmt.Sprintf("no group copies from the registry (isthmus topic alter %s --registry-group GROUP)", name), nil
	}
	if t.GetRegistryFault() != "" {
		return t.GetRegistryFault(), nil
	}
	access, err := i.Client.Access(ctx, client.AccessQuery{Topic: name})
	if !slices.ContainsFunc(access.Groups, func(a client.GroupAccess) bool { return a.Group == group && a.Role == "produce" && a.Allowed }) {
		return fmt.Sprintf("group %s copies only if it can write the topic (isthmus why %s --group %[1]s --access write)", group, name), err
	}
	return fmt.Sprintf("the agents of group %s with --source %s=FILE have yet to copy its schemas", group, i.registry), nil
}
