package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/isthmusdata/isthmus/internal/test/rehearsal"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

const (
	manual     = "docs/start/two-accounts.md"
	operations = "docs/operate/aws.md"
	gameStudio = "examples/game-studio/README.md"
	example    = "examples/two-accounts"
	company    = "internal/test/cloud/company"
)

// story runs the manual's commands for examples/two-accounts in a copy of the checkout. Its clients are tasks of Fargate.
type story struct {
	*proof
	partner                    account
	checkout, address, ami     string
	tlsCert, tlsKey, tlsDomain string
	analyticsRegion            string
	existing, docker           bool
	load                       time.Duration
	chosen                     string

	sides   map[string]*side
	invited partnersSide
	guest   guest
	pair    pair
	secrets []string
	state   string
	stays   bool // not everything was destroyed

	hasRecoveryRole bool

	gameServer, flink string // the tasks that run through the deployments

	statusLog     string // the log group that the alarms read, once they are on
	beforeDestroy string // a command that precedes terraform destroy
}

func (s *story) addFlags(f *flag.FlagSet) {
	f.StringVar(&s.checkout, "checkout", ".", "story terraform: the repository")
	f.StringVar(&s.address, "address", "", "story terraform: the public IPv4 address of this machine")
	f.StringVar(&s.partner.profile, "partner", "", "story terraform: AWS profile of the invited partner; default: that of analytics")
	f.BoolVar(&s.existing, "existing", false, "story terraform: first create VPCs with other workloads, and use these")
	f.StringVar(&s.analyticsRegion, "analytics-region", "", "story terraform: region of analytics; default: that of production")
	f.StringVar(&s.pair.region, "standby-region", "", "story terraform: add a standby in this region, and switch there and back")
	f.StringVar(&s.ami, "ami", "", "story terraform: run the control nodes on EC2, with this image")
	f.BoolVar(&s.docker, "docker", false, "story terraform: build examples/game-studio with Docker, and run its server and Flink; default: isthmus writes and reads")
	f.StringVar(&s.tlsCert, "tls-cert", "", "story terraform: file with a publicly trusted certificate for kafka.DOMAIN and *.kafka.DOMAIN; default: no TLS and no guest")
	f.StringVar(&s.tlsKey, "tls-key", "", "story terraform: file with its key")
	f.StringVar(&s.tlsDomain, "tls-domain", "", "story terraform: its DOMAIN")
	f.DurationVar(&s.load, "load", 5*time.Minute, "story terraform: how long each task of the load writes")
	f.StringVar(&s.chosen, "steps", "", "story terraform: pattern of the steps to run after the topic exists; default: all. Without destroy, everything stays")
}

const storyQuestion = `This follows %s in the region %s, in the accounts %s and %s.

It creates two VPCs with endpoints, load balancers, about ten tasks of Fargate, a bucket, a table, two KMS keys, two repositories and roles.
It takes about two hours, and costs an estimated 2 to 3 US dollars. Then it destroys everything, and lists what is left.

Each account needs a quota of 16 vCPUs of Fargate. A new account has only 6.

Go on? Type yes: `

// The names of roles, after isthmus-. Terraform creates the first, and the manual's commands the others.
const (
	terraformRoles = "main-control main-node story-start agent-prod agent-analytics agent-maintenance agent-mirror agent-prod-clients agent-analytics-clients " +
		"agent-partner agent-acme agent-story story-recovery main-orders-prod-produce main-orders-analytics-fetch main-orders-maintenance-jobs " +
		"main-standby main-standby-node"
	commandRoles = "main-default-maintenance-jobs main-orders-partner-fetch main-orders-acme-fetch main-orders-mirror-fetch " +
		"main-public-mirror-produce main-public-mirror-fetch main-public-maintenance-jobs main-public-analytics-fetch"
)

