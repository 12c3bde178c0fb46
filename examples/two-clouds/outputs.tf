output "bindings_yaml" {
  description = "For isthmus apply -f."
  value       = module.bindings.bindings_yaml
}

output "production_yaml" {
  description = "For isthmus agent --config, in production."
  value       = module.production.agent_yaml
}

output "maintenance_yaml" {
  description = "For isthmus agent --config, for agents in production that delete objects of orders."
  value       = module.maintenance.agent_yaml
}

output "analytics_yaml" {
  description = "For isthmus agent --config, in Google Cloud, on machines that run as the service account isthmus-agent-analytics."
  value       = yamlencode(local.google_agents["analytics"])
}

output "cleaners_yaml" {
  description = "For isthmus agent --config, in Google Cloud, on a machine that runs as isthmus-agent-cleaners. It deletes objects of results."
  value       = yamlencode(local.google_agents["cleaners"])
}

output "control_yaml" {
  description = "For isthmus control --config, as the nodes have it; null: no control plane is created."
  value       = one(module.control_plane[*].control_yaml)
}

output "clients" {
  description = "By VPC, the bootstrap address and the security group for Kafka clients."
  value = {
    production = { bootstrap = module.production.kafka_bootstrap, security_group_id = module.production.client_security_group_id }
  }
}

output "context" {
  description = "The options for isthmus context create."
  value = join(" ", [
    "--control ${local.public_endpoint}",
    "--control-pin ${local.control_pin}",
    "--login aws-sigv4 --login-region ${var.region}",
  ])

  precondition {
    condition     = local.on_fargate || length(var.control_cidrs) > 0 && (var.control_plane != null || var.control_endpoint != null && var.control_pin != null)
    error_message = "Set control_plane to create one, and with ami_id also control_cidrs. For one that runs already, set control_endpoint, control_pin and control_cidrs."
  }
}
