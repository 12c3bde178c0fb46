# Diskless control nodes on Fargate. They get their options as variables: ISTHMUS_CLUSTER is --cluster.

locals {
  on_fargate = local.fargate ? 1 : 0
  node_zones = concat(data.aws_subnet.tasks[*].availability_zone, compact([for n in local.nodes : n.availability_zone]))

  task_config = merge(
    { meta-role-arn = var.control_role_arn, meta-external-id = "${var.cluster_id}/control" },
    var.access == null ? {} : { access = var.access.hash },
    var.alarm == null ? {} : { status-log = local.status_stream },
    var.create_log_table && var.use_log_table ? { log-table = local.log_table } : {},
    local.config,
  )
  task_variables = merge(
    { for key, value in local.task_config : key => try(join(",", value), tostring(value)) },
    nonsensitive(var.notice_webhook == null) ? {} : { notice-webhook = var.notice_webhook },
  )

  # The port of the container, by target group.
  task_targets = concat(
    [for group in concat([aws_lb_target_group.this], aws_lb_target_group.operators) : { arn = group.arn, port = local.port }],
    [for group in aws_lb_target_group.console : { arn = group.arn, port = local.console_port }],
  )

  # The memory in MiB that Fargate offers for each cpu.
  memories = {
    512   = range(1024, 4097, 1024)
    1024  = range(2048, 8193, 1024)
    2048  = range(4096, 16385, 1024)
    4096  = range(8192, 30721, 1024)
    8192  = range(16384, 61441, 4096)
    16384 = range(32768, 122881, 8192)
  }
}

data "aws_subnet" "tasks" {
  count = local.on_fargate * length(var.subnet_ids)

  id = var.subnet_ids[count.index]
}

resource "aws_cloudwatch_log_group" "this" {
  count = local.on_fargate

  name              = "/isthmus/${var.cluster_id}-control"
  retention_in_days = var.log_retention_days
  kms_key_id        = var.log_kms_key_arn
  tags              = local.tags
}

resource "aws_ecs_cluster" "this" {
  count = local.on_fargate

  name = "${local.name}-control"
  tags = local.tags

  setting {
    name  = "containerInsights"
    value = "enabled"
  }
}

# The execution role fetches the image and writes the log.
resource "aws_iam_role" "start" {
  count = local.on_fargate

  name                 = "${local.role_name}-start"
  description          = "isthmus: starts the control nodes of cluster ${var.cluster_id}"
  path                 = var.role_path
  permissions_boundary = var.permissions_boundary
  tags                 = local.tags

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "Platform"
      Effect    = "Allow"
      Principal = { Service = "ecs-tasks.amazonaws.com" }
      Action    = "sts:AssumeRole"
      Condition = local.own_account
    }]
  })
}

resource "aws_iam_role_policy_attachment" "start" {
  count = local.on_fargate

  role       = aws_iam_role.start[0].name
  policy_arn = "arn:${data.aws_partition.this.partition}:iam::aws:policy/service-role/AmazonECSTaskExecutionRolePolicy"
}

