"""Each refusal of limits.py, beside the nearest request that AWS accepts."""

import json
import unittest
from collections.abc import Callable
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

import limits  # noqa: F401
import stand_in

URL, REGION = stand_in.start(), "eu-west-1"
S3, LOGS = (f"com.amazonaws.{REGION}.{name}" for name in ("s3", "logs"))


def client(service: str, region: str = REGION) -> Any:
    config = Config(parameter_validation=False, retries={"total_max_attempts": 1}, proxies={})
    return boto3.client(service, region, endpoint_url=URL, aws_access_key_id="test", aws_secret_access_key="test", config=config)


ec2, iam = client("ec2"), client("iam")


def policy(size: int = 200, **statement: Any) -> str:
    """Returns a policy with that many characters that aren't white space."""
    document = {"Version": "2012-10-17", "Statement": [{"Sid": "", "Effect": "Allow", **statement}]}
    document["Statement"][0]["Sid"] = "a" * (size - len(json.dumps(document, separators=(",", ":"))))
    return json.dumps(document, indent=2)


def trust(size: int = 200) -> str:
    return policy(size, Action="sts:AssumeRole", Principal={"Service": "ec2.amazonaws.com"})


def permission(size: int) -> str:
    return policy(size, Action="s3:GetObject", Resource="*")


