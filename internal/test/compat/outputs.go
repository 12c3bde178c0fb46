package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// script is what an operator does in a cluster with records in it, one command per line. The words of the command are
// joined with slashes, which sets them apart from its arguments. Words in braces are filled in by expand. The fields
// that a command prints as JSON and the exit code of every line are promises.
//
// A release knows only the lines that the script had when the release was recorded.
const script = `
version -o json
control/status -o json
share/create archive --bucket file:///proc/self/cwd/archive --role prod/produce=arn:aws:iam::111111111111:role/a,id -o json
share/alter archive --region eu-west-1 --kms-key arn:aws:kms:eu-west-1:111111111111:key/k --account 111111111111 -o json
share/describe archive -o json
share/list -o json
share/canary archive -o json
group/create partner --roles fetch --zones a,b --note text --bytes-in 1MiB --bytes-out 1MiB --connections 5 --partitions 5 --producer-ids 5 --requests 5 -o json
group/create analytics -o json
group/create analytics -o json
group/alter partner --note other -o json
group/rotate analytics -o json
group/describe partner -o json
group/describe analytics -o json
group/list -o json
grant/create --group prod --access produce --create-topics -o json
grant/create --group analytics --access fetch -o json
grant/create --group partner --access fetch --share default --topic events --until 30d -o json
grant/create writers --group partner --access produce --share archive --prefix x- --create-topics -o json
grant/alter writers --until never -o json
grant/describe partner-fetch-default -o json
grant/list -o json
topic/create other --partitions 2 --config retention.ms=86400000 -o json
topic/alter other --partitions 3 --config max.message.bytes=1000000 -o json
topic/describe other -o json
topic/describe events -o json
topic/list -o json
topic/delete other -o json
topic/describe nosuch -o json
topic/nosuch
topic/list --nosuch
topic/create
consumer-group/list -o json
consumer-group/describe readers -o json
consumer-group/reset readers --topic events --to earliest -o json
transaction/list -o json
transaction/describe nosuch -o json
session/list -o json
audit -o json
cost --control {control} -o json
topic/create load --partitions 1 -o json
topic/create both --partitions 1 -o json
bench/produce --brokers {produce} --topic load --partitions 1 --rate 100 --for 1s --warmup 0s -o json
bench/fetch --brokers {fetch} --topic load --for 1s -o json
bench/e2e --brokers {produce} --consume-brokers {fetch} --topic both --partitions 1 --rate 100 --for 1s --warmup 0s -o json
segment/dump {segment}
segment/verify {segment}
segment/verify control/node.json
iam/whoami --region eu-west-1 --sts-endpoint {sts} -o json
doctor --bucket {s3} --sts-endpoint {sts} --role produce --role-arn arn:aws:iam::111111111111:role/a --cluster c --share s --group g -o json
doctor --nosuch
iam/policy --role produce --bucket acme --cluster c --share s --group g --region eu-west-1
iam/session-policy --role fetch --bucket acme --cluster c --share s --region eu-west-1
iam/trust --cluster c --group g --principal arn:aws:iam::222222222222:role/a
iam/bucket-policy --bucket acme --cluster c
iam/kms-policy --bucket acme --cluster c --region eu-west-1 --account 111111111111 --encrypt-role arn:aws:iam::111111111111:role/a
iam/source-policy --assume-role arn:aws:iam::111111111111:role/a
iam/endpoint-policy --bucket acme --account 111111111111 --region eu-west-1
iam/simulate --policy policy.json --action s3:PutObject --resource arn:aws:s3:::b/x -o json
iam/simulate --policy policy.json --action s3:PutObject --resource arn:aws:s3:::b/x --expect deny -o json
control/confirm-clock -o json
grant/delete writers -o json
grant/delete partner-fetch-default -o json
group/delete partner -o json
share/delete archive -o json
control/admin-cert --data-dir control --out admin
binding/create me --uri spiffe://lab/me --admin -o json
topic/list
apply -f bindings.yaml {admin}
binding/describe agents -o json {admin}
binding/alter agents --max-agents 6 -o json {admin}
binding/list -o json {admin}
binding/delete agents -o json {admin}
session/end 1 -o json {admin}
`

