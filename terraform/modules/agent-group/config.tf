# The file that isthmus agent --config reads. Buckets and roles are not in it: the control plane sends them at login.

locals {
  kafka_listeners = {
    for name, l in var.kafka_listeners : name => {
      port     = tonumber(l.port)
      logins   = tolist(try(coalesce(l.logins), []))
      tls_cert = tostring(try(l.tls_cert, null))
      tls_key  = tostring(try(l.tls_key, null))
    }
  }
  listeners = merge(local.kafka_listeners, { default = merge(var.kafka, { logins = var.kafka_logins }) })

  # Workers and mirror agents have no clients, so their port stays closed unless it has logins.
  serves_clients = length(setintersection(var.roles, ["produce", "fetch"])) + length(var.kafka_logins) > 0

  plain_text        = [for name, l in local.listeners : l if l.tls_cert == null && !(name == "default" && local.tls_secrets)]
  plain_text_logins = flatten(local.plain_text[*].logins)

  config = merge(
    {
      group       = var.name
      roles       = sort(tolist(var.roles))
      control     = [var.control_plane.endpoint]
      login       = var.control_plane.auth_method
      credentials = var.credentials
      kafka       = "${local.serves_clients ? "0.0.0.0" : "127.0.0.1"}:${var.kafka.port}"
      gossip      = "0.0.0.0:${var.gossip_port}"
      memory      = "${floor(var.memory * 3 / 4)}MiB"
      insecure    = length(local.plain_text) > 0
    },
    contains(var.roles, "fetch") ? { peer = "0.0.0.0:${var.gossip_port + 1}" } : {},
    var.control_plane.ca_file == null ? {} : { control-ca = var.control_plane.ca_file },
    var.control_plane.pin == null ? {} : { control-pin = var.control_plane.pin },
    var.sts_endpoint == null ? {} : { sts-endpoint = var.sts_endpoint },
    var.kafka.tls_cert == null ? {} : { tls-cert = var.kafka.tls_cert, tls-key = var.kafka.tls_key },
    length(var.kafka_logins) == 0 ? {} : { kafka-logins = var.kafka_logins },
    length(local.sources) == 0 ? {} : { source = [for name, file in local.sources : "${name}=${file}"] },
    var.allow_plaintext_secrets ? { allow-plaintext-secrets = true } : {},
    length(local.kafka_listeners) == 0 ? {} : {
      listener = [for name, l in local.kafka_listeners : join(",", compact([
        "name=${name},address=0.0.0.0:${l.port}",
        length(l.logins) == 0 ? "" : "logins=${join(",", l.logins)}",
        l.tls_cert == null ? "" : "tls-cert=${l.tls_cert},tls-key=${l.tls_key}",
      ]))]
    },
    var.metrics == null ? {} : { metrics = "0.0.0.0:${var.metrics.port}" },
    var.options,
  )
}
