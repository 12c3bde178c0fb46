variable "partition" {
  description = "Partition of AWS, such as aws or aws-cn."
  type        = string
  default     = "aws"

  validation {
    condition     = can(regex("^aws(-[a-z]+)*$", var.partition))
    error_message = "partition is the second part of an ARN, such as aws or aws-cn."
  }
}

variable "bucket_name" {
  description = "Name of the bucket."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.bucket_name))
    error_message = "bucket_name has 3 to 63 lower-case letters, digits, dots and dashes."
  }
}

variable "prefix" {
  description = "Prefix of the bucket that the cluster lives under, without slashes around it; empty: the bucket's root."
  type        = string
  default     = ""

  validation {
    condition     = var.prefix == "" || can(regex("^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$", var.prefix))
    error_message = "prefix is made of letters, digits, dots, dashes and underscores, with single slashes between its parts."
  }
}

variable "cluster_id" {
  description = "Name of the cluster: the first part of every key."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", var.cluster_id))
    error_message = "cluster_id has lower-case letters, digits, dots and dashes, at most 64."
  }
}

variable "share" {
  description = "The share that the role is for."
  type        = string
  default     = "default"

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", var.share))
    error_message = "share has lower-case letters, digits, dots and dashes, at most 64."
  }
}

variable "group" {
  description = "The group of agents that the role is for."
  type        = string
  default     = "default"

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", var.group))
    error_message = "group has lower-case letters, digits, dots and dashes, at most 64."
  }
}

variable "role" {
  description = "What the role is for: produce, fetch, jobs, control or standby."
  type        = string
  default     = "produce"

  validation {
    condition     = contains(["produce", "fetch", "jobs", "control", "standby"], var.role)
    error_message = "role is one of produce, fetch, jobs, control, standby."
  }
}

variable "region" {
  description = "Region of the bucket."
  type        = string

  validation {
    condition     = can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.region))
    error_message = "region is a region of AWS, such as eu-west-1."
  }
}

variable "account_id" {
  description = "Account of the bucket and its roles."
  type        = string

  validation {
    condition     = can(regex("^[0-9]{12}$", var.account_id))
    error_message = "account_id has twelve digits."
  }
}

variable "kms_key_arn" {
  description = "ARN of the key that objects are encrypted with; null: the bucket's own encryption (SSE-S3)."
  type        = string
  default     = null

  validation {
    condition     = var.kms_key_arn == null || can(regex("^arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/[A-Za-z0-9-]+$", var.kms_key_arn))
    error_message = "kms_key_arn is the ARN of a key, not of an alias."
  }
}

variable "share_key_arns" {
  description = "For the bucket's policy: ARNs of the keys that shares use instead of kms_key_arn."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.share_key_arns : can(regex("^arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/[A-Za-z0-9-]+$", a))])
    error_message = "share_key_arns are ARNs of keys, not of aliases."
  }
}

variable "multipart" {
  description = "Whether objects may be stored in parts."
  type        = bool
  default     = false
}

variable "trusted_role_arns" {
  description = "Roles of the agents' own account that may assume the role. They need not exist yet."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.trusted_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "trusted_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "trust_mode" {
  description = "condition: the account is the principal and aws:PrincipalArn names the roles, which need not exist; arn: the roles are the principals, which pins their unique ids."
  type        = string
  default     = "condition"

  validation {
    condition     = contains(["condition", "arn"], var.trust_mode)
    error_message = "trust_mode is condition or arn."
  }
}

variable "external_id" {
  description = "External id that callers must pass to assume the role; null: CLUSTER/GROUP."
  type        = string
  default     = null

  validation {
    condition     = var.external_id == null ? true : can(regex("^[A-Za-z0-9_+=,.@:/-]{2,}$", var.external_id)) && length(var.external_id) <= 1224
    error_message = "external_id has 2 to 1224 letters, digits and characters of _+=,.@:/-."
  }
}

