# Kafka clusters and schema registries that agents copy from.

locals {
  # Fargate passes secrets only as variables.
  source_variables = { for i, name in keys(var.source_secrets) : name => "SOURCE_${i}" }
  sources          = merge(var.sources, { for name, key in local.source_variables : name => "env:${key}" })
}

resource "aws_iam_role_policy" "source_secrets" {
  count = length(var.source_secrets) > 0 ? 1 : 0

  name = "isthmus-sources"
  role = one(aws_iam_role.start[*].name)
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Sid = "ReadSources", Effect = "Allow", Action = ["secretsmanager:GetSecretValue"], Resource = values(var.source_secrets) }]
  })

  lifecycle {
    precondition {
      condition     = local.fargate
      error_message = "source_secrets is for ecs-fargate. On other platforms, name the files in sources."
    }
  }
}

# The policy of isthmus iam msk-policy.
resource "aws_iam_role_policy" "msk" {
  for_each = var.standby_of == null ? var.msk : {}

  name = "isthmus-msk-${each.key}"
  role = aws_iam_role.agent[0].name
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      { Sid = "Connect", Effect = "Allow", Action = ["kafka-cluster:Connect"], Resource = [each.value.cluster_arn] },
      {
        Sid      = "ReadTopics"
        Effect   = "Allow"
        Action   = ["kafka-cluster:DescribeTopic", "kafka-cluster:DescribeTopicDynamicConfiguration", "kafka-cluster:ReadData"]
        Resource = [for topic in each.value.topics : "${replace(each.value.cluster_arn, ":cluster/", ":topic/")}/${topic}"]
      },
      { Sid = "ReadPositions", Effect = "Allow", Action = ["kafka-cluster:DescribeGroup"], Resource = ["${replace(each.value.cluster_arn, ":cluster/", ":group/")}/*"] },
    ]
  })
}
