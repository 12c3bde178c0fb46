variable "name" {
  description = "Name of the bucket."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$", var.name))
    error_message = "name has lower-case letters, digits, dashes, underscores and dots, 3 to 63 between dots."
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

variable "project_id" {
  description = "Project of the bucket, its service accounts and custom roles."
  type        = string

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{4,28}[a-z0-9]$", var.project_id))
    error_message = "project_id is the id of a project, such as acme-analytics."
  }
}

variable "location" {
  description = "Where the bucket is, such as europe-west1 or EU."
  type        = string

  validation {
    condition     = can(regex("^[A-Za-z]+[0-9]?(-[A-Za-z]+[0-9]+)?$", var.location))
    error_message = "location is a region or multi-region of Google Cloud, such as europe-west1 or EU."
  }
}

variable "create_bucket" {
  description = "Whether to create the bucket; otherwise it must already exist, with uniform bucket-level access, and gets only the roles."
  type        = bool
  default     = true
}

variable "create_custom_roles" {
  description = "Whether to create the custom roles, which all clusters of the project share: false for all but one of them."
  type        = bool
  default     = true
}

variable "kms" {
  description = "Key that objects are encrypted with, projects/P/locations/L/keyRings/R/cryptoKeys/K, and whether to let the bucket use it; neither: Google's own keys."
  type = object({
    key_name = optional(string)
    grant    = optional(bool, true)
  })
  default = {}

  validation {
    condition     = var.kms.key_name == null || can(regex("^projects/[^/]+/locations/[^/]+/keyRings/[^/]+/cryptoKeys/[^/]+$", var.kms.key_name))
    error_message = "kms.key_name is like projects/P/locations/L/keyRings/R/cryptoKeys/K."
  }
}

variable "groups" {
  description = "Groups of agents by name: who they are (google_accounts, aws_role_arns, azure_identities, or certificate_uris), their roles, and the shares they are granted. token is for agents whose platform gives them a token in a file, such as pods of AKS. issued_tokens is for agents with --credentials issued, which need no identity here: the control plane issues their tokens."
  type        = any # see inputs.tf

  validation {
    condition     = alltrue([for g in var.groups : length(setsubtract(keys(g), ["roles", "shares", "google_accounts", "aws_role_arns", "azure_identities", "certificate_uris", "token", "issued_tokens", "create_topics", "max_agents", "consumer_offsets", "mirror_from"])) == 0])
    error_message = "A group has only the attributes roles, shares, google_accounts, aws_role_arns, azure_identities, certificate_uris, token, issued_tokens, create_topics, max_agents, consumer_offsets and mirror_from."
  }
  validation {
    condition     = alltrue([for a in flatten([for g in var.groups : try(g.google_accounts, [])]) : length(setsubtract(keys(a), ["email", "unique_id"])) == 0])
    error_message = "google_accounts have only the attributes email and unique_id."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(setsubtract(try(keys(g.token), []), ["issuer", "subjects", "audiences"])) == 0])
    error_message = "token has only the attributes issuer, subjects and audiences."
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
    error_message = "Google does not support certificate_uris: such a group needs token or issued_tokens, too."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(try(g.consumer_offsets, {})) == 0 || contains(g.roles, "produce")])
    error_message = "consumer_offsets is for groups with the role produce, because only these have transactions."
  }
  validation {
    condition     = alltrue(flatten([for g in var.groups : [for a in try(g.google_accounts, []) : can(regex("^[a-z0-9-]+@[a-z0-9.-]+\\.gserviceaccount\\.com$", a.email)) && (try(a.unique_id, null) == null || can(regex("^[0-9]+$", a.unique_id)))]]))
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
    condition     = alltrue([for g in var.groups : try(g.token, null) == null ? true : startswith(g.token.issuer, "https://") && length(g.token.subjects) > 0 && try(length(g.token.audiences), 1) > 0])
    error_message = "token has the https URL of an issuer, the subjects of its tokens, and their audiences."
  }
}

