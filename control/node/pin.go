package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/objstore/s3store"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

const (
	// pinInterval is how often a node looks whether it has begun to lead, or shows another certificate. That needs no request.
	pinInterval = 200 * time.Millisecond
	// pinRetry is the pause after a failure to publish the pin, and pinTimeout limits one attempt.
	pinRetry, pinTimeout = 2 * time.Second, 10 * time.Second
)

// pinPublisher keeps the pin in <cluster>/meta/pin while its node leads, so that Terraform can pass it on to agents.
type pinPublisher struct {
	node        *server.Node
	certificate func() (*tls.Certificate, error) // of --tls-cert; nil: none
	config      Config
	bucket      objstore.Getter
	by          open.Access
	log         *slog.Logger
	result      atomic.Pointer[error] // of this term's last attempt; nil: there was none
}

// published returns an error if the node leads, and the bucket may not have its pin.
func (p *pinPublisher) published() error {
	if !p.node.Leads() {
		return nil
	}
	if result := p.result.Load(); result != nil {
		return *result
	}
	return errors.New("waiting to publish the pin")
}

// run publishes the pin at the start of each term, and when it changes, until ctx ends.
func (p *pinPublisher) run(ctx context.Context) {
	for stored := ""; ctx.Err() == nil; {
		pause := pinInterval
		if p.node.Leads() {
			pin, err := p.pin()
			if err == nil && pin != stored {
				err = p.publish(ctx, pin)
			}
			if stored = pin; err != nil && ctx.Err() == nil {
				p.log.Warn("cannot publish the pin, trying again", "error", err)
				stored, pause = "", pinRetry
			}
			p.result.Store(&err)
		} else {
			stored = ""
			p.result.Store(nil)
		}
		sched.Pause(ctx, pause)
	}
}

// pin returns what callers must pin. Of a chain from --tls-cert that is the last certificate, which a renewal changes least often.
func (p *pinPublisher) pin() (string, error) {
	if p.certificate == nil {
		return p.node.Pin(), nil
	}
	shown, err := p.certificate()
	if err != nil {
		return "", fmt.Errorf("read --tls-cert for the pin: %w", err)
	}
	return authority.Pin(shown.Certificate[len(shown.Certificate)-1]), nil
}

// publish stores the pin unless it is there. A store can't do that: it never replaces an object, and leaves the encryption to the bucket,
// whose KMS key the pin's readers may not use.
func (p *pinPublisher) publish(ctx context.Context, pin string) error {
	ctx, cancel := context.WithTimeout(ctx, pinTimeout)
	defer cancel()
	key, text := segment.MetaKey(p.config.Cluster, "pin"), pin+"\n"
	if found, err := p.bucket.GetRange(ctx, key, 0, -1); err == nil && string(found) == text {
		return nil
	}
	spec, err := open.Parse(p.config.BucketURL)
	if err == nil {
		spec, err = spec.By(p.by)
	}
	if err != nil {
		return err
	}
	client, shut, err := s3store.Client(ctx, spec.S3)
	if err != nil {
		return err
	}
	defer shut()
	object := &s3.PutObjectInput{
		Bucket: &spec.S3.Bucket, Key: aws.String(path.Join(spec.Prefix, key)), Body: strings.NewReader(text),
		ContentType: aws.String("text/plain"), ServerSideEncryption: types.ServerSideEncryptionAes256,
	}
	if spec.S3.BucketOwner != "" {
		object.ExpectedBucketOwner = &spec.S3.BucketOwner
	}
	if _, err := client.PutObject(ctx, object); err != nil {
		return fmt.Errorf("publish the pin as %s: %w (the node's role must be allowed to overwrite that object, with AES256)", *object.Key, err)
	}
	p.log.Info("published the pin", "key", *object.Key, "pin", pin)
	return nil
}