// check refuses accounts that have something with the story's names, because the story would change and delete it.
func (s *story) check(ctx context.Context) (question string, err error) {
	s.name = "/isthmus-main-" // the report keeps the names of such roles
	s.partner.profile = cmp.Or(s.partner.profile, s.analytics.profile)
	if s.checkout, err = filepath.Abs(s.checkout); err != nil {
		return "", err
	}
	if err := hasLocalState(filepath.Join(s.checkout, example)); err != nil {
		return "", err
	}
	if _, err := regexp.Compile(s.chosen); err != nil || address.FindString(s.address) != s.address || s.address == "" {
		return "", errors.Join(errors.New("ADDRESS must be this machine's public IPv4 address, and -steps a pattern"), err)
	}
	s.analyticsRegion = cmp.Or(strings.ToLower(strings.TrimSpace(s.analyticsRegion)), s.region)
	if err := errors.Join(s.checkStandbyRegion(), s.partner.connect(ctx, s.region), s.analytics.connect(ctx, s.analyticsRegion)); err != nil {
		return "", err
	}
	accounts, regions := []*account{&s.production, &s.analytics, &s.partner}, slices.Compact([]string{s.region, s.analyticsRegion})
	if s.pair.region != "" {
		accounts, regions = append(accounts, s.production.in(s.pair.region)), append(regions, s.pair.region)
	}
	for _, a := range accounts {
		for name := range strings.FieldsSeq(terraformRoles + " " + commandRoles) {
			_, err := iam.NewFromConfig(a.config).GetRole(ctx, &iam.GetRoleInput{RoleName: new("isthmus-" + name)})
			if _, missing := errors.AsType[*iamtypes.NoSuchEntityException](err); !missing {
				return "", errors.Join(fmt.Errorf("account %s must not have the role isthmus-%s", a.id, name), err)
			}
		}
		err := a.call(ctx, "ecr", "DescribeRepositories", object{"repositoryNames": []string{"isthmus"}}, nil)
		if err == nil || !strings.Contains(err.Error(), "RepositoryNotFoundException") {
			return "", errors.Join(fmt.Errorf("account %s must not have the repository isthmus", a.id), err)
		}
	}
	return fmt.Sprintf(storyQuestion, manual, strings.Join(regions, " and "), s.production.id, s.analytics.id), nil
}

var backend = regexp.MustCompile(`(?m)^\s*"?(backend|cloud)"?\s*[{":]`)

// hasLocalState refuses a folder to which the user has added a backend, whose state may be that of a real cluster.
func hasLocalState(folder string) error {
	plain, errPlain := filepath.Glob(folder + "/*.tf")
	asJSON, errJSON := filepath.Glob(folder + "/*.tf.json")
	for _, file := range append(plain, asJSON...) {
		if text, err := os.ReadFile(file); err != nil || backend.Match(text) {
			return errors.Join(fmt.Errorf("%s must have no backend: run the story in a clean checkout", file), err)
		}
	}
	return errors.Join(errPlain, errJSON)
}

// prove runs the steps until one fails, and then destroys everything. The bystanders must still work after each step.
func (s *story) prove(ctx context.Context) (passed bool) {
	follows := func(page string, sections ...string) func(context.Context) error {
		return func(ctx context.Context) error { return s.follow(ctx, page, sections...) }
	}
	const always = 3
	chosen, passed := regexp.MustCompile(s.chosen), true
	for i, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"company", s.found}, {"apply", s.apply}, {"topic", s.createTopics},
		{"record", s.seeARecord}, {"count", s.count}, {"log table", s.checkLogTable},
		{"networks", s.checkNetworks}, {"empty plan", s.planIsEmpty}, {"auditor", s.audit},
		{"alarm", s.raiseAlarms},
		{"partner", s.addPartner}, {"refused access", s.refuseAccess}, {"mirror", s.addMirror}, {"revoke partner", s.revokePartner},
		{"wrong pin", s.underLoad(s.deployWrongPin)},
		{"start flink", s.startFlink}, {"scale", s.underLoad(s.underFlink(s.thenAutoscale(follows(operations, "Scale"))))},
		{"upgrade", s.underLoad(s.underFlink(s.upgrade))}, {"stop flink", s.stopFlink},
		{"undo upgrade", s.underLoad(s.rollBack)},
		{"guest", s.inviteGuest}, {"renew guest", s.renewGuest}, {"revoke guest", s.revokeGuest},
		{"stop nodes", s.underLoad(s.stopNodes)},
		{"leave table", s.underLoad(s.leaveLogTable)},
		{"restore", s.restore},
		{"standby", s.addStandby}, {"switch", s.switchRegions}, {"switch back", s.switchBack},
		{"tls", s.useTLS}, {"revoke analytics", s.revokeAnalytics},
	} {
		if !passed || (i >= always && !isChosen(chosen, step.name)) || s.lacksOptions(step.name) {
			s.results = append(s.results, result{name: step.name, skipped: true})
			continue
		}
		passed = s.step(ctx, step.name, func(ctx context.Context) error { return errors.Join(step.do(ctx), s.checkBystanders(ctx)) })
	}
	whole, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Hour)
	defer cancel()
	if s.stays = true; !chosen.MatchString("destroy") {
		return passed
	}
	s.stays = !s.step(whole, "destroy", s.destroy)
	return passed && !s.stays
}

