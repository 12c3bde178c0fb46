# Keys of single shares. Only the roles of such a share may use its key, and they may use no other.

locals {
  share_key_arns = { for share, k in var.share_kms : share => k.create ? aws_kms_key.share[share].arn : k.key_arn }
  key_of         = { for share in local.shares : share => contains(keys(var.share_kms), share) ? local.share_key_arns[share] : local.kms_key_arn }
  created_keys   = toset([for share, k in var.share_kms : share if k.create])
}

module "share_key" {
  source   = "../policy"
  for_each = local.created_keys

  partition   = local.partition
  bucket_name = var.name
  cluster_id  = var.cluster_id
  region      = local.region
  account_id  = local.account_id

  recovery_role_arns = var.recovery_role_arns
  role_path          = var.role_path

  key_share         = each.key
  key_deletable     = local.deletable
  listed_roles_only = var.listed_roles_only
  encrypt_role_arns = [for k, r in local.roles : local.role_arns[k] if r.share == each.key && r.role != "fetch"]
  decrypt_role_arns = concat(
    [for k, r in local.roles : local.role_arns[k] if r.share == each.key && r.role != "produce"],
    [for k, r in local.table_roles : local.table_role_arns[k] if r.share == each.key],
  )
}

resource "aws_kms_key" "share" {
  for_each = local.created_keys

  region                  = var.region
  description             = "isthmus: objects of share ${each.key} of cluster ${var.cluster_id}"
  enable_key_rotation     = true
  deletion_window_in_days = 30
  policy                  = module.share_key[each.key].kms_policy_json
  tags                    = local.tags
}

# An alias has no dots, and a share no slashes.
resource "aws_kms_alias" "share" {
  for_each = local.created_keys

  region        = var.region
  name          = "alias/isthmus-${replace(var.cluster_id, ".", "-")}/${replace(each.key, ".", "/")}"
  target_key_id = aws_kms_key.share[each.key].key_id
}
