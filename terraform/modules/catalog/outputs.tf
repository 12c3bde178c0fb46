output "role_arn" {
  description = "The catalog's role, for catalog_role_arns of module bucket. It is known before the role exists."
  value       = local.role_arn
}

output "config_yaml" {
  description = "The options, for isthmus catalog --config."
  value       = yamlencode(local.config)
}

output "glue_roles" {
  description = "For each group with a role in glue: the trust policy and the policy that the role's account gives it."
  value = {
    for group, g in var.glue : group => {
      trust_json = jsonencode({
        Version = "2012-10-17"
        Statement = [{
          Effect    = "Allow"
          Principal = { AWS = "arn:${local.partition}:iam::${local.account}:root" }
          Action    = "sts:AssumeRole"
          Condition = { ArnEquals = { "aws:PrincipalArn" = local.role_arn }, StringEquals = { "sts:ExternalId" = "${var.cluster_id}/${group}" } }
        }]
      })
      policy_json = jsonencode({ Version = "2012-10-17", Statement = [local.glue_statements[group]] })
    } if g.role_arn != null
  }
}
