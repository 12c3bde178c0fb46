package cloudsetup

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/iam"
)

// GroupSetting is what AgentGroup needs besides the offer.
type GroupSetting struct {
	Modules      Modules
	Login        login.Config
	OwnCA        bool   // the agents need an authority's certificate
	BucketRegion string // empty: not known
}

// AgentGroup plans an invited group's agents as calls of the Terraform modules network and agent-group, which also creates their role. The
// plan can only be printed. All that the owner has chosen becomes a quoted string.
func AgentGroup(offer client.Offer, o Options, s GroupSetting) (*Plan, error) {
	l := s.Login
	g, role, bucketRole := offer.Invitation.Grant, AgentsIdentity(offer), strings.Split(offer.Invitation.BucketRole, ":")
	_, port, _ := net.SplitHostPort(l.Addresses[0]) // without one, the number is missing
	number, err := strconv.Atoi(port)
	switch {
	case offer.Invitation.Account.Cloud != client.CloudAWS || offer.BucketKind != "s3" || g.Access == string(iam.Table):
		return nil, errors.New("it is for agents at AWS that read or write a bucket at S3")
	case len(bucketRole) != 6:
		return nil, errors.New("the bucket has no role for the group yet: ask its owner to run " + RoleCommand(g.Share, g.Group, g.Access))
	case !strings.HasPrefix(RoleName(role), "isthmus-agent-") || strings.Count(role, "/") != 1:
		return nil, fmt.Errorf("the agents of %s are bound to a role that the module doesn't create", g.Group)
	case err != nil:
		return nil, fmt.Errorf("the control plane's address %q has no port", l.Addresses[0])
	}
	var t resources
	name := label("isthmus_agents_" + g.Group)
	t.variable("vpc_id", "type = string", "VPC of the agents.")
	t.variable("subnet_ids", "type = list(string)", "Private subnets of the agents, with a route to the control plane.")
	// It has no default, because the owner chooses the port, and perhaps the image.
	t.variable("control_plane_cidrs", "type = list(string)",
		"Addresses that agents may reach by TLS: those of the control plane, and of the services of AWS that have no endpoint here.")
	t.variable("endpoints", "type = set(string)\ndefault = [\"s3\", \"ecr.api\", \"ecr.dkr\", \"logs\", \"sts\"]",
		"Services for which the VPC gets an endpoint, unless it has one. A new one serves the whole VPC. All but s3 cost money.")
	image := t.image(name, offer, bucketRole[4], s.OwnCA)
	var trust string
	if l.Pin != "" {
		trust = ", pin = " + quoted(l.Pin)
	} else if s.OwnCA {
		t.variable("ca_file", "type = string", "Path in the image of agent-ca.crt, which isthmus join --no-create writes.")
		trust = ", ca_file = var.ca_file"
	}
	t.add(name, `data "aws_region" "LABEL" {}`)
	t.add(name, `module "LABEL_network" {
source = %s

name = %s
existing = { id = var.vpc_id, subnet_ids = var.subnet_ids }
services = var.endpoints
}`, s.Modules.Network, strings.ReplaceAll(RoleName(role), "_", "-"))
	t.add(name, `module "LABEL" {
source = %s

name = %s
role_name = %s
cluster_id = %s
roles = [%s]
later_shares_of = [%s]
`+image+`

vpc_id = var.vpc_id
subnet_ids = var.subnet_ids
platform_endpoints = module.LABEL_network.platform_endpoints
control_plane = { endpoint = %s`+strings.ReplaceAll(trust, "%", "%%")+` }
control_plane_port = `+strconv.Itoa(number)+`
control_plane_cidrs = var.control_plane_cidrs

options = {
control = %s
login-region = %s

# The agents of each zone read the bucket separately. Outside the bucket's region, its owner would pay for each byte that often.
zone = data.aws_region.LABEL.region == %s ? "auto" : ""
}

# Clients don't log in: every member of the client security group is served.
kafka_logins = ["none"]

create_client_security_group = true
client_tasks = true`+moduleSettings(o, offer.Invitation.BucketRole)+`
}`, s.Modules.AgentGroup, g.Group, RoleName(role), offer.Cluster, g.Access, bucketRole[4], l.Addresses[0],
		strings.Join(l.Addresses, ","), l.Region, s.BucketRegion)
	t.add(name, "output \"LABEL\" {\nvalue = module.LABEL\n}")
	agents, account := "agents on Fargate with the role "+RoleName(role), offer.Invitation.Account.ID
	creates := agents + ", which may only use the roles that the bucket's account gives " + g.Group
	const endpoints = "the endpoints that their VPC lacks"
	return &Plan{
		Where: "your account " + account, Creates: []string{creates, endpoints}, Summary: agents + " in " + account + ", and " + endpoints, terraform: t.String(),
	}, nil
}

// variable writes an input of Terraform. attributes is text of Terraform.
func (r *resources) variable(name, attributes, description string) {
	r.add(name, "variable \"LABEL\" {\ndescription = %s\n"+attributes+"\n}", description)
}

// image writes what finds the agents' image, and returns the module's inputs for it. The owner names the image in the tags of a
// repository, as examples/two-accounts does. With a digest, other code never runs in the invited account until that account applies again.
func (r *resources) image(name string, offer client.Offer, owner string, ownCA bool) (inputs string) {
	if ownCA || len(offer.STSRegions) == 0 { // the owner's image lacks the certificate, or its region is unknown
		r.variable("image", "type = string", "Image of isthmus for X86_64 that this account may pull.")
		return "image = var.image"
	}
	r.variable("image", "type = string\ndefault = null", "Image of isthmus for X86_64 that this account may pull. null: the one that the owner names.")
	r.add(name, `# If this can't be read, the owner names no image for this account: set the variable image.
data "aws_ecr_repository" "LABEL" {
count = var.image == null ? 1 : 0

region = %s
registry_id = %s
name = %s

lifecycle {
postcondition {
condition = can(regex("^${self.registry_id}[.]dkr[.]ecr[.][a-z0-9-]+[.]amazonaws[.]com([.]cn)?/[a-z0-9._/-]+@sha256:[0-9a-f]{64}$", self.tags["isthmus:image"]))
error_message = "The owner names no image in its own registry by a digest. Ask for an image, and set the variable image."
}
}
}`, offer.STSRegions[0], owner, "isthmus-"+offer.Cluster+"-partners")
	return `image = var.image != null ? var.image : data.aws_ecr_repository.LABEL[0].tags["isthmus:image"]
architecture = try(data.aws_ecr_repository.LABEL[0].tags["isthmus:architecture"], "X86_64")`
}
