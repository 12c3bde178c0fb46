package try

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/control/node"
)

func TestControlPlaneOfAccountsReadsOnlyItsOwnObjects(t *testing.T) {
	const account = "222222222222"
	c, err := startCloud(t.Context(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer c.server.Close()
	owner, s := play.Account{ID: account, Env: c.createAdmin(account)}, &stage{cloud: c}
	if err := c.createBucket(account); err != nil {
		t.Fatal(err)
	}
	if s.control, err = c.createControl(owner); err != nil {
		t.Fatal(err)
	}
	config, deps := node.Default(), node.Deps{}
	(&playground{stage: s}).adjustControl(&config, &deps)
	api := s3.New(s3.Options{Region: cloudRegion, BaseEndpoint: &c.url, UsePathStyle: true, Credentials: deps.Credentials})
	for key, may := range map[string]bool{"playground/meta/pin": true, "playground/data/default/shop/1": false} {
		c.PutObject(cloudBucket, key, []byte("x"))
		_, err := api.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: aws.String(cloudBucket), Key: &key})
		if (err == nil) != may || (err != nil && !strings.Contains(err.Error(), "StatusCode: 403")) {
			t.Errorf("%s: %v", key, err)
		}
	}
	c.SetBucketKey(cloudBucket, "arn:aws:kms:us-east-1:"+account+":key/later")
	entry := &s3.PutObjectInput{Bucket: aws.String(cloudBucket), Key: aws.String("playground/meta/1/journal/log/1"), IfNoneMatch: aws.String("*")}
	if _, err := api.PutObject(t.Context(), entry); err != nil {
		t.Errorf("after the bucket has got a key: %v", err)
	}
}
