# The groups of agents. They need the pin, so Terraform creates and upgrades them after the control nodes.

locals {
  analytics_endpoint = "${data.aws_vpc_endpoint.accepted.dns_entry[0].dns_name}:443"
  source_secrets     = try(var.mirror.source_secrets, {})
  tls_secrets        = { for name in ["prod", "analytics"] : name => try({ cert_arn = var.tls[name].cert_arn, key_arn = var.tls[name].key_arn }, null) }

  # A write to the log table costs an eighth of one to the bucket, which pays for more frequent segments.
  options_of_producers = local.uses_log_table ? { flush-interval = "110ms" } : {}
}

module "producers" {
  source = "../../terraform/modules/agent-group"

  providers       = { aws = aws.production }
  name            = "prod"
  cluster_id      = local.cluster
  roles           = ["produce"]
  shares          = module.bucket.agent_config["prod"]
  later_shares_of = [local.production]
  standby_region  = local.second_region
  waiting         = local.first_waits

  later_shares_path    = var.role_path
  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags

  image              = terraform_data.shared_image.input
  architecture       = var.architecture
  agents             = var.groups.prod.agents
  autoscaling        = var.groups.prod.autoscaling
  cpu                = var.groups.prod.cpu
  memory             = var.groups.prod.memory
  options            = merge(local.options_of_producers, var.groups.prod.options)
  metrics            = { cidrs = var.metrics_cidrs.production }
  log_retention_days = var.log_retention_days

  vpc_id                           = module.production_network.vpc_id
  subnet_ids                       = module.production_network.subnet_ids
  platform_endpoints               = module.production_network.platform_endpoints
  control_plane                    = { endpoint = module.control_plane.endpoint, pin = module.control_plane.pin }
  control_plane_security_group_ids = { control = module.control_plane.load_balancer_security_group_id }
  control_plane_cidrs              = var.without_endpoints.production.cidrs

  create_client_security_group    = true
  client_tasks                    = true
  kafka_client_cidrs              = try(var.clients["production"].cidrs, [])
  kafka_client_security_group_ids = try(var.clients["production"].security_group_ids, {})

  tls_secrets = local.tls_secrets.prod
  domain      = try(var.tls.prod.domain, null)

  kafka_logins = ["none"] # only the security group decides who connects
}

module "consumers" {
  source = "../../terraform/modules/agent-group"

  providers       = { aws = aws.analytics }
  name            = "analytics"
  cluster_id      = local.cluster
  roles           = ["fetch"]
  shares          = module.bucket.agent_config["analytics"]
  later_shares_of = [local.production]
  standby_region  = local.second_region
  waiting         = local.first_waits

  later_shares_path    = var.role_path
  permissions_boundary = lookup(var.permissions_boundary, "analytics", null)
  role_path            = var.role_path
  tags                 = var.tags

  image              = terraform_data.shared_image.input
  architecture       = var.architecture
  agents             = var.groups.analytics.agents
  autoscaling        = var.groups.analytics.autoscaling
  cpu                = var.groups.analytics.cpu
  memory             = var.groups.analytics.memory
  options            = merge(local.options_across_regions, var.groups.analytics.options)
  metrics            = { cidrs = var.metrics_cidrs.analytics }
  log_retention_days = var.log_retention_days

  vpc_id                           = module.analytics_network.vpc_id
  subnet_ids                       = module.analytics_network.subnet_ids
  platform_endpoints               = module.analytics_network.platform_endpoints
  control_plane                    = { endpoint = local.analytics_endpoint, pin = module.control_plane.pin }
  control_plane_security_group_ids = { control = module.control_plane_endpoint.security_group_id }
  control_plane_cidrs              = var.without_endpoints.analytics.cidrs

  create_client_security_group    = true
  client_tasks                    = true
  kafka_client_cidrs              = try(var.clients["analytics"].cidrs, [])
  kafka_client_security_group_ids = try(var.clients["analytics"].security_group_ids, {})

  tls_secrets = local.tls_secrets.analytics
  domain      = try(var.tls.analytics.domain, null)

  kafka_logins = ["none"] # only the security group decides who connects
}

# Compacts segments, and deletes objects that are no longer needed.
module "maintenance" {
  source = "../../terraform/modules/agent-group"

  providers       = { aws = aws.production }
  name            = "maintenance"
  cluster_id      = local.cluster
  roles           = ["jobs"]
  shares          = module.bucket.agent_config["maintenance"]
  later_shares_of = [local.production]
  standby_region  = local.second_region
  waiting         = local.first_waits

  later_shares_path    = var.role_path
  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags

  image              = terraform_data.shared_image.input
  architecture       = var.architecture
  agents             = var.groups.maintenance.agents
  autoscaling        = var.groups.maintenance.autoscaling
  cpu                = var.groups.maintenance.cpu
  memory             = var.groups.maintenance.memory
  options            = var.groups.maintenance.options
  metrics            = { cidrs = var.metrics_cidrs.production }
  log_retention_days = var.log_retention_days

  vpc_id                           = module.production_network.vpc_id
  subnet_ids                       = module.production_network.subnet_ids
  platform_endpoints               = module.production_network.platform_endpoints
  control_plane                    = { endpoint = module.control_plane.endpoint, pin = module.control_plane.pin }
  control_plane_security_group_ids = { control = module.control_plane.load_balancer_security_group_id }
  control_plane_cidrs              = var.without_endpoints.production.cidrs

  iam_endpoint = { create = var.iam_endpoint }
}

module "mirror" {
  source = "../../terraform/modules/agent-group"
  count  = var.mirror == null ? 0 : 1

  providers       = { aws = aws.production }
  name            = "mirror"
  cluster_id      = local.cluster
  roles           = ["mirror"]
  later_shares_of = [local.production]
  standby_region  = local.second_region
  waiting         = local.first_waits

  later_shares_path    = var.role_path
  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags

  image              = terraform_data.shared_image.input
  architecture       = var.architecture
  agents             = var.groups.mirror.agents
  autoscaling        = var.groups.mirror.autoscaling
  cpu                = var.groups.mirror.cpu
  memory             = var.groups.mirror.memory
  options            = var.groups.mirror.options
  metrics            = { cidrs = var.metrics_cidrs.production }
  log_retention_days = var.log_retention_days

  vpc_id                           = module.production_network.vpc_id
  subnet_ids                       = module.production_network.subnet_ids
  platform_endpoints               = module.production_network.platform_endpoints
  control_plane                    = { endpoint = module.control_plane.endpoint, pin = module.control_plane.pin }
  control_plane_security_group_ids = { control = module.control_plane.load_balancer_security_group_id }
  control_plane_cidrs              = var.without_endpoints.production.cidrs

  source_secrets = local.source_secrets
  msk            = var.mirror.msk
}

resource "aws_vpc_security_group_egress_rule" "brokers" {
  provider = aws.production
  for_each = { for b in try(var.mirror.brokers, []) : "${b.cidr}:${b.port}" => b }

  security_group_id = module.mirror[0].security_group_id
  description       = "isthmus: the Kafka that mirrors copy from"
  cidr_ipv4         = each.value.cidr
  ip_protocol       = "tcp"
  from_port         = each.value.port
  to_port           = each.value.port
}
