# With the provider mocked: what agents need to start, and what their clients and neighbours need.

mock_provider "aws" {
  source = "../../tests/mocks/aws"

  mock_data "aws_caller_identity" {
    defaults = { account_id = "222222222222" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_region" {
    defaults = { region = "eu-west-1" }
  }
  mock_data "aws_vpc" {
    defaults = { cidr_block_associations = [
      { association_id = "a", cidr_block = "10.0.0.0/16", state = "associated" },
      { association_id = "b", cidr_block = "100.64.0.0/16", state = "associated" },
      { association_id = "c", cidr_block = "10.9.0.0/16", state = "disassociated" },
    ] }
  }
}

variables {
  name                = "prod"
  cluster_id          = "main"
  roles               = ["produce"]
  vpc_id              = "vpc-0a"
  subnet_ids          = ["subnet-0a"]
  image               = "isthmus:1.0.0"
  control_plane       = { endpoint = "control.example:443", pin = "sha256:0a" }
  platform_endpoints  = { create = true }
  s3_gateway_endpoint = { create = true, route_table_ids = ["rtb-0a"] }
  shares = {
    orders = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { produce = "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce" } }
  }

  kafka_logins = ["none"]
}

run "defaults" {
  command = plan

  assert {
    condition     = alltrue([for r in concat(values(aws_vpc_security_group_ingress_rule.among)[*].description, values(aws_vpc_security_group_egress_rule.among)[*].description) : can(regex("^[a-zA-Z0-9. _:/(),-]+$", r))])
    error_message = "EC2 accepts the descriptions."
  }
  assert {
    condition     = endswith(jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].healthCheck.command[4], "/startupz") && aws_ecs_service.agent[0].wait_for_steady_state
    error_message = "The apply waits until agents have been ready."
  }
  assert {
    condition     = [for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.value if e.name == "ISTHMUS_WAIT_FOR_BINDING"] == ["true"] && [for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.value if e.name == "ISTHMUS_ZONE"] == ["auto"]
    error_message = "Agents wait for their binding, and know their zone."
  }
  assert {
    condition     = aws_ecs_task_definition.agent[0].runtime_platform[0].cpu_architecture == "X86_64"
    error_message = "Tasks name their architecture."
  }
  assert {
    condition     = length(aws_vpc_security_group_ingress_rule.vpc) + length(aws_security_group.client) == 0 && strcontains(aws_vpc_endpoint.s3[0].policy, "acme-main") && !strcontains(aws_iam_role_policy.agent[0].policy, "*")
    error_message = "Nothing is open unless asked for."
  }
  assert {
    condition     = aws_service_discovery_private_dns_namespace.agent[0].name == "prod.isthmus.internal" && aws_service_discovery_service.agent[0].dns_config[0].dns_records[*].type == tolist(["A"])
    error_message = "Names stay as they were released, because a change replaces them."
  }
  assert {
    condition     = aws_service_discovery_service.agent[0].health_check_custom_config[*].failure_threshold == tolist([1])
    error_message = "The bootstrap name has only agents that are ready."
  }
}

run "opened" {
  command = plan
  variables {
    open_endpoints               = true
    later_shares_of              = ["111111111111"]
    create_client_security_group = true
    metrics                      = { cidrs = ["10.1.0.0/24"] }
    options                      = { zone = "a", control-pin = "sha256:0b" }
    role_name                    = "isthmus-test-prod"
    log_retention_days           = 7
    control_plane                = { endpoint = "control.example:7400" }
    control_plane_port           = 7400
    control_plane_cidrs          = ["203.0.113.0/24"]
  }

  assert {
    condition     = keys(aws_vpc_security_group_ingress_rule.vpc) == ["10.0.0.0/16", "100.64.0.0/16"] && jsondecode(aws_vpc_endpoint.s3[0].policy).Statement[0].Resource == "*"
    error_message = "The endpoints serve all ranges of the VPC, and all buckets."
  }
  assert {
    condition     = contains(jsondecode(aws_iam_role_policy.agent[0].policy).Statement[0].Resource, "arn:aws:iam::111111111111:role/isthmus-main-*-prod-produce")
    error_message = "Agents may assume the roles of later shares."
  }
  assert {
    condition     = [for r in aws_vpc_security_group_egress_rule.client : r.to_port] == [9092, 9464] && [for r in aws_vpc_security_group_ingress_rule.client : r.to_port] == [9092, 9464]
    error_message = "Clients reach Kafka and the metrics."
  }
  assert {
    condition     = length(aws_vpc_security_group_egress_rule.client_platform) == 1 && length(aws_vpc_security_group_ingress_rule.client_platform) == 1
    error_message = "Clients can pull their image."
  }
  assert {
    condition     = [for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.value if e.name == "ISTHMUS_METRICS"] == ["0.0.0.0:9464"] && aws_vpc_security_group_ingress_rule.metrics_cidr["10.1.0.0/24"].to_port == 9464
    error_message = "Scrapers reach the metrics."
  }
  assert {
    condition     = [for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.value if e.name == "ISTHMUS_ZONE"] == ["a"] && [for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.value if e.name == "ISTHMUS_CONTROL_PIN"] == ["sha256:0b"] && aws_iam_role.agent[0].name == "isthmus-test-prod"
    error_message = "Options and the role's name replace the module's own."
  }
  assert {
    condition     = aws_vpc_security_group_egress_rule.control_port["203.0.113.0/24"].to_port == 7400 && aws_vpc_security_group_egress_rule.cidr["203.0.113.0/24"].to_port == 443
    error_message = "Agents reach the control plane's port, and still STS."
  }
}

