package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

var tokenIssuers = loginSource[client.TokenIssuer]{
	command: "issuer", what: "issuer", example: "aws",
	all:     func(u client.Users) []client.TokenIssuer { return u.Issuers },
	fields:  func(i *client.TokenIssuer) (*string, *[]string) { return &i.Name, &i.Groups },
	heading: "ISSUER\tGROUPS\tURL\tUSERS",
	row:     func(i client.TokenIssuer) []any { return []any{i.Name, words.List(i.Groups), i.URL, usersOfIssuer(i)} },
	lines: func(i client.TokenIssuer, cluster string) [][]any {
		lines := [][]any{{"issuer", i.Name}, {"groups", words.List(i.Groups)}, {"url", i.URL}, {"keys", cmp.Or(i.KeysURL, "from its OpenID configuration")}}
		var audiences []string
		for _, group := range i.Groups {
			audiences = append(audiences, controlpb.TokenAudience(i.Audience, cluster, group))
		}
		for _, audience := range slices.Compact(audiences) {
			lines = append(lines, []any{"audience", audience})
		}
		for _, c := range i.Conditions {
			lines = append(lines, []any{"condition", c.Claim + " is " + strings.Join(c.Values, " or ")})
		}
		return append(lines, []any{"users", usersOfIssuer(i)})
	},
	put: (*client.Client).PutTokenIssuer, remove: (*client.Client).DeleteTokenIssuer,
	flags: func(f *pflag.FlagSet) func(context.Context, *client.TokenIssuer) error {
		var given issuerFlags
		given.add(f)
		return func(_ context.Context, i *client.TokenIssuer) error { return cli.UsageError(given.set(f, i)) }
	},
}

func usersOfIssuer(i client.TokenIssuer) string {
	name := "<" + cmp.Or(i.NameClaim, "sub") + ">"
	if i.SharedNames {
		return name
	}
	return i.Name + ":" + name
}

func newUserIssuer() *cobra.Command {
	return tokenIssuers.commands("Let clients log in with tokens, such as those of their cloud identity", &cobra.Command{
		Use: "create NAME", Short: "Accept the tokens of an issuer",
		Long: `create lets clients log in by OAUTHBEARER with JSON Web Tokens that an issuer has signed. The control plane fetches the issuer's
keys. A user's name is the issuer's name, a colon, and a claim of the token, such as aws:arn:aws:iam::222222222222:role/orders.

--aws, --google and --azure choose the URL and the claim for a cloud's identities, so that an application holds no secret. --allow or --claim
must say who may log in.`,
		Example: `  isthmus user issuer create aws --group prod --aws https://ID.tokens.sts.global.api.aws --allow 'arn:aws:iam::222222222222:role/orders-*'
  isthmus user issuer create google --group prod --google --allow '*@acme.iam.gserviceaccount.com'
  isthmus user issuer create azure --group prod --azure TENANT --audience api://isthmus --allow OBJECT
  isthmus user issuer create sso --group prod --url https://sso.example.com/realms/apps --name-claim client_id --claim roles=kafka`,
	}, &cobra.Command{
		Use: "alter NAME", Short: "Change an issuer",
		Example: "  isthmus user issuer alter aws --add-group analytics\n  isthmus user issuer alter aws --allow 'arn:aws:iam::222222222222:role/orders-*'",
	})
}

// issuerFlags holds the flags of an issuer.
type issuerFlags struct {
	client.TokenIssuer
	aws, azure    string
	google        bool
	allow, claims []string
}

