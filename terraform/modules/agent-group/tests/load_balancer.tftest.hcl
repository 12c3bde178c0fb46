# With the provider mocked: one address for all agents.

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
  mock_data "aws_subnet" {
    defaults = { availability_zone_id = "euw1-az1" }
  }
}

variables {
  name            = "analytics-with-a-very-long-name"
  cluster_id      = "main"
  roles           = ["fetch"]
  vpc_id          = "vpc-0a"
  subnet_ids      = ["subnet-0a"]
  image           = "isthmus:1.0.0"
  control_plane   = { endpoint = "control.example:443" }
  later_shares_of = ["111111111111"]
  kafka_logins    = ["scram"]
  tls_secrets     = { cert_arn = "arn:aws:secretsmanager:eu-west-1:222222222222:secret:cert-a", key_arn = "arn:aws:secretsmanager:eu-west-1:222222222222:secret:key-a" }
  load_balancer   = { host = "kafka.example.com", public = true, subnet_ids = ["subnet-0b"], cidrs = ["203.0.113.0/24"] }

  kafka_client_security_group_ids = { flink = "sg-0f" }
  create_client_security_group    = true
}

run "none" {
  command = plan
  variables {
    load_balancer = null
  }

  assert {
    condition     = output.load_balancer == null && output.endpoint_service == null && length(aws_ecs_service.agent[0].load_balancer) + length(aws_vpc_security_group_ingress_rule.target) == 0
    error_message = "There is no balancer unless asked for."
  }
  assert {
    condition     = jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].stopTimeout == 120
    error_message = "Agents have the time to drain."
  }
}

run "public" {
  command = plan

  assert {
    condition     = { for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.name => e.value if can(regex("_(ADVERTISE|HEALTH|ZONE)$", e.name)) } == { ISTHMUS_ADVERTISE = "kafka.example.com:9092", ISTHMUS_HEALTH = "0.0.0.0:7483" } && output.kafka_bootstrap == "kafka.example.com:9092"
    error_message = "All agents have one name and no zone."
  }
  assert {
    condition     = !aws_lb.kafka[0].internal && aws_lb.kafka[0].subnets == toset(["subnet-0b"]) && keys(aws_vpc_security_group_ingress_rule.load_balancer) == ["default/203.0.113.0/24"] && aws_lb.kafka[0].enforce_security_group_inbound_rules_on_private_link_traffic == "on"
    error_message = "Only the named ranges reach it."
  }
  assert {
    condition     = aws_lb_target_group.kafka["default"].preserve_client_ip == "true" && aws_lb_listener.kafka["default"].protocol == "TCP"
    error_message = "Agents see the client's address and its TLS."
  }
  assert {
    condition     = aws_lb_target_group.kafka["default"].deregistration_delay > 120
    error_message = "An agent stops after its last new connection."
  }
  assert {
    condition     = aws_lb_target_group.kafka["default"].health_check[0].path == "/startupz" && aws_lb_target_group.kafka["default"].health_check[0].port == "7483" && aws_ecs_service.agent[0].health_check_grace_period_seconds > jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].healthCheck.startPeriod
    error_message = "The balancer stops no task that waits for the control plane."
  }
}

run "private_link" {
  command = plan
  variables {
    load_balancer = { host = "kafka.example.com", endpoint_service = { allowed_principals = ["arn:aws:iam::333333333333:root"] } }
  }

  assert {
    condition     = aws_lb.kafka[0].internal && aws_lb.kafka[0].enforce_security_group_inbound_rules_on_private_link_traffic == "off" && keys(aws_vpc_endpoint_service_allowed_principal.kafka) == ["arn:aws:iam::333333333333:root"] && one(output.endpoint_service.zone_ids) == "euw1-az1"
    error_message = "The other account's endpoint gets through."
  }
}

run "produce" {
  command = plan
  variables {
    roles = ["produce", "fetch"]
  }
  expect_failures = [aws_lb.kafka]
}

run "longest_drain" {
  command = plan
  variables {
    options = { drain-timeout = "90s" }
  }

  assert {
    condition     = contains(jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment, { name = "ISTHMUS_DRAIN_TIMEOUT", value = "90s" })
    error_message = "Agents get the option."
  }
}

run "drain_beyond_the_stop" {
  command = plan
  variables {
    options = { drain-timeout = "2m" }
  }
  expect_failures = [aws_ecs_task_definition.agent]
}

