# Two accounts: production owns the bucket and produces, analytics fetches

provider "aws" {
  alias               = "production"
  region              = var.region
  profile             = var.production_profile
  allowed_account_ids = [var.production_account_id]
}

provider "aws" {
  alias               = "analytics"
  region              = var.region
  profile             = var.analytics_profile
  allowed_account_ids = [var.analytics_account_id]
}

locals {
  # Terraform then gives the control plane its access config, and reads its pin.
  self_contained = var.control_plane != null && var.control_pin == null

  secrets_key     = try(var.control_plane.create_secrets_key, false)
  systems_manager = local.self_contained || try(var.control_plane.systems_manager, false)

  # Those that module agent-group creates, unless the VPC has some of its own.
  agent_services = ["s3", "ecr.api", "ecr.dkr", "logs"]
}

module "production_network" {
  source = "../../terraform/modules/network"

  providers = { aws = aws.production }
  name      = "isthmus-production"
  existing  = { id = var.production_vpc.id, subnet_ids = var.production_vpc.subnet_ids }

  services = setsubtract(concat(
    ["sts"],
    var.production_vpc.has_endpoints ? local.agent_services : [],
    local.secrets_key ? ["kms"] : [],
    local.systems_manager ? ["ssm", "ssmmessages"] : [],
  ), var.production_vpc.without_endpoints)
}

module "analytics_network" {
  source = "../../terraform/modules/network"

  providers = { aws = aws.analytics }
  name      = "isthmus-analytics"
  existing  = { id = var.analytics_vpc.id, subnet_ids = var.analytics_vpc.subnet_ids }
  services  = setsubtract(concat(["sts"], var.analytics_vpc.has_endpoints ? local.agent_services : []), var.analytics_vpc.without_endpoints)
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
  store_access = local.self_contained

  # Optional. Query engines of analytics read these tables from the bucket, without agents.
  table_readers = {
    for name in ["lake"] : name => {
      principals = [var.analytics_account_id]
      grants     = [for topic, until in var.tables : { share = "orders", topic = topic, until = until }]
    } if length(var.tables) > 0
  }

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

# Optional. Production reaches it at its load balancer, and analytics through PrivateLink.
module "control_plane" {
  source = "../../terraform/modules/control-plane"
  count  = var.control_plane == null ? 0 : 1

  providers                = { aws = aws.production }
  cluster_id               = "main"
  bucket_url               = "s3://${module.bucket.bucket_name}?region=${module.bucket.bucket_region}"
  control_role_arn         = module.bucket.control_role_arn
  vpc_id                   = var.production_vpc.id
  subnet_id                = var.control_plane.subnet_id
  availability_zone        = var.control_plane.availability_zone
  load_balancer_subnet_ids = var.control_plane.load_balancer_subnet_ids
  ami_id                   = var.control_plane.ami_id
  allowed_cidrs            = [for c in var.control_cidrs : c if !endswith(c, "/0")] # agents may need everything for STS
  platform_endpoints       = module.production_network.platform_endpoints
  operator_cidrs           = var.control_plane.operator_cidrs
  operator_subnet_ids      = var.control_plane.operator_subnet_ids
  egress_cidrs             = var.control_plane.egress_cidrs
  sts_regions              = [var.region]
  endpoint_service         = { enabled = true, allowed_principals = [for account in concat([var.analytics_account_id], var.control_plane.partner_account_ids) : "arn:aws:iam::${account}:root"] }

  instance_type      = var.control_plane.instance_type
  more_nodes         = var.control_plane.more_nodes
  journal            = var.control_plane.journal
  create_secrets_key = local.secrets_key
  systems_manager    = local.systems_manager
  access             = module.bucket.access
  publish_pin        = local.self_contained

  deletion_protection = var.deletion_protection
  delete_records      = var.delete_records
}

resource "aws_vpc_security_group_ingress_rule" "control_plane" {
  provider = aws.production
  for_each = { for name, id in { prod = module.producers.security_group_id, maintenance = module.maintenance.security_group_id } : name => id if var.control_plane != null }

  security_group_id            = module.control_plane[0].load_balancer_security_group_id
  description                  = "isthmus: agents of group ${each.key}"
  referenced_security_group_id = each.value
  ip_protocol                  = "tcp"
  from_port                    = 443
  to_port                      = 443
}

module "control_plane_endpoint" {
  source = "../../terraform/modules/control-plane-endpoint"
  count  = var.control_plane == null ? 0 : 1

