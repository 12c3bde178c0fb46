# The container, and one managed identity for each group, agent role and share, in the subscription that owns the data. Agents take it
# on with the identity of their own cloud. In Azure, it is attached to their machines.

data "azurerm_client_config" "this" {}

locals {
  # Azure writes ids in lower case, and people copy them from elsewhere.
  groups = { for name, g in local.given_groups : name => merge(g, { azure_identities = [for a in g.azure_identities : { tenant = lower(a.tenant_id), principal = lower(a.principal_id) }] }) }

  subscription = data.azurerm_client_config.this.subscription_id
  tenant       = data.azurerm_client_config.this.tenant_id
  group_id     = "/subscriptions/${local.subscription}/resourceGroups/${var.resource_group}"
  account_id   = "${local.group_id}/providers/Microsoft.Storage/storageAccounts/${var.storage_account}"
  tags         = merge(var.tags, { isthmus-cluster = var.cluster_id })

  # Groups whose agents take on an identity of this subscription. The others get tokens from the control plane.
  known = { for name, g in local.groups : name => g if !g.issued_tokens }

  # One identity for each group, agent role and share.
  roles = merge([
    for name, g in local.known : merge([
      for share in g.shares : {
        for role in toset([for r in g.roles : r != "mirror" ? r : contains(g.mirror_from, share) ? "fetch" : "produce"]) :
        "${name}/${role}/${share}" => { group = name, role = role, share = share }
      }
    ]...)
  ]...)

  # A name has at most 128 characters, and no dots: as much as fits, and a checksum of the whole.
  names = {
    for key, r in local.roles : key => join("-", [
      substr(replace("isthmus-${var.cluster_id}-${r.share}-${r.group}-${r.role}", ".", "-"), 0, 119),
      substr(sha256("${var.cluster_id}/${key}"), 0, 8),
    ])
  }

  # Control nodes need no other identity than their own.
  control = { for i, id in var.control_plane_identities : "control/${i + 1}" => { group = "control", role = "control", share = "control" } }
  shares  = toset(flatten([for g in local.groups : tolist(g.shares)]))
  issuers = merge([
    for i, id in var.token_issuer_identities : { for share in local.shares : "issuer/${i + 1}/${share}" => { group = "issuer", role = "issuer", share = share, number = i } }
  ]...)
  principals = merge(
    { for key, i in azurerm_user_assigned_identity.this : key => i.principal_id },
    { for i, id in var.control_plane_identities : "control/${i + 1}" => id },
    { for key, r in local.issuers : key => var.token_issuer_identities[r.number] },
  )

  # What isthmus iam policy --cloud azure prints for each. The principal is set below, because it may be known only when it is created.
  policies = {
    for key, r in merge(local.roles, local.control, local.issuers) : key => jsondecode(templatefile("${path.module}/roles.json.tftpl", {
      subscription = local.subscription, resource_group = var.resource_group, account = var.storage_account, container = var.name,
      cluster      = var.cluster_id, share = r.share, group = r.group, principal = ""
    }))[r.role]
  }
}

resource "azurerm_user_assigned_identity" "this" {
  for_each = local.roles

  name                = local.names[each.key]
  resource_group_name = var.resource_group
  location            = var.location
  tags                = local.tags
}

resource "azurerm_role_definition" "this" {
  for_each = { for p in values(local.policies) : p.role.Name => p.role... }

  name              = each.key
  description       = each.value[0].Description
  scope             = local.group_id
  assignable_scopes = each.value[0].AssignableScopes

  permissions {
    actions          = each.value[0].Actions
    not_actions      = each.value[0].NotActions
    data_actions     = each.value[0].DataActions
    not_data_actions = each.value[0].NotDataActions
  }
}

resource "azurerm_role_assignment" "this" {
  for_each = local.policies

  scope              = each.value.assignment.scope
  role_definition_id = azurerm_role_definition.this[each.value.assignment.role].role_definition_resource_id
  principal_id       = local.principals[each.key]
  principal_type     = "ServicePrincipal"
  condition          = each.value.assignment.condition
  condition_version  = each.value.assignment["condition-version"]

  depends_on = [azurerm_storage_container.this]
}

# Signs tokens. Azure checks this at the storage account, and allows each assignment there once.
resource "azurerm_role_assignment" "delegation" {
  for_each = var.create_delegations ? { for key, r in local.issuers : key => local.policies[key].delegation } : {}

  scope                = each.value.scope
  role_definition_name = each.value.role
  principal_id         = local.principals[each.key]
  principal_type       = "ServicePrincipal"

  depends_on = [azurerm_storage_account.this]
}
