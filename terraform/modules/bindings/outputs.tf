output "bindings_yaml" {
  description = "Shares, groups, grants and bindings, for isthmus apply -f."
  value       = yamlencode(local.joined)

  precondition {
    condition     = alltrue([for all in values(local.shares) : length(distinct([for s in all : jsonencode(s)])) == 1])
    error_message = "Two buckets have a share of the same name: ${join(", ", [for name, all in local.shares : name if length(all) > 1])}. A share has one bucket."
  }
  precondition {
    condition     = alltrue([for all in values(local.grants) : length(distinct([for g in all : jsonencode(g)])) == 1])
    error_message = "Two grants of the same name differ: ${join(", ", [for name, all in local.grants : name if length(all) > 1])}."
  }
  precondition {
    condition     = alltrue([for all in values(local.bindings) : length(distinct([for b in all : jsonencode([b.match, b.grant.cluster])])) == 1])
    error_message = "A group has different identities or clusters in different modules: ${join(", ", [for name, all in local.bindings : name if length(all) > 1])}. Name the same ones, in the same order."
  }
}
