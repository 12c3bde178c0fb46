# Every IAM policy that isthmus needs, without a provider. roles.json is written by the program that prints the same
# documents on the command line (isthmus iam), once for each set of options; here values replace its placeholders.
# Lists are sorted, as the program sorts them.

locals {
  documents = jsondecode(file("${path.module}/roles.json"))

  has = {
    kms     = var.kms_key_arn != null
    keys    = var.kms_key_arn != null || length(var.share_key_arns) > 0
    network = length(var.network_accounts) > 0
    breaks  = length(local.break_glass) > 0
    roles   = length(var.data_role_arns) > 0
  }
  buckets  = sort(distinct(length(var.endpoint_buckets) > 0 ? var.endpoint_buckets : [var.bucket_name]))
  accounts = sort(distinct([for a in var.trusted_role_arns : "${join(":", slice(split(":", a), 0, 5))}:root"]))

  # aws:PrincipalArn has the path of a role, so one that is named without a path may have any.
  any_path = {
    for a in distinct(concat(var.trusted_role_arns, var.table_principals, var.catalog_role_arns)) :
    a => length(split("/", a)) == 2 ? [a, replace(a, "/[/]/", "/*/")] : [a]
  }
  break_glass = concat(var.break_glass_role_arns, var.recovery_role_arns)
  # Buckets and keys list many roles. Those that are named after the cluster get no second pattern: shares have their whole ARNs.
  listed = {
    for a in distinct(concat(var.data_role_arns, local.break_glass, var.pin_writer_arns, var.encrypt_role_arns, var.decrypt_role_arns)) :
    a => length(split("/", a)) == 2 && !strcontains(a, ":role/isthmus-${var.cluster_id}-") ? [a, replace(a, "/[/]/", "/*/")] : [a]
  }
  # A trust policy that has no room for those patterns lists its identities as they were written.
  path_patterns = "/\"arn:[^\"]*/[*]/[^\"]*\",/"

  values = {
    partition            = var.partition
    bucket               = var.bucket_name
    root                 = var.prefix == "" ? var.cluster_id : "${var.prefix}/${var.cluster_id}"
    cluster              = var.cluster_id
    share                = var.share
    key_share            = coalesce(var.key_share, "*")
    group                = var.group
    region               = var.region
    account              = var.account_id
    kms_key              = var.kms_key_arn == null ? "" : var.kms_key_arn
    kms_keys             = jsonencode(sort(distinct(compact(concat([var.kms_key_arn], var.share_key_arns)))))
    s3_service           = "s3.${var.region}.${local.documents.domain[var.partition]}"
    external_id          = var.external_id == null ? "${var.cluster_id}/${var.group}" : var.external_id
    org                  = var.org_id == null ? "" : var.org_id
    before               = var.revoke_sessions_before == null ? "" : var.revoke_sessions_before
    trusted              = jsonencode(sort(distinct(var.trusted_role_arns)))
    trusted_any_path     = jsonencode(sort(distinct(flatten([for a in var.trusted_role_arns : local.any_path[a]]))))
    trusted_accounts     = jsonencode(local.accounts)
    source_vpces         = jsonencode(sort(distinct(var.source_vpce_ids)))
    network_accounts     = jsonencode(sort(distinct(var.network_accounts)))
    assumed              = jsonencode(sort(distinct(var.assume_role_arns)))
    encrypt              = jsonencode(sort(distinct(flatten([for a in var.encrypt_role_arns : local.listed[a]]))))
    decrypt              = jsonencode(sort(distinct(flatten([for a in var.decrypt_role_arns : local.listed[a]]))))
    break_glass          = jsonencode(sort(distinct(flatten([for a in local.break_glass : local.listed[a]]))))
    recovery             = jsonencode(sort(distinct(flatten([for a in var.recovery_role_arns : local.listed[a]]))))
    role_path            = var.role_path
    pin_writers          = jsonencode(sort(distinct(flatten([for a in var.pin_writer_arns : local.listed[a]]))))
    data_and_break_glass = jsonencode(sort(distinct(flatten([for a in concat(var.data_role_arns, local.break_glass) : local.listed[a]]))))
    endpoint_buckets     = jsonencode([for b in local.buckets : "arn:${var.partition}:s3:::${b}"])
    endpoint_objects     = jsonencode([for b in local.buckets : "arn:${var.partition}:s3:::${b}/*"])
  }

  options = {
    permission = compact([var.role, local.has.kms ? "kms" : "", var.multipart ? "multipart" : ""])
    session    = compact([var.role, local.has.kms ? "kms" : "", var.multipart ? "multipart" : ""])
    trust = compact([
      var.trust_mode, var.org_id != null ? "org" : "", length(var.source_vpce_ids) > 0 ? "vpce" : "", var.allow_session_tags ? "tags" : "",
    ])
    bucket = compact([
      local.has.keys ? "kms" : "", local.has.network ? "network" : "", local.has.breaks ? "break" : "", local.has.roles && local.has.breaks ? "roles" : "",
      local.has.roles && local.has.breaks && var.listed_roles_only ? "listed" : "", length(var.recovery_role_arns) > 0 ? "recovery" : "",
    ])
    key = compact([
      length(var.encrypt_role_arns) > 0 ? "encrypt" : "", length(var.decrypt_role_arns) > 0 ? "decrypt" : "", var.listed_roles_only ? "listed" : "",
      var.key_deletable ? "deletable" : "",
    ])
    source   = compact([var.login_tokens ? "login" : ""])
    endpoint = compact([var.endpoint_ecr ? "ecr" : ""])
    pin      = []
    recovery = []
    revoke   = compact([var.revoke_sessions_before != null ? "before" : ""])
  }

  # Statements for agents elsewhere, which the trust policy gets in addition: one for Google, and one for each tenant of Azure.
  tenants = {
    for id in sort(distinct([for a in var.azure_identities : lower(a)])) : split("/", id)[0] => split("/", id)[1]...
  }
  elsewhere = length(var.source_vpce_ids) > 0 ? "vpce" : ""
  statements = concat(
    [for ids in [sort(distinct(var.google_ids))] : {
      text   = local.documents.google[local.elsewhere]
      values = merge(local.values, { google_ids = jsonencode(ids), audience = var.google_audience })
    } if length(ids) > 0],
    [for tenant, objects in local.tenants : {
      text = local.documents.azure[local.elsewhere]
      values = merge(local.values, {
        azure_tenant = tenant, azure_tenant_digits = replace(tenant, "-", ""), azure_objects = jsonencode(objects)
        audience     = var.azure_audience == null ? "" : var.azure_audience
      })
    }],
  )

  # A policy is null if the identities that it is about are not set.
  asked = {
    permission = true
    session    = var.role != "standby" # nobody assumes that role
    trust      = length(var.trusted_role_arns) > 0
    bucket     = true
    key        = length(var.encrypt_role_arns) + length(var.decrypt_role_arns) + length(var.recovery_role_arns) > 0
    source     = length(var.assume_role_arns) > 0
    endpoint   = true
    pin        = length(var.pin_writer_arns) > 0
    recovery   = length(var.recovery_role_arns) > 0
    revoke     = true
  }

  # The text is split at its placeholders. In each piece, the text before }} names a value.
  texts = {
    for kind, options in local.options : kind => local.asked[kind] ? join("", [
      for i, piece in split("{{", local.documents[kind][join(" ", options)]) :
      i == 0 ? piece : "${local.values[split("}}", piece)[0]]}${join("}}", slice(split("}}", piece), 1, length(split("}}", piece))))}"
    ]) : null
  }
  federated = [
    for s in local.statements : join("", [
      for i, piece in split("{{", s.text) :
      i == 0 ? piece : "${s.values[split("}}", piece)[0]]}${join("}}", slice(split("}}", piece), 1, length(split("}}", piece))))}"
    ])
  ]

  bucket = local.texts.pin == null ? local.texts.bucket : "${trimsuffix(local.texts.bucket, "]}")},${local.texts.pin}]}"
  key    = local.texts.recovery == null ? local.texts.key : "${trimsuffix(local.texts.key, "]}")},${local.texts.recovery}]}"

  # The statements follow those for roles of AWS, if there are any.
  trust = local.whole_trust == null ? null : length(local.whole_trust) > 2048 ? replace(local.whole_trust, local.path_patterns, "") : local.whole_trust
  whole_trust = length(var.google_ids) + length(var.azure_identities) == 0 ? local.texts.trust : join("", [
    local.texts.trust == null ? "{\"Version\":\"2012-10-17\",\"Statement\":[" : "${trimsuffix(local.texts.trust, "]}")},",
    join(",", local.federated), "]}",
  ])
}
