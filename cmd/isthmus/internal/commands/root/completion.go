package root

import (
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client/login"
)

// commonCompletions has the flags that several families share, and the commands of this package.
var commonCompletions = cli.Completions{
	Plain: true,
	Arguments: map[string]cobra.CompletionFunc{
		"context NAME": contextNames,
		"create NAME":  cli.Freely,
	},
	Flags: map[string]cobra.CompletionFunc{
		"compression":        cli.OneOf("none", "gzip", "snappy", "lz4", "zstd"),
		"config":             cli.AnyFile,
		"consumer-group":     cli.Asked(cli.ConsumerGroups),
		"contact":            cli.Freely,
		"context":            contextNames,
		"control-ca":         cli.AnyFile,
		"description":        cli.Freely,
		"file":               cli.AnyFile,
		"--envelope":         cli.OneOf("debezium", "debezium-full", "none"),
		"grant --format":     filterFormats,
		"invite --format":    filterFormats,
		"mirror --format":    filterFormats,
		"request --format":   filterFormats,
		"group":              cli.Asked(cli.AgentGroups),
		"log-level":          cli.OneOf("debug", "info", "warn", "error"),
		"login":              cli.OneOf(login.Methods()...),
		"login-cert":         cli.AnyFile,
		"login-key":          cli.AnyFile,
		"mirror-group":       cli.Asked(cli.AgentGroups),
		"mirror-start":       cli.OneOf("beginning", "end"),
		"mirror-share":       cli.Asked(cli.ShareNames),
		"out":                cli.AnyFile,
		"output":             cli.OneOf("table", "json"),
		"owner":              cli.Freely,
		"password-file":      cli.AnyFile,
		"print":              cli.OneOf(setup.AsShell, setup.AsTerraform),
		"roles":              cli.Several("produce", "fetch", "jobs", "mirror"),
		"sasl-mechanism":     cli.OneOf("scram-sha-512", "scram-sha-256", "plain"),
		"sasl-password-file": cli.AnyFile,
		"schema-registry":    cli.AnyFile,
		"share":              cli.Asked(cli.ShareNames),
		"shares":             cli.SeveralAsked(cli.ShareNames),
		"tls-ca":             cli.AnyFile,
		"tls-cert":           cli.AnyFile,
		"tls-key":            cli.AnyFile,
		"topic":              cli.Asked(cli.ShownTopics),
		"unset":              optionsOfContext,
		"until":              cli.OneOf("never"),
	},
	Free: []string{
		"account", "account-name", "advertise", "aws-issuer", "azure-identity", "brokers", "bucket", "bucket-role", "cluster",
		"contains", "control", "control-pin", "external-id", "http", "iam-endpoint", "kafka", "kms-key", "listen", "login-as",
		"login-audience", "login-profile", "login-region", "name", "note", "partition", "pattern", "permissions-boundary", "prefix", "principal",
		"project", "region", "resource-group", "role-path", "role-tag", "sasl-user", "sts-endpoint", "subscription", "zones", "where", "keep", "hash", "drop",
	},
}

var filterFormats = cli.OneOf("json", "registry")

func contextNames(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	f, err := cli.ReadContexts()
	if err != nil {
		return cli.Silently(err)
	}
	return f.Names(), cobra.ShellCompDirectiveNoFileComp
}

// optionsOfContext offers the options that a context has.
func optionsOfContext(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	f, err := cli.ReadContexts()
	if err != nil || len(args) == 0 {
		return cli.Silently(err)
	}
	r, err := resultOf(f, args[0])
	if err != nil {
		return cli.Silently(err)
	}
	return slices.Sorted(maps.Keys(r.Options)), cobra.ShellCompDirectiveNoFileComp
}
