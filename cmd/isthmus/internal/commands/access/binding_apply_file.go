package access

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/shares"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// accessFile is the YAML that binding apply reads and the Terraform modules write.
type accessFile struct {
	Shares   []fileShare   `yaml:"shares"`
	Groups   []fileGroup   `yaml:"groups"`
	Grants   []fileGrant   `yaml:"grants"`
	Bindings []fileBinding `yaml:"bindings"`
}

type fileShare struct {
	Name    string     `yaml:"name"`
	Bucket  string     `yaml:"bucket"`
	Region  string     `yaml:"region"`
	KMSKey  string     `yaml:"kms_key"`
	Account string     `yaml:"account"`
	Roles   []fileRole `yaml:"roles"`
}

type fileRole struct {
	Group      string `yaml:"group"`
	Role       string `yaml:"role"`
	ARN        string `yaml:"role_arn"`
	ExternalID string `yaml:"external_id"`
}

type fileGroup struct {
	Name  string    `yaml:"name"`
	Roles fileList  `yaml:"roles"`
	Zones fileList  `yaml:"zones"`
	Note  string    `yaml:"note"`
	Quota fileQuota `yaml:"quota"`
	// A group keeps its current values for these if the file omits them.
	Budgets       fileBudgets `yaml:"budgets,omitempty"`
	TopicPrefixes fileList    `yaml:"topic_prefixes,omitempty"`
}

type fileBudgets struct {
	IndexEntries     *fileCount `yaml:"index_entries"`
	Segments         *fileCount `yaml:"segments"`
	Producers        *fileCount `yaml:"producers"`
	TransactionalIDs *fileCount `yaml:"transactional_ids"`
	ConsumerGroups   *fileCount `yaml:"consumer_groups"`
	Offsets          *fileCount `yaml:"offsets"`
	Topics           *fileCount `yaml:"topics"`
	Agents           *fileCount `yaml:"agents"`
	Rows             *fileCount `yaml:"rows"`
}

func (b fileBudgets) budgets() client.Budgets {
	return client.Budgets{
		IndexEntries: (*int64)(b.IndexEntries), Segments: (*int64)(b.Segments), Producers: (*int64)(b.Producers),
		TransactionalIDs: (*int64)(b.TransactionalIDs), ConsumerGroups: (*int64)(b.ConsumerGroups), Offsets: (*int64)(b.Offsets),
		Topics: (*int64)(b.Topics), Agents: (*int64)(b.Agents), Rows: (*int64)(b.Rows),
	}
}

type fileQuota struct {
	BytesIn     fileSize  `yaml:"bytes_in"`
	BytesOut    fileSize  `yaml:"bytes_out"`
	Requests    fileCount `yaml:"requests"`
	Connections fileCount `yaml:"connections"`
	ProducerIDs fileCount `yaml:"producer_ids"`
	Partitions  fileCount `yaml:"partitions"`
	// As a duration, or in milliseconds as isthmus group list -o json shows it.
	TransactionTime fileSpan  `yaml:"transaction_time"`
	TransactionMs   fileCount `yaml:"transaction_ms"`
}

type fileGrant struct {
	Name   string   `yaml:"name"`
	Group  string   `yaml:"group"`
	Share  string   `yaml:"share"`
	Access string   `yaml:"access"`
	Topic  string   `yaml:"topic"`
	Prefix bool     `yaml:"prefix"`
	Create bool     `yaml:"create"`
	Until  fileTime `yaml:"until"`
	// Older versions reject files with unknown fields.
	ConsumerGroup string `yaml:"consumer_group,omitempty"`
	// isthmus grant list prints these. An offer is left out, because an admin would put it into effect unseen.
	Waits   bool `yaml:"waits,omitempty"`
	Unasked bool `yaml:"unasked,omitempty"`
}

// fileBinding is a binding: the identity that it matches, and what that identity may do.
type fileBinding struct {
	Name  string `yaml:"name"`
	Match struct {
		Method   string `yaml:"method"`
		ARN      string `yaml:"arn"`
		UniqueID string `yaml:"unique_id"`
		Issuer   string `yaml:"issuer"`
		Subject  string `yaml:"sub"`
		URI      string `yaml:"uri"`
		Claim    string `yaml:"claim,omitempty"` // NAME=VALUE
	} `yaml:"match"`
	Grant struct {
		Cluster    string      `yaml:"cluster"`
		Group      string      `yaml:"group"`
		Roles      fileList    `yaml:"roles"`
		Shares     fileList    `yaml:"shares"`
		IDPrefixes fileList    `yaml:"id_prefixes"`
		Admin      bool        `yaml:"admin"`
		MaxAgents  fileCount32 `yaml:"max_agents"`
		// Older versions reject files with unknown fields.
		View    bool     `yaml:"view,omitempty"`
		Own     fileList `yaml:"own,omitempty"`
		Member  fileList `yaml:"member,omitempty"`
		Catalog bool     `yaml:"catalog,omitempty"`
	} `yaml:"grant"`
}

