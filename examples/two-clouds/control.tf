# The optional control plane. Analytics reaches it over the internet.

locals {
  on_fargate = var.control_plane != null && try(var.control_plane.ami_id, null) == null

  # Terraform then gives the control plane its access config, and reads its pin.
  self_contained  = local.on_fargate || var.control_plane != null && var.control_pin == null
  systems_manager = local.self_contained && !local.on_fargate
}

module "control_plane" {
  source = "../../terraform/modules/control-plane"
  count  = var.control_plane == null ? 0 : 1

  cluster_id       = "main"
  bucket_url       = "s3://${module.orders.bucket_name}?region=${module.orders.bucket_region}"
  control_role_arn = module.orders.control_role_arn
  access           = module.orders.access
  publish_pin      = local.self_contained
  sts_regions      = [var.region]
  trusted_issuers  = ["https://accounts.google.com"]

  create_secrets_key = true

  platform     = local.on_fargate ? "ecs-fargate" : "ec2"
  image        = local.on_fargate ? var.image : null
  architecture = var.agents.architecture
  subnet_ids   = local.on_fargate ? module.production_network.subnet_ids : []

  ami_id            = var.control_plane.ami_id
  instance_type     = var.control_plane.instance_type
  subnet_id         = var.control_plane.subnet_id
  availability_zone = var.control_plane.availability_zone
  systems_manager   = local.systems_manager

  vpc_id             = var.production_vpc.id
  platform_endpoints = module.production_network.platform_endpoints
  egress_cidrs       = var.control_plane.egress_cidrs

  # On Fargate, production has an internal load balancer beside the public one. A machine keeps its single, public one, and so its name.
  public                   = !local.on_fargate
  load_balancer_subnet_ids = local.on_fargate ? module.production_network.subnet_ids : var.control_plane.load_balancer_subnet_ids
  allowed_cidrs            = local.on_fargate ? module.production_network.cidrs : var.control_plane.allowed_cidrs
  operator_subnet_ids      = local.on_fargate ? var.control_plane.load_balancer_subnet_ids : []
  operator_cidrs           = local.on_fargate ? var.control_plane.allowed_cidrs : []

  deletion_protection = var.deletion_protection
  delete_records      = var.delete_records
}

locals {
  control_pin  = local.self_contained ? module.control_plane[0].pin : var.control_pin
  control_port = var.control_plane == null ? try(tonumber(regex("[0-9]+$", var.control_endpoint)), 443) : 443
  balancer     = { for m in module.control_plane : "control" => m.load_balancer_security_group_id if local.on_fargate }

  production_endpoint = var.control_plane == null ? var.control_endpoint : module.control_plane[0].endpoint
  public_endpoint     = local.on_fargate ? module.control_plane[0].operator_endpoint : local.production_endpoint
}
