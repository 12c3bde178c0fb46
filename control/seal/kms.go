package seal

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/isthmusdata/isthmus/internal/awsconfig"
)

// kmsKey encrypts AES keys with a key that never leaves KMS.
type kmsKey struct{ arn, region string }

func openKMS(name string) (*Key, error) {
	a, err := arn.Parse(name)
	if err != nil || a.Service != "kms" || a.Region == "" {
		return nil, fmt.Errorf("%q is not the ARN of a KMS key: write one like arn:aws:kms:eu-west-1:111111111111:key/1234abcd-12ab-34cd-56ef-1234567890ab", name)
	}
	return &Key{id: name, wrap: kmsKey{name, a.Region}}, nil
}

// areReplicas reports whether two ARNs name one multi-Region key. Each of its replicas decrypts what another has encrypted.
func areReplicas(one, other string) bool {
	a, errOne := arn.Parse(one)
	b, errOther := arn.Parse(other)
	a.Region = b.Region
	return errOne == nil && errOther == nil && a == b && strings.HasPrefix(a.Resource, "key/mrk-")
}

// client reads the configuration of the SDK for each use, because uses are rare and credentials change.
func (k kmsKey) client(ctx context.Context) (*kms.Client, error) {
	c, err := awsconfig.Load(ctx, config.WithRegion(k.region))
	if err != nil {
		return nil, fmt.Errorf("read the AWS configuration: %w", err)
	}
	return kms.NewFromConfig(c), nil
}

// about binds an encrypted key to its cluster. KMS logs it, and policies can ask for it.
func about(cluster string) map[string]string { return map[string]string{"isthmus:cluster": cluster} }

func (k kmsKey) create(ctx context.Context, cluster string) (key, wrapped []byte, err error) {
	c, err := k.client(ctx)
	if err != nil {
		return nil, nil, err
	}
	got, err := c.GenerateDataKey(ctx, &kms.GenerateDataKeyInput{KeyId: &k.arn, KeySpec: types.DataKeySpecAes256, EncryptionContext: about(cluster)})
	if err != nil {
		return nil, nil, fmt.Errorf("get a key from KMS: %w (these credentials need kms:GenerateDataKey on %s, in the key's policy too)", err, k.arn)
	}
	return got.Plaintext, got.CiphertextBlob, nil
}

func (k kmsKey) open(ctx context.Context, cluster string, wrapped []byte) ([]byte, error) {
	c, err := k.client(ctx)
	if err != nil {
		return nil, err
	}
	got, err := c.Decrypt(ctx, &kms.DecryptInput{KeyId: aws.String(k.arn), CiphertextBlob: wrapped, EncryptionContext: about(cluster)})
	if err != nil {
		return nil, fmt.Errorf("decrypt a key with KMS: %w (these credentials need kms:Decrypt on %s, in the key's policy too)", err, k.arn)
	}
	return got.Plaintext, nil
}
