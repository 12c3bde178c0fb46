# With the provider mocked: what the inputs create, and which inputs are refused.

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

  name       = "acme-main"
  cluster_id = "main"
  groups = {
    prod = {
      account_id       = "222222222222"
      source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"]
      roles            = ["produce"]
      shares           = ["orders"]
    }
    analytics = {
      account_id       = "333333333333"
      source_role_arns = ["arn:aws:iam::333333333333:role/isthmus-agent-analytics"]
      roles            = ["fetch", "jobs"]
      shares           = ["orders"]
    }
  }
}

run "open_by_default" {
  command = plan

  assert {
    condition     = !anytrue([for s in jsondecode(aws_s3_bucket_policy.this.policy).Statement : contains(["DataPlaneOnly", "DenyOutsideNetwork"], s.Sid)])
    error_message = "These restrictions are off by default."
  }
  assert {
    condition     = length(aws_iam_role_policy.revoked) == 0
    error_message = "Nothing is revoked unless asked for."
  }
}

run "jobs_of_a_group" {
  command = plan

  assert {
    condition     = [for b in yamldecode(output.bindings_yaml).bindings : sort(b.grant.roles) if b.grant.group == "analytics"] == [tolist(["fetch", "jobs"])]
    error_message = "The binding has each role of the group."
  }
  assert {
    condition     = sort([for g in yamldecode(output.bindings_yaml).grants : g.name]) == tolist(["analytics-fetch-orders", "analytics-jobs-orders", "prod-produce-orders"])
    error_message = "There is one grant for each role and share of a group."
  }
}

run "consumer_offsets" {
  command = plan

  variables {
    groups = {
      prod = {
        account_id       = "333333333333"
        source_role_arns = ["arn:aws:iam::333333333333:role/isthmus-agent-prod"]
        roles            = ["produce"]
        shares           = ["results"]
        consumer_offsets = { orders = ["analytics-etl", "analytics-reports-*"] }
      }
      analytics = {
        account_id       = "222222222222"
        source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-analytics"]
        roles            = ["jobs"]
        shares           = ["orders"]
      }
    }
  }

  assert {
    condition     = [for g in yamldecode(output.bindings_yaml).grants : "${g.name} ${g.share} ${g.consumer_group}" if g.access == "offsets"] == ["prod-offsets-orders orders analytics-etl", "prod-offsets-orders-2 orders analytics-reports-*"]
    error_message = "There is a grant for each consumer group."
  }
  assert {
    condition     = [for b in yamldecode(output.bindings_yaml).bindings : sort(b.grant.shares) if b.grant.group == "prod"] == [tolist(["orders", "results"])]
    error_message = "The binding allows the share of the offsets."
  }
  assert {
    condition     = keys(aws_iam_role.this) == ["analytics/jobs/orders", "prod/produce/results"]
    error_message = "Offsets need no role on the bucket."
  }
}

run "consumer_offsets_without_transactions" {
  command = plan
  variables {
    groups = {
      analytics = {
        account_id       = "222222222222"
        source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-analytics"]
        roles            = ["fetch"]
        shares           = ["orders"]
        consumer_offsets = { orders = ["analytics-etl"] }
      }
    }
  }
  expect_failures = [var.groups]
}

