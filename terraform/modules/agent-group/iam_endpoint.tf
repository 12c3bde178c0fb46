# Workers end a deleted grant's access to tables by removing a tag at IAM, which has no addresses that a security group could name.
# The endpoint has no private DNS name. With one, all of the VPC's calls to IAM would come here and be refused, and it would collide with
# an endpoint that the VPC has already.

locals {
  iam_endpoint = coalesce(var.iam_endpoint.create, local.fargate && contains(var.roles, "jobs") && length(var.shares) > 0)
  iam_region   = lookup({ aws = "us-east-1", aws-cn = "cn-north-1", aws-us-gov = "us-gov-west-1" }, data.aws_partition.this.partition, local.region)
  iam_url      = one([for e in aws_vpc_endpoint.iam : "https://${e.dns_entry[0].dns_name}"]) # the first name is the regional one

  # One zone is enough for a few calls an hour, and each costs money.
  iam_subnet_ids = length(var.iam_endpoint.subnet_ids) > 0 ? var.iam_endpoint.subnet_ids : [for i, s in local.iam_candidates : s if i == 0]
  iam_candidates = [for s in var.subnet_ids : s if local.iam_region == local.region || !contains(flatten(data.aws_subnets.regional[*].ids), s)]
}

# AWS has no endpoints for other regions in these zones.
data "aws_subnets" "regional" {
  count = local.iam_endpoint ? 1 : 0

  region = var.region

  filter {
    name   = "vpc-id"
    values = [var.vpc_id]
  }
  filter {
    name   = "availability-zone-id"
    values = ["use1-az3", "usw1-az2", "apne1-az3", "apne2-az2", "apne2-az4"]
  }
}

resource "aws_security_group" "iam" {
  count = local.iam_endpoint ? 1 : 0

  region      = var.region
  name_prefix = "${local.name}-iam-"
  description = "isthmus: the endpoint of IAM"
  vpc_id      = var.vpc_id
  tags        = local.tags

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_vpc_security_group_ingress_rule" "iam" {
  count = local.iam_endpoint ? 1 : 0

  region                       = var.region
  security_group_id            = aws_security_group.iam[0].id
  description                  = "isthmus: agents of group ${var.name}"
  referenced_security_group_id = aws_security_group.agent.id
  ip_protocol                  = "tcp"
  from_port                    = 443
  to_port                      = 443
}

resource "aws_vpc_security_group_egress_rule" "iam" {
  count = local.iam_endpoint ? 1 : 0

  region                       = var.region
  security_group_id            = aws_security_group.agent.id
  description                  = "isthmus: IAM, to end access to tables"
  referenced_security_group_id = aws_security_group.iam[0].id
  ip_protocol                  = "tcp"
  from_port                    = 443
  to_port                      = 443
}

resource "aws_vpc_endpoint" "iam" {
  count = local.iam_endpoint ? 1 : 0

  region              = var.region
  vpc_id              = var.vpc_id
  service_name        = "com.amazonaws.iam"
  service_region      = local.iam_region == local.region ? null : local.iam_region
  vpc_endpoint_type   = "Interface"
  subnet_ids          = local.iam_subnet_ids
  security_group_ids  = aws_security_group.iam[*].id
  private_dns_enabled = false
  tags                = merge(local.tags, { Name = "${local.name}-iam" })

  # This only limits. The policy of each role for jobs says which tags of which roles it may remove.
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "EndTableAccess"
      Effect    = "Allow"
      Principal = "*"
      Action    = ["iam:ListRoleTags", "iam:UntagRole"]
      Resource  = [for account in distinct(concat(values(var.shares)[*].account_id, var.later_shares_of)) : "arn:${data.aws_partition.this.partition}:iam::${account}:role/*"]
      Condition = { ArnEquals = { "aws:PrincipalArn" = concat(
        flatten([for s in var.shares : [for role, arn in s.role_arns : arn if role == "jobs"]]),
        lookup(local.later, "jobs", []),
        var.credentials == "ambient" ? [local.role_arn] : [],
      ) } }
    }]
  })

  lifecycle {
    precondition {
      condition     = contains(var.roles, "jobs") && length(var.shares) > 0
      error_message = "iam_endpoint is only for agents with the role jobs and shares at S3."
    }
    precondition {
      condition     = length(local.iam_subnet_ids) > 0
      error_message = "iam_endpoint needs a subnet in a zone that has endpoints for other regions: set its subnet_ids, or create = false."
    }
  }
}
