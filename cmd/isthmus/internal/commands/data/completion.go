package data

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Arguments: map[string]cobra.CompletionFunc{
		"GROUP":               cli.Asked(cli.ConsumerGroups),
		"REGISTRY":            cli.Asked(registries),
		"schema FILE":         cli.AnyFile,
		"schema TOPIC":        topicOrSubject,
		"TOPIC":               cli.Asked(cli.ShownTopics),
		"create NAME":         cli.Freely,
		"erase NUMBER":        cli.Asked(erasureNumbers),
		"topic NAME":          cli.Asked(cli.ShownTopics),
		"topic undelete NAME": cli.Asked(deletedNames),
		"transaction ID":      cli.Asked(cli.TransactionalIDs),
	},
	Flags: map[string]cobra.CompletionFunc{
		"consume --output":             cli.OneOf("text", "json", "table"),
		"consume --partition":          cli.Freely,
		"consume --until":              cli.OneOf("end"),
		"consumer-group import --from": cli.Freely,
		"erase --field":                cli.Freely,
		"erase --offset":               cli.Freely,
		"erase --partition":            cli.Freely,
		"erase --values":               cli.AnyFile,
		"erase --where":                cli.Freely,
		"from":                         cli.OneOf("beginning", "end"),
		"produce --format":             cli.OneOf("text", "json"),
		"produce --partition":          cli.OneOf("auto"),
		"produce --schema":             cli.OneOf("latest"),
		"produce --key-schema":         cli.OneOf("latest"),
		"recover --source":             cli.Freely,
		"registry":                     cli.Asked(registries),
		"registry-group":               cli.Asked(cli.AgentGroups),
		"schema --compatibility":       cli.OneOf(append(schema.Levels(), schemas.DefaultLevel)...),
		"schema --version":             cli.OneOf("latest"),
		"state":                        cli.Several(transactionStates...),
		"to":                           cli.OneOf("earliest", "latest"),
		"topic --config":               topicConfig,
		"topic --retention":            cli.OneOf("forever"),
		"topic delete --id":            cli.Asked(deletedIDs),
		"topic undelete --id":          cli.Asked(deletedIDs),
		"unset-config":                 cli.OneOf(topicConfigs("")...),
	},
	Free: []string{"as", "breaking", "consume-brokers", "delimiter", "grep", "header", "key", "key-field", "key-separator", "value"},
}

// topicConfigs returns the names of the topic configs that have an effect, each followed by a suffix.
func topicConfigs(end string) (all []string) {
	for _, k := range topic.ConfigKeys() {
		if k.Effect == topic.Honoured && !k.Legacy {
			all = append(all, k.Name+end)
		}
	}
	return all
}

// topicConfig offers KEY= for the names of topic configs, and the values of some.
func topicConfig(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	key, _, valued := strings.Cut(typed, "=")
	if !valued {
		return topicConfigs("="), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
	values := map[string][]string{
		"cleanup.policy": {"delete", "compact", "compact,delete"}, "message.timestamp.type": {"CreateTime", "LogAppendTime"},
	}[key]
	offers := make([]string, len(values))
	for i, value := range values {
		offers[i] = key + "=" + value
	}
	return offers, cobra.ShellCompDirectiveNoFileComp
}

func ofDeletedTopics(of func(client.DeletedTopic) string) cli.NamesOf {
	return cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
		deleted, err := o.Client.DeletedTopics(ctx)
		for _, d := range deleted {
			names = append(names, of(d))
		}
		return names, err
	}}
}

var (
	deletedNames = ofDeletedTopics(func(d client.DeletedTopic) string { return d.Name })
	deletedIDs   = ofDeletedTopics(func(d client.DeletedTopic) string { return d.ID.String() })
)

var erasureNumbers = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
	all, err := o.Client.Erasures(ctx)
	for _, r := range all {
		names = append(names, strconv.FormatUint(r.GetErasure().GetNumber(), 10))
	}
	return names, err
}}

var registries = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
	all, err := schemas.OfAll(ctx, o.Client)
	for _, t := range all {
		if t.GetRegistry() != "" {
			names = append(names, t.GetRegistry())
		}
	}
	return names, err
}}

// topicOrSubject offers topics, or after --group the group's own subjects.
func topicOrSubject(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	of := cli.ShownTopics
	if group := cli.FlagValue(cmd.Flags().Lookup("group")); group != "" {
		of.Control = func(ctx context.Context, o *cli.Operator) (names []string, err error) {
			all, _, err := schemas.OfGroup(ctx, o.Client, group)
			for _, s := range all {
				names = append(names, s.GetName())
			}
			return names, err
		}
	}
	return cli.Asked(of)(cmd, args, typed)
}