class Limits(unittest.TestCase):
    def setUp(self) -> None:
        self.vpc = ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]

    def refused(self, code: str, words: str, call: Callable[..., Any], *args: Any, **named: Any) -> None:
        with self.assertRaises(ClientError) as caught:
            call(*args, **named)
        error = caught.exception.response["Error"]
        self.assertEqual(error["Code"], code)
        self.assertIn(words, error["Message"])

    def test_limits_of_botocore(self) -> None:
        role = {"RoleName": "a" * 64, "AssumeRolePolicyDocument": trust()}
        for wrong, words in [
            ({"RoleName": "a" * 65}, "max 64"),
            ({"RoleName": "a b"}, "pattern"),
            ({"MaxSessionDuration": 3599}, "min 3600"),
            ({"Tags": [{"Key": "owner", "Value": "it's"}]}, "Tags[0].Value"),
        ]:
            self.refused("ValidationError", words, iam.create_role, **role | wrong)
        iam.create_role(**role)
        self.refused("InvalidParameterValue", "enum", ec2.create_volume, AvailabilityZone=REGION + "a", Size=1, VolumeType="gp9")
        self.refused("InvalidParameterException", "pattern", client("logs").create_log_group, logGroupName="tagged", tags={"it's": "a"})

    def test_limits_of_cfn_lint(self) -> None:
        logs = client("logs")
        logs.create_log_group(logGroupName="agents")
        self.refused("InvalidParameterException", "enum", logs.put_retention_policy, logGroupName="agents", retentionInDays=100)
        logs.put_retention_policy(logGroupName="agents", retentionInDays=90)
        self.refused("ValidationError", "maxLength 32", client("elbv2").create_target_group, Name="a" * 33, Protocol="TCP", Port=1, VpcId=self.vpc)
        for call, name in limits.TYPES.items():
            service, action = call.split(":")
            parameters = limits.get_service_model(service).operation_model(action).input_shape.members
            properties = limits.resource_schema(REGION, name)["properties"]
            self.assertTrue({p.lower() for p in parameters} & {p.lower() for p in properties}, call)

    def test_descriptions(self) -> None:
        self.refused("InvalidParameterValue", "it's", ec2.create_security_group, GroupName="a", Description="it's", VpcId=self.vpc)
        group = ec2.create_security_group(GroupName="a", Description="agents (prod)", VpcId=self.vpc)["GroupId"]

        def gossip(text: str) -> list[dict[str, Any]]:
            return [{"IpProtocol": "tcp", "FromPort": 7946, "ToPort": 7946, "UserIdGroupPairs": [{"GroupId": group, "Description": text}]}]

        for authorize in ec2.authorize_security_group_ingress, ec2.authorize_security_group_egress:
            for text in "among the group's agents", "a" * 256, "a > b":
                self.refused("InvalidParameterValue", "description", authorize, GroupId=group, IpPermissions=gossip(text))
            authorize(GroupId=group, IpPermissions=gossip("among the agents of the group"))

    def test_a_second_route_to_s3(self) -> None:
        first, second = (ec2.create_route_table(VpcId=self.vpc)["RouteTable"]["RouteTableId"] for _ in range(2))
        gateway = {"VpcId": self.vpc, "ServiceName": S3, "VpcEndpointType": "Gateway"}
        old = ec2.create_vpc_endpoint(**gateway, RouteTableIds=[first])["VpcEndpoint"]["VpcEndpointId"]
        self.refused("RouteAlreadyExists", first, ec2.create_vpc_endpoint, **gateway, RouteTableIds=[second, first])
        new = ec2.create_vpc_endpoint(**gateway, RouteTableIds=[second])["VpcEndpoint"]["VpcEndpointId"]
        self.refused("RouteAlreadyExists", first, ec2.modify_vpc_endpoint, VpcEndpointId=new, AddRouteTableIds=[first])
        ec2.delete_vpc_endpoints(VpcEndpointIds=[old])
        ec2.modify_vpc_endpoint(VpcEndpointId=new, AddRouteTableIds=[first])

    def test_private_names(self) -> None:
        endpoint = {"VpcId": self.vpc, "ServiceName": LOGS, "VpcEndpointType": "Interface"}
        self.refused("InvalidParameter", "enableDnsHostnames", ec2.create_vpc_endpoint, **endpoint, PrivateDnsEnabled=True)
        ec2.create_vpc_endpoint(**endpoint, PrivateDnsEnabled=False)
        ec2.modify_vpc_attribute(VpcId=self.vpc, EnableDnsHostnames={"Value": True})
        ec2.create_vpc_endpoint(**endpoint, PrivateDnsEnabled=True)
        self.refused("InvalidParameter", "conflicting DNS domain", ec2.create_vpc_endpoint, **endpoint, PrivateDnsEnabled=True)

    def test_zones_of_a_service(self) -> None:
        inside, outside = (
            ec2.create_subnet(VpcId=self.vpc, CidrBlock=f"10.0.{i}.0/24", AvailabilityZoneId=f"euw1-az{i}")["Subnet"]["SubnetId"] for i in (1, 2)
        )
        balancer = client("elbv2").create_load_balancer(Name="control", Type="network", Subnets=[inside])["LoadBalancers"][0]["LoadBalancerArn"]
        service = ec2.create_vpc_endpoint_service_configuration(NetworkLoadBalancerArns=[balancer])["ServiceConfiguration"]
        ec2.modify_vpc_endpoint_service_permissions(ServiceId=service["ServiceId"], AddAllowedPrincipals=["arn:aws:iam::123456789012:root"])
        endpoint = {"VpcId": self.vpc, "ServiceName": service["ServiceName"], "VpcEndpointType": "Interface", "PrivateDnsEnabled": False}
        self.refused("InvalidParameter", outside, ec2.create_vpc_endpoint, **endpoint, SubnetIds=[inside, outside])
        ec2.create_vpc_endpoint(**endpoint, SubnetIds=[inside])

    def test_services_of_another_region(self) -> None:
        far = client("ec2", "us-east-1")
        vpc = far.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        far.modify_vpc_attribute(VpcId=vpc, EnableDnsHostnames={"Value": True})
        good, isolated = (far.create_subnet(VpcId=vpc, CidrBlock=f"10.0.{i}.0/24", AvailabilityZoneId=f"use1-az{i}")["Subnet"]["SubnetId"] for i in (2, 3))
        s3 = {"VpcId": vpc, "ServiceName": S3, "ServiceRegion": REGION, "VpcEndpointType": "Interface", "SubnetIds": [good], "PrivateDnsEnabled": True}
        self.refused("InvalidParameter", "Gateway endpoint", far.create_vpc_endpoint, **s3)
        s3["DnsOptions"] = {"PrivateDnsOnlyForInboundResolverEndpoint": False}
        self.refused("InvalidServiceName", "has no service", far.create_vpc_endpoint, **s3 | {"ServiceRegion": "us-east-1"})
        self.refused("InvalidServiceName", "does not support", far.create_vpc_endpoint, **s3 | {"VpcEndpointType": "Gateway"})
        self.refused("InvalidServiceName", "does not support", far.create_vpc_endpoint, **s3 | {"ServiceName": LOGS})
        self.refused("InvalidParameter", isolated, far.create_vpc_endpoint, **s3 | {"SubnetIds": [good, isolated]})
        far.create_vpc_endpoint(**s3)

    def test_a_service_for_another_region(self) -> None:
        elb, far = client("elbv2"), client("ec2", "us-east-1")
        subnets = [ec2.create_subnet(VpcId=self.vpc, CidrBlock=f"10.0.{i}.0/24", AvailabilityZoneId=f"euw1-az{i}")["Subnet"]["SubnetId"] for i in (1, 2)]
        narrow, wide = (elb.create_load_balancer(Name=f"zones-{n}", Type="network", Subnets=subnets[:n])["LoadBalancers"][0]["LoadBalancerArn"] for n in (1, 2))
        group = elb.create_target_group(Name="far", Protocol="TCP", Port=443, VpcId=self.vpc)["TargetGroups"][0]["TargetGroupArn"]
        forward = [{"Type": "forward", "TargetGroupArn": group}]
        listener = elb.create_listener(LoadBalancerArn=wide, Protocol="TCP", Port=443, DefaultActions=forward)["Listeners"][0]["ListenerArn"]

        def share(balancer: str, idle: int, *regions: str) -> dict[str, Any]:
            elb.modify_listener_attributes(ListenerArn=listener, Attributes=[{"Key": "tcp.idle_timeout.seconds", "Value": str(idle)}])
            service = ec2.create_vpc_endpoint_service_configuration(NetworkLoadBalancerArns=[balancer], SupportedRegions=[REGION, *regions])["ServiceConfiguration"]
            ec2.modify_vpc_endpoint_service_permissions(ServiceId=service["ServiceId"], AddAllowedPrincipals=["arn:aws:iam::123456789012:root"])
            return {"ServiceName": service["ServiceName"], "ServiceRegion": REGION, "VpcEndpointType": "Interface", "PrivateDnsEnabled": False}

        self.refused("InvalidParameter", "two zones", share, narrow, 350, "us-east-1")
        self.refused("InvalidParameter", "idle timeout", share, wide, 3600, "us-east-1")
        vpc = far.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        self.refused("InvalidServiceName", "does not support", far.create_vpc_endpoint, VpcId=vpc, **share(wide, 3600))
        far.create_vpc_endpoint(VpcId=vpc, **share(wide, 350, "us-east-1"))

    def test_architecture(self) -> None:
        for architecture, right, wrong in ("x86_64", "m7i.large", "m7g.large"), ("arm64", "m7g.large", "m7i.large"):
            image = ec2.describe_images(Owners=["amazon"], Filters=[{"Name": "architecture", "Values": [architecture]}])["Images"][0]["ImageId"]
            self.refused("InvalidParameterValue", architecture, ec2.run_instances, ImageId=image, InstanceType=wrong, MinCount=1, MaxCount=1)
            ec2.run_instances(ImageId=image, InstanceType=right, MinCount=1, MaxCount=1)

    def test_tasks(self) -> None:
        ecs = client("ecs")

        def register(cpu: int, memory: int, **container: Any) -> None:
            ecs.register_task_definition(
                family="agent",
                requiresCompatibilities=["FARGATE"],
                networkMode="awsvpc",
                cpu=str(cpu),
                memory=str(memory),
                containerDefinitions=[{"name": "agent", "image": "isthmus", **container}],
            )

        for cpu, memory in (256, 512), (1024, 2048), (2048, 16384), (8192, 20480):
            register(cpu, memory, stopTimeout=120, healthCheck={"command": ["CMD", "true"], "startPeriod": 300})
        for cpu, memory in (256, 4096), (1024, 1024), (1024, 2500), (3072, 8192), (8192, 17408):
            self.refused("ClientException", "No Fargate configuration", register, cpu, memory)
        self.refused("ClientException", "stop timeout", register, 256, 512, stopTimeout=121)
        self.refused("ClientException", "startPeriod", register, 256, 512, healthCheck={"command": ["CMD", "true"], "startPeriod": 301})

    def test_sizes_of_policies(self) -> None:
        self.refused("LimitExceeded", "2049", iam.create_role, RoleName="sized", AssumeRolePolicyDocument=trust(2049))
        iam.create_role(RoleName="sized", AssumeRolePolicyDocument=trust(2048))
        self.refused("LimitExceeded", "2049", iam.update_assume_role_policy, RoleName="sized", PolicyDocument=trust(2049))
        self.refused("LimitExceeded", "6145", iam.create_policy, PolicyName="sized", PolicyDocument=permission(6145))
        iam.create_policy(PolicyName="sized", PolicyDocument=permission(6144))
        for name in "first", "second", "second":
            iam.put_role_policy(RoleName="sized", PolicyName=name, PolicyDocument=permission(5120))
        self.refused("LimitExceeded", "10241", iam.put_role_policy, RoleName="sized", PolicyName="second", PolicyDocument=permission(5121))

    def test_policies_of_buckets(self) -> None:
        s3 = client("s3")
        s3.create_bucket(Bucket="stream", CreateBucketConfiguration={"LocationConstraint": REGION})

        def put(size: int, action: str) -> None:
            s3.put_bucket_policy(Bucket="stream", Policy=policy(size, Action=[action], Principal="*", Resource="arn:aws:s3:::stream/*"))

        put(20480, "s3:GetObject*")
        self.refused("MalformedPolicy", "20480", put, 20481, "s3:GetObject")
        self.refused("MalformedPolicy", "s3:HeadObject", put, 200, "s3:HeadObject")

    def test_what_moto_would_forget(self) -> None:
        s3, tags = client("s3"), [{"Key": "team", "Value": "data"}]
        s3.create_bucket(Bucket="tagged", CreateBucketConfiguration={"LocationConstraint": REGION, "Tags": tags})
        self.assertEqual(s3.get_bucket_tagging(Bucket="tagged")["TagSet"], tags)

        group = ec2.create_security_group(GroupName="described", Description="a group")["GroupId"]
        permission = {"IpProtocol": "tcp", "FromPort": 1, "ToPort": 1, "UserIdGroupPairs": [{"GroupId": group, "Description": "itself"}]}
        for authorize in ec2.authorize_security_group_ingress, ec2.authorize_security_group_egress:
            rule = authorize(GroupId=group, IpPermissions=[permission])["SecurityGroupRules"][0]["SecurityGroupRuleId"]
            self.assertEqual(ec2.describe_security_group_rules(SecurityGroupRuleIds=[rule])["SecurityGroupRules"][0]["Description"], "itself")

        here, there = client("kms"), client("kms", "eu-central-1")
        key, tags = here.create_key(MultiRegion=True)["KeyMetadata"]["KeyId"], [{"TagKey": "team", "TagValue": "data"}]
        text = policy(Action=["kms:*"], Principal="*", Resource="*")
        here.replicate_key(KeyId=key, ReplicaRegion="eu-central-1", Policy=text, Tags=tags)
        self.assertEqual((there.get_key_policy(KeyId=key, PolicyName="default")["Policy"], there.list_resource_tags(KeyId=key)["Tags"]), (text, tags))
        kinds = [kms.describe_key(KeyId=key)["KeyMetadata"]["MultiRegionConfiguration"]["MultiRegionKeyType"] for kms in (there, here)]
        self.assertEqual(kinds, ["REPLICA", "PRIMARY"])
