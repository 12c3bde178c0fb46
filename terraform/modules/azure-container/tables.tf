# One managed identity for each group that reads tables and each share, with the topics and ends of its grants in one condition.

locals {
  table_roles = merge([
    for name, r in local.table_readers : {
      for share in distinct(r.grants[*].share) : "${name}/table/${share}" => {
        group  = name
        share  = share
        tokens = r.tokens
        ends   = { for g in r.grants : (g.topic != null ? "${g.topic}/" : g.prefix != null ? g.prefix : "") => g.until if g.share == share }
        name   = "${substr(replace("isthmus-${var.cluster_id}-${share}-${name}-table", ".", "-"), 0, 119)}-${substr(sha256("${var.cluster_id}/${name}/table/${share}"), 0, 8)}"
      }
    }
  ]...)

  # What isthmus iam policy --cloud azure --role table prints for all tables of the share.
  all_tables = {
    for key, r in local.table_roles : key => jsondecode(templatefile("${path.module}/roles.json.tftpl", {
      subscription = local.subscription, resource_group = var.resource_group, account = var.storage_account, container = var.name,
      cluster      = var.cluster_id, share = r.share, group = r.group, principal = ""
    })).table
  }

  # Each comparison with the share's folder becomes one for each grant.
  table_conditions = {
    for key, r in local.table_roles : key => replace(local.all_tables[key].assignment.condition, "/(@[A-Za-z]+\\[[^\\]]+\\] StringStartsWith '[^']*)'/", join(" OR ", [
      for below, until in r.ends : until == null ? "$${1}${below}'" : "($${1}${below}' AND @Environment[UtcNow] DateTimeLessThan '${trimsuffix(until, "Z")}.0Z')"
    ]))
  }
}

resource "azurerm_user_assigned_identity" "table" {
  for_each = local.table_roles

  name                = each.value.name
  resource_group_name = var.resource_group
  location            = var.location
  tags                = local.tags

  lifecycle {
    precondition {
      condition     = contains(local.shares, each.value.share)
      error_message = "table_readers names a share that no group has."
    }
  }
}

resource "azurerm_federated_identity_credential" "table" {
  for_each = merge([for key, r in local.table_roles : { for i, t in r.tokens : "${key}/${i + 1}" => merge(t, { identity = key, number = i + 1 }) }]...)

  name                = "engines-${each.value.number}"
  resource_group_name = var.resource_group
  parent_id           = azurerm_user_assigned_identity.table[each.value.identity].id
  issuer              = each.value.issuer
  subject             = each.value.subject
  audience            = ["api://AzureADTokenExchange"]
}

resource "azurerm_role_definition" "table" {
  for_each = local.all_tables

  name              = each.value.role.Name
  description       = each.value.role.Description
  scope             = local.group_id
  assignable_scopes = each.value.role.AssignableScopes

  permissions {
    data_actions = each.value.role.DataActions
  }
}

resource "azurerm_role_assignment" "table" {
  for_each = local.all_tables

  scope              = each.value.assignment.scope
  role_definition_id = azurerm_role_definition.table[each.key].role_definition_resource_id
  principal_id       = azurerm_user_assigned_identity.table[each.key].principal_id
  principal_type     = "ServicePrincipal"
  condition          = local.table_conditions[each.key]
  condition_version  = each.value.assignment["condition-version"]

  depends_on = [azurerm_storage_container.this]
}

# Lets the catalog sign tokens as this identity. They can do no more than it can.
resource "azurerm_role_assignment" "table_delegation" {
  for_each = local.all_tables

  scope                = each.value.delegation.scope
  role_definition_name = each.value.delegation.role
  principal_id         = azurerm_user_assigned_identity.table[each.key].principal_id
  principal_type       = "ServicePrincipal"

  depends_on = [azurerm_storage_account.this]
}
