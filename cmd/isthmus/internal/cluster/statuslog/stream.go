package statuslog

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

var streamARN = lazyregexp.New(`^arn:(aws|aws-cn|aws-us-gov):logs:([a-z0-9-]+):\d{12}:log-group:([\w./#-]+):log-stream:([^:*]+)$`)

// maxAnswer bounds what is read of CloudWatch's answer.
const maxAnswer = 4 << 10

// Stream is a stream of CloudWatch Logs. Its one call isn't worth linking the service's SDK.
type Stream struct {
	group, name string
	url         string
	aws         aws.Config
}

// CheckARN returns why a text is not the ARN of a stream.
func CheckARN(arn string) error {
	if !streamARN.MatchString(arn) {
		return fmt.Errorf("%q is not the ARN of a log stream: write arn:aws:logs:REGION:ACCOUNT:log-group:GROUP:log-stream:STREAM", arn)
	}
	return nil
}

// OpenStream prepares to write with the role of the machine or task. It ignores profiles, because a machine's profile has the bucket's role.
func OpenStream(ctx context.Context, arn string) (*Stream, error) {
	if err := CheckARN(arn); err != nil {
		return nil, err
	}
	parts, none := streamARN.FindStringSubmatch(arn), []string{os.DevNull}
	partition, region := parts[1], parts[2]
	settings, err := awsconfig.Load(ctx, config.WithRegion(region), config.WithHTTPClient(awshttp.NewBuildableClient()),
		config.WithSharedConfigFiles(none), config.WithSharedCredentialsFiles(none))
	if err != nil {
		return nil, err
	}
	s := &Stream{group: parts[3], name: parts[4], url: "https://logs." + region + ".amazonaws.com", aws: settings}
	if settings.BaseEndpoint != nil {
		s.url = *settings.BaseEndpoint
	} else if partition == "aws-cn" {
		s.url += ".cn"
	}
	return s, nil
}

// Write stores one line.
func (s *Stream) Write(ctx context.Context, line string, now time.Time) error {
	request, err := s.request(ctx, line, now)
	if err != nil {
		return err
	}
	response, err := s.aws.HTTPClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("read the answer of CloudWatch Logs: %w", err)
	}
	// An event with a wrong time is rejected with the status 200.
	var answer struct{ RejectedLogEventsInfo map[string]int }
	if response.StatusCode != http.StatusOK || json.Unmarshal(text, &answer) != nil || len(answer.RejectedLogEventsInfo) > 0 {
		return fmt.Errorf("PutLogEvents: %s: %s", response.Status, text)
	}
	return nil
}

func (s *Stream) request(ctx context.Context, line string, now time.Time) (*http.Request, error) {
	event := map[string]any{"timestamp": now.UnixMilli(), "message": line}
	body, err := json.Marshal(map[string]any{"logGroupName": s.group, "logStreamName": s.name, "logEvents": []any{event}})
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/x-amz-json-1.1")
	request.Header.Set("X-Amz-Target", "Logs_20140328.PutLogEvents")
	keys, err := s.aws.Credentials.Retrieve(ctx)
	if err != nil {
		return nil, fmt.Errorf("get credentials for CloudWatch Logs: %w", err)
	}
	sum := sha256.Sum256(body)
	return request, v4.NewSigner().SignHTTP(ctx, keys, request, hex.EncodeToString(sum[:]), "logs", s.aws.Region, now)
}
