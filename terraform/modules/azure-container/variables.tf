variable "name" {
  description = "Name of the container."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9](-?[a-z0-9]){2,62}$", var.name))
    error_message = "name has 3 to 63 lower-case letters, digits and single dashes."
  }
}

variable "cluster_id" {
  description = "Name of the cluster, as in isthmus control --cluster: the first part of every key."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", var.cluster_id))
    error_message = "cluster_id has lower-case letters, digits, dots and dashes, at most 64."
  }
}

variable "storage_account" {
  description = "Name of the storage account."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]{3,24}$", var.storage_account))
    error_message = "storage_account has 3 to 24 lower-case letters and digits."
  }
}

variable "resource_group" {
  description = "Resource group of the storage account and the identities."
  type        = string

  validation {
    condition     = can(regex("^[A-Za-z0-9_().-]{0,89}[A-Za-z0-9_()-]$", var.resource_group))
    error_message = "resource_group is the name of a resource group."
  }
}

variable "location" {
  description = "Region of the storage account and the identities, such as westeurope."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]+$", var.location))
    error_message = "location is a region of Azure, such as westeurope."
  }
}

variable "create_storage_account" {
  description = "Whether to create the storage account; otherwise it must already exist, without a hierarchical namespace, and gets only the container and the roles."
  type        = bool
  default     = true
}

variable "create_canaries" {
  description = "Whether to store the canary and _outside/canary, for which the caller needs the role Storage Blob Data Contributor; false: not yet."
  type        = bool
  default     = true
}

variable "replication" {
  description = "Replication of the storage account: ZRS, or LRS where there are no zones."
  type        = string
  default     = "ZRS"

  validation {
    condition     = contains(["LRS", "ZRS", "GRS", "GZRS"], var.replication)
    error_message = "replication is LRS, ZRS, GRS or GZRS."
  }
}

variable "key" {
  description = "Key of a key vault that objects are encrypted with, and the managed identity that may use it; null: Microsoft's own keys."
  type        = object({ key_vault_key_id = string, user_assigned_identity_id = string })
  default     = null

  validation {
    condition     = var.key == null || can(regex("^https://[^/]+/keys/.+", var.key.key_vault_key_id))
    error_message = "key.key_vault_key_id is like https://VAULT.vault.azure.net/keys/NAME."
  }
}

variable "groups" {
  description = "Groups of agents by name: who they are (azure_identities, aws_role_arns with the issuer of their account, google_accounts, or certificate_uris), their roles, and the shares they are granted. token is for agents whose platform gives them a token in a file, such as pods of AKS. issued_tokens is for agents with --credentials issued, which need no identity here: the control plane issues their tokens."
  type        = any # see inputs.tf

  validation {
    condition     = alltrue([for g in var.groups : length(setsubtract(keys(g), ["roles", "shares", "google_accounts", "aws_role_arns", "azure_identities", "certificate_uris", "token", "issued_tokens", "aws_issuer", "create_topics", "max_agents", "consumer_offsets", "mirror_from"])) == 0])
    error_message = "A group has only the attributes roles, shares, google_accounts, aws_role_arns, azure_identities, certificate_uris, token, issued_tokens, aws_issuer, create_topics, max_agents, consumer_offsets and mirror_from."
  }
  validation {
    condition     = alltrue([for n, g in var.groups : can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", n))])
    error_message = "A group's name has lower-case letters, digits, dots and dashes, at most 64."
  }
  validation {
    condition     = alltrue(flatten([for g in var.groups : [for s in setunion(g.shares, keys(try(g.consumer_offsets, {}))) : can(regex("^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$", s))]]))
    error_message = "A share's name has lower-case letters, digits, dots and dashes, at most 63."
  }
  validation {
    condition     = alltrue(flatten([for g in var.groups : [for r in g.roles : contains(["produce", "fetch", "jobs", "mirror"], r)]]))
    error_message = "roles are produce, fetch, jobs and mirror."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(try(g.mirror_from, [])) == 0 || contains(g.roles, "mirror") && length(setsubtract(try(g.mirror_from, []), g.shares)) == 0])
    error_message = "mirror_from names some of the group's shares, and needs the role mirror."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(g.roles) > 0 && length(g.shares) > 0])
    error_message = "Every group names roles and shares."
  }
  validation {
    condition     = alltrue([for g in var.groups : length([for way in [try(g.google_accounts, []), try(g.aws_role_arns, []), try(g.azure_identities, []), try(g.certificate_uris, [])] : way if length(way) > 0]) == 1])
    error_message = "Every group names its agents in one way: google_accounts, aws_role_arns, azure_identities or certificate_uris."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(try(g.certificate_uris, [])) == 0 || try(g.token, null) != null || try(g.issued_tokens, false)])
    error_message = "Azure does not support certificate_uris: such a group needs token or issued_tokens, too."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(try(g.consumer_offsets, {})) == 0 || contains(g.roles, "produce")])
    error_message = "consumer_offsets is for groups with the role produce, because only these have transactions."
  }
  validation {
    condition     = alltrue(flatten([for g in var.groups : [for a in try(g.google_accounts, []) : can(regex("^[a-z0-9-]+@[a-z0-9.-]+\\.gserviceaccount\\.com$", a.email)) && can(regex("^[0-9]+$", a.unique_id))]]))
    error_message = "google_accounts are service accounts: email NAME@PROJECT.iam.gserviceaccount.com, and unique_id of digits."
  }
  validation {
    condition = alltrue([
      for g in var.groups : alltrue([for a in try(g.aws_role_arns, []) : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_-]+$", a))]) && length(distinct([for a in try(g.aws_role_arns, []) : split(":", a)[4]])) <= 1
    ])
    error_message = "aws_role_arns are ARNs of IAM roles of one account, without paths and wildcards."
  }
  validation {
    condition = alltrue([
      for g in var.groups : alltrue(flatten([for a in try(g.azure_identities, []) : [for id in [a.tenant_id, a.principal_id] : can(regex("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$", id))]])) && length(distinct([for a in try(g.azure_identities, []) : lower(a.tenant_id)])) <= 1
    ])
    error_message = "azure_identities have the tenant_id and the principal_id of managed identities, all of one tenant."
  }
  validation {
    condition     = alltrue(flatten([for g in var.groups : [for u in try(g.certificate_uris, []) : startswith(u, "spiffe://")]]))
    error_message = "certificate_uris are like spiffe://DOMAIN/PATH."
  }
  validation {
    condition     = alltrue([for g in var.groups : try(g.token, null) == null ? true : startswith(g.token.issuer, "https://") && length(g.token.subjects) > 0])
    error_message = "token has the https URL of an issuer, and the subjects of its tokens."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(try(g.aws_role_arns, [])) == 0 || try(g.token, null) != null || try(g.issued_tokens, false) || can(regex("^https://", try(g.aws_issuer, null)))])
    error_message = "aws_role_arns need aws_issuer: the URL that aws iam get-outbound-web-identity-federation-info prints in their account."
  }
  validation {
    condition     = alltrue([for g in var.groups : try(g.issued_tokens, false) || length(concat(try(g.aws_role_arns, []), try(g.google_accounts, []))) <= 20 && (try(g.token, null) == null ? true : length(g.token.subjects) <= 20)])
    error_message = "Azure lets an identity trust up to 20 others."
  }
}

