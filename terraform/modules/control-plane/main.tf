# One or three control nodes, each with its log on its own volume, or up to three without volumes. Their load balancer passes TLS through:
# certificates of agents reach the process. The same load balancer is published by PrivateLink.

data "aws_caller_identity" "this" {}

data "aws_partition" "this" {}

data "aws_region" "this" {}

data "aws_ec2_managed_prefix_list" "s3" {
  name = "com.amazonaws.${data.aws_region.this.region}.s3"
}

locals {
  name = "isthmus-${var.cluster_id}"
  tags = merge(var.tags, { "isthmus:cluster" = var.cluster_id, Name = "isthmus-${var.cluster_id}-control" })
  port = 7400

  data_dir = "/var/lib/isthmus"

  # By the ids of the nodes.
  nodes = merge(
    { "1" = { subnet_id = var.subnet_id, availability_zone = var.availability_zone } },
    { for i, n in var.more_nodes : tostring(i + 2) => n },
  )
  several = length(local.nodes) > 1
  # Diskless nodes have no volumes, and find each other in the bucket.
  disks  = { for id, n in local.nodes : id => n if !var.diskless }
  peers  = local.several && !var.diskless
  names  = { for id, n in local.nodes : id => "control-${id}.${local.name}.internal" }
  health = 7481

  # The file that isthmus control --config reads. Several nodes join by themselves, because all can use the key.
  configs = {
    for id, n in local.nodes : id => merge(local.config, {
      for key, value in { id = id, peers = [for other, name in local.names : "${other}=${name}:${local.port}"] } : key => value if local.peers || var.diskless && key == "id"
    })
  }
  # A changed file replaces the machine, so options that are not set are left out.
  config = merge(
    {
      cluster     = var.cluster_id
      bucket      = var.bucket_url
      listen      = "0.0.0.0:${local.port}"
      health      = "0.0.0.0:${local.health}"
      advertise   = concat(var.advertise, [aws_lb.this.dns_name])
      sts-regions = var.sts_regions
      oidc-issuer = var.trusted_issuers
    },
    var.diskless ? {} : { data-dir = local.data_dir, journal = var.journal },
    var.diskless ? { diskless = true } : {},
    var.secrets_key_arn == null ? {} : { secrets-key = var.secrets_key_arn },
    length(var.token_audiences) == 0 ? {} : { oidc-audience = var.token_audiences },
    var.bound_tokens ? { oidc-bound = true } : {},
    length(var.issuer_keys) == 0 ? {} : { oidc-jwks = [for issuer, url in var.issuer_keys : "${issuer}=${url}"] },
    var.sts_endpoint == null ? {} : { sts-endpoint = var.sts_endpoint },
    var.issue_bucket_tokens ? { issue-bucket-tokens = true } : {},
    local.console_config,
  )

  google_files = [
    for f in [
      { path = "/etc/isthmus/google.json", permissions = "0644", content = var.google_credentials },
      { path = "/etc/systemd/system/isthmus-control.service.d/google.conf", content = "[Service]\nEnvironment=GOOGLE_APPLICATION_CREDENTIALS=/etc/isthmus/google.json\n" },
    ] : f if var.google_credentials != null
  ]

  # Only systemd reads the URL. It stays out of control.yaml, which is an output.
  webhook_files = nonsensitive(var.notice_webhook == null) ? [] : [
    { path = "/etc/isthmus/notice-webhook.env", permissions = "0600", content = "ISTHMUS_NOTICE_WEBHOOK='${var.notice_webhook}'\n" },
    { path = "/etc/systemd/system/isthmus-control.service.d/notice-webhook.conf", permissions = "0644", content = "[Service]\nEnvironmentFile=/etc/isthmus/notice-webhook.env\n" },
  ]
}

resource "aws_iam_role" "this" {
  name        = "${local.name}-node"
  description = "isthmus: the control plane of cluster ${var.cluster_id}"
  tags        = local.tags

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "Platform"
      Effect    = "Allow"
      Principal = { Service = "ec2.amazonaws.com" }
      Action    = "sts:AssumeRole"
    }]
  })
}

resource "aws_iam_role_policy" "this" {
  name = "isthmus"
  role = aws_iam_role.this.name

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid      = "AssumeBucketRole"
      Effect   = "Allow"
      Action   = "sts:AssumeRole"
      Resource = var.control_role_arn
    }]
  })
}

