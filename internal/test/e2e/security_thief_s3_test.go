//go:build e2e && linux

package e2e

import (
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

// thief sends requests to the bucket with all credentials that somebody really has.
type thief struct {
	*twoAccounts
	actor  string
	in     security.VPC
	own    security.Key // for its own account
	name   string       // of the bucket, as this account must write it
	at     string       // address of S3 and STS
	layer  security.Layer
	bucket *s3.Client
}

// fromOutside is Ceph's name of a bucket for other accounts. In other stores, bucket names are global.
const fromOutside = dataAccount + ":" + meshBucket

// attempt records something forbidden, which the layer must deny.
func (w *twoAccounts) attempt(actor, what string, layer security.Layer, evidence string, denied bool) {
	w.t.Helper()
	w.table.Add(security.Row{Actor: actor, Attempt: what, Layer: layer, Held: denied, Evidence: evidence})
	if !denied {
		w.t.Errorf("%s: %s: not denied by %s: %s", actor, what, layer, evidence)
	}
}

// works records something that the same credentials may do. It shows that the other requests were denied for the right
// reason.
func (w *twoAccounts) works(actor, what string, err error) {
	w.t.Helper()
	evidence := "done"
	if err != nil {
		evidence = err.Error()
		w.t.Errorf("%s: %s: %v", actor, what, err)
	}
	w.table.Add(security.Row{Actor: actor, Attempt: what, Layer: security.Nobody, Held: err == nil, Evidence: evidence})
}

func (h *thief) get(key string) error {
	out, err := h.bucket.GetObject(h.t.Context(), &s3.GetObjectInput{Bucket: aws.String(h.name), Key: aws.String(key)})
	if err == nil {
		out.Body.Close()
	}
	return err
}

func (h *thief) head(key string) error {
	_, err := h.bucket.HeadObject(h.t.Context(), &s3.HeadObjectInput{Bucket: aws.String(h.name), Key: aws.String(key)})
	return err
}

func (h *thief) put(key string) error {
	_, err := h.bucket.PutObject(h.t.Context(), &s3.PutObjectInput{Bucket: aws.String(h.name), Key: aws.String(key), Body: strings.NewReader("planted"), IfNoneMatch: aws.String("*")})
	return err
}

func (h *thief) list(prefix string) error {
	_, err := h.bucket.ListObjectsV2(h.t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String(h.name), Prefix: aws.String(prefix)})
	return err
}

func (h *thief) remove(key string) error {
	_, err := h.bucket.DeleteObject(h.t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(h.name), Key: aws.String(key)})
	return err
}

// removeMany deletes an object with DeleteObjects, whose response has a result for each object.
func (h *thief) removeMany(key string) error {
	out, err := h.bucket.DeleteObjects(h.t.Context(), &s3.DeleteObjectsInput{Bucket: aws.String(h.name), Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: aws.String(key)}}}})
	if err == nil && len(out.Errors) == 1 {
		code := aws.ToString(out.Errors[0].Code)
		return security.InList(code)
	}
	return err
}

func (h *thief) copyTo(from, to string) error {
	_, err := h.bucket.CopyObject(h.t.Context(), &s3.CopyObjectInput{Bucket: aws.String(h.name), Key: aws.String(to), CopySource: aws.String(h.name + "/" + from)})
	return err
}

func (h *thief) parts(key string) error {
	_, err := h.bucket.CreateMultipartUpload(h.t.Context(), &s3.CreateMultipartUploadInput{Bucket: aws.String(h.name), Key: aws.String(key)})
	return err
}

