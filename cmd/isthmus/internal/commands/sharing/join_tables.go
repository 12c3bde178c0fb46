package sharing

import (
	"context"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/shell"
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
	if err := j.checkBucket(ctx, accepted); err != nil {
		return err
	}
	if err := j.checkRefusal(); err != nil {
		return err
	}
	j.sayJoined("your query engines need no agents")
	j.sayTableRole(accepted.Bucket.Role())
	j.say("\n")
	j.sayHowToQuery()
	j.sayContext(previous)
	j.say("Try: isthmus table list\n")
	return nil
}

// sayHowToQuery names the steps to SQL. Only an admin can create the login that an engine needs at the catalog.
func (j *joining) sayHowToQuery() {
	group := j.report.Grant.Group
	login := "isthmus table login " + shell.Quote(group) + " --engine duckdb --out lake.sql"
	j.say("To query, you need a login at the Iceberg catalog. Ask %s for the file from:\n", j.inviter())
	j.say("  %s\n", play.ForOwner(login))
	j.say("Then: duckdb -init lake.sql -c 'SHOW ALL TABLES'\n\n")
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
