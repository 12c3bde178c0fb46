package brokers

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Registry reads schemas from agents, which serve them over HTTP on their Kafka port. It is not safe for concurrent use.
type Registry struct {
	config  Config
	client  *http.Client
	address string // of the agent that has answered; empty: none yet
	login   bool   // it wants the password
}

// ErrNoRegistry means that the brokers speak only Kafka's protocol.
var ErrNoRegistry = errors.New("these brokers serve no schemas: they are not isthmus, or have an older version")

// registryTimeout is longer than an agent waits for its control plane, so that the agent's reason arrives.
const registryTimeout = 15 * time.Second

// Registry returns a client that connects with its first request. It must be closed.
func (c *Config) Registry() (*Registry, error) {
	config, err := c.tls()
	return &Registry{config: *c, client: &http.Client{
		Transport:     &http.Transport{TLSClientConfig: config, DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, Timeout: registryTimeout,
	}}, err
}

// Close closes the connections.
func (r *Registry) Close() { r.client.CloseIdleConnections() }

// find looks for an agent, without the password. A broker of Kafka hangs up at once.
func (r *Registry) find(ctx context.Context) (err error) {
	for _, address := range r.config.addresses() {
		if _, _, noPort := net.SplitHostPort(address); noPort != nil {
			address = net.JoinHostPort(strings.Trim(address, "[]"), "9092")
		}
		r.address, r.login = address, false
		bounded, cancel := context.WithTimeout(ctx, dialTimeout+time.Second)
		err = r.request(bounded, "/", &struct{}{})
		if cancel(); err == nil || schema.CodeOf(err) != 0 {
			r.login = err != nil && r.config.User != ""
			return nil
		}
		if failed, is := errors.AsType[*net.OpError](err); !is || failed.Op != "dial" {
			err = ErrNoRegistry
		}
	}
	r.address = ""
	return err
}

// get reads JSON. A refusal is a *schema.Error.
func (r *Registry) get(ctx context.Context, path string, into any) error {
	if r.address != "" {
		if err := r.request(ctx, path, into); err == nil || schema.CodeOf(err) != 0 || ctx.Err() != nil {
			return err
		}
	}
	if err := r.find(ctx); err != nil {
		return err
	}
	return r.request(ctx, path, into)
}

func (r *Registry) request(ctx context.Context, path string, into any) error {
	scheme := "http://"
	if r.config.usesTLS() {
		scheme = "https://"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+r.address+path, nil)
	if err == nil && r.login {
		err = r.config.authorize(request)
	}
	if err != nil {
		return err
	}
	response, err := r.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body := json.NewDecoder(io.LimitReader(response.Body, 8*schema.MaxBytes)) // JSON may write a byte as six
	if response.StatusCode == http.StatusOK {
		return body.Decode(into)
	}
	var refusal struct {
		Code    schema.Code `json:"error_code"`
		Message string      `json:"message"`
	}
	if err := body.Decode(&refusal); err != nil {
		return fmt.Errorf("HTTP %d: %w", response.StatusCode, err)
	}
	return schema.Errorf(refusal.Code, "%.1000s", printable.Line(refusal.Message))
}

// authorize adds the password, unless the network could read it here but not in the Kafka connection.
func (c *Config) authorize(r *http.Request) error {
	local, err := units.Loopback(r.URL.Host)
	if !c.usesTLS() && !strings.EqualFold(c.Mechanism, "plain") && (err != nil || !local) {
		return schema.Errorf(http.StatusUnauthorized, "a request for schemas has the password itself, unlike SCRAM: use a listener with TLS")
	}
	password, err := c.password()
	r.SetBasicAuth(c.User, password)
	return err
}

// TopicIDs are the ids that the keys or the values of a topic can have.
type TopicIDs struct {
	Registry string  `json:"registry"` // outside the cluster; empty: none
	IDs      []int32 `json:"ids"`
	Wanted   []int32 `json:"wanted"` // not copied from there yet
}

// IDs takes the subject TOPIC-key or TOPIC-value.
func (r *Registry) IDs(ctx context.Context, subject string) (ids TopicIDs, err error) {
	err = r.get(ctx, "/subjects/"+url.PathEscape(subject)+"/ids", &ids)
	return ids, err
}

// ByTag reads the schema that a record names. outside is TopicIDs.Registry.
func (r *Registry) ByTag(ctx context.Context, outside string, tag schema.Tag) (*formats.Schema, error) {
	path := fmt.Sprintf("/schemas/ids/%d", tag.ID)
	if tag.ID == 0 {
		path = fmt.Sprintf("/schemas/guids/%x", tag.GUID)
	}
	parsed, _, err := r.parse(ctx, outside, path)
	return parsed, err
}

// ByVersion reads a version of a topic's subject, with the id that the topic's records have for it.
func (r *Registry) ByVersion(ctx context.Context, subject string, version int32) (*formats.Schema, int32, error) {
	ids, err := r.IDs(ctx, subject)
	if err != nil {
		return nil, 0, err
	}
	return r.parse(ctx, ids.Registry, versionPath(subject, version))
}

func versionPath(subject string, version int32) string {
	return fmt.Sprintf("/subjects/%s/versions/%d", url.PathEscape(subject), version)
}

func (r *Registry) parse(ctx context.Context, outside, path string) (*formats.Schema, int32, error) {
	if outside != "" {
		path = "/registries/" + url.PathEscape(outside) + path
	}
	b := &schemapb.Bundle{}
	root, err := r.read(ctx, path, b, map[string]int32{})
	if err != nil {
		return nil, 0, err
	}
	b.Schema = root
	parsed, err := formats.Parse(b)
	return parsed, root.GetId(), err
}

// read returns a schema, and adds what it refers to to a bundle. seen has the ids of those by path.
func (r *Registry) read(ctx context.Context, path string, b *schemapb.Bundle, seen map[string]int32) (*schemapb.Schema, error) {
	var d struct {
		ID                 int32
		Schema, SchemaType string
		References         []*schemapb.Reference
	}
	if err := r.get(ctx, path, &d); err != nil {
		return nil, err
	}
	s := &schemapb.Schema{Id: d.ID, Type: cmp.Or(d.SchemaType, schema.Avro), Text: d.Schema}
	for _, ref := range d.References {
		to := versionPath(ref.GetSubject(), ref.GetVersion()) + "?deleted=true"
		if _, has := seen[to]; !has {
			if seen[to] = 0; len(seen) > 2*schema.MaxReferences { // one schema may be in several subjects
				return nil, fmt.Errorf("it refers to more than %d schemas", schema.MaxReferences)
			}
			imported, err := r.read(ctx, to, b, seen)
			if err != nil {
				return nil, err
			}
			if seen[to] = imported.GetId(); !slices.ContainsFunc(b.Imports, func(x *schemapb.Schema) bool { return x.GetId() == seen[to] }) {
				b.Imports = append(b.Imports, imported)
			}
		}
		s.References = append(s.References, &schemapb.Reference{Name: ref.GetName(), Id: seen[to]})
	}
	return s, nil
}
