variable "name" {
  description = "Name of the bucket."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.name))
    error_message = "name has 3 to 63 lower-case letters, digits, dots and dashes."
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

variable "region" {
  description = "Region of the bucket; null: the provider's."
  type        = string
  default     = null

  validation {
    condition     = var.region == null || can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.region))
    error_message = "region is a region of AWS, such as eu-west-1."
  }
}

variable "create_bucket" {
  description = "Whether to create the bucket; otherwise it must already exist, and gets only its policy and the roles."
  type        = bool
  default     = true
}

variable "kms" {
  description = "Encryption: create adds a new key, key_arn names an existing one; neither: the bucket's own encryption (SSE-S3)."
  type = object({
    create  = optional(bool, false)
    key_arn = optional(string)
  })
  default = {}

  validation {
    condition     = !(var.kms.create && var.kms.key_arn != null)
    error_message = "kms: create a key or name one, not both."
  }
}

variable "share_kms" {
  description = "Shares with a key of their own instead of that of kms, by name: create adds a new one, key_arn names an existing one. For new shares only: a share's roles can't read what was encrypted with another key."
  type = map(object({
    create  = optional(bool, false)
    key_arn = optional(string)
  }))
  default = {}

  validation {
    condition     = alltrue([for k in values(var.share_kms) : k.create != (k.key_arn != null)])
    error_message = "share_kms: for each share, either create a key or name one."
  }
}

variable "groups" {
  description = "Groups of agents by name: their identities, their roles, and the shares they are granted. Identities in AWS are an account and the roles of that account that agents run as. In Google Cloud they are service accounts, and in Azure managed identities."
  type        = any # see inputs.tf

  validation {
    condition     = alltrue([for g in var.groups : length(setsubtract(keys(g), ["roles", "shares", "account_id", "source_role_arns", "google_accounts", "azure_identities", "external_id", "max_session_duration", "allow_session_tags", "permissions_boundary", "create_topics", "max_agents", "consumer_offsets", "mirror_from"])) == 0])
    error_message = "A group has only the attributes roles, shares, account_id, source_role_arns, google_accounts, azure_identities, external_id, max_session_duration, allow_session_tags, permissions_boundary, create_topics, max_agents, consumer_offsets and mirror_from."
  }
  validation {
    condition     = alltrue([for g in var.groups : try(g.permissions_boundary, null) == null || can(regex("^arn:[a-z-]+:iam::[0-9]{12}:policy/", g.permissions_boundary))])
    error_message = "permissions_boundary is the ARN of a policy."
  }
  validation {
    condition     = alltrue([for n, g in var.groups : can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", n))])
    error_message = "A group's name has lower-case letters, digits, dots and dashes, at most 64."
  }
  validation {
    condition     = alltrue([for g in var.groups : try(g.account_id, null) == null ? length(try(g.source_role_arns, [])) == 0 : can(regex("^[0-9]{12}$", try(g.account_id, null)))])
    error_message = "account_id has twelve digits, and groups with source_role_arns need it."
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
    condition = alltrue([
      for g in var.groups : length(try(g.source_role_arns, [])) + length(try(g.google_accounts, [])) + length(try(g.azure_identities, [])) > 0 && length(g.roles) > 0
    ])
    error_message = "Every group names source_role_arns, google_accounts or azure_identities, and roles."
  }
  validation {
    condition = alltrue(flatten([
      for g in var.groups : [for a in try(g.google_accounts, []) : can(regex("^[0-9]+$", a.unique_id)) && can(regex("^[a-z0-9.-]+@[a-z0-9.-]+[.]gserviceaccount[.]com$", a.email))]
    ]))
    error_message = "google_accounts have the email and the unique_id of a service account, as the resource google_service_account does."
  }
  validation {
    condition = alltrue(flatten([
      for g in var.groups : [for a in try(g.azure_identities, []) : [for id in [a.tenant_id, a.principal_id] : can(regex("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$", id))]]
    ]))
    error_message = "azure_identities have the tenant_id and the principal_id of a managed identity, as the resource azurerm_user_assigned_identity does."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(try(g.consumer_offsets, {})) == 0 || contains(g.roles, "produce")])
    error_message = "consumer_offsets is for groups with the role produce, because only these have transactions."
  }
  validation {
    condition     = alltrue(flatten([for g in var.groups : [for a in try(g.source_role_arns, []) : can(regex("^arn:[a-z-]+:iam::${try(g.account_id, null)}:role/[A-Za-z0-9+=,.@_/-]+$", a))]]))
    error_message = "source_role_arns are ARNs of roles of the group's own account, without wildcards."
  }
  validation {
    condition     = alltrue([for g in var.groups : try(g.max_session_duration, 3600) >= 3600 && try(g.max_session_duration, 3600) <= 43200])
    error_message = "max_session_duration is 3600 to 43200 seconds; agents that come from a role get 3600 whatever it says."
  }
}

