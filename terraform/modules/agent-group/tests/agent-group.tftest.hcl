# With the provider mocked: what the inputs create, and which inputs are refused.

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
}

variables {
  name          = "prod"
  cluster_id    = "main"
  roles         = ["produce"]
  vpc_id        = "vpc-0a"
  control_plane = { endpoint = "control.example:443" }

  kafka_logins = ["none"]
}

run "mirror" {
  state_key = "mirror"

  variables {
    roles              = ["mirror"]
    image              = "isthmus:1.0.0"
    subnet_ids         = ["subnet-0a"]
    shares             = { shop = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { produce = "arn:aws:iam::111111111111:role/produce" } } }
    platform_endpoints = { create = true }
    source_secrets     = { prod = "arn:aws:secretsmanager:eu-west-1:222222222222:secret:prod-AbCdEf" }
    msk                = { prod = { cluster_arn = "arn:aws:kafka:eu-west-1:222222222222:cluster/prod/1234abcd-2", topics = ["shop-*", "orders"] } }
  }

  assert {
    condition     = jsondecode(aws_iam_role_policy.msk["prod"].policy) == jsondecode(file("tests/msk.json"))
    error_message = "The policy is that of isthmus iam msk-policy."
  }
  assert {
    condition     = yamldecode(output.agent_yaml).source == ["prod=env:SOURCE_0"] && jsondecode(aws_ecs_task_definition.agent[0].container_definitions)[0].secrets == [{ name = "SOURCE_0", valueFrom = var.source_secrets.prod }]
    error_message = "The agent reads the variable that has the secret."
  }
  assert {
    condition     = aws_iam_role_policy.source_secrets[0].role == aws_iam_role.start[0].name && contains(keys(aws_vpc_endpoint.platform), "secretsmanager")
    error_message = "Only the role that starts containers reads the secret, through an endpoint."
  }
}

run "values_out_of_bounds" {
  command = plan
  variables {
    name                             = "Prod"
    cluster_id                       = "Main"
    roles                            = ["control"]
    platform                         = "lambda"
    region                           = "europe"
    vpc_id                           = "0a"
    subnet_ids                       = ["0a"]
    control_plane                    = { endpoint = "control.example", auth_method = "none", ca_file = "/ca", pin = "sha256:0" }
    credentials                      = "web-identity"
    sts_endpoint                     = "sts.example"
    control_plane_security_group_ids = { control = "0a" }
    control_plane_cidrs              = ["everybody"]
    other_cloud_cidrs                = ["0.0.0.0/0"]
    iam_endpoint                     = { subnet_ids = ["0a"] }
    image                            = "isthmus:latest"
    cpu                              = 1
    memory                           = 1
    agents                           = 0
    kafka                            = { port = 0, tls_cert = "/crt" }
    kafka_logins                     = ["gssapi"]
    sources                          = { corp = "corp.yaml" }
    kafka_listeners                  = { default = { port = 0, logins = ["gssapi"] } }
    kafka_client_security_group_ids  = { clients = "0a" }
    gossip_port                      = 0
    s3_gateway_endpoint              = { create = true }
    log_retention_days               = 2
    log_kms_key_arn                  = "key"
    permissions_boundary             = "boundary"
    shares                           = { results = { bucket = "gs://acme", region = "EU", account_id = "", external_id = "", role_arns = {} } }
  }
  expect_failures = [
    var.name, var.cluster_id, var.roles, var.platform, var.region, var.vpc_id, var.subnet_ids, var.control_plane, var.credentials,
    var.sts_endpoint, var.control_plane_security_group_ids, var.control_plane_cidrs, var.other_cloud_cidrs, var.image, var.cpu, var.memory, var.agents,
    var.kafka_logins, var.kafka_listeners, var.sources,
    var.kafka, var.kafka_client_security_group_ids, var.gossip_port, var.s3_gateway_endpoint, var.log_retention_days,
    var.log_kms_key_arn, var.permissions_boundary, var.shares, var.iam_endpoint,
  ]
}

