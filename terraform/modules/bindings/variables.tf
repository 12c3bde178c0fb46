variable "cluster_id" {
  description = "Name of the cluster, as in isthmus control --cluster."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", var.cluster_id))
    error_message = "cluster_id has lower-case letters, digits, dots and dashes, at most 64."
  }
}

variable "documents" {
  description = "Outputs bindings_yaml of other modules, to join. A group that several of them name gets the roles and shares of all."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for d in var.documents : can(yamldecode(d).bindings)])
    error_message = "documents are outputs bindings_yaml of the modules for buckets."
  }
}

variable "shares" {
  description = "Shares by name: the URL of the bucket, and the identities by which groups reach it."
  type = map(object({
    bucket = string
    roles  = list(object({ group = string, role = string, role_arn = string, external_id = string }))
  }))
  default = {}

  validation {
    condition     = alltrue([for s in var.shares : can(regex("^(s3|gs|azblob)://", s.bucket))])
    error_message = "A share's bucket is a URL such as gs://BUCKET."
  }
}

variable "groups" {
  description = "Groups by name, and the identities by which their agents log in, each as a match of a binding."
  type        = any # see inputs.tf
  default     = {}

  validation {
    condition     = alltrue([for g in var.groups : length(setsubtract(keys(g), ["roles", "shares", "matches", "create_topics", "max_agents", "consumer_offsets", "mirror_from"])) == 0])
    error_message = "A group has only the attributes roles, shares, matches, create_topics, max_agents, consumer_offsets and mirror_from."
  }
  validation {
    condition     = alltrue([for g in var.groups : length(g.matches) > 0 && length(g.roles) > 0 && length(g.shares) > 0])
    error_message = "Every group has matches, roles and shares."
  }
}

variable "admins" {
  description = "Identities of operators by name, each as a match of a binding."
  type        = map(map(string))
  default     = {}

  validation {
    condition     = alltrue([for a in var.admins : contains(keys(a), "method")])
    error_message = "A match has a method."
  }
}

variable "table_grants" {
  description = "Grants for tables, by group: each for a topic, a prefix of topics or a whole share, and optionally with an end."
  type        = map(list(map(string)))
  default     = {}

  validation {
    condition     = alltrue([for g in flatten(values(var.table_grants)) : length(setsubtract(keys(g), ["share", "topic", "prefix", "until"])) == 0 && can(g.share) && !contains(values(g), "")])
    error_message = "A grant has a share, and otherwise only the attributes topic, prefix and until. None may be empty."
  }
  validation {
    condition     = alltrue([for g in flatten(values(var.table_grants)) : try(g.topic, null) == null || try(g.prefix, null) == null])
    error_message = "A grant has a topic or a prefix of topics, not both."
  }
}
