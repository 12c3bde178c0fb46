package users

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/subject"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

var certificateRules = loginSource[client.CertificateRule]{
	command: "rule", what: "certificate rule", example: "corp",
	all:     func(u client.Users) []client.CertificateRule { return u.Rules },
	fields:  func(r *client.CertificateRule) (*string, *[]string) { return &r.Name, &r.Groups },
	heading: "RULE\tGROUPS\tPATTERN\tUSERS",
	row: func(r client.CertificateRule) []any {
		return []any{r.Name, words.List(r.Groups), words.OrDash(r.Pattern), usersOfRule(r)}
	},
	lines: func(r client.CertificateRule, _ string) [][]any {
		lines := [][]any{{"rule", r.Name}, {"groups", words.List(r.Groups)}}
		authorities, err := certificatesIn([]byte(r.Authorities))
		if err != nil {
			lines = append(lines, []any{"authority", err})
		}
		for _, a := range authorities {
			lines = append(lines, []any{"authority", fmt.Sprintf("%s, until %s", a.Subject, a.NotAfter.Format(time.DateOnly))})
		}
		return append(lines, []any{"matches", "the " + matchedPart(r)}, []any{"pattern", words.OrDash(r.Pattern)}, []any{"users", usersOfRule(r)}, []any{"shared names", r.SharedNames})
	},
	put: (*client.Client).PutCertificateRule, remove: (*client.Client).DeleteCertificateRule,
	flags: func(f *pflag.FlagSet) func(context.Context, *client.CertificateRule) error {
		var given ruleFlags
		given.add(f)
		return func(ctx context.Context, r *client.CertificateRule) error { return given.set(ctx, f, r) }
	},
}

func matchedPart(r client.CertificateRule) string {
	if r.URI {
		return "URI"
	}
	return "subject"
}

func usersOfRule(r client.CertificateRule) string {
	text := cmp.Or(r.User, "<"+matchedPart(r)+">")
	if r.Case != "" {
		text += " in " + r.Case + " case"
	}
	return text
}

func newUserRule() *cobra.Command {
	return certificateRules.commands("Let clients log in with certificates", &cobra.Command{
		Use: "create NAME", Short: "Accept the certificates of an authority",
		Long: `create lets clients log in with a certificate that an authority has signed. As in Kafka, a user's name is the certificate's
whole subject, such as CN=orders,O=Acme, unless --pattern and --user make another one of it. isthmus user subject prints it.

A group's rules are tried in the order of their names. The first that matches and has the right authority counts.`,
		Example: `  isthmus user rule create corp --group prod --ca ca.crt
  isthmus user rule create services --group prod --ca ca.crt --pattern 'CN=([^,]+),OU=Services,.*' --user '$1' --case lower
  isthmus user rule create mesh --group prod --ca bundle.crt --match-uri --pattern 'spiffe://acme/ns/shop/sa/(.+)' --user 'shop/$1'`,
	}, &cobra.Command{
		Use: "alter NAME", Short: "Change a certificate rule",
		Example: "  isthmus user rule alter corp --ca old-ca.crt,new-ca.crt\n  isthmus user rule alter corp --add-group analytics",
	})
}

func newUserSubject() *cobra.Command {
	return cli.Locally(&cobra.Command{
		Use: "subject FILE", Short: "Print the name of a certificate's user", Args: cobra.ExactArgs(1),
		Long: `subject prints the subject of the first certificate in a PEM file, as ACLs and the patterns of rules see it. It is the name that
Kafka gives. openssl writes email addresses and letters outside ASCII in another way.`,
		Example: "  isthmus user subject orders.crt",
	}, func(o *cli.Operator, args []string) error {
		chain, err := readCertificates(args[0])
		if err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
		name, uris := subject.Of(chain[0]), []string{}
		for _, u := range chain[0].URIs {
			uris = append(uris, u.String())
			o.Note("a rule with --match-uri sees %s", u)
		}
		return o.Print(map[string]any{"subject": name, "uris": uris}, "", [][]any{{name}})
	})
}

// ruleFlags holds the flags of a certificate rule.
type ruleFlags struct {
	client.CertificateRule
	files []string
}

func (g *ruleFlags) add(f *pflag.FlagSet) {
	f.StringSliceVar(&g.files, "ca", nil, "PEM files with the certificates of the authorities that sign those of clients")
	f.StringVar(&g.Pattern, "pattern", "", "regular expression that the whole subject must match, such as 'CN=([^,]+),.*'; default: any")
	f.StringVar(&g.User, "user", "", "the user's name, with $1 to $9 for the pattern's parts in parentheses, and $0 for all; default: $0")
	f.StringVar(&g.Case, "case", "", "put the name in lower or upper case")
	f.BoolVar(&g.URI, "match-uri", false, "match the URIs among the certificate's alternative names instead of its subject")
	f.BoolVar(&g.SharedNames, "shared-names", false, "allow names that belong to users with a password, issuers or other rules; a certificate then gets their ACLs")
}

func (g *ruleFlags) set(ctx context.Context, f *pflag.FlagSet, r *client.CertificateRule) error {
	for flag, set := range map[string]func(){
		"pattern": func() { r.Pattern = g.Pattern }, "user": func() { r.User = cli.TypedUser(g.User) }, "case": func() { r.Case = strings.ToLower(strings.TrimSpace(g.Case)) },
		"match-uri": func() { r.URI = g.URI }, "shared-names": func() { r.SharedNames = g.SharedNames }, "ca": func() { r.Authorities = "" },
	} {
		if f.Changed(flag) {
			set()
		}
	}
	if strings.HasPrefix(r.Pattern, "RULE:") {
		return usage.Error{Err: errors.New("--pattern: write Kafka's RULE:PATTERN/NAME/L as --pattern PATTERN --user NAME --case lower")}
	}
	for _, path := range g.files {
		if cli.ConsoleClient(ctx) != nil {
			return errNoFiles
		}
		authorities, err := readCertificates(path)
		if err != nil {
			return fmt.Errorf("--ca %s: %w", path, err)
		}
		for _, a := range authorities {
			r.Authorities += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Raw}))
		}
	}
	if r.Authorities == "" {
		return usage.Error{Err: errors.New("give --ca: the file with the certificate of the authority that signs those of clients")}
	}
	return nil
}

func readCertificates(path string) ([]*x509.Certificate, error) {
	text, err := userfile.ReadPEM(path)
	if err != nil {
		return nil, err
	}
	return certificatesIn(text)
}

// certificatesIn returns the certificates in PEM text. It skips other blocks, so a key in the same file goes nowhere.
func certificatesIn(text []byte) (all []*x509.Certificate, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		one, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("it %w", userfile.ErrNoCertificate)
	}
	return all, nil
}