resource "aws_ecs_task_definition" "this" {
  count = local.on_fargate

  family                   = "${local.name}-control"
  requires_compatibilities = ["FARGATE"]
  network_mode             = "awsvpc"
  cpu                      = tostring(var.cpu)
  memory                   = tostring(var.memory)
  task_role_arn            = aws_iam_role.this.arn
  execution_role_arn       = aws_iam_role.start[0].arn
  tags                     = local.tags

  # ECS returns to the previous revision if a deployment fails.
  skip_destroy = true

  runtime_platform {
    operating_system_family = "LINUX"
    cpu_architecture        = var.architecture
  }

  container_definitions = jsonencode([{
    name                   = "control"
    image                  = var.image
    command                = ["control"]
    essential              = true
    privileged             = false
    readonlyRootFilesystem = true
    stopTimeout            = 60
    portMappings           = [for port in concat([local.port], [for c in local.consoles : local.console_port]) : { containerPort = port, protocol = "tcp" }]
    environment = [
      for key, value in local.task_variables : { name = "ISTHMUS_${upper(replace(key, "-", "_"))}", value = value }
      if key != "oidc-issuer" || length(var.trusted_issuers) > 0 || contains(keys(var.options), key)
    ]
    healthCheck = {
      command     = ["CMD", "/usr/local/bin/isthmus", "health", "--http", "http://127.0.0.1:${local.health}/startupz"]
      interval    = 10
      timeout     = 6
      retries     = 3
      startPeriod = 180
    }
    logConfiguration = {
      logDriver = "awslogs"
      options = {
        awslogs-group         = aws_cloudwatch_log_group.this[0].name
        awslogs-region        = data.aws_region.this.region
        awslogs-stream-prefix = "control"
      }
    }
  }])

  lifecycle {
    precondition {
      condition     = var.image != null && length(var.subnet_ids) > 0 && local.has_secrets_key
      error_message = "ecs-fargate needs image, subnet_ids and a secrets key."
    }
    precondition {
      condition     = contains(local.memories[var.cpu], var.memory)
      error_message = "With cpu = ${var.cpu}, Fargate offers this memory: ${join(", ", local.memories[var.cpu])}."
    }
    precondition {
      condition     = length(setsubtract(local.node_zones, data.aws_subnet.load_balancer[*].availability_zone)) == 0
      error_message = "The load balancer sends nothing to zones that it lacks: load_balancer_subnet_ids needs a subnet in each zone of subnet_ids."
    }
    precondition {
      condition     = var.google_credentials == null && !local.console_has_secret
      error_message = "google_credentials and console_client_secret are files, which only the platform ec2 has."
    }
    precondition {
      condition     = local.issuers_complete
      error_message = "Tenants of Azure in trusted_issuers need token_audiences."
    }
  }
}

resource "aws_ecs_service" "this" {
  count = local.on_fargate

  name                              = "${local.name}-control"
  cluster                           = aws_ecs_cluster.this[0].arn
  task_definition                   = aws_ecs_task_definition.this[0].arn
  desired_count                     = var.tasks
  launch_type                       = "FARGATE"
  platform_version                  = "LATEST"
  health_check_grace_period_seconds = 300
  wait_for_steady_state             = true
  propagate_tags                    = "SERVICE"
  tags                              = local.tags

  network_configuration {
    subnets          = var.subnet_ids
    security_groups  = [aws_security_group.this.id]
    assign_public_ip = false
  }

  deployment_circuit_breaker {
    enable   = true
    rollback = true
  }

  dynamic "load_balancer" {
    for_each = local.task_targets

    content {
      target_group_arn = load_balancer.value.arn
      container_name   = "control"
      container_port   = load_balancer.value.port
    }
  }

  timeouts {
    create = "40m"
    update = "40m"
  }

  # ECS refuses a target group without a listener. Tasks that start without the rest fail, and count against the deployment.
  depends_on = [
    aws_iam_role_policy.log_table,
    aws_iam_role_policy.secrets,
    aws_iam_role_policy.status,
    aws_iam_role_policy.this,
    aws_iam_role_policy_attachment.start,
    aws_lb_listener.console,
    aws_lb_listener.operators,
    aws_lb_listener.this,
    aws_vpc_security_group_egress_rule.health,
    aws_vpc_security_group_egress_rule.log_table,
    aws_vpc_security_group_egress_rule.node,
    aws_vpc_security_group_egress_rule.nodes,
    aws_vpc_security_group_egress_rule.operators_to_nodes,
    aws_vpc_security_group_egress_rule.platform,
    aws_vpc_security_group_egress_rule.s3,
    aws_vpc_security_group_egress_rule.sts,
    aws_vpc_security_group_ingress_rule.callers,
    aws_vpc_security_group_ingress_rule.health,
    aws_vpc_security_group_ingress_rule.load_balancer,
    aws_vpc_security_group_ingress_rule.nodes,
    aws_vpc_security_group_ingress_rule.operators_to_nodes,
    aws_vpc_security_group_ingress_rule.platform,
  ]

  lifecycle {
    # Older providers take a service that was rolled back for a steady one. So do newer ones, if the local clock is ahead.
    postcondition {
      condition     = self.task_definition == aws_ecs_task_definition.this[0].arn
      error_message = "The new control nodes didn't become ready, so ECS kept the old ones. The log group ${aws_cloudwatch_log_group.this[0].name} says why."
    }
  }
}
