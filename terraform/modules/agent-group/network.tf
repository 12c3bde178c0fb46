# What agents may reach: S3, the control plane, each other, on Fargate the registry and the log, and with the role jobs IAM. No rule lets
# anything else out.

data "aws_ec2_managed_prefix_list" "s3" {
  region = var.region
  name   = "com.amazonaws.${local.region}.s3"
}

resource "aws_security_group" "agent" {
  #checkov:skip=CKV2_AWS_5:tasks get it through a list that checkov doesn't follow, and other platforms through an output
  region      = var.region
  name_prefix = "${local.name}-"
  description = "isthmus: agents of group ${var.name}"
  vpc_id      = var.vpc_id
  tags        = local.tags

  lifecycle {
    create_before_destroy = true
  }
}

# Also without shares at S3: layers of container images are there.
resource "aws_vpc_security_group_egress_rule" "s3" {
  region            = var.region
  security_group_id = aws_security_group.agent.id
  description       = "isthmus: objects, by the gateway endpoint"
  prefix_list_id    = data.aws_ec2_managed_prefix_list.s3.id
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
}

resource "aws_vpc_security_group_egress_rule" "control" {
  for_each = var.control_plane_security_group_ids

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: the endpoint ${each.key}"
  referenced_security_group_id = each.value
  ip_protocol                  = "tcp"
  from_port                    = 443
  to_port                      = 443
}

resource "aws_vpc_security_group_egress_rule" "cidr" {
  for_each = toset(var.control_plane_cidrs)

  region            = var.region
  security_group_id = aws_security_group.agent.id
  description       = "isthmus: the control plane and STS"
  cidr_ipv4         = each.value
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
}

# The rules above stay, because STS is among their destinations. The port is an input of its own, because Terraform may learn the
# endpoint only after it has planned the rules.
resource "aws_vpc_security_group_egress_rule" "control_port" {
  for_each = var.control_plane_port == 443 ? {} : merge(
    { for name, id in var.control_plane_security_group_ids : "group/${name}" => { group = id, cidr = null } },
    { for cidr in toset(var.control_plane_cidrs) : cidr => { group = null, cidr = cidr } },
  )

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: the control plane"
  referenced_security_group_id = each.value.group
  cidr_ipv4                    = each.value.cidr
  ip_protocol                  = "tcp"
  from_port                    = var.control_plane_port
  to_port                      = var.control_plane_port
}

locals {
  among = {
    gossip-tcp = { protocol = "tcp", from = var.gossip_port, to = var.gossip_port + 1 }
    gossip-udp = { protocol = "udp", from = var.gossip_port, to = var.gossip_port }
  }
}

resource "aws_vpc_security_group_ingress_rule" "among" {
  for_each = local.among

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: ${each.key} among the agents of the group"
  referenced_security_group_id = aws_security_group.agent.id
  ip_protocol                  = each.value.protocol
  from_port                    = each.value.from
  to_port                      = each.value.to
}

resource "aws_vpc_security_group_egress_rule" "among" {
  for_each = local.among

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: ${each.key} among the agents of the group"
  referenced_security_group_id = aws_security_group.agent.id
  ip_protocol                  = each.value.protocol
  from_port                    = each.value.from
  to_port                      = each.value.to
}

resource "aws_vpc_security_group_ingress_rule" "kafka" {
  for_each = var.kafka_client_security_group_ids

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: Kafka clients of ${each.key}"
  referenced_security_group_id = each.value
  ip_protocol                  = "tcp"
  from_port                    = var.kafka.port
  to_port                      = var.kafka.port
}

resource "aws_vpc_security_group_ingress_rule" "listener" {
  for_each = { for pair in setproduct(keys(local.kafka_listeners), keys(var.kafka_client_security_group_ids)) : join("/", pair) => pair }

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: Kafka clients of ${each.value[1]} at listener ${each.value[0]}"
  referenced_security_group_id = var.kafka_client_security_group_ids[each.value[1]]
  ip_protocol                  = "tcp"
  from_port                    = local.kafka_listeners[each.value[0]].port
  to_port                      = local.kafka_listeners[each.value[0]].port
}

resource "aws_vpc_security_group_ingress_rule" "listener_cidr" {
  for_each = { for pair in setproduct(keys(local.listeners), toset(var.kafka_client_cidrs)) : join("/", pair) => pair }

  region            = var.region
  security_group_id = aws_security_group.agent.id
  description       = "isthmus: Kafka clients at listener ${each.value[0]}"
  cidr_ipv4         = each.value[1]
  ip_protocol       = "tcp"
  from_port         = local.listeners[each.value[0]].port
  to_port           = local.listeners[each.value[0]].port
}

resource "aws_vpc_security_group_ingress_rule" "metrics_cidr" {
  for_each = toset(var.metrics == null ? [] : var.metrics.cidrs)

  region            = var.region
  security_group_id = aws_security_group.agent.id
  description       = "isthmus: scrapers of metrics"
  cidr_ipv4         = each.key
  ip_protocol       = "tcp"
  from_port         = var.metrics.port
  to_port           = var.metrics.port
}

resource "aws_vpc_security_group_ingress_rule" "metrics" {
  for_each = var.metrics == null ? {} : var.metrics.security_group_ids

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: scrapers of metrics"
  referenced_security_group_id = each.value
  ip_protocol                  = "tcp"
  from_port                    = var.metrics.port
  to_port                      = var.metrics.port
}

locals {
  # What AWS gives an endpoint without a policy. It is spelled out, because leaving it out would keep an earlier policy.
  open_policy = jsonencode({
    Version   = "2008-10-17"
    Statement = [{ Effect = "Allow", Principal = "*", Action = "*", Resource = "*" }]
  })
}

resource "aws_vpc_endpoint" "s3" {
  count = var.s3_gateway_endpoint.create ? 1 : 0

  region            = var.region
  vpc_id            = var.vpc_id
  service_name      = "com.amazonaws.${local.region}.s3"
  vpc_endpoint_type = "Gateway"
  route_table_ids   = var.s3_gateway_endpoint.route_table_ids
  policy            = var.open_endpoints ? local.open_policy : local.endpoint_policy
  tags              = merge(local.tags, { Name = local.name })

  lifecycle {
    precondition {
      condition     = length(var.shares) > 0 || local.fargate || var.open_endpoints
      error_message = "s3_gateway_endpoint would let nothing through: without shares, it is only for images of ecs-fargate."
    }
  }
}
