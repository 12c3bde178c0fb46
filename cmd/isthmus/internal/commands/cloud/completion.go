package cloud

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Flags: map[string]cobra.CompletionFunc{
		"expect":                 cli.OneOf("allow", "deny"),
		"iam msk-policy --topic": cli.Freely,
		"iam policy --cloud":     cli.OneOf("aws", "gcp", "azure"),
		"iam policy --output":    cli.OneOf("json", "hcl", "sh"),
		"iam policy --role":      cli.OneOf("produce", "fetch", "jobs", "table", "control", "standby", "issuer"),
		"iam simulate --context": cli.Freely,
		"policy":                 cli.AnyFile,
		"resource-policy":        cli.AnyFile,
		"role":                   cli.OneOf("produce", "fetch", "jobs", "table", "control"),
		"session-policy":         cli.AnyFile,
		"trust":                  cli.AnyFile,
		"trust-mode":             cli.OneOf("condition", "arn"),
	},
	Free: []string{
		"action", "allow-role", "assume-role", "azure-audience", "break-glass", "catalog-role", "data-role", "decrypt-role", "encrypt-role",
		"google-audience", "google-id", "log-table", "member", "msk", "network-account", "org-id", "other-role-arn", "pin-writer", "recovery-role", "resource",
		"role-arn", "share-key", "source-vpce", "standby-bucket", "standby-kms-key", "standby-prefix", "standby-region",
	},
}
