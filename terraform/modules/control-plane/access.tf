# Fails the apply unless the cluster has taken all of the access config. A leader with an access config always reports that in the metadata of
# the pin's object. A health check can't: it must not stop nodes that have applied the rest, and only the leader learns of conflicts.

locals {
  checks_access = var.access != null && !var.waiting

  # Older nodes report nothing.
  applied_access  = try(data.aws_s3_object.pin[0].metadata["access"], var.access.hash, null)
  access_refusals = try(base64decode(data.aws_s3_object.pin[0].metadata["refused"]), "")
}

resource "terraform_data" "access" {
  count = local.checks_access ? 1 : 0

  # A plan doesn't know the time. So a refusal fails the apply and not the plan, and keeps no other change from being made.
  input = local.applied_access == var.access.hash && local.access_refusals == "" ? "" : timestamp()

  lifecycle {
    postcondition {
      condition = self.input == ""
      error_message = (local.applied_access == var.access.hash
        ? "The control plane has refused a part of the access config, and has applied the rest:\n${local.access_refusals}"
        : "The control plane hasn't reported that it has applied this access config. Apply again. If that fails too, isthmus status says why. After a switch, first tell Terraform which region is active."
      )
    }
  }
}
