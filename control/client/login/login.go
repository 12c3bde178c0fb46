// Package login configures how a command or an agent connects to the control plane: at which addresses, how it recognises the right
// control plane, and how it proves its own identity.
package login

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Login methods in addition to those of package identity. docs/secure/login.md describes all of them.
const (
	Auto = "auto" // every method that this process can use
	Open = "open" // no proof, which works on loopback until there is a binding
)

// Methods returns the values of --login.
func Methods() []string {
	return []string{Auto, Open, identity.MethodSigV4, identity.MethodOIDC, identity.MethodGoogle, identity.MethodAzure, identity.MethodMTLS}
}

// Config describes how to connect to the control plane.
type Config struct {
	Addresses []string
	CA        string // PEM file of the authority that signed the control plane's certificate
	Pin       string // sha256:HEX of that certificate, or of its authority's
	Authority string // PEM text in place of CA, from a server's code
	Plain     bool   // allow plain text beyond loopback
	Method    string // one of Methods
	Cert, Key string // PEM files for mtls
	Audience  string // of tokens for azure-oidc
	As        string // role or service account of the process's own account to act as, unless it has it already; empty: the one that it has
	Profile   string // of the AWS configuration; empty: as the AWS SDK finds it
	Region    string // for which aws-sigv4 signs; empty: as the AWS SDK finds it

	STS string          // URL at which aws-oidc gets tokens; empty: as the AWS SDK finds it
	Own identity.Source // proves the identity instead of Method; nil: Method does

	Certificates *expiry.Watch // of the process, to which Client adds those of the files; nil: a new one
}

// Default returns the default configuration, for a control plane on this machine.
func Default() Config {
	return Config{Addresses: []string{"127.0.0.1:7400"}, Method: Auto}
}

// Check reports every fault of the options at once.
func (l *Config) Check() error {
	var faults []error
	if !slices.Contains(Methods(), l.Method) {
		fault := fmt.Errorf("--login %q: use one of %s", l.Method, strings.Join(Methods(), ", "))
		if near := units.Nearest(l.Method, Methods()); near != "" {
			fault = fmt.Errorf("%w (did you mean %q?)", fault, near)
		}
		faults = append(faults, fault)
	}
	if (l.Cert == "") != (l.Key == "") {
		faults = append(faults, errors.New("--login-cert and --login-key: give both or neither"))
	}
	if l.Method == identity.MethodMTLS && l.Cert == "" {
		faults = append(faults, errors.New("--login mtls: name the certificate with --login-cert and --login-key"))
	}
	if l.Method == identity.MethodAzure && l.Audience == "" {
		faults = append(faults, errors.New("--login azure-oidc: name the control plane's app with --login-audience, such as api://isthmus; the control plane has it as --oidc-audience"))
	}
	if l.Audience != "" && l.Method != identity.MethodAzure && l.Method != Auto {
		faults = append(faults, fmt.Errorf("--login-audience is for --login azure-oidc, not for %s", l.Method))
	}
	if l.Method == identity.MethodAzure && l.Plain {
		faults = append(faults, errors.New("--login azure-oidc and --control-insecure: use TLS, because anyone who intercepts the token can use it for a day"))
	}
	faults = append(faults, l.checkAs())
	if l.CA != "" && l.Pin != "" {
		faults = append(faults, errors.New("--control-ca and --control-pin: give only one of them"))
	}
	if l.Plain && (l.CA != "" || l.Pin != "") {
		faults = append(faults, errors.New("--control-insecure with --control-ca or --control-pin: those need TLS, so leave out --control-insecure"))
	}
	if l.Pin != "" {
		_, err := client.TLS(nil, l.Pin)
		faults = append(faults, err)
	}
	return errors.Join(faults...)
}

