# With the provider mocked: checks names, types and wiring, but not AWS.

mock_provider "aws" {
  alias  = "production"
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
  mock_resource "aws_vpc_endpoint_service" {
    defaults = { service_name = "com.amazonaws.vpce.eu-west-1.vpce-svc-0a" }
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

mock_provider "aws" {
  alias  = "analytics"
  source = "../../terraform/tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "333333333333" }
  }
  mock_data "aws_vpc" {
    defaults = {
      enable_dns_support      = true
      enable_dns_hostnames    = true
      cidr_block_associations = [{ association_id = "a", cidr_block = "10.0.0.0/16", state = "associated" }]
    }
  }
  mock_data "aws_subnet" {
    defaults = { id = "subnet-0a1", availability_zone = "us-east-1a", availability_zone_id = "use1-az1" }
  }
  mock_data "aws_vpc_endpoint" {
    defaults = { dns_entry = [{ dns_name = "accepted.vpce.example", hosted_zone_id = "Z0" }] }
  }
  mock_resource "aws_security_group" {
    defaults = { id = "sg-0b" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "us-east-1" }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-west-1:222222222222:key/1234abcd-12ab-34cd-56ef-1234567890ab" }
  }
}

override_data {
  target = module.production_network.data.aws_subnet.existing[1]
  values = { availability_zone = "eu-west-1b", availability_zone_id = "euw1-az2" }
}

variables {
  deletion_protection = false # or the test could not clean up

  production_account_id = "222222222222"
  analytics_account_id  = "333333333333"
  production_vpc        = { id = "vpc-0a", subnet_ids = ["subnet-0a1", "subnet-0a2"], route_table_ids = ["rtb-0a"] }
  analytics_vpc         = { id = "vpc-0b", subnet_ids = ["subnet-0b1", "subnet-0b2"], route_table_ids = ["rtb-0b"] }
  image                 = "222222222222.dkr.ecr.eu-west-1.amazonaws.com/isthmus:1.0.0"
  control_endpoint      = "control.example.com:7400"
  control_pin           = "sha256:1111111111111111111111111111111111111111111111111111111111111111"
  control_cidrs         = ["198.51.100.0/24"]
}

run "access_config" {
  command = apply

  assert {
    condition     = sort(keys(output.role_arns)) == sort(["prod/produce/orders", "analytics/fetch/orders", "maintenance/jobs/orders"])
    error_message = "There is one role for each group, agent role and share."
  }
  assert {
    condition     = alltrue([for b in yamldecode(output.bindings_yaml).bindings : startswith(b.match.arn, "arn:aws:iam::")])
    error_message = "Bindings match roles of accounts."
  }
  assert {
    condition     = yamldecode(output.consumers_yaml).roles == ["fetch"] && yamldecode(output.producers_yaml).roles == ["produce"]
    error_message = "Production only produces, and analytics only fetches."
  }
  assert {
    condition     = yamldecode(output.maintenance_yaml).roles == ["jobs"] && toset([for g in yamldecode(output.bindings_yaml).grants : g.group if g.access == "jobs"]) == toset(["maintenance"])
    error_message = "One group deletes objects, and has no other role."
  }
  assert {
    condition     = local.control_port == 7400 && output.clients.production.security_group_id == "sg-0a"
    error_message = "Agents reach the control plane's port, and clients have a security group."
  }
  assert {
    condition     = yamldecode(output.consumers_yaml).zone == ""
    error_message = "Analytics' agents name no zone, so each byte crosses regions once."
  }
  assert {
    condition     = local.services_across_regions == ["eu-west-1.s3", "eu-west-1.ecr.api", "eu-west-1.ecr.dkr"]
    error_message = "Without an image of its own, analytics reaches production's registry as well as the bucket."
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
    control_endpoint = null
    control_pin      = null
    control_cidrs    = []
    control_plane    = { operator_cidrs = ["203.0.113.7/32"], operator_subnet_ids = ["subnet-0c1"] }
    analytics_image  = "333333333333.dkr.ecr.us-east-1.amazonaws.com/isthmus:1.0.0"
  }

  assert {
    condition     = startswith(output.context, "--control public.elb.example:443 --control-pin sha256:2222222222222222222222222222222222222222222222222222222222222222 ")
    error_message = "Operators use the public load balancer, and the published pin."
  }
  assert {
    condition     = yamldecode(output.producers_yaml).control == ["internal.elb.example:443"] && yamldecode(output.consumers_yaml).control == ["accepted.vpce.example:443"]
    error_message = "Production reaches the load balancer, and analytics its own endpoint."
  }
  assert {
    condition     = module.producers.platform_security_group_id == null && yamldecode(module.control_plane[0].control_yaml).access == module.bucket.access.hash
    error_message = "The control nodes wait for no agent, and get the access config."
  }
  assert {
    condition     = yamldecode(output.consumers_yaml).login-region == "eu-west-1" && contains(yamldecode(module.control_plane[0].control_yaml).sts-regions, "eu-west-1")
    error_message = "Far agents sign for the only STS that the control nodes reach."
  }
  assert {
    condition     = local.services_across_regions == ["eu-west-1.s3"]
    error_message = "Analytics reaches the bucket without NAT."
  }
}

run "nat_without_addresses" {
  command   = plan
  state_key = "on_fargate"

  variables {
    control_endpoint = null
    control_pin      = null
    control_cidrs    = []
    control_plane    = {}
    analytics_vpc    = { id = "vpc-0b", subnet_ids = ["subnet-0b1"], route_table_ids = ["rtb-0b"], without_endpoints = ["eu-west-1.s3"] }
  }
  expect_failures = [output.context]
}
