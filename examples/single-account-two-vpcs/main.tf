# One account: two VPCs that share only a bucket and a control plane

provider "aws" {
  region              = var.region
  allowed_account_ids = [var.account_id]
}

module "bucket" {
  source = "../../terraform/modules/bucket"

  name       = var.bucket_name
  cluster_id = "main"
  region     = var.region
  kms        = { create = true }

  groups = {
    prod = {
      account_id       = var.account_id
      source_role_arns = ["arn:aws:iam::${var.account_id}:role/isthmus-agent-prod"]
      roles            = ["produce"]
      shares           = ["orders"]
      create_topics    = true
    }
    analytics = {
      account_id       = var.account_id
      source_role_arns = ["arn:aws:iam::${var.account_id}:role/isthmus-agent-analytics"]
      roles            = ["fetch"]
      shares           = ["orders"]
    }
  }

  jobs_group   = "maintenance"
  later_shares = true
  store_access = var.control_plane != null

  admin_role_arns = length(var.operators) > 0 ? var.operators : {
    operators = "arn:aws:iam::${var.account_id}:role/isthmus-operators"
  }

  control_plane = {
    account_id       = var.account_id
    source_role_arns = ["arn:aws:iam::${var.account_id}:role/isthmus-main-node"]
  }

  deletion_protection = var.deletion_protection
  delete_records      = var.delete_records
}

module "producers" {
  source = "../../terraform/modules/agent-group"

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
  later_shares_of = [var.account_id]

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

module "consumers" {
  source = "../../terraform/modules/agent-group"

  name       = "analytics"
  cluster_id = "main"
  roles      = ["fetch"]
  vpc_id     = var.analytics_vpc.id
  subnet_ids = var.analytics_vpc.subnet_ids
  shares     = module.bucket.agent_config["analytics"]
  image      = var.image
  agents     = var.agents.count
  cpu        = var.agents.cpu
  memory     = var.agents.memory
  options    = var.agents.options

  architecture    = var.agents.architecture
  later_shares_of = [var.account_id]

  control_plane                    = { endpoint = local.consumers_endpoint, pin = local.control_pin }
  control_plane_cidrs              = var.control_cidrs
  control_plane_port               = local.control_port
  control_plane_security_group_ids = { for m in module.control_plane_endpoint : "control" => m.security_group_id }

  platform_endpoints           = merge(module.analytics_network.platform_endpoints, { create = !var.analytics_vpc.has_endpoints })
  s3_gateway_endpoint          = { create = !var.analytics_vpc.has_endpoints, route_table_ids = var.analytics_vpc.route_table_ids }
  open_endpoints               = true
  create_client_security_group = true

  kafka_logins = ["none"] # only the security group decides who connects
}

# Deletes objects that are no longer needed. It shares the VPC's endpoints with the producers.
module "maintenance" {
  source = "../../terraform/modules/agent-group"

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
  later_shares_of = [var.account_id]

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
