package revocation

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	awsiam "github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/iamapi"
	"github.com/isthmusdata/isthmus/iam/policy"
)

func TestTableRolesOutsideAWSAreRevokedByHand(t *testing.T) {
	t.Parallel()
	const atAWS, atGoogle = "arn:aws:iam::111111111111:role/lake", "lake@acme.iam.gserviceaccount.com"
	var w client.AccessConfig
	for name, role := range map[string]string{"a": atAWS, "b": atGoogle} {
		w.Shares = append(w.Shares, client.Share{Name: name, Roles: []client.ShareRole{{Group: "lake", Role: grants.Table, ARN: role}}})
	}
	r, err := Plan(w, "lake", grants.Table)
	if err != nil || strings.Join(r.Roles, " ") != atAWS || len(r.Manual) != 1 || !strings.Contains(r.Manual[0], atGoogle) {
		t.Errorf("%+v, %v", r, err)
	}
}

// revoked is an IAM and a control plane that remember, and fail where they are told to.
type revoked struct {
	denied  map[string]string
	group   string
	role    string
	iamDown error
	refusal error
}

func (r *revoked) iam() *iamapi.Client {
	return &iamapi.Client{PutRolePolicy: r.PutRolePolicy}
}

func (r *revoked) PutRolePolicy(_ context.Context, in *awsiam.PutRolePolicyInput, _ ...func(*awsiam.Options)) (*awsiam.PutRolePolicyOutput, error) {
	if r.iamDown != nil {
		return nil, r.iamDown
	}
	r.denied[*in.RoleName+"/"+*in.PolicyName] = *in.PolicyDocument
	return &awsiam.PutRolePolicyOutput{}, nil
}

func (r *revoked) RevokeGroup(_ context.Context, name string) error { r.group = name; return r.refusal }

func (r *revoked) RevokeRole(_ context.Context, group, role string) error {
	r.group, r.role = group, role
	return r.refusal
}

func revoke(ctx context.Context, c revoker, api *iamapi.Client, r Revocation) error {
	return errors.Join(r.AtPlane(ctx, c), denyRoles(ctx, api, r))
}

func revocableAccess() client.AccessConfig {
	const arn = "arn:aws:iam::111111111111:role/teams/"
	return client.AccessConfig{
		Shares: []client.Share{{Name: "s", Roles: []client.ShareRole{
			{Group: "ana", Role: "fetch", ARN: arn + "ana-fetch"}, {Group: "ana", Role: "jobs", ARN: arn + "ana-jobs"}, {Group: "prod", Role: "produce", ARN: arn + "prod"},
		}}},
		Grants:   []client.AccessGrant{{Name: "g", Group: "ana", Share: "s", Access: "fetch", Topic: "x", Prefix: true}, {Name: "p", Group: "prod", Share: "s", Access: "produce"}},
		Bindings: []client.Binding{{Name: "b", Group: "ana", Roles: []string{"fetch"}, Shares: []string{"s"}, IDPrefixes: []string{"ana-"}, MaxAgents: 3, Match: client.Match{Method: "mtls", URI: "spiffe://x/y"}}},
	}
}

// TestRevokeDoesBothHalves: the control plane's and the bucket's, each although the other one fails.
func TestRevokeDoesBothHalves(t *testing.T) {
	t.Parallel()
	w := revocableAccess()
	r, err := Plan(w, "ana", "")
	if err != nil || len(r.Roles) != 2 || !reflect.DeepEqual(r.Bindings, []string{"b"}) || !reflect.DeepEqual(r.Grants, []string{"g"}) {
		t.Fatalf("%+v, %v", r, err)
	}
	fake := &revoked{denied: map[string]string{}}
	if err := revoke(context.Background(), fake, fake.iam(), r); err != nil || fake.group != "ana" || fake.role != "" || fake.denied["ana-fetch/IsthmusRevoked"] != policy.DenyAll().JSON() || len(fake.denied) != 2 {
		t.Errorf("%+v, %v", fake, err)
	}
	fake.refusal = errors.New("away")
	if err := revoke(context.Background(), fake, fake.iam(), r); !errors.Is(err, fake.refusal) || len(fake.denied) != 2 {
		t.Errorf("control plane away: %+v, %v", fake, err)
	}
	fake = &revoked{iamDown: errors.New("no")}
	if err := revoke(context.Background(), fake, fake.iam(), r); !errors.Is(err, fake.iamDown) || fake.group != "ana" {
		t.Errorf("IAM away: %+v, %v", fake, err)
	}
	one, err := Plan(w, "ana", "jobs")
	if err != nil || len(one.Roles) != 1 || len(one.Bindings)+len(one.Grants) != 0 {
		t.Errorf("%+v, %v", one, err)
	}
	w.Grants = append(w.Grants, client.AccessGrant{Name: "j", Group: "ana", Share: "s", Access: "jobs"})
	w.Bindings = append(w.Bindings, client.Binding{Name: "k", Group: "ana", Roles: []string{"jobs"}})
	if one, err = Plan(w, "ana", "jobs"); err != nil || !reflect.DeepEqual(one.Grants, []string{"j"}) || !reflect.DeepEqual(one.Bindings, []string{"k"}) {
		t.Errorf("%+v, %v", one, err)
	}
	w.Shares[0].Roles[2].ARN = w.Shares[0].Roles[0].ARN
	r, err = Plan(w, "ana", "")
	if err == nil || !strings.Contains(err.Error(), "prod/produce") || slices.Contains(r.Roles, w.Shares[0].Roles[0].ARN) || len(r.Bindings) != 2 {
		t.Errorf("production must keep its role, and the rest must be revoked: %+v, %v", r, err)
	}
}

