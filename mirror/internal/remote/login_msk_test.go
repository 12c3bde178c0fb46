package remote

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/aws"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

var mskKeys = aws.Auth{AccessKey: "AKIDEXAMPLE", SecretKey: "hunter2", SessionToken: "a+b/c="}

// mskAdmits checks a login as a broker in eu-west-1 does, without the SDK that has signed it.
func mskAdmits(message []byte, host string) bool {
	var got map[string]string
	if json.Unmarshal(message, &got) != nil || len(got) != 11 || got["version"] != "2020_10_22" || got["host"] != host || got["user-agent"] == "" {
		return false
	}
	at, err := time.Parse("20060102T150405Z", got["x-amz-date"])
	life, _ := time.ParseDuration(got["x-amz-expires"] + "s")
	if err != nil || life > 15*time.Minute || time.Since(at).Abs() > life {
		return false
	}
	scope, query := at.Format("20060102")+"/eu-west-1/kafka-cluster/aws4_request", url.Values{}
	for name, want := range map[string]string{
		"Action": "kafka-cluster:Connect", "X-Amz-Algorithm": "AWS4-HMAC-SHA256", "X-Amz-Credential": mskKeys.AccessKey + "/" + scope,
		"X-Amz-Date": got["x-amz-date"], "X-Amz-Expires": got["x-amz-expires"], "X-Amz-Security-Token": mskKeys.SessionToken, "X-Amz-SignedHeaders": "host",
	} {
		if query.Set(name, want); got[strings.ToLower(name)] != want {
			return false
		}
	}
	request := fmt.Appendf(nil, "GET\n/\n%s\nhost:%s\n\nhost\n%x", query.Encode(), host, sha256.Sum256(nil))
	key := []byte("AWS4" + mskKeys.SecretKey)
	for _, part := range append(strings.Split(scope, "/"), fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", got["x-amz-date"], scope, sha256.Sum256(request))) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return got["x-amz-signature"] == hex.EncodeToString(key)
}

func TestMSK(t *testing.T) {
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": mskKeys.AccessKey, "AWS_SECRET_ACCESS_KEY": "hunter1", "AWS_SESSION_TOKEN": mskKeys.SessionToken, "AWS_REGION": "eu-west-1",
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
	if _, message, err := mskKeys.AsManagedStreamingIAMMechanism().Authenticate(t.Context(), "127.0.0.1:1"); !mskAdmits(message, "127.0.0.1") {
		t.Fatalf("the stand-in refuses franz-go's login: %s, %v", message, err)
	}
	config, _, trust := serverTLS(t)
	k, address := startKafka(t, kfake.TLS(config))
	k.ControlKey(kmsg.SASLHandshake.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		resp := &kmsg.SASLHandshakeResponse{Version: req.GetVersion(), SupportedMechanisms: []string{"AWS_MSK_IAM"}}
		if req.(*kmsg.SASLHandshakeRequest).Mechanism != "AWS_MSK_IAM" {
			resp.ErrorCode = kafka.UnsupportedSaslMechanism
		}
		return resp, nil, true
	})
	k.ControlKey(kmsg.SASLAuthenticate.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		resp := &kmsg.SASLAuthenticateResponse{Version: req.GetVersion(), ErrorCode: kafka.SaslAuthenticationFailed}
		if mskAdmits(req.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes, "127.0.0.1") {
			resp.ErrorCode, resp.SASLAuthBytes = 0, []byte(`{"version":"2020_10_22","request-id":"1"}`)
		}
		return resp, nil, true
	})
	c := open(t, address, trust+", mechanism: aws-msk-iam, region: eu-west-1")
	asks(t, c, "orders", "kafka-cluster:Connect")
	t.Setenv("AWS_SECRET_ACCESS_KEY", mskKeys.SecretKey)
	asks(t, c, "orders", "")
	asks(t, open(t, address, trust+", mechanism: aws-msk-iam, region: us-east-1"), "orders", "region")
	asks(t, open(t, address, trust+", user: u, password: hunter2"), "orders", "doesn't offer this login")
}
