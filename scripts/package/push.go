package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/ecr/types"
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

const (
	repositoryName = "isthmus"

	// ECR names the size of parts that it wants. Its quotas allow these sizes for all parts but the last.
	smallestPart = 5 << 20
	largestPart  = 10 << 20
)

// push builds the image that Fargate runs by default, stores it in ECR, and prints its name with its digest.
func (b build) push(profile, region string, out io.Writer) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if b.root, err = filepath.Abs(b.root); err != nil {
		return err
	}
	if err := b.identify(); err != nil {
		return err
	}
	r, err := openRepository(ctx, profile, region) // first, so that a wrong profile costs no build
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "package: building version %s for %s\n", b.version, r.uri)
	if b.work, err = os.MkdirTemp("", "isthmus-image-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.work)) }()
	s, err := b.compiled(platform{"linux", "amd64"})
	if err != nil {
		return fmt.Errorf("build the program: %w", err)
	}
	image, err := b.image(s)
	if err != nil {
		return err
	}
	name, err := r.put(ctx, image, b.tag())
	if err != nil {
		return fmt.Errorf("push to %s: %w\nit is safe to run make push again", r.uri, err)
	}
	_, err = fmt.Fprintln(out, name)
	return err
}

// A repository is the one of isthmus in an account's ECR.
type repository struct {
	client *ecr.Client
	name   *string
	uri    string
}

// openRepository finds the repository, or creates it. Without a profile or region, it uses those of the environment.
func openRepository(ctx context.Context, profile, region string) (*repository, error) {
	const usage = "name an AWS profile and a region: make push PROFILE=production REGION=eu-west-1"
	settings, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(profile), config.WithRegion(region))
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, usage)
	}
	if settings.Region == "" {
		return nil, errors.New(usage)
	}
	r := &repository{client: ecr.NewFromConfig(settings), name: aws.String(repositoryName)}

	// It looks before it creates, because whoever may push often may not create repositories.
	r.uri, err = r.find(ctx)
	if errors.As(err, new(*types.RepositoryNotFoundException)) {
		_, err = r.client.CreateRepository(ctx, &ecr.CreateRepositoryInput{
			RepositoryName:     r.name,
			ImageTagMutability: types.ImageTagMutabilityImmutable,
		})
		if err == nil || errors.As(err, new(*types.RepositoryAlreadyExistsException)) {
			r.uri, err = r.find(ctx)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open the ECR repository %s in %s: %w\ncheck that the profile is logged in, and may use ECR", repositoryName, settings.Region, err)
	}
	return r, nil
}

func (r *repository) find(ctx context.Context) (uri string, err error) {
	found, err := r.client.DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{*r.name}})
	if err != nil {
		return "", err
	}
	if len(found.Repositories) != 1 {
		return "", fmt.Errorf("ECR lists %d repositories of that name", len(found.Repositories))
	}
	return aws.ToString(found.Repositories[0].RepositoryUri), nil
}

// put stores what is missing of an image, and returns the image's name with its digest.
//
// The tag ends with the start of the digest. Two builds of a changed checkout have the same version, and the second must neither be
// refused nor take the tag from an image that still runs: rules that clean repositories delete images without tags.
func (r *repository) put(ctx context.Context, image v1.Image, version string) (string, error) {
	all, err := blobs(image)
	if err != nil {
		return "", err
	}
	for _, blob := range all {
		if err := r.upload(ctx, blob); err != nil {
			return "", fmt.Errorf("upload %s: %w", blob.digest, err)
		}
	}
	manifest, err := image.RawManifest()
	if err != nil {
		return "", err
	}
	mediaType, err := image.MediaType()
	if err != nil {
		return "", err
	}
	digest, err := image.Digest()
	if err != nil {
		return "", err
	}
	_, err = r.client.PutImage(ctx, &ecr.PutImageInput{
		RepositoryName:         r.name,
		ImageManifest:          aws.String(string(manifest)),
		ImageManifestMediaType: aws.String(string(mediaType)),
		ImageDigest:            aws.String(digest.String()),
		ImageTag:               aws.String(version + "-" + digest.Hex[:12]),
	})
	if errors.As(err, new(*types.ImageAlreadyExistsException)) || errors.As(err, new(*types.ImageTagAlreadyExistsException)) {
		// The second error doesn't say which image has the tag.
		_, missing := r.client.DescribeImages(ctx, &ecr.DescribeImagesInput{
			RepositoryName: r.name,
			ImageIds:       []types.ImageIdentifier{{ImageDigest: aws.String(digest.String())}},
		})
		if missing == nil {
			err = nil
		} else {
			err = errors.Join(err, missing)
		}
	}
	if err != nil {
		return "", err
	}
	return r.uri + "@" + digest.String(), nil
}

// upload stores a blob, unless the repository has it. ECR calls an image's configuration a layer too.
func (r *repository) upload(ctx context.Context, b blob) error {
	digests := []string{b.digest.String()}
	known, err := r.client.BatchCheckLayerAvailability(ctx, &ecr.BatchCheckLayerAvailabilityInput{RepositoryName: r.name, LayerDigests: digests})
	if err != nil {
		return err
	}
	if len(known.Layers) == 1 && known.Layers[0].LayerAvailability == types.LayerAvailabilityAvailable {
		return nil
	}
	upload, err := r.client.InitiateLayerUpload(ctx, &ecr.InitiateLayerUploadInput{RepositoryName: r.name})
	if err != nil {
		return err
	}
	size := min(max(aws.ToInt64(upload.PartSize), smallestPart), largestPart)
	var first int64
	for part := range slices.Chunk(b.bytes, int(size)) {
		last := first + int64(len(part)) - 1
		_, err := r.client.UploadLayerPart(ctx, &ecr.UploadLayerPartInput{
			RepositoryName: r.name,
			UploadId:       upload.UploadId,
			PartFirstByte:  aws.Int64(first),
			PartLastByte:   aws.Int64(last),
			LayerPartBlob:  part,
		})
		// When an answer is lost, the SDK sends the part again, and ECR refuses it because it has it.
		refused, ok := errors.AsType[*types.InvalidLayerPartException](err)
		arrived := ok && aws.ToInt64(refused.LastValidByteReceived) == last
		if err != nil && !arrived {
			return err
		}
		first = last + 1
	}
	_, err = r.client.CompleteLayerUpload(ctx, &ecr.CompleteLayerUploadInput{RepositoryName: r.name, UploadId: upload.UploadId, LayerDigests: digests})
	if errors.As(err, new(*types.LayerAlreadyExistsException)) { // another push was faster
		return nil
	}
	return err
}
