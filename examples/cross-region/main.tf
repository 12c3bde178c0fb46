# Two accounts in two regions: analytics reads the bucket across regions

provider "aws" {
  alias               = "production"
  region              = var.region
  profile             = var.production_profile
  allowed_account_ids = [var.production_account_id]
}

provider "aws" {
  alias               = "analytics"
  region              = var.analytics_region
  profile             = var.analytics_profile
  allowed_account_ids = [var.analytics_account_id]
}

module "bucket" {
  source = "../../terraform/modules/bucket"

  providers  = { aws = aws.production }
  name       = var.bucket_name
  cluster_id = "main"
  region     = var.region
  kms        = { create = true }

  groups = {
    prod = {
      account_id       = var.production_account_id
      source_role_arns = ["arn:aws:iam::${var.production_account_id}:role/isthmus-agent-prod"]
      roles            = ["produce"]
      shares           = ["orders"]
      create_topics    = true
    }
    analytics = {
      account_id       = var.analytics_account_id
      source_role_arns = ["arn:aws:iam::${var.analytics_account_id}:role/isthmus-agent-analytics"]
      roles            = ["fetch"]
      shares           = ["orders"]
    }
  }

  jobs_group   = "maintenance"
  later_shares = true
  store_access = var.control_plane != null

  admin_role_arns = length(var.operators) > 0 ? var.operators : {
    operators = "arn:aws:iam::${var.production_account_id}:role/isthmus-operators"
  }

  control_plane = {
    account_id       = var.production_account_id
    source_role_arns = ["arn:aws:iam::${var.production_account_id}:role/isthmus-main-node"]
  }

  deletion_protection = var.deletion_protection
  delete_records      = var.delete_records
}

module "producers" {
  source = "../../terraform/modules/agent-group"

  providers  = { aws = aws.production }
  name       = "prod"
  cluster_id = "main"
  roles      = ["produce"]
  vpc_id     = var.production_vpc.id
  subnet_ids = var.production_vpc.subnet_ids
  shares     = module.bucket.agent_config["prod"]
  image      = var.image
  agents     = var.agents.count
  cpu        = var.agents.cpu
  memory     = var.agents.memory
  options    = var.agents.options

  architecture    = var.agents.architecture
  later_shares_of = [var.production_account_id]

  control_plane                    = { endpoint = local.producers_endpoint, pin = local.control_pin }
  control_plane_cidrs              = var.control_cidrs
  control_plane_port               = local.control_port
  control_plane_security_group_ids = local.balancer

  platform_endpoints           = merge(module.production_network.platform_endpoints, { create = local.agents_create_endpoints })
  s3_gateway_endpoint          = { create = local.agents_create_endpoints, route_table_ids = var.production_vpc.route_table_ids }
  open_endpoints               = true
  create_client_security_group = true

  kafka_logins = ["none"] # only the security group decides who connects
}

# These agents name no zone. Each zone would read the bucket for itself, and every byte that they read crosses regions.
# They sign their login for production's region, because control nodes ask that region's STS, and reach only their own.
module "consumers" {
  source = "../../terraform/modules/agent-group"

  providers  = { aws = aws.analytics }
  name       = "analytics"
  cluster_id = "main"
  roles      = ["fetch"]
  vpc_id     = var.analytics_vpc.id
  subnet_ids = var.analytics_vpc.subnet_ids
  shares     = module.bucket.agent_config["analytics"]
  image      = coalesce(var.analytics_image, var.image)
  agents     = var.agents.count
  cpu        = var.agents.cpu
  memory     = var.agents.memory
  options    = merge({ zone = "", login-region = var.region }, var.agents.options)

  architecture    = var.agents.architecture
  later_shares_of = [var.production_account_id]

  control_plane                    = { endpoint = local.consumers_endpoint, pin = local.control_pin }
  control_plane_cidrs              = var.control_cidrs
  control_plane_port               = local.control_port
  control_plane_security_group_ids = { for m in module.control_plane_endpoint : "control" => m.security_group_id }

  platform_endpoints           = merge(module.analytics_network.platform_endpoints, { create = !var.analytics_vpc.has_endpoints })
  open_endpoints               = true
  create_client_security_group = true

  kafka_logins = ["none"] # only the security group decides who connects
}

# Deletes objects that are no longer needed. It shares the VPC's endpoints with the producers.
module "maintenance" {
  source = "../../terraform/modules/agent-group"

  providers  = { aws = aws.production }
  name       = "maintenance"
  cluster_id = "main"
  roles      = ["jobs"]
  vpc_id     = var.production_vpc.id
  subnet_ids = var.production_vpc.subnet_ids
  shares     = module.bucket.agent_config["maintenance"]
  image      = var.image
  agents     = 1
  cpu        = var.agents.cpu
  memory     = var.agents.memory
  options    = var.agents.options

  architecture    = var.agents.architecture
  later_shares_of = [var.production_account_id]

  control_plane                    = { endpoint = local.producers_endpoint, pin = local.control_pin }
  control_plane_cidrs              = var.control_cidrs
  control_plane_port               = local.control_port
  control_plane_security_group_ids = local.balancer

  platform_endpoints = {
    security_group_ids = merge(
      module.production_network.platform_endpoints.security_group_ids,
      local.agents_create_endpoints ? { producers = module.producers.platform_security_group_id } : {},
    )
    add_ingress = true
  }
}
