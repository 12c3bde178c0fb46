# With the provider mocked: which agents reach IAM, and for what.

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
  mock_data "aws_subnets" {
    defaults = { ids = ["subnet-0a"] } # in a zone without endpoints for other regions
  }
}

variables {
  name          = "maintenance"
  cluster_id    = "main"
  roles         = ["fetch", "jobs"]
  vpc_id        = "vpc-0a"
  subnet_ids    = ["subnet-0a", "subnet-0b", "subnet-0c"]
  image         = "isthmus:1.0.0"
  control_plane = { endpoint = "control.example:443" }
  shares = {
    orders = {
      bucket    = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/maintenance"
      role_arns = { fetch = "arn:aws:iam::111111111111:role/fetch", jobs = "arn:aws:iam::111111111111:role/jobs" }
    }
  }

  kafka_logins = ["none"]
}

run "workers_reach_iam_by_default" {
  assert {
    condition     = aws_vpc_endpoint.iam[0].service_name == "com.amazonaws.iam" && aws_vpc_endpoint.iam[0].service_region == "us-east-1"
    error_message = "The endpoint leads to IAM's own region."
  }
  assert {
    condition     = aws_vpc_endpoint.iam[0].subnet_ids == toset(["subnet-0b"])
    error_message = "It is in one subnet, whose zone can have it."
  }
  assert {
    condition     = !aws_vpc_endpoint.iam[0].private_dns_enabled
    error_message = "The rest of the VPC reaches IAM as before."
  }
  assert {
    condition = contains(
      jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].environment,
      { name = "AWS_ENDPOINT_URL_IAM", value = "https://vpce-0a.mock.vpce.amazonaws.com" },
    )
    error_message = "Workers know the endpoint's name."
  }
  assert {
    condition = alltrue([
      aws_vpc_endpoint.iam[0].security_group_ids == toset([aws_security_group.iam[0].id]),
      aws_vpc_security_group_ingress_rule.iam[0].security_group_id == aws_security_group.iam[0].id,
      aws_vpc_security_group_ingress_rule.iam[0].referenced_security_group_id == aws_security_group.agent.id,
      aws_vpc_security_group_egress_rule.iam[0].security_group_id == aws_security_group.agent.id,
      aws_vpc_security_group_egress_rule.iam[0].referenced_security_group_id == aws_security_group.iam[0].id,
    ])
    error_message = "The security groups connect the workers to the endpoint."
  }
  assert {
    condition = jsondecode(aws_vpc_endpoint.iam[0].policy).Statement == [{
      Sid       = "EndTableAccess", Effect = "Allow", Principal = "*"
      Action    = ["iam:ListRoleTags", "iam:UntagRole"]
      Resource  = ["arn:aws:iam::111111111111:role/*"]
      Condition = { ArnEquals = { "aws:PrincipalArn" = ["arn:aws:iam::111111111111:role/jobs"] } }
    }]
    error_message = "Only the role for jobs passes, and only to list and remove tags in the share's account."
  }
}

run "in_the_region_of_iam_every_zone_will_do" {
  command = plan
  variables {
    region = "us-east-1"
  }
  assert {
    condition     = aws_vpc_endpoint.iam[0].subnet_ids == toset(["subnet-0a"])
    error_message = "The endpoint is in the first subnet."
  }
}

run "on_machines_with_their_own_role" {
  variables {
    platform     = "ec2"
    credentials  = "ambient"
    iam_endpoint = { create = true, subnet_ids = ["subnet-0d", "subnet-0e"] }
  }
  assert {
    condition     = output.iam_endpoint_url == "https://vpce-0a.mock.vpce.amazonaws.com" && aws_vpc_endpoint.iam[0].subnet_ids == toset(["subnet-0d", "subnet-0e"])
    error_message = "The endpoint is in the given subnets, and the output names it."
  }
  assert {
    condition     = contains(jsondecode(aws_vpc_endpoint.iam[0].policy).Statement[0].Condition.ArnEquals["aws:PrincipalArn"], aws_iam_role.agent[0].arn)
    error_message = "The agents' own role passes."
  }
}

run "left_out" {
  command = plan
  variables {
    iam_endpoint = { create = false }
  }
  assert {
    condition     = length(aws_vpc_endpoint.iam) == 0 && !strcontains(aws_ecs_task_definition.agent[0].container_definitions, "AWS_ENDPOINT_URL_IAM")
    error_message = "Workers call IAM at its usual address."
  }
}

run "other_agents_get_none" {
  command = plan
  variables {
    roles = ["fetch"]
  }
  assert {
    condition     = length(aws_vpc_endpoint.iam) + length(aws_vpc_security_group_egress_rule.iam) == 0 && output.iam_endpoint_url == null
    error_message = "Only workers reach IAM."
  }
}

run "other_agents_may_have_none" {
  command = plan
  variables {
    roles        = ["fetch"]
    iam_endpoint = { create = true }
  }
  expect_failures = [aws_vpc_endpoint.iam]
}

run "no_zone_can_have_it" {
  command = plan
  variables {
    subnet_ids = ["subnet-0a"]
  }
  expect_failures = [aws_vpc_endpoint.iam]
}
