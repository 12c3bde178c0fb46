# The control plane. Production reaches its internal load balancer, analytics a PrivateLink endpoint, and people the public load balancer.

locals {
  public_cidrs = distinct(concat(var.operator_cidrs, flatten(values(var.partners)[*].cidrs)))

  on_ec2  = var.control_on_ec2 != null
  volumes = try(var.control_on_ec2.volumes, false)

  # Nodes with volumes are as fast without a table.
  has_log_table  = var.create_log_table && !local.volumes
  uses_log_table = local.has_log_table && var.log_table

  # One machine in each zone. Two nodes with volumes are no safer than one.
  machines = [
    for i, id in module.production_network.subnet_ids : { subnet_id = id, availability_zone = module.production_network.zones[i] }
    if local.on_ec2 && i < (local.volumes && length(module.production_network.subnet_ids) < 3 ? 1 : 3)
  ]
}

module "control_plane" {
  source = "../../terraform/modules/control-plane"

  providers          = { aws = aws.production }
  cluster_id         = local.cluster
  bucket_url         = "s3://${module.bucket.bucket_name}?region=${var.region}"
  control_role_arn   = module.bucket.control_role_arn
  access             = module.bucket.access
  publish_pin        = true
  create_secrets_key = true
  create_log_table   = local.has_log_table
  use_log_table      = var.log_table
  sts_regions        = [var.region]
  options            = var.control.options
  metrics            = { cidrs = var.metrics_cidrs.production }
  alarm              = local.alarm
  notice_webhook     = var.notice_webhook
  pair               = local.pair
  waiting            = local.first_waits

  platform           = local.on_ec2 ? "ec2" : "ecs-fargate"
  image              = var.image
  architecture       = var.architecture
  subnet_ids         = module.production_network.subnet_ids
  tasks              = var.control.nodes
  cpu                = var.control.cpu
  memory             = var.control.memory
  log_retention_days = var.log_retention_days

  ami_id            = try(var.control_on_ec2.ami_id, null)
  instance_type     = try(var.control_on_ec2.instance_type, "m7i.large")
  subnet_id         = local.on_ec2 ? local.machines[0].subnet_id : null
  availability_zone = local.on_ec2 ? local.machines[0].availability_zone : null
  more_nodes        = [for i, m in local.machines : m if i > 0]
  diskless          = !local.volumes
  systems_manager   = local.on_ec2

  vpc_id                   = module.production_network.vpc_id
  platform_endpoints       = module.production_network.platform_endpoints
  egress_cidrs             = concat(var.without_endpoints.production.cidrs, var.notice_webhook_cidrs)
  load_balancer_subnet_ids = module.production_network.subnet_ids
  allowed_cidrs            = module.production_network.cidrs
  operator_subnet_ids      = module.production_network.public_subnet_ids
  operator_cidrs           = local.public_cidrs

  endpoint_service = {
    enabled            = true
    allowed_principals = local.readers
    supported_regions  = var.analytics_region == null ? null : [var.region, var.analytics_region]
  }

  recovery_role_arns         = concat(var.recovery_role_arns, local.standby_node_roles) # for the key's replica
  multi_region_secrets_key   = var.secrets_key.multi_region
  secrets_key_replica_region = local.second_region == null ? var.secrets_key.replica_region : local.second_region
  deletion_protection        = var.deletion_protection
  delete_records             = var.delete_records

  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags
}

module "control_plane_endpoint" {
  source = "../../terraform/modules/control-plane-endpoint"

  providers                  = { aws = aws.analytics }
  tags                       = var.tags
  service_name               = module.control_plane.endpoint_service_name
  service_region             = local.two_regions ? var.region : null
  service_zones              = local.two_regions ? null : module.control_plane.zones
  vpc_id                     = module.analytics_network.vpc_id
  subnet_ids                 = local.two_regions ? module.analytics_network.cross_region_subnet_ids : module.analytics_network.subnet_ids
  allowed_security_group_ids = { agents = module.consumers.security_group_id }
  allowed_cidrs              = module.analytics_network.cidrs
}

# An endpoint carries nothing until production accepts it.
resource "aws_vpc_endpoint_connection_accepter" "analytics" {
  provider = aws.production

  vpc_endpoint_service_id = module.control_plane.endpoint_service_id
  vpc_endpoint_id         = module.control_plane_endpoint.vpc_endpoint_id
}

resource "aws_vpc_endpoint_connection_accepter" "partner" {
  provider = aws.production
  for_each = { for name, p in var.partners : name => p.vpc_endpoint_id if p.vpc_endpoint_id != null }

  vpc_endpoint_service_id = module.control_plane.endpoint_service_id
  vpc_endpoint_id         = each.value
}

# Agents take the endpoint's name from here, so that they start after it was accepted.
data "aws_vpc_endpoint" "accepted" {
  provider = aws.analytics

  id = aws_vpc_endpoint_connection_accepter.analytics.vpc_endpoint_id
}
