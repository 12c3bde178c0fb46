package tfpolicy

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/awsregion"
)

// Values that the policies are written with. marks replaces them with placeholders. In marks, longer values come first,
// because they contain shorter ones. In ARNs, the partition becomes a placeholder too.
const (
	bucket   = "mark-bucket"
	prefix   = "mark-prefix"
	cluster  = "mark-cluster"
	share    = "mark-share"
	keyShare = "mark-key-share"
	group    = "mark-group"
	region   = "xx-mark-1"
	account  = "000000000001"
	endpoint = "mark-endpoint"
	network  = "000000000002"
	external = "mark/external"
	org      = "o-markmarkmark"
	vpce     = "vpce-00000001"
	key      = "arn:aws:kms:xx-mark-1:000000000001:key/mark"
	anyKey   = "arn:aws:kms:xx-mark-1:000000000001:key/mark-any"
	trusted  = "arn:aws:iam::000000000003:role/mark-trusted"
	assumed  = "arn:aws:iam::000000000001:role/mark-assumed"
	data     = "arn:aws:iam::000000000001:role/mark-data"
	breaks   = "arn:aws:iam::000000000001:role/mark-break"
	recovery = "arn:aws:iam::000000000001:role/mark-recovery"
	rolePath = "/mark-path/"
	pinner   = "arn:aws:iam::000000000001:role/mark-pinner"
	encrypt  = "arn:aws:iam::000000000001:role/mark-encrypt"
	decrypt  = "arn:aws:iam::000000000001:role/mark-decrypt"
	google   = "4000000000000000004"
	tenant   = "00000000-0000-4000-8000-000000000004"
	object   = "00000000-0000-4000-8000-000000000005"
	audience = "mark-audience"
	topic    = "mark-topic"
)

var before = time.Date(2001, 2, 3, 4, 5, 6, 0, time.UTC)

var marks = strings.NewReplacer(
	anyPath(breaks, data, recovery), "{{data_and_break_glass}}",
	anyPath(breaks, recovery), "{{break_glass}}",
	anyPath(breaks, data), "{{data_and_break_glass}}",
	anyPath(breaks), "{{break_glass}}",
	`["`+anyKey+`"]`, "{{kms_keys}}",
	anyPath(recovery), "{{recovery}}",
	rolePath, "{{role_path}}",
	anyPath(pinner), "{{pin_writers}}",
	anyPath(encrypt), "{{encrypt}}",
	anyPath(decrypt), "{{decrypt}}",
	`["`+trusted+`"]`, "{{trusted}}",
	anyPath(trusted), "{{trusted_any_path}}",
	`["arn:aws:iam::000000000003:root"]`, "{{trusted_accounts}}",
	`["`+assumed+`"]`, "{{assumed}}",
	`["`+vpce+`"]`, "{{source_vpces}}",
	`["`+google+`"]`, "{{google_ids}}",
	`["`+object+`"]`, "{{azure_objects}}",
	audience, "{{audience}}",
	tenant, "{{azure_tenant}}",
	strings.ReplaceAll(tenant, "-", ""), "{{azure_tenant_digits}}",
	`["`+network+`"]`, "{{network_accounts}}",
	`["arn:aws:s3:::`+endpoint+`"]`, "{{endpoint_buckets}}",
	`["arn:aws:s3:::`+endpoint+`/*"]`, "{{endpoint_objects}}",
	"s3."+region+".amazonaws.com", "{{s3_service}}",
	before.Format(time.RFC3339), "{{before}}",
	key, "{{kms_key}}",
	prefix+"/"+cluster, "{{root}}",
	bucket, "{{bucket}}",
	cluster, "{{cluster}}",
	keyShare, "{{key_share}}",
	"topic:"+topic, "{{tag}}",
	topic+"/", "{{below}}",
	topicDigest(), "{{digest}}",
	share, "{{share}}",
	group, "{{group}}",
	region, "{{region}}",
	account, "{{account}}",
	external, "{{external_id}}",
	org, "{{org}}",
	"arn:aws:", "arn:{{partition}}:",
)