variable "org_id" {
  description = "Organization that callers must belong to; null: any."
  type        = string
  default     = null

  validation {
    condition     = var.org_id == null || can(regex("^o-[a-z0-9]{10,32}$", var.org_id))
    error_message = "org_id is the id of an organization, such as o-a1b2c3d4e5."
  }
}

variable "source_vpce_ids" {
  description = "STS interface endpoints that callers must use to assume the role; none: no restriction."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for v in var.source_vpce_ids : can(regex("^vpce-[0-9a-f]+$", v))])
    error_message = "source_vpce_ids are ids of VPC endpoints."
  }
}

variable "allow_session_tags" {
  description = "Whether sessions may carry tags: EKS Pod Identity sends them unless its association disables them."
  type        = bool
  default     = false
}

variable "google_ids" {
  description = "Unique ids of service accounts of Google Cloud that may assume the role, with tokens of Google."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for id in var.google_ids : can(regex("^[0-9]{1,64}$", id))])
    error_message = "google_ids are unique ids of service accounts, which have only digits, not their email addresses."
  }
}

variable "google_audience" {
  description = "Audience that tokens of google_ids must have: the agents' --sts-audience."
  type        = string
  default     = "sts.amazonaws.com"

  validation {
    condition     = can(regex("^[A-Za-z0-9_+=,.@:/~-]{1,255}$", var.google_audience))
    error_message = "google_audience has 1 to 255 letters, digits and characters of _+=,.@:/~-."
  }
}

variable "azure_identities" {
  description = "Managed identities of Azure that may assume the role, as TENANT/OBJECT with their principal id. The account needs an identity provider for https://sts.windows.net/TENANT/."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for id in var.azure_identities : can(regex("^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}/[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$", id))])
    error_message = "azure_identities are written TENANT/OBJECT, with the id of the tenant and the principal id of the managed identity."
  }
}

variable "azure_audience" {
  description = "Audience that tokens of azure_identities must have: the agents' --sts-audience, or by default their --login-audience with /aws at the end. Needed with azure_identities."
  type        = string
  default     = null

  validation {
    condition     = var.azure_audience == null || can(regex("^[A-Za-z0-9_+=,.@:/~-]{1,255}$", var.azure_audience))
    error_message = "azure_audience has 1 to 255 letters, digits and characters of _+=,.@:/~-."
  }
}

variable "network_accounts" {
  description = "Accounts whose VPC endpoints requests for objects must come through; none: no restriction. Not with readers that come over NAT."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.network_accounts : can(regex("^[0-9]{12}$", a))])
    error_message = "network_accounts have twelve digits each."
  }
}

variable "data_role_arns" {
  description = "The only roles that may access data in the bucket, besides those of invitations; none: any role whose own policies allow it. Needs break_glass_role_arns."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.data_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "data_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "break_glass_role_arns" {
  description = "Roles that network_accounts and data_role_arns do not apply to."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.break_glass_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "break_glass_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "recovery_role_arns" {
  description = "Roles that may use the key, overwrite data and store replicas."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.recovery_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "recovery_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "role_path" {
  description = "Path of the roles of invitations, which the key's policy and data_role_arns admit."
  type        = string
  default     = "/"

  validation {
    condition     = can(regex("^/([A-Za-z0-9+=,.@_-]+/)*$", var.role_path))
    error_message = "role_path begins and ends with a slash, such as /platform/."
  }
}

variable "pin_writer_arns" {
  description = "The only roles that may store CLUSTER/meta/pin, where control nodes publish their pin; none: any role whose own policies allow it."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.pin_writer_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "pin_writer_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "encrypt_role_arns" {
  description = "Roles that store with the key, for the key's policy."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.encrypt_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "encrypt_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "decrypt_role_arns" {
  description = "Roles that read with the key, for the key's policy."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.decrypt_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "decrypt_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "key_share" {
  description = "The only share that uses the key, for the key's policy; null: any share of the cluster."
  type        = string
  default     = null

  validation {
    condition     = var.key_share == null || can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", var.key_share))
    error_message = "key_share has lower-case letters, digits, dots and dashes, at most 64."
  }
}

