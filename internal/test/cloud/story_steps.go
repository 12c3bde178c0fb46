package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
)

// checkBystanders runs the other workload of each existing VPC. It needs ECR, the log, Secrets Manager, STS and its own bucket.
func (s *story) checkBystanders(ctx context.Context) error {
	var both sync.WaitGroup
	failures := make([]error, len(s.sides))
	for i, name := range slices.Sorted(maps.Keys(s.sides)) {
		side := s.sides[name]
		if side.Bystander == nil {
			continue
		}
		both.Go(func() {
			if _, err := side.ofTheCompany().run(ctx, s.proof, side.Bystander.Command...); err != nil {
				failures[i] = fmt.Errorf("the bystander in %s: %w", name, err)
			}
		})
	}
	both.Wait()
	return errors.Join(failures...)
}

// reads checks that a client in analytics gets the first match from a topic.
func (s *story) reads(ctx context.Context, topic string) error {
	return s.sides["analytics"].reads(ctx, s.proof, topic)
}

func (s *side) reads(ctx context.Context, p *proof, topic string) error {
	log, err := s.run(ctx, p, "isthmus", "consume", topic, "--brokers", s.bootstrap, "--max", "1", "--output", `offset %o\n`)
	if err == nil && !strings.Contains(log, "offset 0") {
		err = fmt.Errorf("the client of %s reads no record: %s", s.bootstrap, log)
	}
	return err
}

// checkNetworks checks that each side can scrape its own agents and can't find the other's, and that only agents
// in the bucket's region name their zones.
func (s *story) checkNetworks(ctx context.Context) error {
	for from, client := range s.sides {
		for to, agents := range s.sides {
			host, _, _ := net.SplitHostPort(agents.bootstrap)
			_, err := client.run(ctx, s.proof, "isthmus", "health", "--http", "http://"+host+":9464/metrics")
			if from == to && err != nil {
				return err
			} else if from != to && !errors.Is(err, errFailed) {
				return errors.Join(fmt.Errorf("%s must not find the agents of %s", from, to), err)
			}
		}
	}
	sessions, err := s.shell(ctx, "isthmus session list --output json")
	hasZoneIn := func(region string) bool {
		return regexp.MustCompile(`"Zone": *"` + region + `[a-z]"`).MatchString(sessions)
	}
	if err == nil && !hasZoneIn(s.region) {
		err = fmt.Errorf("no agent knows its zone: %s", sessions)
	} else if err == nil && s.analyticsRegion != s.region && hasZoneIn(s.analyticsRegion) {
		err = fmt.Errorf("agents in another region name their zones, so each zone moves the bytes again: %s", sessions)
	}
	return err
}

func (s *story) planIsEmpty(ctx context.Context) error {
	if plan, err := s.shell(ctx, "terraform plan -no-color -input=false -detailed-exitcode"); err != nil {
		_, changes, _ := strings.Cut(plan, "Terraform will perform")
		return fmt.Errorf("%s\n%w", changes, err)
	}
	return nil
}

func (s *story) outputText(ctx context.Context, name string) (string, error) {
	return s.shell(ctx, "terraform output -raw "+name)
}

func denied(err error) bool { return hasCode(err, "AccessDenied") }

func hasCode(err error, code string) bool {
	refusal, ok := errors.AsType[smithy.APIError](err)
	return ok && refusal.ErrorCode() == code
}

// audit checks that somebody who may read all of S3 gets no record, also not by its version.
func (s *story) audit(ctx context.Context) error {
	bucket, err := s.outputText(ctx, "bucket")
	if err != nil {
		return err
	}
	return s.auditBucket(ctx, bucket, s.region)
}

func (s *story) auditBucket(ctx context.Context, bucket, region string) error {
	auditor := s3.NewFromConfig(s.production.in(region).config, func(o *s3.Options) {
		o.Credentials = stscreds.NewAssumeRoleProvider(sts.NewFromConfig(s.production.config), s.production.arn("role/isthmus-story-auditor"))
	})
	listed, err := auditor.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &bucket, Prefix: new("main/data/orders/prod/")})
	if err != nil || len(listed.Contents) == 0 {
		return errors.Join(errors.New("the auditor finds no object with records"), err)
	}
	ids := []*string{nil}
	if versions, err := auditor.ListObjectVersions(ctx, &s3.ListObjectVersionsInput{Bucket: &bucket, Prefix: listed.Contents[0].Key}); err == nil && len(versions.Versions) > 0 {
		ids = append(ids, versions.Versions[0].VersionId)
	} else if !hasCode(err, "NotImplemented") { // the stand-in has no versions
		return errors.Join(errors.New("the auditor finds no version"), err)
	}
	for _, version := range ids {
		if _, err := auditor.GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: listed.Contents[0].Key, VersionId: version}); !denied(err) {
			return errors.Join(errors.New("the auditor is not denied the records"), err)
		}
	}
	return nil
}

