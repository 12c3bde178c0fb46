#trivy:ignore:AWS-0170 versions are kept for days only, and no role may delete one
resource "aws_s3_bucket" "this" {
  #checkov:skip=CKV_AWS_144:readers in other regions come to this bucket, or use a mirror
  #checkov:skip=CKV2_AWS_62:nothing waits for notifications: the control plane says what there is
  #checkov:skip=CKV_AWS_18:the input access_log_bucket turns access logs on
  #checkov:skip=CKV_AWS_145:the input kms turns it on, and every example sets it
  #checkov:skip=CKV_AWS_21:aws_s3_bucket_versioning below does this, but checkov doesn't follow local.bucket
  #checkov:skip=CKV2_AWS_6:aws_s3_bucket_public_access_block below does this, but checkov doesn't follow local.bucket
  #checkov:skip=CKV2_AWS_61:aws_s3_bucket_lifecycle_configuration below does this, but checkov doesn't follow local.bucket
  count = var.create_bucket ? 1 : 0

  bucket = var.name
  region = var.region
  tags   = local.tags

  force_destroy = local.deletable

  # The keys are destroyed after the bucket, so they stay for as long as it has objects.
  depends_on = [aws_kms_key.this, aws_kms_key.share]
}

locals {
  # Until this is applied, the keys' policies deny their deletion. Unlike a provisioner, that also holds if the module is deleted.
  deletable = var.delete_records && !var.deletion_protection

  # Resources in the bucket depend on it, and is in its region.
  bucket        = var.create_bucket ? aws_s3_bucket.this[0].bucket : var.name
  canary_key    = "${var.cluster_id}/_isthmus/canary"
  outside_key   = "_outside/canary"
  preflight_key = "${var.cluster_id}/_preflight/"
}

resource "aws_s3_bucket_ownership_controls" "this" {
  count = var.create_bucket ? 1 : 0

  bucket = local.bucket
  region = var.region

  rule {
    object_ownership = "BucketOwnerEnforced"
  }
}

