output "container_name" {
  description = "Name of the container."
  value       = azurerm_storage_container.this.name
}

output "container_id" {
  description = "Id of the container, as a scope of role assignments."
  value       = "${local.account_id}/blobServices/default/containers/${azurerm_storage_container.this.name}"
}

output "identities" {
  description = "The managed identities, by GROUP/ROLE/SHARE: client_id, principal_id, and id, by which one is attached to a machine."
  value       = { for key, i in azurerm_user_assigned_identity.this : key => { id = i.id, client_id = i.client_id, principal_id = i.principal_id } }
}

output "table_roles" {
  description = "The managed identities of table_readers, by GROUP/table/SHARE, as in identities."
  value       = { for key, i in azurerm_user_assigned_identity.table : key => { id = i.id, client_id = i.client_id, principal_id = i.principal_id } }
}

output "bindings_yaml" {
  description = "Shares, groups, grants and bindings, for isthmus apply -f."
  value       = module.bindings.bindings_yaml

  precondition {
    condition     = length(local.shares) == 0 || anytrue([for g in local.given_groups : contains(g.roles, "jobs")])
    error_message = "No group has the role jobs, so no record would ever be deleted here: give a group that role, and run its agents."
  }
  precondition {
    condition     = length(var.token_issuer_identities) > 0 || !anytrue([for g in local.groups : g.issued_tokens])
    error_message = "Groups with issued_tokens need token_issuer_identities."
  }
  precondition {
    condition     = length(var.token_issuer_identities) == 0 || length(local.shares) == 1 && length(var.control_plane_identities) == 0
    error_message = "Azure can't limit issued tokens to a part of a container. With token_issuer_identities, a container has one share, and no metadata of the control plane."
  }
}