// anyPath returns a list of roles as a condition has it.
func anyPath(arns ...string) string {
	return `["` + strings.Join(policy.AnyPath(arns...), `","`) + `"]`
}

// layout returns a layout with all values that a policy can contain.
func layout(multipart, kms bool) policy.Layout {
	l := policy.Layout{
		Partition: "aws", Bucket: bucket, Prefix: prefix, Cluster: cluster, Share: share, Group: group, Region: region,
		Account: account, RolePath: rolePath, Multipart: multipart,
	}
	if kms {
		l.KMSKey = key
	}
	return l
}

// maker collects policies by the names of their options.
type maker struct {
	all map[string]map[string]string
	err error
}

func (m *maker) add(kind string, options []string, d policy.Document, err error) {
	if err != nil && m.err == nil {
		m.err = fmt.Errorf("%s %v: %w", kind, options, err)
	}
	if m.all[kind] == nil {
		m.all[kind] = map[string]string{}
	}
	m.all[kind][strings.Join(options, " ")] = marks.Replace(d.JSON())
}

// addStatement adds only the statements of a policy, from which the module makes other policies.
func (m *maker) addStatement(kind string, options []string, d policy.Document, err error) {
	m.add(kind, options, d, err)
	text := m.all[kind][strings.Join(options, " ")]
	text = strings.TrimPrefix(text, `{"Version":"`+policy.Version+`","Statement":[`)
	m.all[kind][strings.Join(options, " ")] = strings.TrimSuffix(text, "]}")
}

// addPin adds the last statement of a bucket's policy, which doesn't depend on the other options.
func (m *maker) addPin() {
	d, err := policy.Bucket(policy.BucketSpec{Layout: layout(false, false), PinWriters: []string{pinner}})
	if err == nil {
		d.Statement = d.Statement[len(d.Statement)-1:]
	}
	m.addStatement("pin", nil, d, err)
}

// addRecovery adds the last statement of a key's policy, which doesn't depend on the other options.
func (m *maker) addRecovery() {
	d, err := policy.Key(policy.KeySpec{Layout: layout(false, false), Decrypt: []string{decrypt}, Recovery: []string{recovery}})
	if err == nil {
		d.Statement = d.Statement[len(d.Statement)-1:]
	}
	m.addStatement("recovery", nil, d, err)
}

// named returns the names whose bits are set.
func named(bits int, names ...string) []string {
	set := []string{}
	for i, name := range names {
		if bits&(1<<i) != 0 {
			set = append(set, name)
		}
	}
	return set
}

