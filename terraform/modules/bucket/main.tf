# The bucket, its roles and its guard-rails, in the account that owns the data. A caller from another account
# assumes a role of this one: the bucket's policy only denies.

data "aws_caller_identity" "this" {}

data "aws_partition" "this" {}

data "aws_region" "this" {}

locals {
  region      = coalesce(var.region, data.aws_region.this.region)
  account_id  = data.aws_caller_identity.this.account_id
  partition   = data.aws_partition.this.partition
  role_prefix = "arn:${local.partition}:iam::${local.account_id}:role${var.role_path}"
  kms_key_arn = var.kms.create ? aws_kms_key.this[0].arn : var.kms.key_arn
  tags        = merge(var.tags, { "isthmus:cluster" = var.cluster_id })

  shares = toset(flatten([for g in local.given_groups : tolist(g.shares)]))
  # The groups of the input, and the one that deletes objects of all shares.
  groups = merge(local.given_groups, {
    for name in compact([var.jobs_group]) : name => {
      account_id           = local.account_id
      source_role_arns     = ["arn:${local.partition}:iam::${local.account_id}:role/isthmus-agent-${name}"]
      google_accounts      = []
      azure_identities     = []
      roles                = toset(["jobs"])
      shares               = local.shares
      external_id          = null
      max_session_duration = 3600
      allow_session_tags   = false
      permissions_boundary = null
      create_topics        = false
      max_agents           = 0
      consumer_offsets     = {}
      mirror_from          = []
    }
  })

  # By group and share. The role mirror has no access of its own.
  access = {
    for name, g in local.groups : name => {
      for share in g.shares : share => toset([for r in g.roles : r != "mirror" ? r : contains(g.mirror_from, share) ? "fetch" : "produce"])
    }
  }

  # One role for each group, access and share.
  roles = merge([
    for name, g in local.groups : merge([
      for share in g.shares : {
        for role in local.access[name][share] : "${name}/${role}/${share}" => {
          group                = name
          role                 = role
          share                = share
          trusted              = g.source_role_arns
          google               = g.google_accounts[*].unique_id
          azure                = [for a in g.azure_identities : "${a.tenant_id}/${a.principal_id}"]
          external_id          = coalesce(g.external_id, "${var.cluster_id}/${name}")
          max_session_duration = g.max_session_duration
          allow_session_tags   = g.allow_session_tags
          permissions_boundary = g.permissions_boundary
        }
      }
    ]...)
  ]...)
}

module "policy" {
  source   = "../policy"
  for_each = local.roles

  partition          = local.partition
  bucket_name        = var.name
  cluster_id         = var.cluster_id
  share              = each.value.share
  group              = each.value.group
  role               = each.value.role
  region             = local.region
  account_id         = local.account_id
  kms_key_arn        = local.key_of[each.value.share]
  trusted_role_arns  = each.value.trusted
  external_id        = each.value.external_id
  allow_session_tags = each.value.allow_session_tags
  org_id             = var.org_id
  google_ids         = each.value.google
  google_audience    = var.google_audience
  azure_identities   = each.value.azure
  azure_audience     = var.azure_audience

  revoke_sessions_before = lookup(var.revoke_sessions_before, each.value.group, null)
}

resource "aws_iam_role" "this" {
  for_each = local.roles

  name                 = "isthmus-${var.cluster_id}-${each.value.share}-${each.value.group}-${each.value.role}"
  description          = "isthmus: ${each.value.role} of group ${each.value.group} on share ${each.value.share} of cluster ${var.cluster_id}"
  assume_role_policy   = module.policy[each.key].trust_json
  max_session_duration = each.value.max_session_duration
  path                 = var.role_path
  permissions_boundary = each.value.permissions_boundary != null ? each.value.permissions_boundary : var.permissions_boundary
  tags                 = local.tags

  lifecycle {
    precondition {
      condition     = length("isthmus-${var.cluster_id}-${each.value.share}-${each.value.group}-${each.value.role}") <= 64
      error_message = "The role's name, isthmus-CLUSTER-SHARE-GROUP-ROLE, has more than 64 characters: shorten one of the names."
    }
  }
}

# AWS knows Google's tokens by itself, but those of each tenant of Azure only by a provider.
resource "aws_iam_openid_connect_provider" "azure" {
  for_each = var.azure_tenants

  url            = "https://sts.windows.net/${each.value}/"
  client_id_list = compact([var.azure_audience])
  tags           = local.tags

  lifecycle {
    precondition {
      condition     = var.azure_audience != null
      error_message = "azure_tenants need azure_audience: the URI for AWS of the app whose tokens the agents use."
    }
  }
}

resource "aws_iam_role_policy" "this" {
  for_each = local.roles

  name   = "isthmus"
  role   = aws_iam_role.this[each.key].name
  policy = module.policy[each.key].permission_json
}

# Sessions outlive the trust that allowed them. This revokes those that started before a given time.
resource "aws_iam_role_policy" "revoked" {
  for_each = { for key, r in local.roles : key => r if contains(keys(var.revoke_sessions_before), r.group) }

  name   = "isthmus-revoked-before"
  role   = aws_iam_role.this[each.key].name
  policy = module.policy[each.key].revoke_json
}

module "control" {
  source = "../policy"
  count  = var.control_plane == null ? 0 : 1

  partition         = local.partition
  bucket_name       = var.name
  cluster_id        = var.cluster_id
  group             = "control"
  role              = "control"
  region            = local.region
  account_id        = local.account_id
  kms_key_arn       = local.kms_key_arn
  trusted_role_arns = var.control_plane.source_role_arns
  org_id            = var.org_id
}

resource "aws_iam_role" "control" {
  count = var.control_plane == null ? 0 : 1

  name                 = "isthmus-${var.cluster_id}-control"
  description          = "isthmus: the control plane of cluster ${var.cluster_id}"
  path                 = var.role_path
  permissions_boundary = var.permissions_boundary
  assume_role_policy   = module.control[0].trust_json
  tags                 = local.tags
}

resource "aws_iam_role_policy" "control" {
  count = var.control_plane == null ? 0 : 1

  name   = "isthmus"
  role   = aws_iam_role.control[0].name
  policy = module.control[0].permission_json
}