run "agents_in_other_clouds" {
  command = plan

  variables {
    azure_audience = "api://isthmus/aws"
    azure_tenants  = ["0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"]
    org_id         = "o-a1b2c3d4e5"
    groups = {
      prod = {
        google_accounts = [{ email = "agent@acme.iam.gserviceaccount.com", unique_id = "112233445566778899001" }]
        roles           = ["produce", "jobs"]
        shares          = ["orders"]
      }
      analytics = {
        account_id       = "333333333333"
        source_role_arns = ["arn:aws:iam::333333333333:role/isthmus-agent-analytics"]
        azure_identities = [{ tenant_id = "0B0F7A5C-3c1e-4d52-9a5e-6d3f0a1b2c3d", principal_id = "5e2d1c0b-9a88-4776-9655-443322110000" }]
        roles            = ["fetch"]
        shares           = ["orders"]
      }
    }
  }

  assert {
    condition     = jsondecode(aws_iam_role.this["prod/produce/orders"].assume_role_policy).Statement[*].Condition.StringEquals == [{ "accounts.google.com:oaud" = ["sts.amazonaws.com"], "accounts.google.com:sub" = ["112233445566778899001"] }]
    error_message = "The service account alone may assume the role."
  }
  assert {
    condition     = jsondecode(aws_iam_role.this["analytics/fetch/orders"].assume_role_policy).Statement[*].Action == [["sts:AssumeRole"], ["sts:AssumeRoleWithWebIdentity"]]
    error_message = "Agents of the group in AWS and in Azure may assume the role."
  }
  assert {
    condition     = [for p in aws_iam_openid_connect_provider.azure : [p.url, p.client_id_list]] == [["https://sts.windows.net/0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d/", toset(["api://isthmus/aws"])]]
    error_message = "AWS accepts the tenant's tokens for this audience."
  }
  assert {
    condition = [for b in yamldecode(output.bindings_yaml).bindings : "${b.name} ${b.match.method}"] == [
      "analytics-agents aws-sigv4", "analytics-agents-2 azure-oidc", "prod-agents google-oidc",
    ]
    error_message = "Each identity has a binding."
  }
}

run "azure_without_audience" {
  command = plan
  variables { azure_tenants = ["0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"] }
  expect_failures = [aws_iam_openid_connect_provider.azure]
}

run "identities_that_are_not" {
  command = plan
  variables {
    google_audience = "*"
    azure_audience  = "*"
    azure_tenants   = ["acme.onmicrosoft.com"]
    groups = {
      prod = {
        google_accounts  = [{ email = "ada@example.com", unique_id = "1" }]
        azure_identities = [{ tenant_id = "acme", principal_id = "agent" }]
        roles            = ["produce"]
        shares           = ["orders"]
      }
    }
  }
  expect_failures = [var.groups, var.google_audience, var.azure_audience, var.azure_tenants]
}

run "jobs_group" {
  command = plan

  variables {
    jobs_group = "maintenance"
    groups = {
      prod = {
        account_id       = "333333333333"
        source_role_arns = ["arn:aws:iam::333333333333:role/isthmus-agent-prod"]
        roles            = ["produce"]
        shares           = ["orders", "logs"]
      }
    }
  }

  assert {
    condition     = sort([for key, r in aws_iam_role.this : r.name if endswith(r.name, "-jobs")]) == tolist(["isthmus-main-logs-maintenance-jobs", "isthmus-main-orders-maintenance-jobs"])
    error_message = "The group has one role for each share."
  }
  assert {
    condition     = [for b in yamldecode(output.bindings_yaml).bindings : b.match.arn if b.grant.group == "maintenance"] == ["arn:aws:iam::222222222222:role/isthmus-agent-maintenance"]
    error_message = "Its agents are of the bucket's account."
  }
  assert {
    condition     = [for g in yamldecode(output.bindings_yaml).grants : "${g.access} ${g.share}" if g.group == "maintenance"] == ["jobs logs", "jobs orders"]
    error_message = "It has a grant for each share."
  }
  assert {
    condition     = [for s in yamldecode(output.bindings_yaml).shares : [for r in s.roles : r.role_arn if r.role == "jobs"]] == [["arn:aws:iam::222222222222:role/isthmus-main-logs-maintenance-jobs"], ["arn:aws:iam::222222222222:role/isthmus-main-orders-maintenance-jobs"]]
    error_message = "The control plane tells its agents which role to assume."
  }
  assert {
    condition     = keys(output.agent_config["maintenance"]) == ["logs", "orders"] && keys(output.agent_config["maintenance"].orders.role_arns) == ["jobs"]
    error_message = "Module agent-group gets its shares like those of other groups."
  }
}

run "jobs_group_that_is_there" {
  command = plan
  variables { jobs_group = "analytics" }
  expect_failures = [output.role_arns]
}

