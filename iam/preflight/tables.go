package preflight

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// readTables begins the name of the check that the role table can read some tables.
const readTables = "read the tables"

// RunTables is Run for the role table, which must read the given tables and nothing else. Run assumes all tables of the share.
func RunTables(ctx context.Context, o Options, tables []iam.TableScope) []Check {
	o.Role = iam.Table
	r := newRunner(o)
	r.tables = tables
	return r.run(ctx)
}

// checkReader checks the role table. Without permission to list, a GET of a missing object is denied too. So it asks for objects that
// exist in a share that is in use, and for lists.
func (r *runner) checkReader(ctx context.Context) {
	l := r.Layout
	for _, t := range r.tables {
		r.checkRead(ctx, t)
	}
	if !slices.ContainsFunc(r.tables, func(t iam.TableScope) bool { return t.Topic == "" }) {
		r.mustNot(ctx, "list the other tables of the share", r.list(l.TablesKey("")))
	}
	r.mustNot(ctx, "list the tables of other shares", r.list(l.Key("tables/")))
	r.mustNot(ctx, "get an object of the share's topics", r.get(l.Key("data/"+l.Share+"/.owner")))
	r.mustNot(ctx, listShare, r.list(l.Key("data/"+l.Share+"/")))
	r.mustNot(ctx, "get the canary, which is for agents", r.get(l.Key(policy.Canary)))
	file := l.TablesKey(r.tables[0].Below() + "preflight-" + rand.Text())
	r.mustNot(ctx, "put a file of a table, If-None-Match", r.put(file, true))
	r.mustNot(ctx, "delete a file of a table", r.delete(file))
}

func (r *runner) checkRead(ctx context.Context, t iam.TableScope) {
	name, prefix := readTables, r.Layout.TablesKey(t.Below())
	switch {
	case t.Prefix:
		name += " of " + t.Topic + "*"
	case t.Topic != "":
		name += " of " + t.Topic
	}
	b, atS3 := r.bucket.(*s3Bucket)
	if !atS3 { // those clouds check the permission first, and then report a missing object
		r.must(ctx, name, func(ctx context.Context) error {
			if _, err := r.bucket.Get(ctx, prefix+"preflight-"+rand.Text()); !errors.Is(err, objstore.ErrNotFound) {
				return err
			}
			return nil
		})
		return
	}
	r.must(ctx, name, func(ctx context.Context) error {
		page, err := b.S3.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: b.name(), Prefix: &prefix, MaxKeys: aws.Int32(1), ExpectedBucketOwner: b.account()})
		if err != nil {
			return err
		}
		if len(page.Contents) == 0 {
			return errors.New("the role can list them, but there is no file to read yet (isthmus table create makes a table)")
		}
		return r.get(aws.ToString(page.Contents[0].Key))(ctx)
	})
}

// writeTables is the name of the check that the role jobs can write tables.
const writeTables = "put, get, list and delete files of tables"

// checkWriter checks that the role jobs can write tables. Roles from before there were tables can't, and work for everything else. So that
// is no failure.
func (r *runner) checkWriter(ctx context.Context) {
	prefix := r.Layout.TablesKey("")
	file := prefix + "preflight-" + rand.Text() // not in the folder of a topic
	err := r.put(file, true)(ctx)
	if err == nil {
		err = errors.Join(r.get(file)(ctx), r.list(prefix)(ctx), r.delete(file)(ctx))
	}
	switch classify(err) {
	case allowed:
		r.add(writeTables, OK, "")
	case denied:
		r.add(writeTables, OK, "denied, which matters only for tables: before you create one, give the role the policy that "+r.Printer+" prints")
	default:
		r.add(writeTables, Inconclusive, err.Error())
	}
}

// readsTables reports whether a check shows that the role table can read.
func readsTables(c Check) bool { return strings.HasPrefix(c.Name, readTables) }
