// Package glue copies the pointers of a group's tables to AWS Glue, for engines that can't use a REST catalog.
//
// Each namespace becomes the database CLUSTER_GROUP_NAMESPACE. The package promises:
//
//   - The control plane is the only truth. Glue is read only to find what differs, and whatever others change there is put right.
//   - A table or database goes when the table or the grant does, also if that happened while no catalog ran.
//   - It changes only what it has created, which has a parameter with the cluster and the group.
//   - Several catalogs may copy one group, and a pointer never goes back: each reads Glue before it asks the control plane, and replaces
//     only the version that it has read.
package glue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/glue"
	"github.com/aws/aws-sdk-go-v2/service/glue/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

const (
	// recheck is how often Glue is compared although no table has changed, and retry how soon after a failure.
	recheck, retry = 5 * time.Minute, 30 * time.Second
	timeout        = 5 * time.Minute // of one update; the next continues
	maxPages       = 100             // of a list, because the account may be somebody else's

	ownerKey   = "isthmus.owner" // CLUSTER/GROUP
	pointerKey = "metadata_location"
)

// ControlPlane knows the tables of a group.
type ControlPlane interface {
	GrantedTables(ctx context.Context, q client.TableQuery) (client.GrantedTables, error)
}

// Copier copies the tables of one group. It is not safe for concurrent use.
type Copier struct {
	target  Target
	control ControlPlane
	glue    api
	log     *slog.Logger

	cluster string
	copied  view // what the last update tried to copy
	due     time.Time
	err     error // of the last update
}

// view has the metadata locations of tables, by namespace and name.
type view map[string]map[string]string

func (v view) equal(other view) bool {
	return maps.EqualFunc(v, other, func(a, b map[string]string) bool { return maps.Equal(a, b) })
}

// New returns a copier. It sends no request. stsURL may be empty.
func New(t Target, sdk aws.Config, stsURL string, control ControlPlane, log *slog.Logger) (*Copier, error) {
	sdk.Region = cmp.Or(t.Region, sdk.Region)
	if sdk.Region == "" {
		return nil, fmt.Errorf("--glue %s: name the region of Glue, as in %[1]s@eu-west-1, or set AWS_REGION", t.Group)
	}
	c := &Copier{target: t, control: control, log: log.With("group", t.Group)}
	if t.Role != "" {
		own := sts.NewFromConfig(sdk, func(o *sts.Options) {
			if stsURL != "" {
				o.BaseEndpoint = &stsURL
			}
		})
		sdk.Credentials = aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
			return stscreds.NewAssumeRoleProvider(own, t.Role, func(o *stscreds.AssumeRoleOptions) {
				o.RoleSessionName, o.ExternalID = "isthmus-catalog", aws.String(c.owner())
			}).Retrieve(ctx)
		}), func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute })
	}
	c.glue = newAPI(sdk)
	return c, nil
}

func (c *Copier) owner() string { return c.cluster + "/" + c.target.Group }

// prefix is what the names of the group's databases begin with.
func (c *Copier) prefix() string {
	return table.SQLName(c.cluster) + "_" + table.SQLName(c.target.Group) + "_"
}

// Update makes Glue equal to the control plane. It calls Glue only if a table has changed, or if a check is due.
func (c *Copier) Update(ctx context.Context, now time.Time) error {
	if c.err != nil && now.Before(c.due) {
		return c.err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	want, err := c.granted(ctx)
	if err != nil || (now.Before(c.due) && want.equal(c.copied)) {
		return err
	}
	c.copied, c.due = want, now.Add(recheck)
	if c.err = c.copyAll(ctx); c.err != nil {
		c.due = now.Add(retry)
	}
	return c.err
}

func (c *Copier) granted(ctx context.Context) (view, error) {
	all, err := c.control.GrantedTables(ctx, client.TableQuery{Group: c.target.Group})
	if err != nil {
		return nil, err
	}
	if c.cluster == "" { // it never changes, and the SDK may read it in the background
		c.cluster = all.Cluster
	}
	v := view{}
	for _, namespace := range all.Namespaces {
		in, err := c.control.GrantedTables(ctx, client.TableQuery{Group: c.target.Group, Namespace: namespace})
		if err != nil {
			return nil, err
		}
		v[namespace] = map[string]string{}
		for i := range in.Tables {
			v[namespace][in.Tables[i].Name] = pointerOf(&in.Tables[i])
		}
	}
	return v, nil
}

func pointerOf(t *client.GrantedTable) string { return t.Location + "/" + t.Pointer }

// copyAll continues after a failure, so that one database holds up no other.
func (c *Copier) copyAll(ctx context.Context) error {
	ours, err := c.databases(ctx)
	if err != nil {
		return err
	}
	want, err := c.granted(ctx)
	if err != nil {
		return err
	}
	namespaces := slices.AppendSeq(slices.Collect(maps.Keys(ours)), maps.Keys(want))
	slices.Sort(namespaces)
	var first error
	for _, namespace := range slices.Compact(namespaces) {
		mine, exists := ours[namespace]
		switch err = nil; {
		case mine || !exists:
			err = c.copyNamespace(ctx, namespace, exists, want[namespace])
		case want[namespace] != nil:
			err = errors.New("it exists, but isthmus didn't create it for this group: delete it")
		}
		if err != nil && first == nil {
			first = fmt.Errorf("database %s: %w", c.prefix()+namespace, err)
		}
	}
	return first
}

// databases returns the namespaces whose databases exist, and whether they are the group's.
func (c *Copier) databases(ctx context.Context) (map[string]bool, error) {
	ours := map[string]bool{}
	pages := glue.NewGetDatabasesPaginator(c.glue, &glue.GetDatabasesInput{})
	for n := 0; pages.HasMorePages() && n < maxPages; n++ {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fmt.Errorf("list databases: %w", err)
		}
		for i := range page.DatabaseList {
			if namespace, ok := strings.CutPrefix(aws.ToString(page.DatabaseList[i].Name), c.prefix()); ok {
				ours[namespace] = page.DatabaseList[i].Parameters[ownerKey] == c.owner()
			}
		}
	}
	return ours, nil
}

