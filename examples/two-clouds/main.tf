# Two clouds: production on AWS and analytics on Google Cloud share topics both ways. Each writes to its own bucket

provider "aws" {
  region              = var.region
  profile             = var.production_profile
  allowed_account_ids = [var.production_account_id]
}

provider "google" {
  project = var.analytics_project_id
}

locals {
  production_role = "arn:aws:iam::${var.production_account_id}:role/isthmus-agent-prod"
  analytics       = { for name, a in google_service_account.agents : name => { email = a.email, unique_id = a.unique_id } }
}

# What agents in Google Cloud run as. Machines and pods have it attached.
resource "google_service_account" "agents" {
  for_each = toset(["analytics", "cleaners"])

  account_id   = "isthmus-agent-${each.key}"
  display_name = "isthmus: agents of group ${each.key}"
}

resource "google_service_account_iam_member" "pods" {
  for_each = var.gke_namespace == null ? {} : google_service_account.agents

  service_account_id = each.value.name
  role               = "roles/iam.workloadIdentityUser"
  member             = "serviceAccount:${var.analytics_project_id}.svc.id.goog[${var.gke_namespace}/isthmus-agent-${each.key}]"
}

# Production writes orders here, and analytics reads them.
module "orders" {
  source = "../../terraform/modules/bucket"

  name       = var.orders_bucket_name
  cluster_id = "main"
  region     = var.region
  kms        = { create = true }

  groups = {
    prod = {
      account_id       = var.production_account_id
      source_role_arns = [local.production_role]
      roles            = ["produce"]
      shares           = ["orders"]
      create_topics    = true
    }
    analytics = {
      google_accounts = [local.analytics["analytics"]]
      roles           = ["fetch"]
      shares          = ["orders"]
    }
  }

  jobs_group   = "maintenance"
  store_access = local.self_contained
  more_access  = local.self_contained ? [module.results.bindings_yaml] : []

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

# Analytics writes results here, and production reads them.
module "results" {
  source = "../../terraform/modules/google-bucket"

  name       = var.results_bucket_name
  cluster_id = "main"
  project_id = var.analytics_project_id
  location   = var.location

  groups = {
    analytics = {
      google_accounts = [local.analytics["analytics"]]
      roles           = ["produce"]
      shares          = ["results"]
      create_topics   = true
    }
    prod = {
      aws_role_arns = [local.production_role]
      roles         = ["fetch"]
      shares        = ["results"]
    }
    cleaners = {
      google_accounts = [local.analytics["cleaners"]]
      roles           = ["jobs"]
      shares          = ["results"]
    }
  }

  deletion_protection = var.deletion_protection
}

# The groups prod and analytics use both buckets.
module "bindings" {
  source = "../../terraform/modules/bindings"

  cluster_id = "main"
  documents  = [module.orders.bindings_yaml, module.results.bindings_yaml]
}

# Google's APIs may answer from any of its ranges.
data "google_netblock_ip_ranges" "google" {
  count = var.google_cidrs == null ? 1 : 0

  range_type = "google-netblocks"
}

module "production" {
  source = "../../terraform/modules/agent-group"

  name       = "prod"
  cluster_id = "main"
  roles      = ["produce", "fetch"]
  vpc_id     = var.production_vpc.id
  subnet_ids = var.production_vpc.subnet_ids
  shares     = module.orders.agent_config["prod"]
  image      = var.image
  agents     = var.agents.count
  cpu        = var.agents.cpu
  memory     = var.agents.memory
  options    = var.agents.options

  architecture = var.agents.architecture

  control_plane                    = { endpoint = local.production_endpoint, pin = local.control_pin }
  control_plane_cidrs              = var.control_cidrs
  control_plane_port               = local.control_port
  control_plane_security_group_ids = local.balancer

  platform_endpoints           = merge(module.production_network.platform_endpoints, { create = local.agents_create_endpoints })
  s3_gateway_endpoint          = { create = local.agents_create_endpoints, route_table_ids = var.production_vpc.route_table_ids }
  open_endpoints               = true
  create_client_security_group = true

  other_cloud_cidrs           = var.google_cidrs == null ? data.google_netblock_ip_ranges.google[0].cidr_blocks_ipv4 : var.google_cidrs
  other_cloud_security_groups = var.google_cidrs == null ? 3 : 0

  kafka_logins = ["none"] # only the security group decides who connects
}

# Deletes objects of orders that are no longer needed. It shares the VPC's endpoints with production.
module "maintenance" {
  source = "../../terraform/modules/agent-group"

  name       = "maintenance"
  cluster_id = "main"
  roles      = ["jobs"]
  vpc_id     = var.production_vpc.id
  subnet_ids = var.production_vpc.subnet_ids
  shares     = module.orders.agent_config["maintenance"]
  image      = var.image
  agents     = 1
  cpu        = var.agents.cpu
  memory     = var.agents.memory
  options    = var.agents.options

  architecture = var.agents.architecture

  control_plane                    = { endpoint = local.production_endpoint, pin = local.control_pin }
  control_plane_cidrs              = var.control_cidrs
  control_plane_port               = local.control_port
  control_plane_security_group_ids = local.balancer

  platform_endpoints = {
    security_group_ids = merge(
      module.production_network.platform_endpoints.security_group_ids,
      local.agents_create_endpoints ? { production = module.production.platform_security_group_id } : {},
    )
    add_ingress = true
  }
}

# The files for agents in Google Cloud.
locals {
  google_agents = {
    for name, roles in { analytics = ["fetch", "produce"], cleaners = ["jobs"] } : name => {
      group                        = name
      roles                        = roles
      control                      = [local.public_endpoint]
      control-pin                  = local.control_pin
      login                        = "google-oidc"
      kafka                        = "0.0.0.0:9092"
      kafka-logins                 = ["none"]
      gossip                       = "0.0.0.0:7946"
      peer                         = "0.0.0.0:7947"
      insecure                     = true
    }
  }
}
