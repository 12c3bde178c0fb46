"""moto, with what the modules need and it lacks, and with the rules of PrivateLink."""

import datetime
import json
import logging
import os
import threading
import uuid
from xml.etree import ElementTree

os.environ["MOTO_IAM_LOAD_MANAGED_POLICIES"] = "true"

from moto.applicationautoscaling.responses import ApplicationAutoScalingResponse
from moto.core.responses import ActionResult
from moto.ec2.exceptions import EC2ClientError
from moto.ec2.models import ec2_backends
from moto.ec2.models.route_tables import RouteTable
from moto.ec2.models.subnets import Subnet
from moto.ec2.responses import EC2Response
from moto.ecs.responses import EC2ContainerServiceResponse
from moto.elbv2.responses import ELBV2Response
from moto.iam.access_control import PermissionResult
from moto.kms.models import kms_backends
from moto.kms.responses import KmsResponse
from moto.moto_server.threaded_moto_server import ThreadedMotoServer
from moto.route53.responses import Route53
from moto.s3.models import FakeBucket
from moto.s3.responses import S3Response
from moto.servicediscovery.models import ServiceDiscoveryBackend
from moto.ssm.responses import SimpleSystemManagerResponse


def start(port=0):
    """Starts the server, and returns its URL."""
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    server = ThreadedMotoServer("127.0.0.1", port, verbose=False)
    server.start()
    return "http://%s:%d" % server.get_host_and_port()


def replaces(owner):
    """Replaces the method of the same name. The new one gets the old one as its first argument."""

    def replace(new):
        old = getattr(owner, new.__name__, None)
        setattr(owner, new.__name__, lambda *args, **named: new(old, *args, **named))

    return replace


@replaces(FakeBucket)
def get_permission(_, bucket, action, resource):
    return PermissionResult.NEUTRAL  # the bucket's policy demands TLS, which this server doesn't speak


@replaces(S3Response)
def _bucket_response_put(old, response, request, name, query):
    answer = old(response, request, name, query)
    if not query and response.body:  # CreateBucket, whose tags moto forgets
        tags = ElementTree.fromstring(response.body).findall("{*}Tags/{*}Tag")
        response.backend.put_bucket_tagging(name, {tag.findtext("{*}Key"): tag.findtext("{*}Value") for tag in tags})
    return answer


@replaces(EC2Response)
def authorize_security_group_ingress(old, request):
    return described(request, old(request))


@replaces(EC2Response)
def authorize_security_group_egress(old, request):
    return described(request, old(request))


def described(request, answer):
    """moto keeps a rule's description only if its peer is a range."""
    for permission in request._get_param("IpPermissions", [])[-1:]:  # the answer has only the rules of the last
        for peer in permission.get("UserIdGroupPairs", []) + permission.get("PrefixListIds", []):
            for rule in answer.result["SecurityGroupRules"] if "Description" in peer else []:
                rule.ip_range["Description"] = peer["Description"]
    return answer


namespaces = threading.Lock()


@replaces(Subnet)
def get_filter_value(old, subnet, name, *more):
    return subnet.availability_zone_id if name == "availability-zone-id" else old(subnet, name, *more)


@replaces(RouteTable)
def get_filter_value(old, table, name, *more):  # noqa: F811
    if name == "route.destination-prefix-list-id":
        return [r.destination_prefix_list.id for r in table._routes.values() if r.destination_prefix_list]
    return old(table, name, *more)


def steady(request, answer):
    """No task runs here, so a service is steady at once. Its deployment is old, or the provider would ask for a history that moto lacks."""
    service = answer.result["service"]
    service.running_count, service.pending_count = service.desired_count, 0
    service.deployments[0].update(createdAt=datetime.datetime(2000, 1, 1), rolloutState="COMPLETED")
    for name in ("deploymentConfiguration", "healthCheckGracePeriodSeconds"):  # moto forgets these
        setattr(service, name, request._get_param(name) or getattr(service, name, None))
    return answer


@replaces(EC2ContainerServiceResponse)
def create_service(old, request):
    return steady(request, old(request))


@replaces(EC2ContainerServiceResponse)
def update_service(old, request):
    return steady(request, old(request))


target_tags = {}


@replaces(ApplicationAutoScalingResponse)
def register_scalable_target(old, request):
    """AWS moves the service's count into the range. No policy ever changes it here."""
    answer = old(request)
    target_tags.setdefault(json.loads(answer)["ScalableTargetARN"], request._get_param("Tags") or {})
    _, cluster, name = request._get_param("ResourceId").split("/")
    (service,), _ = request.applicationautoscaling_backend.ecs_backend.describe_services(cluster, [name])
    service.desired_count = service.running_count = min(max(service.desired_count, request._get_param("MinCapacity")), request._get_param("MaxCapacity"))
    return answer


@replaces(ApplicationAutoScalingResponse)
def list_tags_for_resource(_, request):
    return json.dumps({"Tags": target_tags[request._get_param("ResourceARN")]})


@replaces(ApplicationAutoScalingResponse)
def tag_resource(_, request):
    target_tags[request._get_param("ResourceARN")].update(request._get_param("Tags"))
    return "{}"


@replaces(ELBV2Response)
def set_security_groups(old, request):
    name = "EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic"  # moto forgets it
    setattr(request.elbv2_backend.load_balancers[request._get_param("LoadBalancerArn")], name, request._get_param(name))
    return old(request)