variable "google_audience" {
  description = "Audience of the tokens with which agents of google_accounts assume their roles: their --sts-audience."
  type        = string
  default     = "sts.amazonaws.com"

  validation {
    condition     = can(regex("^[A-Za-z0-9_+=,.@:/~-]{1,255}$", var.google_audience))
    error_message = "google_audience has 1 to 255 letters, digits and characters of _+=,.@:/~-."
  }
}

variable "azure_audience" {
  description = "Audience of the tokens with which agents of azure_identities assume their roles: their --sts-audience, or by default their --login-audience with /aws at the end, such as api://APP-ID/aws. Needed with azure_identities and azure_tenants."
  type        = string
  default     = null

  validation {
    condition     = var.azure_audience == null || can(regex("^[A-Za-z0-9_+=,.@:/~-]{1,255}$", var.azure_audience))
    error_message = "azure_audience has 1 to 255 letters, digits and characters of _+=,.@:/~-."
  }
}

variable "azure_tenants" {
  description = "Tenants of azure_identities for which to create an identity provider, which AWS needs. An account has at most one for each tenant: leave out existing ones, and add azure_audience to them."
  type        = set(string)
  default     = []

  validation {
    condition     = alltrue([for id in var.azure_tenants : can(regex("^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$", id))])
    error_message = "azure_tenants are ids of tenants, in lower case."
  }
}

variable "jobs_group" {
  description = "Name of a group of this account whose agents delete objects that are no longer needed, in all shares. They run as the role isthmus-agent-NAME, which module agent-group creates. null: one of groups has the role jobs."
  type        = string
  default     = null

  validation {
    condition     = var.jobs_group == null || can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", var.jobs_group))
    error_message = "jobs_group has lower-case letters, digits and dashes, at most 32."
  }
}

variable "admin_role_arns" {
  description = "Roles and users that are operators of the control plane: the first binding of a cluster must be one of them."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for a in values(var.admin_role_arns) : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:(role|user)/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "admin_role_arns are ARNs of IAM roles or users, without wildcards."
  }
}

variable "control_plane" {
  description = "Account and roles that the control plane runs as; null: its journal is kept elsewhere."
  type = object({
    account_id       = string
    source_role_arns = list(string)
  })
  default = null

  validation {
    condition     = var.control_plane == null || can(regex("^[0-9]{12}$", var.control_plane.account_id))
    error_message = "account_id has twelve digits."
  }
}

variable "store_access" {
  description = "Whether to store the access config in the bucket, where the control plane reads it. Give the output access to module control-plane. Nobody then runs isthmus apply."
  type        = bool
  default     = false
}

variable "more_access" {
  description = "For store_access: the outputs bindings_yaml of other buckets' modules, to store in the same file."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for d in var.more_access : can(yamldecode(d).bindings)])
    error_message = "more_access are outputs bindings_yaml of the modules for buckets."
  }
}

variable "later_shares" {
  description = "Whether the groups can use shares that commands create and grant to them later, as for mirrors. Their bindings then name no shares, so only grants decide, and a group may begin without shares. jobs_group gets a grant for all shares."
  type        = bool
  default     = false
}

variable "org_id" {
  description = "Organization that every agent's account belongs to; null: not checked."
  type        = string
  default     = null

  validation {
    condition     = var.org_id == null || can(regex("^o-[a-z0-9]{10,32}$", var.org_id))
    error_message = "org_id is the id of an organization, such as o-a1b2c3d4e5."
  }
}

variable "data_plane_only" {
  description = "Whether only the groups' roles may access data, whatever other roles of the account are allowed. The roles of invitations and approved requests count too, unless listed_roles_only is set. Needs break_glass_role_arns."
  type        = bool
  default     = false
}

variable "listed_roles_only" {
  description = "Whether the keys and data_plane_only keep out the roles that isthmus creates for invitations and approved requests."
  type        = bool
  default     = false
}

variable "deny_outside_network" {
  description = "Whether objects, including the control plane's journal, can be reached only through VPC endpoints of network_accounts. Needs break_glass_role_arns, with the role that applies this among them: it manages the canary."
  type        = bool
  default     = false
}

variable "network_accounts" {
  description = "Accounts whose VPC endpoints deny_outside_network lets through."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.network_accounts : can(regex("^[0-9]{12}$", a))])
    error_message = "network_accounts have twelve digits each."
  }
}

variable "break_glass_role_arns" {
  description = "Roles that data_plane_only and deny_outside_network do not apply to, so that somebody can repair the bucket."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.break_glass_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "break_glass_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "recovery_role_arns" {
  description = "Roles of this account that restore, copy or replicate the bucket. They are like break_glass_role_arns, and may also use the keys, overwrite data and store replicas, as far as their own policies allow."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.recovery_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "recovery_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "revoke_sessions_before" {
  description = "By group, a time in UTC such as 2026-01-31T12:00:00Z: sessions of its roles that began before it are denied everything. Later sessions are not; isthmus revoke denies those, too."
  type        = map(string)
  default     = {}

  validation {
    condition = alltrue([
      for t in values(var.revoke_sessions_before) :
      can(regex("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$", t)) && can(timeadd(t, "0s"))
    ])
    error_message = "revoke_sessions_before are times in UTC, such as 2026-01-31T12:00:00Z."
  }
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
  description = "Days for which deleted objects can be restored."
  type        = number
  default     = 1

  validation {
    condition     = var.soft_delete_days >= 1 && floor(var.soft_delete_days) == var.soft_delete_days
    error_message = "soft_delete_days is a whole number of at least 1."
  }
}

