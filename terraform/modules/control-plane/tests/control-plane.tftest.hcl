# With the provider mocked: which inputs are refused.

mock_provider "aws" {
  source = "../../tests/mocks/aws"

  mock_data "aws_subnet" {
    defaults = { availability_zone = "eu-west-1a" }
  }
  override_resource {
    target          = aws_lb.this
    override_during = plan
    values          = { dns_name = "control.elb.example", arn = "arn:aws:elasticloadbalancing:eu-west-1:222222222222:loadbalancer/net/main/0a" }
  }
  override_resource {
    target          = aws_ebs_volume.data
    override_during = plan
    values          = { id = "vol-0a" }
  }
}

variables {
  create_secrets_key = false
}

run "values_out_of_bounds" {
  command = plan
  variables {
    cluster_id               = "Main"
    bucket_url               = "acme-main"
    control_role_arn         = "arn:aws:iam::222222222222:role/*"
    vpc_id                   = "0a"
    subnet_id                = "0a"
    availability_zone        = "eu-west-1"
    load_balancer_subnet_ids = []
    ami_id                   = "0a"
    instance_type            = "large"
    more_nodes               = [{ subnet_id = "0a", availability_zone = "a" }]
    data_volume_gb           = 1
    advertise                = ["https://control"]
    allowed_cidrs            = ["0.0.0.0/0"]
    endpoint_service         = { enabled = true, allowed_principals = ["*"] }
    trusted_issuers          = ["http://issuer"]
    token_audiences          = ["api://a b"]
    issuer_keys              = { "https://issuer" = "keys" }
    sts_endpoint             = "sts"
    google_credentials       = "{\"type\": \"service_account\"}"
    sts_regions              = []
    egress_cidrs             = ["sts"]
    access_log_bucket        = "Logs"
  }
  expect_failures = [
    var.cluster_id, var.bucket_url, var.control_role_arn, var.vpc_id, var.subnet_id, var.availability_zone, var.load_balancer_subnet_ids,
    var.ami_id, var.more_nodes, var.instance_type, var.data_volume_gb, var.advertise, var.allowed_cidrs, var.endpoint_service, var.trusted_issuers,
    var.token_audiences, var.issuer_keys, var.sts_endpoint, var.google_credentials,
    var.sts_regions, var.egress_cidrs, var.access_log_bucket,
  ]
}

run "no_word_about_a_key" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    create_secrets_key       = null
  }
  expect_failures = [aws_instance.this]
}

run "three_nodes" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    more_nodes               = [{ subnet_id = "subnet-0b", availability_zone = "eu-west-1b" }, { subnet_id = "subnet-0c", availability_zone = "eu-west-1c" }]
    secrets_key_arn          = "arn:aws:kms:eu-west-1:222222222222:key/0a"
    load_balancer_subnet_ids = ["subnet-0a", "subnet-0b", "subnet-0c"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
  }
  assert {
    condition     = [for i in aws_instance.this : i.subnet_id] == ["subnet-0a", "subnet-0b", "subnet-0c"]
    error_message = "There is one node in each zone."
  }
  assert {
    condition     = [for r in aws_route53_record.node : r.name] == [for i in ["1", "2", "3"] : "control-${i}.isthmus-main.internal"]
    error_message = "Each node has a name that stays."
  }
  assert {
    condition     = aws_lb.this.enable_cross_zone_load_balancing && aws_lb_target_group.this.health_check[0].path == "/readyz"
    error_message = "Each address of the load balancer leads to all nodes that are ready, because the leader may be in any zone."
  }
}

run "diskless_with_a_standby" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a", "subnet-0b"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    more_nodes               = [{ subnet_id = "subnet-0b", availability_zone = "eu-west-1b" }]
    secrets_key_arn          = "arn:aws:kms:eu-west-1:222222222222:key/0a"
    diskless                 = true
  }
  assert {
    condition     = length(aws_instance.this) == 2 && length(aws_ebs_volume.data) + length(aws_volume_attachment.data) + length(aws_route53_zone.nodes) == 0
    error_message = "There are two machines, without volumes or names."
  }
  assert {
    condition     = yamldecode(output.control_yaml).diskless && length(setintersection(keys(yamldecode(output.control_yaml)), ["data-dir", "peers", "journal"])) == 0
    error_message = "The nodes have no option that contradicts diskless."
  }
  assert {
    condition     = alltrue([for i in aws_instance.this : !strcontains(i.user_data, "isthmus-data-volume") && !strcontains(i.user_data, "RequiresMountsFor")]) && length(aws_vpc_security_group_ingress_rule.nodes) == 1
    error_message = "The service waits for no volume, and the standby may ask the leader."
  }
}

