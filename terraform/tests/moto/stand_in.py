"""moto, with what the modules need and it lacks, and with the rules of PrivateLink."""

import logging
import os
import threading

os.environ["MOTO_IAM_LOAD_MANAGED_POLICIES"] = "true"

from moto.core.responses import ActionResult
from moto.ec2.exceptions import EC2ClientError
from moto.ec2.models import ec2_backends
from moto.ec2.models.subnets import Subnet
from moto.ec2.responses import EC2Response
from moto.iam.access_control import PermissionResult
from moto.moto_server.threaded_moto_server import ThreadedMotoServer
from moto.s3.models import FakeBucket
from moto.servicediscovery.models import ServiceDiscoveryBackend


def start():
    """Starts the server, and returns its URL."""
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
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


namespaces = threading.Lock()


@replaces(Subnet)
def get_filter_value(old, subnet, name, *more):
    return subnet.availability_zone_id if name == "availability-zone-id" else old(subnet, name, *more)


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


def accounts(request):
    return [regions[request.region] for regions in list(ec2_backends.values())]


@replaces(EC2Response)
def create_vpc_endpoint(old, request):
    name = request._get_param("ServiceName")
    if ".vpce-svc-" not in name:
        return old(request)
    caller = f"arn:aws:iam::{request.current_account}:root"
    found = [s for a in accounts(request) for s in a.configurations.values() if s.service_name == name and caller in s.principals]
    if not found:
        raise EC2ClientError("InvalidServiceName", f"{caller} may use no service {name}")
    answer = old(request)
    if found[0].acceptance_required:
        answer.result["VpcEndpoint"].state = "pendingAcceptance"
    return answer


def connections(request):
    """Yields each service of the caller with each of its endpoints."""
    for service in request.ec2_backend.configurations.values():
        for account in accounts(request):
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
