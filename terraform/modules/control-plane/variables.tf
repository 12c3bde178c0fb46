variable "cluster_id" {
  description = "Name of the cluster: the first part of every key."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,15}[a-z0-9])?$", var.cluster_id))
    error_message = "cluster_id has lower-case letters, digits and dashes, at most 17: a load balancer is called by it."
  }
}

variable "bucket_url" {
  description = "The bucket of the control plane's journal, as isthmus control --bucket takes it: s3://BUCKET?region=REGION."
  type        = string

  validation {
    condition     = can(regex("^s3://[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](/[^?]*)?(\\?.*)?$", var.bucket_url))
    error_message = "bucket_url is s3://BUCKET/PREFIX?region=REGION."
  }
}

variable "control_role_arn" {
  description = "The role in the bucket's account with which the control plane writes its journal: output control_role_arn of module bucket."
  type        = string

  validation {
    condition     = can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", var.control_role_arn))
    error_message = "control_role_arn is the ARN of an IAM role."
  }
}

variable "vpc_id" {
  description = "VPC of the control plane."
  type        = string

  validation {
    condition     = can(regex("^vpc-[0-9a-f]+$", var.vpc_id))
    error_message = "vpc_id is the id of a VPC."
  }
}

variable "platform" {
  description = "Where the nodes run: ec2, or ecs-fargate, where they are diskless."
  type        = string
  default     = "ec2"

  validation {
    condition     = contains(["ec2", "ecs-fargate"], var.platform)
    error_message = "platform is ec2 or ecs-fargate."
  }
}

variable "image" {
  description = "For ecs-fargate: image of isthmus, pinned by digest or version, and built for architecture."
  type        = string
  default     = null

  validation {
    condition     = var.image == null || can(regex("(@sha256:[0-9a-f]{64}|:[^:/]+)$", var.image)) && !can(regex(":latest$", var.image))
    error_message = "image names a version or a digest, and not latest."
  }
}

variable "architecture" {
  description = "For ecs-fargate: the architecture that image is built for, X86_64 (amd64) or ARM64."
  type        = string
  default     = "X86_64"

  validation {
    condition     = contains(["X86_64", "ARM64"], var.architecture)
    error_message = "architecture is X86_64 or ARM64."
  }
}

variable "subnet_ids" {
  description = "For ecs-fargate: private subnets of the nodes."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for s in var.subnet_ids : can(regex("^subnet-[0-9a-f]+$", s))])
    error_message = "subnet_ids are ids of subnets."
  }
}

variable "tasks" {
  description = "For ecs-fargate: number of nodes. One leads, and the others are standbys."
  type        = number
  default     = 2

  validation {
    condition     = contains([1, 2, 3], var.tasks)
    error_message = "tasks is 1, 2 or 3."
  }
}

variable "cpu" {
  description = "For ecs-fargate: CPU units of a node; 1024 are one vCPU."
  type        = number
  default     = 1024

  validation {
    condition     = contains([512, 1024, 2048, 4096, 8192, 16384], var.cpu)
    error_message = "cpu is what Fargate offers: 512, 1024, 2048, 4096, 8192 or 16384."
  }
}

variable "memory" {
  description = "For ecs-fargate: memory of a node in MiB."
  type        = number
  default     = 4096

  validation {
    condition     = var.memory >= 1024 && floor(var.memory) == var.memory
    error_message = "memory is a whole number of MiB, at least 1024."
  }
}

variable "log_retention_days" {
  description = "For ecs-fargate and alarm: days for which logs are kept."
  type        = number
  default     = 365

  validation {
    condition     = contains([1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288, 3653], var.log_retention_days)
    error_message = "log_retention_days is one of the numbers that CloudWatch takes, such as 7, 30, 90 or 365."
  }
}

variable "log_kms_key_arn" {
  description = "For ecs-fargate and alarm: key of the logs; null: CloudWatch's own."
  type        = string
  default     = null

  validation {
    condition     = var.log_kms_key_arn == null || can(regex("^arn:[a-z-]+:kms:", var.log_kms_key_arn))
    error_message = "log_kms_key_arn is the ARN of a key."
  }
}

variable "subnet_id" {
  description = "For ec2: subnet of the control node and of its volume, which stays in that availability zone permanently."
  type        = string
  default     = null

  validation {
    condition     = var.subnet_id == null || can(regex("^subnet-[0-9a-f]+$", var.subnet_id))
    error_message = "subnet_id is the id of a subnet."
  }
}

