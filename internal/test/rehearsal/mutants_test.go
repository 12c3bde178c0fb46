package rehearsal

import (
	"os"
	"strings"
	"testing"
)

// edit replaces a text wherever a file has it.
type edit struct{ file, old, new string }

const (
	twoAccounts = "examples/two-accounts/"
	modules     = "terraform/modules/"
	accessFile  = "control/access/access_file_apply.go"
)

// mutants are faults that the modules or the program have had. The story must fail at this step, and for this reason.
var mutants = []struct {
	name, step, reason string
	before             string // a step that must have run
	logged             string // by an agent or a control node, if only its log has the cause
	existing           bool
	twoRegions         bool
	edits              []edit
}{
	{name: "apostrophe", step: "apply", reason: "Invalid description", edits: []edit{
		{modules + "agent-group/network.tf", "the agents of the group", "the group's agents"},
	}},
	{name: "closed-endpoints", step: "apply", reason: "the bystander in production", existing: true, edits: []edit{
		{modules + "network/endpoints.tf", "toset(local.cidrs)", "toset([])"},
	}},
	{name: "restricted-s3", step: "apply", reason: "the bystander in production", existing: true, edits: []edit{
		{modules + "network/endpoints.tf", `vpc_endpoint_type = "Gateway"`, `vpc_endpoint_type = "Gateway"
policy = jsonencode({ Version = "2012-10-17", Statement = [
  { Effect = "Allow", Principal = "*", Action = "s3:*", Resource = ["arn:aws:s3:::isthmus-2*", "arn:aws:s3:::prod-*"] },
] })`},
	}},
	{name: "no-pin", step: "apply", reason: "main/meta/pin", edits: []edit{
		{modules + "control-plane/pin.tf", `"meta/pin"`, `"meta/pins"`},
	}},
	{name: "no-operator", step: "topic", reason: "is in no binding", edits: []edit{
		{twoAccounts + "main.tf", `"first-operator" => o.input`, `"first-operator" => "${local.iam}:${local.production}:role/isthmus-operators"`},
	}},
	{name: "no-pull", step: "apply", reason: "ecr:BatchGetImage", edits: []edit{
		{twoAccounts + "image.tf", "local.registry.account == local.production ? 1 : 0", "0"},
	}},
	{name: "closed-control-port", step: "apply", reason: "the control plane is not answering", edits: []edit{
		{modules + "control-plane/network.tf", "= local.port\n", "= 443\n"},
	}},
	{name: "client-without-brokers", step: "record", reason: "write in production", edits: []edit{
		{modules + "agent-group/client_tasks.tf", `"ISTHMUS_BROKERS"`, `"BROKERS"`},
	}},
	{name: "closed-kafka-port", step: "record", reason: "isthmus.internal:9092", edits: []edit{
		{modules + "agent-group/clients.tf", `{ for name, l in local.listeners : "listener ${name}" => l.port },`, ""},
	}},
	{name: "no-sts", step: "apply", reason: "STS", edits: []edit{
		{twoAccounts + "networks.tf", `, "sts"]`, "]"},
	}},
	{name: "login-for-own-region", step: "apply", reason: "the control plane is not answering", logged: "ask STS of us-east-1", twoRegions: true, edits: []edit{
		{twoAccounts + "regions.tf", "login-region = var.region", ""},
		{twoAccounts + "control.tf", "= [var.region]\n", "= [var.region, local.analytics_region]\n"},
	}},
	{name: "no-far-s3", step: "apply", reason: "reach prod-eu-west-1-starport-layer-bucket", twoRegions: true, edits: []edit{
		{twoAccounts + "regions.tf", `["s3", `, "["},
	}},
	{name: "far-zones", step: "networks", reason: "each zone moves the bytes again", twoRegions: true, edits: []edit{
		{twoAccounts + "regions.tf", `zone         = ""`, `zone = "auto"`},
	}},
	{name: "no-health-check", step: "wrong pin", reason: "an apply with a wrong pin has succeeded", edits: []edit{
		{modules + "agent-group/ecs.tf", "7481${local.health_path}", "7481/healthz"},
	}},
	{name: "no-waiting", step: "wrong pin", reason: "an apply with a wrong pin has succeeded", edits: []edit{
		{modules + "agent-group/ecs.tf", "= var.wait_for_agents", "= false"},
	}},
	{name: "no-time-to-drain", step: "scale", reason: "killed at its stopTimeout: isthmus-agent-analytics", edits: []edit{
		{modules + "agent-group/ecs.tf", "stopTimeout            = ", "stopTimeout = 2 # "},
	}},
	{name: "partner-finds-no-image", step: "partner", reason: "ecr:ListTagsForResource", edits: []edit{
		{twoAccounts + "partners.tf", `, "ecr:ListTagsForResource"]`, "]"},
	}},
	{name: "partner-without-endpoints", step: "partner", reason: "reach logs.", edits: []edit{
		{"cmd/isthmus/internal/cloud/cloudsetup/agent_group.go", "platform_endpoints = module.LABEL_network.platform_endpoints\n", ""},
	}},
	{name: "refusal-unseen", step: "refused access", reason: "an apply with a refused binding has succeeded", edits: []edit{
		{modules + "control-plane/access.tf", ` && local.access_refusals == ""`, ""},
	}},
	{name: "guest-at-closed-port", step: "guest", reason: "the guest doesn't get", edits: []edit{
		{modules + "agent-group/load_balancer.tf", "= local.balanced_ports[each.value[0]]", "= 9092"},
	}},
	{name: "upgrade-waits-for-guest", step: "revoke guest", reason: "the deployment of isthmus-agent-acme has failed", edits: []edit{
		{twoAccounts + "guests.tf", "= local.waits_for_guest[each.key]", "= true"},
	}},
	{name: "rollback-of-all", step: "undo upgrade", reason: "has changed the control plane", edits: []edit{
		{twoAccounts + "control.tf", "= var.image", "= local.agent_image"},
	}},
	{name: "apply-undoes-scaling", step: "scale", reason: "an apply would undo a scaling", edits: []edit{
		{modules + "agent-group/ecs.tf", "ignore_changes = [desired_count]", ""},
	}},
	{name: "deaf-filter", step: "alarm", reason: "no line raises the alarm isthmus-main-problem", edits: []edit{
		{modules + "control-plane/alarm.tf", "$.new_problems", "$.newProblems"},
	}},
	{name: "no-status-log", step: "alarm", reason: "the leader has written no status", edits: []edit{
		{modules + "control-plane/alarm.tf", "logs:PutLogEvents", "logs:CreateLogStream"},
	}},
	{name: "no-boundary", step: "apply", reason: "the organization denies", existing: true, edits: []edit{
		{twoAccounts + "control.tf", `lookup(var.permissions_boundary, "production", null)`, "null"},
	}},
	{name: "command-without-boundary", step: "partner", reason: "perform: iam:CreateRole", existing: true, edits: []edit{
		{"cmd/isthmus/internal/cloud/cloudsetup/aws_company.go", "b != nil && r.inheritsBoundary()", "b == nil && r.model == \"\""},
	}},
	{name: "table-without-route", step: "log table", reason: "the end of the log is not in the table", edits: []edit{
		{twoAccounts + "networks.tf", `["dynamodb"]`, "[]"},
	}},
	{name: "table-for-everybody", step: "log table", reason: "an administrator is not denied the items", edits: []edit{
		{modules + "control-plane/log-table.tf", `"dynamodb:Scan", `, ""},
	}},
	{name: "no-recovery", step: "restore", reason: "the recovery role can't restore", edits: []edit{
		{twoAccounts + "control.tf", "= concat(var.recovery_role_arns, ", "= concat("},
	}},
	{name: "apply-drops-roles", before: "partner", step: "mirror", reason: "the export has lost", edits: []edit{
		{accessFile, "isNewEntry(&f.shares, entry) && ", ""},
		{accessFile, "next.Roles = append(next.Roles, others[use])", "_ = use"},
		{accessFile, "isNewEntry(&f.groups, entry) && ", ""},
		{accessFile, "next = proto.CloneOf(have)\n", "_ = have\n"},
	}},
	{name: "mirror-without-key", step: "mirror", reason: "the bucket of public refuses the agents of group mirror", logged: "perform: kms:GenerateDataKey", edits: []edit{
		{"cmd/isthmus/internal/change/mirrors/plan.go", "\tp.inherit(ctx, c)\n", "\tp.share.KMSKey = \"\"\n"},
	}},
	{name: "mirror-without-roles", step: "mirror", reason: "may not assume the role isthmus-main-public-mirror-produce", logged: "perform: sts:AssumeRole", edits: []edit{
		{modules + "agent-group/main.tf", "isthmus-${var.cluster_id}-*-${var.name}", "isthmus-${var.cluster_id}-orders-${var.name}"},
	}},
}

func (e edit) apply(t *testing.T, checkout string) []byte {
	t.Helper()
	text, err := os.ReadFile(checkout + "/" + e.file)
	if err != nil || !strings.Contains(string(text), e.old) {
		t.Fatalf("%s must have %q: %v", e.file, e.old, err)
	}
	return []byte(strings.ReplaceAll(string(text), e.old, e.new))
}

// TestEditsFit tells at once if a change has moved what a mutant edits.
func TestEditsFit(t *testing.T) {
	for _, m := range mutants {
		if m.step == "" || m.reason == "" {
			t.Errorf("%s must say where and why the story fails", m.name)
		}
		for _, e := range m.edits {
			e.apply(t, "../../..")
		}
	}
}
