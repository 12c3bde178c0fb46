# The access config in the bucket, for isthmus control --access. Control nodes get its hash from Terraform, so nobody gains access by
# writing to the bucket.

module "joined" {
  source = "../bindings"
  count  = var.store_access && length(var.more_access) > 0 ? 1 : 0

  cluster_id = var.cluster_id
  documents  = concat([yamlencode(local.access_config)], var.more_access)
}

locals {
  access_rules = concat(module.joined[*].bindings_yaml, [yamlencode(local.access_config)])[0]

  # Both buckets of a pair have the same file, so the cluster's access doesn't depend on which is active.
  first_access_files = var.standby_of == null ? [] : var.standby_of.access_files
  stores_access      = var.store_access || length(local.first_access_files) > 0
  access_file        = concat(local.first_access_files, [for issued in terraform_data.issued : "issued: \"${issued.output}\"\n${local.access_rules}"], [null])[0]
}

# The time of the last change. A leader ignores a file that is older than the one that the cluster has.
resource "terraform_data" "issued" {
  count = var.store_access ? 1 : 0

  input            = timestamp()
  triggers_replace = sha256(local.access_rules)

  lifecycle {
    ignore_changes = [input]
  }
}

resource "aws_s3_object" "access" {
  count = local.stores_access ? 1 : 0

  bucket                 = local.bucket
  region                 = var.region
  key                    = "${var.cluster_id}/meta/access.yaml"
  server_side_encryption = "AES256" # who applies this may not use the key
  content_type           = "text/plain"
  content                = local.access_file
  etag                   = md5(local.access_file) # so that apply repairs an object that somebody has overwritten

  depends_on = [aws_s3_bucket_server_side_encryption_configuration.this, aws_s3_bucket_versioning.this]

  lifecycle {
    precondition {
      condition     = var.control_plane != null || var.standby_of != null
      error_message = "store_access needs control_plane, whose role reads the file."
    }
  }
}
