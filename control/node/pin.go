package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/isthmusdata/isthmus/control"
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
	// maxRefusals limits the bytes of the published refusals. S3 takes 2 KB of metadata, and base64 adds a third.
	maxRefusals = 1400
)

// pinPublisher keeps the pin in <cluster>/meta/pin while its node leads, so that Terraform can pass it on to agents. The object's metadata
// tell Terraform what has become of the access file. Only control nodes may write that object, and whoever applies reads it anyway.
type pinPublisher struct {
	node        *server.Node
	certificate func() (*tls.Certificate, error) // of --tls-cert; nil: none
	config      Config
	bucket      objstore.Getter
	by          open.Access
	log         *slog.Logger
	last        atomic.Pointer[attempt] // of this term; nil: there was none
}

// reportsAccess reports whether the leader publishes its pin for the sake of the metadata. No option says so, because a changed option
// would make Terraform replace the machines.
func (c *Config) reportsAccess() bool {
	return c.Access != "" && strings.HasPrefix(c.BucketURL, "s3://")
}

// attempt is what a node has tried to publish, and why that has failed.
type attempt struct {
	pin      string
	metadata map[string]string
	err      error
}

// published returns an error if the node leads, and the bucket may not have its pin with the present metadata.
func (p *pinPublisher) published() error {
	if !p.node.Leads() {
		return nil
	}
	if last := p.last.Load(); last != nil && maps.Equal(last.metadata, p.metadata()) {
		if !p.config.PublishPin { // only Terraform misses the report, so that must not keep the node from serving
			return nil
		}
		return last.err
	}
	return errors.New("waiting to publish the pin")
}

// run publishes the pin at the start of each term, and when it or the metadata change, until ctx ends.
func (p *pinPublisher) run(ctx context.Context) {
	for ctx.Err() == nil {
		pause := pinInterval
		if p.node.Leads() {
			last, next := p.last.Load(), &attempt{metadata: p.metadata()}
			next.pin, next.err = p.pin()
			stored := last != nil && last.err == nil && last.pin == next.pin && maps.Equal(last.metadata, next.metadata)
			if next.err == nil && !stored {
				next.err = p.publish(ctx, next.pin, next.metadata)
			}
			if next.err != nil && ctx.Err() == nil {
				p.log.Warn("cannot publish the pin, trying again", "error", next.err)
				pause = pinRetry
			}
			p.last.Store(next)
		} else {
			p.last.Store(nil)
		}
		sched.Pause(ctx, pause)
	}
}

// metadata names the access file that the cluster has applied, and says why entries of it were refused. Access that people have taken
// away is withheld, and not refused. The Terraform module control-plane reads these keys.
func (p *pinPublisher) metadata() map[string]string {
	if p.config.Access == "" {
		return nil
	}
	var hash, refusals string
	p.node.Peek(func(st *control.State) {
		applied, _, faults := st.AccessFile()
		hash, refusals = applied, strings.Join(faults, "\n")
	})
	metadata := map[string]string{"access": cmp.Or(hash, "none")}
	if len(refusals) > maxRefusals {
		refusals = refusals[:maxRefusals] + "..."
	}
	if refusals != "" {
		metadata["refused"] = base64.StdEncoding.EncodeToString([]byte(strings.ToValidUTF8(refusals, ""))) // Terraform decodes only UTF-8
	}
	return metadata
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
func (p *pinPublisher) publish(ctx context.Context, pin string, metadata map[string]string) error {
	ctx, cancel := context.WithTimeout(ctx, pinTimeout)
	defer cancel()
	key, text := segment.MetaKey(p.config.Cluster, "pin"), pin+"\n"
	if metadata == nil { // a store doesn't show metadata, so a node that has some writes once in each term
		if found, err := p.bucket.GetRange(ctx, key, 0, -1); err == nil && string(found) == text {
			return nil
		}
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
		ContentType: aws.String("text/plain"), ServerSideEncryption: types.ServerSideEncryptionAes256, Metadata: metadata,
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
