package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

type object = map[string]any

// targets has the host and the prefix of actions of each service. The story needs so few calls that their SDKs aren't worth compiling.
var targets = map[string][2]string{
	"ecr":            {"api.ecr", "AmazonEC2ContainerRegistry_V20150921"},
	"ecs":            {"ecs", "AmazonEC2ContainerServiceV20141113"},
	"logs":           {"logs", "Logs_20140328"},
	"secretsmanager": {"secretsmanager", "secretsmanager"},
	"tagging":        {"tagging", "ResourceGroupsTaggingAPI_20170126"},
}

// call calls an action of a service that speaks JSON. result may be nil.
func (a *account) call(ctx context.Context, service, action string, request, result any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	header := http.Header{"X-Amz-Target": {targets[service][1] + "." + action}, "Content-Type": {"application/x-amz-json-1.1"}}
	if body, err = a.post(ctx, service, targets[service][0], header, body); err != nil || result == nil {
		return err
	}
	return json.Unmarshal(body, result)
}

func (a *account) post(ctx context.Context, service, host string, header http.Header, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+"."+a.config.Region+".amazonaws.com/", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = header
	keys, err := a.config.Credentials.Retrieve(ctx)
	sum := sha256.Sum256(body)
	if err := errors.Join(err, v4.NewSigner().SignHTTP(ctx, keys, request, hex.EncodeToString(sum[:]), service, a.config.Region, time.Now())); err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", service, header.Get("X-Amz-Target"), response.Status, body)
	}
	return body, err
}

// tagged lists the resources that have a tag of the modules or of the company.
func (a *account) tagged(ctx context.Context) (list string, err error) {
	for _, key := range []string{"isthmus:cluster", "isthmus:network", "isthmus:story"} {
		var found struct {
			ResourceTagMappingList []struct{ ResourceARN string }
		}
		err = errors.Join(err, a.call(ctx, "tagging", "GetResources", object{"TagFilters": []object{{"Key": key}}, "ResourcesPerPage": 100}, &found))
		for _, r := range found.ResourceTagMappingList {
			list += "  " + r.ResourceARN + "\n"
		}
	}
	return list, err
}

// clients is the company's cluster of ECS, and its log group.
const clients = "isthmus-story"

// side is an account with its clients. The exported fields are outputs of the company's Terraform, and the others of the example.
type side struct {
	*account
	Definitions map[string]string
	Bystander   []string
	Groups      []string `json:"security_group_ids"`
	VPC         struct {
		ID      string   `json:"id"`
		Subnets []string `json:"subnet_ids"`
		Public  []string `json:"public_subnet_ids"`
	}

	bootstrap, group string
	subnets          []string

	mu      sync.Mutex
	started []string
}

func taskName(program string) string { return strings.TrimSuffix(program, ".sh") }

// start starts a client with what Terraform has printed, and returns its ARN. The program chooses the image.
func (s *side) start(ctx context.Context, command ...string) (string, error) {
	definition := s.Definitions[taskName(command[0])]
	if command[0] == "isthmus" { // which is the image's entry point
		command = command[1:]
	}
	return s.runTask(ctx, definition, s.subnets, []string{s.group}, command)
}

func (s *side) runTask(ctx context.Context, definition string, subnets, groups, command []string) (string, error) {
	var started struct {
		Tasks    []described
		Failures []object
	}
	err := s.call(ctx, "ecs", "RunTask", object{
		"cluster": clients, "launchType": "FARGATE", "taskDefinition": definition,
		"networkConfiguration": object{"awsvpcConfiguration": object{"subnets": subnets, "securityGroups": groups}},
		"overrides":            object{"containerOverrides": []object{{"name": "client", "command": command}}},
	}, &started)
	if err != nil || len(started.Tasks) == 0 {
		return "", errors.Join(fmt.Errorf("start %v: %v", command, started.Failures), err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.started = append(s.started, started.Tasks[0].TaskArn)
	return started.Tasks[0].TaskArn, nil
}

type described struct {
	TaskArn, LastStatus, HealthStatus, StoppedReason string
	Containers                                       []struct{ ExitCode *int }
}

func (a *account) describe(ctx context.Context, cluster string, tasks ...string) ([]described, error) {
	var found struct{ Tasks []described }
	err := a.call(ctx, "ecs", "DescribeTasks", object{"cluster": cluster, "tasks": tasks}, &found)
	return found.Tasks, err
}

// errFailed means that a client has run, and has exited with another code than 0.
var errFailed = errors.New("the client has failed")

// finish waits until a task has ended, and returns its log.
func (s *side) finish(ctx context.Context, p *proof, task string, expected time.Duration) (string, error) {
	var found []described
	err := p.awaitFor(ctx, expected+2*p.timeout, func() (err error) {
		if found, err = s.describe(ctx, clients, task); err == nil && (len(found) != 1 || found[0].LastStatus != "STOPPED") {
			err = fmt.Errorf("the task hasn't ended: %+v", found)
		}
		return err
	})
	if err != nil {
		return "", err
	} else if len(found[0].Containers) == 0 || found[0].Containers[0].ExitCode == nil {
		return "", fmt.Errorf("the task can't start: %s", found[0].StoppedReason)
	}
	log, err := s.log(ctx, task)
	if code := *found[0].Containers[0].ExitCode; code != 0 {
		return log, errors.Join(fmt.Errorf("%w with %d:\n%s", errFailed, code, lastLines(log, 20)), err)
	}
	return log, err
}

// run runs a client to its end, and returns its log.
func (s *side) run(ctx context.Context, p *proof, command ...string) (string, error) {
	task, err := s.start(ctx, command...)
	if err != nil {
		return "", err
	}
	log, err := s.finish(ctx, p, task, 0)
	if err != nil {
		err = fmt.Errorf("%s: %w", strings.Join(command, " "), err)
	}
	return log, err
}

func (s *side) log(ctx context.Context, task string) (log string, err error) {
	for request := (object{"logGroupName": clients, "logStreamName": "story/client/" + path.Base(task), "startFromHead": true}); ; {
		var page struct {
			Events           []struct{ Message string }
			NextForwardToken string
		}
		if err := s.call(ctx, "logs", "GetLogEvents", request, &page); err != nil {
			return log, err
		}
		for _, e := range page.Events {
			log += e.Message + "\n"
		}
		if request["nextToken"] == page.NextForwardToken { // the end has no other sign
			return log, nil
		}
		request["nextToken"] = page.NextForwardToken
	}
}

// stopTasks stops the clients that still run, because their interfaces would keep security groups and subnets from being deleted.
func (s *side) stopTasks(ctx context.Context, p *proof) error {
	for _, task := range s.started {
		err := p.await(ctx, func() error {
			found, err := s.describe(ctx, clients, task)
			if err != nil || len(found) == 0 || found[0].LastStatus == "STOPPED" { // ECS forgets a task after an hour
				return err
			}
			return errors.Join(errors.New("a client doesn't stop"), s.call(ctx, "ecs", "StopTask", object{"cluster": clients, "task": task}, nil))
		})
		if err != nil {
			return err
		}
	}
	s.started = nil
	return nil
}
