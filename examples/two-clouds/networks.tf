# The endpoints that production's VPC needs, beside those that module agent-group creates.

locals {
  # Control nodes on Fargate need them before any agent exists.
  agents_create_endpoints = !var.production_vpc.has_endpoints && !local.on_fargate
}

module "production_network" {
  source = "../../terraform/modules/network"

  name     = "isthmus-production"
  existing = { id = var.production_vpc.id, subnet_ids = var.production_vpc.subnet_ids }

  services = setsubtract(concat(
    ["sts"],
    local.agents_create_endpoints ? [] : ["s3", "ecr.api", "ecr.dkr", "logs"],
    var.control_plane == null ? [] : ["kms"],
    local.systems_manager ? ["ssm", "ssmmessages"] : [],
  ), var.production_vpc.without_endpoints)
}