variable "availability_zone" {
  description = "For ec2: availability zone of subnet_id."
  type        = string
  default     = null

  validation {
    condition     = var.availability_zone == null || can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+[a-z]$", var.availability_zone))
    error_message = "availability_zone is one such as eu-west-1a."
  }
}

variable "more_nodes" {
  description = "Two more control nodes, so that one of three may fail, or one or two standbys with diskless: their subnets and availability zones, which differ from the first one's. Needs secrets_key_arn, and a subnet of the load balancer in each zone."
  type        = list(object({ subnet_id = string, availability_zone = string }))
  default     = []

  validation {
    condition     = length(var.more_nodes) <= 2 && alltrue([for n in var.more_nodes : can(regex("^subnet-[0-9a-f]+$", n.subnet_id)) && can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+[a-z]$", n.availability_zone))])
    error_message = "more_nodes are at most two, each with the id of a subnet and its availability zone."
  }
}

variable "load_balancer_subnet_ids" {
  description = "Subnets of the load balancer: public ones when public is set."
  type        = list(string)

  validation {
    condition     = length(var.load_balancer_subnet_ids) > 0 && alltrue([for s in var.load_balancer_subnet_ids : can(regex("^subnet-[0-9a-f]+$", s))])
    error_message = "load_balancer_subnet_ids are ids of subnets, at least one."
  }
}

variable "ami_id" {
  description = "For ec2: image of the machine, with systemd, cloud-init and the package of isthmus. It needs the architecture of instance_type: arm64 by default."
  type        = string
  default     = null

  validation {
    condition     = var.ami_id == null || can(regex("^ami-[0-9a-f]+$", var.ami_id))
    error_message = "ami_id is the id of an image."
  }
}

variable "instance_type" {
  description = "For ec2: type of the machine. The default is arm64. For an image with the amd64 package, choose one such as m7i.large."
  type        = string
  default     = "m7g.large"

  validation {
    condition     = can(regex("^[a-z0-9-]+\\.[a-z0-9-]+$", var.instance_type))
    error_message = "instance_type is a type such as m7g.large."
  }
}

variable "diskless" {
  description = "Keep the log only in the bucket, without volumes. Needs secrets_key_arn, and ignores journal and data_volume_gb. To move an existing cluster, see docs/operate/control-nodes.md#without-a-disk."
  type        = bool
  default     = false
}

variable "create_log_table" {
  description = "Whether diskless nodes get a table in DynamoDB for the end of their log, with which they acknowledge sooner. The VPC needs a route to DynamoDB. To stop using it, set use_log_table instead."
  type        = bool
  default     = false
  nullable    = false
}

variable "use_log_table" {
  description = "Whether the nodes use the table of create_log_table. With false, their log returns to the bucket, and the table stays at no cost."
  type        = bool
  default     = true
  nullable    = false
}

variable "journal" {
  description = "Whether answers wait for the copy of the log in the bucket: sync, or async, which is faster and may lose the last second if the volumes are lost."
  type        = string
  default     = "sync"

  validation {
    condition     = contains(["async", "sync"], var.journal)
    error_message = "journal is async or sync."
  }
}

variable "secrets_key_arn" {
  description = "KMS key that encrypts the cluster's authority in the bucket, so that a restored control plane keeps its pin. Its policy must allow kms:GenerateDataKey and kms:Decrypt: on ec2 to control_role_arn, on ecs-fargate to the output source_role_arn. The nodes must reach KMS."
  type        = string
  default     = null

  validation {
    condition     = var.secrets_key_arn == null || can(regex("^arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/[A-Za-z0-9-]+$", var.secrets_key_arn))
    error_message = "secrets_key_arn is the ARN of a KMS key."
  }
}

variable "create_secrets_key" {
  description = "Whether to create that key. By default, true on ecs-fargate without secrets_key_arn. On ec2, set this or secrets_key_arn, and control_role_arn must be in this account. Only a cluster that already runs without a key can have false."
  type        = bool
  default     = null
}

variable "multi_region_secrets_key" {
  description = "Whether a new secrets key can have replicas in other regions. A key that exists stays as it is, because AWS can't convert it."
  type        = bool
  default     = false
}

variable "secrets_key_replica_region" {
  description = "Region that gets a replica of the created secrets key, with the same policy; null: none. It needs a multi-Region key."
  type        = string
  default     = null

  validation {
    condition     = var.secrets_key_replica_region == null || can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.secrets_key_replica_region))
    error_message = "secrets_key_replica_region is a region of AWS, such as eu-central-1."
  }
}

