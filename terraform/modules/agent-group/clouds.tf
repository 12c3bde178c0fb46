# What agents also need for shares in other clouds: network access, and for Azure a token that identifies them. Google accepts a
# signed request to STS, which needs no permission.

# A security group allows 60 rules, and a cloud has more ranges than that.
resource "aws_security_group" "clouds" {
  #checkov:skip=CKV2_AWS_5:tasks get it through a list that checkov doesn't follow, and other platforms through an output
  count = var.other_cloud_security_groups

  region      = var.region
  name_prefix = "${local.name}-clouds-${count.index + 1}-"
  description = "isthmus: agents of group ${var.name}, to other clouds"
  vpc_id      = var.vpc_id
  tags        = local.tags

  lifecycle {
    create_before_destroy = true

    precondition {
      condition     = length([for i in values(local.cloud_group_of) : i if i == count.index]) <= 60
      error_message = "A security group would get more than 60 of other_cloud_cidrs: raise other_cloud_security_groups."
    }
  }
}

locals {
  # By checksum, so that a range stays in its group when others come and go.
  cloud_group_of     = { for c in toset(var.other_cloud_cidrs) : c => parseint(substr(sha256(c), 0, 8), 16) % max(1, var.other_cloud_security_groups) }
  security_group_ids = concat([aws_security_group.agent.id], aws_security_group.clouds[*].id)
}

resource "aws_vpc_security_group_egress_rule" "clouds" {
  for_each = local.cloud_group_of

  region            = var.region
  security_group_id = local.security_group_ids[var.other_cloud_security_groups == 0 ? 0 : each.value + 1]
  description       = "isthmus: buckets of other clouds"
  cidr_ipv4         = each.key
  ip_protocol       = "tcp"
  from_port         = 443
  to_port           = 443
}

resource "aws_iam_role_policy" "azure" {
  count = var.azure_tokens ? local.own_role : 0

  name = "isthmus-azure"
  role = aws_iam_role.agent[0].name

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid      = "AzureToken"
      Effect   = "Allow"
      Action   = ["sts:GetWebIdentityToken"]
      Resource = ["*"] # this action has no resources
      Condition = {
        # ForAllValues is also true without any values. Null excludes that.
        "ForAllValues:StringEquals" = { "sts:IdentityTokenAudience" = ["api://AzureADTokenExchange"] }
        Null                        = { "sts:IdentityTokenAudience" = ["false"] }
        NumericLessThanEquals       = { "sts:DurationSeconds" = ["300"] }
        StringEquals                = { "sts:SigningAlgorithm" = ["RS256"] }
      }
    }]
  })
}
