package machine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"

	"github.com/isthmusdata/isthmus/internal/awsconfig"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// taskMetadata is the variable in which ECS gives a container the URL of its metadata.
	taskMetadata = "ECS_CONTAINER_METADATA_URI_V4"
	// A task's metadata may be unavailable for a moment after its start.
	taskAttempts, taskPause, taskTimeout = 5, 250 * time.Millisecond, 2 * time.Second
	// maxMetadata is the largest answer that is read, in bytes.
	maxMetadata = 1 << 20
)

// Task is a task of ECS.
type Task struct {
	ID   string // the end of its ARN
	Zone string // empty if ECS doesn't say
}

// OnECS reports whether this process runs in a task of ECS.
func OnECS() bool { return os.Getenv(taskMetadata) != "" }

// ECSTask asks ECS for the task of this process.
func ECSTask(ctx context.Context) (Task, error) {
	if !OnECS() {
		return Task{}, errors.New("this is no task of ECS: " + taskMetadata + " is not set")
	}
	for attempt := 1; ; attempt++ {
		task, err := askForTask(ctx)
		if err == nil {
			return task, nil
		}
		if attempt == taskAttempts {
			return task, fmt.Errorf("read the task's metadata: %w", err)
		}
		if !sched.Pause(ctx, taskPause) {
			return task, ctx.Err()
		}
	}
}

func askForTask(ctx context.Context) (Task, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, os.Getenv(taskMetadata)+"/task", http.NoBody)
	if err != nil {
		return Task{}, err
	}
	direct := http.Client{Timeout: taskTimeout, Transport: &http.Transport{DisableKeepAlives: true}} // a proxy would describe its own task
	answer, err := direct.Do(request)
	if err != nil {
		return Task{}, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return Task{}, fmt.Errorf("ECS answers %s", answer.Status)
	}
	var about struct{ TaskARN, AvailabilityZone string }
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxMetadata)).Decode(&about); err != nil {
		return Task{}, err
	}
	id := about.TaskARN[strings.LastIndexByte(about.TaskARN, '/')+1:]
	if id == "" {
		return Task{}, errors.New("the answer has no TaskARN")
	}
	return Task{ID: id, Zone: about.AvailabilityZone}, nil
}

// AWSZone returns the name of this machine's availability zone, such as eu-west-1a. It asks ECS in a task, and EC2 otherwise.
func AWSZone(ctx context.Context) (string, error) {
	if OnECS() {
		task, err := ECSTask(ctx)
		if err == nil && task.Zone == "" {
			err = errors.New("the task's metadata has no zone")
		}
		return task.Zone, err
	}
	found, err := awsconfig.Load(ctx)
	if err != nil {
		return "", fmt.Errorf("read the AWS configuration: %w", err)
	}
	answer, err := imds.NewFromConfig(found).GetMetadata(ctx, &imds.GetMetadataInput{Path: "placement/availability-zone"})
	if err != nil {
		return "", fmt.Errorf("ask EC2 for the zone: %w", err)
	}
	defer answer.Content.Close()
	raw, err := io.ReadAll(io.LimitReader(answer.Content, maxMetadata))
	if err != nil {
		return "", fmt.Errorf("ask EC2 for the zone: %w", err)
	}
	zone := strings.TrimSpace(string(raw))
	if zone == "" {
		return "", errors.New("the instance's metadata has no zone")
	}
	return zone, nil
}