run "fargate_reaches_the_registry_and_the_log" {
  command = plan

  variables {
    subnet_ids         = ["subnet-0a"]
    image              = "isthmus:1.0.0"
    platform_endpoints = { create = true }
    shares = {
      orders = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { produce = "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce" } }
    }
  }

  assert {
    condition     = join(" ", [for e in aws_vpc_endpoint.platform : e.service_name]) == "com.amazonaws.eu-west-1.ecr.api com.amazonaws.eu-west-1.ecr.dkr com.amazonaws.eu-west-1.logs"
    error_message = "Fargate needs endpoints of the registry's API, of its images, and of the log."
  }
  assert {
    condition     = length(aws_vpc_security_group_egress_rule.platform) == 1
    error_message = "Agents may reach the endpoints."
  }
}

run "fargate_with_endpoints_that_are_there" {
  command = plan

  variables {
    subnet_ids         = ["subnet-0a"]
    image              = "isthmus:1.0.0"
    platform_endpoints = { security_group_ids = { registry = "sg-0a", log = "sg-0b" } }
    shares = {
      orders = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { produce = "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce" } }
    }
  }

  assert {
    condition     = length(aws_vpc_endpoint.platform) == 0 && length(aws_vpc_security_group_egress_rule.platform) == 2
    error_message = "Endpoints that are there are reached, and none are created."
  }
}

run "jobs_beside_another_group" {
  command = plan

  variables {
    name               = "maintenance"
    roles              = ["jobs"]
    agents             = 1
    subnet_ids         = ["subnet-0a"]
    image              = "isthmus:1.0.0"
    platform_endpoints = { security_group_ids = { platform = "sg-0a" }, add_ingress = true }
    shares = {
      orders = { bucket = "acme-main", region = "eu-west-1", account_id = "222222222222", external_id = "main/maintenance", role_arns = { jobs = "arn:aws:iam::222222222222:role/isthmus-main-orders-maintenance-jobs" } }
    }
  }

  assert {
    condition     = jsondecode(aws_iam_role_policy.agent[0].policy).Statement[0].Resource == ["arn:aws:iam::222222222222:role/isthmus-main-orders-maintenance-jobs"]
    error_message = "Agents may assume the share's role for jobs, and no other."
  }
  assert {
    condition     = yamldecode(output.agent_yaml).roles == ["jobs"]
    error_message = "Agents have the role jobs alone."
  }
  assert {
    condition     = [for r in aws_vpc_security_group_ingress_rule.shared : r.security_group_id] == ["sg-0a"]
    error_message = "The other group's endpoints let these agents in."
  }
}

run "tokens_of_the_control_plane" {
  command = plan

  variables {
    subnet_ids  = ["subnet-0a"]
    image       = "isthmus:1.0.0"
    credentials = "issued"
    shares = {
      orders = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { produce = "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce" } }
    }
  }

  assert {
    condition     = yamldecode(output.agent_yaml).credentials == "issued" && jsondecode(aws_iam_role_policy.agent[0].policy).Statement[0].Resource == ["arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce"]
    error_message = "Agents ask the control plane for tokens, and still assume roles for shares at S3."
  }
}

run "shares_in_other_clouds" {
  command = plan

  variables {
    subnet_ids        = ["subnet-0a"]
    image             = "isthmus:1.0.0"
    other_cloud_cidrs = ["199.36.153.8/30"]
    azure_tokens      = true
    shares = {
      orders = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { produce = "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce" } }
    }
  }

  assert {
    condition     = [for r in aws_vpc_security_group_egress_rule.clouds : r.cidr_ipv4] == ["199.36.153.8/30"]
    error_message = "Agents reach the other cloud."
  }
  assert {
    condition     = jsondecode(aws_iam_role_policy.azure[0].policy).Statement[0].Condition["ForAllValues:StringEquals"]["sts:IdentityTokenAudience"] == ["api://AzureADTokenExchange"]
    error_message = "Their tokens are for Azure's exchange alone."
  }
}

