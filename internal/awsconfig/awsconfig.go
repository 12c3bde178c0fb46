// Package awsconfig loads the configuration of AWS's SDK.
package awsconfig

import (
	"bytes"
	"context"
	"fmt"
	"os"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Load is config.LoadDefaultConfig, but reads AWS_CA_BUNDLE like every other PEM file. The SDK refuses a byte-order mark and UTF-16.
func Load(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	if path := os.Getenv("AWS_CA_BUNDLE"); path != "" {
		bundle, err := userfile.ReadPEM(path)
		if err != nil {
			return aws.Config{}, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
		options = append([]func(*config.LoadOptions) error{config.WithCustomCABundle(bytes.NewReader(bundle))}, options...)
	}
	return config.LoadDefaultConfig(ctx, options...)
}
