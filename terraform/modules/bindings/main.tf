# The file that isthmus apply -f reads, without a provider: for groups and shares, and joined with other such files.

locals {
  own = {
    shares = [for name, s in var.shares : merge({ name = name }, s)]
    groups = [for name, g in local.given_groups : { name = name, roles = g.roles }]
    grants = concat(
      flatten([
        for name, g in local.given_groups : [
          for share in g.shares : [
            for role in toset([for r in g.roles : r != "mirror" ? r : contains(g.mirror_from, share) ? "fetch" : "produce"]) : merge(
              { name = "${name}-${role}-${share}", group = name, share = share, access = role },
              role == "produce" && g.create_topics ? { create = true } : {},
            )
          ]
        ]
      ]),
      flatten([
        for name, g in local.given_groups : [
          for share, consumers in g.consumer_offsets : [
            for i, consumer in tolist(consumers) : {
              name           = i == 0 ? "${name}-offsets-${share}" : "${name}-offsets-${share}-${i + 1}"
              group          = name
              share          = share
              access         = "offsets"
              consumer_group = consumer
            }
          ]
        ]
      ]),
      flatten([
        for name, grants in local.table_grants : [
          for share in distinct(grants[*].share) : [
            for i, g in [for g in grants : g if g.share == share] : merge(
              { name = i == 0 ? "${name}-table-${share}" : "${name}-table-${share}-${i + 1}", group = name, share = share, access = "table" },
              g.topic == null ? {} : { topic = g.topic },
              g.until == null ? {} : { until = g.until },
              [for prefix in compact([g.prefix]) : { topic = prefix, prefix = true }]...
            )
          ]
        ]
      ]),
    )
    bindings = concat(
      [for name, match in var.admins : { name = name, match = match, grant = { cluster = var.cluster_id, admin = true } }],
      flatten([
        for name, g in local.given_groups : [
          for i, match in g.matches : {
            name  = i == 0 ? "${name}-agents" : "${name}-agents-${i + 1}"
            match = match
            grant = merge(
              { cluster = var.cluster_id, group = name, roles = g.roles, shares = setunion(g.shares, keys(g.consumer_offsets)) },
              g.max_agents == 0 ? {} : { max_agents = g.max_agents },
            )
          }
        ]
      ]),
    )
  }
  files = concat([local.own], [for d in var.documents : yamldecode(d)])

  # The entries of all files, by name.
  shares   = { for s in flatten([for f in local.files : f.shares]) : s.name => s... }
  groups   = { for g in flatten([for f in local.files : f.groups]) : g.name => g... }
  grants   = { for g in flatten([for f in local.files : f.grants]) : g.name => g... }
  bindings = { for b in flatten([for f in local.files : f.bindings]) : b.name => b... }

  joined = {
    shares = [for name, all in local.shares : all[0]]
    groups = [for name, all in local.groups : merge(all[0], { roles = sort(distinct(flatten([for g in all : g.roles]))) })]
    grants = [for name, all in local.grants : all[0]]
    bindings = [
      for name, all in local.bindings : merge(all[0], {
        grant = merge(concat([for b in all : b.grant], [
          for key in ["roles", "shares"] : { (key) = sort(distinct(flatten([for b in all : lookup(b.grant, key, [])]))) }
          if can(all[0].grant[key])
        ])...)
      })
    ]
  }
}
