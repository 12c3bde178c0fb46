# The role table, from statements for each grant and for each kind of principal. Their order is that of isthmus iam policy and iam trust.

locals {
  scopes = {
    for t in [for given in var.tables : merge({ topic = null, prefix = null, until = null }, given)] : (t.topic != null ? "${t.topic}/" : t.prefix != null ? t.prefix : "") => {
      tag   = t.topic != null ? "topic:${t.topic}" : t.prefix != null ? "prefix:${t.prefix}" : "all"
      until = t.until
    }
  }
  readers = { for a in var.table_principals : length(a) == 12 ? "arn:${var.partition}:iam::${a}:root" : a => a... }
  principals = {
    accounts = [for a in keys(local.readers) : a if endswith(a, ":root")]
    readers  = [for a in keys(local.readers) : a if !endswith(a, ":root")]
    catalog  = sort(distinct(var.catalog_role_arns))
  }

  table_statements = {
    permission = concat(
      [for below, s in local.scopes : {
        text   = local.documents.table[s.until == null ? "" : "until"]
        values = merge(local.values, { below = below, tag = s.tag, digest = substr(sha256(s.tag), 0, 16), before = s.until == null ? "" : s.until })
      }],
      [for kms in ["kms"] : { text = local.documents.table[kms], values = local.values } if local.has.kms && length(var.tables) > 0],
    )
    trust = [for kind in ["accounts", "readers", "catalog"] : {
      text = local.documents.table_trust[var.org_id == null ? kind : "${kind} org"]
      values = merge(local.values, {
        trusted          = jsonencode(local.principals[kind])
        trusted_any_path = jsonencode(sort(distinct(flatten([for a in local.principals[kind] : lookup(local.any_path, a, [a])]))))
        trusted_accounts = jsonencode(sort(distinct([for a in local.principals[kind] : "${join(":", slice(split(":", a), 0, 5))}:root"])))
      })
    } if length(local.principals[kind]) > 0]
  }

  table_texts = {
    for kind, text in local.whole_table_texts :
    kind => text == null ? null : kind == "trust" && length(text) > 2048 ? replace(text, local.path_patterns, "") : text
  }
  whole_table_texts = {
    for kind, statements in local.table_statements : kind => length(statements) == 0 ? null : format("{\"Version\":\"2012-10-17\",\"Statement\":[%s]}", join(",", [
      for s in statements : join("", [
        for i, piece in split("{{", s.text) :
        i == 0 ? piece : "${s.values[split("}}", piece)[0]]}${join("}}", slice(split("}}", piece), 1, length(split("}}", piece))))}"
      ])
    ]))
  }

  table_tags = merge(
    { "isthmus:tables" = "${var.cluster_id}/${var.share}" },
    { for s in values(local.scopes) : "isthmus:table:${substr(sha256(s.tag), 0, 16)}" => s.tag },
  )
}
