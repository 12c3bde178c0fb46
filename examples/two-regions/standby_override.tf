# These replace the values in pair.tf.

locals {
  second_region = try(var.standby.region, null)
  first_waits   = var.standby != null && var.standby_is_active
  pair          = flatten([for second in module.standby_bucket : [module.bucket.copying, second.copying]])

  client_tasks = {
    production = local.first_waits ? module.standby_agents["prod"].client_tasks : module.producers.client_tasks
    analytics  = local.first_waits ? module.standby_consumers[0].client_tasks : module.consumers.client_tasks
  }
}
