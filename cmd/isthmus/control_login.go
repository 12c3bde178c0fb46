package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/seal"
	"github.com/isthmusdata/isthmus/internal/units"
	"github.com/isthmusdata/isthmus/internal/usage"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// admission says how callers log in to a control node, and what certificate it shows them.
type admission struct {
	TLSCert, TLSKey string   // PEM files; empty: a certificate of the cluster's own authority
	ClientCAs       []string // DOMAIN=FILE
	STSRegions      []string // whose STS verifies logins by aws-sigv4; empty: there are none
	STSEndpoint     string   // URL for all of these regions; empty: the URLs of AWS
	Issuers         []string // URLs of those that sign tokens for logins by aws-oidc, google-oidc and azure-oidc; empty: there are none
	Audiences       []string // of tokens from Azure
	BoundTokens     bool     // accept only tokens that are bound to one login
	JWKS            []string // ISSUER=URL of the issuer's keys; empty: where its configuration says
	RequireLogin    bool     // also from loopback, and before the first binding
}

func (a *admission) addFlags(f *pflag.FlagSet) {
	f.StringVar(&a.TLSCert, "tls-cert", a.TLSCert, "PEM file with the certificate for callers, read again when it changes; default: a certificate of the cluster's own authority")
	f.StringVar(&a.TLSKey, "tls-key", a.TLSKey, "PEM file with its key")
	f.BoolVar(&a.RequireLogin, "require-login", a.RequireLogin, "admit nobody without a login, also on loopback before the first binding; use it behind a proxy or tunnel")
	a.addMethods(f)
	f.StringSliceVar(&a.ClientCAs, "client-ca", a.ClientCAs, "DOMAIN=FILE: PEM file of an authority whose certificates with a URI spiffe://DOMAIN/... callers may log in with")
}

func (a *admission) addMethods(f *pflag.FlagSet) {
	f.StringSliceVar(&a.STSRegions, "sts-regions", a.STSRegions, "AWS regions whose STS verifies logins by aws-sigv4")
	f.StringVar(&a.STSEndpoint, "sts-endpoint", a.STSEndpoint, "URL of STS, for closed networks; default: the URL of each region")
	f.StringSliceVar(&a.Issuers, "oidc-issuer", a.Issuers, "URL of an issuer of tokens: each AWS account has one, for outbound web identity federation; "+identity.GoogleIssuer+" is Google's; https://sts.windows.net/TENANT/ is that of a tenant in Azure")
	f.StringSliceVar(&a.Audiences, "oidc-audience", a.Audiences, "audience that tokens from Azure must have: the URI of an app that is registered for the control plane")
	f.BoolVar(&a.BoundTokens, "oidc-bound", a.BoundTokens, "accept only tokens that are bound to one login; the roles of agents in AWS then need sts:TagGetWebIdentityToken")
	f.StringSliceVar(&a.JWKS, "oidc-jwks", a.JWKS, "ISSUER=URL of the issuer's keys, for closed networks; default: where the issuer's configuration says")
}

// methods returns the login methods that the options turn on, except certificates.
func (a *admission) methods(insecure bool, now func() time.Time) (all []identity.Authenticator, err error) {
	if len(a.STSRegions) > 0 {
		s, err := identity.NewSigV4(identity.SigV4Options{Regions: a.STSRegions, Endpoint: a.STSEndpoint, Insecure: insecure, Now: now})
		if err != nil {
			return nil, usage.Error{Err: fmt.Errorf("logins by aws-sigv4: %w", err)}
		}
		all = append(all, s)
	}
	tokens, err := a.tokens(insecure, now)
	return append(all, tokens...), err
}

// tokens returns the login methods with tokens. The URL of an issuer says which method it is for.
func (a *admission) tokens(insecure bool, now func() time.Time) (all []identity.Authenticator, err error) {
	issuers := map[string][]identity.Issuer{}
	for _, url := range a.Issuers {
		method := methodOfIssuer(url)
		issuers[method] = append(issuers[method], identity.Issuer{URL: url, JWKS: a.keysOf(url)})
	}
	var faults []error
	add := func(method string, create func(identity.OIDCOptions) (identity.Authenticator, error)) {
		if len(issuers[method]) == 0 {
			return
		}
		v, err := create(identity.OIDCOptions{Issuers: issuers[method], RequireBound: a.BoundTokens, Insecure: insecure, Now: now})
		if err != nil {
			faults = append(faults, fmt.Errorf("logins by %s: %w", method, err))
		}
		all = append(all, v)
	}
	add(identity.MethodOIDC, func(o identity.OIDCOptions) (identity.Authenticator, error) { return identity.NewOIDC(o) })
	add(identity.MethodGoogle, func(o identity.OIDCOptions) (identity.Authenticator, error) { return identity.NewGoogle(o) })
	add(identity.MethodAzure, func(o identity.OIDCOptions) (identity.Authenticator, error) {
		return identity.NewAzure(o, a.Audiences...)
	})
	return all, usageError(errors.Join(faults...))
}

