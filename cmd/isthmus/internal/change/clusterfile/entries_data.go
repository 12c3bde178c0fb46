package clusterfile

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Listing describes a share or a topic to people.
type Listing struct {
	Description string `yaml:"description" empty:"allowed" doc:"What the records are, for isthmus find."`
	Owner       string `yaml:"owner" empty:"allowed" doc:"The team or person in charge. The name gives no right. Topics inherit it from their share."`
	Contact     string `yaml:"contact" empty:"allowed" doc:"Where to ask, such as an email address. Topics inherit it from their share."`
	Listed      *bool  `yaml:"listed" doc:"Members of all groups can find it. Topics inherit this from their share."`
}

// ListingOf converts a listing, which may be nil.
func ListingOf(l *controlpb.Listing) Listing {
	if l == nil {
		return Listing{}
	}
	return Listing{l.GetDescription(), l.GetOwner(), l.GetContact(), l.Listed}
}

func trim(texts ...*string) {
	for _, text := range texts {
		*text = strings.TrimSpace(*text)
	}
}

// Share is an entry of shares.
type Share struct {
	Place
	Name    string `yaml:"name,required" doc:"The name of the share."`
	Bucket  string `yaml:"bucket" doc:"The bucket's URL, such as s3://acme-orders. It can't change. Without it, a new share gets the bucket and key of the share default, and one that exists keeps the settings that the file leaves out."`
	Region  string `yaml:"region" doc:"The region of the bucket."`
	KMSKey  string `yaml:"kms_key" empty:"allowed" doc:"The ARN of the KMS key that encrypts the objects."`
	Account string `yaml:"account" doc:"The account that must own the bucket, 12 digits."`
	Listing
	Roles []Role `yaml:"roles" doc:"The identities with which groups reach the bucket."`
}

// Role is a bucket role of a share.
type Role struct {
	Place
	Group      string `yaml:"group,required" doc:"The group that uses the role."`
	Role       string `yaml:"role,required" enum:"read write fetch produce jobs table" doc:"What the group uses the role for."`
	ARN        string `yaml:"role_arn" empty:"allowed" doc:"A role of AWS, a service account of Google or a client id of Azure. Default: the agents' own credentials."`
	ExternalID string `yaml:"external_id" empty:"allowed" doc:"The external id at AWS, the provider at Google, or the tenant at Azure."`
}

func (r *Role) tidy() error {
	r.Role = grants.ParseAccess(r.Role)
	return nil
}

func (s *Share) tidy() error {
	if trim(&s.Region, &s.KMSKey, &s.Account, &s.Description, &s.Owner, &s.Contact); s.Bucket == "" {
		return nil
	}
	return s.Fault("bucket", shares.CheckBucket(s.Bucket))
}

// Share converts the entry for the control plane's client.
func (s Share) Share() client.Share {
	share := client.Share{Name: s.Name, Bucket: s.Bucket, Region: s.Region, KMSKey: s.KMSKey, Account: s.Account}
	for _, r := range s.Roles {
		share.Roles = append(share.Roles, client.ShareRole{Group: r.Group, Role: r.Role, ARN: r.ARN, ExternalID: r.ExternalID})
	}
	shares.TidyRoles(&share)
	return share
}

// ShareOf returns the entry of a share.
func ShareOf(s client.Share, l Listing) Share {
	share := Share{Name: s.Name, Bucket: s.Bucket, Region: s.Region, KMSKey: s.KMSKey, Account: s.Account, Listing: l}
	for _, r := range s.Roles {
		share.Roles = append(share.Roles, Role{Group: r.Group, Role: r.Role, ARN: r.ARN, ExternalID: r.ExternalID})
	}
	return share
}

// Topic is an entry of topics.
type Topic struct {
	Place
	Name       string `yaml:"name,required" doc:"The name of the topic."`
	Share      string `yaml:"share" doc:"The topic's share, which can't change. Default for a new topic: the share named default."`
	Partitions *Count `yaml:"partitions" doc:"The number of partitions, which can only grow. Default for a new topic: 1."`
	Listing
	Mirror *Mirror           `yaml:"mirror" doc:"Makes the topic a read-only copy of another, at the same offsets."`
	Config map[string]string `yaml:"config" doc:"All topic configs that differ from their defaults, such as retention.ms: 7d."`
	SchemaSettings
	KeySchema   *History `yaml:"key_schema" doc:"The schemas of the records' keys."`
	ValueSchema *History `yaml:"value_schema" doc:"The schemas of the records' values."`

	Overrides map[string]string // Config without units, as Kafka's requests have it
}

