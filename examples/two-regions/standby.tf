# The second region of a pair: a bucket, control nodes, and agents of the same groups. They wait until a switch or a failover.
# The process that copies runs beside the first region's nodes, because a VPC without NAT reaches no other region's log table.

variable "standby" {
  description = "The second region of a pair. It gets two new VPCs with cidrs, a bucket, control nodes, and agents of prod, analytics, maintenance and mirror. It needs secrets in its region for each group of tls, and a topic there if alarm is one. vpc_endpoint_ids accepts partners' PrivateLink endpoints in that region."
  type = object({
    region           = string
    bucket_name      = optional(string)
    cidrs            = optional(object({ production = optional(string, "10.82.0.0/16"), analytics = optional(string, "10.83.0.0/16") }), {})
    tls              = optional(map(object({ cert_arn = string, key_arn = string })), {})
    alarm_topic_arn  = optional(string)
    vpc_endpoint_ids = optional(set(string), [])
  })
  default = null

  validation {
    condition     = var.standby == null || can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.standby.region))
    error_message = "region in standby is a region of AWS, such as eu-central-1."
  }
}

variable "standby_is_active" {
  description = "Whether the cluster runs in the standby's region. It doesn't switch: set it afterwards, so that an apply and the alarms expect the leader there."
  type        = bool
  default     = false
}

provider "aws" {
  alias   = "production_standby"
  region  = local.standby_region
  profile = var.production_profile

  dynamic "assume_role" {
    for_each = compact([lookup(var.assume_role, "production", null)])

    content {
      role_arn = assume_role.value
    }
  }
}

provider "aws" {
  alias   = "analytics_standby"
  region  = local.standby_region
  profile = var.analytics_profile

  dynamic "assume_role" {
    for_each = compact([lookup(var.assume_role, "analytics", null)])

    content {
      role_arn = assume_role.value
    }
  }
}

locals {
  standby_region = coalesce(local.second_region, var.region)

  switch = one([for second in module.standby_bucket : "--cluster ${local.cluster} --buckets ${module.bucket.copying.url},${second.copying.url}"])

  standby_groups = { for name, roles in { prod = ["produce"], maintenance = ["jobs"], mirror = ["mirror"] } : name => roles if var.standby != null && (name != "mirror" || var.mirror != null) }
  first_roles    = { prod = module.producers.source_role_arn, maintenance = module.maintenance.source_role_arn, mirror = one(module.mirror[*].source_role_arn) }

  # make push gives an image the same digest in each region, so the regions can't run different versions.
  standby_images = { for name, image in { control = var.image, agents = local.agent_image } : name => replace(image, ".ecr.${var.region}.", ".ecr.${local.standby_region}.") }
}

data "aws_availability_zones" "standby" {
  #checkov:skip=CKV_AWS_394:terraform_data.standby_zone_ids keeps the zones of the first apply
  provider = aws.production_standby
  count    = local.paired

  filter {
    name   = "zone-type"
    values = ["availability-zone"]
  }
}

resource "terraform_data" "standby_zone_ids" {
  for_each = toset(compact([local.second_region]))

  input = sort(setsubtract(data.aws_availability_zones.standby[0].zone_ids, concat(local.limited_zone_ids, ["apne2-az2", "apne2-az4"])))

  lifecycle {
    ignore_changes = [input]

    precondition {
      condition     = !contains([var.region, local.analytics_region], each.key)
      error_message = "The standby needs a region other than region and analytics_region."
    }
    precondition {
      condition     = length(var.recovery_role_arns) > 0
      error_message = "standby needs recovery_role_arns, because nobody else may switch or fail over."
    }
    precondition {
      condition     = coalesce(var.secrets_key.replica_region, each.key) == each.key
      error_message = "The secrets key has one replica, so replica_region in secrets_key must be the standby's region."
    }
    precondition {
      condition     = keys(var.standby.tls) == keys(var.tls)
      error_message = "tls in standby needs the same groups as tls, with secrets in the standby's region. Otherwise their clients couldn't move."
    }
  }
}

module "standby_production_network" {
  source = "../../terraform/modules/network"
  count  = local.paired

  providers = { aws = aws.production_standby }
  name      = "isthmus-production"
  tags      = var.tags
  cidr      = var.standby.cidrs.production
  zone_ids  = [for i, id in terraform_data.standby_zone_ids[local.standby_region].input : id if i < var.zones]
  public    = length(local.public_cidrs) > 0
  services  = concat(local.services, ["kms", "${var.region}.s3"], contains(keys(var.tls), "prod") ? ["secretsmanager"] : [])
}

module "standby_analytics_network" {
  source = "../../terraform/modules/network"
  count  = local.paired