variable "key_deletable" {
  description = "Whether the key's policy allows its deletion, after which nobody can read its records."
  type        = bool
  default     = false
}

variable "listed_roles_only" {
  description = "Whether the key's policy and data_role_arns keep out the roles that isthmus creates for invitations and approved requests."
  type        = bool
  default     = false
}

variable "assume_role_arns" {
  description = "Roles of the bucket's account that the agents' own role may assume, for its policy. The name isthmus-CLUSTER-*-GROUP-ACCESS stands for a group's roles at all shares, later ones included."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.assume_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/([A-Za-z0-9+=,.@_/-]+|([A-Za-z0-9+=,.@_-]+/)*isthmus-[A-Za-z0-9._-]+-[*]-[A-Za-z0-9._-]+-(produce|fetch|jobs))$", a))])
    error_message = "assume_role_arns are ARNs of IAM roles. The only wildcard is that in isthmus-CLUSTER-*-GROUP-ACCESS, with the access produce, fetch or jobs."
  }
}

variable "login_tokens" {
  description = "Whether the agents' own role may ask STS for login tokens (aws-oidc)."
  type        = bool
  default     = false
}

variable "endpoint_buckets" {
  description = "Buckets that a VPC's S3 endpoint lets through; none: only bucket_name."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for b in var.endpoint_buckets : can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", b))])
    error_message = "endpoint_buckets are names of buckets."
  }
}

variable "endpoint_ecr" {
  description = "Whether that endpoint lets the layers of container images through, too."
  type        = bool
  default     = false
}

variable "revoke_sessions_before" {
  description = "For revoke_json: sessions that started before this UTC time, such as 2026-01-31T12:00:00Z, are denied everything; null: all sessions."
  type        = string
  default     = null

  validation {
    condition     = var.revoke_sessions_before == null ? true : can(regex("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$", var.revoke_sessions_before)) && can(timeadd(var.revoke_sessions_before, "0s"))
    error_message = "revoke_sessions_before is a time in UTC, such as 2026-01-31T12:00:00Z."
  }
}

variable "tables" {
  description = "What the role table may read: for each grant a topic, a prefix of topics or neither, and optionally an end."
  type        = list(map(string)) # an object would drop misspelt attributes
  default     = []

  validation {
    condition     = alltrue([for g in var.tables : length(setsubtract(keys(g), ["topic", "prefix", "until"])) == 0])
    error_message = "Each of tables has only the attributes topic, prefix and until."
  }
  validation {
    condition = alltrue([
      for g in var.tables : (try(g.topic, null) == null || try(g.prefix, null) == null) && alltrue([for name in [try(g.topic, null), try(g.prefix, null)] : name == null || can(regex("^[A-Za-z0-9._-]{1,249}$", name))])
      && (try(g.until, null) == null || can(regex("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$", try(g.until, null))))
    ])
    error_message = "Each of tables has a topic, a prefix of topics, or neither for the whole share. Its until is a time in UTC, such as 2027-03-31T18:00:00Z."
  }
}

variable "table_principals" {
  description = "Who may assume the role table: ids of accounts, and ARNs of roles and users."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.table_principals : can(regex("^([0-9]{12}|arn:[a-z-]+:iam::[0-9]{12}:(root|(role|user)/[A-Za-z0-9+=,.@_/-]+))$", a))])
    error_message = "table_principals are ids of accounts and ARNs of roles and users, without wildcards."
  }
}

variable "catalog_role_arns" {
  description = "Roles with which isthmus catalog runs. They may assume the role table, too."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.catalog_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "catalog_role_arns are ARNs of IAM roles, without wildcards."
  }
}
