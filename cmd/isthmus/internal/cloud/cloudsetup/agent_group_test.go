package cloudsetup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
)

func TestAgentGroupSetsInputsOfTheModule(t *testing.T) {
	const module = "../../../../../terraform/modules/agent-group"
	variables, err := os.ReadFile(module + "/variables.tf")
	if err != nil {
		t.Fatal(err)
	}
	offer := offerOf("arn:aws:iam::" + owner + ":role/isthmus-main-orders-lab-fetch")
	offer.Invitation.Grant.Access = "fetch"
	modules := Modules{AgentGroup: module, Network: "./network"}
	for pin, want := range map[string]string{"sha256:ab": `pin = "sha256:ab"`, "${x}%": `pin = "$${x}%"`, "": "ca_file = var.ca_file"} {
		l := login.Config{Addresses: []string{"control.example.com:7400"}, Pin: pin, Region: "eu-west-1"}
		p, err := AgentGroup(offer, Options{PermissionsBoundary: "arn:aws:iam::" + guest + ":policy/b"}, GroupSetting{Modules: modules, Login: l, OwnCA: true})
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Join(strings.Fields(p.Terraform()), " ")
		for _, part := range []string{want, `later_shares_of = ["` + owner + `"]`, `roles = ["fetch"]`, "control_plane_port = 7400", "policy/b"} {
			if !strings.Contains(text, part) || strings.Contains(text, "aws_iam_role") {
				t.Errorf("want %s, and no role of its own:\n%s", part, p.Terraform())
			}
		}
		file, faults := hclsyntax.ParseConfig([]byte(p.Terraform()), "agents.tf", hcl.InitialPos)
		if faults.HasErrors() {
			t.Fatal(faults)
		}
		for _, block := range file.Body.(*hclsyntax.Body).Blocks {
			for name := range block.Body.Attributes {
				if block.Type == "module" && block.Labels[0] == "isthmus_agents_lab" && name != "source" && !strings.Contains(string(variables), `variable "`+name+`"`) {
					t.Errorf("the module has no input %s", name)
				}
			}
		}
	}
	for says, change := range map[string]func(*client.Offer){
		"bucket at S3":       func(o *client.Offer) { o.BucketKind = "gs" },
		"read or write":      func(o *client.Offer) { o.Invitation.Grant.Access = "table" },
		"isthmus share role": func(o *client.Offer) { o.Invitation.BucketRole = "" },
		"bound to a role":    func(o *client.Offer) { o.Agents = nil },
	} {
		other := offer
		change(&other)
		if _, err := AgentGroup(other, Options{}, GroupSetting{Modules: modules, Login: login.Config{Addresses: []string{"a:1"}}}); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("want %q: %v", says, err)
		}
	}
}

// printedGroup returns the blocks of an invited group's Terraform, by type and labels.
func printedGroup(t *testing.T, cluster, stsRegion, bucketRegion string) map[string]*hclsyntax.Body {
	t.Helper()
	offer := offerOf("arn:aws:iam::" + owner + ":role/isthmus-main-orders-lab-fetch")
	offer.Invitation.Grant.Access, offer.Cluster, offer.STSRegions = "fetch", cluster, []string{stsRegion}
	p, err := AgentGroup(offer, Options{}, GroupSetting{Login: login.Config{Addresses: []string{"a:443"}, Pin: "sha256:ab"}, BucketRegion: bucketRegion})
	if err != nil {
		t.Fatal(err)
	}
	file, faults := hclsyntax.ParseConfig([]byte(p.Terraform()), "agents.tf", hcl.InitialPos)
	if faults.HasErrors() {
		t.Fatal(faults, p.Terraform())
	}
	blocks := map[string]*hclsyntax.Body{}
	for _, b := range file.Body.(*hclsyntax.Body).Blocks {
		blocks[b.Type+" "+strings.Join(b.Labels, " ")] = b.Body
	}
	return blocks
}

func TestPartnerNamesOnlyItsNetwork(t *testing.T) {
	var required []string
	for name, body := range printedGroup(t, "main", "eu-west-1", "eu-west-1") {
		if variable, ok := strings.CutPrefix(name, "variable "); ok && body.Attributes["default"] == nil {
			required = append(required, variable)
		}
	}
	if slices.Sort(required); !slices.Equal(required, []string{"control_plane_cidrs", "subnet_ids", "vpc_id"}) {
		t.Errorf("Terraform asks for %q", required)
	}
}

