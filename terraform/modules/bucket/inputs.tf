# The inputs that give access, with their types and defaults. As objects they would lose misspelt attributes unseen, and a missing topic,
# until or mirror_from opens more. So their variables take any value, and check the names.

locals {
  group_defaults = {
    create_topics        = false
    max_agents           = 0
    consumer_offsets     = {}
    mirror_from          = []
    account_id           = null
    source_role_arns     = []
    google_accounts      = []
    azure_identities     = []
    external_id          = null
    max_session_duration = 3600
    permissions_boundary = null
    allow_session_tags   = false
  }
  reader_defaults = {
    principals           = []
    external_id          = null
    outside_org          = false
    permissions_boundary = null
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

      account_id           = tostring(g.account_id)
      source_role_arns     = tolist(g.source_role_arns)
      google_accounts      = [for a in g.google_accounts : { email = a.email, unique_id = tostring(a.unique_id) }]
      azure_identities     = [for a in g.azure_identities : { tenant_id = a.tenant_id, principal_id = a.principal_id }]
      external_id          = tostring(g.external_id)
      max_session_duration = tonumber(g.max_session_duration)
      permissions_boundary = tostring(g.permissions_boundary)
      # For EKS Pod Identity, unless its association disables them, as agent-group does.
      allow_session_tags = tobool(g.allow_session_tags)
    }
  }

  table_readers = {
    for name, r in { for name, given in var.table_readers : name => merge(local.reader_defaults, given) } : name => {
      principals           = tolist(r.principals)
      external_id          = tostring(r.external_id)
      outside_org          = tobool(r.outside_org)
      permissions_boundary = tostring(r.permissions_boundary)
      grants               = [for g in r.grants : merge({ topic = null, prefix = null, until = null }, tomap(g))]
    }
  }
}
