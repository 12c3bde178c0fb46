package sharing

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/doctor"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
)

// readsTables reports whether the invitation is only to tables, for which the account needs no agents.
func (j *joining) readsTables() bool { return j.offer.Invitation.Grant.Access == grants.Table }

// finishTables saves a context, checks the table role, and says what engines need.
func (j *joining) finishTables(ctx context.Context, accepted client.Accepted) error {
	ca, err := writeAuthority(j.file, j.line)
	if err != nil {
		return err
	}
	previous, err := j.saveContext(loginOptions(j.person, ca))
	if err != nil {
		return err
	}
	if err := j.checkTables(ctx, accepted.Bucket); err != nil {
		return err
	}
	if err := j.checkRefusal(); err != nil {
		return err
	}
	j.sayJoined("your query engines need no agents")
	j.sayTableRole(accepted.Bucket.Role())
	j.saySetting("Iceberg catalog", "ask "+j.inviter()+" for a login")
	j.say("\n")
	j.sayContext(previous)
	j.say("Try: isthmus table list\n")
	return nil
}

// sayTableRole names the role with which query engines read, if there is one.
func (j *joining) sayTableRole(role client.ShareRole) {
	if role.ARN == "" {
		return
	}
	j.report.Role, j.report.ExternalID = role.ARN, role.ExternalID
	j.saySetting(map[bool]string{true: "role", false: "role for tables"}[j.readsTables()], role.ARN)
	if strings.HasPrefix(role.ARN, "arn:") && j.offer.Invitation.Account.Cloud == client.CloudAWS {
		j.saySetting("external id", role.ExternalID)
	}
}

// checkTables runs doctor with the identity that has joined, and reports the result as a member. It sets the report's Stage and Bucket.
func (j *joining) checkTables(ctx context.Context, facts client.BucketRoleFacts) error {
	ctx, cancel := context.WithTimeout(ctx, doctor.Timeout+3*j.settle)
	defer cancel()
	r := &j.report
	switch {
	case r.Stage == client.StageNeedsRole:
		r.Bucket = "not ready: its owner has yet to create a role for " + facts.Group
		return nil
	case facts.Role().ARN == "":
		r.Bucket = "has no role for " + facts.Group + ": engines use it with their own credentials"
		return nil
	}
	checks, err := j.doctor(ctx, facts, nil)
	if err != nil {
		return fmt.Errorf("check the bucket: %w", err)
	}
	if r.Stage, r.Bucket = judgeBucket(checks, facts, r.Identity); r.Stage == client.StageUnchecked {
		return nil
	}
	j.admitted = r.Stage == client.StageReady
	member, err := j.dialAs(j.person, "", "", []string{})
	if err != nil {
		return err
	}
	err = member.ReportProof(ctx, client.Proof{Group: facts.Group, Share: facts.Share.Name, Role: facts.Access, OK: r.Stage == client.StageReady, Detail: r.Bucket})
	if err = errors.Join(err, member.Close()); err != nil {
		return fmt.Errorf("log in as a member of %s, and report that the bucket %s: %w", facts.Group, r.Bucket, err)
	}
	return nil
}
