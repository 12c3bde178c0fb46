# Groups that read tables. A test of package iam/tfpolicy checks that the expected conditions are those of isthmus iam policy.

mock_provider "google" {
  source = "../../tests/mocks/google"

  mock_data "google_project" {
    defaults = { number = "123456789012" }
  }
}

variables {
  deletion_protection = false # or the test could not clean up

  name       = "acme-stream"
  cluster_id = "main"
  project_id = "acme-analytics"
  location   = "europe-west1"
  groups = {
    prod = { google_accounts = [{ email = "agent@acme-analytics.iam.gserviceaccount.com" }], roles = ["produce", "jobs"], shares = ["orders"] }
  }
  table_readers = {
    lake = {
      members = ["serviceAccount:catalog@acme-analytics.iam.gserviceaccount.com"]
      grants  = [{ share = "orders", topic = "paid", until = "2099-03-31T18:00:00Z" }, { share = "orders", prefix = "web-" }]
    }
  }
}

run "a_reader" {
  command = plan

  assert {
    condition = [for b in google_storage_bucket_iam_member.table : b.condition[0].expression] == [
      "resource.type == \"storage.googleapis.com/Object\" && resource.name.startsWith(\"projects/_/buckets/acme-stream/objects/main/tables/orders/paid/\") && request.time < timestamp(\"2099-03-31T18:00:00Z\")",
      "resource.type == \"storage.googleapis.com/Object\" && resource.name.startsWith(\"projects/_/buckets/acme-stream/objects/main/tables/orders/web-\")",
    ]
    error_message = "Each grant has a condition with its topics and its end."
  }
  assert {
    condition     = [for r in yamldecode(output.bindings_yaml).shares[0].roles : r.role_arn if r.role == "table"] == [output.table_roles["lake/table/orders"]]
    error_message = "The share names the service account."
  }
  assert {
    condition = [for g in yamldecode(output.bindings_yaml).grants : g if g.access == "table"] == [
      { name = "lake-table-orders", group = "lake", share = "orders", access = "table", topic = "paid", until = "2099-03-31T18:00:00Z" },
      { name = "lake-table-orders-2", group = "lake", share = "orders", access = "table", topic = "web-", prefix = true },
    ]
    error_message = "The access config has each grant with its topics and its end."
  }
}

run "misspelt_attribute_of_a_grant" {
  command = plan
  variables {
    table_readers = { lake = { members = ["user:a@example.com"], grants = [{ share = "orders", topics = ["paid"], untill = "2099-03-31T18:00:00Z" }] } }
  }
  expect_failures = [var.table_readers]
}

run "misspelt_attribute_of_a_reader" {
  command = plan
  variables {
    table_readers = { lake = { members = ["user:a@example.com"], until = "2099-03-31T18:00:00Z", grants = [{ share = "orders" }] } }
  }
  expect_failures = [var.table_readers]
}

run "empty_topic" {
  command = plan
  variables {
    table_readers = { lake = { members = ["user:a@example.com"], grants = [{ share = "orders", topic = "" }] } }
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