var roleName = regexp.MustCompile(`role/(?:\w+/)*isthmus-(main-[\w-]+)`)

// export returns the cluster's file. The story must know all roles in it, or it would leave some behind.
func (s *story) export(ctx context.Context) (string, error) {
	text, err := s.shell(ctx, "isthmus export")
	for _, found := range roleName.FindAllStringSubmatch(text, -1) {
		if !slices.Contains(strings.Fields(terraformRoles+" "+commandRoles), found[1]) {
			err = errors.Join(err, fmt.Errorf("delete the role isthmus-%s yourself: the story doesn't know it", found[1]))
		}
	}
	return text, err
}

// keeps runs a section of the manual, and checks that the cluster's file has lost no line. It may have gained some only if grows is set.
func (s *story) keeps(ctx context.Context, section string, grows bool) error {
	before, err := s.export(ctx)
	if err != nil {
		return err
	}
	err = s.follow(ctx, operations, section)
	after, failed := s.export(ctx)
	if err := errors.Join(err, failed); err != nil {
		return err
	}
	lines := slices.Collect(strings.Lines(after))
	for line := range strings.Lines(before) {
		i := slices.Index(lines, line)
		if i < 0 {
			return fmt.Errorf("the export has lost %q", line)
		}
		lines = slices.Delete(lines, i, i+1)
	}
	if !grows && len(lines) > 0 {
		return fmt.Errorf("the export has gained %q", lines)
	}
	return nil
}

// addMirror also gives the control plane a new access config, which doesn't know the partner.
func (s *story) addMirror(ctx context.Context) error {
	if err := s.keeps(ctx, "Add a mirror", true); err != nil {
		return err
	}
	_, err := s.shell(ctx, "isthmus mirror describe matches-public --wait "+(s.timeout/2).String())
	if err == nil {
		err = s.await(ctx, func() error { return s.reads(ctx, "matches-public") })
	}
	if err != nil {
		status, failed := s.shell(ctx, "isthmus status || true")
		return errors.Join(err, errors.New(status), failed)
	}
	return nil
}

func (s *story) revokeAnalytics(ctx context.Context) error {
	if err := s.reads(ctx, "matches"); err != nil {
		return err
	}
	if err := errors.Join(s.follow(ctx, gameStudio, "Revoke"), s.keeps(ctx, "Apply again", false)); err != nil {
		return err
	}
	if err := s.reads(ctx, "matches"); !errors.Is(err, errFailed) {
		return errors.Join(errors.New("analytics is not refused"), err)
	}
	text, err := s.export(ctx)
	roles := regexp.MustCompile(`isthmus-main-\w+-analytics-fetch`).FindAllString(text, -1)
	if err != nil || len(roles) == 0 {
		return errors.Join(errors.New("the export names no role of analytics"), err)
	}
	return s.isClosed(ctx, roles...)
}

// isClosed checks that roles at the bucket are closed. Only ECS may assume the role of agents, so the story can't try them.
func (s *story) isClosed(ctx context.Context, roles ...string) error {
	for _, role := range roles {
		policies, err := iam.NewFromConfig(s.production.config).ListRolePolicies(ctx, &iam.ListRolePoliciesInput{RoleName: &role})
		if err != nil || !slices.Contains(policies.PolicyNames, "IsthmusRevoked") {
			return errors.Join(fmt.Errorf("the role %s is not closed", role), err)
		}
	}
	return nil
}

// storeCertificate stores the user's certificate and its key in two new secrets of production.
func (s *story) storeCertificate(ctx context.Context, name string) (certARN, keyARN string, err error) {
	store := func(part, file string) (string, error) {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		var created struct{ ARN string }
		secret := object{"Name": "isthmus-story-" + name + "-" + part, "SecretString": string(text), "ClientRequestToken": rand.Text() + rand.Text()}
		if err := s.production.call(ctx, "secretsmanager", "CreateSecret", secret, &created); err != nil {
			return "", err
		}
		s.secrets = append(s.secrets, created.ARN)
		return created.ARN, nil
	}
	if certARN, err = store("cert", s.tlsCert); err == nil {
		keyARN, err = store("key", s.tlsKey)
	}
	return certARN, keyARN, err
}

// useTLS gives production's agents the user's certificate, and writes over TLS.
func (s *story) useTLS(ctx context.Context) error {
	certARN, keyARN, err := s.storeCertificate(ctx, "prod")
	if err != nil {
		return err
	}
	tls := object{"domain": s.tlsDomain, "cert_arn": certARN, "key_arn": keyARN}
	if err := s.setVariables(example, "tls", object{"tls": object{"prod": tls}}); err != nil {
		return err
	}
	if err := errors.Join(s.keeps(ctx, "Apply again", false), s.readOutputs(ctx)); err != nil {
		return err
	}
	production := s.sides["production"]
	_, err = production.run(ctx, s.proof, "isthmus", "produce", "hello", "--value", "over TLS")
	return err
}
