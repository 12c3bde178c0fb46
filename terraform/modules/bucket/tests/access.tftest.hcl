# With the provider mocked: the access config in the bucket, and who may write the pin.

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
}

variables {
  deletion_protection = false # or the test could not clean up

  name            = "acme-main"
  cluster_id      = "main"
  store_access    = true
  control_plane   = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-main-node"] }
  admin_role_arns = { ada = "arn:aws:iam::222222222222:user/ada" }
  groups = {
    prod = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"], roles = ["produce", "jobs"], shares = ["orders"] }
  }
}

run "stored" {
  command = apply

  assert {
    condition     = aws_s3_object.access[0].key == "main/meta/access.yaml" && output.access.hash == "sha256:${sha256(aws_s3_object.access[0].content)}"
    error_message = "The hash is that of the stored bytes."
  }
  assert {
    condition     = yamldecode(aws_s3_object.access[0].content) == merge(yamldecode(output.bindings_yaml), { issued = terraform_data.issued[0].output })
    error_message = "The file is bindings_yaml with its time."
  }
  assert {
    condition     = length([for s in jsondecode(aws_s3_bucket_policy.this.policy).Statement : s if strcontains(jsonencode(s), "main/meta/pin") && strcontains(jsonencode(s), "role/isthmus-main-control")]) > 0
    error_message = "Only the control plane's role writes the pin."
  }
  assert {
    condition     = yamldecode(output.bindings_yaml).bindings[1].grant.shares == ["orders"] && !aws_s3_bucket.this[0].force_destroy
    error_message = "By default, bindings name their shares, and destroy deletes no record."
  }
}

run "unchanged" {
  command = plan

  assert {
    condition     = output.access == run.stored.access
    error_message = "The time stays while the rest does, so a second plan is empty."
  }
}

run "changed" {
  command = apply
  variables {
    later_shares = true
    jobs_group   = "workers"
    more_access  = [yamlencode({ shares = [{ name = "results", bucket = "gs://acme" }], groups = [], grants = [], bindings = [] })]
  }

  assert {
    condition     = output.access != run.stored.access && yamldecode(aws_s3_object.access[0].content).shares[*].name == ["orders", "results"]
    error_message = "The file has the other bucket's share, and a new hash."
  }
  assert {
    condition     = !anytrue([for b in yamldecode(aws_s3_object.access[0].content).bindings : can(b.grant.shares)])
    error_message = "Only grants decide about later shares."
  }
  assert {
    condition     = [for g in yamldecode(aws_s3_object.access[0].content).grants : [g.group, g.access] if g.share == "*"] == [["workers", "jobs"]]
    error_message = "The workers get later shares."
  }
}

run "protected_records" {
  command = plan
  variables {
    delete_records      = true
    deletion_protection = true
  }

  assert {
    condition     = !aws_s3_bucket.this[0].force_destroy
    error_message = "delete_records alone deletes nothing."
  }
}

run "group_without_shares" {
  command = plan
  variables {
    groups = { mirror = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/mirror"], roles = ["mirror"], shares = [] } }
  }
  expect_failures = [output.role_arns]
}
