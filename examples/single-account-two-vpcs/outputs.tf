output "bindings_yaml" {
  description = "For isthmus apply -f."
  value       = module.bucket.bindings_yaml
}

output "producers_yaml" {
  description = "For isthmus agent --config, in production."
  value       = module.producers.agent_yaml
}

output "consumers_yaml" {
  description = "For isthmus agent --config, in analytics."
  value       = module.consumers.agent_yaml
}

output "maintenance_yaml" {
  description = "For isthmus agent --config, for agents that delete objects, in the bucket's account."
  value       = module.maintenance.agent_yaml
}

output "role_arns" {
  description = "Roles of the bucket, by GROUP/ROLE/SHARE."
  value       = module.bucket.role_arns
}

output "clients" {
  description = "By VPC, the bootstrap address and the security group for Kafka clients."
  value = {
    production = { bootstrap = module.producers.kafka_bootstrap, security_group_id = module.producers.client_security_group_id }
    analytics  = { bootstrap = module.consumers.kafka_bootstrap, security_group_id = module.consumers.client_security_group_id }
  }
}

output "context" {
  description = "The options for isthmus context create."
  value = join(" ", [
    "--control ${coalesce(one(module.control_plane[*].operator_endpoint), local.producers_endpoint)}",
    "--control-pin ${local.control_pin}",
    "--login aws-sigv4 --login-region ${var.region}",
  ])

  precondition {
    condition     = var.control_plane != null || var.control_endpoint != null && var.control_pin != null && length(var.control_cidrs) > 0
    error_message = "Set control_plane to create one. For one that runs already, set control_endpoint, control_pin and control_cidrs."
  }
}
