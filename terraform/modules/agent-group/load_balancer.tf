# One address for the group: a network load balancer that passes each TCP connection to any agent. Agents terminate TLS, because they
# must know that a password was encrypted. Cloud Map stays as it is, so that running clients keep their names when a group gets a balancer.

locals {
  balanced         = var.load_balancer != null
  public           = local.balanced ? var.load_balancer.public : false
  endpoint_service = local.balanced ? var.load_balancer.endpoint_service != null : false
  own_host         = local.balanced ? var.load_balancer.host : null
  kafka_host       = local.balanced ? (local.own_host != null ? local.own_host : aws_lb.kafka[0].dns_name) : local.dns_name

  # All listeners advertise the host of the first, so the balancer needs them all.
  balanced_ports = { for name, l in local.listeners : name => l.port if local.balanced }
  health_port    = 7483
  target_ports   = merge({ for name, port in local.balanced_ports : "listener ${name}" => port }, local.balanced ? { health = local.health_port } : {})

  balancer_subnet_ids = local.balanced ? (length(var.load_balancer.subnet_ids) > 0 ? var.load_balancer.subnet_ids : var.subnet_ids) : []
  balancer_zones      = data.aws_subnet.load_balancer[*].availability_zone_id

  # Clients reach a public balancer from public addresses, which no security group matches.
  balancer_sources = merge(
    { for cidr in toset(local.balanced ? var.load_balancer.cidrs : []) : cidr => { group = null, cidr = cidr } },
    { for cidr in toset(var.kafka_client_cidrs) : cidr => { group = null, cidr = cidr } if !local.public },
    { for name, id in var.kafka_client_security_group_ids : "group/${name}" => { group = id, cidr = null } if !local.public },
    { for s in aws_security_group.client : "clients" => { group = s.id, cidr = null } if !local.public },
  )

  # Names of balancers and target groups have at most 32 characters. A hash follows this, to keep them apart.
  balancer_prefix = "isthmus-${substr(var.name, 0, 15)}"

  # These options would undo what the balancer needs, or what its preconditions have checked.
  balancer_options = ["advertise", "health", "kafka", "kafka-logins", "listener", "roles", "tls-cert", "tls-key", "zone"]
}

data "aws_subnet" "load_balancer" {
  count = length(local.balancer_subnet_ids)

  region = var.region
  id     = local.balancer_subnet_ids[count.index]
}

data "aws_subnet" "agent" {
  count = local.balanced ? length(var.subnet_ids) : 0

  region = var.region
  id     = var.subnet_ids[count.index]
}

# A balancer that is created without a security group can never get one.
resource "aws_security_group" "load_balancer" {
  count = local.balanced ? 1 : 0

  region      = var.region
  name_prefix = "${local.name}-lb-"
  description = "isthmus: who may reach the load balancer of group ${var.name}"
  vpc_id      = var.vpc_id
  tags        = local.tags

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_vpc_security_group_ingress_rule" "load_balancer" {
  for_each = { for pair in setproduct(keys(local.balanced_ports), keys(local.balancer_sources)) : join("/", pair) => pair }

  region                       = var.region
  security_group_id            = aws_security_group.load_balancer[0].id
  description                  = "isthmus: Kafka clients at listener ${each.value[0]}"
  referenced_security_group_id = local.balancer_sources[each.value[1]].group
  cidr_ipv4                    = local.balancer_sources[each.value[1]].cidr
  ip_protocol                  = "tcp"
  from_port                    = local.balanced_ports[each.value[0]]
  to_port                      = local.balanced_ports[each.value[0]]
}

resource "aws_vpc_security_group_egress_rule" "client_load_balancer" {
  for_each = { for name, port in local.balanced_ports : name => port if var.create_client_security_group && !local.public }

  region                       = var.region
  security_group_id            = aws_security_group.client[0].id
  description                  = "isthmus: the load balancer, listener ${each.key}"
  referenced_security_group_id = aws_security_group.load_balancer[0].id
  ip_protocol                  = "tcp"
  from_port                    = each.value
  to_port                      = each.value
}

resource "aws_vpc_security_group_egress_rule" "target" {
  for_each = local.target_ports

  region                       = var.region
  security_group_id            = aws_security_group.load_balancer[0].id
  description                  = "isthmus: the agents, ${each.key}"
  referenced_security_group_id = aws_security_group.agent.id
  ip_protocol                  = "tcp"
  from_port                    = each.value
  to_port                      = each.value
}

# The balancer's group matches its traffic even though the packets have the client's address.
resource "aws_vpc_security_group_ingress_rule" "target" {
  for_each = local.target_ports

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: the load balancer, ${each.key}"
  referenced_security_group_id = aws_security_group.load_balancer[0].id
  ip_protocol                  = "tcp"
  from_port                    = each.value
  to_port                      = each.value
}