// Documents returns the content of roles.json.
func Documents() ([]byte, error) {
	m := maker{all: map[string]map[string]string{}}
	for _, role := range iam.Roles() {
		for bits := range 4 {
			options := append([]string{string(role)}, named(bits, "kms", "multipart")...)
			l := layout(bits&2 != 0, bits&1 != 0)
			d, err := policy.Permission(role, l)
			m.add("permission", options, d, err)
			d, err = policy.Session(role, l)
			m.add("session", options, d, err)
		}
	}
	for bits := range 4 {
		d, err := policy.Permission(iam.Standby, layout(bits&2 != 0, bits&1 != 0))
		m.add("permission", append([]string{string(iam.Standby)}, named(bits, "kms", "multipart")...), d, err)
	}
	for _, mode := range []policy.Mode{policy.ByCondition, policy.ByARN} {
		for bits := range 8 {
			s := policy.TrustSpec{Mode: mode, Principals: []string{trusted}, ExternalID: external, Group: group}
			if bits&1 != 0 {
				s.OrgID = org
			}
			if bits&2 != 0 {
				s.SourceVPCEs = []string{vpce}
			}
			s.AllowSessionTags = bits&4 != 0
			d, err := policy.Trust(s)
			m.add("trust", append([]string{string(mode)}, named(bits, "org", "vpce", "tags")...), d, err)
		}
	}
	for bits := range 2 {
		s := policy.TrustSpec{Group: group, Partition: "aws", Account: account}
		if bits != 0 {
			s.SourceVPCEs = []string{vpce}
		}
		in := s
		in.GoogleIDs, in.GoogleAudience = []string{google}, audience
		d, err := policy.Trust(in)
		m.addStatement("google", named(bits, "vpce"), d, err)
		in = s
		in.AzureIdentities, in.AzureAudience = []string{tenant + "/" + object}, audience
		d, err = policy.Trust(in)
		m.addStatement("azure", named(bits, "vpce"), d, err)
	}
	for bits := range 64 {
		if (bits&(8|32) != 0 && bits&4 == 0) || (bits&16 != 0 && bits&8 == 0) {
			continue // roles need break-glass, a recovery role is one, and without roles there is no list
		}
		s := policy.BucketSpec{Layout: layout(false, false), ListedRolesOnly: bits&16 != 0}
		if bits&1 != 0 {
			s.ShareKeys = []string{anyKey}
		}
		if bits&2 != 0 {
			s.NetworkAccounts = []string{network}
		}
		if bits&4 != 0 {
			s.BreakGlass = []string{breaks}
		}
		if bits&8 != 0 {
			s.Roles = []string{data}
		}
		if bits&32 != 0 {
			s.Recovery = []string{recovery}
		}
		d, err := policy.Bucket(s)
		m.add("bucket", named(bits, "kms", "network", "break", "roles", "listed", "recovery"), d, err)
	}
	for bits := range 16 {
		// A key without any role is an error, so each has a recovery role, whose statement addRecovery stores apart.
		s := policy.KeySpec{Layout: layout(false, false), Recovery: []string{recovery}, ListedRolesOnly: bits&4 != 0, Deletable: bits&8 != 0}
		s.Share = keyShare
		if bits&1 != 0 {
			s.Encrypt = []string{encrypt}
		}
		if bits&2 != 0 {
			s.Decrypt = []string{decrypt}
		}
		d, err := policy.Key(s)
		if err == nil {
			d.Statement = d.Statement[:len(d.Statement)-1]
		}
		m.add("key", named(bits, "encrypt", "decrypt", "listed", "deletable"), d, err)
	}
	for bits := range 2 {
		s := policy.SourceSpec{Roles: []string{assumed}}
		if bits != 0 {
			s.Cluster = cluster
		}
		d, err := policy.Source(s)
		m.add("source", named(bits, "login"), d, err)
		d, err = policy.Endpoint(policy.EndpointSpec{Partition: "aws", Region: region, Buckets: []string{endpoint}, Account: account, ECR: bits != 0})
		m.add("endpoint", named(bits, "ecr"), d, err)
	}
	m.addPin()
	m.addRecovery()
	m.addTableRole()
	m.add("revoke", nil, policy.DenyAll(), nil)
	m.add("revoke", []string{"before"}, policy.RevokeBefore(before), nil)
	if m.err != nil {
		return nil, m.err
	}
	m.all["domain"] = map[string]string{} // of each partition, for the names of its services
	for _, id := range awsregion.IDs() {
		p, _ := awsregion.PartitionByID(id)
		m.all["domain"][id] = p.Domain
	}
	text, err := marshal(m.all)
	if err != nil {
		return nil, fmt.Errorf("write the documents: %w", err)
	}
	if i := strings.Index(string(text), "mark"); i >= 0 {
		return nil, fmt.Errorf("a value was not marked: …%s…", text[max(0, i-40):min(len(text), i+40)])
	}
	return text, nil
}

func marshal(v any) ([]byte, error) {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(v)
	return []byte(b.String()), err
}
