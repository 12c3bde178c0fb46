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

output "control_yaml" {
  description = "For isthmus control --config, as the machine has it; null: no control plane is created."
  value       = one(module.control_plane[*].control_yaml)
}

output "table_roles" {
  description = "The role and the external id for the query engines of analytics; empty without tables."
  value       = module.bucket.table_roles
}

output "clients" {
  description = "By account, the bootstrap address and the security group for Kafka clients."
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
}