run "mirror_without_shares" {
  command = plan
  variables {
    roles           = ["mirror"]
    shares          = {}
    later_shares_of = ["111111111111"]
  }

  assert {
    condition     = jsondecode(aws_iam_role_policy.agent[0].policy).Statement[0].Resource == [for access in ["fetch", "produce"] : "arn:aws:iam::111111111111:role/isthmus-main-*-prod-${access}"]
    error_message = "A mirror may read and write later shares."
  }
}

run "tls" {
  command = plan
  variables {
    domain       = "prod.example.com"
    kafka_logins = ["plain"]
    tls_secrets  = { cert_arn = "arn:aws:secretsmanager:eu-west-1:222222222222:secret:cert-a", key_arn = "arn:aws:secretsmanager:eu-west-1:222222222222:secret:key-a" }
  }

  assert {
    condition     = jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].secrets[*].name == ["ISTHMUS_TLS_CERT", "ISTHMUS_TLS_KEY"] && [for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.value if e.name == "ISTHMUS_INSECURE"] == ["false"] && contains(keys(aws_vpc_endpoint.platform), "secretsmanager")
    error_message = "Agents get the certificate from secrets, and allow no plain text."
  }
  assert {
    condition     = [for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.value if e.name == "ISTHMUS_ADVERTISE"] == ["{task}.kafka.prod.example.com:9092"] && aws_service_discovery_service.agent[0].dns_config[0].dns_records[*].type == tolist(["A", "SRV"])
    error_message = "Each task has a name that a wildcard covers."
  }
}

run "size_that_fargate_lacks" {
  command = plan
  variables {
    cpu = 4096
  }
  expect_failures = [aws_ecs_task_definition.agent]
}

run "clients" {
  command = plan

  variables {
    create_client_security_group = true
    client_tasks                 = true
    kafka_client_cidrs           = ["10.20.0.0/16", "10.20.0.0/16"]
  }

  assert {
    condition     = [for r in aws_vpc_security_group_ingress_rule.listener_cidr : "${r.cidr_ipv4} ${r.from_port}-${r.to_port}"] == ["10.20.0.0/16 9092-9092"]
    error_message = "Clients' addresses reach the listener, and nothing else."
  }
  assert {
    condition     = alltrue([for d in aws_ecs_task_definition.client : d.task_role_arn == null]) && aws_iam_role.client[0].name != aws_iam_role.start[0].name
    error_message = "Clients have no role, and are not started by the one that reads the agents' secrets."
  }
}

run "clients_from_everywhere" {
  command = plan

  variables {
    kafka_client_cidrs = ["0.0.0.0/0"]
  }

  expect_failures = [var.kafka_client_cidrs]
}

run "the_first_region_of_a_pair" {
  command = plan
  variables {
    standby_region = "eu-central-1"
  }

  assert {
    condition     = [for a in jsondecode(aws_iam_role.agent[0].assume_role_policy).Statement[0].Condition.ArnLike["aws:SourceArn"] : split(":", a)[3]] == ["eu-west-1", "eu-central-1"]
    error_message = "Tasks of both regions may run as the role."
  }
}

run "the_second_region_waits" {
  command = plan
  variables {
    standby_of = { source_role_arn = "arn:aws:iam::222222222222:role/isthmus-agent-prod" }
    role_name  = "isthmus-standby-prod"
    waiting    = true
  }

  assert {
    condition     = length(aws_iam_role.agent) == 0 && aws_ecs_task_definition.agent[0].task_role_arn == var.standby_of.source_role_arn
    error_message = "Agents run as the first region's role."
  }
  assert {
    condition     = endswith(jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].healthCheck.command[4], "/healthz")
    error_message = "ECS keeps agents that can't log in."
  }
}
