package client

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam"
)

// TableRole is a role at AWS with which a group's engines read tables.
type TableRole struct {
	Group, ARN string
	Tables     []iam.TableScope // that its valid grants cover, without their ends
}

// TableRoles returns the table roles of all shares that this worker works on, by share. checks has the shares whose roles it has compared
// with their grants, each with a fault or "". A control plane of an older version has no such roles.
func (c *Client) TableRoles(ctx context.Context, checks map[string]string) (map[string][]TableRole, error) {
	var reports []*controlpb.TableRolesCheck
	for share, fault := range checks {
		reports = append(reports, &controlpb.TableRolesCheck{Share: share, Fault: toUTF8(fault)})
	}
	var got *controlpb.TableRolesResponse
	err := c.do(ctx, "TableRoles", always, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		ask := &controlpb.TableRolesRequest{Session: c.Session(), Checks: reports}
		if got, err = controlpb.NewTableRolesServiceClient(n.conn).TableRoles(ctx, ask, grpc.Trailer(trailer)); status.Code(err) == codes.Unimplemented {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("ask for the roles that read tables: %w", err)
	}
	shares := map[string][]TableRole{}
	for _, of := range got.GetShares() {
		roles := []TableRole{}
		for _, r := range of.GetRoles() {
			roles = append(roles, TableRole{Group: r.GetGroup(), ARN: r.GetRoleArn(), Tables: tableScopesOf(r.GetGrants())})
		}
		shares[of.GetShare()] = roles
	}
	return shares, nil
}

func tableScopesOf(grants []*controlpb.Grant) (scopes []iam.TableScope) {
	for _, g := range grants {
		scopes = append(scopes, iam.TableScope{Topic: g.GetTopic(), Prefix: g.GetPrefix(), Until: timeOrZero(g.GetUntil())})
	}
	return scopes
}
