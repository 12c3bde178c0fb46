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
    defaults = { availability_zone = "eu-west-1a", availability_zone_id = "euw1-az1" }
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
    defaults = { availability_zone = "eu-west-1a", availability_zone_id = "euw1-az1" }
  }
  mock_resource "aws_security_group" {
    defaults = { id = "sg-0b" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-west-1" }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-west-1:222222222222:key/1234abcd-12ab-34cd-56ef-1234567890ab" }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  production_account_id = "222222222222"
  analytics_account_id  = "333333333333"
  production_vpc        = { id = "vpc-0a", subnet_ids = ["subnet-0a1", "subnet-0a2"], route_table_ids = ["rtb-0a"] }
  analytics_vpc         = { id = "vpc-0b", subnet_ids = ["subnet-0b1", "subnet-0b2"], route_table_ids = ["rtb-0b"] }
  image                 = "222222222222.dkr.ecr.eu-west-1.amazonaws.com/isthmus:1.0.0"
  share_image           = true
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
    condition     = local.control_port == 7400 && output.clients.analytics.security_group_id == "sg-0b" && aws_ecr_repository_policy.pull[0].repository == "isthmus"
    error_message = "Agents reach the control plane's port, clients have a security group, and analytics may pull."
  }
}

run "with_a_table" {
  command = apply
  variables {
    tables = { paid = "2099-03-31T18:00:00Z" }
  }

  assert {
    condition     = output.table_roles == { "lake/table/orders" = { role_arn = "arn:aws:iam::222222222222:role/isthmus-main-orders-lake-table", external_id = "main/lake" } }
    error_message = "Analytics gets one role for its query engines."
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
  override_resource {
    target          = module.control_plane[0].aws_vpc_endpoint_service.this[0]
    override_during = plan
    values          = { service_name = "com.amazonaws.vpce.eu-west-1.vpce-svc-0123456789abcdef0" }
  }
  override_resource {
    target          = module.control_plane_endpoint[0].aws_security_group.this
    override_during = plan
    values          = { id = "sg-0c" }
  }

  variables {
    control_cidrs = ["0.0.0.0/0"]
    control_plane = {
      ami_id                   = "ami-0a"
      subnet_id                = "subnet-0a1"
      availability_zone        = "eu-west-1a"
      load_balancer_subnet_ids = ["subnet-0a1", "subnet-0a2"]
      egress_cidrs             = ["10.0.0.0/16"]
    }
  }

  assert {
    condition     = yamldecode(output.control_yaml).cluster == "main" && yamldecode(output.control_yaml).advertise == ["main.elb.example"]
    error_message = "The control plane is of the cluster, and its certificate holds the load balancer's name."
  }
  assert {
    condition     = yamldecode(output.producers_yaml).control == ["main.elb.example:443"] && length(aws_vpc_security_group_ingress_rule.control_plane) == 2
    error_message = "Production's agents reach the load balancer, though control_cidrs doesn't open it."
  }
  assert {
    condition     = length(setintersection(keys(yamldecode(output.control_yaml)), ["access", "publish-pin"])) == 0
    error_message = "With control_pin, the machines get no option that an earlier package lacks."
  }
  assert {
    condition     = contains(yamldecode(output.control_yaml).sts-regions, "eu-west-1")
    error_message = "STS is asked who calls."
  }
  assert {
    condition     = yamldecode(output.control_yaml).journal == "sync" && endswith(yamldecode(output.control_yaml).secrets-key, "5ec2e750-12ab-34cd-56ef-1234567890ab")
    error_message = "By default, a restore loses neither records nor the pin."
  }
}

run "without_a_pin" {
  command = plan
  variables {
    control_pin   = null
    analytics_vpc = { id = "vpc-0b", subnet_ids = ["subnet-0b1"], route_table_ids = [], has_endpoints = true, without_endpoints = ["s3"] }
    control_plane = { ami_id = "ami-0a", subnet_id = "subnet-0a1", availability_zone = "eu-west-1a", load_balancer_subnet_ids = ["subnet-0a1"] }
  }

  assert {
    condition     = module.bucket.access != null && local.systems_manager
    error_message = "Terraform stores the access config, and waits for the node."
  }
  assert {
    condition     = module.consumers.platform_security_group_id == null
    error_message = "In a VPC with endpoints, the agents create none of their own."
  }
}