run "no_share_has_a_role" {
  command = plan

  variables {
    image = "isthmus:1.0.0"
    shares = {
      orders = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { fetch = "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-fetch" } }
    }
  }

  expect_failures = [aws_iam_role_policy.agent]
}

run "no_bucket_is_reached" {
  command = plan
  variables { image = "isthmus:1.0.0" }
  expect_failures = [aws_iam_role_policy.agent]
}

run "login_tokens_with_shares_at_s3" {
  command = plan

  variables {
    image         = "isthmus:1.0.0"
    control_plane = { endpoint = "control.example:443", auth_method = "aws-oidc" }
    shares = {
      orders = { bucket = "acme-main", region = "eu-west-1", account_id = "111111111111", external_id = "main/prod", role_arns = { produce = "arn:aws:iam::111111111111:role/isthmus-main-orders-prod-produce" } }
    }
  }

  assert {
    condition     = jsondecode(aws_iam_role_policy.agent[0].policy).Statement[*].Sid == ["AssumeBucketRoles", "LoginToken"]
    error_message = "Agents assume their roles, and get tokens to log in."
  }
}

run "login_tokens_without_shares_at_s3" {
  command = plan

  variables {
    image             = "isthmus:1.0.0"
    control_plane     = { endpoint = "control.example:443", auth_method = "aws-oidc" }
    other_cloud_cidrs = ["199.36.153.8/30"]
  }

  assert {
    condition     = [for s in jsondecode(aws_iam_role_policy.agent[0].policy).Statement : [s.Sid, s.Condition["ForAllValues:StringEquals"]["sts:IdentityTokenAudience"][0]]] == [["LoginToken", "isthmus:main"]]
    error_message = "Agents get tokens to log in, and assume no roles."
  }
}

run "gateway_endpoint_for_images_alone" {
  command = plan

  variables {
    image               = "isthmus:1.0.0"
    other_cloud_cidrs   = ["199.36.153.8/30"]
    s3_gateway_endpoint = { create = true, route_table_ids = ["rtb-0a"] }
  }

  assert {
    condition     = [for s in jsondecode(aws_vpc_endpoint.s3[0].policy).Statement : s.Resource] == [["arn:aws:s3:::prod-eu-west-1-starport-layer-bucket/*"]]
    error_message = "The endpoint lets layers of images through, and no bucket."
  }
}

run "gateway_endpoint_for_nothing" {
  command = plan

  variables {
    platform            = "ec2"
    other_cloud_cidrs   = ["199.36.153.8/30"]
    s3_gateway_endpoint = { create = true, route_table_ids = ["rtb-0a"] }
  }

  expect_failures = [aws_vpc_endpoint.s3]
}

run "more_ranges_than_a_security_group_takes" {
  command = apply
  variables {
    subnet_ids                  = ["subnet-0a"]
    image                       = "registry.example/isthmus:1.0.0"
    control_plane_cidrs         = ["203.0.113.0/24"]
    other_cloud_cidrs           = [for i in range(120) : "198.18.${i}.0/24"]
    other_cloud_security_groups = 3
  }

  assert {
    condition = length(aws_vpc_security_group_egress_rule.clouds) == 120 && alltrue([
      for id in output.security_group_ids : length([for r in aws_vpc_security_group_egress_rule.clouds : r if r.security_group_id == id]) <= (id == output.security_group_id ? 0 : 60)
    ])
    error_message = "Every range has a rule, and no group more than AWS takes."
  }
  assert {
    condition     = length(aws_ecs_service.agent[0].network_configuration[0].security_groups) == 4
    error_message = "Agents are in all groups."
  }
}

run "too_few_security_groups" {
  command = plan
  variables {
    subnet_ids                  = ["subnet-0a"]
    image                       = "registry.example/isthmus:1.0.0"
    control_plane_cidrs         = ["203.0.113.0/24"]
    other_cloud_cidrs           = [for i in range(61) : "198.18.${i}.0/24"]
    other_cloud_security_groups = 1
  }

  expect_failures = [aws_security_group.clouds]
}

