# Agents on Fargate. They get as variables the options that config.tf writes as a file: ISTHMUS_GROUP is --group.

locals {
  domain   = coalesce(var.domain, "${var.name}.isthmus.internal")
  dns_name = "kafka.${local.domain}"

  task_config = merge(
    { wait-for-binding = true },
    # Behind one address, a client can't choose an agent of its zone, so agents have none.
    local.balanced ? { advertise = "${local.kafka_host}:${var.kafka.port}", health = "0.0.0.0:${local.health_port}" } : { zone = "auto" },
    local.tls_secrets && !local.balanced ? { advertise = "{task}.${local.dns_name}:${var.kafka.port}" } : {},
    local.config,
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

resource "aws_cloudwatch_log_group" "agent" {
  count = local.fargate ? 1 : 0

  region            = var.region
  name              = "/isthmus/${var.cluster_id}/${var.name}"
  retention_in_days = var.log_retention_days
  kms_key_id        = var.log_kms_key_arn
  tags              = local.tags
}

resource "aws_ecs_cluster" "agent" {
  count = local.fargate ? 1 : 0

  region = var.region
  name   = local.name
  tags   = local.tags

  setting {
    name  = "containerInsights"
    value = "enabled"
  }
}

# The execution role, which is separate from the agents' role. It fetches the image and writes the log.
resource "aws_iam_role" "start" {
  count = local.fargate ? 1 : 0

  name                 = "${local.name}-start"
  description          = "isthmus: starts containers of group ${var.name}"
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
      Condition = { StringEquals = { "aws:SourceAccount" = data.aws_caller_identity.this.account_id } }
    }]
  })
}

resource "aws_iam_role_policy_attachment" "start" {
  count = local.fargate ? 1 : 0

  role       = aws_iam_role.start[0].name
  policy_arn = "arn:${data.aws_partition.this.partition}:iam::aws:policy/service-role/AmazonECSTaskExecutionRolePolicy"
}

resource "aws_ecs_task_definition" "agent" {
  count = local.fargate ? 1 : 0

  region                   = var.region
  family                   = local.name
  requires_compatibilities = ["FARGATE"]
  network_mode             = "awsvpc"
  cpu                      = tostring(var.cpu)
  memory                   = tostring(var.memory)
  task_role_arn            = local.role_arn
  execution_role_arn       = aws_iam_role.start[0].arn
  tags                     = local.tags

  # ECS returns to the previous revision if a deployment fails.
  skip_destroy = true

  runtime_platform {
    operating_system_family = "LINUX"
    cpu_architecture        = var.architecture
  }

  container_definitions = jsonencode([{
    name                   = "agent"
    image                  = var.image
    command                = ["agent"]
    essential              = true
    privileged             = false
    readonlyRootFilesystem = true
    stopTimeout            = 120 # Fargate's maximum. An agent drains, and finishes its requests in 30 more seconds
    portMappings           = [for l in values(local.listeners) : { containerPort = l.port, protocol = "tcp" }]
    secrets = concat(
      [for name, key in local.source_variables : { name = key, valueFrom = var.source_secrets[name] }],
      [for key, arn in local.tls_variables : { name = key, valueFrom = arn }],
    )
    # It passes once the agent has been ready. /readyz would let ECS stop all agents while the control plane is down.
    healthCheck = {
      command     = ["CMD", "/usr/local/bin/isthmus", "health", "--http", "http://127.0.0.1:7481${local.health_path}"]
      interval    = 10
      timeout     = 6
      retries     = 3
      startPeriod = 180
    }
    environment = concat(
      [for key, value in local.task_config : {
        name  = "ISTHMUS_${upper(replace(key, "-", "_"))}"
        value = try(join(",", value), tostring(value))
      }],
      local.iam_endpoint ? [{ name = "AWS_ENDPOINT_URL_IAM", value = local.iam_url }] : [],
    )
    logConfiguration = {
      logDriver = "awslogs"
      options = {
        awslogs-group         = aws_cloudwatch_log_group.agent[0].name
        awslogs-region        = local.region
        awslogs-stream-prefix = "agent"
      }
    }
  }])

  lifecycle {
    precondition {
      condition     = var.image != null
      error_message = "ecs-fargate needs image."
    }
    precondition {
      condition     = contains(local.memories[var.cpu], var.memory)
      error_message = "With cpu = ${var.cpu}, Fargate offers this memory: ${join(", ", local.memories[var.cpu])}."
    }
    precondition {
      condition     = !contains(keys(var.options), "http")
      error_message = "On ecs-fargate, the health check needs the default of the option http. Use the input metrics instead."
    }
    precondition {
      condition     = try(timecmp(timeadd("2000-01-01T00:00:00Z", lookup(local.task_config, "drain-timeout", "0s")), "2000-01-01T00:01:30Z") <= 0, false)
      error_message = "On ecs-fargate, the option drain-timeout is a duration of at most 90s. ECS kills a task after 120 seconds, and an agent needs 30 to finish its requests."
    }
  }
}