variable "recovery_role_arns" {
  description = "Roles of this account that may use the created secrets key and the log table, as far as their own policies allow, for isthmus control restore. Each can make itself an operator."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.recovery_role_arns : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$", a))])
    error_message = "recovery_role_arns are ARNs of IAM roles, without wildcards."
  }
}

variable "access" {
  description = "The stored access config that the nodes apply: output access of module bucket. An apply fails if the nodes refuse a part of it, so whoever plans must be allowed to read CLUSTER/meta/pin. null: an operator runs isthmus apply."
  type        = object({ hash = string })
  default     = null

  validation {
    condition     = var.access == null || can(regex("^sha256:[0-9a-f]{64}$", var.access.hash))
    error_message = "hash is sha256: and 64 hexadecimal digits."
  }
}

variable "publish_pin" {
  description = "Whether the leader writes its pin to the bucket, and Terraform waits for the nodes and reads it into the output pin. Whoever plans must be allowed to read CLUSTER/meta/pin."
  type        = bool
  default     = false
}

variable "systems_manager" {
  description = "For ec2: whether Systems Manager may open shells and run commands on the nodes. The image needs its agent, and the nodes must reach ssm and ssmmessages. Whoever may start a session there can become an operator."
  type        = bool
  default     = false
}

variable "options" {
  description = "More options of isthmus control, by the name of the flag, such as { log-level = \"debug\" }. They replace the module's own. Separate the items of a list with commas. They aren't secret."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition     = alltrue([for name in keys(var.options) : can(regex("^[a-z][a-z0-9]*(-[a-z0-9]+)*$", name))])
    error_message = "options are named like flags, without the leading dashes, such as log-level."
  }
}

variable "metrics" {
  description = "Serve /metrics at this port, in plain text, to these ranges and security groups. null: only on loopback."
  type = object({
    port               = optional(number, 9464)
    cidrs              = optional(list(string), [])
    security_group_ids = optional(map(string), {})
  })
  default = null

  validation {
    condition     = var.metrics == null || try(var.metrics.port > 1023 && var.metrics.port < 65536 && alltrue([for c in var.metrics.cidrs : can(cidrhost(c, 0)) && !endswith(c, "/0")]), false)
    error_message = "metrics has a port from 1024 to 65535, and ranges such as 10.0.0.0/16, never everybody."
  }
}

variable "alarm" {
  description = "Who is notified of the problems of isthmus status, of a silent control plane, and of grants and certificates that end: an email address, or a topic of SNS in this region. The nodes must reach CloudWatch Logs."
  type        = object({ email = optional(string), topic_arn = optional(string) })
  default     = null

  validation {
    condition     = var.alarm == null || try((var.alarm.email == null) != (var.alarm.topic_arn == null), false)
    error_message = "alarm has either an email or a topic_arn."
  }
  validation {
    condition     = try(var.alarm.email, null) == null || can(regex("^[^@\\s,;:<>]+@[^@\\s,;:<>]+\\.[^@\\s,;:<>]+$", var.alarm.email))
    error_message = "The alarm's email is one address, such as ops@example.com. For several, use a topic of SNS."
  }
  validation {
    condition     = try(var.alarm.topic_arn, null) == null || can(regex("^arn:[a-z-]+:sns:[a-z0-9-]+:[0-9]{12}:[\\w-]+$", var.alarm.topic_arn))
    error_message = "The alarm's topic is the ARN of a standard topic of SNS, such as arn:aws:sns:eu-west-1:222222222222:pager. CloudWatch can't notify a FIFO topic."
  }
}

variable "notice_webhook" {
  description = "URL that gets a POST 14, 3 and 1 days before a grant ends. egress_cidrs must include its address. It is in the machines' user data or the task definition, which everybody with ec2:DescribeInstanceAttribute or ecs:DescribeTaskDefinition can read."
  type        = string
  default     = null
  sensitive   = true

  validation {
    condition     = var.notice_webhook == null || can(regex("^https://[^\\s']+$", var.notice_webhook))
    error_message = "notice_webhook is a URL that begins with https://, without spaces and single quotes."
  }
}

variable "data_volume_gb" {
  description = "Size of the volume that holds the log."
  type        = number
  default     = 50

  validation {
    condition     = var.data_volume_gb >= 10 && floor(var.data_volume_gb) == var.data_volume_gb
    error_message = "data_volume_gb is a whole number of at least 10."
  }
}

variable "advertise" {
  description = "Names of the control plane besides the load balancer's, for its certificate."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for n in var.advertise : can(regex("^[A-Za-z0-9.-]+$", n))])
    error_message = "advertise are names of hosts."
  }
}

