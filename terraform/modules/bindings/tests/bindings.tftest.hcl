# No provider is needed: what is written for groups and shares, and how files are joined.

variables {
  cluster_id = "main"
  shares = {
    results = {
      bucket = "gs://acme-results"
      roles  = [{ group = "prod", role = "fetch", role_arn = "fetch@acme.iam.gserviceaccount.com", external_id = "" }]
    }
  }
  groups = {
    prod = {
      roles      = ["fetch"]
      shares     = ["results"]
      matches    = [{ method = "aws-sigv4", arn = "arn:aws:iam::222222222222:role/isthmus-agent-prod" }]
      max_agents = 5
    }
  }
  admins = { ops = { method = "google-oidc", sub = "ops@acme.iam.gserviceaccount.com" } }
}

run "alone" {
  command = plan

  assert {
    condition = output.bindings_yaml == yamlencode({
      shares = [{ name = "results", bucket = "gs://acme-results", roles = [{ group = "prod", role = "fetch", role_arn = "fetch@acme.iam.gserviceaccount.com", external_id = "" }] }]
      groups = [{ name = "prod", roles = ["fetch"] }]
      grants = [{ name = "prod-fetch-results", group = "prod", share = "results", access = "fetch" }]
      bindings = [
        { name = "ops", match = { method = "google-oidc", sub = "ops@acme.iam.gserviceaccount.com" }, grant = { cluster = "main", admin = true } },
        {
          name  = "prod-agents"
          match = { method = "aws-sigv4", arn = "arn:aws:iam::222222222222:role/isthmus-agent-prod" }
          grant = { cluster = "main", group = "prod", roles = ["fetch"], shares = ["results"], max_agents = 5 }
        },
      ]
    })
    error_message = "The file has one entry for each share, group, grant and identity."
  }
}

run "joined" {
  command = plan

  variables {
    documents = [
      <<-EOT
        shares: [{name: orders, bucket: "s3://acme-orders?region=eu-west-1", region: eu-west-1, account: "222222222222", roles: []}]
        groups: [{name: prod, roles: [produce]}, {name: maintenance, roles: [jobs]}]
        grants: [{name: prod-produce-orders, group: prod, share: orders, access: produce, create: true}]
        bindings:
        - name: prod-agents
          match: {method: aws-sigv4, arn: "arn:aws:iam::222222222222:role/isthmus-agent-prod"}
          grant: {cluster: main, group: prod, roles: [produce], shares: [orders]}
      EOT
    ]
  }

  assert {
    condition     = { for g in yamldecode(output.bindings_yaml).groups : g.name => g.roles } == { maintenance = ["jobs"], prod = ["fetch", "produce"] }
    error_message = "A group has the roles of all files."
  }
  assert {
    condition = [for b in yamldecode(output.bindings_yaml).bindings : b.grant if b.name == "prod-agents"] == [
      { cluster = "main", group = "prod", roles = ["fetch", "produce"], shares = ["orders", "results"], max_agents = 5 }
    ]
    error_message = "Its agents may have all of them, in all its shares."
  }
  assert {
    condition     = [for s in yamldecode(output.bindings_yaml).shares : s.name] == ["orders", "results"] && length(yamldecode(output.bindings_yaml).grants) == 2
    error_message = "Shares and grants of all files are there."
  }
}

run "joined_files_that_contradict" {
  command = plan
  variables {
    documents = [
      <<-EOT
        shares: [{name: results, bucket: "s3://acme-results", roles: []}]
        groups: []
        grants: [{name: prod-fetch-results, group: prod, share: results, access: produce}]
        bindings: [{name: prod-agents, match: {method: aws-sigv4, arn: "arn:aws:iam::222222222222:role/other"}, grant: {cluster: main, group: prod, roles: [fetch], shares: [results]}}]
      EOT
    ]
  }
  expect_failures = [output.bindings_yaml]
}

run "values_out_of_bounds" {
  command = plan
  variables {
    cluster_id = "Main"
    documents  = ["nothing"]
    shares     = { results = { bucket = "acme-results", roles = [] } }
    groups     = { prod = { roles = [], shares = [], matches = [] } }
    admins     = { ops = { arn = "arn:aws:iam::222222222222:user/ops" } }
  }
  expect_failures = [var.cluster_id, var.documents, var.shares, var.groups, var.admins]
}

run "mirror" {
  command = plan

  variables {
    groups = {
      export = { roles = ["mirror"], shares = ["orders", "copies"], mirror_from = ["orders"], matches = [{ method = "aws-sigv4", arn = "arn:aws:iam::222222222222:role/isthmus-agent-export" }] }
    }
  }

  assert {
    condition     = [for g in yamldecode(output.bindings_yaml).grants : g.name] == ["export-fetch-orders", "export-produce-copies"]
    error_message = "The role mirror only reads the source's share, and only writes to the mirror's."
  }
}

run "misspelt_attribute" {
  command = plan
  variables {
    table_grants = { lake = [{ share = "orders", topics = "paid" }] }
  }
  expect_failures = [var.table_grants]
}

run "empty_prefix" {
  command = plan
  variables {
    table_grants = { lake = [{ share = "orders", prefix = "" }] }
  }
  expect_failures = [var.table_grants]
}
