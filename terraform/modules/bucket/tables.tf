# One role for each group that reads tables and each share, with the topics and ends of its grants.

locals {
  table_roles = merge([
    for name, r in local.table_readers : {
      for share in distinct(r.grants[*].share) : "${name}/table/${share}" => merge(r, {
        group       = name
        share       = share
        name        = "isthmus-${var.cluster_id}-${share}-${name}-table"
        external_id = coalesce(r.external_id, "${var.cluster_id}/${name}")
        grants      = [for g in r.grants : { topic = g.topic, prefix = g.prefix, until = g.until } if g.share == share]
      })
    }
  ]...)
  table_role_arns = { for key, r in local.table_roles : key => "${local.role_prefix}${r.name}" }

  table_grants = flatten([
    for r in values(local.table_roles) : [
      for i, g in r.grants : merge(
        { name = i == 0 ? "${r.group}-table-${r.share}" : "${r.group}-table-${r.share}-${i + 1}", group = r.group, share = r.share, access = "table" },
        g.topic == null ? {} : { topic = g.topic },
        g.until == null ? {} : { until = g.until },
        [for prefix in compact([g.prefix]) : { topic = prefix, prefix = true }]...
      )
    ]
  ])
}

module "table_policy" {
  source   = "../policy"
  for_each = local.table_roles

  partition         = local.partition
  bucket_name       = var.name
  cluster_id        = var.cluster_id
  share             = each.value.share
  group             = each.value.group
  region            = local.region
  account_id        = local.account_id
  kms_key_arn       = lookup(local.key_of, each.value.share, null)
  external_id       = each.value.external_id
  org_id            = each.value.outside_org ? null : var.org_id
  tables            = each.value.grants
  table_principals  = each.value.principals
  catalog_role_arns = values(var.catalog_role_arns)

  revoke_sessions_before = lookup(var.revoke_sessions_before, each.value.group, null)
}

# Workers remove the tag of a grant that is gone, and the next apply would add it again. So remove the grant from table_readers, too.
resource "aws_iam_role" "table" {
  for_each = local.table_roles

  name                 = each.value.name
  description          = "isthmus: tables for group ${each.value.group} on share ${each.value.share} of cluster ${var.cluster_id}"
  assume_role_policy   = module.table_policy[each.key].table_trust_json
  max_session_duration = 3600 # a session may keep a tag that its role has lost
  path                 = var.role_path
  permissions_boundary = each.value.permissions_boundary != null ? each.value.permissions_boundary : var.permissions_boundary
  tags                 = merge(local.tags, module.table_policy[each.key].table_tags)

  lifecycle {
    precondition {
      condition     = length(each.value.name) <= 64
      error_message = "The role's name, isthmus-CLUSTER-SHARE-GROUP-table, has more than 64 characters: shorten one of the names."
    }
    precondition {
      condition     = contains(local.shares, each.value.share)
      error_message = "table_readers names a share that no group has."
    }
    precondition {
      condition     = length(each.value.principals) + length(var.catalog_role_arns) > 0
      error_message = "Nobody could use this role: give the group principals, or set catalog_role_arns."
    }
  }
}

resource "aws_iam_role_policy" "table" {
  for_each = local.table_roles

  name   = "isthmus"
  role   = aws_iam_role.table[each.key].name
  policy = module.table_policy[each.key].table_permission_json
}

resource "aws_iam_role_policy" "table_revoked" {
  for_each = { for key, r in local.table_roles : key => r if contains(keys(var.revoke_sessions_before), r.group) }

  name   = "isthmus-revoked-before"
  role   = aws_iam_role.table[each.key].name
  policy = module.table_policy[each.key].revoke_json
}
