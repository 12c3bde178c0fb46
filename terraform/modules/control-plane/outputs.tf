output "endpoint" {
  description = "Where callers reach the control plane, HOST:PORT."
  value       = "${aws_lb.this.dns_name}:443"
}

output "operator_endpoint" {
  description = "Where operator_cidrs reach the control plane, HOST:PORT; null without them."
  value       = one([for lb in aws_lb.operators : "${lb.dns_name}:443"])
}

output "pin" {
  description = "The pin for --control-pin; null without publish_pin. What uses it is applied after the control nodes have started."
  value       = one(terraform_data.pin[*].input)

  precondition {
    condition     = alltrue([for first in terraform_data.pin : trimspace(data.aws_s3_object.pin[0].body) == first.input])
    error_message = "The pin in the bucket has changed. If the cluster has a new authority, apply with -replace for terraform_data.pin[0] of this module."
  }
}

output "zones" {
  description = "Ids of the load balancer's zones: what module control-plane-endpoint takes as service_zones."
  value       = { ids = data.aws_subnet.load_balancer[*].availability_zone_id }
}

output "load_balancer_security_group_id" {
  description = "Security group of the load balancer, for control_plane_security_group_ids of agents in the same VPC."
  value       = aws_security_group.load_balancer.id
}

output "secrets_key_arn" {
  description = "ARN of the key that encrypts the cluster's authority; null: there is none."
  value       = local.secrets_key_arn
}

output "secrets_key_replica_arn" {
  description = "ARN of that key's replica; null without secrets_key_replica_region."
  value       = one(aws_kms_replica_key.secrets[*].arn)
}

output "log_table_arn" {
  description = "ARN of the log table, also while the nodes don't use it; null without create_log_table."
  value       = one(aws_dynamodb_table.log[*].arn)
}

output "log_group_name" {
  description = "Name of the log group; null unless platform is ecs-fargate."
  value       = one(aws_cloudwatch_log_group.this[*].name)
}

output "instance_ids" {
  description = "The machines by the ids of their nodes, for aws ssm start-session; empty unless platform is ec2."
  value       = { for id, i in aws_instance.this : id => i.id }
}

output "endpoint_service_name" {
  description = "What module control-plane-endpoint takes as service_name; null unless endpoint_service is enabled."
  value       = try(aws_vpc_endpoint_service.this[0].service_name, null)

  # To an account without permission, AWS says that the service doesn't exist.
  depends_on = [aws_vpc_endpoint_service_allowed_principal.this]
}

output "endpoint_service_id" {
  description = "What aws_vpc_endpoint_connection_accepter takes as vpc_endpoint_service_id; null unless endpoint_service is enabled."
  value       = try(aws_vpc_endpoint_service.this[0].id, null)
}

output "security_group_id" {
  description = "Security group of the control node."
  value       = aws_security_group.this.id
}

output "source_role_arn" {
  description = "ARN of the role that the control node runs as: module bucket's control_plane trusts it."
  value       = "arn:${data.aws_partition.this.partition}:iam::${data.aws_caller_identity.this.account_id}:role${var.role_path}${local.role_name}"
}

output "control_yaml" {
  description = "The file for isthmus control --config, of the first node."
  value       = local.fargate ? yamlencode(local.task_config) : yamlencode(merge(local.configs["1"], var.access == null ? {} : { access = var.access.hash }))
}

output "console_url" {
  description = "Where browsers reach the console; null without one. Register it with /auth/callback at the provider."
  value       = local.console_url
}
