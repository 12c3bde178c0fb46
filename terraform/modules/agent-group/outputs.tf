output "source_role_arn" {
  description = "ARN of the role that agents run as, which the bucket's roles trust and bindings match."
  value       = local.role_arn
}

output "security_group_id" {
  description = "Security group of the agents."
  value       = aws_security_group.agent.id
}

output "security_group_ids" {
  description = "That group and those of other_cloud_security_groups. Machines and pods of the agents need all of them."
  value       = local.security_group_ids
}

output "client_security_group_id" {
  description = "Security group for Kafka clients; null without create_client_security_group."
  value       = one(aws_security_group.client[*].id)
}

output "client_tasks" {
  description = "What RunTask of ECS needs to start a client, and where to push an image of your own; null without client_tasks."
  value = local.client_tasks == 0 ? null : {
    region             = local.region
    cluster            = aws_ecs_cluster.agent[0].arn
    subnet_ids         = var.subnet_ids
    security_group_ids = aws_security_group.client[*].id
    log_group          = aws_cloudwatch_log_group.client[0].name
    isthmus_definition = aws_ecs_task_definition.client["isthmus"].family
    own_definition     = aws_ecs_task_definition.client["own"].family
    own_image          = local.client_images.own.image
    platform           = var.architecture == "ARM64" ? "linux/arm64" : "linux/amd64"
  }
}

output "dns_zone_id" {
  description = "The private zone of Route 53 that has the agents' names. Associate it with a connected VPC that has clients; null unless platform is ecs-fargate."
  value       = one(aws_service_discovery_private_dns_namespace.agent[*].hosted_zone)
}

output "platform_security_group_id" {
  description = "Security group of the endpoints that platform_endpoints creates, for other groups of the VPC; null: none are created."
  value       = one(aws_security_group.platform[*].id)
}

output "iam_endpoint_url" {
  description = "URL of iam_endpoint; null: none is created. On other platforms than ecs-fargate, give it to the agents as AWS_ENDPOINT_URL_IAM."
  value       = local.iam_url
}

output "instance_profile" {
  description = "Instance profile of the agents' role; null unless platform is ec2."
  value       = try(aws_iam_instance_profile.agent[0].name, null)
}

output "service_name" {
  description = "Name of the ECS service; null unless platform is ecs-fargate."
  value       = try(aws_ecs_service.agent[0].name, null)
}

output "log_group_name" {
  description = "Name of the log group; null unless platform is ecs-fargate."
  value       = try(aws_cloudwatch_log_group.agent[0].name, null)
}

output "kafka_bootstrap" {
  description = "Bootstrap address for Kafka clients in the VPC, or that of load_balancer; null unless platform is ecs-fargate."
  value       = local.fargate ? "${local.kafka_host}:${var.kafka.port}" : null
}

output "listener_bootstraps" {
  description = "The same for each of kafka_listeners, by name; empty unless platform is ecs-fargate."
  value       = { for name, l in local.kafka_listeners : name => "${local.kafka_host}:${l.port}" if local.fargate }
}

output "load_balancer" {
  description = "dns_name and zone_id for the DNS record of host, and the balancer's arn and security_group_id; null without load_balancer."
  value       = one([for b in aws_lb.kafka : { arn = b.arn, dns_name = b.dns_name, zone_id = b.zone_id, security_group_id = aws_security_group.load_balancer[0].id }])
}

output "endpoint_service" {
  description = "PrivateLink: name and zone_ids for the clients' endpoints, and id to accept them; null without endpoint_service in load_balancer."
  value       = one([for s in aws_vpc_endpoint_service.kafka : { id = s.id, name = s.service_name, zone_ids = local.balancer_zones }])
}

output "agent_yaml" {
  description = "The file for isthmus agent --config."
  value       = yamlencode(local.config)

  precondition {
    condition     = length(distinct([for l in values(local.listeners) : l.port])) == length(local.listeners)
    error_message = "kafka and each of kafka_listeners need a port of their own."
  }
  precondition {
    condition     = !local.serves_clients || length(var.kafka_logins) > 0 || contains(keys(var.options), "kafka-logins")
    error_message = "The agents would serve everybody who reaches their port. Set kafka_logins = [\"scram\"]. To keep serving everybody, as before version 0.7, set kafka_logins = [\"none\"]."
  }
  precondition {
    condition     = alltrue([for l in values(local.kafka_listeners) : length(l.logins) > 0])
    error_message = "Each of kafka_listeners needs logins, such as logins = [\"scram\"]. To keep serving everybody, as before version 0.7, set logins = [\"none\"]."
  }
  precondition {
    condition     = alltrue([for l in values(local.listeners) : length(l.logins) == 1 || !contains(l.logins, "none")])
    error_message = "The login none can't stand beside another. For clients without a login, add a listener to kafka_listeners."
  }
  precondition {
    condition     = !contains(local.plain_text_logins, "certificate")
    error_message = "The login certificate needs tls_cert and tls_key."
  }
  precondition {
    condition     = var.allow_plaintext_secrets || length(setintersection(local.plain_text_logins, ["plain", "oauthbearer"])) == 0
    error_message = "The logins plain and oauthbearer need tls_cert and tls_key, or allow_plaintext_secrets."
  }
}
