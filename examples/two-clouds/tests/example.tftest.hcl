# With the providers mocked: checks names, types and wiring, but not the clouds.

mock_provider "aws" {
  source = "../../terraform/tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "222222222222" }
  }
  mock_data "aws_vpc" {
    defaults = {
      enable_dns_support      = true
      enable_dns_hostnames    = true
      cidr_block_associations = [{ association_id = "a", cidr_block = "10.0.0.0/16", state = "associated" }]
    }
  }
  mock_data "aws_subnet" {
    defaults = { id = "subnet-0a1", availability_zone = "eu-west-1a", availability_zone_id = "euw1-az1" }
  }
  mock_data "aws_s3_object" {
    defaults = { body = "sha256:2222222222222222222222222222222222222222222222222222222222222222\n" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-west-1" }
  }
  mock_resource "aws_security_group" {
    defaults = { id = "sg-0a" }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-west-1:222222222222:key/1234abcd-12ab-34cd-56ef-1234567890ab" }
  }
}

mock_provider "google" {
  source = "../../terraform/tests/mocks/google"

  mock_data "google_project" {
    defaults = { number = "123456789012" }
  }
  mock_data "google_netblock_ip_ranges" {
    defaults = { cidr_blocks_ipv4 = ["74.125.0.0/16", "142.250.0.0/15", "172.253.0.0/16"] }
  }
  override_resource {
    target = google_service_account.agents["analytics"]
    values = {
      name      = "projects/acme-analytics/serviceAccounts/isthmus-agent-analytics@acme-analytics.iam.gserviceaccount.com"
      email     = "isthmus-agent-analytics@acme-analytics.iam.gserviceaccount.com"
      unique_id = "112233445566778899001"
    }
  }
  override_resource {
    target = google_service_account.agents["cleaners"]
    values = {
      name      = "projects/acme-analytics/serviceAccounts/isthmus-agent-cleaners@acme-analytics.iam.gserviceaccount.com"
      email     = "isthmus-agent-cleaners@acme-analytics.iam.gserviceaccount.com"
      unique_id = "112233445566778899002"
    }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  production_account_id = "222222222222"
  analytics_project_id  = "acme-analytics"
  production_vpc        = { id = "vpc-0a", subnet_ids = ["subnet-0a1", "subnet-0a2"], route_table_ids = ["rtb-0a"] }
  image                 = "222222222222.dkr.ecr.eu-west-1.amazonaws.com/isthmus:1.0.0"
  control_endpoint      = "control.example.com:7400"
  control_pin           = "sha256:1111111111111111111111111111111111111111111111111111111111111111"
  control_cidrs         = ["198.51.100.0/24"]
}

run "access_config" {
  command = apply

  assert {
    condition = { for s in yamldecode(output.bindings_yaml).shares : s.name => join(" ", sort([for r in s.roles : "${r.group}:${r.role}"])) } == {
      orders  = "analytics:fetch maintenance:jobs prod:produce"
      results = "analytics:produce cleaners:jobs prod:fetch"
    }
    error_message = "Each side writes to its own bucket, and reads from the other's."
  }
  assert {
    condition = { for b in yamldecode(output.bindings_yaml).bindings : b.name => "${b.match.method} ${join(" ", b.grant.roles)} ${join(" ", b.grant.shares)}" if can(b.grant.group) } == {
      analytics-agents   = "google-oidc fetch produce orders results"
      cleaners-agents    = "google-oidc jobs results"
      maintenance-agents = "aws-sigv4 jobs orders"
      prod-agents        = "aws-sigv4 fetch produce orders results"
    }
    error_message = "Each group logs in by the identity of its own cloud, for both buckets."
  }
  assert {
    condition     = data.google_netblock_ip_ranges.google[0].range_type == "google-netblocks" && length(module.production.security_group_ids) == 4
    error_message = "Production has room for all ranges of Google."
  }
  assert {
    condition     = local.control_port == 7400 && output.clients.production.security_group_id == "sg-0a"
    error_message = "Agents reach the control plane's port, and clients have a security group."
  }
  assert {
    condition     = alltrue([for text in [output.analytics_yaml, output.cleaners_yaml] : yamldecode(text).gossip == "0.0.0.0:7946"])
    error_message = "Agents on two machines of Google can find each other."
  }
}

# Only planned: the volume of the log may not be destroyed, not even by a test's cleanup.
run "with_a_control_plane" {
  command = plan

  override_resource {
    target          = module.control_plane[0].aws_kms_key.secrets[0]
    override_during = plan
    values          = { arn = "arn:aws:kms:eu-west-1:222222222222:key/5ec2e750-12ab-34cd-56ef-1234567890ab" }
  }
  override_resource {
    target          = module.control_plane[0].aws_lb.this
    override_during = plan
    values          = { dns_name = "main.elb.example", arn = "arn:aws:elasticloadbalancing:eu-west-1:222222222222:loadbalancer/net/main/0a" }
  }

  variables {
    gke_namespace = "isthmus"
    control_plane = {
      ami_id                   = "ami-0a"
      subnet_id                = "subnet-0a1"
      availability_zone        = "eu-west-1a"
      load_balancer_subnet_ids = ["subnet-0a1", "subnet-0a2"]
      allowed_cidrs            = ["203.0.113.0/24"]
      egress_cidrs             = ["10.0.0.0/16"]
    }
  }

  assert {
    condition     = yamldecode(output.control_yaml).oidc-issuer == ["https://accounts.google.com"] && yamldecode(output.control_yaml).sts-regions == ["eu-west-1"]
    error_message = "The control plane knows the identities of both clouds."
  }
  assert {
    condition     = google_service_account_iam_member.pods["analytics"].member == "serviceAccount:acme-analytics.svc.id.goog[isthmus/isthmus-agent-analytics]"
    error_message = "Pods run as the service accounts."
  }
}

run "on_fargate" {
  command   = apply
  state_key = "on_fargate"

  override_resource {
    target = module.control_plane[0].aws_lb.this
    values = { dns_name = "internal.elb.example", arn = "arn:aws:elasticloadbalancing:eu-west-1:222222222222:loadbalancer/net/main/0a" }
  }
  override_resource {
    target = module.control_plane[0].aws_lb.operators[0]
    values = { dns_name = "public.elb.example", arn = "arn:aws:elasticloadbalancing:eu-west-1:222222222222:loadbalancer/net/public/0a" }
  }

  variables {
    control_pin   = null
    control_cidrs = []
    control_plane = { load_balancer_subnet_ids = ["subnet-0c1"], allowed_cidrs = ["203.0.113.0/24"], egress_cidrs = ["0.0.0.0/0"] }
  }

  assert {
    condition     = startswith(output.context, "--control public.elb.example:443 --control-pin sha256:2222222222222222222222222222222222222222222222222222222222222222 ")
    error_message = "Operators use the public load balancer, and the published pin."
  }
  assert {
    condition     = yamldecode(output.production_yaml).control == ["internal.elb.example:443"] && yamldecode(output.analytics_yaml).control == ["public.elb.example:443"]
    error_message = "Production stays inside its VPC, and analytics comes through the internet."
  }
  assert {
    condition     = yamldecode(output.analytics_yaml).control-pin == "sha256:2222222222222222222222222222222222222222222222222222222222222222" && yamldecode(output.control_yaml).access == module.orders.access.hash
    error_message = "Agents get the published pin, and the nodes the access config."
  }
}
