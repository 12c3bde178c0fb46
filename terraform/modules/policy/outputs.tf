output "permission_json" {
  description = "What the role may do."
  value       = local.texts.permission
}

output "session_json" {
  description = "The same for a session's policy, which narrows a session if the role allows more."
  value       = local.texts.session
}

output "trust_json" {
  description = "Who may assume the role: trusted_role_arns, google_ids and azure_identities; null without them."
  value       = local.trust

  precondition {
    condition     = length(var.azure_identities) == 0 || var.azure_audience != null
    error_message = "azure_identities need azure_audience: the URI for AWS of the app whose tokens the agents use."
  }
}

output "bucket_policy_json" {
  description = "What nobody may do in the bucket."
  value       = local.bucket

  precondition {
    condition     = !local.has.roles || local.has.breaks
    error_message = "data_role_arns needs break_glass_role_arns: nobody could repair a bucket that only those roles may access."
  }
}

output "kms_policy_json" {
  description = "Who may use the key: encrypt_role_arns, decrypt_role_arns and recovery_role_arns; null without them."
  value       = local.key
}

output "source_json" {
  description = "What the agents' own role may do: assume assume_role_arns; null without them."
  value       = local.texts.source
}

output "endpoint_policy_json" {
  description = "What a VPC's S3 endpoint lets through."
  value       = local.texts.endpoint
}

output "revoke_json" {
  description = "Revokes sessions: all of them, or those started before revoke_sessions_before."
  value       = local.texts.revoke
}

output "table_permission_json" {
  description = "What the role table may do: read tables; null without them. It needs table_tags."
  value       = local.table_texts.permission
}

output "table_tags" {
  description = "The tags of the role table. Workers remove those whose grants are gone."
  value       = local.table_tags
}

output "table_trust_json" {
  description = "Who may assume the role table: table_principals and catalog_role_arns; null without them."
  value       = local.table_texts.trust
}