  providers = { aws = aws.analytics_standby }
  name      = "isthmus-analytics"
  tags      = var.tags
  cidr      = var.standby.cidrs.analytics
  zone_ids  = [for i, id in terraform_data.standby_zone_ids[local.standby_region].input : id if i < var.zones]
  services  = concat(local.services, ["${var.region}.s3"], contains(keys(var.tls), "analytics") ? ["secretsmanager"] : [])
}

module "standby_bucket" {
  source = "../../terraform/modules/bucket"
  count  = local.paired

  providers  = { aws = aws.production_standby }
  name       = coalesce(var.standby.bucket_name, "isthmus-${local.production}-${local.standby_region}")
  cluster_id = local.cluster
  kms        = { create = true }
  groups     = {}
  standby_of = module.bucket.for_standby

  recovery_role_arns  = concat(var.recovery_role_arns, local.copying_roles)
  deletion_protection = var.deletion_protection
  delete_records      = var.delete_records
  role_path           = var.role_path
  tags                = var.tags
}

module "standby_control_plane" {
  source = "../../terraform/modules/control-plane"
  count  = local.paired

  providers          = { aws = aws.production_standby }
  cluster_id         = local.cluster
  standby            = true
  waiting            = !var.standby_is_active
  bucket_url         = module.standby_bucket[0].copying.url
  control_role_arn   = module.bucket.control_role_arn
  access             = module.standby_bucket[0].access
  create_secrets_key = false
  secrets_key_arn    = module.control_plane.secrets_key_replica_arn
  sts_regions        = [local.standby_region]
  options            = var.control.options
  metrics            = { cidrs = var.metrics_cidrs.production }
  alarm              = var.standby.alarm_topic_arn == null ? local.alarm : { email = null, topic_arn = var.standby.alarm_topic_arn }

  platform           = "ecs-fargate"
  image              = local.standby_images.control
  architecture       = var.architecture
  subnet_ids         = module.standby_production_network[0].subnet_ids
  tasks              = var.control.nodes
  cpu                = var.control.cpu
  memory             = var.control.memory
  log_retention_days = var.log_retention_days

  vpc_id                   = module.standby_production_network[0].vpc_id
  platform_endpoints       = module.standby_production_network[0].platform_endpoints
  load_balancer_subnet_ids = module.standby_production_network[0].subnet_ids
  allowed_cidrs            = module.standby_production_network[0].cidrs
  operator_subnet_ids      = module.standby_production_network[0].public_subnet_ids
  operator_cidrs           = local.public_cidrs
  endpoint_service         = { enabled = true, allowed_principals = local.readers }

  deletion_protection  = var.deletion_protection
  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags
}

module "standby_endpoint" {
  source = "../../terraform/modules/control-plane-endpoint"
  count  = local.paired

  providers     = { aws = aws.analytics_standby }
  tags          = var.tags
  service_name  = module.standby_control_plane[0].endpoint_service_name
  service_zones = module.standby_control_plane[0].zones
  vpc_id        = module.standby_analytics_network[0].vpc_id
  subnet_ids    = module.standby_analytics_network[0].subnet_ids
  allowed_cidrs = module.standby_analytics_network[0].cidrs

  allowed_security_group_ids = { agents = module.standby_consumers[0].security_group_id }
}

resource "aws_vpc_endpoint_connection_accepter" "standby" {
  provider = aws.production_standby
  count    = local.paired

  vpc_endpoint_service_id = module.standby_control_plane[0].endpoint_service_id
  vpc_endpoint_id         = module.standby_endpoint[0].vpc_endpoint_id
}

resource "aws_vpc_endpoint_connection_accepter" "standby_partner" {
  provider = aws.production_standby
  for_each = try(var.standby.vpc_endpoint_ids, toset([]))

  vpc_endpoint_service_id = module.standby_control_plane[0].endpoint_service_id
  vpc_endpoint_id         = each.key
}

data "aws_vpc_endpoint" "standby" {
  provider = aws.analytics_standby
  count    = local.paired

  id = aws_vpc_endpoint_connection_accepter.standby[0].vpc_endpoint_id
}

resource "aws_ecr_repository_policy" "standby" {
  provider = aws.production_standby
  count    = local.paired * length(aws_ecr_repository_policy.pull)

  repository = local.registry.repository
  policy     = aws_ecr_repository_policy.pull[0].policy
}

# Agents take the image from here, so that they start after they may pull it, and are upgraded after the control nodes.
resource "terraform_data" "standby_image" {
  count = local.paired

  input = local.standby_images.agents

  depends_on = [aws_ecr_repository_policy.standby, module.standby_control_plane]
}

module "standby_agents" {
  source   = "../../terraform/modules/agent-group"
  for_each = local.standby_groups

  providers       = { aws = aws.production_standby }
  name            = each.key
  role_name       = "isthmus-standby-${each.key}"
  standby_of      = { source_role_arn = local.first_roles[each.key] }
  waiting         = !var.standby_is_active
  cluster_id      = local.cluster
  roles           = each.value
  shares          = module.bucket.agent_config[each.key]
  later_shares_of = [local.production]