variable "admin_identities" {
  description = "Managed identities by the name of their binding, whose holders are operators of the control plane. The first binding of a cluster must be an operator's."
  type        = map(object({ tenant_id = string, principal_id = string }))
  default     = {}

  validation {
    condition     = alltrue(flatten([for a in values(var.admin_identities) : [for id in [a.tenant_id, a.principal_id] : can(regex("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$", id))]]))
    error_message = "admin_identities have the tenant_id and the principal_id of a managed identity."
  }
}

variable "control_plane_identities" {
  description = "Object ids of the managed identities that control nodes run as, if the cluster's metadata is in this container; none: it is elsewhere."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.control_plane_identities : can(regex("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$", a))])
    error_message = "control_plane_identities are principal ids."
  }
}

variable "token_issuer_identities" {
  description = "Object ids of the identities of control nodes with issue_bucket_tokens, which issue tokens for this container to agents. Such a control plane can read, write and delete its records. None: agents have their own identities."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.token_issuer_identities : can(regex("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$", a))])
    error_message = "token_issuer_identities are principal ids."
  }
}

variable "create_delegations" {
  description = "Whether to let token_issuer_identities sign tokens, which the storage account allows for all its containers: false for all but one of them."
  type        = bool
  default     = true
}

variable "audit_days" {
  description = "Days after which the bucket deletes archived audit events."
  type        = number
  default     = 400

  validation {
    condition     = var.audit_days >= 366 && floor(var.audit_days) == var.audit_days
    error_message = "audit_days is a whole number of at least 366."
  }
}

variable "soft_delete_days" {
  description = "Days for which deleted objects can be restored. 0 turns that off, which query engines that use the dfs endpoint need."
  type        = number
  default     = 1

  validation {
    condition     = var.soft_delete_days >= 0 && var.soft_delete_days <= 365 && floor(var.soft_delete_days) == var.soft_delete_days
    error_message = "soft_delete_days is a whole number from 0 to 365."
  }
}

variable "tags" {
  description = "Tags for all resources."
  type        = map(string)
  default     = {}

  validation {
    condition     = length(var.tags) <= 49
    error_message = "Azure allows at most 50 tags, and one is set here."
  }
}

variable "table_readers" {
  description = "Groups whose query engines read tables, by name. They need no agents. Attach the group's managed identities to its engines and to isthmus catalog, or name the tokens with which they come from elsewhere."
  type        = any # see inputs.tf
  default     = {}

  validation {
    condition     = alltrue([for r in var.table_readers : length(setsubtract(keys(r), ["grants", "tokens"])) == 0])
    error_message = "A reader has only the attributes grants and tokens."
  }
  validation {
    condition     = alltrue([for g in flatten([for r in var.table_readers : r.grants]) : length(setsubtract(keys(g), ["share", "topic", "prefix", "until"])) == 0 && can(g.share)])
    error_message = "A grant has a share, and otherwise only the attributes topic, prefix and until."
  }
  validation {
    condition     = alltrue([for n, r in var.table_readers : can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", n)) && length(r.grants) > 0])
    error_message = "A reader has grants, and a name of lower-case letters, digits, dots and dashes, at most 64."
  }
  validation {
    condition = alltrue([
      for g in flatten([for r in var.table_readers : r.grants]) : (try(g.topic, null) == null || try(g.prefix, null) == null) && alltrue([for name in [try(g.topic, null), try(g.prefix, null)] : name == null || can(regex("^[A-Za-z0-9._-]{1,249}$", name))])
      && (try(g.until, null) == null || can(regex("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$", try(g.until, null))))
    ])
    error_message = "A grant has a topic, a prefix of topics, or neither for the whole share. Its until is a time in UTC, such as 2027-03-31T18:00:00Z."
  }
  validation {
    condition     = alltrue([for r in var.table_readers : length(distinct([for g in r.grants : [g.share, try(g.topic, null), try(g.prefix, null)]])) == length(r.grants)])
    error_message = "A reader has two grants for the same tables."
  }
}

variable "deletion_protection" {
  description = "Whether Terraform refuses to destroy or replace the container and its storage account, which Azure deletes with all records. Apply false before you destroy."
  type        = bool
  default     = true
}
