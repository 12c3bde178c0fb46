# A group of agents in its own account and VPC: the role that they run as, what they may reach, and their configuration.
# The role may assume the roles of buckets at S3, and read the topics of msk. Shares at Google Cloud and Azure are not named here: clouds.tf has what
# agents need for them.

data "aws_caller_identity" "this" {}

data "aws_partition" "this" {}

data "aws_region" "this" {}

locals {
  region   = coalesce(var.region, data.aws_region.this.region)
  name     = coalesce(var.role_name, "isthmus-agent-${var.name}")
  fargate  = var.platform == "ecs-fargate"
  tags     = merge(var.tags, { "isthmus:cluster" = var.cluster_id, "isthmus:group" = var.name })
  services = { ecs-fargate = "ecs-tasks.amazonaws.com", ec2 = "ec2.amazonaws.com", eks-pod-identity = "pods.eks.amazonaws.com", none = "ec2.amazonaws.com" }
  access   = toset(flatten([for r in var.roles : r == "mirror" ? ["produce", "fetch"] : [r]]))
  assumed  = flatten([for s in var.shares : [for role, arn in s.role_arns : arn if contains(local.access, role)]])
  buckets  = [for s in var.shares : s.bucket]

  own_role    = var.standby_of == null ? 1 : 0
  role_arn    = var.standby_of == null ? aws_iam_role.agent[0].arn : var.standby_of.source_role_arn
  health_path = var.waiting ? "/healthz" : "/startupz"

  # Roles that commands create for later shares. Their trust policies decide who may assume them.
  later = {
    for access in local.access : access => [
      for account in var.later_shares_of : "arn:${data.aws_partition.this.partition}:iam::${account}:role${var.later_shares_path}isthmus-${var.cluster_id}-*-${var.name}-${access}"
    ]
  }
  assumes = length(var.shares) + length(var.later_shares_of) > 0

  # Module policy requires a bucket and a role. Without shares, these are placeholders, and their statements are left out below.
  bucket  = concat(local.buckets, ["none"])[0]
  account = concat([for s in var.shares : s.account_id], [data.aws_caller_identity.this.account_id])[0]
  nobody  = "arn:${data.aws_partition.this.partition}:iam::${data.aws_caller_identity.this.account_id}:role/none"

  source_policy = local.assumes ? module.policy.source_json : jsonencode({
    Version = "2012-10-17"
    Statement = coalescelist(
      [for s in jsondecode(module.policy.source_json).Statement : s if s.Sid != "AssumeBucketRoles"],
      # A policy needs a statement. AWS allows this action to everybody.
      [{ Sid = "Login", Effect = "Allow", Action = ["sts:GetCallerIdentity"], Resource = ["*"] }],
    )
  })
  endpoint_policy = length(var.shares) > 0 ? module.policy.endpoint_policy_json : jsonencode({
    Version   = "2012-10-17"
    Statement = [for s in jsondecode(module.policy.endpoint_policy_json).Statement : s if s.Sid == "ContainerImages"]
  })
}

module "policy" {
  source = "../policy"

  partition        = data.aws_partition.this.partition
  bucket_name      = local.bucket
  cluster_id       = var.cluster_id
  group            = var.name
  region           = local.region
  account_id       = local.account
  assume_role_arns = local.assumes ? concat(local.assumed, flatten(values(local.later))) : [local.nobody]
  login_tokens     = var.control_plane.auth_method == "aws-oidc"
  endpoint_buckets = local.buckets
  endpoint_ecr     = local.fargate
}

# The name is agreed on in advance: the bucket's account names it in its trust policies before the role exists.
resource "aws_iam_role" "agent" {
  count = local.own_role

  name                 = local.name
  description          = "isthmus: agents of group ${var.name} of cluster ${var.cluster_id}"
  path                 = var.role_path
  permissions_boundary = var.permissions_boundary
  tags                 = local.tags

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [merge(
      {
        Sid       = "Platform"
        Effect    = "Allow"
        Principal = { Service = local.services[var.platform] }
        Action    = var.platform == "eks-pod-identity" ? ["sts:AssumeRole", "sts:TagSession"] : ["sts:AssumeRole"]
      },
      # AWS refuses a policy with "Condition": null, so the key is there only with a value.
      { for key, value in { Condition = {
        StringEquals = { "aws:SourceAccount" = data.aws_caller_identity.this.account_id }
        ArnLike = { "aws:SourceArn" = [
          for region in compact([local.region, var.standby_region]) : "arn:${data.aws_partition.this.partition}:ecs:${region}:${data.aws_caller_identity.this.account_id}:*"
        ] }
      } } : key => value if local.fargate },
    )]
  })
}

resource "aws_iam_role_policy" "agent" {
  count = local.own_role

  name   = "isthmus"
  role   = aws_iam_role.agent[0].name
  policy = local.source_policy

  lifecycle {
    precondition {
      condition     = length(var.shares) == 0 || length(local.assumed) > 0
      error_message = "No share has an IAM role for the agents' roles."
    }
    precondition {
      condition     = local.fargate || var.autoscaling == null
      error_message = "autoscaling needs the platform ecs-fargate. On Kubernetes, use that of the chart."
    }
    precondition {
      condition     = local.assumes || length(var.other_cloud_cidrs) > 0
      error_message = "Agents would reach no bucket: name shares or later_shares_of for S3, or other_cloud_cidrs for shares at Google Cloud or Azure."
    }
  }
}

resource "aws_iam_instance_profile" "agent" {
  count = var.platform == "ec2" ? 1 : 0

  name = local.name
  path = var.role_path
  role = aws_iam_role.agent[0].name
  tags = local.tags
}

# Session tags would require sts:TagSession on the bucket's roles.
resource "aws_eks_pod_identity_association" "agent" {
  count = var.platform == "eks-pod-identity" ? 1 : 0

  region               = var.region
  cluster_name         = var.eks.cluster
  namespace            = var.eks.namespace
  service_account      = var.eks.service_account
  role_arn             = local.role_arn
  disable_session_tags = true
  tags                 = local.tags

  lifecycle {
    precondition {
      condition     = var.eks != null
      error_message = "eks-pod-identity needs eks."
    }
  }
}
