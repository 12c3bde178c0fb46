"""Applies examples/cross-account against moto, and destroys it: apply.py TERRAFORM FOLDER. FOLDER is a copy of the example."""

import json
import os
import pathlib
import subprocess
import sys

import boto3

import stand_in

TERRAFORM, FOLDER = sys.argv[1], pathlib.Path(sys.argv[2])
ACCOUNTS = {"production": "222222222222", "analytics": "333333333333"}
REGION, BUCKET, RECORD = "eu-west-1", "acme-stream", "main/data/orders/record"
URL = stand_in.start()

for name in [n for n in os.environ if n.startswith("AWS_") or n.lower().endswith("_proxy")]:
    del os.environ[name]
os.environ.update(
    AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test", AWS_DEFAULT_REGION=REGION, AWS_ENDPOINT_URL=URL,
    AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull, AWS_EC2_METADATA_DISABLED="true",
)


def role(account):
    return f"arn:aws:iam::{ACCOUNTS[account]}:role/terraform"


def client(account, service):
    c = boto3.client("sts").assume_role(RoleArn=role(account), RoleSessionName="test")["Credentials"]
    return boto3.client(service, aws_access_key_id=c["AccessKeyId"], aws_secret_access_key=c["SecretAccessKey"], aws_session_token=c["SessionToken"])


def network(account):
    ec2 = client(account, "ec2")
    vpc = ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
    subnets = [ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.0.{i}.0/24", AvailabilityZone=REGION + zone)["Subnet"]["SubnetId"] for i, zone in enumerate("ab")]
    return {"id": vpc, "subnet_ids": subnets, "route_table_ids": [ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]]}


def configure():
    production = network("production")
    control_plane = {
        "ami_id": client("production", "ec2").describe_images(Owners=["amazon"])["Images"][0]["ImageId"],
        "subnet_id": production["subnet_ids"][0],
        "availability_zone": REGION + "a",
        "load_balancer_subnet_ids": production["subnet_ids"],
        "egress_cidrs": ["10.0.0.0/16"],
    }
    variables = {"bucket_name": BUCKET, "production_vpc": production, "analytics_vpc": network("analytics"), "control_plane": control_plane}
    (FOLDER / "terraform.tfvars.json").write_text(json.dumps(variables))
    common = {"profile": None, "s3_use_path_style": True, "skip_metadata_api_check": True, "max_retries": 2}
    providers = [{"alias": account, "assume_role": {"role_arn": role(account)}, **common} for account in ACCOUNTS]
    (FOLDER / "moto_override.tf.json").write_text(json.dumps({"provider": {"aws": providers}}))


def terraform(*args, fails_with=None):
    print("terraform", *args, flush=True)
    if args[0] in ("apply", "destroy"):
        args += ("-auto-approve", "-input=false", "-no-color", "-parallelism=30")
    env = {**os.environ, "HTTP_PROXY": URL}  # S3 Control puts the account's id before the host
    done = subprocess.run([TERRAFORM, *args], cwd=FOLDER, env=env, text=True, capture_output=True, timeout=1200)
    if (done.returncode != 0) != bool(fails_with) or fails_with and fails_with not in done.stdout + done.stderr:
        sys.exit(f"{done.stdout[-5000:]}{done.stderr}\nexit code {done.returncode}, want {fails_with or 0}")
    return done.stdout


def expect(what, got, want):
    if got != want:
        sys.exit(f"{what}: {got}, want {want}")


def key_state():
    return client("production", "kms").describe_key(KeyId=key)["KeyMetadata"]["KeyState"]


def around_the_records():
    """Returns what the records need to stay readable and protected."""
    resources = [r for r in terraform("state", "list").split() if r.startswith("module.bucket.") and ".data." not in r]
    return key_state(), s3.get_bucket_policy(Bucket=BUCKET)["Policy"], s3.get_object(Bucket=BUCKET, Key=RECORD)["Body"].read(), resources


configure()
terraform("get")
terraform("apply", "-target=module.control_plane_endpoint")  # creates only what the endpoint waits for, which must include its permission
terraform("apply")
endpoints = client("analytics", "ec2").describe_vpc_endpoints()["VpcEndpoints"]
endpoints = [e for e in endpoints if e["State"] != "deleted"]  # moto doesn't return service_region, so the second apply replaces the first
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
terraform("apply", "-target=module.bucket", off)
terraform("destroy", off, fails_with="BucketNotEmpty")  # from here on, steps 4 and 5 of "Destroy" in docs/start/terraform.md
expect("the key of a bucket with records, without protection", key_state(), "Enabled")

versions = s3.list_object_versions(Bucket=BUCKET)
for v in versions.get("Versions", []) + versions.get("DeleteMarkers", []):
    s3.delete_object(Bucket=BUCKET, Key=v["Key"], VersionId=v["VersionId"])
terraform("destroy", off)
expect("what is left", (terraform("state", "list"), s3.list_buckets()["Buckets"], key_state()), ("", [], "PendingDeletion"))
print("examples/cross-account: applied and destroyed")