  providers                  = { aws = aws.analytics }
  service_name               = module.control_plane[0].endpoint_service_name
  service_region             = var.region
  service_zones              = module.control_plane[0].zones
  allowed_cidrs              = var.control_plane.analytics_cidrs
  vpc_id                     = var.analytics_vpc.id
  subnet_ids                 = var.analytics_vpc.subnet_ids
  allowed_security_group_ids = { analytics = module.consumers.security_group_id }
}

# The endpoint carries nothing until production accepts it.
resource "aws_vpc_endpoint_connection_accepter" "analytics" {
  provider = aws.production
  count    = var.control_plane == null ? 0 : 1

  vpc_endpoint_service_id = module.control_plane[0].endpoint_service_id
  vpc_endpoint_id         = module.control_plane_endpoint[0].vpc_endpoint_id
}

# Agents take the endpoint's name from here, so that they start after it was accepted.
data "aws_vpc_endpoint" "accepted" {
  provider = aws.analytics
  count    = var.control_plane == null ? 0 : 1

  id = aws_vpc_endpoint_connection_accepter.analytics[0].vpc_endpoint_id
}

# This replaces the repository's policy, so it isn't the default.
resource "aws_ecr_repository_policy" "pull" {
  provider = aws.production
  count    = var.share_image ? 1 : 0

  repository = regex("^[^/]+/([^:@]+)", var.image)[0]

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "Pull"
      Effect    = "Allow"
      Principal = { AWS = ["arn:aws:iam::${var.analytics_account_id}:root"] }
      Action    = ["ecr:BatchCheckLayerAvailability", "ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer"]
    }]
  })
}

# Analytics' agents take the image from here, so that they start after they may pull it.
resource "terraform_data" "shared_image" {
  input = var.image

  depends_on = [aws_ecr_repository_policy.pull]

  lifecycle {
    precondition {
      condition     = var.control_plane != null || var.control_endpoint != null && var.control_pin != null && length(var.control_cidrs) > 0
      error_message = "Set control_plane to create one. For one that runs already, set control_endpoint, control_pin and control_cidrs."
    }
  }
}

locals {
  control_pin  = local.self_contained ? module.control_plane[0].pin : var.control_pin
  control_port = var.control_plane == null ? try(tonumber(regex("[0-9]+$", var.control_endpoint)), 443) : 443
  balancer     = { for m in module.control_plane : "control" => m.load_balancer_security_group_id }

  producers_endpoint = var.control_plane == null ? var.control_endpoint : module.control_plane[0].endpoint
  consumers_endpoint = var.control_plane == null ? var.control_endpoint : "${data.aws_vpc_endpoint.accepted[0].dns_entry[0].dns_name}:443"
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

  control_plane       = { endpoint = local.producers_endpoint, pin = local.control_pin }
  control_plane_cidrs = var.control_cidrs
  control_plane_port  = local.control_port

  control_plane_security_group_ids = local.balancer
  platform_endpoints               = merge(module.production_network.platform_endpoints, { create = !var.production_vpc.has_endpoints })
  s3_gateway_endpoint              = { create = !var.production_vpc.has_endpoints, route_table_ids = var.production_vpc.route_table_ids }
  open_endpoints                   = true
  create_client_security_group     = true

  kafka_logins = ["none"] # only the security group decides who connects
}

module "consumers" {
  source = "../../terraform/modules/agent-group"

  providers  = { aws = aws.analytics }
  name       = "analytics"
  cluster_id = "main"
  roles      = ["fetch"]
  vpc_id     = var.analytics_vpc.id
  subnet_ids = var.analytics_vpc.subnet_ids
  shares     = module.bucket.agent_config["analytics"]
  image      = terraform_data.shared_image.input
  agents     = var.agents.count
  cpu        = var.agents.cpu
  memory     = var.agents.memory
  options    = var.agents.options

  architecture    = var.agents.architecture
  later_shares_of = [var.production_account_id]

  control_plane       = { endpoint = local.consumers_endpoint, pin = local.control_pin }
  control_plane_cidrs = var.control_cidrs
  control_plane_port  = local.control_port

  control_plane_security_group_ids = { for m in module.control_plane_endpoint : "control" => m.security_group_id }
  platform_endpoints               = merge(module.analytics_network.platform_endpoints, { create = !var.analytics_vpc.has_endpoints })
  s3_gateway_endpoint              = { create = !var.analytics_vpc.has_endpoints, route_table_ids = var.analytics_vpc.route_table_ids }
  open_endpoints                   = true
  create_client_security_group     = true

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

  control_plane       = { endpoint = local.producers_endpoint, pin = local.control_pin }
  control_plane_cidrs = var.control_cidrs
  control_plane_port  = local.control_port

  control_plane_security_group_ids = local.balancer

  platform_endpoints = {
    security_group_ids = merge(
      module.production_network.platform_endpoints.security_group_ids,
      var.production_vpc.has_endpoints ? {} : { producers = module.producers.platform_security_group_id },
    )
    add_ingress = true
  }
}
