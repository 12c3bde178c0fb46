# What the first region needs for a second one. That region's files are in ../two-regions, because even unused modules slow down each plan.

# standby_override.tf replaces these.
locals {
  second_region = null
  first_waits   = false
  pair          = []
  client_tasks  = { production = module.producers.client_tasks, analytics = module.consumers.client_tasks }
}

locals {
  paired = local.second_region == null ? 0 : 1

  # Roles are named, because the first region's keys and buckets admit them before they exist.
  copying_roles      = [for _ in range(local.paired) : "${local.iam}:${local.production}:role${var.role_path}isthmus-${local.cluster}-standby"]
  standby_node_roles = [for _ in range(local.paired) : "${local.iam}:${local.production}:role/isthmus-${local.cluster}-standby-node"]

  # Agents try the other bucket, so each VPC has an endpoint for it.
  standby_s3 = [for _ in range(local.paired) : "${local.second_region}.s3"]

  # isthmus standby run checks the replica of the secrets key.
  standby_kms = [for _ in range(local.paired) : "${local.second_region}.kms"]
}