// fileList is a YAML list, or a comma-separated string as in a flag.
type fileList []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *fileList) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.ScalarNode || n.Tag == "!!null" {
		return n.Decode((*[]string)(l))
	}
	*l = cli.TidyItems(strings.Split(cli.OneLine(n.Value), ","), strings.TrimSpace)
	return nil
}

// These numbers are read as in flags: 10MB, 20k. YAML itself would read 020000 as an octal number, and 100.000 as 100.
type (
	fileSize    int64
	fileCount   int64
	fileCount32 int32
)

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *fileSize) UnmarshalYAML(n *yaml.Node) error {
	return atLine(n, (*units.Bytes)(s).Set(n.Value))
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (c *fileCount) UnmarshalYAML(n *yaml.Node) error {
	count, err := units.ParseBetween(n.Value, 0, math.MaxInt64)
	*c = fileCount(count)
	return atLine(n, err)
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (c *fileCount32) UnmarshalYAML(n *yaml.Node) error {
	count, err := units.ParseCount(n.Value)
	*c = fileCount32(count)
	return atLine(n, err)
}

// fileSpan is a duration as in flags, in milliseconds.
type fileSpan cli.Milliseconds

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *fileSpan) UnmarshalYAML(n *yaml.Node) error {
	return atLine(n, (*cli.Milliseconds)(s).Set(n.Value))
}

// atLine adds the line of a value to its error, if there is one.
func atLine(n *yaml.Node, err error) error {
	if err != nil {
		return fmt.Errorf("line %d: %w", n.Line, err)
	}
	return nil
}

// fileTime is a time in any form that --until accepts.
type fileTime time.Time

// UnmarshalYAML implements yaml.Unmarshaler.
func (t *fileTime) UnmarshalYAML(n *yaml.Node) error {
	var at time.Time
	if n.Value != "never" {
		var err error
		if at, err = cli.ParseEnd(n.Value, false); err != nil && n.Decode(&at) != nil { // YAML has more time formats
			return atLine(n, err)
		}
	}
	*t = fileTime(at.UTC().Truncate(time.Millisecond))
	return nil
}

// MarshalYAML implements yaml.Marshaler.
func (t fileTime) MarshalYAML() (any, error) { return time.Time(t), nil }

func readAccessFile(path string, stdin io.Reader) (accessFile, error) {
	var file accessFile
	var text []byte
	var err error
	switch path {
	case "":
		return file, usage.Error{Err: errors.New("give -f FILE, or -f - for standard input")}
	case "-":
		text, err = userfile.ReadFrom("standard input", stdin, userfile.AccessConfig)
	default:
		text, err = userfile.Read(path, userfile.AccessConfig)
	}
	if err != nil {
		return file, fmt.Errorf("read the file: %w", err)
	}
	if err := userfile.Strictly(text, &file); err != nil {
		return file, usage.Error{Err: fmt.Errorf("%s: %w (try: isthmus binding apply --help)", path, err)}
	}
	if len(file.Bindings)+len(file.Shares)+len(file.Groups)+len(file.Grants) == 0 {
		return file, usage.Error{Err: fmt.Errorf("%s has no bindings, shares, groups or grants (try: isthmus binding apply --help)", path)}
	}
	return file, nil
}

// accessConfig converts the file for the control plane's client. It reports every fault at once.
func (f accessFile) accessConfig(cluster string) (client.AccessConfig, error) {
	var w client.AccessConfig
	var faults []error
	for _, s := range f.Shares {
		share := client.Share{Name: s.Name, Bucket: s.Bucket, Region: s.Region, KMSKey: s.KMSKey, Account: s.Account}
		if err := shares.CheckBucket(s.Bucket); err != nil {
			faults = append(faults, fmt.Errorf("share %q: %w", s.Name, err))
		}
		for _, r := range s.Roles {
			share.Roles = append(share.Roles, client.ShareRole(r))
		}
		shares.TidyRoles(&share)
		w.Shares = append(w.Shares, share)
	}
	for _, g := range f.Groups {
		q := g.Quota
		if q.TransactionTime != 0 && q.TransactionMs != 0 {
			faults = append(faults, fmt.Errorf("group %q: give transaction_time or transaction_ms, not both", g.Name))
		}
		w.Groups = append(w.Groups, client.AgentGroup{Name: g.Name, Roles: g.Roles, Zones: g.Zones, Note: g.Note, Quota: client.Quota{
			BytesIn: int64(q.BytesIn), BytesOut: int64(q.BytesOut), Requests: int64(q.Requests),
			Connections: int64(q.Connections), ProducerIDs: int64(q.ProducerIDs), Partitions: int64(q.Partitions),
			TransactionMs: int64(q.TransactionTime) + int64(q.TransactionMs),
		}, Budgets: g.Budgets.budgets(), TopicPrefixes: g.TopicPrefixes})
	}
	for _, g := range f.Grants {
		if g.Waits {
			continue
		}
		grant := client.AccessGrant{
			Name: g.Name, Group: g.Group, Share: g.Share, Access: g.Access, Topic: g.Topic, Prefix: g.Prefix, Create: g.Create, Until: time.Time(g.Until),
			ConsumerGroup: g.ConsumerGroup,
		}
		if err := grants.Check(grant); err != nil {
			faults = append(faults, fmt.Errorf("grant %q: %w", g.Name, err))
		}
		w.Grants = append(w.Grants, grant)
	}
	for _, b := range f.Bindings {
		binding, err := b.binding(cluster)
		if err != nil {
			faults = append(faults, fmt.Errorf("binding %q: %w", b.Name, err))
		}
		w.Bindings = append(w.Bindings, binding)
	}
	return w, cli.UsageError(errors.Join(faults...))
}

func (f fileBinding) binding(cluster string) (client.Binding, error) {
	m, g := f.Match, f.Grant
	b := client.Binding{
		Name: f.Name, Group: g.Group, Roles: g.Roles, Shares: g.Shares, IDPrefixes: g.IDPrefixes, Admin: g.Admin, MaxAgents: int32(g.MaxAgents),
		Match: client.Match{Method: m.Method, ARN: m.ARN, UniqueID: m.UniqueID, Issuer: m.Issuer, Subject: m.Subject, URI: m.URI},
		View:  g.View, Own: bindings.SortedNames(g.Own), Member: bindings.SortedNames(g.Member), Catalog: g.Catalog,
	}
	if m.Claim != "" {
		if m.Issuer == "" || m.Subject != "" {
			return b, errors.New("a match with a claim needs an issuer, and no sub")
		}
		if err := bindings.SetClaim(&b.Match, m.Claim); err != nil {
			return b, err
		}
	}
	bindings.SetDefaultPrefixes(&b)
	err := bindings.SetMethod(&b.Match)
	switch {
	case err != nil:
		return b, errors.New("match needs arn (and unique_id), or issuer and sub, or issuer and claim, or uri; for Google, sub is the email address of a service account; for Azure, issuer and sub are the ids of the tenant and the object")
	case m.Method != "" && m.Method != b.Match.Method:
		return b, fmt.Errorf("method is %q, but match has the fields of %s", m.Method, b.Match.Method)
	case g.Cluster != "" && g.Cluster != cluster:
		return b, fmt.Errorf("it is for cluster %q, but this is cluster %q", g.Cluster, cluster)
	case f.Name == "":
		return b, errors.New("it has no name")
	}
	return b, bindings.Check(b)
}

// grantFile and bindingFile convert objects back to their form in a file.
func grantFile(g client.AccessGrant) fileGrant {
	return fileGrant{
		Name: g.Name, Group: g.Group, Share: g.Share, Access: g.Access, Topic: g.Topic, Prefix: g.Prefix, Create: g.Create, Until: fileTime(g.Until),
		ConsumerGroup: g.ConsumerGroup,
	}
}

func bindingFile(b client.Binding) (f fileBinding) {
	f.Name = b.Name
	f.Match.Method, f.Match.ARN, f.Match.UniqueID = b.Match.Method, b.Match.ARN, b.Match.UniqueID
	f.Match.Issuer, f.Match.Subject, f.Match.URI = b.Match.Issuer, b.Match.Subject, b.Match.URI
	f.Grant.Group, f.Grant.Roles, f.Grant.Shares, f.Grant.IDPrefixes = b.Group, b.Roles, b.Shares, b.IDPrefixes
	f.Grant.Admin, f.Grant.MaxAgents = b.Admin, fileCount32(b.MaxAgents)
	f.Grant.View, f.Grant.Own, f.Grant.Member, f.Grant.Catalog = b.View, b.Own, b.Member, b.Catalog
	if b.Match.Claim != "" {
		f.Match.Claim, f.Match.Subject = b.Match.Claim+"="+b.Match.Subject, ""
	}
	return f
}
