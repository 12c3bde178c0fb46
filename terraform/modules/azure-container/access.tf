# The access config for isthmus apply -f: where each share is, which groups may use it, and the identities of their agents.

module "bindings" {
  source = "../bindings"

  cluster_id = var.cluster_id
  shares = {
    for share in local.shares : share => {
      bucket = "azblob://${var.name}?account=${var.storage_account}"
      roles = concat(
        [for key, r in local.roles : { group = r.group, role = r.role, role_arn = azurerm_user_assigned_identity.this[key].client_id, external_id = local.tenant } if r.share == share],
        [for key, r in local.table_roles : { group = r.group, role = "table", role_arn = azurerm_user_assigned_identity.table[key].client_id, external_id = local.tenant } if r.share == share],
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
        [for a in g.google_accounts : { method = "google-oidc", sub = a.email, unique_id = a.unique_id }],
        [for a in g.aws_role_arns : { method = "aws-sigv4", arn = a }],
        [for a in g.azure_identities : { method = "azure-oidc", issuer = a.tenant, sub = a.principal }],
        [for u in g.certificate_uris : { method = "mtls", uri = u }],
      )
    }
  }
  admins = { for name, a in var.admin_identities : name => { method = "azure-oidc", issuer = lower(a.tenant_id), sub = lower(a.principal_id) } }

  table_grants = { for name, r in local.table_readers : name => r.grants }
}