run "listeners_with_logins" {
  command = plan

  variables {
    subnet_ids                      = ["subnet-0a"]
    image                           = "isthmus:1.0.0"
    other_cloud_cidrs               = ["199.36.153.8/30"]
    kafka                           = { tls_cert = "/crt", tls_key = "/key" }
    kafka_logins                    = ["certificate"]
    sources                         = { corp = "/corp.yaml" }
    kafka_listeners                 = { a = { port = 9093, logins = ["scram"] }, b = { port = 9094, logins = ["plain", "oauthbearer"], tls_cert = "/b.crt", tls_key = "/b.key" } }
    kafka_client_security_group_ids = { apps = "sg-0b" }
  }

  assert {
    condition     = yamldecode(output.agent_yaml).listener == ["name=a,address=0.0.0.0:9093,logins=scram", "name=b,address=0.0.0.0:9094,logins=plain,oauthbearer,tls-cert=/b.crt,tls-key=/b.key"]
    error_message = "Agents get each listener."
  }
  assert {
    condition     = yamldecode(output.agent_yaml).source == ["corp=/corp.yaml"]
    error_message = "Agents get each source."
  }
  assert {
    condition     = yamldecode(output.agent_yaml).kafka-logins == ["certificate"] && yamldecode(output.agent_yaml).insecure
    error_message = "The first listener has its logins, and one listener is in plain text."
  }
  assert {
    condition     = [for r in aws_vpc_security_group_ingress_rule.listener : r.from_port] == [9093, 9094] && output.listener_bootstraps.b == "kafka.prod.isthmus.internal:9094"
    error_message = "Clients reach each listener."
  }
}

run "passwords_in_plain_text" {
  command = plan

  variables {
    subnet_ids        = ["subnet-0a"]
    image             = "isthmus:1.0.0"
    other_cloud_cidrs = ["199.36.153.8/30"]
    kafka_logins      = ["plain"]
  }

  expect_failures = [output.agent_yaml]
}

# Applied, so iam/tfpolicy gives its agent_yaml to an agent.
run "no_shares_at_s3" {
  command = apply

  variables {
    subnet_ids        = ["subnet-0a"]
    image             = "isthmus:1.0.0"
    credentials       = "issued"
    other_cloud_cidrs = ["199.36.153.8/30"]
  }

  assert {
    condition     = [for s in jsondecode(aws_iam_role_policy.agent[0].policy).Statement : s.Action] == [["sts:GetCallerIdentity"]]
    error_message = "Agents assume no roles, and have no access to S3."
  }
  assert {
    condition     = length(aws_vpc_endpoint.s3) == 0 && length(aws_ecs_service.agent) == 1
    error_message = "The service runs without an endpoint for S3."
  }
  assert {
    condition     = output.agent_yaml == run.tokens_of_the_control_plane.agent_yaml
    error_message = "The file for agents is the same as with shares at S3."
  }
}

run "no_logins" {
  command = plan

  variables {
    platform        = "ec2"
    later_shares_of = ["111111111111"]
    kafka_logins    = []
  }

  expect_failures = [output.agent_yaml]
}

run "a_listener_without_logins" {
  command = plan

  variables {
    platform        = "ec2"
    later_shares_of = ["111111111111"]
    kafka_listeners = { open = { port = 9093 } }
  }

  expect_failures = [output.agent_yaml]
}

run "misspelt_logins_of_a_listener" {
  command = plan

  variables {
    platform        = "ec2"
    later_shares_of = ["111111111111"]
    kafka_listeners = { a = { port = 9093, logins = ["scram"] }, b = { port = 9094, login = ["scram"] } }
  }

  expect_failures = [var.kafka_listeners]
}

run "workers_need_no_logins" {
  command = plan

  variables {
    platform        = "ec2"
    later_shares_of = ["111111111111"]
    roles           = ["jobs"]
    kafka_logins    = []
  }

  assert {
    condition     = yamldecode(output.agent_yaml).kafka == "127.0.0.1:9092"
    error_message = "A worker without logins listens beyond loopback."
  }
}