// methodOfIssuer returns the login method of the tokens that an issuer signs.
func methodOfIssuer(url string) string {
	switch {
	case url == identity.GoogleIssuer:
		return identity.MethodGoogle
	case identity.AzureTenant(url) != "":
		return identity.MethodAzure
	}
	return identity.MethodOIDC
}

// keysOf returns the URL of an issuer's keys, or "". The URL of the issuer may contain a =.
func (a *admission) keysOf(issuer string) string {
	for _, pair := range a.JWKS {
		if url, ok := strings.CutPrefix(pair, issuer+"="); ok {
			return url
		}
	}
	return ""
}

// check reports every fault of the options at once.
func (a *admission) check() error {
	var faults []error
	if (a.TLSCert == "") != (a.TLSKey == "") {
		faults = append(faults, errors.New("--tls-cert and --tls-key: give both or neither"))
	}
	for _, pair := range a.ClientCAs {
		if domain, file, ok := strings.Cut(pair, "="); !ok || domain == "" || file == "" || domain != strings.ToLower(domain) {
			faults = append(faults, fmt.Errorf("--client-ca %q: write DOMAIN=FILE, the domain in lower case", pair))
		}
	}
	if a.STSEndpoint != "" && len(a.STSRegions) == 0 {
		faults = append(faults, errors.New("--sts-endpoint needs --sts-regions, the regions for which agents sign"))
	}
	if a.BoundTokens && len(a.Issuers) == 0 {
		faults = append(faults, errors.New("--oidc-bound needs --oidc-issuer, the issuers of the tokens"))
	}
	for _, url := range a.Issuers {
		faults = append(faults, checkIssuer(url))
	}
	if len(a.Audiences) > 0 && !slices.ContainsFunc(a.Issuers, func(url string) bool { return identity.AzureTenant(url) != "" }) {
		faults = append(faults, errors.New("--oidc-audience needs the --oidc-issuer of a tenant in Azure, such as https://sts.windows.net/TENANT/"))
	}
	for _, pair := range a.JWKS {
		if !slices.ContainsFunc(a.Issuers, func(issuer string) bool { return strings.HasPrefix(pair, issuer+"=") }) {
			faults = append(faults, fmt.Errorf("--oidc-jwks %q: write ISSUER=URL, with an issuer of --oidc-issuer", pair))
		}
	}
	return errors.Join(faults...)
}

// checkIssuer refuses URLs that look like those of Google and Azure, but that no token has as its issuer.
func checkIssuer(url string) error {
	lower := strings.ToLower(strings.TrimSpace(url))
	host, _, _ := strings.Cut(strings.TrimPrefix(lower, "https://"), "/")
	switch {
	case methodOfIssuer(url) != identity.MethodOIDC:
	case host == "accounts.google.com":
		return fmt.Errorf("--oidc-issuer %q: the issuer of Google is written %s", url, identity.GoogleIssuer)
	case identity.AzureTenant(lower) != "":
		return fmt.Errorf("--oidc-issuer %q: write it in lower case, as tokens do: %s", url, lower)
	case host == "sts.windows.net", strings.HasPrefix(host, "login.microsoftonline."):
		return fmt.Errorf("--oidc-issuer %q: write https://sts.windows.net/TENANT/ or https://login.microsoftonline.com/TENANT/v2.0, with the id of the tenant", url)
	}
	return nil
}

// apply sets what the options say in a node's dependencies.
func (a *admission) apply(d *server.Deps, insecure bool, log *slog.Logger) (err error) {
	if d.Authenticators, err = a.methods(insecure, d.Wall); err != nil {
		return err
	}
	if a.RequireLogin {
		d.Authenticators = append(d.Authenticators, server.RequireLogin())
	}
	if a.TLSCert != "" {
		c, err := wire.LoadCertificate(a.TLSCert, a.TLSKey, log)
		if err != nil {
			return err
		}
		get := c.Config().GetCertificate
		d.Certificate = func() (*tls.Certificate, error) { return get(nil) }
	}
	d.TrustDomains = map[string]*x509.CertPool{}
	for _, pair := range a.ClientCAs {
		domain, file, _ := strings.Cut(pair, "=")
		pool, err := login.ReadAuthorities("--client-ca", file)
		if err != nil {
			return err
		}
		d.TrustDomains[domain] = pool
	}
	return nil
}