variable "admin_accounts" {
  description = "Service accounts by the name of their binding, whose holders are operators of the control plane. The first binding of a cluster must be an operator's."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for a in values(var.admin_accounts) : can(regex("^[a-z0-9-]+@[a-z0-9.-]+\\.gserviceaccount\\.com$", a))])
    error_message = "admin_accounts are like NAME@PROJECT.iam.gserviceaccount.com."
  }
}

variable "control_plane_accounts" {
  description = "Service accounts that control nodes run as, if the cluster's metadata is in this bucket; none: it is elsewhere."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.control_plane_accounts : can(regex("^[a-z0-9-]+@[a-z0-9.-]+\\.gserviceaccount\\.com$", a))])
    error_message = "control_plane_accounts are like NAME@PROJECT.iam.gserviceaccount.com."
  }
}

variable "token_issuer_accounts" {
  description = "Service accounts of control nodes with issue_bucket_tokens, which issue tokens for this bucket to agents. Such a control plane can read, write and delete the records of token_issuer_shares. None: agents have their own identities."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.token_issuer_accounts : can(regex("^[a-z0-9-]+@[a-z0-9.-]+\\.gserviceaccount\\.com$", a))])
    error_message = "token_issuer_accounts are like NAME@PROJECT.iam.gserviceaccount.com."
  }
}

variable "token_issuer_shares" {
  description = "Shares that token_issuer_accounts issue tokens for; none: all of this bucket."
  type        = set(string)
  default     = []

  validation {
    condition     = alltrue([for s in var.token_issuer_shares : can(regex("^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$", s))])
    error_message = "token_issuer_shares are names of shares."
  }
}

variable "pool_id" {
  description = "Id of the workload identity pool for agents outside of Google Cloud; null: isthmus-CLUSTER. Google keeps the id of a deleted pool for 30 days."
  type        = string
  default     = null

  validation {
    condition     = var.pool_id == null ? true : can(regex("^[a-z0-9-]{4,32}$", var.pool_id)) && !startswith(var.pool_id, "gcp-")
    error_message = "pool_id has 4 to 32 lower-case letters, digits and dashes, and doesn't begin with gcp-."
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
  description = "Days for which deleted objects can be restored: 7 to 90, or 0 for not at all. Each day costs as much as three days of retention. 0 is right if producers can write the records again, or if you can afford to lose them."
  type        = number
  default     = 7

  validation {
    condition     = var.soft_delete_days == 0 || var.soft_delete_days >= 7 && var.soft_delete_days <= 90 && floor(var.soft_delete_days) == var.soft_delete_days
    error_message = "soft_delete_days is 0, or a whole number from 7 to 90."
  }
}

variable "access_log_bucket" {
  description = "Bucket for the access log; null: none."
  type        = string
  default     = null

  validation {
    condition     = var.access_log_bucket == null || can(regex("^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$", var.access_log_bucket))
    error_message = "access_log_bucket is the name of a bucket."
  }
}

variable "labels" {
  description = "Labels of the bucket."
  type        = map(string)
  default     = {}

  validation {
    condition     = length(var.labels) <= 63
    error_message = "Google allows at most 64 labels, and one is set here."
  }
}

variable "table_readers" {
  description = "Groups whose query engines read tables, by name. They need no agents. members may act as the group's service accounts: its engines, and isthmus catalog."
  type        = any # see inputs.tf
  default     = {}

  validation {
    condition     = alltrue([for r in var.table_readers : length(setsubtract(keys(r), ["members", "grants"])) == 0])
    error_message = "A reader has only the attributes members and grants."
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
  validation {
    condition     = alltrue([for m in flatten([for r in var.table_readers : r.members]) : can(regex("^(serviceAccount|user|group|principal|principalSet):.+$", m))])
    error_message = "members are written as in IAM policies, such as serviceAccount:EMAIL."
  }
}

variable "deletion_protection" {
  description = "Whether Terraform refuses to destroy or replace the bucket. Apply false before you destroy."
  type        = bool
  default     = true
}
