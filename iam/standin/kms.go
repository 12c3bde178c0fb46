package standin

import (
	"cmp"
	"net/http"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
)

// SetBucketKey sets the KMS key of the new objects of a bucket, with a bucket key, unless their requests choose another encryption.
// Readers then need kms:Decrypt for it, and writers also kms:GenerateDataKey. The bytes are stored unencrypted.
func (w *World) SetBucketKey(name, keyARN string) bool {
	return w.changeBucket(name, func(b *bucket) { b.key = keyARN })
}

// SetKeyPolicy sets the policy of a KMS key. Without one, the policies of identities decide alone, as under a key's default policy.
func (w *World) SetKeyPolicy(keyARN string, doc policy.Document) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.keyPolicies[keyARN] = doc
}

// encryption is how an object is encrypted.
type encryption struct {
	key       string // of KMS; empty: S3 has its own
	bucketKey bool   // the encryption context is the bucket, not the object
}

// newEncryption returns the encryption of the object that a request stores.
func (c *call) newEncryption() encryption {
	c.mu.Lock()
	defer c.mu.Unlock()
	if u := c.upload(); u != nil {
		return u.encryption
	}
	const header = "X-Amz-Server-Side-Encryption"
	if c.r.Header.Get(header) == "AES256" {
		return encryption{}
	}
	return encryption{cmp.Or(c.r.Header.Get(header+"-Aws-Kms-Key-Id"), c.bucket.key), c.bucket.key != "" || c.r.Header.Get(header+"-Bucket-Key-Enabled") == "true"}
}

// mayEncrypt decides whether the caller may encrypt the object that it stores. S3 also decrypts a bucket key, and the key of an upload's parts.
func (c *call) mayEncrypt() *fault {
	e := c.newEncryption()
	if f := c.mayUseKey(e, "GenerateDataKey"); f != nil || (!e.bucketKey && !c.query.Has("uploadId")) {
		return f
	}
	return c.mayUseKey(e, "Decrypt")
}

// mayUseKey decides whether the caller may use a KMS key through S3. Unlike a bucket's policy, a key's policy must agree within one
// account too.
func (c *call) mayUseKey(e encryption, action string) *fault {
	key, subject := e.key, c.objectARN()
	if key == "" {
		return nil
	}
	if e.bucketKey {
		subject = c.bucketARN()
	}
	c.mu.Lock()
	region, owner := c.bucket.region, c.bucket.account
	doc, restricted := c.keyPolicies[key]
	c.mu.Unlock()
	who := *c.who
	who.endpoint = nil // S3 asks KMS from its own network
	context := c.keys(who.endpoint.mark(c.r), &who)
	context["aws:ViaAWSService"] = []string{"true"}
	context["kms:ViaService"] = []string{"s3." + region + ".amazonaws.com"}
	context["kms:EncryptionContext:aws:s3:arn"] = []string{subject}
	context["kms:EncryptionContextKeys"] = []string{"aws:s3:arn"}
	context["kms:CallerAccount"] = []string{c.who.account}
	request := eval.Request{Action: "kms:" + action, Resource: key, Context: context}
	if f := c.decide(c.event, &who, nil, owner, request); f != nil || !restricted {
		return f
	}
	d := eval.Evaluate(eval.Set{Resource: []policy.Document{doc}, Principal: c.who.arn}, request)
	if d.Allowed() {
		return nil
	}
	c.event.Action, c.event.Resource, c.event.By = request.Action, key, d.String()
	return faultf(http.StatusForbidden, "AccessDenied", "User: %s is not authorized to perform: %s on resource: %s because no resource-based policy allows the %[2]s action",
		c.who.arn, request.Action, key)
}
