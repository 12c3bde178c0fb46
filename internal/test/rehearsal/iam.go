//go:build e2e && linux

package rehearsal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
	"github.com/isthmusdata/isthmus/iam/standin"
)

// The administrator has signed on, so their role has a path that its sessions don't show.
const (
	adminRole = "AWSReservedSSO_AdministratorAccess_0123456789abcdef"
	adminPath = "/aws-reserved/sso.amazonaws.com/"
	signOn    = "sso.amazonaws.com"
)

func adminOf(account string) string {
	return "arn:aws:iam::" + account + ":role" + adminPath + adminRole
}

func allow(principal *policy.Principal, action string, resources ...string) policy.Document {
	return policy.Document{Version: policy.Version, Statement: []policy.Statement{{Effect: "Allow", Principal: principal, Action: policy.Strings{action}, Resource: resources}}}
}

// writeProfiles writes the administrator's profiles twice: for the stand-in, and for moto.
func (w *World) writeProfiles() error {
	const format = "[profile %s]\naws_access_key_id = %s\naws_secret_access_key = %s\naws_session_token = %s\n"
	var own, atMoto string
	for profile, account := range accounts {
		_, err := w.aws.PutRole(standin.RoleSpec{
			Account: account, Name: adminRole, Path: adminPath, Trust: allow(&policy.Principal{Service: policy.Strings{signOn}}, "sts:AssumeRole"),
			Policies: map[string]policy.Document{"all": allow(nil, "*", "*")},
		})
		if err != nil {
			return err
		}
		c, err := w.session(adminOf(account), signOn, "ada")
		if err != nil {
			return err
		}
		w.owners[c.AccessKeyID] = account
		own += fmt.Sprintf(format, profile, c.AccessKeyID, c.SecretAccessKey, c.SessionToken)
		key, err := w.moto.assume(adminOf(account))
		if err != nil {
			return err
		}
		atMoto += fmt.Sprintf(format, profile, key, "unchecked", "unchecked")
	}
	return errors.Join(os.WriteFile(w.file("profiles"), []byte(own), 0o600), os.WriteFile(w.file("moto-profiles"), []byte(atMoto), 0o600))
}

// session returns credentials of a role for a service of AWS, if the role trusts that service.
func (w *World) session(role, service, name string) (aws.Credentials, error) {
	return w.sessionIn(Region, role, service, name)
}

// sessionIn does that for a task or machine in a region, which the role's trust may name.
func (w *World) sessionIn(region, role, service, name string) (aws.Credentials, error) {
	found := accountInARN.FindStringSubmatch(role)
	if found == nil {
		return aws.Credentials{}, fmt.Errorf("%s has no role: %q", name, role)
	}
	source, _, _ := strings.Cut(strings.Replace(service, "-", ".", 1), ".")
	return w.aws.ServiceSession(role, service, fmt.Sprintf("arn:aws:%s:%s:%s:task/%s", source, region, found[1], name), name)
}

// decide returns why a role may not do something to a resource that the stand-in doesn't have.
func (w *World) decide(role, action, arn, resourcePolicy string) error {
	doc, err := optionalPolicy(resourcePolicy)
	if err != nil {
		return err
	}
	return w.aws.Decide(standin.Request{Identity: role, Action: action, Resource: arn, Policy: doc})
}

// optionalPolicy returns nil for no policy, and for the open one that AWS gives to an endpoint.
func optionalPolicy(text string) (*policy.Document, error) {
	if text == "" || strings.Contains(text, `"2008-10-17"`) {
		return nil, nil
	}
	doc, err := policy.Parse([]byte(text))
	return &doc, err
}

// reachLayers checks that a task gets the layers of images, which ECR keeps in a bucket of its own.
func (w *World) reachLayers(from *eni, region string) error {
	bucket := "prod-" + region + "-starport-layer-bucket"
	host := bucket + ".s3." + region + ".amazonaws.com"
	doc, err := optionalPolicy(w.current().endpointOfS3(from.subnet, host).text("policy"))
	request := eval.Request{Action: "s3:GetObject", Resource: "arn:aws:s3:::" + bucket + "/layer"}
	if doc != nil && err == nil && !eval.Evaluate(eval.Set{Resource: []policy.Document{*doc}, Principal: "arn:aws:iam::999999999999:root"}, request).Allowed() {
		err = errors.New("the endpoint of S3 doesn't let the layers of images through")
	}
	return errors.Join(err, w.reach(from, host))
}