#trivy:ignore:AWS-0053 public only if asked for, and then only with TLS, logins and source ranges
resource "aws_lb" "kafka" {
  #checkov:skip=CKV_AWS_91:a network load balancer logs only TLS listeners, and TLS terminates in the agents
  count = local.balanced ? 1 : 0

  region                     = var.region
  name                       = "${local.balancer_prefix}-${substr(sha256(local.name), 0, 8)}"
  load_balancer_type         = "network"
  internal                   = !local.public
  subnets                    = local.balancer_subnet_ids
  security_groups            = [aws_security_group.load_balancer[0].id]
  enable_deletion_protection = var.deletion_protection
  # A zone may have no agent, or only one that is cut off.
  enable_cross_zone_load_balancing = true
  tags                             = local.tags

  # Clients behind PrivateLink have addresses of their own VPC, which prove nothing. Accepting their endpoint admits them.
  enforce_security_group_inbound_rules_on_private_link_traffic = local.endpoint_service ? "off" : "on"

  lifecycle {
    precondition {
      condition     = local.fargate
      error_message = "load_balancer is for ecs-fargate. In Kubernetes, set kafka.reach to one-address in the chart."
    }
    precondition {
      condition     = !contains(var.roles, "produce")
      error_message = "load_balancer is not for groups with the role produce: a retry may reach another agent, which can reorder the records of a producer without idempotence. Give producers a group of their own."
    }
    precondition {
      condition     = contains(var.roles, "fetch")
      error_message = "load_balancer is for consumers, so the group needs the role fetch."
    }
    precondition {
      condition     = !(local.public || local.endpoint_service) || (length(local.plain_text) == 0 && alltrue([for l in values(local.listeners) : length(setsubtract(l.logins, ["none"])) > 0]))
      error_message = "A load_balancer that is public or has an endpoint_service needs TLS and logins: set tls_secrets and kafka_logins, and tls_cert, tls_key and logins in each of kafka_listeners."
    }
    precondition {
      condition     = local.own_host != null || length(local.plain_text) == length(local.listeners)
      error_message = "With TLS, load_balancer needs host: the name in the certificate."
    }
    precondition {
      condition     = !endswith(".${coalesce(local.own_host, "-")}", ".${local.domain}")
      error_message = "The agents' private zone ${local.domain} would hide the host of load_balancer in the VPC. Choose a host outside it, or leave domain out."
    }
    precondition {
      condition     = length(local.listeners) <= 5
      error_message = "With load_balancer, there are at most 4 kafka_listeners, because ECS allows a service 5 target groups."
    }
    precondition {
      condition     = !contains(concat(values(local.balanced_ports), var.metrics[*].port, [var.gossip_port, var.gossip_port + 1]), local.health_port)
      error_message = "load_balancer needs the port ${local.health_port} for its health checks. Choose another for listeners, metrics and gossip."
    }
    precondition {
      condition     = length(setintersection(keys(var.options), local.balancer_options)) == 0
      error_message = "With load_balancer, options can't have ${join(", ", setintersection(keys(var.options), local.balancer_options))}."
    }
    # Even across zones, a balancer sends nothing to a zone in which it has no subnet.
    precondition {
      condition     = length(distinct(local.balancer_zones)) == length(local.balancer_zones) && length(setsubtract(data.aws_subnet.agent[*].availability_zone_id, local.balancer_zones)) == 0
      error_message = "load_balancer needs exactly one subnet in each zone of the agents: set its subnet_ids."
    }
  }
}

resource "aws_lb_target_group" "kafka" {
  for_each = local.balanced_ports

  region      = var.region
  name        = "${local.balancer_prefix}-${substr(sha256("${local.name}/${var.vpc_id}/${each.key}/${each.value}"), 0, 8)}"
  target_type = "ip"
  port        = each.value
  protocol    = "TCP"
  vpc_id      = var.vpc_id
  tags        = local.tags

  # Agents slow down wrong passwords by user and address. With the balancer's address, a stranger could slow down a user.
  preserve_client_ip = "true"

  # A leaving target gets new connections for about two minutes, and ECS sends SIGTERM only after this delay. connection_termination
  # stays off: it would cut the connections in the middle of requests, just before the agent closes them gracefully.
  deregistration_delay = 180

  # ECS stops a task that fails this check, and /readyz fails at all agents while the control plane is down.
  health_check {
    protocol          = "HTTP"
    port              = local.health_port
    path              = local.health_path
    interval          = 10
    healthy_threshold = 2
  }

  # A listener keeps its group from being deleted.
  lifecycle {
    create_before_destroy = true
  }
}

# The balancer forgets a connection that is idle for 350 seconds. The agents' TCP keepalives prevent that.
resource "aws_lb_listener" "kafka" {
  for_each = local.balanced_ports

  region            = var.region
  load_balancer_arn = aws_lb.kafka[0].arn
  port              = each.value
  protocol          = "TCP"
  tags              = local.tags

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.kafka[each.key].arn
  }
}

resource "aws_vpc_endpoint_service" "kafka" {
  count = local.endpoint_service ? 1 : 0

  region                     = var.region
  acceptance_required        = true
  network_load_balancer_arns = [aws_lb.kafka[0].arn]
  supported_regions          = var.load_balancer.endpoint_service.supported_regions
  tags                       = local.tags
}

resource "aws_vpc_endpoint_service_allowed_principal" "kafka" {
  for_each = toset(local.endpoint_service ? var.load_balancer.endpoint_service.allowed_principals : [])

  region                  = var.region
  vpc_endpoint_service_id = aws_vpc_endpoint_service.kafka[0].id
  principal_arn           = each.value
}
