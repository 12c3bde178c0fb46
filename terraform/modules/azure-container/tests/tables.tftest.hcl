# Groups that read tables. A test of package iam/tfpolicy checks that the expected condition is that of isthmus iam policy.

mock_provider "azurerm" {
  source = "../../tests/mocks/azurerm"

  mock_data "azurerm_client_config" {
    defaults = { subscription_id = "11111111-2222-3333-4444-555555555555", tenant_id = "aaaaaaaa-2222-3333-4444-555555555555" }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  name            = "acme-stream"
  cluster_id      = "main"
  storage_account = "acmestream"
  resource_group  = "streaming"
  location        = "westeurope"
  groups = {
    prod = {
      azure_identities = [{ tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "66666666-7777-8888-9999-000000000000" }]
      roles            = ["produce", "jobs"]
      shares           = ["orders"]
    }
  }
  admin_identities = { ops = { tenant_id = "aaaaaaaa-2222-3333-4444-555555555555", principal_id = "ffffffff-2222-3333-4444-555555555555" } }
  table_readers = {
    lake = {
      tokens = [{ issuer = "https://accounts.google.com", subject = "112233445566778899001" }]
      grants = [{ share = "orders", topic = "paid", until = "2099-03-31T18:00:00Z" }, { share = "orders", prefix = "web-" }]
    }
  }
}

run "a_reader" {
  command = apply

  assert {
    condition     = azurerm_role_assignment.table["lake/table/orders"].condition == "((!(ActionMatches{'Microsoft.Storage/storageAccounts/blobServices/containers/blobs/read'} AND NOT SubOperationMatches{'Blob.List'})) OR ((@Resource[Microsoft.Storage/storageAccounts/blobServices/containers/blobs:path] StringStartsWith 'main/tables/orders/paid/' AND @Environment[UtcNow] DateTimeLessThan '2099-03-31T18:00:00.0Z') OR @Resource[Microsoft.Storage/storageAccounts/blobServices/containers/blobs:path] StringStartsWith 'main/tables/orders/web-')) AND ((!(ActionMatches{'Microsoft.Storage/storageAccounts/blobServices/containers/blobs/read'} AND SubOperationMatches{'Blob.List'})) OR ((@Request[Microsoft.Storage/storageAccounts/blobServices/containers/blobs:prefix] StringStartsWith 'main/tables/orders/paid/' AND @Environment[UtcNow] DateTimeLessThan '2099-03-31T18:00:00.0Z') OR @Request[Microsoft.Storage/storageAccounts/blobServices/containers/blobs:prefix] StringStartsWith 'main/tables/orders/web-'))"
    error_message = "The condition has the topics and the end of each grant."
  }
  assert {
    condition     = [for r in yamldecode(output.bindings_yaml).shares[0].roles : r.group if r.role == "table"] == ["lake"]
    error_message = "The share names the identity."
  }
}

run "misspelt_attribute_of_a_grant" {
  command = plan
  variables {
    table_readers = { lake = { grants = [{ share = "orders", topics = ["paid"], untill = "2099-03-31T18:00:00Z" }] } }
  }
  expect_failures = [var.table_readers]
}

run "misspelt_attribute_of_a_reader" {
  command = plan
  variables {
    table_readers = { lake = { until = "2099-03-31T18:00:00Z", grants = [{ share = "orders" }] } }
  }
  expect_failures = [var.table_readers]
}

run "empty_topic" {
  command = plan
  variables {
    table_readers = { lake = { grants = [{ share = "orders", topic = "" }] } }
  }
  expect_failures = [var.table_readers]
}

run "misspelt_attribute_of_a_group" {
  command = plan
  variables {
    groups = { copy = { certificate_uris = ["spiffe://a/b"], issued_tokens = true, roles = ["mirror"], shares = ["orders"], mirror_form = ["orders"] } }
  }
  expect_failures = [var.groups]
}
