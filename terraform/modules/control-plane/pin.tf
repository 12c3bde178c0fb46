# The pin of the cluster's authority. The leader writes it to the bucket before it counts as started.

locals {
  bucket = regex("^s3://(?P<name>[^/?]+)(?P<prefix>[^?]*)", var.bucket_url)
}

data "aws_s3_object" "pin" {
  count = var.publish_pin || local.checks_access ? 1 : 0

  region = try(regex("[?&]region=([^&]+)", var.bucket_url)[0], null)
  bucket = local.bucket.name
  key    = join("/", compact([trim(local.bucket.prefix, "/"), var.cluster_id, "meta/pin"]))

  depends_on = [aws_ecs_service.this, aws_ssm_association.rollout]
}

# Whenever the nodes change, Terraform reads the object only during the apply. Without this copy, each such plan would replace all agents.
resource "terraform_data" "pin" {
  count = var.publish_pin ? 1 : 0

  input = trimspace(data.aws_s3_object.pin[0].body)

  lifecycle {
    ignore_changes = [input]
  }
}