// isChosen adds the steps that a chosen step needs: the one that writes records and pushes the image of Flink, and those that start and stop Flink.
func isChosen(chosen *regexp.Regexp, step string) bool {
	neededBy := map[string][]string{
		"upgrade":     {"undo upgrade"},
		"standby":     {"switch", "switch back"},
		"switch":      {"switch back"},
		"guest":       {"renew guest", "revoke guest"},
		"partner":     {"refused access", "revoke partner"},
		"count":       {"partner", "refused access", "revoke partner", "mirror", "restore", "revoke analytics", "scale", "upgrade", "start flink", "stop flink"},
		"start flink": {"scale", "upgrade", "stop flink"},
		"stop flink":  {"scale", "upgrade", "start flink"},
	}
	return chosen.MatchString(step) || slices.ContainsFunc(neededBy[step], chosen.MatchString)
}

// lacksOptions reports whether a step needs a certificate, Docker, a standby or a kind of control nodes that the user hasn't chosen.
func (s *story) lacksOptions(step string) bool {
	switch step {
	case "restore", "log table", "leave table": // these are for nodes without volumes
		return s.ami != ""
	case "standby", "switch", "switch back":
		return s.pair.region == ""
	case "tls": // a standby would need secrets of its own
		return s.tlsCert == "" || s.pair.region != ""
	case "guest", "renew guest", "revoke guest":
		return s.tlsCert == ""
	case "start flink", "stop flink":
		return !s.docker
	}
	return false
}

var resourceID = regexp.MustCompile(`\b([a-z]+-)+(svc-)?[0-9a-f]{8,}\b|\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[0-9a-f]{16,}\b|\b(ns|srv)-\w{16,}\b|\bZ[0-9A-Z]{12,}\b`)

func (s *story) report() string {
	for i, r := range s.results {
		if r.err != nil {
			s.results[i].err = errors.New(s.anonymous(r.err.Error()))
		}
	}
	if s.state == "" {
		return s.proof.report()
	}
	return s.proof.report() + "\nThe state, as far as the rehearsal models it:\n" + s.redact(s.anonymous(s.state))
}

var profile = regexp.MustCompile(`(?i)(profile *= *|-profile )("[^"]*"|'[^']*'|\S+)`)

// anonymous removes the ids of resources, and the names of the user's profiles and domain.
func (s *story) anonymous(text string) string {
	if s.tlsDomain != "" {
		text = strings.ReplaceAll(text, s.tlsDomain, "DOMAIN")
	}
	return profile.ReplaceAllString(resourceID.ReplaceAllString(text, "ID"), "${1}NAME")
}

// found copies the checkout, pushes the image, and creates what a company has before isthmus.
func (s *story) found(ctx context.Context) error {
	s.sides = map[string]*side{"production": {account: &s.production}, "analytics": {account: &s.analytics}}
	if err := s.copyCheckout(ctx); err != nil {
		return err
	}
	if err := s.follow(ctx, manual, "Push the image"); err != nil {
		return err
	}
	images := object{}
	for name := range s.sides {
		command := `echo "$IMAGE"`
		if name == "analytics" && s.existing { // the bystander runs before the example lets analytics pull production's image
			command = fmt.Sprintf("make -s push PROFILE=%s REGION=%s | tail -1", shell.Quote(s.analytics.profile), s.analyticsRegion)
		}
		pushed, err := s.shell(ctx, command)
		if err != nil {
			return err
		}
		images[name] = strings.TrimSpace(pushed)
	}
	profiles := object{"production": s.production.profile, "analytics": s.analytics.profile}
	if err := s.setVariables(company, "story", object{"region": s.region, "analytics_region": s.analyticsRegion, "profiles": profiles, "images": images, "vpcs": s.existing}); err != nil {
		return err
	}
	created, err := s.shell(ctx, "(cd "+company+" && terraform init >&2 && terraform apply >&2 && terraform output -json accounts)")
	if err != nil {
		return err
	}
	var both map[string]json.RawMessage
	err = json.Unmarshal([]byte(created), &both)
	for name, side := range s.sides {
		err = errors.Join(err, json.Unmarshal(both[name], side))
	}
	return err
}

