package shares

import (
	"fmt"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
)

func TestNewShareInheritsOnlyTheKeyOfItsBucket(t *testing.T) {
	const account, arn = "111111111111", "arn:aws:kms:us-east-1:111111111111:key/"
	w := standin.New(standin.Options{})
	server := httptest.NewServer(w)
	defer server.Close()
	id, secret := w.User(account, "admin")
	w.Bucket(account, "acme")
	for name, value := range map[string]string{
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_PROFILE": "", "AWS_SESSION_TOKEN": "",
		"AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": secret,
	} {
		t.Setenv(name, value)
	}
	url := "s3://acme?endpoint=" + server.URL
	for _, c := range []struct {
		others, bucket string // their keys
		may            string // the caller
		want, says     string
	}{
		{"", arn + "a", "s3:GetObject", "", ""},
		{"a", arn + "a", "s3:*", "a", "gets the KMS key"},
		{"a", "a", "s3:*", "a", "gets the KMS key"},
		{"own", "", "s3:*", "", ""},
		{"own own", "", "s3:*", "", ""},
		{"own own", arn + "a", "s3:*", "a", "gets the KMS key"},
		{"a", "alias/a", "s3:*", "", "need the key's ARN"},
		{"a", arn + "a", "s3:GetObject", "", "AccessDenied"},
	} {
		w.SetBucketKey("acme", c.bucket)
		w.SetPermission(w.UserARN(account, "admin"), policy.Document{Version: policy.Version, Statement: []policy.Statement{
			{Effect: "Allow", Action: policy.Strings{c.may}, Resource: policy.Strings{"*"}},
		}})
		all := []client.Share{{Name: "default", Bucket: url}, {Name: "far", Bucket: "s3://other", KMSKey: arn + "far"}}
		for i, key := range strings.Fields(c.others) {
			all = append(all, client.Share{Name: fmt.Sprint("s", i), Bucket: "s3://acme/streams?endpoint=" + server.URL, KMSKey: arn + key})
		}
		s := client.Share{Name: "new", Bucket: url, Account: account}
		note := InheritKey(t.Context(), &s, all)
		if strings.TrimPrefix(s.KMSKey, arn) != c.want || (s.Region == "us-east-1") != (c.want != "") || !strings.Contains(note, c.says) || (note == "") != (c.says == "") {
			t.Errorf("%+v: %+v, %s", c, s, note)
		}
		if warning := MissingKey(s, all); strings.Contains(warning, "share alter new --kms-key "+arn) != (c.others != "" && c.want == "") {
			t.Errorf("%+v: the warning is %q", c, warning)
		}
		chosen := client.Share{Name: "new", Bucket: url, KMSKey: arn + "chosen"}
		if note := InheritKey(t.Context(), &chosen, all); note != "" || chosen.KMSKey != arn+"chosen" {
			t.Errorf("with its own key, %+v: %+v, %s", c, chosen, note)
		}
	}
}
