# S3 refuses to delete a bucket with records, but only after Terraform has removed its policy, its encryption and its roles.
# This resource depends on all others, so Terraform destroys it first, and stops. prevent_destroy can't be turned off by an input.
resource "terraform_data" "protection" {
  for_each = merge(
    { bucket = concat([var.name], aws_s3_bucket.this[*].id) },
    { for key in aws_kms_key.this : "key" => [key.id] },
    { for share, key in aws_kms_key.share : "key/${share}" => [key.id] },
  )

  input            = var.deletion_protection
  triggers_replace = each.value

  provisioner "local-exec" {
    when    = destroy
    command = self.input ? "echo Records may be lost. To go on, first apply deletion_protection = false with no other change. If they are gone already, use terraform state rm on this resource. && exit 1" : "exit 0"
  }

  depends_on = [
    aws_iam_openid_connect_provider.azure,
    aws_iam_role.control,
    aws_iam_role.table,
    aws_iam_role.this,
    aws_iam_role_policy.control,
    aws_iam_role_policy.revoked,
    aws_iam_role_policy.standby,
    aws_iam_role_policy.table,
    aws_iam_role_policy.table_revoked,
    aws_iam_role_policy.this,
    aws_kms_alias.share,
    aws_kms_alias.this,
    aws_kms_key.share,
    aws_kms_key.this,
    aws_s3_bucket.this,
    aws_s3_bucket_lifecycle_configuration.this,
    aws_s3_bucket_logging.this,
    aws_s3_bucket_ownership_controls.this,
    aws_s3_bucket_policy.this,
    aws_s3_bucket_public_access_block.this,
    aws_s3_bucket_server_side_encryption_configuration.this,
    aws_s3_bucket_versioning.this,
    aws_s3_object.access,
    aws_s3_object.canary,
    aws_s3_object.outside,
    terraform_data.issued,
  ]
}
