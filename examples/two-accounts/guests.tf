# The agents of guests, each group behind a public load balancer of its own. isthmus invite create --guest creates the group, its role at
# the bucket and its password, so none of these is in the access file or in the state.

locals {
  guest_addresses = { for name, g in var.guests : name => regex("^(?P<host>.+):(?P<port>[0-9]+)$", lower(g.address)) }

  # What the agents of all guests have in common.
  guest_release = { image = local.agent_image, pin = module.control_plane.pin }

  # A revoked guest's new agents never become ready, and Terraform can't know who is revoked. So an apply waits for a guest's agents
  # when its entry is new or has changed, but not in an upgrade or a rollback. ECS still stops old agents only for ready ones.
  waits_for_guest = { for name, last in terraform_data.guest : name => last.input == local.guest_release && var.agent_image == null }
}

# Remembers the release with which a guest's agents were last configured.
resource "terraform_data" "guest" {
  for_each = var.guests

  input            = local.guest_release
  triggers_replace = { for key, value in each.value : key => value if !contains(["cidrs", "agents"], key) } # these replace no agent

  lifecycle {
    ignore_changes = [input]

    precondition {
      condition     = try(length(var.production_vpc.public_subnet_ids) > 0, true)
      error_message = "The load balancer of guest ${each.key} needs public_subnet_ids in production_vpc: one in each zone of its subnet_ids."
    }
    # Otherwise ECS tries until the deployment fails, and the agents' log stays empty.
    precondition {
      condition     = length(var.without_endpoints.production.cidrs) > 0 || alltrue([for arn in [each.value.cert_arn, each.value.key_arn] : strcontains(arn, ":secretsmanager:${var.region}:")])
      error_message = "cert_arn and key_arn of guest ${each.key} must be secrets of Secrets Manager in ${var.region}, because the VPC's endpoint reaches no other region."
    }
  }
}

module "guests" {
  source   = "../../terraform/modules/agent-group"
  for_each = var.guests

  providers       = { aws = aws.production }
  name            = each.key
  cluster_id      = local.cluster
  roles           = ["fetch"]
  later_shares_of = [local.production]
  waiting         = local.first_waits

  later_shares_path    = var.role_path
  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags

  image              = terraform_data.shared_image.input
  architecture       = var.architecture
  agents             = each.value.agents
  cpu                = each.value.cpu
  memory             = each.value.memory
  options            = each.value.options
  metrics            = { cidrs = var.metrics_cidrs.production }
  log_retention_days = var.log_retention_days
  wait_for_agents    = local.waits_for_guest[each.key]

  vpc_id                           = module.production_network.vpc_id
  subnet_ids                       = module.production_network.subnet_ids
  platform_endpoints               = module.production_network.platform_endpoints
  control_plane                    = { endpoint = module.control_plane.endpoint, pin = module.control_plane.pin }
  control_plane_security_group_ids = { control = module.control_plane.load_balancer_security_group_id }
  control_plane_cidrs              = var.without_endpoints.production.cidrs

  kafka        = { port = tonumber(local.guest_addresses[each.key].port) }
  kafka_logins = ["scram"]
  tls_secrets  = { cert_arn = each.value.cert_arn, key_arn = each.value.key_arn }

  load_balancer = {
    host       = local.guest_addresses[each.key].host
    public     = true
    subnet_ids = module.production_network.public_subnet_ids
    cidrs      = each.value.cidrs
  }

  # One apply must be enough to remove a guest. It knows only your DNS record, which can lead to another balancer.
  deletion_protection = false
}
