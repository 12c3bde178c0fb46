# One VPC in each account, new or existing. They aren't connected.

data "aws_availability_zones" "production" {
  #checkov:skip=CKV_AWS_394:terraform_data.zone_ids keeps the zones of the first apply
  provider = aws.production

  filter {
    name   = "zone-type"
    values = ["availability-zone"]
  }
}

data "aws_availability_zones" "analytics" {
  #checkov:skip=CKV_AWS_394:terraform_data.zone_ids keeps the zones of the first apply
  provider = aws.analytics

  filter {
    name   = "zone-type"
    values = ["availability-zone"]
  }
}

data "aws_subnet" "production" {
  provider = aws.production
  for_each = toset(var.production_vpc == null ? [] : var.production_vpc.subnet_ids)

  id = each.key
}

data "aws_subnet" "analytics" {
  provider = aws.analytics
  for_each = toset(var.analytics_vpc == null ? [] : var.analytics_vpc.subnet_ids)

  id = each.key
}

locals {
  # Accounts may list these zones, but Fargate is missing or limited there. The last two have no PrivateLink to other regions.
  limited_zone_ids = concat(["use1-az3", "usw1-az2", "apne1-az3"], local.two_regions ? ["apne2-az2", "apne2-az4"] : [])

  # Within a region, PrivateLink needs a zone that both VPCs have, so a new VPC prefers the zones of an existing one.
  shared_zone_ids = setintersection(data.aws_availability_zones.production.zone_ids, data.aws_availability_zones.analytics.zone_ids)
  common_zone_ids = setsubtract(local.two_regions ? toset(data.aws_availability_zones.production.zone_ids) : local.shared_zone_ids, local.limited_zone_ids)
  used_zone_ids   = [for s in concat(values(data.aws_subnet.production), values(data.aws_subnet.analytics)) : s.availability_zone_id]
  zone_ids        = [for i, id in terraform_data.zone_ids.input : id if i < var.zones]

  services = ["s3", "ecr.api", "ecr.dkr", "logs", "sts"]
}

# The state keeps the order, so that a zone that AWS adds later moves no subnet.
resource "terraform_data" "zone_ids" {
  input = distinct(concat(sort(setintersection(local.common_zone_ids, local.used_zone_ids)), sort(local.common_zone_ids)))

  lifecycle {
    ignore_changes = [input]
  }
}

module "production_network" {
  source = "../../terraform/modules/network"

  providers = { aws = aws.production }
  name      = "isthmus-production"
  tags      = var.tags
  existing  = var.production_vpc
  cidr      = var.cidrs.production
  zone_ids  = local.zone_ids
  public    = length(local.public_cidrs) + length(var.guests) > 0

  services = setsubtract(concat(
    local.services,
    ["kms"],
    local.standby_kms,
    local.standby_s3,
    local.has_log_table ? ["dynamodb"] : [],
    var.control_on_ec2 == null ? [] : ["ssm", "ssmmessages"],
    contains(keys(var.tls), "prod") || length(local.source_secrets) + length(var.guests) > 0 ? ["secretsmanager"] : [],
  ), var.without_endpoints.production.services)
}

module "analytics_network" {
  source = "../../terraform/modules/network"

  providers = { aws = aws.analytics }
  name      = "isthmus-analytics"
  tags      = var.tags
  existing  = var.analytics_vpc
  cidr      = var.cidrs.analytics
  zone_ids  = local.analytics_zone_ids

  services = setsubtract(concat(
    local.services,
    local.services_across_regions,
    local.standby_s3,
    contains(keys(var.tls), "analytics") ? ["secretsmanager"] : [],
  ), var.without_endpoints.analytics.services)
}