run "diskless_needs_a_key" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a", "subnet-0b"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    diskless                 = true
  }
  expect_failures = [aws_instance.this]
}

run "two_nodes_with_volumes" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a", "subnet-0b"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    more_nodes               = [{ subnet_id = "subnet-0b", availability_zone = "eu-west-1b" }]
    secrets_key_arn          = "arn:aws:kms:eu-west-1:222222222222:key/0a"
  }
  expect_failures = [aws_instance.this]
}

run "logins_of_other_clouds" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    trusted_issuers          = ["https://accounts.google.com", "https://sts.windows.net/11111111-2222-3333-4444-555555555555/"]
    token_audiences          = ["api://isthmus"]
    issuer_keys              = { "https://accounts.google.com" = "https://proxy.example/keys" }
    sts_endpoint             = "https://sts.example"
  }
  assert {
    condition = [for key in ["oidc-audience", "oidc-jwks", "sts-endpoint", "oidc-bound", "issue-bucket-tokens"] : jsonencode(try(yamldecode(output.control_yaml)[key], null))] == [
      "[\"api://isthmus\"]", "[\"https://accounts.google.com=https://proxy.example/keys\"]", "\"https://sts.example\"", "null", "null",
    ]
    error_message = "The control plane gets what is set, and nothing else."
  }
}

run "notice_webhook" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    notice_webhook           = "https://hooks.example/T0/secret"
  }
  assert {
    condition     = local.webhook_files[0].content == "ISTHMUS_NOTICE_WEBHOOK='https://hooks.example/T0/secret'\n" && local.webhook_files[0].permissions == "0600"
    error_message = "Only root can read the URL."
  }
  assert {
    condition     = !strcontains(output.control_yaml, "hooks.example")
    error_message = "No output has the URL."
  }
}

run "tokens_for_buckets" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    issue_bucket_tokens      = true
    google_credentials       = "{\"type\": \"external_account\"}"
  }
  assert {
    condition     = yamldecode(output.control_yaml)["issue-bucket-tokens"]
    error_message = "The control plane issues tokens."
  }
  assert {
    condition = { for f in yamldecode(aws_instance.this["1"].user_data).write_files : f.path => f.content if strcontains(f.path, "google") } == {
      "/etc/isthmus/google.json"                                  = "{\"type\": \"external_account\"}"
      "/etc/systemd/system/isthmus-control.service.d/google.conf" = "[Service]\nEnvironment=GOOGLE_APPLICATION_CREDENTIALS=/etc/isthmus/google.json\n"
    }
    error_message = "The service finds the credentials for Google."
  }
}

run "nodes_and_tenants_that_lack_something" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    more_nodes               = [{ subnet_id = "subnet-0b", availability_zone = "eu-west-1b" }, { subnet_id = "subnet-0c", availability_zone = "eu-west-1c" }]
    trusted_issuers          = ["https://sts.windows.net/11111111-2222-3333-4444-555555555555/"]
  }
  expect_failures = [aws_instance.this]
}

run "console" {
  command = plan
  variables {
    cluster_id               = "main"
    bucket_url               = "s3://acme-main?region=eu-west-1"
    control_role_arn         = "arn:aws:iam::222222222222:role/isthmus-main-control"
    vpc_id                   = "vpc-0a"
    subnet_id                = "subnet-0a"
    availability_zone        = "eu-west-1a"
    load_balancer_subnet_ids = ["subnet-0a"]
    ami_id                   = "ami-0a"
    sts_regions              = ["eu-west-1"]
    egress_cidrs             = ["10.0.0.0/16"]
    console_client_secret    = "secret"
    console = {
      host            = "isthmus.example.com"
      certificate_arn = "arn:aws:acm:eu-west-1:222222222222:certificate/0a"
      issuer          = "https://login.example.com"
      client_id       = "isthmus"
      allowed_cidrs   = ["10.0.0.0/8"]
    }
  }
  assert {
    condition     = yamldecode(output.control_yaml)["console-url"] == "https://isthmus.example.com:8443" && aws_lb_listener.console[0].protocol == "TLS"
    error_message = "Browsers reach the console through the load balancer, with TLS."
  }
  assert {
    condition     = [for f in yamldecode(aws_instance.this["1"].user_data).write_files : f.permissions if f.content == "secret"] == ["0600"]
    error_message = "Only root reads the secret's file."
  }
}
