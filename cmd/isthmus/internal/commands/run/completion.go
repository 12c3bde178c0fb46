package run

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Arguments: map[string]cobra.CompletionFunc{
		"BUCKET":       cli.Freely,
		"FILE":         cli.AnyFile,
		"FILE|URL":     cli.AnyFile,
		"GROUP":        cli.Asked(suspendedGroups),
		"ID=HOST:PORT": cli.Freely,
		"SESSION":      cli.Asked(sessions),
		"SHARE":        cli.Asked(cli.ShareNames),
		"control ID":   cli.Asked(controlNodes),
	},
	Flags: map[string]cobra.CompletionFunc{
		"agent --state":              cli.OnlyFolders,
		"console-client-secret-file": cli.AnyFile,
		"console-scopes":             cli.Several("email", "profile", "groups"),
		"console-tls-cert":           cli.AnyFile,
		"console-tls-key":            cli.AnyFile,
		"control admin-cert --out":   cli.OnlyFolders,
		"credentials":                cli.OneOf("assume", "web-identity", "ambient", "issued"),
		"data-dir":                   cli.OnlyFolders,
		"join-token":                 cli.AnyFile,
		"journal":                    cli.OneOf(journalAsync, journalSync),
		"kafka-logins":               cli.Several(agent.LoginWays()...),
		"leave-behind":               cli.Freely,
		"listener":                   cli.Freely,
		"notice-webhook":             cli.AnyFile,
		"otlp":                       cli.Freely,
		"otlp-protocol":              cli.OneOf("http", "grpc"),
		"otlp-signals":               cli.Several("traces", "metrics", "logs"),
		"standby failover --to":      cli.Freely,
		"standby switch --to":        cli.Freely,
		"buckets":                    cli.Freely,
		"secrets-key":                cli.AnyFile,
		"source":                     cli.Freely,
		"trace-sample":               cli.Freely,
		"validate":                   cli.OneOf("records", "headers"),
	},
	Free: []string{
		"access", "address", "advertise-address", "client-ca", "console", "console-client-id", "console-issuer", "console-url", "gossip", "health",
		"id", "join", "log-table", "meta-external-id", "meta-role-arn", "metrics", "oidc-audience", "oidc-issuer", "oidc-jwks", "peer",
		"peers", "save-as", "share-bucket", "share-kms-key", "status-log", "sts-audience", "sts-regions", "zone",
	},
}

// inStatus offers names from the response to isthmus control status.
func inStatus(names func(client.Status) []string) cli.NamesOf {
	return cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) ([]string, error) {
		s, err := o.Client.Status(ctx)
		if err != nil {
			return nil, err
		}
		return names(s), nil
	}}
}

var controlNodes = inStatus(func(s client.Status) (ids []string) {
	for _, n := range s.Nodes {
		ids = append(ids, n.ID)
	}
	return ids
})

var suspendedGroups = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) ([]string, error) {
	w, err := o.Client.AccessConfig(ctx)
	return w.Suspension.GetGroups(), err
}}

var sessions = inStatus(func(s client.Status) (ids []string) {
	for _, a := range s.Agents {
		ids = append(ids, fmt.Sprintf("%d\t%s of %s", a.Session, printable.Line(a.Agent), a.Group))
	}
	return ids
})