variable "public" {
  description = "Whether the load balancer is reached from the internet; otherwise from its VPC and through the endpoint service."
  type        = bool
  default     = false
}

variable "allowed_cidrs" {
  description = "Addresses that may reach the control plane: the NAT addresses of the agents' VPCs when public."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.allowed_cidrs : can(cidrhost(c, 0)) && !endswith(c, "/0")])
    error_message = "allowed_cidrs are ranges such as 203.0.113.0/24, and never everybody."
  }
}

variable "operator_cidrs" {
  description = "Addresses in the internet that may reach the control plane, through a second, public load balancer: those of operators and invited accounts. Removing the last one needs deletion_protection = false."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.operator_cidrs : can(cidrnetmask(c)) && !endswith(c, "/0")])
    error_message = "operator_cidrs are IPv4 ranges such as 203.0.113.7/32, and never everybody."
  }
}

variable "operator_subnet_ids" {
  description = "Public subnets of that load balancer, one in each zone of the nodes."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for s in var.operator_subnet_ids : can(regex("^subnet-[0-9a-f]+$", s))])
    error_message = "operator_subnet_ids are ids of subnets."
  }
}

variable "endpoint_service" {
  description = "PrivateLink: whether agents' accounts may create an endpoint, and which principals. Each endpoint must then be accepted."
  type = object({
    enabled            = optional(bool, false)
    allowed_principals = optional(set(string), [])
    private_dns_name   = optional(string)
    supported_regions  = optional(set(string))
  })
  default = {}

  validation {
    condition     = alltrue([for p in var.endpoint_service.allowed_principals : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:(root|role/.+)$", p))])
    error_message = "allowed_principals are ARNs of accounts or roles, never *."
  }
}

variable "trusted_issuers" {
  description = "Issuers whose tokens are accepted for logins: that of each AWS account for aws-oidc, https://accounts.google.com for google-oidc, and https://sts.windows.net/TENANT/ for azure-oidc."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for i in var.trusted_issuers : startswith(i, "https://")])
    error_message = "trusted_issuers are https URLs."
  }
}

variable "token_audiences" {
  description = "Audiences that tokens of Azure must have: the URI of the app that is registered for the control plane, such as api://ID."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.token_audiences : can(regex("^[^\\s,]+$", a))])
    error_message = "token_audiences are URIs or ids of apps, without spaces and commas."
  }
}

variable "bound_tokens" {
  description = "Whether tokens must be bound to one login. The roles of agents in AWS then need sts:TagGetWebIdentityToken. Not with tenants of Azure."
  type        = bool
  default     = false
}

variable "issuer_keys" {
  description = "By issuer, the URL of its keys, for networks that don't reach the issuer."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for issuer, url in var.issuer_keys : startswith(issuer, "https://") && startswith(url, "https://")])
    error_message = "issuer_keys are https URLs by the https URL of their issuer."
  }
}

variable "sts_endpoint" {
  description = "URL of STS, for networks that don't reach that of each region; null: those."
  type        = string
  default     = null

  validation {
    condition     = var.sts_endpoint == null || can(regex("^https://", var.sts_endpoint))
    error_message = "sts_endpoint is an https URL."
  }
}

variable "issue_bucket_tokens" {
  description = "Whether the control plane issues tokens for shares at Google and Azure to agents with credentials issued. Its own identity there can then read, write and delete the records of these shares."
  type        = bool
  default     = false
}

variable "google_credentials" {
  description = "For issue_bucket_tokens at Google: the file that gcloud iam workload-identity-pools create-cred-config --aws --enable-imdsv2 writes. null: the machine's image has credentials."
  type        = string
  default     = null

  validation {
    condition     = var.google_credentials == null || try(jsondecode(var.google_credentials).type == "external_account", false)
    error_message = "google_credentials is the text of a file of gcloud iam workload-identity-pools create-cred-config. Keys of service accounts don't belong here, because everything on the machine can read them."
  }
}

variable "sts_regions" {
  description = "Regions whose STS verifies aws-sigv4 logins."
  type        = list(string)

  validation {
    condition     = length(var.sts_regions) > 0 && alltrue([for r in var.sts_regions : can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", r))])
    error_message = "sts_regions are regions of AWS, at least one."
  }
}

variable "egress_cidrs" {
  description = "Addresses that the control plane may reach by TLS: those of STS, of KMS if secrets_key_arn is set, or of their VPC endpoints, and of trusted_issuers. platform_endpoints can name the endpoints instead."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.egress_cidrs : can(cidrhost(c, 0))])
    error_message = "egress_cidrs are ranges such as 10.0.0.0/16."
  }
}