// tables returns what a database has, by name.
func (c *Copier) tables(ctx context.Context, database *string) (map[string]*types.Table, error) {
	all := map[string]*types.Table{}
	pages := glue.NewGetTablesPaginator(c.glue, &glue.GetTablesInput{DatabaseName: database})
	for n := 0; pages.HasMorePages(); n++ {
		if n == maxPages {
			return nil, fmt.Errorf("it has more than %d tables: move those of others to another database", len(all))
		}
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fmt.Errorf("list tables: %w", err)
		}
		for i := range page.TableList {
			t := &page.TableList[i]
			all[aws.ToString(t.Name)] = &types.Table{VersionId: t.VersionId, Parameters: t.Parameters}
		}
	}
	return all, nil
}

func (c *Copier) copyNamespace(ctx context.Context, namespace string, exists bool, want map[string]string) (first error) {
	database := aws.String(c.prefix() + namespace)
	if !exists {
		_, err := c.glue.createDatabase(ctx, &glue.CreateDatabaseInput{DatabaseInput: &types.DatabaseInput{
			Name: database, Description: aws.String("Topics as tables. isthmus keeps this database up to date."), Parameters: map[string]string{ownerKey: c.owner()},
		}})
		if err != nil {
			return c.unlessRaced(err)
		}
	}
	have, err := c.tables(ctx, database)
	if err != nil {
		return c.unlessRaced(err)
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(have)), maps.Keys(want))
	slices.Sort(names)
	others := false // people may have added views
	for _, name := range slices.Compact(names) {
		old := have[name]
		switch err = nil; {
		case old != nil && old.Parameters[ownerKey] != c.owner():
			if others = true; want[name] != "" {
				err = errors.New("it exists, but isthmus didn't create it: delete it")
			}
		case old == nil || want[name] == "" || old.Parameters[pointerKey] != want[name]:
			err = c.unlessRaced(c.copyTable(ctx, database, namespace, name, old))
		}
		if err != nil && first == nil {
			first = fmt.Errorf("table %s: %w", name, err)
		}
	}
	if want != nil || others || first != nil {
		return first
	}
	_, err = c.glue.deleteDatabase(ctx, &glue.DeleteDatabaseInput{Name: database})
	return c.unlessRaced(err)
}

// copyTable creates, replaces or deletes a table, as the control plane has it at this moment. old may be nil.
func (c *Copier) copyTable(ctx context.Context, database *string, namespace, name string, old *types.Table) error {
	now, err := c.control.GrantedTables(ctx, client.TableQuery{Group: c.target.Group, Namespace: namespace, Table: name})
	switch {
	case err != nil || (old == nil && len(now.Tables) == 0):
	case len(now.Tables) == 0:
		c.log.Info("removing a table from Glue", "database", *database, "table", name)
		_, err = c.glue.deleteTable(ctx, &glue.DeleteTableInput{DatabaseName: database, Name: &name})
	case old == nil:
		c.log.Info("adding a table to Glue", "database", *database, "table", name)
		_, err = c.glue.createTable(ctx, &glue.CreateTableInput{DatabaseName: database, TableInput: c.describe(&now.Tables[0])})
	default: // without SkipArchive, Glue would keep a version for each commit until its quota is full
		_, err = c.glue.updateTable(ctx, &glue.UpdateTableInput{DatabaseName: database, TableInput: c.describe(&now.Tables[0]), VersionId: old.VersionId, SkipArchive: aws.Bool(true)})
	}
	return err
}

// unlessRaced returns nil if an error means that somebody else was first. The next update then compares again.
func (c *Copier) unlessRaced(err error) error {
	if errors.As(err, new(*types.AlreadyExistsException)) || errors.As(err, new(*types.ConcurrentModificationException)) || errors.As(err, new(*types.EntityNotFoundException)) {
		c.due = time.Time{}
		return nil
	}
	return err
}

// hiveTypes translates the types that Glue knows by other names. Engines take the true types from the metadata file.
var hiveTypes = map[string]string{"long": "bigint", "timestamptz": "timestamp", "list": "array"}

// typeWord matches a word of a type. The name of a struct's member includes its colon, and so is never translated.
var typeWord = regexp.MustCompile(`\w+:?| `)

func hiveType(text string) *string {
	return new(typeWord.ReplaceAllStringFunc(text, func(word string) string { return cmp.Or(hiveTypes[word], strings.TrimSpace(word)) }))
}

func (c *Copier) describe(t *client.GrantedTable) *types.TableInput {
	var columns []types.Column
	for _, column := range iceberg.RecordColumns() {
		columns = append(columns, types.Column{Name: aws.String(column.Name), Type: hiveType(column.TypeText())})
	}
	for _, column := range t.Columns {
		columns = append(columns, types.Column{Name: aws.String(column.Name), Type: hiveType(column.Type)})
	}
	return &types.TableInput{
		Name: &t.Name, Description: aws.String("The records of topic " + t.Topic), TableType: aws.String("EXTERNAL_TABLE"),
		Parameters:        map[string]string{"table_type": "ICEBERG", pointerKey: pointerOf(t), ownerKey: c.owner()},
		StorageDescriptor: &types.StorageDescriptor{Location: &t.Location, Columns: columns},
	}
}
