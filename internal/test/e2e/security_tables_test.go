//go:build e2e && linux

package e2e

import (
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsiam "github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	ststypes "github.com/aws/aws-sdk-go-v2/service/sts/types"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

// Files of tables.
const (
	ownTables    = meshCluster + "/tables/" + ownShare + "/"
	grantedFile  = ownTables + "paid/1/data/known.parquet"
	longerFile   = ownTables + "paid-internal/1/data/known.parquet"
	endedFile    = ownTables + "refunds/1/data/known.parquet"
	deletedFile  = ownTables + "carts/1/data/known.parquet"
	foreignTable = meshCluster + "/tables/" + otherShare + "/paid/1/data/known.parquet"
)

// readersOfTables tests the role with which the query engines of analytics read tables. Ceph 16 has no tags of roles, so the embedded
// server decides. TestAnotherAccountReadsATable in package cluster has a real table, and a worker that ends the access.
func (w *twoAccounts) readersOfTables() {
	w.t.Helper()
	const role = ownShare + "/lake/table"
	l, deleted := layout(ownShare, "lake", false), []iam.TableScope{{Topic: "carts"}}
	tables := append([]iam.TableScope{{Topic: "paid", Until: time.Now().Add(24 * time.Hour)}, {Topic: "refunds", Until: time.Now().Add(-time.Minute)}}, deleted...)
	permission, err := policy.TablePermission(l, tables)
	w.check(err)
	trust, err := policy.TableTrust(policy.TableTrustSpec{TrustSpec: policy.TrustSpec{
		Principals: []string{"arn:aws:iam::" + analyticsAccount + ":root"}, ExternalID: meshCluster + "/lake", Group: "lake",
	}})
	w.check(err)
	arn := w.eval.Role(dataAccount, roleName(ownShare, "lake", "table"), trust, permission)
	w.roles[role] = arn
	w.eval.SetTags(arn, policy.TableTags(l, tables))
	for _, key := range []string{grantedFile, longerFile, endedFile, deletedFile, foreignTable} {
		w.eval.PutObject(meshBucket, key, []byte(secretContent))
	}
	for user, account := range map[string]string{"engine": analyticsAccount, "other engine": strangerAccount} { // their own accounts allow them everything
		id, secret := w.eval.User(account, "engine")
		w.keys[user] = security.Key{ID: id, Secret: secret}
		w.eval.SetPermission(w.eval.UserARN(account, "engine"), w.document(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["*"],"Resource":["*"]}]}`))
	}

	h := w.evalThief("table", "engine", role, w.net.B)
	h.works(h.actor, "get a file of its table", h.get(grantedFile))
	h.works(h.actor, "list its table", h.list(ownTables+"paid/"))
	h.denied("GET a segment of the share", h.get(ownKey))
	h.denied("GET a file of a table whose name begins with that of its own", h.get(longerFile))
	h.denied("LIST the tables of the share", h.list(ownTables))
	h.denied("GET a file of a table with the same name in another share", h.get(foreignTable))
	h.denied("GET the control plane's objects", h.get(metaKey))
	h.denied("PUT a file into its table", h.put(grantedFile+"-planted"))
	h.denied("DELETE a file of its table", h.remove(grantedFile))
	h.denied("GET a file after the grant's end", h.get(endedFile))
	h.denied("LIST a table after the grant's end", h.list(ownTables+"refunds/"))
	h.deniedSession("assume its role without an external id", role, func(in *sts.AssumeRoleInput) { in.ExternalId = nil })
	h.deniedSession("assume the role of the share's consumers", ownShare+"/analytics/fetch", nil)
	stranger := &thief{twoAccounts: w, actor: "an engine of another account", in: w.net.A, own: w.keys["other engine"], at: w.evalURL()}
	stranger.deniedSession("assume the table role, knowing the external id", role, nil)

	h.works(h.actor, "get a file before its grant is deleted", h.get(deletedFile))
	key := w.workerEndsTableAccess(l, arn, deleted)
	h = w.evalThief(h.actor, "engine", role, w.net.B)
	h.denied("GET a file after its grant was deleted", h.get(deletedFile))
	h.deniedSession("bring the removed tag along as a session tag", role, func(in *sts.AssumeRoleInput) {
		in.Tags = []ststypes.Tag{{Key: &key, Value: aws.String(policy.TableTags(l, deleted)[key])}}
	})
	w.eval.SetPermission(arn, permission, policy.DenyAll())
	h.denied("GET a file after a revoke, by a session from before", h.get(grantedFile))

	producer, fetcher := w.evalThief("produce", "prod", ownShare+"/prod/produce", w.net.A), w.evalThief("fetch", "analytics", ownShare+"/analytics/fetch", w.net.B)
	producer.denied("PUT a file into a table", producer.put(grantedFile+"-planted"))
	fetcher.denied("GET a file of a table", fetcher.get(grantedFile))
}

// workerEndsTableAccess removes the tag for some tables with the role jobs, which must not be able to do more. It returns the tag's key.
func (w *twoAccounts) workerEndsTableAccess(l policy.Layout, arn string, tables []iam.TableScope) string {
	w.t.Helper()
	keys, err := policy.UngrantedTags(l, policy.TableTags(l, tables), nil)
	w.check(err)
	jobs := w.evalThief("jobs", "jobs", ownShare+"/jobs/jobs", w.net.Services)
	jobs.works(jobs.actor, "put a new file into a table", jobs.put(grantedFile+"-new"))
	jobs.denied("overwrite a file of a table", jobs.putPlain(grantedFile))
	jobs.denied("GET a file of another share's table", jobs.get(foreignTable))
	session, err := jobs.session(ownShare+"/jobs/jobs", nil)
	w.check(err)
	api, name := awsiam.NewFromConfig(w.awsAt(jobs.at, jobs.in, static(session))), aws.String(roleName(ownShare, "lake", "table"))
	_, err = api.UntagRole(w.t.Context(), &awsiam.UntagRoleInput{RoleName: name, TagKeys: keys})
	jobs.works(jobs.actor, "remove a table role's tag for a deleted grant", err)
	_, err = api.TagRole(w.t.Context(), &awsiam.TagRoleInput{RoleName: name, Tags: []iamtypes.Tag{{Key: &keys[0], Value: aws.String("all")}}})
	jobs.denied("give a table role a tag", err)
	_, err = api.UntagRole(w.t.Context(), &awsiam.UntagRoleInput{RoleName: aws.String(roleName(ownShare, "analytics", "fetch")), TagKeys: keys})
	jobs.denied("remove a tag of another role", err)
	if _, there := w.eval.Tags(arn)[keys[0]]; there {
		w.t.Error("the role still has the tag")
	}
	return keys[0]
}
