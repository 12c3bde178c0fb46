"""Applies examples/cross-account against moto, and destroys it: apply.py TERRAFORM FOLDER. FOLDER is a copy of the example."""

import sys

from example import BUCKET, Terraform, client, variables

RECORD = "main/data/orders/record"


def expect(what: str, got: object, want: object) -> None:
    if got != want:
        sys.exit(f"{what}: {got}, want {want}")


def key_state() -> str:
    return client("production", "kms").describe_key(KeyId=key)["KeyMetadata"]["KeyState"]


def key_denies_deletion() -> bool:
    return "DenyDeletion" in client("production", "kms").get_key_policy(KeyId=key, PolicyName="default")["Policy"]


def around_the_records() -> tuple[str, str, bytes, list[str]]:
    """Returns what the records need to stay readable and protected."""
    resources = [r for r in terraform("state", "list").split() if r.startswith("module.bucket.") and ".data." not in r]
    return key_state(), s3.get_bucket_policy(Bucket=BUCKET)["Policy"], s3.get_object(Bucket=BUCKET, Key=RECORD)["Body"].read(), resources


terraform = Terraform(sys.argv[1], sys.argv[2], variables())
terraform("apply", "-target=module.control_plane_endpoint")  # creates only what the endpoint waits for, which must include its permission
terraform("apply")
endpoints = client("analytics", "ec2").describe_vpc_endpoints()["VpcEndpoints"]
expect("the endpoint of the control plane", [e["State"] for e in endpoints if ".vpce-svc-" in e["ServiceName"]], ["available"])

s3 = client("production", "s3")
s3.put_object(Bucket=BUCKET, Key=RECORD, Body=b"paid")
key = s3.get_bucket_encryption(Bucket=BUCKET)["ServerSideEncryptionConfiguration"]["Rules"][0]["ApplyServerSideEncryptionByDefault"]["KMSMasterKeyID"]
before = around_the_records()
expect("the key", before[0], "Enabled")

terraform("apply", "-target=module.bucket", "-var=bucket_name=renamed", fails_with="Records may be lost")
terraform("apply", "-target=module.bucket")
expect("after a new name was refused", around_the_records(), before)

terraform("destroy", fails_with="prevent_destroy")
terraform("state", "rm", "module.control_plane[0].aws_ebs_volume.data")
terraform("destroy", fails_with="Records may be lost")
expect("after a destroy was refused", around_the_records(), before)

off = "-var=deletion_protection=false"
terraform("apply", "-target=module.bucket", "-target=module.control_plane[0].terraform_data.key_protection", off)
terraform("destroy", off, fails_with="BucketNotEmpty")
expect("the key of a bucket with records, without protection", (key_state(), key_denies_deletion()), ("Enabled", True))

delete = "-var=delete_records=true"
terraform("apply", "-target=module.bucket", off, delete)
expect("whether the key denies its deletion after delete_records", key_denies_deletion(), False)
terraform("destroy", off, delete)
expect("what is left", (terraform("state", "list"), s3.list_buckets()["Buckets"], key_state()), ("", [], "PendingDeletion"))
print("examples/cross-account: applied and destroyed")
