# The inputs that give access, with their types and defaults. As objects they would lose misspelt attributes unseen, and a missing topic,
# until or mirror_from opens more. So their variables take any value, and check the names.

locals {
  group_defaults = {
    create_topics    = false
    max_agents       = 0
    consumer_offsets = {}
    mirror_from      = []
  }

  given_groups = {
    for name, g in { for name, given in var.groups : name => merge(local.group_defaults, given) } : name => {
      roles         = toset(g.roles)
      shares        = toset(g.shares)
      create_topics = tobool(g.create_topics)
      max_agents    = tonumber(g.max_agents)
      # Consumer groups whose offsets the group's transactions may commit, by share. A trailing * matches any suffix.
      consumer_offsets = { for share, names in g.consumer_offsets : share => toset(names) }
      # Those of shares that the role mirror only reads. It only writes to the others.
      mirror_from = toset(g.mirror_from)

      matches = [for match in g.matches : tomap(match)]
    }
  }

  table_grants = {
    for name, grants in var.table_grants : name => [for g in grants : merge({ topic = null, prefix = null, until = null }, tomap(g))]
  }
}