  later_shares_path    = var.role_path
  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags

  image              = terraform_data.standby_image[0].input
  architecture       = var.architecture
  agents             = var.groups[each.key].agents
  autoscaling        = var.groups[each.key].autoscaling
  cpu                = var.groups[each.key].cpu
  memory             = var.groups[each.key].memory
  options            = var.groups[each.key].options
  metrics            = { cidrs = var.metrics_cidrs.production }
  log_retention_days = var.log_retention_days

  vpc_id                           = module.standby_production_network[0].vpc_id
  subnet_ids                       = module.standby_production_network[0].subnet_ids
  platform_endpoints               = module.standby_production_network[0].platform_endpoints
  control_plane                    = { endpoint = module.standby_control_plane[0].endpoint, pin = module.control_plane.pin }
  control_plane_security_group_ids = { control = module.standby_control_plane[0].load_balancer_security_group_id }
  iam_endpoint                     = { create = var.iam_endpoint && each.key == "maintenance" }

  create_client_security_group = each.key == "prod"
  client_tasks                 = each.key == "prod"
  kafka_logins                 = each.key == "prod" ? ["none"] : []
  tls_secrets                  = lookup(var.standby.tls, each.key, null)
  domain                       = try(var.tls[each.key].domain, null)
}

module "standby_consumers" {
  source = "../../terraform/modules/agent-group"
  count  = local.paired

  providers       = { aws = aws.analytics_standby }
  name            = "analytics"
  role_name       = "isthmus-standby-analytics"
  standby_of      = { source_role_arn = module.consumers.source_role_arn }
  waiting         = !var.standby_is_active
  cluster_id      = local.cluster
  roles           = ["fetch"]
  shares          = module.bucket.agent_config["analytics"]
  later_shares_of = [local.production]

  permissions_boundary = lookup(var.permissions_boundary, "analytics", null)
  role_path            = var.role_path
  tags                 = var.tags

  image              = terraform_data.standby_image[0].input
  architecture       = var.architecture
  agents             = var.groups.analytics.agents
  autoscaling        = var.groups.analytics.autoscaling
  cpu                = var.groups.analytics.cpu
  memory             = var.groups.analytics.memory
  options            = var.groups.analytics.options
  metrics            = { cidrs = var.metrics_cidrs.analytics }
  log_retention_days = var.log_retention_days

  vpc_id                           = module.standby_analytics_network[0].vpc_id
  subnet_ids                       = module.standby_analytics_network[0].subnet_ids
  platform_endpoints               = module.standby_analytics_network[0].platform_endpoints
  control_plane                    = { endpoint = "${data.aws_vpc_endpoint.standby[0].dns_entry[0].dns_name}:443", pin = module.control_plane.pin }
  control_plane_security_group_ids = { control = module.standby_endpoint[0].security_group_id }

  create_client_security_group = true
  client_tasks                 = true
  kafka_logins                 = ["none"]
  tls_secrets                  = lookup(var.standby.tls, "analytics", null)
  domain                       = try(var.tls.analytics.domain, null)
}

output "standby_create" {
  description = "The arguments for isthmus standby create; null without standby, as are the outputs below."
  value       = one([for second in module.standby_bucket : "${second.copying.url} --kms-key ${second.kms_key_arn}"])
}

output "to_standby" {
  description = "The options for isthmus standby switch and failover, to the second region."
  value       = one([for second in module.standby_bucket : "--to ${second.copying.url} ${local.switch} --secrets-key ${module.control_plane.secrets_key_replica_arn}"])
}

output "to_first" {
  description = "The same, back to the first region."
  value       = one([for _ in range(local.paired) : "--to ${module.bucket.copying.url} ${local.switch} --secrets-key ${module.control_plane.secrets_key_arn}"])
}

output "standby_context" {
  description = "The options for isthmus context create, while the second region is active."
  value = one([for nodes in module.standby_control_plane : join(" ", [
    "--control ${coalesce(nodes.operator_endpoint, nodes.endpoint)}",
    "--control-pin ${module.control_plane.pin}",
    "--login aws-sigv4 --login-region ${local.standby_region}",
    local.by_pipeline ? "--use" : "--login-profile ${var.production_profile} --use",
  ])])
}

output "standby_private_link" {
  description = "What a partner gives to module control-plane-endpoint, for a VPC in the second region."
  value       = one([for nodes in module.standby_control_plane : { service_name = nodes.endpoint_service_name, service_zones = nodes.zones }])
}

output "standby_clients" {
  description = "By account, where clients run in the second region: subnet_ids, security_group_ids, and what else RunTask of ECS needs. Their bootstrap addresses are those of the first."
  value = var.standby == null ? null : {
    production = module.standby_agents["prod"].client_tasks
    analytics  = module.standby_consumers[0].client_tasks
  }
}