func (t *Topic) tidy() (err error) {
	trim(&t.Description, &t.Owner, &t.Contact)
	if t.Partitions != nil && *t.Partitions < 1 {
		return t.Faultf("partitions", "a topic has at least 1")
	}
	t.Overrides = map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(t.Config)) {
		if key == topic.ShareConfig || strings.HasPrefix(key, "isthmus.table.") {
			return t.Faultf("config", "%s: in a file, a topic has the field share, and its table is an entry of tables", key)
		}
		if t.Overrides[key], err = topics.PlainConfig(key, t.Config[key]); err != nil {
			return t.Faultf("config", "%s: %w", key, err)
		}
	}
	t.Config = withUnits(t.Overrides)
	_, err = topic.ParseConfig(t.Overrides)
	return errors.Join(t.Fault("name", topic.CheckName(t.Name)), t.Fault("config", err), t.Fault("registry", t.checkRegistry()), t.checkMirror())
}

// withUnits writes 7d for 604800000.
func withUnits(overrides map[string]string) map[string]string {
	config := maps.Clone(overrides)
	for key, value := range overrides {
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || n < 1000 {
			continue
		}
		short := size(n).String()
		if strings.HasSuffix(key, ".ms") {
			short = span(n).String()
		}
		if back, err := topics.PlainConfig(key, short); err == nil && back == value {
			config[key] = short
		}
	}
	return config
}

// TopicOf returns the entry of a topic.
func TopicOf(t topic.Topic, l Listing) Topic {
	return Topic{Name: t.Name, Share: t.Share, Partitions: new(Count(t.Partitions)), Listing: l, Config: withUnits(t.Overrides), Overrides: t.Overrides}
}

// Table is an entry of tables.
type Table struct {
	Place
	Topic     string            `yaml:"topic,required" doc:"The topic whose records are the rows."`
	Format    string            `yaml:"format,required" enum:"raw json registry" doc:"What the values of the records are."`
	Layout    string            `yaml:"layout" enum:"standard nested classic" doc:"The names and types of new columns. Default for a new table: standard."`
	Freshness span              `yaml:"freshness" doc:"How long a record may wait for its row, 1m to 1d. Default: 5m."`
	Retention retention         `yaml:"retention" doc:"How long rows stay: a duration such as 90d, forever, or topic, which is the default."`
	Columns   map[string]string `yaml:"columns" doc:"Fields whose types you choose, such as placed: timestamptz."`
}

func (t *Table) tidy() error {
	t.Freshness = cmp.Or(t.Freshness, span(table.DefaultFreshness.Milliseconds()))
	for _, source := range slices.Sorted(maps.Keys(t.Columns)) {
		c, err := table.ParseColumn(source + "=" + t.Columns[source])
		if err != nil {
			return t.Fault("columns", err)
		}
		t.Columns[source] = c.Type
	}
	return nil
}

// Settings converts the entry for the control plane's client.
func (t Table) Settings() *table.Settings {
	s := &table.Settings{Format: t.Format, Layout: t.Layout, Freshness: time.Duration(t.Freshness) * time.Millisecond, Retention: time.Duration(t.Retention)}
	for _, source := range slices.Sorted(maps.Keys(t.Columns)) {
		s.Columns = append(s.Columns, table.Column{Source: source, Type: t.Columns[source]})
	}
	return s
}

// TableOf returns the entry of a topic's table.
func TableOf(name string, s *table.Settings) Table {
	t := Table{
		Topic: name, Format: s.Format, Layout: cmp.Or(s.Layout, table.Classic), Freshness: span(s.Freshness.Milliseconds()), Retention: retention(s.Retention),
		Columns: map[string]string{},
	}
	for _, c := range s.Columns {
		t.Columns[c.Source] = c.Type
	}
	return t
}