// files are what the commands of script read.
var files = map[string]string{
	"policy.json": `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:PutObject", "Resource": "*"}]}`,
	"bindings.yaml": `bindings:
- name: agents
  match: {method: mtls, uri: 'spiffe://lab/agent'}
  grant: {cluster: isthmus, group: lab, roles: [produce, fetch], id_prefixes: [lab-], shares: [default], max_agents: 5}
`,
}

// recordOutputs runs the script.
func (c *cluster) recordOutputs(ctx context.Context, s Surface) error {
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	aws, err := startStandIns()
	if err != nil {
		return err
	}
	defer aws.close()
	expand, err := c.expand(aws)
	if err != nil {
		return err
	}
	if err := c.awaitThroughput(ctx); err != nil {
		return err
	}
	for line := range strings.Lines(strings.TrimSpace(script)) {
		command, args, _ := strings.Cut(strings.TrimSpace(line), " ")
		command = strings.ReplaceAll(command, "/", " ")
		a, err := c.run(ctx, c.dir, append(aws.credentials(), "ISTHMUS_CONTROL="+c.address), strings.Fields(command+" "+expand.Replace(args))...)
		if err != nil {
			return err
		}
		s.add("exit %s: %d", strings.TrimSpace(command+" "+args), a.code)
		s.addJSON("json "+command+":", a.stdout)
	}
	return nil
}

// awaitThroughput waits until the status has all its fields. A new leader reports no throughput in its first seconds.
func (c *cluster) awaitThroughput(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	for {
		status, err := c.operator(ctx, "control status")
		if err != nil || !noThroughput.MatchString(status) {
			return err
		}
		time.Sleep(pollInterval)
	}
}

var noThroughput = regexp.MustCompile(`"Throughput":\s*null`)

// expand fills in the words in braces.
func (c *cluster) expand(aws *standIns) (*strings.Replacer, error) {
	segments, err := filepath.Glob(filepath.Join(c.dir, "bucket/isthmus/data/default/*/*/*"))
	if err != nil {
		return nil, err
	}
	if len(segments) == 0 {
		return nil, fmt.Errorf("the cluster has stored no segment in %s", c.dir)
	}
	return strings.NewReplacer("{control}", c.address, "{produce}", c.produce, "{fetch}", c.fetch, "{segment}", segments[0],
		"{sts}", aws.sts.URL, "{s3}", "s3://bucket?region=eu-west-1&path-style=true&endpoint="+aws.s3.URL,
		"{admin}", "--control-ca admin/ca.crt --login mtls --login-cert admin/admin.crt --login-key admin/admin.key"), nil
}

// addJSON adds a line for each field of each document in text. Text that isn't JSON adds nothing.
func (s Surface) addJSON(start, text string) {
	for documents := json.NewDecoder(strings.NewReader(text)); ; {
		var document any
		if err := documents.Decode(&document); err != nil {
			return
		}
		s.addShape(start, "", document)
	}
}

// addShape adds the path and the type of a value and of all below it.
func (s Surface) addShape(start, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		s.add("%s %s object", start, path+".")
		for key, inner := range value {
			s.addShape(start, path+"."+varying.ReplaceAllString(key, "N"), inner)
		}
	case []any:
		s.add("%s %s array", start, path+"[]")
		for _, inner := range value {
			s.addShape(start, path+"[]", inner)
		}
	case nil: // a later version may have a value here
	default:
		s.add("%s %s %s", start, path, map[string]string{"string": "string", "float64": "number", "bool": "boolean"}[fmt.Sprintf("%T", value)])
	}
}

// varying is a key that differs between two runs.
var varying = regexp.MustCompile(`^[0-9]+$`)
