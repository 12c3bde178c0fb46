# The key that encrypts the cluster's authority in the bucket. No diskless node starts without it.

locals {
  create_secrets_key = var.create_secrets_key == null ? (local.fargate ? var.secrets_key_arn == null : false) : var.create_secrets_key
  has_secrets_key    = local.create_secrets_key ? true : var.secrets_key_arn != null
  secrets_key_arn    = local.create_secrets_key ? aws_kms_key.secrets[0].arn : var.secrets_key_arn
  use_key            = ["kms:Decrypt", "kms:GenerateDataKey"]
  key_account        = { AWS = "arn:${data.aws_partition.this.partition}:iam::${data.aws_caller_identity.this.account_id}:root" }

  # aws:PrincipalArn has the path of a role, so one that is named without a path may have any.
  recovery_roles = flatten([[for a in var.recovery_role_arns : length(split("/", a)) == 2 ? [a, replace(a, "/[/]/", "/*/")] : [a]], local.copying_arns])

  # Whoever uses the key can make an operator's certificate, so its administrators can't without changing this policy.
  # In a key's policy, the resource * is that key.
  secrets_key_policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat(
      [
        {
          Sid       = "Administer"
          Effect    = "Allow"
          Principal = local.key_account
          Action = [
            "kms:CancelKeyDeletion", "kms:CreateAlias", "kms:DeleteAlias", "kms:Describe*", "kms:Disable*", "kms:Enable*", "kms:Get*", "kms:List*",
            "kms:PutKeyPolicy", "kms:ScheduleKeyDeletion", "kms:TagResource", "kms:UntagResource", "kms:Update*",
          ]
          Resource = ["*"]
        },
        {
          Sid       = "ControlNodes"
          Effect    = "Allow"
          Principal = { AWS = local.node_role_arn }
          Action    = local.use_key
          Resource  = ["*"]
        },
      ],
      # Unlike key_protection, this also holds if the module is deleted.
      [for deletable in [var.delete_records && !var.deletion_protection] : {
        Sid       = "DenyDeletion"
        Effect    = "Deny"
        Principal = { AWS = "*" }
        Action    = ["kms:ScheduleKeyDeletion"]
        Resource  = ["*"]
      } if !deletable],
      [for roles in [local.recovery_roles] : {
        Sid       = "Recover"
        Effect    = "Allow"
        Principal = local.key_account
        Action    = local.use_key
        Resource  = ["*"]
        Condition = { ArnEquals = { "aws:PrincipalArn" = roles } }
      } if length(roles) > 0],
      [for region in compact([var.secrets_key_replica_region]) : {
        Sid       = "Replicate"
        Effect    = "Allow"
        Principal = local.key_account
        Action    = ["kms:ReplicateKey"]
        Resource  = ["*"]
        Condition = { StringEquals = { "kms:ReplicaRegion" = region } }
      }],
      # Only a service-linked role of KMS can call this, to copy the key material of a rotation.
      [for region in compact([var.secrets_key_replica_region]) : {
        Sid       = "Synchronize"
        Effect    = "Allow"
        Principal = local.key_account
        Action    = ["kms:SynchronizeMultiRegionKey"]
        Resource  = ["*"]
      }],
    )
  })
}

resource "aws_kms_key" "secrets" {
  count = local.create_secrets_key ? 1 : 0

  description             = "isthmus: the authority of cluster ${var.cluster_id}"
  enable_key_rotation     = true
  deletion_window_in_days = 30
  tags                    = local.tags
  multi_region            = var.multi_region_secrets_key
  policy                  = local.secrets_key_policy

  lifecycle {
    ignore_changes = [multi_region] # a change would replace the key

    precondition {
      condition     = var.secrets_key_arn == null
      error_message = "create_secrets_key or secrets_key_arn, not both."
    }
  }
}

resource "aws_kms_replica_key" "secrets" {
  count = var.secrets_key_replica_region == null ? 0 : 1

  region                  = var.secrets_key_replica_region
  primary_key_arn         = local.secrets_key_arn
  description             = "isthmus: the authority of cluster ${var.cluster_id}"
  deletion_window_in_days = 30
  policy                  = local.secrets_key_policy
  tags                    = local.tags

  lifecycle {
    precondition {
      condition     = anytrue(aws_kms_key.secrets[*].multi_region)
      error_message = "Only a secrets key that this module has created as a multi-Region key can have a replica. Without one, a restore in another region needs --new-authority."
    }
    precondition {
      condition     = var.secrets_key_replica_region != data.aws_region.this.region
      error_message = "The replica of the secrets key must be in another region than the cluster."
    }
  }
}

resource "aws_iam_role_policy" "secrets" {
  count = local.fargate ? 1 : 0

  name = "isthmus-secrets"
  role = aws_iam_role.this.name

  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Sid = "UseSecretsKey", Effect = "Allow", Action = local.use_key, Resource = [local.secrets_key_arn] }]
  })
}

# Terraform destroys this before the key, and stops. prevent_destroy can't be turned off by an input.
resource "terraform_data" "key_protection" {
  count = length(aws_kms_key.secrets)

  input            = var.deletion_protection
  triggers_replace = aws_kms_key.secrets[0].id

  provisioner "local-exec" {
    when    = destroy
    command = self.input ? "echo The cluster would lose its secrets key. To go on, first apply deletion_protection = false with no other change. && exit 1" : "exit 0"
  }
}

# After a restore in its region, a cluster depends on the replica alone.
resource "terraform_data" "replica_protection" {
  count = length(aws_kms_replica_key.secrets)

  input            = var.deletion_protection
  triggers_replace = aws_kms_replica_key.secrets[0].arn

  provisioner "local-exec" {
    when    = destroy
    command = self.input ? "echo The secrets key would lose its replica. To go on, first apply deletion_protection = false with no other change. && exit 1" : "exit 0"
  }
}