run "without_fetch" {
  command = plan
  variables {
    roles = ["mirror"]
  }
  expect_failures = [aws_lb.kafka]
}

run "other_platform" {
  command = plan
  variables {
    platform      = "ec2"
    tls_secrets   = null
    load_balancer = {}
  }
  expect_failures = [aws_lb.kafka]
}

run "public_without_tls" {
  command = plan
  variables {
    tls_secrets = null
  }
  expect_failures = [aws_lb.kafka]
}

run "public_without_logins" {
  command = plan
  variables {
    kafka_logins = ["none"]
  }
  expect_failures = [aws_lb.kafka]
}

run "public_with_an_open_listener" {
  command = plan
  variables {
    kafka_listeners = { open = { port = 9093, logins = ["none"] } }
  }
  expect_failures = [aws_lb.kafka]
}

run "logins_removed_by_an_option" {
  command = plan
  variables {
    options = { kafka-logins = "" }
  }
  expect_failures = [aws_lb.kafka]
}

run "private_link_without_logins" {
  command = plan
  variables {
    load_balancer = { host = "kafka.example.com", endpoint_service = { allowed_principals = ["arn:aws:iam::333333333333:root"] } }
    kafka_logins  = ["none"]
  }
  expect_failures = [aws_lb.kafka]
}

run "tls_without_host" {
  command = plan
  variables {
    load_balancer = {}
  }
  expect_failures = [aws_lb.kafka]
}

run "hidden_host" {
  command = plan
  variables {
    domain = "example.com"
  }
  expect_failures = [aws_lb.kafka]
}

run "health_port_taken" {
  command = plan
  variables {
    metrics = { port = 7483 }
  }
  expect_failures = [aws_lb.kafka]
}

run "too_many_listeners" {
  command = plan
  variables {
    load_balancer   = { host = "kafka.example.com" }
    kafka_listeners = { for i in range(5) : "l${i}" => { port = 9100 + i, logins = ["none"] } }
  }
  expect_failures = [aws_lb.kafka]
}

run "zone_without_a_subnet" {
  command = plan
  override_data {
    target = data.aws_subnet.agent
    values = { availability_zone_id = "euw1-az2" }
  }
  expect_failures = [aws_lb.kafka]
}

run "public_without_ranges" {
  command = plan
  variables {
    load_balancer = { host = "kafka.example.com", public = true, subnet_ids = ["subnet-0b"] }
  }
  expect_failures = [var.load_balancer]
}

run "every_address" {
  command = plan
  variables {
    load_balancer = { cidrs = ["0.0.0.0/0"] }
  }
  expect_failures = [var.load_balancer]
}

run "every_principal" {
  command = plan
  variables {
    load_balancer = { endpoint_service = { allowed_principals = ["*"] } }
  }
  expect_failures = [var.load_balancer]
}

run "host_with_a_port" {
  command = plan
  variables {
    load_balancer = { host = "kafka.example.com:9092" }
  }
  expect_failures = [var.load_balancer]
}

run "internal" {
  variables {
    load_balancer   = {}
    tls_secrets     = null
    kafka_listeners = { second = { port = 9093, logins = ["none"] } }
  }

  assert {
    condition     = { for e in jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment : e.name => e.value if can(regex("_(ADVERTISE|HEALTH|ZONE)$", e.name)) }.ISTHMUS_ADVERTISE == "${output.load_balancer.dns_name}:9092" && output.listener_bootstraps.second == "${output.load_balancer.dns_name}:9093"
    error_message = "Agents advertise the balancer's own name."
  }
  assert {
    condition     = aws_lb.kafka[0].internal && keys(aws_vpc_security_group_ingress_rule.load_balancer) == ["default/clients", "default/group/flink", "second/clients", "second/group/flink"] && [for r in aws_vpc_security_group_egress_rule.client_load_balancer : r.to_port] == [9092, 9093]
    error_message = "Clients reach each listener of the balancer."
  }
  assert {
    condition     = [for r in aws_vpc_security_group_egress_rule.target : r.to_port] == [7483, 9092, 9093] && [for r in aws_vpc_security_group_ingress_rule.target : r.to_port] == [7483, 9092, 9093] && toset(aws_ecs_service.agent[0].load_balancer[*].container_port) == toset([9092, 9093])
    error_message = "The balancer reaches each listener of the agents, and their health."
  }
}
