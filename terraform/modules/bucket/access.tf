# The access config for isthmus apply -f: where each share is, which groups may use it, and the identities of their agents.

locals {
  # Names, not attributes: known before anything is applied, so that states apply in any order.
  role_arns = {
    for key, r in local.roles :
    key => "${local.role_prefix}isthmus-${var.cluster_id}-${r.share}-${r.group}-${r.role}"
  }
  control_arns = var.control_plane == null ? [] : ["${local.role_prefix}isthmus-${var.cluster_id}-control"]

  access_config = {
    shares = [
      for share in local.shares : merge(
        {
          name    = share
          bucket  = "s3://${var.name}?region=${local.region}"
          region  = local.region
          account = local.account_id
          roles = concat(
            [for key, r in local.roles : { group = r.group, role = r.role, role_arn = local.role_arns[key], external_id = r.external_id } if r.share == share],
            [for key, r in local.table_roles : { group = r.group, role = "table", role_arn = local.table_role_arns[key], external_id = r.external_id } if r.share == share],
          )
        },
        local.key_of[share] == null ? {} : { kms_key = local.key_of[share] },
      )
    ]
    groups = [for name, g in local.groups : { name = name, roles = tolist(g.roles) }]
    grants = concat(
      flatten([
        for name, g in local.groups : [
          for share in g.shares : [
            for role in local.access[name][share] : merge(
              { name = "${name}-${role}-${share}", group = name, share = share, access = role },
              role == "produce" && g.create_topics ? { create = true } : {},
            )
          ]
        ]
      ]),
      flatten([
        for name, g in local.groups : [
          for share, consumers in g.consumer_offsets : [
            for i, consumer in tolist(consumers) : {
              name           = i == 0 ? "${name}-offsets-${share}" : "${name}-offsets-${share}-${i + 1}"
              group          = name
              share          = share
              access         = "offsets"
              consumer_group = consumer
            }
          ]
        ]
      ]),
      local.table_grants,
      # The control plane copies this grant into each share that commands create.
      [for name in compact([var.jobs_group]) : { name = "${name}-jobs", group = name, share = "*", access = "jobs" } if var.later_shares],
    )
    bindings = concat(
      [for name, arn in var.catalog_role_arns : { name = name, match = { method = "aws-sigv4", arn = arn }, grant = { cluster = var.cluster_id, catalog = true } }],
      [
        for name, arn in var.admin_role_arns : {
          name  = name
          match = { method = "aws-sigv4", arn = arn }
          grant = { cluster = var.cluster_id, admin = true }
        }
      ],
      flatten([
        for name, g in local.groups : [
          for i, match in concat(
            [for arn in g.source_role_arns : { method = "aws-sigv4", arn = arn }],
            [for a in g.google_accounts : { method = "google-oidc", sub = a.email, unique_id = a.unique_id }],
            [for a in g.azure_identities : { method = "azure-oidc", issuer = lower(a.tenant_id), sub = lower(a.principal_id) }],
            ) : {
            name  = i == 0 ? "${name}-agents" : "${name}-agents-${i + 1}"
            match = match
            grant = merge(
              { cluster = var.cluster_id, group = name, roles = tolist(g.roles) },
              var.later_shares ? {} : { shares = tolist(setunion(g.shares, keys(g.consumer_offsets))) },
              g.max_agents == 0 ? {} : { max_agents = g.max_agents },
            )
          }
        ]
      ]),
    )
  }
}