// syncRoles gives the stand-in the roles and keys of the state.
func (w *World) syncRoles(before state) (err error) {
	s := w.current()
	parse := func(text string) policy.Document {
		doc, failed := policy.Parse([]byte(text))
		err = errors.Join(err, failed)
		return doc
	}
	for _, r := range before.all("iam_role") {
		if s.find("iam_role", "arn", r.text("arn")).missing() {
			w.aws.Delete(r.text("arn"))
		}
	}
	for _, r := range s.all("iam_role") {
		spec := standin.RoleSpec{
			Account: r.account, Name: r.text("name"), Path: r.text("path"), Description: r.text("description"), Trust: parse(r.text("assume_role_policy")),
			Policies: map[string]policy.Document{}, Tags: map[string]string{}, Boundary: r.text("permissions_boundary"),
			Longest: time.Duration(r.number("max_session_duration", 0)) * time.Second,
		}
		for key := range r.block("tags") {
			spec.Tags[key] = r.block("tags").text(key)
		}
		for _, p := range append(s.all("iam_role_policy", "role", spec.Name), s.all("iam_role_policy_attachment", "role", spec.Name)...) {
			if arn := p.text("policy_arn"); p.account == r.account && arn != "" {
				text, failed := w.moto.managedPolicy(arn)
				err = errors.Join(err, failed)
				spec.Policies[arn[strings.LastIndex(arn, "/")+1:]] = parse(text)
			} else if p.account == r.account {
				spec.Policies[p.text("name")] = parse(p.text("policy"))
			}
		}
		if _, failed := w.aws.PutRole(spec); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", r.address, failed))
		}
	}
	for _, r := range append(s.all("kms_key"), s.all("kms_replica_key")...) {
		w.aws.SetKeyPolicy(r.text("arn"), parse(r.text("policy")))
	}
	return err
}

// checkDrift fails the test if a request to IAM rewrites a policy of the state. At AWS the next plan would undo that. Here it would be
// empty, because Terraform asks moto.
func (w *World) checkDrift(r *http.Request) {
	body, err := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	form, malformed := url.ParseQuery(string(body))
	if err != nil || malformed != nil {
		return // the stand-in refuses it
	}
	var owned state
	switch s, role := w.current(), form.Get("RoleName"); form.Get("Action") {
	case "UpdateAssumeRolePolicy":
		owned = s.all("iam_role", "name", role)
	case "PutRolePolicy", "DeleteRolePolicy":
		owned = s.all("iam_role_policy", "role", role).all("iam_role_policy", "name", form.Get("PolicyName"))
	}
	if changed := owned.in(w.ownerOf(r)); !changed.missing() {
		w.t.Errorf("%s changes %s of the role %s, which belongs to Terraform", form.Get("Action"), changed.address, form.Get("RoleName"))
	}
}

// syncBuckets gives the stand-in the buckets of the state. It stores new objects as the administrator, so the policies apply.
func (w *World) syncBuckets(before state) (err error) {
	s := w.current()
	for _, r := range s.all("s3_bucket") {
		if before.byID("s3_bucket", r.id()).missing() {
			w.aws.BucketIn(r.account, r.id(), r.text("region"))
		}
	}
	for _, r := range s.all("s3_bucket_server_side_encryption_configuration") {
		w.aws.SetBucketKey(r.text("bucket"), r.block("rule").block("apply_server_side_encryption_by_default").text("kms_master_key_id"))
	}
	for _, r := range s.all("s3_bucket_policy") {
		doc, failed := policy.Parse([]byte(r.text("policy")))
		err = errors.Join(err, failed)
		w.aws.SetBucketPolicy(r.text("bucket"), doc)
	}
	for _, r := range s.all("s3_object") {
		if before.find("s3_object", "arn", r.text("arn")).text("content") != r.text("content") {
			_, failed := w.s3As(r).PutObject(context.Background(), &s3.PutObjectInput{
				Bucket: new(r.text("bucket")), Key: new(r.text("key")), Body: strings.NewReader(r.text("content")),
				ServerSideEncryption: s3types.ServerSideEncryption(r.text("server_side_encryption")),
			})
			err = errors.Join(err, failed)
		}
	}
	return err
}

// s3As returns a client of the stand-in for the administrator of a bucket or an object.
func (w *World) s3As(r resource) *s3.Client {
	credentials := func(context.Context) (aws.Credentials, error) {
		return w.session(adminOf(r.account), signOn, "terraform")
	}
	client := w.laptop.Client(w.authority.Pool())
	client.Transport.(*http.Transport).DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return w.laptop.Dial(ctx, network, fmt.Sprint(s3Address, ":", https))
	}
	return s3.New(s3.Options{
		Region: r.text("region"), Credentials: aws.CredentialsProviderFunc(credentials),
		HTTPClient: client, RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
	})
}