func TestAgentsHaveZonesOnlyInTheRegionOfTheBucket(t *testing.T) {
	object := func(key string, v cty.Value) cty.Value { return cty.ObjectVal(map[string]cty.Value{key: v}) }
	partner := &hcl.EvalContext{Variables: map[string]cty.Value{
		"data": object("aws_region", object("isthmus_agents_lab", object("region", cty.StringVal("eu-west-1")))),
	}}
	for bucket, want := range map[string]string{"eu-west-1": "auto", "us-east-1": "", "": "", `" || true || "${x}`: ""} {
		options, faults := printedGroup(t, "main", "eu-west-1", bucket)["module isthmus_agents_lab"].Attributes["options"].Expr.Value(partner)
		if faults.HasErrors() || options.GetAttr("zone").AsString() != want {
			t.Errorf("with a bucket in %q, the options are %#v: %v", bucket, options, faults)
		}
	}
}

func TestTheOwnersTextStaysText(t *testing.T) {
	const text = "x\"\n}\n${file(\"secret\")} %{ if true } LABEL %s"
	repository := printedGroup(t, text, text, text)["data aws_ecr_repository isthmus_agents_lab"]
	for name, want := range map[string]string{"region": text, "name": "isthmus-" + text + "-partners", "registry_id": owner} {
		if got, faults := repository.Attributes[name].Expr.Value(nil); faults.HasErrors() || got.AsString() != want {
			t.Errorf("%s is %#v: %v", name, got, faults)
		}
	}
}

func TestModulesAsPeopleTypeThem(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range []string{"work/own/agent-group", "modules/agent-group"} {
		if err := os.MkdirAll(filepath.Join(root, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(filepath.Join(root, "work"))
	const git = "git::https://example.com/isthmus.git//terraform/modules/"
	for typed, want := range map[string]Modules{
		root + "/modules/agent-group/":   {"../modules/agent-group", "../modules/network"},
		root + "/work/own/agent-group":   {"./own/agent-group", "./own/network"},
		"own/agent-group":                {"./own/agent-group", "./own/network"},
		"./agent-group":                  {"./agent-group", "./network"},
		git + "agent-group/?ref=a/b":     {git + "agent-group?ref=a/b", git + "network?ref=a/b"},
		"example.com/m.zip//agent-group": {"example.com/m.zip//agent-group", "example.com/m.zip//network"},
		"https://example.com/group.zip":  {},
		"missing/agent-group":            {},
	} {
		if got, err := FindModules(typed); got != want || (err != nil) != (want == Modules{}) {
			t.Errorf("%s: %v, %v", typed, got, err)
		}
	}
}

func TestJoinedRoleServesOnlyItsOwnAccountAndGroup(t *testing.T) {
	c := newCloud(t)
	admin := c.logIn(guest, everything)
	role := c.apply(Agents(offerOf(c.RoleARN(owner, "r")), c.o, c.UserARN(guest, "admin"))).ARN
	for _, service := range []string{"ecs-tasks.amazonaws.com", "pods.eks.amazonaws.com"} {
		for account, want := range map[string]bool{guest: true, owner: false} {
			if _, err := c.ServiceSession(role, service, "arn:aws:ecs:us-east-1:"+account+":task/1", "task"); (err == nil) != want {
				t.Errorf("%s for account %s: %v", service, account, err)
			}
		}
	}
	if _, err := c.ServiceSession(role, "ec2.amazonaws.com", "", "machine"); err != nil {
		t.Error(err)
	}
	agent, err := c.assume(admin, role, "")
	if err != nil {
		t.Fatal(err)
	}
	wholeAccount := c.document(`{"Effect":"Allow","Principal":{"AWS":"` + guest + `"},"Action":"sts:AssumeRole"}`)
	for name, want := range map[string]bool{"lab-fetch": true, "lab-produce": true, "lab-jobs": true, "lab-table": false, "lab-eu-table": false} {
		c.expect(name, want, agent, c.Role(owner, "isthmus-main-later-"+name, wholeAccount, c.document(everything)), "")
	}
}