run "walled" {
  command = plan

  variables {
    data_plane_only        = true
    deny_outside_network   = true
    network_accounts       = ["333333333333", "222222222222"]
    break_glass_role_arns  = ["arn:aws:iam::222222222222:role/break-glass"]
    revoke_sessions_before = { analytics = "2026-01-31T12:00:00Z" }
  }

  assert {
    condition = [for s in jsondecode(aws_s3_bucket_policy.this.policy).Statement : s.Condition.ArnNotEquals["aws:PrincipalArn"] if s.Sid == "DataPlaneOnly"] == [[
      "arn:aws:iam::222222222222:role/*/break-glass",
      "arn:aws:iam::222222222222:role/break-glass",
      "arn:aws:iam::222222222222:role/isthmus-main-orders-analytics-fetch",
      "arn:aws:iam::222222222222:role/isthmus-main-orders-analytics-jobs",
      "arn:aws:iam::222222222222:role/isthmus-main-orders-prod-produce",
    ]]
    error_message = "The groups' roles and who breaks the glass, and nobody else, touch data."
  }
  assert {
    condition     = [for s in jsondecode(aws_s3_bucket_policy.this.policy).Statement : s.Condition.StringNotEqualsIfExists["aws:VpceAccount"] if s.Sid == "DenyOutsideNetwork"] == [["222222222222", "333333333333"]]
    error_message = "Endpoints of the two accounts are let through."
  }
  assert {
    condition     = sort(keys(aws_iam_role_policy.revoked)) == tolist(["analytics/fetch/orders", "analytics/jobs/orders"])
    error_message = "Sessions of the group's roles are revoked, and no others."
  }
  assert {
    condition     = jsondecode(aws_iam_role_policy.revoked["analytics/fetch/orders"].policy).Statement[0].Condition.DateLessThan["aws:TokenIssueTime"] == ["2026-01-31T12:00:00Z"]
    error_message = "Sessions begun before the time are denied."
  }
}

run "data_plane_without_break_glass" {
  command = plan
  variables { data_plane_only = true }
  expect_failures = [aws_s3_bucket_policy.this]
}

run "network_without_accounts" {
  command = plan
  variables {
    deny_outside_network  = true
    break_glass_role_arns = ["arn:aws:iam::222222222222:role/break-glass"]
  }
  expect_failures = [aws_s3_bucket_policy.this]
}

run "revoke_nobody" {
  command = plan
  variables { revoke_sessions_before = { analitics = "2026-01-31T12:00:00Z" } }
  expect_failures = [output.role_arns]
}

run "values_out_of_bounds" {
  command = plan
  variables {
    name                   = "Acme"
    cluster_id             = "Main"
    region                 = "europe"
    kms                    = { create = true, key_arn = "arn:aws:kms:eu-west-1:222222222222:key/1234" }
    jobs_group             = "Jobs"
    admin_role_arns        = { all = "arn:aws:iam::222222222222:role/*" }
    control_plane          = { account_id = "2222", source_role_arns = [] }
    org_id                 = "acme"
    network_accounts       = ["333"]
    break_glass_role_arns  = ["*"]
    revoke_sessions_before = { prod = "2026-02-31T12:00:00Z" }
    soft_delete_days       = 0
    abort_multipart_days   = 1.5
    access_log_bucket      = "Logs"
  }
  expect_failures = [
    var.name, var.cluster_id, var.region, var.kms, var.jobs_group, var.admin_role_arns, var.control_plane, var.org_id, var.network_accounts,
    var.break_glass_role_arns, var.revoke_sessions_before, var.soft_delete_days, var.abort_multipart_days, var.access_log_bucket,
  ]
}