@replaces(ELBV2Response)
def describe_load_balancers(old, request):
    for balancer in list(request.elbv2_backend.load_balancers.values()):
        balancer.activate()  # otherwise the provider waits another half minute
    return old(request)


@replaces(Route53)
def create_hosted_zone(old, request):
    if request._get_param("VPC.VPCId"):  # that alone makes a zone private
        request.params.setdefault("HostedZoneConfig", {})["PrivateZone"] = True
    return old(request)


@replaces(KmsResponse)
def replicate_key(old, request):
    """moto drops the policy and the tags, and would call both keys replicas, because they share their configuration."""
    answer = old(request)
    there = kms_backends[request.current_account][request._get_param("ReplicaRegion")]
    replica = there.keys[there.get_key_id(request._get_param("KeyId"))]
    replica.multi_region_configuration = {**replica.multi_region_configuration, "MultiRegionKeyType": "REPLICA"}
    replica.policy = request._get_param("Policy") or replica.generate_default_policy()
    replica.description = request._get_param("Description") or ""
    there.tag_resource(replica.id, {tag["TagKey"]: tag["TagValue"] for tag in request._get_param("Tags") or []})
    return answer


associations = {}


@replaces(SimpleSystemManagerResponse)
def create_association(_, request):
    association = {**request._get_params(), "AssociationId": str(uuid.uuid4()), "Overview": {"Status": "Success"}}
    associations[association["AssociationId"]] = association
    return ActionResult({"AssociationDescription": association})


@replaces(SimpleSystemManagerResponse)
def describe_association(_, request):
    return ActionResult({"AssociationDescription": associations[request._get_param("AssociationId")]})


@replaces(SimpleSystemManagerResponse)
def list_tags_for_resource(old, request):  # noqa: F811
    association = associations.get(request._get_param("ResourceId"))
    return ActionResult({"TagList": association.get("Tags", [])}) if association else old(request)


@replaces(SimpleSystemManagerResponse)
def delete_association(_, request):
    del associations[request._get_param("AssociationId")]
    return ActionResult({})


@replaces(ServiceDiscoveryBackend)
def create_private_dns_namespace(old, backend, name, vpc, **more):
    with namespaces:  # moto allows one for each VPC, and AWS one for each name in it
        return old(backend, name=name, vpc=f"{vpc}/{name}", **more)


@replaces(EC2Response)
def _validate_block_device_mapping(old, request, mapping):
    mapping.get("Ebs", {}).setdefault("VolumeSize", 8)  # AWS takes it from the image
    old(mapping)


@replaces(EC2Response)
def monitor_instances(_, request):
    return ActionResult({"InstanceMonitorings": []})


def permissions(principals):
    return [{"Principal": p, "ServicePermissionId": "vpce-perm-" + p.split(":")[4]} for p in principals]


@replaces(EC2Response)
def modify_vpc_endpoint_service_permissions(old, request):
    old(request)
    return ActionResult({"ReturnValue": True, "AddedPrincipals": permissions(request._get_param("AddAllowedPrincipals", []))})


@replaces(EC2Response)
def describe_vpc_endpoint_service_permissions(_, request):
    principals = request.ec2_backend.describe_vpc_endpoint_service_permissions(request._get_param("ServiceId"))
    return ActionResult({"AllowedPrincipals": permissions(principals)})


def everywhere():
    """Returns EC2 of each account in each region that has been used."""
    return [ec2 for regions in list(ec2_backends.values()) for ec2 in list(regions.values())]


@replaces(EC2Response)
def create_vpc_endpoint(old, request):
    name = request._get_param("ServiceName")
    caller = f"arn:aws:iam::{request.current_account}:root"
    found = [s for a in everywhere() for s in a.configurations.values() if s.service_name == name and caller in s.principals]
    if ".vpce-svc-" in name and not found:
        raise EC2ClientError("InvalidServiceName", f"{caller} may use no service {name}")
    answer = old(request)
    endpoint = answer.result["VpcEndpoint"]
    endpoint.service_region = request._get_param("ServiceRegion") or request.region
    endpoint.dns_options = request._get_param("DnsOptions")  # moto forgets them
    for interface in endpoint.network_interface_ids:
        request.ec2_backend.enis[interface].description = "VPC Endpoint Interface " + endpoint.id
    if found and found[0].acceptance_required:
        endpoint.state = "pendingAcceptance"
    return answer


def connections(request):
    """Yields each service of the caller with each of its endpoints."""
    for service in request.ec2_backend.configurations.values():
        for account in everywhere():
            yield from ((service, e) for e in list(account.vpc_end_points.values()) if e.service_name == service.service_name)


def answer_connections(request, state):
    request.ec2_backend.describe_vpc_endpoint_service_configurations([request._get_param("ServiceId")])  # only its owner may
    for service, endpoint in connections(request):
        if service.id == request._get_param("ServiceId") and endpoint.id in request._get_param("VpcEndpointIds"):
            endpoint.state = state
    return ActionResult({"Unsuccessful": []})


@replaces(EC2Response)
def accept_vpc_endpoint_connections(_, request):
    return answer_connections(request, "available")


@replaces(EC2Response)
def reject_vpc_endpoint_connections(_, request):
    return answer_connections(request, "rejected")


@replaces(EC2Response)
def describe_vpc_endpoint_connections(_, request):
    found = [{"ServiceId": s.id, "VpcEndpointId": e.id, "VpcEndpointState": e.state} for s, e in connections(request)]
    return ActionResult({"VpcEndpointConnections": found})
