# One service account for each group that reads tables and each share, and a binding for each of its grants.

locals {
  table_roles = merge([
    for name, r in local.table_readers : {
      for share in distinct(r.grants[*].share) : "${name}/table/${share}" => {
        group   = name
        share   = share
        members = r.members
        grants  = [for g in r.grants : g if g.share == share]
        id      = "${substr(replace("table-${name}-${share}", "/[._]/", "-"), 0, 21)}-${substr(sha256("${var.cluster_id}/${name}/table/${share}"), 0, 8)}"
      }
    }
  ]...)
  table_emails = { for key, r in local.table_roles : key => "${r.id}@${var.project_id}.iam.gserviceaccount.com" }

  # What isthmus iam policy --cloud gcp --role table prints for all tables of the share. Each grant narrows its condition.
  all_tables = {
    for key, r in local.table_roles : key => jsondecode(templatefile("${path.module}/roles.json.tftpl", {
      project = var.project_id, bucket = var.name, cluster = var.cluster_id, share = r.share, group = r.group, member = ""
    })).table.bucketPolicy.bindings[0]
  }
  table_bindings = merge([
    for key, r in local.table_roles : {
      for g in r.grants : "${key}/${g.topic != null ? g.topic : g.prefix != null ? "${g.prefix}*" : "*"}" => {
        account = key
        expression = join("", [
          trimsuffix(local.all_tables[key].condition.expression, "\")"), g.topic != null ? "${g.topic}/" : g.prefix != null ? g.prefix : "", "\")",
          g.until == null ? "" : " && request.time < timestamp(\"${g.until}\")",
        ])
      }
    }
  ]...)
}

resource "google_service_account" "table" {
  for_each = local.table_roles

  project      = var.project_id
  account_id   = each.value.id
  display_name = substr("isthmus ${var.cluster_id}: tables for ${each.value.group} on ${each.value.share}", 0, 100)
  description  = "isthmus: tables for group ${each.value.group} on share ${each.value.share} of cluster ${var.cluster_id}"

  lifecycle {
    precondition {
      condition     = contains(local.shares, each.value.share)
      error_message = "table_readers names a share that no group has."
    }
    precondition {
      condition     = length(each.value.grants) <= 20
      error_message = "Google allows 20 conditions for one role and member: grant a prefix of topics, or the whole share."
    }
  }
}

resource "google_storage_bucket_iam_member" "table" {
  for_each = local.table_bindings

  bucket = local.bucket
  role   = local.all_tables[each.value.account].role
  member = "serviceAccount:${local.table_emails[each.value.account]}"

  condition {
    title      = local.all_tables[each.value.account].condition.title
    expression = each.value.expression
  }

  depends_on = [google_project_iam_custom_role.this, google_service_account.table]
}

resource "google_service_account_iam_member" "table" {
  for_each = merge([for key, r in local.table_roles : { for i, m in r.members : "${key}/${i + 1}" => { account = key, member = m } }]...)

  service_account_id = google_service_account.table[each.value.account].name
  role               = "roles/iam.workloadIdentityUser"
  member             = each.value.member
}
