# The second bucket of a pair has no roles. Those of the first get a second policy, so closing a role closes both buckets.

locals {
  first_roles = var.standby_of == null ? {} : var.standby_of.roles

  # The second bucket gets all records, so none of these may be lower there.
  protections = {
    access_log_bucket    = var.access_log_bucket == null ? 0 : 1
    audit_days           = var.audit_days
    data_plane_only      = var.data_plane_only ? 1 : 0
    deny_outside_network = var.deny_outside_network ? 1 : 0
    kms                  = var.kms.create || var.kms.key_arn != null ? 1 : 0
    listed_roles_only    = var.listed_roles_only ? 1 : 0
    soft_delete_days     = var.soft_delete_days
  }
  weaker_than_first = var.standby_of == null ? [] : [for name, level in var.standby_of.protections : name if local.protections[name] < level]

  # What the output for_standby tells the second bucket.
  own_roles = merge(
    { for key, r in local.roles : key => { name = aws_iam_role.this[key].name, arn = local.role_arns[key], role = r.role, group = r.group, share = r.share } },
    { for key, r in local.table_roles : key => { name = aws_iam_role.table[key].name, arn = local.table_role_arns[key], role = "table", group = r.group, share = r.share, tables = r.grants } },
    { for i, arn in local.control_arns : "control" => { name = aws_iam_role.control[i].name, arn = arn, role = "control", group = "control" } },
  )
}

module "first_role" {
  source   = "../policy"
  for_each = local.first_roles

  partition   = local.partition
  bucket_name = var.name
  cluster_id  = var.cluster_id
  share       = each.value.share
  group       = each.value.group
  role        = each.value.role == "table" ? "fetch" : each.value.role
  tables      = each.value.tables
  region      = local.region
  account_id  = local.account_id
  kms_key_arn = local.kms_key_arn
}

resource "aws_iam_role_policy" "standby" {
  for_each = local.first_roles

  name   = "isthmus-standby"
  role   = each.value.name
  policy = each.value.role == "table" ? module.first_role[each.key].table_permission_json : module.first_role[each.key].permission_json

  lifecycle {
    precondition {
      condition     = length(local.groups) + length(local.table_readers) == 0 && var.control_plane == null && !var.store_access
      error_message = "With standby_of, the roles and the access config are those of the first bucket: leave out groups, jobs_group, table_readers, control_plane and store_access."
    }
    precondition {
      condition     = split(":", each.value.arn)[4] == local.account_id
      error_message = "Both buckets of a pair must be in the account of their roles."
    }
  }
}

# What isthmus standby run may do in this bucket.
module "copying" {
  source = "../policy"

  partition   = local.partition
  bucket_name = var.name
  cluster_id  = var.cluster_id
  role        = "standby"
  region      = local.region
  account_id  = local.account_id
  kms_key_arn = local.kms_key_arn
}
