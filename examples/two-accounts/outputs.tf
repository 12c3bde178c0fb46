output "context" {
  description = "The options for isthmus context create."
  value = join(" ", [
    "--control ${coalesce(module.control_plane.operator_endpoint, module.control_plane.endpoint)}",
    "--control-pin ${module.control_plane.pin}",
    "--login aws-sigv4 --login-region ${var.region}",
    local.by_pipeline ? "--use" : "--login-profile ${var.production_profile} --use",
  ])
}

output "production_bootstrap" {
  description = "Address of the brokers and the schema registry, for producers in production."
  value       = module.producers.kafka_bootstrap
}

output "production_subnet_ids" {
  description = "Subnets for these producers."
  value       = module.production_network.subnet_ids
}

output "production_client_security_group_id" {
  description = "Security group for these producers. Whatever has it acts as the group of the agents."
  value       = module.producers.client_security_group_id
}

output "analytics_bootstrap" {
  description = "Address of the brokers and the schema registry, for consumers in analytics."
  value       = module.consumers.kafka_bootstrap
}

output "analytics_subnet_ids" {
  description = "Subnets for these consumers."
  value       = module.analytics_network.subnet_ids
}

output "analytics_client_security_group_id" {
  description = "Security group for these consumers. Whatever has it acts as the group of the agents."
  value       = module.consumers.client_security_group_id
}

output "clients" {
  description = "By account, what go run ./client needs to start a task."
  value = {
    production = merge(local.client_tasks.production, { profile = var.production_profile, role = lookup(var.assume_role, "production", null) })
    analytics  = merge(local.client_tasks.analytics, { profile = var.analytics_profile, role = lookup(var.assume_role, "analytics", null) })
  }
}

output "dns_zone_ids" {
  description = "By account, the private zone that has the agents' names, for clients in a connected VPC."
  value       = { production = module.producers.dns_zone_id, analytics = module.consumers.dns_zone_id }
}

output "analytics_control" {
  description = "HOST:PORT of the control plane, for commands in the VPC of analytics."
  value       = local.analytics_endpoint
}

output "pin" {
  description = "The control plane's pin, for --control-pin."
  value       = module.control_plane.pin
}

output "bucket" {
  description = "Name of the bucket."
  value       = module.bucket.bucket_name
}

output "restore" {
  description = "The options for isthmus control restore. With volumes they lack --diskless, because a volume may have newer records than the bucket."
  value       = "--cluster ${local.cluster} --bucket s3://${module.bucket.bucket_name}?region=${var.region} --secrets-key ${module.control_plane.secrets_key_arn}${local.volumes ? "" : " --diskless"}"
}

output "log_table_arn" {
  description = "The log table, for the policy of a recovery role; null if there is none."
  value       = module.control_plane.log_table_arn
}

output "secrets_key_replica_arn" {
  description = "The --secrets-key for a restore in another region; null without a second region or a replica_region in secrets_key."
  value       = module.control_plane.secrets_key_replica_arn
}

output "private_link" {
  description = "What a partner gives to module control-plane-endpoint."
  value       = { service_name = module.control_plane.endpoint_service_name, service_zones = module.control_plane.zones }
}

output "control_instance_ids" {
  description = "The control nodes' machines, for aws ssm start-session; empty without control_on_ec2."
  value       = module.control_plane.instance_ids
}

output "guests" {
  description = "By guest: the DNS record that you create, with zone_id for an alias in Route 53, and the log of its agents."
  value = {
    for name, agents in module.guests : name => {
      record    = local.guest_addresses[name].host
      points_to = agents.load_balancer.dns_name
      zone_id   = agents.load_balancer.zone_id
      log_group = agents.log_group_name
    }
  }
}
