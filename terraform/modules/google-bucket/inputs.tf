# The inputs that give access, with their types and defaults. As objects they would lose misspelt attributes unseen, and a missing topic,
# until or mirror_from opens more. So their variables take any value, and check the names.

locals {
  group_defaults = {
    create_topics    = false
    max_agents       = 0
    consumer_offsets = {}
    mirror_from      = []
    google_accounts  = []
    azure_identities = []
    aws_role_arns    = []
    certificate_uris = []
    issued_tokens    = false
    token            = null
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

      google_accounts  = [for a in g.google_accounts : merge({ unique_id = null }, tomap(a))]
      azure_identities = [for a in g.azure_identities : { tenant_id = a.tenant_id, principal_id = a.principal_id }]
      aws_role_arns    = [for arn in g.aws_role_arns : arn]
      certificate_uris = [for uri in g.certificate_uris : uri]
      issued_tokens    = tobool(g.issued_tokens)
      token = g.token == null ? null : {
        issuer    = g.token.issuer
        subjects  = tolist(g.token.subjects)
        audiences = tolist(merge({ audiences = ["api://AzureADTokenExchange"] }, g.token).audiences)
      }
    }
  }

  table_readers = {
    for name, r in var.table_readers : name => {
      members = tolist(r.members)
      grants  = [for g in r.grants : merge({ topic = null, prefix = null, until = null }, tomap(g))]
    }
  }
}