func newControlAdminCert() *cobra.Command {
	var dir, out, name, key string
	life := 30 * 24 * time.Hour
	cmd := &cobra.Command{
		Use:   "admin-cert",
		Short: "Create an operator's certificate, on the control node's machine",
		Long: `admin-cert signs a certificate with the authority in the data directory. Everybody who has the key is an
operator until the certificate expires, with or without bindings, so protect it as you protect the data
directory. The control plane may be running. The command writes three files to --out: admin.crt, admin.key,
and ca.crt, which is for --control-ca.`,
		Example: "  isthmus control admin-cert --data-dir ./control --out ./admin\n" +
			"  isthmus topic list --control control.example:7400 --control-ca ./admin/ca.crt --login-cert ./admin/admin.crt --login-key ./admin/admin.key",
	}
	cmd.Flags().StringVar(&dir, "data-dir", "", "data directory of the control node")
	cmd.Flags().StringVar(&out, "out", "", "folder for the files; the command creates it")
	cmd.Flags().StringVar(&name, "name", "admin", "name of the operator in the audit log")
	cmd.Flags().StringVar(&key, "secrets-key", "", "key of the node's --secrets-key, if the cluster has several nodes")
	units.DurationVar(cmd.Flags(), &life, "life", life, "how long the certificate is valid")
	output := addOutputFlag(cmd)
	cmd.RunE = configured(func(cmd *cobra.Command) error {
		if dir == "" || out == "" {
			return usage.Error{Err: errors.New("--data-dir and --out: give both (try: isthmus control admin-cert --help)")}
		}
		pin, err := writeAdmin(cmd.Context(), dir, key, out, name, life)
		if err != nil {
			return err
		}
		file := func(name string) string { return filepath.Join(out, name) }
		until := time.Now().Add(life).UTC().Truncate(time.Second)
		o := &operator{out: cmd.OutOrStdout(), json: output.json()}
		return o.print(map[string]any{"certificate": file("admin.crt"), "key": file("admin.key"), "ca": file("ca.crt"), "until": until, "pin": pin}, "", [][]any{
			{fmt.Sprintf("wrote %s, admin.key and ca.crt; the certificate is valid until %s", file("admin.crt"), until.Format(time.RFC3339))},
			{"the control plane's pin is " + pin},
		})
	})
	return cmd
}

// writeAdmin writes an operator's certificate, its key and the authority to a folder, and returns the control plane's pin.
func writeAdmin(ctx context.Context, dir, secretsKey, out, name string, life time.Duration) (pin string, err error) {
	a, err := loadAuthority(ctx, dir, secretsKey)
	if err != nil {
		return "", err
	}
	certificate, key, err := a.Admin(name, life)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(out, 0o700); err != nil {
		return "", fmt.Errorf("create the folder of --out: %w", err)
	}
	for file, content := range map[string][]byte{"admin.crt": certificate, "admin.key": key, "ca.crt": a.PEM()} {
		if err := os.WriteFile(filepath.Join(out, file), content, 0o600); err != nil {
			return "", fmt.Errorf("write the certificate: %w", err)
		}
	}
	return a.Pin(), nil
}

// loadAuthority opens the authority in the data directory of a control node, which may run. key is the node's --secrets-key.
func loadAuthority(ctx context.Context, dir, key string) (*authority.Authority, error) {
	id, err := raft.ReadIdentity(dir)
	if err != nil {
		return nil, fmt.Errorf("%w (use the data directory of a control plane that was started once)", err)
	}
	o := authority.Options{Dir: server.AuthorityDir(dir), Cluster: id.Cluster, ClusterID: id.ClusterID}
	if key != "" {
		k, err := seal.Open(key)
		if err != nil {
			return nil, err
		}
		o.Cipher.Unseal = func(sealed []byte) ([]byte, error) { return k.Unseal(ctx, id.ClusterID, sealed) }
	}
	a, err := authority.Load(o)
	if err != nil {
		return nil, fmt.Errorf("%w (the control plane creates it at its first start)", err)
	}
	return a, nil
}
