output "bindings_yaml" {
  description = "For isthmus binding apply -f."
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
  description = "For isthmus control --config, as the machine has it; null: no control plane is created."
  value       = one(module.control_plane[*].control_yaml)
}
