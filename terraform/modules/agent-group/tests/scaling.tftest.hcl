# With the provider mocked: the number of agents.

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

run "fixed" {
  command = apply
  variables {
    agents = 3
  }

  assert {
    condition     = aws_ecs_service.agent[0].desired_count == 3 && aws_appautoscaling_target.agent[0].min_capacity == 3 && aws_appautoscaling_target.agent[0].max_capacity == 3
    error_message = "agents is the only number in the range."
  }
  assert {
    condition     = length(aws_appautoscaling_policy.cpu) + length(aws_appautoscaling_policy.network) == 0
    error_message = "Nothing scales by default."
  }
}

run "more_agents" {
  command = plan
  variables {
    agents = 5
  }

  assert {
    condition     = aws_appautoscaling_target.agent[0].min_capacity == 5 && aws_appautoscaling_target.agent[0].max_capacity == 5
    error_message = "A changed number takes effect."
  }
}

run "autoscaling" {
  command = plan
  variables {
    autoscaling = { min = 2, max = 8 }
  }

  # The id would be unknown if the plan replaced the service.
  assert {
    condition     = aws_ecs_service.agent[0].desired_count == 3 && aws_ecs_service.agent[0].id != ""
    error_message = "Turning autoscaling on keeps the service and its count."
  }
  assert {
    condition     = aws_appautoscaling_target.agent[0].min_capacity == 2 && aws_appautoscaling_target.agent[0].max_capacity == 8
    error_message = "The range replaces agents."
  }
  assert {
    condition     = aws_appautoscaling_policy.cpu[0].target_tracking_scaling_policy_configuration[0].target_value == 60 && aws_appautoscaling_policy.network[0].target_tracking_scaling_policy_configuration[0].target_value == 20000000
    error_message = "Both the processor and the network count."
  }
  assert {
    condition     = local.scale_in_cooldown > jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].stopTimeout
    error_message = "Agents have drained before the next are stopped."
  }
}

run "empty_range" {
  command = plan
  variables {
    autoscaling = { min = 3, max = 2 }
  }
  expect_failures = [var.autoscaling]
}

run "other_platform" {
  command = plan
  variables {
    platform    = "ec2"
    autoscaling = { min = 2, max = 8 }
  }
  expect_failures = [aws_iam_role_policy.agent]
}
