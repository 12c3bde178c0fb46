# With the provider mocked: the replica of the secrets key.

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
  mock_resource "aws_kms_key" {
    override_during = plan
    defaults        = { arn = "arn:aws:kms:eu-west-1:222222222222:key/mrk-0a" }
  }
}

variables {
  cluster_id               = "main"
  bucket_url               = "s3://acme-main?region=eu-west-1"
  control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
  vpc_id                   = "vpc-0a"
  platform                 = "ecs-fargate"
  image                    = "isthmus:1.0.0"
  subnet_ids               = ["subnet-0a"]
  load_balancer_subnet_ids = ["subnet-0a"]
  platform_endpoints       = { security_group_ids = { network = "sg-0a" }, add_ingress = true }
  sts_regions              = ["eu-west-1"]
  multi_region_secrets_key = true
}

run "in_another_region" {
  command = plan
  variables {
    secrets_key_replica_region = "eu-central-1"
  }
  override_resource {
    target          = aws_iam_role.this
    override_during = plan
    values          = { arn = "arn:aws:iam::222222222222:role/isthmus-main-node" }
  }

  assert {
    condition     = terraform_data.replica_protection[0].input
    error_message = "The replica is protected by default."
  }
  assert {
    condition = alltrue([
      for key in [aws_kms_key.secrets[0], aws_kms_replica_key.secrets[0]] :
      contains(flatten(jsondecode(key.policy).Statement[*].Action), "kms:SynchronizeMultiRegionKey")
    ])
    error_message = "KMS may copy rotated key material to the replica."
  }
  assert {
    condition     = alltrue([for key in [aws_kms_key.secrets[0], aws_kms_replica_key.secrets[0]] : contains(jsondecode(key.policy).Statement[*].Sid, "DenyDeletion")])
    error_message = "By default, neither key can be deleted."
  }
}

run "a_pair" {
  command = plan
  variables {
    secrets_key_replica_region = "eu-central-1"
    pair                       = [for name in ["first", "second"] : { url = "s3://${name}", policy_json = "{}" }]
    waiting                    = false
  }
  override_resource {
    target          = aws_kms_key.secrets
    override_during = plan
    values          = { arn = "arn:aws:kms:eu-west-1:222222222222:key/mrk-1" }
  }
  override_resource {
    target          = aws_kms_replica_key.secrets
    override_during = plan
    values          = { arn = "arn:aws:kms:eu-central-1:222222222222:key/mrk-1" }
  }

  assert {
    condition     = contains(jsondecode(aws_ecs_task_definition.copying[0].container_definitions)[0].command, "arn:aws:kms:eu-central-1:222222222222:key/mrk-1")
    error_message = "isthmus standby run checks the key that a failover would use."
  }
}

run "a_pair_after_a_switch" {
  command = plan
  variables {
    secrets_key_replica_region = "eu-central-1"
    pair                       = [for name in ["first", "second"] : { url = "s3://${name}", policy_json = "{}" }]
    waiting                    = true
  }
  override_resource {
    target          = aws_kms_key.secrets
    override_during = plan
    values          = { arn = "arn:aws:kms:eu-west-1:222222222222:key/mrk-1" }
  }
  override_resource {
    target          = aws_kms_replica_key.secrets
    override_during = plan
    values          = { arn = "arn:aws:kms:eu-central-1:222222222222:key/mrk-1" }
  }

  assert {
    condition     = contains(jsondecode(aws_ecs_task_definition.copying[0].container_definitions)[0].command, "arn:aws:kms:eu-west-1:222222222222:key/mrk-1")
    error_message = "isthmus standby run checks the key that a failover would use."
  }
}

run "before_a_destroy" {
  command = plan
  variables {
    secrets_key_replica_region = "eu-central-1"
    deletion_protection        = false
    delete_records             = true
  }
  override_resource {
    target          = aws_iam_role.this
    override_during = plan
    values          = { arn = "arn:aws:iam::222222222222:role/isthmus-main-node" }
  }

  assert {
    condition     = !anytrue([for key in [aws_kms_key.secrets[0], aws_kms_replica_key.secrets[0]] : strcontains(key.policy, "\"Deny\"")])
    error_message = "Both keys can be deleted."
  }
}

run "in_the_clusters_region" {
  command = plan
  variables {
    secrets_key_replica_region = "eu-west-1"
  }
  expect_failures = [aws_kms_replica_key.secrets]
}

run "of_a_single_region_key" {
  command = plan
  variables {
    secrets_key_replica_region = "eu-central-1"
    multi_region_secrets_key   = false
  }
  expect_failures = [aws_kms_replica_key.secrets]
}