resource "aws_iam_instance_profile" "this" {
  name = aws_iam_role.this.name
  role = aws_iam_role.this.name
  tags = local.tags
}

resource "aws_ebs_volume" "data" {
  for_each = local.disks

  availability_zone = each.value.availability_zone
  size              = var.data_volume_gb
  type              = "gp3"
  encrypted         = true
  tags              = local.tags

  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_volume_attachment" "data" {
  for_each = local.disks

  device_name                    = "/dev/sdf"
  volume_id                      = aws_ebs_volume.data[each.key].id
  instance_id                    = aws_instance.this[each.key].id
  stop_instance_before_detaching = true
}

resource "aws_instance" "this" {
  for_each = local.nodes

  ami                    = var.ami_id
  instance_type          = var.instance_type
  subnet_id              = each.value.subnet_id
  vpc_security_group_ids = [aws_security_group.this.id]
  iam_instance_profile   = aws_iam_instance_profile.this.name
  monitoring             = true
  ebs_optimized          = true
  tags                   = local.tags

  # The SDK reads the bucket's role and the source credentials from its own file. Without the volume the service does
  # not start: it would start a new log on the machine's own disk.
  user_data_replace_on_change = true
  user_data = join("\n", ["#cloud-config", yamlencode({
    write_files = concat([for f in [
      { path = "/usr/local/sbin/isthmus-data-volume", permissions = "0755", content = file("${path.module}/data-volume.sh") },
      { path = "/etc/systemd/system/isthmus-control.service.d/data.conf", content = "[Unit]\nRequiresMountsFor=${local.data_dir}\n" },
      ] : f if !var.diskless], [
      { path = "/etc/isthmus/control.yaml", content = yamlencode(local.configs[each.key]) },
      { path = "/etc/isthmus/aws", content = join("\n", [
        "[default]", "region = ${data.aws_region.this.region}", "role_arn = ${var.control_role_arn}",
        "external_id = ${var.cluster_id}/control", "role_session_name = control-${each.key}", "credential_source = Ec2InstanceMetadata", "",
      ]) },
    ], local.google_files, local.webhook_files, local.console_files)
    runcmd = [join(" && ", concat(
      [for id, n in local.disks : "/usr/local/sbin/isthmus-data-volume ${aws_ebs_volume.data[id].id} ${local.data_dir}" if id == each.key],
      ["systemctl daemon-reload", "systemctl enable --now isthmus-control"],
    ))]
  })])

  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  root_block_device {
    encrypted = true
  }

  lifecycle {
    precondition {
      condition     = !var.diskless || var.secrets_key_arn != null
      error_message = "diskless needs secrets_key_arn, which encrypts the cluster's authority in the bucket."
    }
    precondition {
      condition     = var.diskless || length(var.more_nodes) != 1
      error_message = "more_nodes are none or two, unless the nodes are diskless: two nodes with volumes are no safer than one."
    }
    precondition {
      condition     = !local.several || var.secrets_key_arn != null
      error_message = "more_nodes needs secrets_key_arn, with which the nodes join and encrypt the cluster's authority."
    }
    precondition {
      condition     = length(var.token_audiences) > 0 || !anytrue([for i in var.trusted_issuers : can(regex("^https://(sts\\.windows\\.net|login\\.microsoftonline\\.com)/", i))])
      error_message = "Tenants of Azure in trusted_issuers need token_audiences."
    }
  }
}

# Names by which the nodes reach each other. They stay when a machine is replaced.
resource "aws_route53_zone" "nodes" {
  count = local.peers ? 1 : 0

  name    = "${local.name}.internal"
  comment = "isthmus: the control nodes of cluster ${var.cluster_id}"
  tags    = local.tags

  vpc {
    vpc_id = var.vpc_id
  }
}

resource "aws_route53_record" "node" {
  for_each = local.peers ? local.nodes : {}

  zone_id = aws_route53_zone.nodes[0].zone_id
  name    = local.names[each.key]
  type    = "A"
  ttl     = 10
  records = [aws_instance.this[each.key].private_ip]
}

moved {
  from = aws_ebs_volume.data
  to   = aws_ebs_volume.data["1"]
}

moved {
  from = aws_volume_attachment.data
  to   = aws_volume_attachment.data["1"]
}

moved {
  from = aws_instance.this
  to   = aws_instance.this["1"]
}

moved {
  from = aws_lb_target_group_attachment.this
  to   = aws_lb_target_group_attachment.this["1"]
}
