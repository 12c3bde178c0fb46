output "bucket_name" {
  description = "Name of the bucket."
  value       = local.bucket
}

output "bucket_arn" {
  description = "ARN of the bucket."
  value       = "arn:${local.partition}:s3:::${var.name}"
}

output "bucket_region" {
  description = "Region of the bucket."
  value       = local.region
}

output "bucket_account_id" {
  description = "Account of the bucket and its roles."
  value       = local.account_id
}

output "kms_key_arn" {
  description = "ARN of the key of objects; null: the bucket's own encryption."
  value       = local.kms_key_arn
}

output "share_key_arns" {
  description = "ARNs of the keys of share_kms, by share."
  value       = local.share_key_arns

  precondition {
    condition     = length(setsubtract(keys(var.share_kms), local.shares)) == 0
    error_message = "share_kms names a share that no group has."
  }
}

output "role_arns" {
  description = "ARNs of the roles, by GROUP/ROLE/SHARE."
  value       = local.role_arns

  precondition {
    condition     = length(setsubtract(keys(var.revoke_sessions_before), concat(keys(local.groups), keys(local.table_readers)))) == 0
    error_message = "revoke_sessions_before names a group that is not there: nothing would be revoked."
  }
  precondition {
    condition     = !contains(keys(local.given_groups), coalesce(var.jobs_group, "-"))
    error_message = "jobs_group is also one of groups: choose another name, or leave it out and give that group the role jobs."
  }
  precondition {
    condition     = length(local.given_groups) == 0 || anytrue([for g in local.groups : contains(g.roles, "jobs")])
    error_message = "No group has the role jobs, so no record would ever be deleted from the bucket: set jobs_group, and run its agents."
  }
  precondition {
    condition     = var.later_shares || alltrue([for g in local.given_groups : length(g.shares) > 0])
    error_message = "Every group names shares, unless later_shares is set."
  }
}

output "table_roles" {
  description = "The roles of table_readers, by GROUP/table/SHARE: the role_arn and the external_id that their engines need."
  value       = { for key, r in local.table_roles : key => { role_arn = local.table_role_arns[key], external_id = r.external_id } }
}

output "control_role_arn" {
  description = "ARN of the control plane's role; null: control_plane is not set."
  value       = var.control_plane == null ? null : "${local.role_prefix}${aws_iam_role.control[0].name}"

  # A control node writes as soon as it starts. By then the bucket must encrypt, keep versions and guard the pin.
  depends_on = [
    aws_iam_role_policy.control,
    aws_s3_bucket_policy.this,
    aws_s3_bucket_server_side_encryption_configuration.this,
    aws_s3_bucket_versioning.this,
  ]
}

output "external_ids" {
  description = "External ids that agents name when they assume their roles, by group."
  value       = { for name, g in local.groups : name => coalesce(g.external_id, "${var.cluster_id}/${name}") }
}

output "canary_key" {
  description = "Key of the object that every fetch role may read."
  value       = local.canary_key
}

output "outside_canary_key" {
  description = "Key of the object that no role may read."
  value       = local.outside_key
}

output "bindings_yaml" {
  description = "Shares, groups, grants and bindings, for isthmus apply -f."
  value       = yamlencode(local.access_config)
}

output "access" {
  description = "What module control-plane takes as access: the hash of the stored access config; null if none is stored."
  value       = local.stores_access ? { hash = "sha256:${sha256(local.access_file)}" } : null

  # Agents use these as soon as the file is applied.
  depends_on = [aws_s3_object.access, aws_s3_object.canary, aws_s3_object.outside, aws_iam_role_policy.standby, aws_iam_role_policy.this]
}

output "agent_config" {
  description = "By group, what module agent-group takes as shares."
  value = {
    for name, g in local.groups : name => {
      for share in g.shares : share => {
        bucket      = local.bucket
        region      = local.region
        account_id  = local.account_id
        role_arns   = { for role in local.access[name][share] : role => local.role_arns["${name}/${role}/${share}"] }
        external_id = coalesce(g.external_id, "${var.cluster_id}/${name}")
        kms_key_arn = local.key_of[share]
      }
    }
  }
}

output "for_standby" {
  description = "What the second bucket of a pair takes as standby_of."
  value = {
    roles         = local.own_roles
    access_files  = [for _ in terraform_data.issued : local.access_file]
    has_share_kms = length(var.share_kms) > 0
    protections   = local.protections
  }
}

output "copying" {
  description = "The bucket's URL, and what isthmus standby run may do in it: an entry of pair in module control-plane."
  value       = { url = "s3://${var.name}?region=${local.region}", policy_json = module.copying.permission_json }

  # As for control_role_arn.
  depends_on = [aws_s3_bucket_policy.this, aws_s3_bucket_server_side_encryption_configuration.this, aws_s3_bucket_versioning.this]
}