resource "aws_ecs_service" "agent" {
  count = local.fargate ? 1 : 0

  region                = var.region
  name                  = local.name
  cluster               = aws_ecs_cluster.agent[0].arn
  task_definition       = aws_ecs_task_definition.agent[0].arn
  desired_count         = local.min_agents
  launch_type           = "FARGATE"
  platform_version      = "LATEST"
  wait_for_steady_state = var.wait_for_agents
  propagate_tags        = "SERVICE"
  tags                  = local.tags

  # An agent may wait for its binding as long as the container's own check allows.
  health_check_grace_period_seconds = local.balanced ? 300 : null

  dynamic "load_balancer" {
    for_each = local.balanced_ports

    content {
      target_group_arn = aws_lb_target_group.kafka[load_balancer.key].arn
      container_name   = "agent"
      container_port   = load_balancer.value
    }
  }

  network_configuration {
    subnets          = var.subnet_ids
    security_groups  = local.security_group_ids
    assign_public_ip = false
  }

  deployment_circuit_breaker {
    enable   = true
    rollback = true
  }

  service_registries {
    registry_arn = aws_service_discovery_service.agent[0].arn
    port         = local.tls_secrets ? var.kafka.port : null
  }

  # The circuit breaker waits for three tasks to fail, which a single agent does one after the other.
  timeouts {
    create = "40m"
    update = "40m"
  }

  # Tasks that start without these fail, and count against the deployment.
  depends_on = [
    aws_iam_role_policy.agent,
    aws_iam_role_policy.azure,
    aws_iam_role_policy.msk,
    aws_iam_role_policy.source_secrets,
    aws_iam_role_policy.tls_secrets,
    aws_iam_role_policy_attachment.start,
    aws_lb_listener.kafka,
    aws_vpc_endpoint.platform,
    aws_vpc_endpoint.s3,
    aws_vpc_security_group_egress_rule.among,
    aws_vpc_security_group_egress_rule.cidr,
    aws_vpc_security_group_egress_rule.clouds,
    aws_vpc_security_group_egress_rule.control,
    aws_vpc_security_group_egress_rule.control_port,
    aws_vpc_security_group_egress_rule.iam,
    aws_vpc_security_group_egress_rule.platform,
    aws_vpc_security_group_egress_rule.s3,
    aws_vpc_security_group_egress_rule.target,
    aws_vpc_security_group_ingress_rule.among,
    aws_vpc_security_group_ingress_rule.iam,
    aws_vpc_security_group_ingress_rule.platform,
    aws_vpc_security_group_ingress_rule.shared,
    aws_vpc_security_group_ingress_rule.target,
  ]

  lifecycle {
    # scaling.tf decides, once the service exists.
    ignore_changes = [desired_count]

    # Older providers take a service that was rolled back for a steady one. So do newer ones, if the local clock is ahead.
    # An apply that doesn't wait sees no rollback, but may read a stale answer of ECS.
    postcondition {
      condition     = !var.wait_for_agents || self.task_definition == aws_ecs_task_definition.agent[0].arn
      error_message = "The new agents of group ${var.name} didn't become ready, so ECS kept the old ones. The log group ${aws_cloudwatch_log_group.agent[0].name} says why."
    }
  }
}

resource "aws_service_discovery_private_dns_namespace" "agent" {
  count = local.fargate ? 1 : 0

  region      = var.region
  name        = local.domain
  description = "isthmus: agents of group ${var.name}"
  vpc         = var.vpc_id
  tags        = local.tags
}

resource "aws_service_discovery_service" "agent" {
  count = local.fargate ? 1 : 0

  region = var.region
  name   = "kafka"
  tags   = local.tags

  # Turning TLS on replaces this, and Cloud Map refuses that while tasks are registered.
  force_destroy = true

  dns_config {
    namespace_id   = aws_service_discovery_private_dns_namespace.agent[0].id
    routing_policy = "MULTIVALUE"

    # With SRV, each task gets a name of its own, which a wildcard certificate covers.
    dynamic "dns_records" {
      for_each = local.tls_secrets ? ["A", "SRV"] : ["A"]

      content {
        type = dns_records.value
        ttl  = 10
      }
    }
  }

  # With this, ECS keeps agents out of the bootstrap name until they are ready. The provider warns that the threshold is deprecated, but
  # it doesn't send an empty block.
  health_check_custom_config {
    failure_threshold = 1
  }

  # Adding the check would replace an older service, and ECS doesn't register running tasks again.
  lifecycle {
    ignore_changes = [health_check_custom_config]
  }
}