func (l *Config) checkAs() error {
	switch {
	case l.As == "":
	case l.AWSCredentials() != nil && l.Method != identity.MethodSigV4 && l.Method != identity.MethodOIDC:
		return fmt.Errorf("--login-as %s is a role of AWS: add --login aws-sigv4 or aws-oidc", l.As)
	case l.GoogleAccount() != "" && l.Method != identity.MethodGoogle:
		return fmt.Errorf("--login-as %s is a service account: add --login google-oidc", l.As)
	case l.AWSCredentials() == nil && l.GoogleAccount() == "":
		return fmt.Errorf("--login-as %q: write arn:aws:iam::ACCOUNT:role/NAME or NAME@PROJECT.iam.gserviceaccount.com", l.As)
	}
	return nil
}

// AWSCredentials returns the credentials of the role that As names, or nil if it names none.
func (l *Config) AWSCredentials() aws.CredentialsProvider {
	if !strings.HasPrefix(l.As, "arn:") || !strings.Contains(l.As, ":role/") {
		return nil
	}
	return &machine.AWSRole{ARN: l.As, STS: l.STS, Region: l.Region, Profile: l.Profile}
}

// GoogleAccount returns the service account that As names, or "".
func (l *Config) GoogleAccount() string {
	if !strings.HasSuffix(l.As, ".gserviceaccount.com") {
		return ""
	}
	return l.As
}

// Source returns the preferred proof of identity, or nil if Method needs none.
func (l *Config) Source() identity.Source {
	if all := l.sources(); len(all) > 0 {
		return all[0]
	}
	return nil
}

// UsesTLS reports whether the connection uses TLS. It does if an option needs TLS, or if an address is not on loopback and plain text
// is not allowed.
func (l *Config) UsesTLS() (bool, error) {
	if l.CA != "" || l.Pin != "" || l.Authority != "" || l.Cert != "" {
		return true, nil
	}
	for _, address := range l.Addresses {
		loopback, err := units.Loopback(address)
		if err != nil {
			return false, fmt.Errorf("--control: %w", err)
		}
		if !loopback {
			return !l.Plain, nil
		}
	}
	return false, nil
}

// Client returns the configuration of a client for an agent. An operator has neither a group nor an agent's name nor roles.
func (l *Config) Client(group, agent string, roles []string) (client.Config, error) {
	c := client.Default()
	c.Addrs, c.Certificates = l.Addresses, cmp.Or(l.Certificates, expiry.New(nil))
	if err := errors.Join(l.Check(), c.Validate()); err != nil {
		return c, usage.Error{Err: err}
	}
	tlsNeeded, err := l.UsesTLS()
	if err != nil {
		return c, usage.Error{Err: err}
	}
	if tlsNeeded {
		if c.TLS, err = client.TLS(nil, l.Pin); err != nil {
			return c, usage.Error{Err: err}
		}
		if l.Authority != "" {
			c.TLS.RootCAs = x509.NewCertPool()
			if !c.TLS.RootCAs.AppendCertsFromPEM([]byte(l.Authority)) {
				return c, errors.New("the code has no certificate of the control plane's authority: name it with --control-ca")
			}
		}
		if l.CA != "" {
			authorities, err := OpenAuthorities("--control-ca", l.CA)
			if err != nil {
				return c, err
			}
			c.Authorities = authorities.Pool
			c.Certificates.AddAuthorities("--control-ca", authorities)
			if c.TLS.RootCAs, err = authorities.Pool(); err != nil {
				return c, fmt.Errorf("read --control-ca: %w", err)
			}
		}
	}
	c.Auth = &client.Auth{Group: group, Agent: agent, Roles: roles, Open: l.Method == Auto || l.Method == Open}
	if l.Cert != "" {
		if _, err := userfile.KeyPair(l.Cert, l.Key); err != nil {
			return c, fmt.Errorf("read --login-cert %s and --login-key %s: %w", userfile.Shown(l.Cert), userfile.Shown(l.Key), err)
		}
		c.Auth.Certificate = func() *tls.Certificate {
			pair, err := userfile.KeyPair(l.Cert, l.Key)
			if err != nil {
				return nil // somebody is replacing the files; the next login reads them again
			}
			return &pair
		}
		c.Certificates.AddChain("--login-cert", c.Auth.Certificate)
	}
	c.Auth.Sources = l.sources()
	return c, nil
}

