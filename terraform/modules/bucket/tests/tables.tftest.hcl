# Groups that read tables.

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
  mock_resource "aws_kms_key" {
    defaults = { arn = "arn:aws:kms:eu-west-1:222222222222:key/1234abcd-12ab-34cd-56ef-1234567890ab" }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  name       = "acme-main"
  cluster_id = "main"
  jobs_group = "maintenance"
  groups = {
    prod = {
      account_id       = "222222222222"
      source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"]
      roles            = ["produce"]
      shares           = ["orders"]
    }
  }
}

run "a_reader" {
  command = apply
  variables {
    kms                   = { create = true }
    data_plane_only       = true
    break_glass_role_arns = ["arn:aws:iam::222222222222:role/break-glass"]
    catalog_role_arns     = { catalog = "arn:aws:iam::222222222222:role/isthmus-catalog" }
    table_readers = {
      lake = {
        principals = ["333333333333"]
        grants     = [{ share = "orders", topic = "paid", until = "2099-03-31T18:00:00Z" }, { share = "orders", prefix = "web-" }]
      }
    }
  }

  assert {
    condition = [for g in yamldecode(output.bindings_yaml).grants : g if g.access == "table"] == [
      { name = "lake-table-orders", group = "lake", share = "orders", access = "table", topic = "paid", until = "2099-03-31T18:00:00Z" },
      { name = "lake-table-orders-2", group = "lake", share = "orders", access = "table", topic = "web-", prefix = true },
    ]
    error_message = "The access config has each grant with its topics and its end."
  }
  assert {
    condition     = contains(yamldecode(output.bindings_yaml).shares[0].roles, merge(output.table_roles["lake/table/orders"], { group = "lake", role = "table" }))
    error_message = "The share names the role."
  }
  assert {
    condition     = [for b in yamldecode(output.bindings_yaml).bindings : b.name if can(b.grant.catalog) || try(b.grant.group, "") == "lake"] == ["catalog"]
    error_message = "The catalog has a binding, and the reader needs none."
  }
  assert {
    condition     = toset(values(aws_iam_role.table["lake/table/orders"].tags)) == toset(["main", "main/orders", "topic:paid", "prefix:web-"])
    error_message = "The role has a tag for each grant."
  }
  assert {
    condition     = [for s in jsondecode(aws_kms_key.this[0].policy).Statement : s.Sid if strcontains(jsonencode(s), "-lake-table")] == ["DecryptThroughS3"]
    error_message = "The role may decrypt, but not encrypt."
  }
  assert {
    condition     = [for s in jsondecode(aws_s3_bucket_policy.this.policy).Statement : s.Sid if strcontains(jsonencode(s), "-lake-table")] == ["DataPlaneOnly"]
    error_message = "The bucket's policy doesn't shut the role out."
  }
}

run "nobody_could_use_it" {
  command = plan
  variables {
    table_readers = { lake = { grants = [{ share = "orders" }] } }
  }
  expect_failures = [aws_iam_role.table]
}

run "topic_and_prefix" {
  command = plan
  variables {
    table_readers = { lake = { principals = ["333333333333"], grants = [{ share = "orders", topic = "a", prefix = "b" }] } }
  }
  expect_failures = [var.table_readers]
}

run "misspelt_attribute_of_a_grant" {
  command = plan
  variables {
    table_readers = { lake = { principals = ["333333333333"], grants = [{ share = "orders", topics = ["paid"], untill = "2099-03-31T18:00:00Z" }] } }
  }
  expect_failures = [var.table_readers]
}

run "misspelt_attribute_of_a_reader" {
  command = plan
  variables {
    table_readers = { lake = { principals = ["333333333333"], until = "2099-03-31T18:00:00Z", grants = [{ share = "orders" }] } }
  }
  expect_failures = [var.table_readers]
}

run "empty_topic" {
  command = plan
  variables {
    table_readers = { lake = { principals = ["333333333333"], grants = [{ share = "orders", topic = "" }] } }
  }
  expect_failures = [var.table_readers]
}

run "misspelt_attribute_of_a_group" {
  command = plan
  variables {
    groups = { copy = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/copy"], roles = ["mirror"], shares = ["orders"], mirror_form = ["orders"] } }
  }
  expect_failures = [var.groups]
}

run "the_second_bucket_of_a_pair" {
  command = apply
  variables {
    name       = "acme-standby"
    groups     = {}
    jobs_group = null
    kms        = { create = true }
    standby_of = run.a_reader.for_standby

    data_plane_only       = true
    break_glass_role_arns = ["arn:aws:iam::222222222222:role/break-glass"]
  }

  assert {
    condition     = length(aws_iam_role.this) + length(aws_iam_role.table) == 0 && keys(aws_iam_role_policy.standby) == ["lake/table/orders", "maintenance/jobs/orders", "prod/produce/orders"]
    error_message = "The first bucket's roles get a policy each, and no role is created."
  }
  assert {
    condition     = strcontains(aws_iam_role_policy.standby["lake/table/orders"].policy, "acme-standby/main/tables/orders/paid/") && !strcontains(aws_iam_role_policy.standby["lake/table/orders"].policy, "/data/")
    error_message = "A reader of tables gets only its tables."
  }
  assert {
    condition = { for s in jsondecode(aws_kms_key.this[0].policy).Statement : s.Sid => [for a in s.Condition.ArnEquals["aws:PrincipalArn"] : basename(a)] if endswith(s.Sid, "cryptThroughS3") } == {
      EncryptThroughS3 = ["isthmus-main-orders-maintenance-jobs", "isthmus-main-orders-prod-produce"]
      DecryptThroughS3 = ["isthmus-main-orders-lake-table", "isthmus-main-orders-maintenance-jobs"]
    }
    error_message = "Each role may use the key as it may use the first bucket's."
  }
}

run "a_second_bucket_with_groups" {
  command = plan
  variables {
    kms        = { create = true }
    standby_of = run.a_reader.for_standby

    data_plane_only       = true
    break_glass_role_arns = ["arn:aws:iam::222222222222:role/break-glass"]
  }
  expect_failures = [aws_iam_role_policy.standby]
}

run "a_first_bucket_with_protections" {
  command = plan
  variables {
    kms                   = { create = true }
    access_log_bucket     = "acme-logs"
    audit_days            = 3650
    soft_delete_days      = 7
    data_plane_only       = true
    listed_roles_only     = true
    deny_outside_network  = true
    network_accounts      = ["111111111111"]
    break_glass_role_arns = ["arn:aws:iam::111111111111:role/break-glass"]
  }

  assert {
    condition = output.for_standby.protections == {
      kms = 1, access_log_bucket = 1, audit_days = 3650, soft_delete_days = 7, data_plane_only = 1, listed_roles_only = 1, deny_outside_network = 1
    }
    error_message = "The second bucket learns of each protection."
  }
}

run "a_second_bucket_without_data_plane_only" {
  command = plan
  variables {
    name       = "acme-standby"
    groups     = {}
    jobs_group = null
    kms        = { create = true }
    standby_of = run.a_reader.for_standby
  }
  expect_failures = [aws_s3_bucket_policy.this]
}

run "a_pair_with_keys_of_shares" {
  command = plan
  variables {
    standby_of = { roles = {}, access_files = [], has_share_kms = true, protections = {} }
  }
  expect_failures = [var.standby_of]
}
