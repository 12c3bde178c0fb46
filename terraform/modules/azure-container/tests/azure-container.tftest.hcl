# With the provider mocked: what the inputs create, and which inputs are refused.

mock_provider "azurerm" {
  source = "../../tests/mocks/azurerm"

  mock_data "azurerm_client_config" {
    defaults = { subscription_id = "11111111-2222-3333-4444-555555555555", tenant_id = "aaaaaaaa-2222-3333-4444-555555555555" }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  name            = "stream"
  cluster_id      = "main"
  storage_account = "acmestream"
  resource_group  = "streaming"
  location        = "westeurope"
  groups = {
    reports = {
      azure_identities = [{ tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-000000000000" }]
      roles            = ["fetch", "jobs"]
      shares           = ["orders"]
    }
    prod = {
      aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"]
      aws_issuer    = "https://01234567-89ab-cdef-0123-456789abcdef.tokens.sts.global.api.aws"
      roles         = ["produce"]
      shares        = ["orders"]
      create_topics = true
    }
    analytics = {
      google_accounts = [{ email = "agent@acme-analytics.iam.gserviceaccount.com", unique_id = "112233445566778899001" }]
      roles           = ["fetch"]
      shares          = ["orders"]
    }
    aks = {
      azure_identities = [{ tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-000000000001" }]
      token            = { issuer = "https://westeurope.oic.prod-aks.azure.com/T/C/", subjects = ["system:serviceaccount:isthmus:agent"] }
      roles            = ["fetch"]
      shares           = ["orders"]
    }
  }

  # iam/tfpolicy gives the bindings of applied runs to a new control plane, which needs an operator.
  admin_identities = { ops = { tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "ffffffff-2222-3333-4444-555555555555" } }
}

run "agents_of_all_clouds" {
  command = apply

  assert {
    condition = { for key, c in azurerm_federated_identity_credential.this : key => "${c.issuer} ${c.subject} ${join(" ", c.audience)}" } == {
      "aks/fetch/orders/1"       = "https://westeurope.oic.prod-aks.azure.com/T/C/ system:serviceaccount:isthmus:agent api://AzureADTokenExchange"
      "analytics/fetch/orders/1" = "https://accounts.google.com 112233445566778899001 api://AzureADTokenExchange"
      "prod/produce/orders/1"    = "https://01234567-89ab-cdef-0123-456789abcdef.tokens.sts.global.api.aws arn:aws:iam::222222222222:role/isthmus-agent-prod api://AzureADTokenExchange"
    }
    error_message = "Identities trust the agents of other clouds. Machines in Azure have theirs attached."
  }
  assert {
    condition     = keys(azurerm_role_definition.this) == ["isthmus acmestream stream main orders fetch", "isthmus acmestream stream main orders jobs", "isthmus acmestream stream main orders prod produce"]
    error_message = "Groups share the definition of a role where its conditions are the same."
  }
  assert {
    condition     = length(azurerm_role_assignment.this) == 5 && alltrue([for a in azurerm_role_assignment.this : a.condition != "" && a.principal_id == "dddddddd-2222-3333-4444-555555555555"])
    error_message = "Each identity has its role, and a condition."
  }
  assert {
    condition     = distinct(flatten([for s in yamldecode(output.bindings_yaml).shares : [for r in s.roles : "${s.bucket} ${r.role_arn} ${r.external_id}"]])) == tolist(["azblob://stream?account=acmestream cccccccc-2222-3333-4444-555555555555 aaaaaaaa-2222-3333-4444-555555555555"])
    error_message = "The share names the client id and the tenant."
  }
  assert {
    condition     = { for b in yamldecode(output.bindings_yaml).bindings : b.name => b.match.method } == { aks-agents = "azure-oidc", analytics-agents = "google-oidc", ops = "azure-oidc", prod-agents = "aws-sigv4", reports-agents = "azure-oidc" }
    error_message = "Agents log in by their own identity."
  }
  assert {
    condition     = azurerm_user_assigned_identity.this["prod/produce/orders"].name == "isthmus-main-orders-prod-produce-0c71abef"
    error_message = "The rule for names must not change, or identities would be replaced."
  }
}

run "tokens_of_the_control_plane" {
  command = apply

  variables {
    token_issuer_identities = ["eeeeeeee-2222-3333-4444-555555555555"]
    groups = {
      reports = {
        azure_identities = [{ tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-000000000000" }]
        roles            = ["fetch"]
        shares           = ["orders"]
      }
      prod = {
        aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"]
        issued_tokens = true
        roles         = ["produce"]
        shares        = ["orders"]
      }
      lab = {
        certificate_uris = ["spiffe://lab/agent"]
        issued_tokens    = true
        roles            = ["jobs"]
        shares           = ["orders"]
      }
    }
  }

  assert {
    condition     = keys(azurerm_user_assigned_identity.this) == ["reports/fetch/orders"] && length(azurerm_federated_identity_credential.this) == 0
    error_message = "Groups with issued tokens have no identity here, and no federation."
  }
  assert {
    condition     = azurerm_role_assignment.this["issuer/1/orders"].principal_id == "eeeeeeee-2222-3333-4444-555555555555" && [for d in azurerm_role_assignment.delegation : "${d.role_definition_name} ${d.principal_id}"] == ["Storage Blob Delegator eeeeeeee-2222-3333-4444-555555555555"]
    error_message = "The issuer has its role, and may sign tokens."
  }
  assert {
    condition     = [for s in yamldecode(output.bindings_yaml).shares : [for r in s.roles : r.group]] == [["reports"]]
    error_message = "Shares name no identity for groups with issued tokens."
  }
  assert {
    condition     = [for g in yamldecode(output.bindings_yaml).grants : g.name] == ["lab-jobs-orders", "prod-produce-orders", "reports-fetch-orders"] && length([for b in yamldecode(output.bindings_yaml).bindings : b if b.name != "ops"]) == 3
    error_message = "Groups with issued tokens have their grants and bindings."
  }
}

run "another_container_of_the_account" {
  command = plan
  variables {
    create_storage_account  = false
    create_delegations      = false
    token_issuer_identities = ["eeeeeeee-2222-3333-4444-555555555555"]
  }
  assert {
    condition     = length(azurerm_role_assignment.delegation) == 0 && contains(keys(azurerm_role_assignment.this), "issuer/1/orders")
    error_message = "Azure refuses the same assignment to the account twice."
  }
}

run "no_workers" {
  command = plan
  variables {
    groups = { prod = { azure_identities = [{ tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-000000000000" }], roles = ["fetch"], shares = ["orders"] } }
  }
  expect_failures = [output.bindings_yaml]
}

run "tokens_without_an_issuer" {
  command = plan
  variables {
    groups = { prod = { aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"], issued_tokens = true, roles = ["jobs"], shares = ["orders"] } }
  }
  expect_failures = [output.bindings_yaml]
}

run "tokens_for_a_container_with_two_shares" {
  command = plan
  variables {
    token_issuer_identities = ["eeeeeeee-2222-3333-4444-555555555555"]
    groups                  = { prod = { aws_role_arns = ["arn:aws:iam::222222222222:role/isthmus-agent-prod"], issued_tokens = true, roles = ["jobs"], shares = ["orders", "bills"] } }
  }
  expect_failures = [output.bindings_yaml]
}

run "tokens_for_a_container_with_metadata" {
  command = plan
  variables {
    token_issuer_identities  = ["eeeeeeee-2222-3333-4444-555555555555"]
    control_plane_identities = ["eeeeeeee-2222-3333-4444-555555555555"]
  }
  expect_failures = [output.bindings_yaml]
}

run "metadata_in_an_account_that_is_there" {
  command = apply

  variables {
    create_storage_account   = false
    control_plane_identities = ["eeeeeeee-2222-3333-4444-555555555555"]
  }

  assert {
    condition     = length(azurerm_storage_account.this) == 0 && azurerm_role_assignment.this["control/1"].principal_id == "eeeeeeee-2222-3333-4444-555555555555"
    error_message = "Control nodes have their role without another identity."
  }
  assert {
    condition     = [for b in yamldecode(output.bindings_yaml).bindings : b.grant if b.name == "ops"] == [{ cluster = "main", admin = true }]
    error_message = "Operators have a binding."
  }
}

run "long_names" {
  command = plan

  variables {
    cluster_id = "a-cluster-with-a-name-of-many-letters-as-people-sometimes-write"
    groups = {
      "a-group-with-a-name-of-many-letters.as-people-sometimes-write" = { azure_identities = [{ tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-000000000000" }], roles = ["jobs"], shares = ["orders.eu", "orders-eu"] }
    }
  }
  assert {
    condition     = length(distinct([for i in azurerm_user_assigned_identity.this : i.name])) == 2 && alltrue([for i in azurerm_user_assigned_identity.this : can(regex("^[A-Za-z0-9][A-Za-z0-9_-]{2,127}$", i.name))])
    error_message = "Each has a name of its own that Azure allows."
  }
}

run "values_out_of_bounds" {
  command = plan
  variables {
    name                     = "a--b"
    cluster_id               = "Main"
    storage_account          = "acme-stream"
    resource_group           = "a/b"
    location                 = "West Europe"
    replication              = "twice"
    key                      = { key_vault_key_id = "k", user_assigned_identity_id = "i" }
    admin_identities         = { ops = { tenant_id = "acme", principal_id = "ops" } }
    control_plane_identities = ["control"]
    token_issuer_identities  = ["control"]
    soft_delete_days         = 366
  }
  expect_failures = [
    var.name, var.cluster_id, var.storage_account, var.resource_group, var.location, var.replication, var.key, var.admin_identities,
    var.control_plane_identities, var.token_issuer_identities, var.soft_delete_days,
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

run "first_apply_without_a_role_for_blobs" {
  command = plan
  variables {
    create_canaries = false
  }

  assert {
    condition     = length(azurerm_storage_blob.canary) + length(azurerm_storage_blob.outside) == 0
    error_message = "Nothing is stored before the container is there to get a role on."
  }
  assert {
    condition     = output.container_id == "/subscriptions/11111111-2222-3333-4444-555555555555/resourceGroups/streaming/providers/Microsoft.Storage/storageAccounts/acmestream/blobServices/default/containers/stream"
    error_message = "The scope for that role is the container."
  }
}

run "canaries_by_default" {
  command = plan

  assert {
    condition     = concat(azurerm_storage_blob.canary[*].name, azurerm_storage_blob.outside[*].name) == ["main/_isthmus/canary", "_outside/canary"]
    error_message = "Both objects are stored."
  }
}
