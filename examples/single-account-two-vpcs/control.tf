# The optional control plane. Production reaches its load balancer, and analytics a PrivateLink endpoint.

module "control_plane" {
  source = "../../terraform/modules/control-plane"
  count  = var.control_plane == null ? 0 : 1

  cluster_id       = "main"
  bucket_url       = "s3://${module.bucket.bucket_name}?region=${var.region}"
  control_role_arn = module.bucket.control_role_arn
  access           = module.bucket.access
  publish_pin      = true
  sts_regions      = [var.region]

  platform     = "ecs-fargate"
  image        = var.image
  architecture = var.agents.architecture

  vpc_id                   = var.production_vpc.id
  subnet_ids               = module.production_network.subnet_ids
  platform_endpoints       = module.production_network.platform_endpoints
  egress_cidrs             = var.control_cidrs
  load_balancer_subnet_ids = module.production_network.subnet_ids
  allowed_cidrs            = module.production_network.cidrs
  operator_cidrs           = var.control_plane.operator_cidrs
  operator_subnet_ids      = var.control_plane.operator_subnet_ids

  endpoint_service = {
    enabled            = true
    allowed_principals = ["arn:aws:iam::${var.account_id}:root"]
  }

  deletion_protection = var.deletion_protection
  delete_records      = var.delete_records
}

module "control_plane_endpoint" {
  source = "../../terraform/modules/control-plane-endpoint"
  count  = var.control_plane == null ? 0 : 1

  service_name               = module.control_plane[0].endpoint_service_name
  service_zones              = module.control_plane[0].zones
  vpc_id                     = var.analytics_vpc.id
  subnet_ids                 = module.analytics_network.subnet_ids
  allowed_security_group_ids = { analytics = module.consumers.security_group_id }
}

# An endpoint carries nothing until production accepts it.
resource "aws_vpc_endpoint_connection_accepter" "analytics" {
  count = var.control_plane == null ? 0 : 1

  vpc_endpoint_service_id = module.control_plane[0].endpoint_service_id
  vpc_endpoint_id         = module.control_plane_endpoint[0].vpc_endpoint_id
}

# Agents take the endpoint's name from here, so that they start after it was accepted.
data "aws_vpc_endpoint" "accepted" {
  count = var.control_plane == null ? 0 : 1

  id = aws_vpc_endpoint_connection_accepter.analytics[0].vpc_endpoint_id
}

locals {
  control_pin  = var.control_plane == null ? var.control_pin : module.control_plane[0].pin
  control_port = var.control_plane == null ? try(tonumber(regex("[0-9]+$", var.control_endpoint)), 443) : 443
  balancer     = { for m in module.control_plane : "control" => m.load_balancer_security_group_id }

  producers_endpoint = var.control_plane == null ? var.control_endpoint : module.control_plane[0].endpoint
  consumers_endpoint = var.control_plane == null ? var.control_endpoint : "${data.aws_vpc_endpoint.accepted[0].dns_entry[0].dns_name}:443"
}
