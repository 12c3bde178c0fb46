# From two empty accounts to a running cluster. Production owns the bucket and the control plane, and produces. Analytics fetches.

provider "aws" {
  alias   = "production"
  region  = var.region
  profile = var.production_profile

  dynamic "assume_role" {
    for_each = compact([lookup(var.assume_role, "production", null)])

    content {
      role_arn = assume_role.value
    }
  }
}

provider "aws" {
  alias   = "analytics"
  region  = local.analytics_region
  profile = var.analytics_profile

  dynamic "assume_role" {
    for_each = compact([lookup(var.assume_role, "analytics", null)])

    content {
      role_arn = assume_role.value
    }
  }
}

data "aws_caller_identity" "production" {
  provider = aws.production
}

data "aws_caller_identity" "analytics" {
  provider = aws.analytics

  lifecycle {
    postcondition {
      condition     = self.account_id != data.aws_caller_identity.production.account_id || (var.production_profile != null && var.analytics_profile != null)
      error_message = "Production and analytics are both in account ${self.account_id}. Give each a profile, or a role in assume_role."
    }
  }
}

data "aws_partition" "this" {
  provider = aws.production
}

locals {
  cluster    = "main"
  production = data.aws_caller_identity.production.account_id
  analytics  = data.aws_caller_identity.analytics.account_id
  iam        = "arn:${data.aws_partition.this.partition}:iam:"

  # The accounts whose agents pull the image and reach the control plane through PrivateLink.
  readers = toset([for account in concat([local.analytics], values(var.partners)[*].account_id) : "${local.iam}:${account}:root"])

  # A pipeline must not become the only operator.
  by_pipeline = var.production_profile == null || lookup(var.assume_role, "production", null) != null

  # A binding names the role of a session, or a user, without its path.
  caller = try(
    "role/${regex(":assumed-role/([^/]+)/", data.aws_caller_identity.production.arn)[0]}",
    "user/${regex(":user/(?:.*/)?([^/]+)$", data.aws_caller_identity.production.arn)[0]}",
    null,
  )
}

# Whoever applies first. The state keeps it, so that a later apply by somebody else changes nothing.
resource "terraform_data" "first_operator" {
  count = length(var.operators) == 0 ? 1 : 0

  input = local.caller == null || local.by_pipeline ? null : "${local.iam}:${local.production}:${local.caller}"

  lifecycle {
    ignore_changes = [input]

    postcondition {
      condition     = self.input != null
      error_message = "${data.aws_caller_identity.production.arn} can't be the first operator. Set operators, or apply with a production_profile of an IAM role or user, and without assume_role."
    }
  }
}

module "bucket" {
  source = "../../terraform/modules/bucket"

  providers  = { aws = aws.production }
  name       = coalesce(var.bucket_name, "isthmus-${local.production}-${var.region}")
  cluster_id = local.cluster
  kms        = { create = true }

  groups = merge(
    {
      prod = {
        account_id       = local.production
        source_role_arns = ["${local.iam}:${local.production}:role/isthmus-agent-prod"]
        roles            = ["produce"]
        shares           = ["orders"]
        create_topics    = true
      }
      analytics = {
        account_id       = local.analytics
        source_role_arns = ["${local.iam}:${local.analytics}:role/isthmus-agent-analytics"]
        roles            = ["fetch"]
        shares           = ["orders"]
      }
    },
    # isthmus mirror create gives this group its shares, grants and roles.
    var.mirror == null ? {} : {
      mirror = {
        account_id       = local.production
        source_role_arns = ["${local.iam}:${local.production}:role/isthmus-agent-mirror"]
        roles            = ["mirror"]
        shares           = []
      }
    },
  )
  jobs_group      = "maintenance"
  later_shares    = true
  admin_role_arns = merge(var.operators, { for o in terraform_data.first_operator : "first-operator" => o.input })

  store_access = true
  control_plane = {
    account_id       = local.production
    source_role_arns = concat(["${local.iam}:${local.production}:role/isthmus-${local.cluster}-node"], local.standby_node_roles)
  }

  recovery_role_arns  = concat(var.recovery_role_arns, local.copying_roles)
  deletion_protection = var.deletion_protection
  delete_records      = var.delete_records

  permissions_boundary = lookup(var.permissions_boundary, "production", null)
  role_path            = var.role_path
  tags                 = var.tags
}
