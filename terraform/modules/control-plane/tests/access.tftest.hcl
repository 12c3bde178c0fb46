# With the provider mocked: what keeps an apply from reporting success, or from beginning.

mock_provider "aws" {
  source = "../../tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "222222222222" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-west-1" }
  }
  mock_data "aws_subnet" {
    defaults = { availability_zone = "eu-west-1a", availability_zone_id = "euw1-az3" }
  }
  mock_data "aws_s3_object" {
    defaults = { body = "sha256:0a\n" }
  }
  mock_data "aws_servicequotas_service_quota" {
    defaults = { value = 61 }
  }
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-west-1:222222222222:key/0a" }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  cluster_id               = "main"
  bucket_url               = "s3://acme-main/streams/?region=eu-central-1"
  control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
  vpc_id                   = "vpc-0a"
  platform                 = "ecs-fargate"
  image                    = "isthmus:1.0.0"
  subnet_ids               = ["subnet-0a"]
  load_balancer_subnet_ids = ["subnet-0a"]
  platform_endpoints       = { security_group_ids = { network = "sg-0a" }, add_ingress = true }
  sts_regions              = ["eu-west-1"]
  access                   = { hash = "sha256:1111111111111111111111111111111111111111111111111111111111111111" }
}

run "all_is_applied" {
  command = apply
  override_data {
    target = data.aws_s3_object.pin[0]
    values = { body = "sha256:0a\n", metadata = { access = "sha256:1111111111111111111111111111111111111111111111111111111111111111" } }
  }

  assert {
    condition     = terraform_data.access[0].input == ""
    error_message = "The next plan is empty."
  }
}

run "a_part_is_refused" {
  command = apply
  override_data {
    target = data.aws_s3_object.pin[0]
    values = { body = "sha256:0a\n", metadata = { access = "sha256:1111111111111111111111111111111111111111111111111111111111111111", refused = "bm8=" } }
  }
  expect_failures = [terraform_data.access]
}

run "another_config_is_applied" {
  command = apply
  override_data {
    target = data.aws_s3_object.pin[0]
    values = { body = "sha256:0a\n", metadata = { access = "none" } }
  }
  expect_failures = [terraform_data.access]
}

run "ranges_within_a_raised_quota" {
  command = plan
  variables {
    operator_cidrs      = [for i in range(61) : "203.0.113.${i}/32"]
    operator_subnet_ids = ["subnet-0b"]
  }

  assert {
    condition     = length(aws_vpc_security_group_ingress_rule.operators) == 61
    error_message = "A raised quota can be used."
  }
}

run "ranges_beyond_the_quota" {
  command = plan
  variables {
    operator_cidrs      = [for i in range(62) : "203.0.113.${i}/32"]
    operator_subnet_ids = ["subnet-0b"]
  }
  expect_failures = [data.aws_servicequotas_service_quota.rules]
}
