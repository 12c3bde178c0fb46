package clusterfile

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
)

// User is an entry of users.
type User struct {
	Place
	Name   string   `yaml:"name,required" doc:"The name with which clients log in."`
	Groups []string `yaml:"groups,required" doc:"The groups at whose agents the user may log in."`
}

func (u *User) tidy() error {
	u.Name = cli.TypedUser(u.Name)
	sortNames(&u.Groups)
	return nil
}

// UserIssuer is an entry of user_issuers.
type UserIssuer struct {
	Place
	Name        string              `yaml:"name,required" doc:"The issuer's name. The names of its users begin with it and a colon."`
	Groups      []string            `yaml:"groups,required" doc:"The groups at whose agents its users may log in."`
	URL         string              `yaml:"url,required" doc:"The issuer, exactly as in the claim iss of its tokens."`
	KeysURL     string              `yaml:"keys_url" doc:"The URL of its keys. Default: from its OpenID configuration."`
	Audience    string              `yaml:"audience" doc:"The audience that tokens must have. Default: isthmus:CLUSTER:GROUP."`
	NameClaim   string              `yaml:"name_claim" doc:"The claim with the user's name. Default: sub."`
	Claims      map[string][]string `yaml:"claims" empty:"opens" doc:"Claims that tokens must have, each with its allowed values. * stands for any text."`
	SharedNames bool                `yaml:"shared_names" doc:"Name users by the claim alone. A token can then be any user of the group."`
}

func (i *UserIssuer) tidy() error {
	sortNames(&i.Groups)
	return nil
}

// Issuer converts the entry for the control plane's client.
func (i UserIssuer) Issuer() client.TokenIssuer {
	x := client.TokenIssuer{Name: i.Name, Groups: i.Groups, URL: i.URL, KeysURL: i.KeysURL, Audience: i.Audience, NameClaim: i.NameClaim, SharedNames: i.SharedNames}
	for _, claim := range slices.Sorted(maps.Keys(i.Claims)) {
		x.Conditions = append(x.Conditions, client.ClaimCondition{Claim: claim, Values: i.Claims[claim]})
	}
	return x
}

// UserIssuerOf returns the entry of an issuer.
func UserIssuerOf(x client.TokenIssuer) UserIssuer {
	i := UserIssuer{Place{}, x.Name, x.Groups, x.URL, x.KeysURL, x.Audience, x.NameClaim, map[string][]string{}, x.SharedNames}
	for _, c := range x.Conditions {
		i.Claims[c.Claim] = c.Values
	}
	return i
}

// UserRule is an entry of user_rules.
type UserRule struct {
	Place
	CertificateRule
}

// CertificateRule converts to client.CertificateRule.
type CertificateRule struct {
	Name        string   `yaml:"name,required" doc:"The rule's name. Rules are tried in the order of their names."`
	Groups      []string `yaml:"groups,required" doc:"The groups at whose agents its users may log in."`
	Authorities string   `yaml:"authorities,required" doc:"The certificates of the authorities, in PEM."`
	Pattern     string   `yaml:"pattern" doc:"A regular expression that the whole subject must match. Default: any."`
	User        string   `yaml:"user" doc:"The user's name, with $1 to $9 for the pattern's parts in parentheses. Default: the whole subject."`
	URI         bool     `yaml:"match_uri" doc:"Match the URIs among the alternative names instead of the subject."`
	Case        string   `yaml:"case" enum:"lower upper" doc:"Put the name in this letter case."`
	SharedNames bool     `yaml:"shared_names" doc:"Allow names that belong to other users. A certificate then gets their ACLs."`
}

func (r *UserRule) tidy() error {
	if sortNames(&r.Groups); strings.Contains(r.Authorities, "PRIVATE KEY") {
		return r.Faultf("authorities", "it has a private key: give only certificates")
	}
	return nil
}

// ClientQuota is an entry of quotas.
type ClientQuota struct {
	Place
	Group             string `yaml:"group,required" doc:"The group at whose agents the quota applies."`
	User              string `yaml:"user" doc:"A user. '*' is each user without a quota of its own."`
	ClientID          string `yaml:"client_id" doc:"A client id. '*' is each id without a quota of its own."`
	Literal           bool   `yaml:"literal" doc:"'*' is a name like any other."`
	BytesIn           size   `yaml:"bytes_in" doc:"Bytes per second from producers, such as 10MiB."`
	BytesOut          size   `yaml:"bytes_out" doc:"Bytes per second to consumers."`
	RequestPercentage rate   `yaml:"request_percentage" doc:"1 is 100 requests per second."`
	Mutations         rate   `yaml:"mutations" doc:"Partitions created, and topics grown or deleted, per second."`
}

const eachName = "*"

func (q *ClientQuota) tidy() error {
	changes := quota.Rules{q.Rule()}.Changes()
	switch {
	case q.User == "" && q.ClientID == "":
		return q.Faultf("user", "give user, client_id or both; the quota of a whole group is a field of that group")
	case len(changes) == 0:
		return q.Faultf("", "give bytes_in, bytes_out, request_percentage or mutations")
	}
	for _, c := range changes {
		if err := c.Check(); err != nil {
			return q.Fault("", err)
		}
	}
	at := q.Place
	*q = ClientQuotaOf(q.Group, q.Rule())
	q.Place = at
	return nil
}

// Rule converts the entry for the control plane's client.
func (q ClientQuota) Rule() quota.Rule {
	name := func(text string) quota.Name {
		if text == eachName && !q.Literal {
			return quota.Name{Default: true}
		}
		return quota.Name{Text: text}
	}
	return quota.Rule{
		Entity: quota.Entity{User: name(strings.TrimPrefix(Principal(q.User), acl.UserPrefix)), Client: name(q.ClientID)},
		Rates:  [quota.Keys]float64{float64(q.BytesIn), float64(q.BytesOut), float64(q.RequestPercentage), float64(q.Mutations)},
	}
}

// ClientQuotaOf returns the entry of a quota.
func ClientQuotaOf(group string, r quota.Rule) ClientQuota {
	name := func(n quota.Name) string {
		if n.Default {
			return eachName
		}
		return n.Text
	}
	sizeOf := func(k quota.Key) size {
		if r.Rates[k] >= math.MaxInt64 { // as Kafka's tools write "no limit"
			return math.MaxInt64
		}
		return size(r.Rates[k])
	}
	return ClientQuota{
		Group: group, User: UserOf(acl.UserPrefix + name(r.User)), ClientID: name(r.Client), Literal: r.User.Text == eachName || r.Client.Text == eachName,
		BytesIn: sizeOf(quota.ProducerBytes), BytesOut: sizeOf(quota.ConsumerBytes),
		RequestPercentage: rate(r.Rates[quota.RequestPercentage]), Mutations: rate(r.Rates[quota.Mutations]),
	}
}
