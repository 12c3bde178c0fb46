# The access config for isthmus apply -f: where each share is, which groups may use it, and the identities of their agents.

locals {
  external_ids = { for name, p in local.proofs : name => p.provider == "" ? "" : "//${local.pool}/providers/${p.provider}" }
}

module "bindings" {
  source = "../bindings"

  cluster_id = var.cluster_id
  shares = {
    for share in local.shares : share => {
      bucket = "gs://${var.name}"
      roles = concat(
        [for key, r in local.roles : { group = r.group, role = r.role, role_arn = local.emails[key], external_id = local.external_ids[r.group] } if r.share == share],
        [for key, r in local.table_roles : { group = r.group, role = "table", role_arn = local.table_emails[key], external_id = "" } if r.share == share],
      )
    }
  }
  groups = {
    for name, g in local.groups : name => {
      roles            = g.roles
      shares           = g.shares
      create_topics    = g.create_topics
      max_agents       = g.max_agents
      consumer_offsets = g.consumer_offsets
      mirror_from      = g.mirror_from
      matches = concat(
        [for a in g.google_accounts : merge({ method = "google-oidc", sub = a.email }, a.unique_id == null ? {} : { unique_id = a.unique_id })],
        [for a in g.aws_role_arns : { method = "aws-sigv4", arn = a }],
        [for a in g.azure_identities : { method = "azure-oidc", issuer = a.tenant, sub = a.principal }],
        [for u in g.certificate_uris : { method = "mtls", uri = u }],
      )
    }
  }
  admins = { for name, email in var.admin_accounts : name => { method = "google-oidc", sub = email } }

  table_grants = { for name, r in local.table_readers : name => r.grants }
}
