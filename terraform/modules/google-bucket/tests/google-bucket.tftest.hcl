# With the provider mocked: what the inputs create, and which inputs are refused.

mock_provider "google" {
  source = "../../tests/mocks/google"

  mock_data "google_project" {
    defaults = { number = "123456789012" }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  name       = "acme-results"
  cluster_id = "main"
  project_id = "acme-analytics"
  location   = "europe-west1"
  groups = {
    analytics = {
      google_accounts = [{ email = "agent@acme-analytics.iam.gserviceaccount.com", unique_id = "112233445566778899001" }]
      roles           = ["produce", "jobs"]
      shares          = ["results"]
    }
    prod = {
      aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod", "arn:aws:iam::222222222222:role/isthmus-agent-more"]
      roles         = ["fetch"]
      shares        = ["results"]
    }
  }
}

run "twenty_shares_keep_their_conditions" {
  command = plan
  variables {
    token_issuer_accounts = ["control@acme-analytics.iam.gserviceaccount.com"]
    groups = {
      billing = { certificate_uris = ["spiffe://acme/billing"], issued_tokens = true, roles = ["jobs"], shares = [for i in range(20) : "share-${i}"] }
    }
  }

  assert {
    condition     = length([for b in google_storage_bucket_iam_member.this : b if basename(b.role) == "isthmus_issuer"]) == 20
    error_message = "Bindings that Google allows are not replaced."
  }
}

run "two_clouds" {
  command = plan

  variables { admin_accounts = { ops = "ops@acme-analytics.iam.gserviceaccount.com" } }

  assert {
    condition     = output.service_accounts["prod/fetch/results"] == "fetch-prod-results-b16c655d@acme-analytics.iam.gserviceaccount.com"
    error_message = "The rule for names must not change: shares name them."
  }
  assert {
    condition     = output.providers == { analytics = "", prod = "//iam.googleapis.com/projects/123456789012/locations/global/workloadIdentityPools/isthmus-main/providers/aws-222222222222" }
    error_message = "Agents in Google need no provider."
  }
  assert {
    condition = { for key, m in google_service_account_iam_member.this : key => m.member } == {
      "analytics/jobs/results/1"    = "serviceAccount:agent@acme-analytics.iam.gserviceaccount.com"
      "analytics/produce/results/1" = "serviceAccount:agent@acme-analytics.iam.gserviceaccount.com"
      "prod/fetch/results/1"        = "principalSet://iam.googleapis.com/projects/123456789012/locations/global/workloadIdentityPools/isthmus-main/attribute.aws_role/arn:aws:sts::222222222222:assumed-role/isthmus-agent-prod"
      "prod/fetch/results/2"        = "principalSet://iam.googleapis.com/projects/123456789012/locations/global/workloadIdentityPools/isthmus-main/attribute.aws_role/arn:aws:sts::222222222222:assumed-role/isthmus-agent-more"
    }
    error_message = "Each group takes on its own accounts, and no others."
  }
  assert {
    condition     = [for s in yamldecode(output.bindings_yaml).shares : [s.bucket, length(s.roles)]] == [["gs://acme-results", 3]]
    error_message = "The share has one identity for each group and role."
  }
  assert {
    condition     = { for r in google_storage_bucket.this[0].lifecycle_rule : one(one(r.condition).matches_prefix) => one(r.condition).age if one(r.action).type == "Delete" } == { "main/_preflight/" = 1, "main/meta/audit/" = 400 }
    error_message = "What checks leave is deleted after a day, the audit after more than a year, and nothing else."
  }
  assert {
    condition = keys(google_project_iam_custom_role.this) == [
      "isthmus_control", "isthmus_control_journal", "isthmus_fetch", "isthmus_issuer", "isthmus_issuer_read", "isthmus_jobs", "isthmus_list", "isthmus_produce",
      "isthmus_table",
    ]
    error_message = "There are also the roles that only other clusters of the project use."
  }
}

run "other_clouds_and_platforms" {
  command = plan

  variables {
    groups = {
      azure = {
        azure_identities = [{ tenant_id = "AAAAAAAA-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-00000000000A" }]
        roles            = ["fetch"]
        shares           = ["results"]
      }
      aks = {
        azure_identities = [{ tenant_id = "11111111-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-000000000001" }]
        token            = { issuer = "https://westeurope.oic.prod-aks.azure.com/T/C/", subjects = ["system:serviceaccount:isthmus:agent"] }
        roles            = ["fetch"]
        shares           = ["results"]
      }
      lab = {
        certificate_uris = ["spiffe://lab/agent"]
        token            = { issuer = "https://kubernetes.lab.example", subjects = ["system:serviceaccount:isthmus:agent"], audiences = ["isthmus"] }
        roles            = ["jobs"]
        shares           = ["results"]
      }
    }
  }

  assert {
    condition     = length(distinct([for m in google_service_account_iam_member.this : m.member])) == 3
    error_message = "The same subject of two issuers is two identities."
  }
  assert {
    condition = { for id, p in google_iam_workload_identity_pool_provider.this : p.oidc[0].issuer_uri => join(" ", p.oidc[0].allowed_audiences) } == {
      "https://login.microsoftonline.com/aaaaaaaa-2222-3333-4444-555555555555/v2.0" = "api://AzureADTokenExchange fb60f99c-7a34-4190-8149-302f77469936"
      "https://westeurope.oic.prod-aks.azure.com/T/C/"                              = "api://AzureADTokenExchange"
      "https://kubernetes.lab.example"                                              = "isthmus"
    }
    error_message = "There is one provider for each issuer."
  }
  assert {
    condition     = alltrue([for id in keys(google_iam_workload_identity_pool_provider.this) : length(id) <= 32])
    error_message = "Google takes ids of up to 32 characters."
  }
  assert {
    condition     = { for b in yamldecode(output.bindings_yaml).bindings : b.name => b.match.method } == { aks-agents = "azure-oidc", azure-agents = "azure-oidc", lab-agents = "mtls" }
    error_message = "Agents log in by their own identity, whatever proves it to Google."
  }
}

run "long_names" {
  command = plan

  variables {
    groups = {
      "analytics-of-the-whole-company.north" = { google_accounts = [{ email = "a@acme.iam.gserviceaccount.com" }], roles = ["fetch"], shares = ["orders", "orders_eu"] }
      "analytics-of-the-whole-company.south" = { google_accounts = [{ email = "b@acme.iam.gserviceaccount.com" }], roles = ["jobs"], shares = ["orders", "orders_eu"] }
    }
  }

  assert {
    condition     = length(distinct([for a in google_service_account.this : a.account_id])) == 4 && alltrue([for a in google_service_account.this : can(regex("^[a-z][a-z0-9-]{4,28}[a-z0-9]$", a.account_id))])
    error_message = "Each has an id of its own that Google allows."
  }
}

run "metadata_and_key" {
  command = plan

  variables {
    control_plane_accounts = ["control@acme-analytics.iam.gserviceaccount.com"]
    admin_accounts         = { ops = "ops@acme-analytics.iam.gserviceaccount.com" }
    kms                    = { key_name = "projects/acme/locations/europe-west1/keyRings/r/cryptoKeys/k" }
    soft_delete_days       = 0
  }

  assert {
    condition     = [for b in google_storage_bucket_iam_member.this : b.role if b.member == "serviceAccount:control@acme-analytics.iam.gserviceaccount.com"] == ["projects/acme-analytics/roles/isthmus_control", "projects/acme-analytics/roles/isthmus_control_journal"]
    error_message = "Control nodes have their roles without another account."
  }
  assert {
    condition     = google_storage_bucket.this[0].encryption[0].default_kms_key_name == var.kms.key_name && length(google_kms_crypto_key_iam_member.bucket) == 1
    error_message = "The bucket uses the key, and may."
  }
  assert {
    condition     = [for b in yamldecode(output.bindings_yaml).bindings : b.grant if b.name == "ops"] == [{ cluster = "main", admin = true }]
    error_message = "Operators have a binding."
  }
}

# Applied, so iam/tfpolicy gives its bindings to a control plane.
run "tokens_of_the_control_plane" {
  command = apply

  variables {
    admin_accounts        = { ops = "ops@acme-analytics.iam.gserviceaccount.com" }
    token_issuer_accounts = ["control@acme-analytics.iam.gserviceaccount.com"]
    token_issuer_shares   = ["bills", "results"]
    groups = {
      analytics = {
        google_accounts = [{ email = "agent@acme-analytics.iam.gserviceaccount.com" }]
        roles           = ["produce"]
        shares          = ["orders", "results"]
      }
      prod = {
        aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"]
        issued_tokens = true
        roles         = ["fetch", "jobs"]
        shares        = ["bills", "results"]
      }
      lab = {
        certificate_uris = ["spiffe://lab/agent"]
        issued_tokens    = true
        roles            = ["fetch"]
        shares           = ["results"]
      }
    }
  }

  assert {
    condition     = keys(google_service_account.this) == ["analytics/produce/orders", "analytics/produce/results"] && length(google_iam_workload_identity_pool.this) == 0
    error_message = "Groups with issued tokens have no identity here, and no federation."
  }
  assert {
    condition = toset([for key, b in google_storage_bucket_iam_member.this : key if b.member == "serviceAccount:control@acme-analytics.iam.gserviceaccount.com"]) == toset([
      "issuer/1/bills/isthmus_issuer", "issuer/1/bills/isthmus_issuer_read", "issuer/1/results/isthmus_issuer", "issuer/1/results/isthmus_issuer_read",
    ])
    error_message = "The issuer reaches the shares that are named, and no others."
  }
  assert {
    condition     = { for s in yamldecode(output.bindings_yaml).shares : s.name => [for r in s.roles : r.group] } == { bills = [], orders = ["analytics"], results = ["analytics"] }
    error_message = "Shares name no identity for groups with issued tokens."
  }
  assert {
    condition     = [for g in yamldecode(output.bindings_yaml).grants : g.name if g.group != "analytics"] == ["lab-fetch-results", "prod-fetch-bills", "prod-fetch-results", "prod-jobs-bills", "prod-jobs-results"]
    error_message = "Groups with issued tokens have their grants."
  }
  assert {
    condition     = { for b in yamldecode(output.bindings_yaml).bindings : b.name => b.match.method } == { analytics-agents = "google-oidc", lab-agents = "mtls", ops = "google-oidc", prod-agents = "aws-sigv4" }
    error_message = "Agents with issued tokens log in by their own identity."
  }
}

run "no_workers" {
  command = plan
  variables {
    groups = { prod = { aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"], roles = ["fetch"], shares = ["results"] } }
  }
  expect_failures = [output.bindings_yaml]
}

run "tokens_without_an_issuer" {
  command = plan
  variables {
    groups = { prod = { aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"], issued_tokens = true, roles = ["jobs"], shares = ["results"] } }
  }
  expect_failures = [output.bindings_yaml]
}

run "tokens_for_a_share_that_is_not_there" {
  command = plan
  variables {
    token_issuer_accounts = ["control@acme-analytics.iam.gserviceaccount.com"]
    token_issuer_shares   = ["result"]
  }
  expect_failures = [output.bindings_yaml]
}

run "bucket_that_is_there" {
  command = plan
  variables {
    create_bucket       = false
    create_custom_roles = false
  }
  assert {
    condition     = length(google_storage_bucket.this) + length(google_project_iam_custom_role.this) == 0 && length(google_storage_bucket_iam_member.this) == 3
    error_message = "It gets the roles alone."
  }
}

run "values_out_of_bounds" {
  command = plan
  variables {
    name                   = "Acme"
    cluster_id             = "Main"
    project_id             = "1"
    location               = "europe west"
    kms                    = { key_name = "k" }
    admin_accounts         = { ops = "ops@example.com" }
    control_plane_accounts = ["control"]
    token_issuer_accounts  = ["control"]
    token_issuer_shares    = ["Orders"]
    pool_id                = "gcp-pool"
    soft_delete_days       = 3
    access_log_bucket      = "Logs"
  }
  expect_failures = [
    var.name, var.cluster_id, var.project_id, var.location, var.kms, var.admin_accounts, var.control_plane_accounts, var.pool_id, var.soft_delete_days,
    var.access_log_bucket, var.token_issuer_accounts, var.token_issuer_shares,
  ]
}

run "groups_that_are_not" {
  command = plan
  variables {
    groups = {
      Prod   = { aws_role_arns = ["arn:aws:iam::222222222222:role/*"], roles = ["admin"], shares = [] }
      nobody = { roles = ["fetch"], shares = ["results"] }
      lab    = { certificate_uris = ["lab"], roles = ["fetch"], shares = ["results"] }
    }
  }
  expect_failures = [var.groups]
}