run "groups_that_are_not" {
  command = plan
  variables {
    groups = {
      Prod = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/*"], roles = ["admin"], shares = [] }
    }
  }
  expect_failures = [var.groups]
}

run "keys_of_shares" {
  command = apply

  override_resource {
    target = aws_kms_key.this[0]
    values = { arn = "arn:aws:kms:eu-west-1:222222222222:key/bucket" }
  }
  override_resource {
    target = aws_kms_key.share["bills"]
    values = { arn = "arn:aws:kms:eu-west-1:222222222222:key/bills" }
  }

  variables {
    kms       = { create = true }
    share_kms = { bills = { create = true }, health = { key_arn = "arn:aws:kms:eu-west-1:222222222222:key/health" } }
    groups = {
      prod = {
        account_id       = "222222222222"
        source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"]
        roles            = ["produce", "fetch"]
        shares           = ["orders", "bills", "health"]
      }
      workers = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/workers"], roles = ["jobs"], shares = ["health"] }
    }
  }

  assert {
    condition     = { for s in yamldecode(output.bindings_yaml).shares : s.name => basename(s.kms_key) } == { orders = "bucket", bills = "bills", health = "health" }
    error_message = "Agents are told the key of each share."
  }
  assert {
    condition = alltrue([
      for key, p in aws_iam_role_policy.this : join(" ", flatten(regexall(":key/([a-z]+)", p.policy))) == replace(basename(key), "orders", "bucket")
    ])
    error_message = "A role may use the key of its share, and no other."
  }
  assert {
    condition = [for k in [aws_kms_key.this[0], aws_kms_key.share["bills"]] : join(" ", flatten(regexall("role/isthmus-main-([a-z-]+)", k.policy)))] == [
      "orders-prod-produce orders-prod-fetch", "bills-prod-produce bills-prod-fetch",
    ]
    error_message = "A key trusts the roles of its shares, and no others."
  }
  assert {
    condition     = [for k in [aws_kms_key.this[0], aws_kms_key.share["bills"]] : join(" ", distinct(flatten(regexall("\"main/([^/]+)/", k.policy))))] == ["*", "bills"]
    error_message = "A share's own key opens only to the roles of that share's invitations."
  }
  assert {
    condition     = join(" ", flatten(regexall(":key/([a-z]+)", aws_s3_bucket_policy.this.policy))) == "bills bucket health"
    error_message = "The bucket takes these keys."
  }
  assert {
    condition     = alltrue([for k in [aws_kms_key.this[0], aws_kms_key.share["bills"]] : contains(jsondecode(k.policy).Statement[*].Sid, "DenyDeletion")])
    error_message = "Without delete_records, no key can be deleted."
  }
}

run "keys_that_can_be_deleted" {
  command = plan
  variables {
    kms            = { create = true }
    share_kms      = { orders = { create = true } }
    control_plane  = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-main-node"] }
    delete_records = true
  }

  assert {
    condition     = !anytrue([for k in [aws_kms_key.this[0], aws_kms_key.share["orders"]] : strcontains(k.policy, "\"Deny\"")])
    error_message = "With delete_records and without protection, the keys can be deleted."
  }
}

run "replica" {
  command = plan
  variables {
    groups             = {}
    kms                = { create = true }
    recovery_role_arns = ["arn:aws:iam::222222222222:role/replication"]
  }

  assert {
    condition     = length(aws_iam_role.this) + length(aws_iam_role.control) == 0
    error_message = "A replica has no role whose name the first bucket has taken."
  }
  assert {
    condition     = jsondecode(aws_kms_key.this[0].policy).Statement[*].Sid == ["KeepKey", "DenyDeletion", "EncryptForGrants", "DecryptForGrants", "RecoverThroughS3"]
    error_message = "The key has a policy, which lets no administrator use it."
  }
}

run "key_without_any_role" {
  command = plan
  variables {
    groups = {}
    kms    = { create = true }
  }

  expect_failures = [aws_kms_key.this]
}

run "no_workers" {
  command = plan
  variables {
    groups = { prod = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/prod"], roles = ["produce"], shares = ["orders"] } }
  }

  expect_failures = [output.role_arns]
}

run "no_workers_for_later_shares" {
  command = plan
  variables {
    later_shares = true
    groups       = { prod = { account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/prod"], roles = ["produce"], shares = [] } }
  }

  expect_failures = [output.role_arns]
}

run "key_of_no_share" {
  command = plan
  variables {
    share_kms = { order = { key_arn = "arn:aws:kms:eu-west-1:222222222222:key/orders" } }
  }

  expect_failures = [output.share_key_arns]
}

run "bucket_key_that_nobody_uses" {
  command = plan
  variables {
    kms       = { create = true }
    share_kms = { orders = { create = true } }
  }

  expect_failures = [aws_kms_key.this]
}

run "mirror" {
  command = plan

  variables {
    jobs_group = "maintenance"
    groups = {
      export = { roles = ["mirror"], shares = ["orders", "copies"], mirror_from = ["orders"], account_id = "222222222222", source_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-export"] }
    }
  }

  assert {
    condition     = [for key, r in local.roles : key if r.group == "export"] == ["export/fetch/orders", "export/produce/copies"]
    error_message = "The role mirror only reads the source's share, and only writes to the mirror's."
  }
}