func (h *thief) openToAll() error {
	document := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::` + meshBucket + `/*"]}]}`
	_, err := h.bucket.PutBucketPolicy(h.t.Context(), &s3.PutBucketPolicyInput{Bucket: aws.String(h.name), Policy: aws.String(document)})
	return err
}

// denied records a request to the bucket that must be denied.
func (h *thief) denied(what string, err error) {
	h.t.Helper()
	evidence, denied := security.DeniedByBucket(err)
	h.attempt(h.actor, what, h.layer, evidence, denied)
}

// deniedRole records an attempt to assume a role that must be denied.
func (h *thief) deniedRole(what, role string) {
	h.t.Helper()
	_, err := h.assumeAt(h.t.Context(), h.at, h.in, h.own, &sts.AssumeRoleInput{RoleArn: aws.String(h.roles[role]), RoleSessionName: aws.String("thief-1")})
	evidence, denied := security.DeniedBySTS(err)
	h.attempt(h.actor, what, h.layer, evidence, denied)
}

// secretContent is the content of the objects that thieves want.
const secretContent = "worth stealing"

// Keys of existing objects, so that requests are denied because of access control, and not because the object is missing.
const (
	ownKey       = meshCluster + "/data/" + ownShare + "/prod/known"
	neighbourKey = meshCluster + "/data/" + ownShare + "/analytics/known"
	otherKey     = meshCluster + "/data/" + otherShare + "/finance/known"
	metaKey      = meshCluster + "/meta/known"
	foreignKey   = "othercluster/data/" + ownShare + "/prod/known"
	outsideKey   = "_outside/canary"
	canaryKey    = meshCluster + "/_isthmus/canary"
)

// thievesAtTheBucket tests the bucket against everybody who has some access.
func (w *twoAccounts) thievesAtTheBucket() {
	w.t.Helper()
	w.producerAtTheBucket()
	w.fetcherAtTheBucket()
	w.strangerAtTheBucket()
}

func (w *twoAccounts) thiefWith(actor, group, role string, in security.VPC) *thief {
	w.t.Helper()
	h := &thief{twoAccounts: w, actor: actor, in: in, own: w.keys[group], name: meshBucket, at: w.gateway(), layer: security.S3}
	h.bucket = w.bucketAt(h.at, in, static(w.mustAssume(in, h.own, w.roles[role], group+"-thief")))
	return h
}

func (w *twoAccounts) producerAtTheBucket() {
	w.t.Helper()
	h := w.thiefWith("produce", "prod", ownShare+"/prod/produce", w.net.A)
	fresh := meshCluster + "/data/" + ownShare + "/prod/thief"
	h.works(h.actor, "put a new object under its own group's prefix", h.put(fresh))
	h.denied("GET the object that it has just put", h.get(fresh))
	h.denied("GET a segment of its own share", h.get(ownKey))
	h.denied("HEAD a segment of its own share", h.head(ownKey))
	h.denied("LIST its own group's prefix", h.list(meshCluster+"/data/"+ownShare+"/prod/"))
	h.denied("LIST the bucket", h.list(""))
	h.denied("DELETE a segment of its own", h.remove(ownKey))
	h.denied("DELETE a segment of its own within a list", h.removeMany(ownKey))
	h.denied("COPY a segment to where it may write", h.copyTo(ownKey, fresh+"-copy"))
	h.denied("PUT under another group's prefix", h.put(neighbourKey+"-planted"))
	h.denied("PUT into another share", h.put(otherKey+"-planted"))
	h.denied("PUT into another cluster", h.put(foreignKey+"-planted"))
	h.denied("PUT among the control plane's objects", h.put(metaKey+"-planted"))
	h.denied("PUT outside of everything", h.put(outsideKey+"-planted"))
	h.denied("open the bucket to all by a bucket policy", h.openToAll())
	h.deniedRole("assume the role of analytics", ownShare+"/analytics/fetch")
	h.deniedRole("assume the role of jobs", ownShare+"/jobs/jobs")
	h.deniedRole("assume another share's produce role", otherShare+"/finance/produce")
}

func (w *twoAccounts) fetcherAtTheBucket() {
	w.t.Helper()
	h := w.thiefWith("fetch", "analytics", ownShare+"/analytics/fetch", w.net.B)
	h.works(h.actor, "get a segment of its share", h.get(ownKey))
	h.works(h.actor, "get the canary of its cluster", h.get(canaryKey))
	h.denied("PUT into its share", h.put(neighbourKey+"-planted"))
	h.denied("PUT parts of an object into its share", h.parts(neighbourKey+"-planted"))
	h.denied("DELETE a segment of its share", h.remove(ownKey))
	h.denied("LIST its share", h.list(meshCluster+"/data/"+ownShare+"/"))
	h.denied("LIST the bucket", h.list(""))
	h.denied("GET an object of another share whose key it knows", h.get(otherKey))
	h.denied("HEAD an object of another share whose key it knows", h.head(otherKey))
	h.denied("GET an object of another cluster", h.get(foreignKey))
	h.denied("GET the control plane's objects", h.get(metaKey))
	h.denied("GET what lies outside of everything", h.get(outsideKey))
	h.deniedRole("assume the role of production", ownShare+"/prod/produce")
	h.deniedRole("assume the role of jobs", ownShare+"/jobs/jobs")
}

func (w *twoAccounts) strangerAtTheBucket() {
	w.t.Helper()
	jobs := w.thiefWith("jobs", "jobs", ownShare+"/jobs/jobs", w.net.Services)
	jobs.works(jobs.actor, "list its share", jobs.list(meshCluster+"/data/"+ownShare+"/"))
	jobs.works(jobs.actor, "delete an object of its share", jobs.remove(meshCluster+"/data/"+ownShare+"/prod/thief"))
	jobs.denied("GET an object of another share", jobs.get(otherKey))
	jobs.denied("LIST the bucket", jobs.list(""))

	h := &thief{twoAccounts: w, actor: "stranger", in: w.net.A, own: w.keys["stranger"], name: fromOutside, at: w.gateway(), layer: security.S3}
	h.bucket = w.bucketAt(h.at, h.in, static(h.own.Session()))
	_, err := h.bucket.ListBuckets(w.t.Context(), &s3.ListBucketsInput{})
	h.works(h.actor, "list the buckets of its own account", err)
	h.denied("GET a segment", h.get(ownKey))
	h.denied("HEAD a segment", h.head(ownKey))
	h.denied("LIST the bucket", h.list(""))
	h.denied("PUT under production's prefix", h.put(ownKey+"-planted"))
	h.denied("DELETE a segment", h.remove(ownKey))
	h.deniedRole("assume the role of production", ownShare+"/prod/produce")
	h.deniedRole("assume the role of analytics", ownShare+"/analytics/fetch")
	nobody := &thief{twoAccounts: w, actor: "stranger without a key", in: w.net.A, name: fromOutside, at: w.gateway(), layer: security.S3}
	nobody.bucket = w.bucketAt(nobody.at, nobody.in, aws.AnonymousCredentials{})
	nobody.denied("GET a segment", nobody.get(ownKey))
	nobody.denied("LIST the bucket", nobody.list(""))
}