variable "abort_multipart_days" {
  description = "Days after which incomplete multipart uploads are aborted."
  type        = number
  default     = 1

  validation {
    condition     = var.abort_multipart_days >= 1 && floor(var.abort_multipart_days) == var.abort_multipart_days
    error_message = "abort_multipart_days is a whole number of at least 1."
  }
}

variable "access_log_bucket" {
  description = "Bucket for the access log; null: none."
  type        = string
  default     = null

  validation {
    condition     = var.access_log_bucket == null || can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.access_log_bucket))
    error_message = "access_log_bucket is the name of a bucket."
  }
}

variable "permissions_boundary" {
  description = "Permissions boundary of the roles, unless a group or reader has its own; null: none. Commands give it, role_path and tags to the roles that they create."
  type        = string
  default     = null

  validation {
    condition     = var.permissions_boundary == null || can(regex("^arn:[a-z-]+:iam::[0-9]{12}:policy/", var.permissions_boundary))
    error_message = "permissions_boundary is the ARN of a policy."
  }
}

variable "role_path" {
  description = "Path of the roles. A change replaces them."
  type        = string
  default     = "/"

  validation {
    condition     = can(regex("^/([A-Za-z0-9+=,.@_-]+/)*$", var.role_path))
    error_message = "role_path begins and ends with a slash, such as /platform/."
  }
}

variable "tags" {
  description = "Tags for all resources."
  type        = map(string)
  default     = {}

  validation {
    condition     = length(var.tags) <= 45
    error_message = "AWS allows at most 50 tags, and some are set here."
  }
}

variable "table_readers" {
  description = "Groups whose query engines read tables, by name. They need no agents. principals are the accounts, roles and users that may assume the group's roles, besides the catalog. With outside_org, org_id doesn't apply to them."
  type        = any # see inputs.tf
  default     = {}

  validation {
    condition     = alltrue([for r in var.table_readers : length(setsubtract(keys(r), ["grants", "principals", "external_id", "outside_org", "permissions_boundary"])) == 0])
    error_message = "A reader has only the attributes grants, principals, external_id, outside_org and permissions_boundary."
  }
  validation {
    condition     = alltrue([for g in flatten([for r in var.table_readers : r.grants]) : length(setsubtract(keys(g), ["share", "topic", "prefix", "until"])) == 0 && can(g.share)])
    error_message = "A grant has a share, and otherwise only the attributes topic, prefix and until."
  }
  validation {
    condition     = alltrue([for r in var.table_readers : try(r.permissions_boundary, null) == null || can(regex("^arn:[a-z-]+:iam::[0-9]{12}:policy/", r.permissions_boundary))])
    error_message = "permissions_boundary is the ARN of a policy."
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
  validation {
    condition     = alltrue([for a in flatten([for r in var.table_readers : try(r.principals, [])]) : can(regex("^([0-9]{12}|arn:[a-z-]+:iam::[0-9]{12}:(root|(role|user)/[A-Za-z0-9+=,.@_/-]+))$", a))])
    error_message = "principals are ids of accounts and ARNs of roles and users, without wildcards."
  }
}

variable "catalog_role_arns" {
  description = "Roles with which isthmus catalog runs, by the name of their binding. They may assume the roles of table_readers."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for a in values(var.catalog_role_arns) : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "catalog_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "deletion_protection" {
  description = "Whether Terraform refuses to destroy or replace the bucket and the keys that the module has created. Apply false before you destroy."
  type        = bool
  default     = true
}

variable "delete_records" {
  description = "Whether terraform destroy deletes all objects of the bucket with their versions, for good, and whether the created keys can be deleted. It counts only with deletion_protection = false. Apply it before you destroy."
  type        = bool
  default     = false
}

variable "standby_of" {
  description = "Makes this the second bucket of a pair: the output for_standby of the first. It then gets that bucket's roles and stored access config. null: a bucket of its own."
  type = object({
    roles         = map(object({ name = string, arn = string, role = string, group = string, share = optional(string, "default"), tables = optional(list(map(string)), []) }))
    access_files  = list(string)
    has_share_kms = bool
    protections   = map(number)
  })
  default = null

  validation {
    condition     = !try(var.standby_of.has_share_kms, false)
    error_message = "The first bucket has share_kms, but the second would encrypt all shares with one key. This module can't create such a pair."
  }
}
