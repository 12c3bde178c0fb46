# With the provider mocked: checks names, types and wiring, but not AWS.

mock_provider "aws" {
  alias  = "production"
  source = "../../terraform/tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "222222222222", arn = "arn:aws:sts::222222222222:assumed-role/admin/ada" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-west-1" }
  }
  mock_data "aws_availability_zones" {
    defaults = { zone_ids = ["euw1-az3", "euw1-az1", "euw1-az2"] }
  }
  mock_data "aws_subnet" {
    defaults = { availability_zone = "eu-west-1a", availability_zone_id = "euw1-az2" }
  }
  mock_data "aws_s3_object" {
    defaults = { body = "sha256:1111111111111111111111111111111111111111111111111111111111111111\n" }
  }
  mock_resource "aws_vpc" {
    defaults = { id = "vpc-0a" }
  }
  mock_resource "aws_subnet" {
    defaults = { id = "subnet-0a", availability_zone = "eu-west-1a" }
  }
  mock_resource "aws_security_group" {
    defaults = { id = "sg-0a" }
  }
  mock_resource "aws_vpc_endpoint_service" {
    defaults = { service_name = "com.amazonaws.vpce.eu-west-1.vpce-svc-0a" }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-west-1:222222222222:key/1234abcd-12ab-34cd-56ef-1234567890ab" }
  }
  mock_resource "aws_kms_replica_key" {
    defaults = { arn = "arn:aws:kms:eu-central-1:222222222222:key/mrk-1234abcd12ab34cd56ef1234567890ab" }
  }
}

mock_provider "aws" {
  alias  = "analytics"
  source = "../../terraform/tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "333333333333" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-west-1" }
  }
  mock_data "aws_availability_zones" {
    defaults = { zone_ids = ["euw1-az2", "euw1-az3"] }
  }
  mock_data "aws_subnet" {
    defaults = { availability_zone = "eu-west-1c", availability_zone_id = "euw1-az2" }
  }
  mock_data "aws_vpc_endpoint" {
    defaults = { dns_entry = [{ dns_name = "accepted.vpce.example", hosted_zone_id = "Z0" }] }
  }
  mock_resource "aws_vpc" {
    defaults = { id = "vpc-0b" }
  }
  mock_resource "aws_subnet" {
    defaults = { id = "subnet-0b" }
  }
  mock_resource "aws_security_group" {
    defaults = { id = "sg-0b" }
  }
}

mock_provider "aws" {
  alias  = "production_standby"
  source = "../../terraform/tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "222222222222" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-central-1" }
  }
  mock_data "aws_subnet" {
    defaults = { availability_zone = "eu-central-1a", availability_zone_id = "euc1-az1" }
  }
  mock_data "aws_availability_zones" {
    defaults = { zone_ids = ["euc1-az1", "euc1-az2"] }
  }
  mock_resource "aws_vpc" {
    defaults = { id = "vpc-0c" }
  }
  mock_resource "aws_subnet" {
    defaults = { id = "subnet-0c" }
  }
  mock_resource "aws_security_group" {
    defaults = { id = "sg-0c" }
  }
  mock_resource "aws_vpc_endpoint_service" {
    defaults = { service_name = "com.amazonaws.vpce.eu-central-1.vpce-svc-0c" }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-central-1:222222222222:key/1234abcd-12ab-34cd-56ef-1234567890ac" }
  }
}

mock_provider "aws" {
  alias  = "analytics_standby"
  source = "../../terraform/tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "333333333333" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-central-1" }
  }
  mock_data "aws_subnet" {
    defaults = { availability_zone = "eu-central-1a", availability_zone_id = "euc1-az1" }
  }
  mock_data "aws_vpc_endpoint" {
    defaults = { dns_entry = [{ dns_name = "standby.vpce.example", hosted_zone_id = "Z0" }] }
  }
  mock_resource "aws_vpc" {
    defaults = { id = "vpc-0d" }
  }
  mock_resource "aws_subnet" {
    defaults = { id = "subnet-0d" }
  }
  mock_resource "aws_security_group" {
    defaults = { id = "sg-0d" }
  }
}

variables {
  production_profile  = "production"
  analytics_profile   = "analytics"
  region              = "eu-west-1"
  image               = "222222222222.dkr.ecr.eu-west-1.amazonaws.com/isthmus:1.0.0"
  operator_cidrs      = ["203.0.113.7/32"]
  deletion_protection = false # or the test could not clean up
  delete_records      = true
}

run "a_standby_that_nobody_could_switch_to" {
  command = plan
  variables {
    standby = { region = "eu-central-1" }
  }
  expect_failures = [terraform_data.standby_zone_ids]
}

run "a_second_region" {
  command = apply
  variables {
    standby            = { region = "eu-central-1", vpc_endpoint_ids = ["vpce-0a"] }
    recovery_role_arns = ["arn:aws:iam::222222222222:role/recovery"]
  }

  assert {
    condition     = module.standby_bucket[0].access == module.bucket.access && yamldecode(module.standby_control_plane[0].control_yaml).access == module.bucket.access.hash
    error_message = "Both regions have the same access config."
  }
  assert {
    condition     = yamldecode(module.standby_control_plane[0].control_yaml).standby && yamldecode(module.standby_control_plane[0].control_yaml).secrets-key == output.secrets_key_replica_arn
    error_message = "The second region's nodes begin no cluster, and need no key of the first region."
  }
  assert {
    condition     = yamldecode(module.standby_consumers[0].agent_yaml).control == ["standby.vpce.example:443"] && yamldecode(module.standby_consumers[0].agent_yaml).control-pin == output.pin
    error_message = "Agents use their own region's control plane, with the cluster's pin."
  }
  assert {
    condition     = output.standby_private_link.service_name == "com.amazonaws.vpce.eu-central-1.vpce-svc-0c" && keys(aws_vpc_endpoint_connection_accepter.standby_partner) == ["vpce-0a"]
    error_message = "Partners without NAT can reach the second region's control plane."
  }
}
