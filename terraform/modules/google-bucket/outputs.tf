output "bucket_name" {
  description = "Name of the bucket."
  value       = local.bucket
}

output "service_accounts" {
  description = "Email addresses of the service accounts, by GROUP/ROLE/SHARE."
  value       = local.emails

  precondition {
    condition     = length(distinct(values(local.account_ids))) == length(local.account_ids)
    error_message = "Two service accounts would have the same id: rename one of the groups."
  }
}

output "table_roles" {
  description = "Email addresses of the service accounts of table_readers, by GROUP/table/SHARE."
  value       = local.table_emails
}

output "providers" {
  description = "By group, the workload identity provider by which its agents come, as isthmus share create --role takes it; empty: they are in Google Cloud."
  value       = local.external_ids
}

output "bindings_yaml" {
  description = "Shares, groups, grants and bindings, for isthmus apply -f."
  value       = module.bindings.bindings_yaml

  precondition {
    condition     = length(local.shares) == 0 || anytrue([for g in local.given_groups : contains(g.roles, "jobs")])
    error_message = "No group has the role jobs, so no record would ever be deleted here: give a group that role, and run its agents."
  }
  precondition {
    condition     = length(setsubtract(flatten([for g in local.groups : tolist(g.shares) if g.issued_tokens]), local.issued)) == 0
    error_message = "Groups with issued_tokens need token_issuer_accounts, and their shares in token_issuer_shares if that names any."
  }
  precondition {
    condition     = length(setsubtract(var.token_issuer_shares, local.shares)) == 0
    error_message = "token_issuer_shares names shares that no group has: ${join(", ", setsubtract(var.token_issuer_shares, local.shares))}."
  }
}