// apply follows the manual. It sets the variables that the manual shows for existing VPCs, another region and EC2.
func (s *story) apply(ctx context.Context) (err error) {
	variables := object{}
	if own, other := s.sides["production"].VPC, s.sides["analytics"].VPC; s.existing {
		variables["production_vpc"], variables["analytics_vpc"] = own, object{"id": other.ID, "subnet_ids": other.Subnets}
		s.obeyOrganization(variables)
	}
	if s.analyticsRegion != s.region {
		variables["analytics_region"] = s.analyticsRegion
	}
	if s.ami != "" {
		variables["control_on_ec2"], variables["zones"] = object{"ami_id": s.ami, "volumes": true}, 3
	}
	if err := s.setVariables(example, "company", variables); err != nil {
		return err
	}
	if err := s.follow(ctx, manual, "Apply"); err != nil {
		return err
	}
	s.state, err = rehearsal.Describe(s.path(example, "terraform.tfstate"))
	return errors.Join(err, s.readOutputs(ctx))
}

func (s *story) readOutputs(ctx context.Context) error {
	text, err := s.shell(ctx, "terraform output -json")
	if err != nil {
		return err
	}
	var outputs map[string]struct{ Value json.RawMessage }
	var clients map[string]clientTasks
	err = errors.Join(json.Unmarshal([]byte(text), &outputs), json.Unmarshal(outputs["clients"].Value, &clients))
	for name, side := range s.sides {
		side.clientTasks, err = clients[name], errors.Join(err, json.Unmarshal(outputs[name+"_bootstrap"].Value, &side.bootstrap))
	}
	return err
}

func (s *story) createTopics(ctx context.Context) error {
	if err := s.follow(ctx, manual, "Create a topic"); err != nil {
		return err
	}
	return s.follow(ctx, gameStudio, "Create the topic")
}

func (s *story) setVariables(folder, name string, values object) error {
	text, err := json.Marshal(values)
	return errors.Join(err, os.WriteFile(s.path(folder, name+".auto.tfvars.json"), text, 0o600))
}

const (
	forgetVolumes = `touch volumes-forgotten; terraform state list | { grep aws_ebs_volume || true; } | xargs -r -d '\n' terraform state rm`
	// The manual's apply may fail for the same reason as a step before. What is protected needs only a part of that apply.
	unprotect = "[ -e volumes-forgotten ] || terraform apply -target=module.bucket -target=module.control_plane || true"
)

// destroy follows the manual as far as a failure has left anything, and then deletes what the manual says stays.
func (s *story) destroy(ctx context.Context) error {
	var failures []error
	try := func(_ any, err error) { failures = append(failures, err) }
	applied := func(folder string) bool { _, err := os.Stat(s.path(folder, "terraform.tfstate")); return err == nil }
	for _, side := range slices.AppendSeq(slices.Collect(maps.Values(s.sides)), maps.Values(s.pair.sides)) {
		try(nil, side.stopTasks(ctx, s.proof))
	}
	try(nil, s.destroyPartner(ctx))
	if applied(example) {
		if s.ami != "" { // as docs/start/terraform.md says. A later apply would create new volumes
			s.beforeDestroy = forgetVolumes
		}
		if err := s.follow(ctx, operations, "Destroy"); err != nil {
			try(nil, err)
			try(s.shell(ctx, unprotect+"\n"+s.beforeDestroy+"\nterraform destroy"))
		}
	}
	if applied(company) {
		try(s.shell(ctx, "cd "+shell.Quote(s.path(company))+" && terraform destroy"))
	}
	for name := range strings.FieldsSeq(commandRoles) {
		try(nil, errors.Join(s.partner.deleteRole(ctx, "isthmus-"+name), s.production.deleteRole(ctx, "isthmus-"+name)))
	}
	for _, arn := range s.secrets {
		try(nil, s.production.call(ctx, "secretsmanager", "DeleteSecret", object{"SecretId": arn, "ForceDeleteWithoutRecovery": true}, nil))
	}
	accounts := []*account{&s.production, &s.analytics}
	if s.pair.region != "" {
		accounts = append(accounts, s.production.in(s.pair.region), s.analytics.in(s.pair.region))
	}
	for _, a := range accounts {
		if err := a.call(ctx, "ecr", "DeleteRepository", object{"repositoryName": "isthmus", "force": true}, nil); err != nil && !strings.Contains(err.Error(), "NotFound") {
			try(nil, err)
		}
		left, err := a.tagged(ctx)
		try(fmt.Fprintf(s.progress, "In account %s, these still have a tag of isthmus. AWS lists deleted ones for a while, but volumes cost money:\n%s", a.id, left))
		try(nil, err)
	}
	return errors.Join(failures...)
}