func (g *issuerFlags) add(f *pflag.FlagSet) {
	f.StringVar(&g.URL, "url", "", "the issuer, exactly as in the claim iss of its tokens")
	f.StringVar(&g.aws, "aws", "", "instead of --url: URL of an AWS account's issuer, from aws iam get-outbound-web-identity-federation-info; users are named by the ARN of their role")
	f.BoolVar(&g.google, "google", false, "instead of --url: ID tokens of Google; users are named by the email address of their service account")
	f.StringVar(&g.azure, "azure", "", "instead of --url: id of an Azure tenant; users are named by the object id of their identity")
	f.StringVar(&g.KeysURL, "keys-url", "", "URL of the issuer's keys (JWKS); default: from its OpenID configuration")
	f.StringVar(&g.Audience, "audience", "", "audience that tokens must have; default: isthmus:CLUSTER:GROUP, so that a token works in one group only")
	f.StringVar(&g.NameClaim, "name-claim", "", "claim with the user's name; default: sub")
	f.StringSliceVar(&g.allow, "allow", nil, "the only values of that claim that may log in; * stands for any text, and '*' admits all")
	f.StringArrayVar(&g.claims, "claim", nil, "CLAIM=VALUE that tokens must have, where * stands for any text; repeat it for further values or claims; CLAIM= drops the condition")
	f.BoolVar(&g.SharedNames, "shared-names", false, "name users by the claim alone; a token can then be any user of the group, with its ACLs")
}

func (g *issuerFlags) set(f *pflag.FlagSet, i *client.TokenIssuer) error {
	if err := g.setURL(f, i); err != nil {
		return err
	}
	for flag, set := range map[string]func(){
		"keys-url": func() { i.KeysURL = strings.TrimSpace(g.KeysURL) }, "audience": func() { i.Audience = strings.TrimSpace(g.Audience) },
		"name-claim": func() { i.NameClaim = strings.TrimSpace(g.NameClaim) }, "shared-names": func() { i.SharedNames = g.SharedNames },
	} {
		if f.Changed(flag) {
			set()
		}
	}
	values := map[string][]string{} // of the conditions that are replaced
	if f.Changed("allow") {
		values[cmp.Or(i.NameClaim, "sub")] = g.allow
	}
	for _, typed := range g.claims {
		claim, value, ok := strings.Cut(typed, "=")
		if claim = strings.TrimSpace(claim); !ok || claim == "" {
			return fmt.Errorf("--claim %q: write CLAIM=VALUE, such as roles=kafka", typed)
		}
		values[claim] = append(values[claim], value)
	}
	for claim, typed := range values {
		i.Conditions = slices.DeleteFunc(i.Conditions, func(c client.ClaimCondition) bool { return c.Claim == claim })
		if identity.AzureTenant(i.URL) != "" && claim == "oid" {
			typed = strings.Split(strings.ToLower(strings.Join(typed, ",")), ",")
		}
		if tidy := tidyNames(typed); len(tidy) > 0 {
			i.Conditions = append(i.Conditions, client.ClaimCondition{Claim: claim, Values: tidy})
		}
	}
	slices.SortFunc(i.Conditions, func(a, b client.ClaimCondition) int { return strings.Compare(a.Claim, b.Claim) })
	return nil
}

// setURL applies --url, or the flag of a cloud.
func (g *issuerFlags) setURL(f *pflag.FlagSet, i *client.TokenIssuer) error {
	ways := slices.DeleteFunc([]string{"url", "aws", "google", "azure"}, func(flag string) bool { return !f.Changed(flag) || (flag == "google" && !g.google) })
	switch {
	case len(ways) == 0 && i.URL != "":
		return nil
	case len(ways) != 1:
		return errors.New("name the issuer in one way: with --url, --aws, --google or --azure")
	}
	switch ways[0] {
	case "url":
		i.URL = strings.TrimSuffix(strings.TrimSpace(g.URL), "/.well-known/openid-configuration")
	case "aws":
		if i.URL, i.NameClaim = strings.TrimRight(strings.TrimSpace(g.aws), "/"), ""; !strings.Contains(i.URL, "://") {
			return fmt.Errorf("--aws %q: give the URL that aws iam get-outbound-web-identity-federation-info prints in the application's account", g.aws)
		}
	case "google":
		i.URL, i.NameClaim = identity.GoogleIssuer, "email"
	case "azure":
		tenant := strings.ToLower(strings.TrimSpace(g.azure))
		if !identity.IsAzureID(tenant) {
			return fmt.Errorf("--azure %q: give the tenant's id, which az account show --query tenantId prints", g.azure)
		}
		i.URL, i.NameClaim = "https://sts.windows.net/"+tenant+"/", "oid"
	}
	return nil
}