resource "aws_s3_bucket_public_access_block" "this" {
  count = var.create_bucket ? 1 : 0

  bucket                  = local.bucket
  region                  = var.region
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_bucket_versioning" "this" {
  count = var.create_bucket ? 1 : 0

  bucket = local.bucket
  region = var.region

  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "this" {
  count = var.create_bucket ? 1 : 0

  bucket = local.bucket
  region = var.region

  rule {
    bucket_key_enabled = true

    apply_server_side_encryption_by_default {
      sse_algorithm     = var.kms.create || var.kms.key_arn != null ? "aws:kms" : "AES256"
      kms_master_key_id = local.kms_key_arn
    }
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "this" {
  count = var.create_bucket ? 1 : 0

  bucket = local.bucket
  region = var.region

  rule {
    id     = "soft-delete"
    status = "Enabled"

    filter {
      prefix = ""
    }
    noncurrent_version_expiration {
      noncurrent_days = var.soft_delete_days
    }
    # A deleted object leaves a marker, which would slow down every list of the bucket.
    expiration {
      expired_object_delete_marker = true
    }
    abort_incomplete_multipart_upload {
      days_after_initiation = var.abort_multipart_days
    }
  }

  rule {
    id     = "preflight"
    status = "Enabled"

    filter {
      prefix = local.preflight_key
    }
    expiration {
      days = 1
    }
  }

  # The control plane may not delete its audit.
  rule {
    id     = "audit"
    status = "Enabled"

    filter {
      prefix = "${var.cluster_id}/meta/audit/"
    }
    expiration {
      days = var.audit_days
    }
  }

  depends_on = [aws_s3_bucket_versioning.this]
}

#trivy:ignore:AWS-0089 created when access_log_bucket is given
resource "aws_s3_bucket_logging" "this" {
  count = var.create_bucket && var.access_log_bucket != null ? 1 : 0

  bucket        = local.bucket
  region        = var.region
  target_bucket = var.access_log_bucket
  target_prefix = "${var.name}/"
}

module "guard" {
  source = "../policy"

  partition   = local.partition
  bucket_name = var.name
  cluster_id  = var.cluster_id
  region      = local.region
  account_id  = local.account_id
  kms_key_arn = local.kms_key_arn

  share_key_arns = values(local.share_key_arns)

  # Without a break-glass role, nobody could undo these denials, so the policy is not created.
  data_role_arns        = var.data_plane_only && length(var.break_glass_role_arns) > 0 ? concat(values(local.role_arns), values(local.table_role_arns), [for r in local.first_roles : r.arn if r.role != "control"]) : []
  network_accounts      = var.deny_outside_network ? var.network_accounts : []
  break_glass_role_arns = var.break_glass_role_arns
  recovery_role_arns    = var.recovery_role_arns
  role_path             = var.role_path
  listed_roles_only     = var.listed_roles_only
  pin_writer_arns       = concat(local.control_arns, [for r in local.first_roles : r.arn if r.role == "control"])
}

resource "aws_s3_bucket_policy" "this" {
  bucket = local.bucket
  region = var.region
  policy = module.guard.bucket_policy_json

  lifecycle {
    precondition {
      condition     = !(var.data_plane_only || var.deny_outside_network) || length(var.break_glass_role_arns) > 0
      error_message = "data_plane_only and deny_outside_network need break_glass_role_arns: nobody could repair the bucket."
    }
    precondition {
      condition     = alltrue([for a in var.recovery_role_arns : split(":", a)[4] == local.account_id])
      error_message = "recovery_role_arns must be roles of the bucket's account, because neither the bucket nor its keys admit others."
    }
    precondition {
      condition     = var.deny_outside_network == (length(var.network_accounts) > 0)
      error_message = "deny_outside_network and network_accounts: both or neither."
    }
    precondition {
      condition     = length(local.weaker_than_first) == 0
      error_message = "The second bucket of a pair gets all records, but would protect them less than the first. Set these here too: ${join(", ", local.weaker_than_first)}."
    }
  }

  depends_on = [aws_s3_bucket_public_access_block.this]
}

# Until a share has its marker, the canary distinguishes lost access from a deleted object. The decoy, which no role may read, shows
# whether access is limited to the prefix.
resource "aws_s3_object" "canary" {
  bucket                 = local.bucket
  region                 = var.region
  key                    = local.canary_key
  server_side_encryption = "AES256" # who applies this may not use the key
  content                = "isthmus canary of cluster ${var.cluster_id}\n"

  depends_on = [aws_s3_bucket_server_side_encryption_configuration.this]
}

resource "aws_s3_object" "outside" {
  bucket                 = local.bucket
  region                 = var.region
  key                    = local.outside_key
  server_side_encryption = "AES256"
  content                = "no role of isthmus may read this\n"

  depends_on = [aws_s3_bucket_server_side_encryption_configuration.this]
}

# The key's administrators cannot use it. Roles use it through S3, and only for this bucket. Roles are named, not referred to.
module "key" {
  source = "../policy"

  partition   = local.partition
  bucket_name = var.name
  cluster_id  = var.cluster_id
  region      = local.region
  account_id  = local.account_id

  recovery_role_arns = var.recovery_role_arns
  role_path          = var.role_path

  key_deletable     = local.deletable
  listed_roles_only = var.listed_roles_only
  encrypt_role_arns = concat(
    [for k, r in local.roles : local.role_arns[k] if r.role != "fetch" && !contains(keys(var.share_kms), r.share)],
    [for r in local.first_roles : r.arn if !contains(["fetch", "table"], r.role)],
    local.control_arns,
  )
  decrypt_role_arns = concat(
    [for k, r in local.roles : local.role_arns[k] if r.role != "produce" && !contains(keys(var.share_kms), r.share)],
    [for k, r in local.table_roles : local.table_role_arns[k] if !contains(keys(var.share_kms), r.share)],
    [for r in local.first_roles : r.arn if r.role != "produce"],
    local.control_arns,
  )
}

resource "aws_kms_key" "this" {
  count = var.kms.create ? 1 : 0

  region                  = var.region
  description             = "isthmus: objects of cluster ${var.cluster_id}"
  enable_key_rotation     = true
  deletion_window_in_days = 30
  policy                  = module.key.kms_policy_json
  tags                    = local.tags

  lifecycle {
    precondition {
      condition     = length(var.share_kms) == 0 || var.control_plane != null || length(setsubtract(local.shares, keys(var.share_kms))) > 0
      error_message = "Every share has a key of its own, so nobody would use that of the bucket: leave out kms."
    }
    # Without a policy, KMS would let every administrator of the account use the key.
    precondition {
      condition     = module.key.kms_policy_json != null
      error_message = "No role would use the bucket's key: name groups with shares, control_plane or recovery_role_arns, or leave out kms."
    }
  }
}

resource "aws_kms_alias" "this" {
  count = var.kms.create ? 1 : 0

  region        = var.region
  name          = "alias/isthmus-${replace(var.cluster_id, ".", "-")}"
  target_key_id = aws_kms_key.this[0].key_id
}