variable "platform_endpoints" {
  description = "Security groups of the VPC's endpoints, keyed by any name, which the nodes may reach: those of STS and KMS, for ecs-fargate of ECR and logs, and those of Systems Manager. add_ingress lets the nodes in there."
  type = object({
    security_group_ids = optional(map(string), {})
    add_ingress        = optional(bool, false)
  })
  default = {}

  validation {
    condition     = alltrue([for s in values(var.platform_endpoints.security_group_ids) : can(regex("^sg-[0-9a-f]+$", s))])
    error_message = "security_group_ids are ids of security groups."
  }
}

variable "console" {
  description = "The console with single sign-on, at a port of the load balancer. host is a name for the load balancer that the ACM certificate covers. allowed_cidrs may reach it, and so may the accounts of endpoint_service. egress_cidrs must include the issuer."
  type = object({
    host            = string
    certificate_arn = string
    issuer          = string
    client_id       = string
    allowed_cidrs   = list(string)
    port            = optional(number, 8443)
    scopes          = optional(list(string), ["email", "profile"])
  })
  default = null

  validation {
    condition = var.console == null || try(
      can(regex("^[a-z0-9.-]+$", var.console.host)) && can(regex("^arn:[a-z-]+:acm:", var.console.certificate_arn)) && startswith(var.console.issuer, "https://") &&
      var.console.client_id != "" && var.console.port != 443 && alltrue([for c in var.console.allowed_cidrs : can(cidrhost(c, 0))]),
    false)
    error_message = "console needs a host name, the ARN of an ACM certificate, an issuer with https://, a client_id, ranges such as 10.0.0.0/16, and a port other than 443, which agents use."
  }
}

variable "console_client_secret" {
  description = "The console's secret at its provider. It is in the machines' user data and in Terraform's state, so prefer a public client, which has none."
  type        = string
  default     = null
  sensitive   = true

  validation {
    condition     = var.console_client_secret != ""
    error_message = "console_client_secret is empty: leave it out for a client without a secret."
  }
}

variable "deletion_protection" {
  description = "Whether the load balancers, the log table and the created secrets key refuse to be destroyed."
  type        = bool
  default     = true
}

variable "delete_records" {
  description = "Whether the created secrets key, its replica and a log table in use can be deleted. It counts only with deletion_protection = false. Apply it before you destroy."
  type        = bool
  default     = false
}

variable "access_log_bucket" {
  description = "Deprecated, has no effect: a network load balancer writes access logs only for TLS listeners, and TLS terminates in the control plane. isthmus audit shows who called; flow logs of the VPC have the connections."
  type        = string
  default     = null

  validation {
    condition     = var.access_log_bucket == null || can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.access_log_bucket))
    error_message = "access_log_bucket is the name of a bucket."
  }
}

variable "permissions_boundary" {
  description = "Permissions boundary of the roles; null: none."
  type        = string
  default     = null

  validation {
    condition     = var.permissions_boundary == null || can(regex("^arn:[a-z-]+:iam::[0-9]{12}:policy/", var.permissions_boundary))
    error_message = "permissions_boundary is the ARN of a policy."
  }
}

variable "role_path" {
  description = "Path of the roles. A change replaces them."
  type        = string
  default     = "/"

  validation {
    condition     = can(regex("^/([A-Za-z0-9+=,.@_-]+/)*$", var.role_path))
    error_message = "role_path begins and ends with a slash, such as /platform/."
  }
}

variable "tags" {
  description = "Tags for all resources."
  type        = map(string)
  default     = {}

  validation {
    condition     = length(var.tags) <= 45
    error_message = "AWS allows at most 50 tags, and some are set here."
  }
}

variable "pair" {
  description = "For ecs-fargate: the outputs copying of the two buckets of a pair. isthmus standby run then runs beside the nodes, as the role isthmus-CLUSTER-standby, which must be among recovery_role_arns of both buckets."
  type        = list(object({ url = string, policy_json = string }))
  default     = []

  validation {
    condition     = contains([0, 2], length(var.pair))
    error_message = "pair has two buckets."
  }
}

variable "standby" {
  description = "Whether these are the nodes of a pair's second region. They never begin a new cluster, and run as the role isthmus-CLUSTER-standby-node."
  type        = bool
  default     = false
}

variable "waiting" {
  description = "Whether the cluster runs in the other region of its pair. An apply then expects no leader's report here, silence raises no alarm, and isthmus standby run checks this region's secrets key instead of its replica."
  type        = bool
  default     = false
}
