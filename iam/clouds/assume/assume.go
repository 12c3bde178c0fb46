package assume

import (
	"context"
	"log/slog"
	"time"

	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/clouds/tokencache"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

const longest = time.Hour // that Google allows unless an organization's policy changes it

// Options select the identity to assume, and how this process proves its own.
type Options struct {
	Scheme string // of the bucket: gs or azblob
	Name   string // email address of a service account, or client id of an application or managed identity
	With   string // workload identity provider, which only processes outside of Google Cloud need, or tenant id

	Home      machine.Home
	AWS       *machine.AWS // nil: with the credentials that the AWS SDK finds
	Google    string       // service account of this process's own project to act as; empty: the one that it has
	TokenFile string       // token that proves the identity instead of the home cloud; empty: none

	AllScopes bool          // a token from Google is not only for storage, because another one is made from it
	Duration  time.Duration // of a token from Google, at most 1h; 0: 1h. Azure chooses the lifetime itself

	Share, Role string // for metrics and logs
	Metrics     *creds.Metrics
	Log         *slog.Logger // nil: none
	Clock       creds.Clock  // nil: the machine's
}

// Credentials are those of the identity. Their methods are safe for concurrent use.
type Credentials struct {
	scheme string
	tokens tokencache.Tokens
}

// Check reports settings that are missing.
func (o Options) Check() error {
	if w := (wanted{o}); o.Scheme == "gs" && o.With == "" && !w.atGoogle() {
		return w.noProvider()
	}
	return nil
}

// New returns credentials. It sends no request.
func New(ctx context.Context, o Options) (*Credentials, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	if o.AWS == nil {
		o.AWS = new(machine.AWS)
	}
	if o.Home == machine.HomeAzure && o.TokenFile == "" {
		o.TokenFile = machine.TokenFile()
	}
	if o.Duration == 0 || o.Duration > longest {
		o.Duration = longest
	}
	w := wanted{o}
	get := w.azure
	if o.Scheme == "gs" {
		get = w.google
	}
	tokens, err := tokencache.New(ctx, tokencache.Options{Of: o.Name, Share: o.Share, Role: o.Role, Metrics: o.Metrics, Log: o.Log, Clock: o.Clock}, func(ctx context.Context) (tokencache.Token, error) {
		t, err := get(ctx)
		return tokencache.Token{Value: t.value, Expires: t.expires}, err
	})
	if err != nil {
		return nil, err
	}
	return &Credentials{o.Scheme, tokens}, nil
}

// Access returns access with an identity for a single command. The home cloud is the one that the environment names.
func Access(ctx context.Context, scheme, name, with string) (by open.Access, err error) {
	c, err := New(ctx, Options{Scheme: scheme, Name: name, With: with, Home: machine.HomeOf("")})
	if err != nil {
		return by, err
	}
	c.AddTo(&by)
	return by, nil
}

// Run renews the credentials until ctx ends. Without it, they are renewed when they have expired.
func (c *Credentials) Run(ctx context.Context) { c.tokens.Run(ctx) }

// AddTo sets the credentials with which a bucket is opened.
func (c *Credentials) AddTo(a *open.Access) {
	if c.scheme == "gs" {
		a.Google = c.tokens
	} else {
		a.Azure = c.tokens
	}
}

// token is an access token for the bucket's service.
type token struct {
	value   string
	expires time.Time
}
