# Control nodes on Fargate or EC2: their options and their role. Their load balancer passes TLS through, so that certificates of agents
# reach the process. The same load balancer is published by PrivateLink.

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

  role_name = var.standby ? "${local.name}-standby-node" : "${local.name}-node" # IAM has no regions

  own_account = { StringEquals = { "aws:SourceAccount" = data.aws_caller_identity.this.account_id } }

  data_dir = "/var/lib/isthmus"

  fargate  = var.platform == "ecs-fargate"
  diskless = var.diskless || local.fargate

  # A machine makes all its calls with the bucket's role.
  node_role_arn = local.fargate ? aws_iam_role.this.arn : var.control_role_arn

  # The machines, by the ids of their nodes.
  nodes = local.fargate ? {} : merge(
    { "1" = { subnet_id = var.subnet_id, availability_zone = var.availability_zone } },
    { for i, n in var.more_nodes : tostring(i + 2) => n },
  )
  several = length(local.nodes) > 1 || local.fargate # old and new tasks overlap
  # Diskless nodes have no volumes, and find each other in the bucket.
  disks  = { for id, n in local.nodes : id => n if !var.diskless }
  peers  = local.several && !local.diskless
  names  = { for id, n in local.nodes : id => "control-${id}.${local.name}.internal" }
  health = 7481

  issuers_complete = length(var.token_audiences) > 0 || !anytrue([for i in var.trusted_issuers : can(regex("^https://(sts\\.windows\\.net|login\\.microsoftonline\\.com)/", i))])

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
    local.diskless ? {} : { data-dir = local.data_dir, journal = var.journal },
    local.diskless ? { diskless = true } : {},
    local.has_secrets_key ? { secrets-key = local.secrets_key_arn } : {},
    length(var.token_audiences) == 0 ? {} : { oidc-audience = var.token_audiences },
    var.bound_tokens ? { oidc-bound = true } : {},
    length(var.issuer_keys) == 0 ? {} : { oidc-jwks = [for issuer, url in var.issuer_keys : "${issuer}=${url}"] },
    var.sts_endpoint == null ? {} : { sts-endpoint = var.sts_endpoint },
    var.issue_bucket_tokens ? { issue-bucket-tokens = true } : {},
    var.standby ? { standby = true } : {},
    var.publish_pin ? { publish-pin = true } : {},
    var.metrics == null ? {} : { metrics = "0.0.0.0:${var.metrics.port}" },
    local.console_config,
    var.options,
  )
}

resource "aws_iam_role" "this" {
  name                 = local.role_name
  description          = "isthmus: the control plane of cluster ${var.cluster_id}"
  path                 = var.role_path
  permissions_boundary = var.permissions_boundary
  tags                 = local.tags

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [merge(
      {
        Sid       = "Platform"
        Effect    = "Allow"
        Principal = { Service = local.fargate ? "ecs-tasks.amazonaws.com" : "ec2.amazonaws.com" }
        Action    = "sts:AssumeRole"
      },
      local.fargate ? { Condition = local.own_account } : {},
    )]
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