// TestAGroupWithoutGrantsIsRevokedToo: its logins for tables would work again with its next grant.
func TestAGroupWithoutGrantsIsRevokedToo(t *testing.T) {
	c := &revoked{refusal: &client.Refused{Code: 91, Reason: "it has nothing"}}
	if err := revoke(t.Context(), c, nil, Revocation{Group: "lake"}); err != nil || c.group != "lake" {
		t.Errorf("revoked %q: %v", c.group, err)
	}
	if err := revoke(t.Context(), c, nil, Revocation{Group: "lake", Role: "fetch"}); err != nil || c.role != "fetch" { // or Terraform's next grant would count
		t.Errorf("revoked the role %q: %v", c.role, err)
	}
}

func TestI6RevokeFindsRolesThatNoShareNames(t *testing.T) {
	t.Parallel()
	const arn = "arn:aws:iam::111111111111:role/"
	w := client.AccessConfig{Shares: []client.Share{
		{Name: "s", Bucket: "s3://bucket", Roles: []client.ShareRole{{Group: "other", Role: "table", ARN: arn + "isthmus-main-s-ana-table"}}},
		{Name: "local", Bucket: "s3://bucket?endpoint=http://127.0.0.1:1"},
		{Name: "folder", Bucket: "file:///b"},
	}}
	descriptions := map[string]string{
		"isthmus-main-s-ana-fetch":   "isthmus: cluster main, share s, group ana, fetch",
		"isthmus-main-s-ana-produce": "isthmus: produce of group ana on share s of cluster main",
		"isthmus-main-s-ana-jobs":    "isthmus: cluster main-s, share x, group y, jobs",
	}
	fake := &revoked{denied: map[string]string{}}
	api := fake.iam()
	var lookup error
	api.GetRole = func(_ context.Context, in *awsiam.GetRoleInput, _ ...func(*awsiam.Options)) (*awsiam.GetRoleOutput, error) {
		return &awsiam.GetRoleOutput{Role: &types.Role{Arn: new(arn + *in.RoleName), Description: new(descriptions[*in.RoleName])}}, lookup
	}
	try := func() (r Revocation, notes string, err error) {
		var said strings.Builder
		r = Revocation{Group: "ana", Name: cloudsetup.RevokedPolicy, Deny: policy.DenyAll()}
		err = r.alsoUnnamed(&cli.Operator{Life: t.Context(), Err: &said}, api, UnnamedRoles(w, "main", r))
		return r, said.String(), err
	}
	if r, _, err := try(); err != nil || len(fake.denied) != 2 || !slices.Equal(r.Roles, []string{arn + "isthmus-main-s-ana-produce", arn + "isthmus-main-s-ana-fetch"}) {
		t.Errorf("%+v, %v", r, err)
	}
	fake.iamDown = errors.New("no")
	if _, _, err := try(); !errors.Is(err, fake.iamDown) {
		t.Errorf("a role that was found stays open: %v", err)
	}
	lookup = &types.NoSuchEntityException{}
	if r, notes, err := try(); err != nil || len(r.Roles)+len(r.Unchecked)+len(notes) > 0 {
		t.Errorf("no such roles: %+v, %s, %v", r, notes, err)
	}
	lookup = errors.New("denied")
	if r, notes, err := try(); err != nil || len(r.Unchecked) != 3 || !strings.Contains(notes, "iam:GetRole") {
		t.Errorf("without the right to look: %+v, %s, %v", r, notes, err)
	}
}

func TestABrokenAWSProfileLeavesTheGroupNoGrants(t *testing.T) {
	t.Setenv("AWS_CONFIG_FILE", t.TempDir()+"/none")
	t.Setenv("AWS_PROFILE", "misspelt")
	var plane revoked
	r := Revocation{Group: "ana"}
	if err := r.Apply(t.Context(), &cli.Operator{Life: t.Context()}, &plane, nil, ""); err == nil || plane.group != "ana" {
		t.Errorf("revoked %q: %v", plane.group, err)
	}
}
