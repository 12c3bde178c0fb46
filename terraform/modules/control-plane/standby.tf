# isthmus standby run, which copies between the buckets of a pair. It has the nodes' network, so it reaches their log table, but a role of its own.

locals {
  paired       = length(var.pair) > 0 ? 1 : 0
  copying_name = "${local.name}-standby"
  copying_arns = [for _ in range(local.paired) : "arn:${data.aws_partition.this.partition}:iam::${data.aws_caller_identity.this.account_id}:role${var.role_path}${local.copying_name}"]

  # It checks the key that a failover would use, which is that of the region that waits.
  failover_key_arn = var.waiting ? local.secrets_key_arn : concat(aws_kms_replica_key.secrets[*].arn, [local.secrets_key_arn])[0]
}

resource "aws_iam_role" "copying" {
  count = local.paired

  name                 = local.copying_name
  description          = "isthmus: copies cluster ${var.cluster_id} between the buckets of its pair"
  path                 = var.role_path
  permissions_boundary = var.permissions_boundary
  assume_role_policy   = aws_iam_role.this.assume_role_policy
  tags                 = local.tags

  lifecycle {
    precondition {
      condition     = local.fargate
      error_message = "pair needs the platform ecs-fargate."
    }
  }
}

resource "aws_iam_role_policy" "copying" {
  for_each = merge(
    { for i, bucket in var.pair : "bucket-${i + 1}" => bucket.policy_json },
    { for i in range(local.paired) : "secrets" => jsonencode({
      Version   = "2012-10-17"
      Statement = [{ Sid = "CheckSecrets", Effect = "Allow", Action = ["kms:Decrypt"], Resource = concat([local.secrets_key_arn], aws_kms_replica_key.secrets[*].arn) }]
    }) },
    { for i in range(local.paired * local.log_tables) : "log-table" => aws_iam_role_policy.log_table[0].policy },
  )

  name   = "isthmus-${each.key}"
  role   = aws_iam_role.copying[0].name
  policy = each.value
}

resource "aws_ecs_task_definition" "copying" {
  count = local.paired

  family                   = local.copying_name
  requires_compatibilities = ["FARGATE"]
  network_mode             = "awsvpc"
  cpu                      = tostring(var.cpu)
  memory                   = tostring(var.memory) # it holds the state, as a node does
  task_role_arn            = aws_iam_role.copying[0].arn
  execution_role_arn       = one(aws_iam_role.start[*].arn)
  skip_destroy             = true
  tags                     = local.tags

  runtime_platform {
    operating_system_family = "LINUX"
    cpu_architecture        = var.architecture
  }

  container_definitions = jsonencode([{
    name                   = "standby"
    image                  = var.image
    command                = ["standby", "run", "--cluster", var.cluster_id, "--buckets", join(",", var.pair[*].url), "--secrets-key", local.failover_key_arn]
    essential              = true
    privileged             = false
    readonlyRootFilesystem = true
    healthCheck = {
      command     = ["CMD", "/usr/local/bin/isthmus", "health", "--http", "http://127.0.0.1:7484/healthz"]
      interval    = 10
      timeout     = 6
      retries     = 3
      startPeriod = 60
    }
    logConfiguration = {
      logDriver = "awslogs"
      options = {
        awslogs-group         = one(aws_cloudwatch_log_group.this[*].name)
        awslogs-region        = data.aws_region.this.region
        awslogs-stream-prefix = "standby"
      }
    }
  }])
}

resource "aws_ecs_service" "copying" {
  count = local.paired

  name                  = local.copying_name
  cluster               = one(aws_ecs_cluster.this[*].arn)
  task_definition       = aws_ecs_task_definition.copying[0].arn
  desired_count         = 1
  launch_type           = "FARGATE"
  platform_version      = "LATEST"
  wait_for_steady_state = true
  propagate_tags        = "SERVICE"
  tags                  = local.tags

  network_configuration {
    subnets          = var.subnet_ids
    security_groups  = [aws_security_group.this.id]
    assign_public_ip = false
  }

  deployment_circuit_breaker {
    enable   = true
    rollback = true
  }

  # The nodes' service comes after all rules of the network.
  depends_on = [aws_iam_role_policy.copying, aws_ecs_service.this]
}
