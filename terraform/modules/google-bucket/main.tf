# The bucket, and one service account for each group, agent role and share, in the project that owns the data. Agents take it on
# with the identity of their own project or cloud.

data "google_project" "this" {
  project_id = var.project_id
}

locals {
  # Azure writes ids in lower case, and people copy them from elsewhere.
  groups = { for name, g in local.given_groups : name => merge(g, { azure_identities = [for a in g.azure_identities : { tenant = lower(a.tenant_id), principal = lower(a.principal_id) }] }) }

  # Groups whose agents take on an identity of this project. The others get tokens from the control plane.
  known = { for name, g in local.groups : name => g if !g.issued_tokens }

  # One service account for each group, agent role and share.
  roles = merge([
    for name, g in local.known : merge([
      for share in g.shares : {
        for role in toset([for r in g.roles : r != "mirror" ? r : contains(g.mirror_from, share) ? "fetch" : "produce"]) :
        "${name}/${role}/${share}" => { group = name, role = role, share = share }
      }
    ]...)
  ]...)

  # An id has at most 30 characters: as much of ROLE-GROUP-SHARE as fits, and a checksum of the whole, with the cluster.
  account_ids = {
    for key, r in local.roles : key => join("-", [
      substr(replace("${r.role}-${r.group}-${r.share}", "/[._]/", "-"), 0, 21),
      substr(sha256("${var.cluster_id}/${key}"), 0, 8),
    ])
  }
  # Known before anything is applied, as are all conditions.
  emails = { for key, id in local.account_ids : key => "${id}@${var.project_id}.iam.gserviceaccount.com" }

  # Control nodes need no other identity than their own.
  control = { for i, email in var.control_plane_accounts : "control/${i + 1}" => { group = "control", role = "control", share = "control" } }
  shares  = toset(flatten([for g in local.groups : tolist(g.shares)]))
  issued  = length(var.token_issuer_accounts) == 0 ? toset([]) : length(var.token_issuer_shares) == 0 ? local.shares : var.token_issuer_shares

  # Google allows 20 conditions for one role and member, and an issuer needs one for each share. Managed folders need none.
  issuer_role = length(local.issued) > 20 ? "issuer-by-folder" : "issuer"
  issuers = merge([
    for i, email in var.token_issuer_accounts : { for share in local.issued : "issuer/${i + 1}/${share}" => { group = "issuer", role = local.issuer_role, share = share, number = i } }
  ]...)
  members = {
    for key, email in merge(
      local.emails,
      { for i, email in var.control_plane_accounts : "control/${i + 1}" => email },
      { for key, r in local.issuers : key => var.token_issuer_accounts[r.number] },
    ) : key => "serviceAccount:${email}"
  }

  # What isthmus iam policy --cloud gcp prints for each. The member is set below, because it may be known only when it is created.
  policies = {
    for key, r in merge(local.roles, local.control, local.issuers) : key => jsondecode(templatefile("${path.module}/roles.json.tftpl", {
      project = var.project_id, bucket = var.name, cluster = var.cluster_id, share = r.share, group = r.group, member = ""
    }))[r.role]
  }

  # All of them, because modules with create_custom_roles = false may use others than this one. They don't depend on these names.
  custom_roles = merge([for p in values(jsondecode(templatefile("${path.module}/roles.json.tftpl", {
    project = var.project_id, bucket = var.name, cluster = var.cluster_id, share = "any", group = "any", member = ""
  }))) : p.roles]...)
  bindings = merge([
    for key, p in local.policies : { for b in p.bucketPolicy.bindings : "${key}/${basename(b.role)}" => merge(b, { member = local.members[key] }) }
  ]...)
  folder_bindings = merge(flatten([
    for key, p in local.policies : [
      for folder, policy in p.managedFolders : {
        # An issuer has the same binding for several shares.
        for b in policy.bindings : "${try("issuer/${local.issuers[key].number + 1}", key)}/${folder}${trimsuffix(basename(b.role), "isthmus_list")}" => {
          folder = folder, role = b.role, member = local.members[key]
        }
      }
    ]
  ])...)
}

resource "google_service_account" "this" {
  for_each = local.roles

  project      = var.project_id
  account_id   = local.account_ids[each.key]
  display_name = substr("isthmus ${var.cluster_id}: ${each.value.role} of ${each.value.group} on ${each.value.share}", 0, 100)
  description  = "isthmus: ${each.value.role} of group ${each.value.group} on share ${each.value.share} of cluster ${var.cluster_id}"
}

resource "google_project_iam_custom_role" "this" {
  for_each = var.create_custom_roles ? local.custom_roles : {}

  project     = var.project_id
  role_id     = each.key
  title       = each.value.title
  description = each.value.description
  stage       = each.value.stage
  permissions = each.value.includedPermissions
}

resource "google_storage_bucket_iam_member" "this" {
  for_each = local.bindings

  bucket = local.bucket
  role   = each.value.role
  member = each.value.member

  condition {
    title      = each.value.condition.title
    expression = each.value.condition.expression
  }

  depends_on = [google_project_iam_custom_role.this, google_service_account.this]
}

# Objects stay when a folder is no longer managed.
resource "google_storage_managed_folder" "this" {
  for_each = toset([for b in values(local.folder_bindings) : b.folder])

  bucket        = local.bucket
  name          = each.value
  force_destroy = true
}

resource "google_storage_managed_folder_iam_member" "this" {
  for_each = local.folder_bindings

  bucket         = local.bucket
  managed_folder = google_storage_managed_folder.this[each.value.folder].name
  role           = each.value.role
  member         = each.value.member

  depends_on = [google_project_iam_custom_role.this, google_service_account.this]
}
