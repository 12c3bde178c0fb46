package tfpolicy

import (
	"strings"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// topicDigest returns what the key of the tag for the marked topic ends with.
func topicDigest() string {
	for key, value := range policy.TableTags(policy.Layout{}, []iam.TableScope{{Topic: topic}}) {
		if strings.HasSuffix(value, topic) {
			return key[strings.LastIndex(key, ":")+1:]
		}
	}
	panic("a table has no tag")
}

// addTableRole adds the statements of the role table: those for one grant, for its key, and for each kind of principal.
func (m *maker) addTableRole() {
	d, err := policy.TablePermission(layout(false, false), []iam.TableScope{{Topic: topic}})
	m.addStatement("table", nil, d, err)
	d, err = policy.TablePermission(layout(false, false), []iam.TableScope{{Topic: topic, Until: before}})
	m.addStatement("table", []string{"until"}, d, err)
	if d, err = policy.TablePermission(layout(false, true), []iam.TableScope{{Topic: topic}}); err == nil {
		d.Statement = d.Statement[len(d.Statement)-1:]
	}
	m.addStatement("table", []string{"kms"}, d, err)
	for kind, s := range map[string]policy.TableTrustSpec{
		"accounts": {TrustSpec: policy.TrustSpec{Principals: []string{"arn:aws:iam::000000000003:root"}}},
		"readers":  {TrustSpec: policy.TrustSpec{Principals: []string{trusted}}},
		"catalog":  {Catalogs: []string{trusted}},
	} {
		s.ExternalID, s.Group = external, group
		d, err = policy.TableTrust(s)
		m.addStatement("table_trust", []string{kind}, d, err)
		s.OrgID = org
		d, err = policy.TableTrust(s)
		m.addStatement("table_trust", []string{kind, "org"}, d, err)
	}
}
