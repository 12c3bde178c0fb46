package remote

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/aws"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/source"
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
	var refusal atomic.Value
	refusal.Store("Access denied")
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
		resp := &kmsg.SASLAuthenticateResponse{Version: req.GetVersion(), ErrorCode: kafka.SaslAuthenticationFailed, ErrorMessage: new(fmt.Sprint("[1]: ", refusal.Load()))}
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

	for words, want := range map[string]string{
		"Too many connects": "too many new connections", "Session too short": "renewed", "Cannot change principals during re-authentication": "renewed",
		"Hostname verification failed": "brokers and region", "Invalid authentication payload hunter2": "unknown reason",
	} {
		refusal.Store(words)
		c := open(t, address, trust+", mechanism: aws-msk-iam, region: us-east-1")
		asks(t, c, "orders", want)
		// A request that times out behind refused connections has their cause, unless they are long ago.
		for wait, want := range map[time.Duration]string{time.Hour: want, 0: "doesn't answer"} {
			c.wait = wait
			if err := c.explain(context.DeadlineExceeded); !strings.Contains(err.Error(), want) {
				t.Errorf("a timeout of %s after %q: %v", wait, words, err)
			}
		}
	}
}

func TestConnectionsToMSKAreSpacedOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// Without its authority's file, a connection fails before it uses the network.
		k := &source.Kafka{Mechanism: source.MSKIAM, UseTLS: new(true), CA: filepath.Join(t.TempDir(), "absent")}
		dial, start := dialer(k), time.Now()
		try := func(address string, gaps int) {
			t.Helper()
			if _, err := dial(t.Context(), "tcp", address); !is[loginError](err) || time.Since(start) != time.Duration(gaps)*mskGap {
				t.Errorf("%s after %s, want %d gaps: %v", address, time.Since(start), gaps, err)
			}
		}
		try("127.0.0.1:1", 0)
		try("127.0.0.1:2", 0)
		try("127.0.0.1:1", 1)
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := dial(ended, "tcp", "127.0.0.1:1"); !errors.Is(err, context.Canceled) {
			t.Errorf("a connection that nobody waits for: %v", err)
		}
		try("127.0.0.1:1", 2)
		k.Mechanism = source.SCRAM512
		try("127.0.0.1:1", 2)
	})
}

func TestCredentialsForMSKAreRenewedEarly(t *testing.T) {
	config, keys := filepath.Join(t.TempDir(), "config"), filepath.Join(t.TempDir(), "keys")
	must(t, os.WriteFile(config, []byte("[default]\ncredential_process = cat "+keys), 0o600))
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_WEB_IDENTITY_TOKEN_FILE": "",
		"AWS_CONFIG_FILE": config, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
	m := &mskIAM{region: "eu-west-1"}
	for _, step := range []struct {
		offered, want string
		life          time.Duration
	}{{"a", "a", 4 * time.Minute}, {"b", "b", time.Hour}, {"c", "b", time.Hour}} {
		must(t, os.WriteFile(keys, fmt.Appendf(nil, `{"Version": 1, "AccessKeyId": %q, "SecretAccessKey": "s", "Expiration": %q}`,
			step.offered, time.Now().Add(step.life).Format(time.RFC3339)), 0o600))
		if got, err := m.credentials(t.Context()); err != nil || got.AccessKeyID != step.want {
			t.Errorf("key %q, want %q: %v", got.AccessKeyID, step.want, err)
		}
	}
}