// sources returns the proofs of identity, the preferred one first. With Auto these are all that are available to the process, and the
// control plane chooses.
func (l *Config) sources() []identity.Source {
	if l.Cert != "" && (l.Method == Auto || l.Method == identity.MethodMTLS) {
		return []identity.Source{identity.NewCertificate()}
	}
	var all []identity.Source
	if l.Own != nil {
		return []identity.Source{l.Own}
	}
	for _, method := range []string{identity.MethodOIDC, identity.MethodSigV4} {
		if l.Method == Auto || l.Method == method {
			all = append(all, &awsSource{method: method, sts: l.STS, region: l.Region, profile: l.Profile, own: l.AWSCredentials()})
		}
	}
	if l.Method == identity.MethodGoogle || (l.Method == Auto && machine.NamesGoogle()) {
		all = append(all, identity.NewGoogleSource(machine.GoogleAccount(l.GoogleAccount()).Token))
	}
	if l.Method == identity.MethodAzure || (l.Method == Auto && machine.NamesAzure() && l.Audience != "" && !l.Plain) {
		all = append(all, identity.NewAzureSource(l.Audience, new(machine.Azure).Token))
	}
	return all
}

// awsSource proves an identity with the AWS credentials of this process. It looks for them at the first proof, because most
// processes need none, and keeps them once found.
type awsSource struct {
	method  string
	sts     string                  // URL; empty: as the AWS SDK finds it
	region  string                  // empty: as the AWS SDK finds it
	profile string                  // empty: as the AWS SDK finds it
	own     aws.CredentialsProvider // nil: as the AWS SDK finds them

	mu    sync.Mutex
	found identity.Source
}

// Method implements identity.Source.
func (s *awsSource) Method() string { return s.method }

// Proof implements identity.Source.
func (s *awsSource) Proof(ctx context.Context, c identity.Challenge) ([]byte, error) {
	source, err := s.source(ctx)
	if err != nil {
		return nil, err
	}
	proof, err := source.Proof(ctx, c)
	failed, _ := errors.AsType[*identity.Error](err)
	if failed != nil && s.profile != "" && strings.Contains(fmt.Sprint(failed.Cause), "SSO") { // the SDK has no type for most of these errors
		return nil, &identity.Error{
			Class: identity.ErrRefused, Reason: fmt.Sprintf("the profile %s has no valid session: %v", s.profile, failed.Cause),
			Try: "aws sso login --profile " + shell.Quote(s.profile),
		}
	}
	return proof, err
}

func (s *awsSource) source(ctx context.Context) (identity.Source, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.found != nil {
		return s.found, nil
	}
	loaded, err := awsconfig.Load(ctx, config.WithSharedConfigProfile(s.profile))
	if _, missing := errors.AsType[config.SharedConfigProfileNotExistError](err); missing {
		return nil, &identity.Error{Class: identity.ErrMalformed, Reason: err.Error(), Try: "name a profile of ~/.aws/config with --login-profile"}
	}
	if err != nil {
		return nil, fmt.Errorf("read the AWS configuration: %w", err)
	}
	if loaded.Region = cmp.Or(s.region, loaded.Region); s.own != nil {
		loaded.Credentials = s.own
	}
	if s.method == identity.MethodOIDC {
		s.found = identity.NewOIDCSource(sts.NewFromConfig(loaded, func(o *sts.Options) {
			if s.sts != "" {
				o.BaseEndpoint = &s.sts
			}
		}))
	} else {
		s.found = identity.NewSigV4Source(loaded.Credentials, loaded.Region, time.Now)
	}
	return s.found, nil
}

// OpenAuthorities is ReadAuthorities for a file that may change.
func OpenAuthorities(flag, path string) (*userfile.Authorities, error) {
	authorities, err := userfile.ReadAuthorities(nil, path)
	switch {
	case errors.Is(err, userfile.ErrNoCertificate):
		return nil, usage.Error{Err: fmt.Errorf("%s %w", flag, err)}
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", flag, err)
	}
	return authorities, nil
}
