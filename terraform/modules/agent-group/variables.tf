variable "name" {
  description = "Name of the group."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", var.name))
    error_message = "name has lower-case letters, digits and dashes, at most 32: things of AWS are called by it."
  }
}

variable "cluster_id" {
  description = "Name of the cluster."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?$", var.cluster_id))
    error_message = "cluster_id has lower-case letters, digits, dots and dashes, at most 64."
  }
}

variable "roles" {
  description = "Roles of the agents: one or more of produce, fetch, jobs and mirror. Agents with jobs delete objects that are no longer needed, and belong in the bucket's account."
  type        = set(string)

  validation {
    condition     = length(var.roles) > 0 && alltrue([for r in var.roles : contains(["produce", "fetch", "jobs", "mirror"], r)])
    error_message = "roles are one or more of produce, fetch, jobs and mirror."
  }
}

variable "platform" {
  description = "Where agents run: ecs-fargate; eks-pod-identity, which creates the association but not the workload; ec2, which creates the instance profile; or none."
  type        = string
  default     = "ecs-fargate"

  validation {
    condition     = contains(["ecs-fargate", "ec2", "eks-pod-identity", "none"], var.platform)
    error_message = "platform is one of ecs-fargate, ec2, eks-pod-identity, none."
  }
}

variable "region" {
  description = "Region of the agents; null: the provider's."
  type        = string
  default     = null

  validation {
    condition     = var.region == null || can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.region))
    error_message = "region is a region of AWS, such as eu-west-1."
  }
}

variable "vpc_id" {
  description = "VPC of the agents."
  type        = string

  validation {
    condition     = can(regex("^vpc-[0-9a-f]+$", var.vpc_id))
    error_message = "vpc_id is the id of a VPC."
  }
}

variable "subnet_ids" {
  description = "Private subnets of the agents."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for s in var.subnet_ids : can(regex("^subnet-[0-9a-f]+$", s))])
    error_message = "subnet_ids are ids of subnets."
  }
}

variable "shares" {
  description = "Shares of the group at S3: output agent_config of module bucket, at the group's name. None: all are at Google Cloud or Azure."
  type = map(object({
    bucket      = string
    region      = string
    account_id  = string
    role_arns   = map(string)
    external_id = string
    kms_key_arn = optional(string)
  }))
  default  = {}
  nullable = false

  validation {
    condition     = alltrue([for s in values(var.shares) : can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", s.bucket))])
    error_message = "bucket is the name of a bucket at S3. Leave out shares at Google Cloud and Azure."
  }
}

variable "later_shares_of" {
  description = "Accounts whose later shares the agents can use without a change here: agents may assume every role there that is named for their cluster, group and roles, if the role trusts them."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for a in var.later_shares_of : can(regex("^[0-9]{12}$", a))])
    error_message = "later_shares_of are ids of accounts, with twelve digits each."
  }
}

variable "later_shares_path" {
  description = "Path of the roles that the accounts of later_shares_of create: role_path of their module bucket."
  type        = string
  default     = "/"

  validation {
    condition     = can(regex("^/([A-Za-z0-9+=,.@_-]+/)*$", var.later_shares_path))
    error_message = "later_shares_path begins and ends with a slash, such as /platform/."
  }
}

variable "control_plane" {
  description = "HOST:PORT of the control plane, and how agents log in to it: aws-sigv4 or aws-oidc. ca_file is a PEM file on the agents' machines, or pin the certificate's sha256:HEX. For another port than 443, also set control_plane_port."
  type = object({
    endpoint    = string
    auth_method = optional(string, "aws-sigv4")
    ca_file     = optional(string)
    pin         = optional(string)
  })

  validation {
    condition     = can(regex("^[A-Za-z0-9.-]+:[0-9]+$", var.control_plane.endpoint))
    error_message = "endpoint is HOST:PORT."
  }
  validation {
    condition     = contains(["aws-sigv4", "aws-oidc"], var.control_plane.auth_method)
    error_message = "auth_method is aws-sigv4 or aws-oidc."
  }
  validation {
    condition     = !(var.control_plane.ca_file != null && var.control_plane.pin != null)
    error_message = "ca_file or pin, not both."
  }
}

variable "credentials" {
  description = "How agents reach buckets: assume the roles that shares name for the group, ambient: with their own role, for shares that name none, or issued: like assume, but shares at Google and Azure with tokens of the control plane, which needs issue_bucket_tokens."
  type        = string
  default     = "assume"

  validation {
    condition     = contains(["assume", "ambient", "issued"], var.credentials)
    error_message = "credentials is assume, ambient or issued."
  }
}

variable "sts_endpoint" {
  description = "URL of STS, such as that of an interface endpoint without a private name; null: the region's."
  type        = string
  default     = null

  validation {
    condition     = var.sts_endpoint == null || can(regex("^https://[A-Za-z0-9.-]+(:[0-9]+)?$", var.sts_endpoint))
    error_message = "sts_endpoint is https://HOST."
  }
}

variable "control_plane_security_group_ids" {
  description = "Security groups that agents may reach, keyed by any name: that of the control plane's endpoint, and of STS's. None: control_plane_cidrs."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for s in values(var.control_plane_security_group_ids) : can(regex("^sg-[0-9a-f]+$", s))])
    error_message = "control_plane_security_group_ids are ids of security groups."
  }
}

variable "control_plane_cidrs" {
  description = "Addresses of a public control plane, and of STS where there is no endpoint for it. Agents reach nothing else by address."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.control_plane_cidrs : can(cidrhost(c, 0))])
    error_message = "control_plane_cidrs are ranges such as 203.0.113.0/24."
  }
}

variable "control_plane_port" {
  description = "Port of control_plane.endpoint. Agents may reach it, and 443, at control_plane_security_group_ids and control_plane_cidrs."
  type        = number
  default     = 443

  validation {
    condition     = var.control_plane_port > 0 && var.control_plane_port < 65536
    error_message = "control_plane_port is 1 to 65535."
  }
}

variable "other_cloud_cidrs" {
  description = "Addresses of Google Cloud or Azure that agents may reach by TLS, for shares in buckets there: those of the storage, and of its token services."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.other_cloud_cidrs : can(cidrhost(c, 0)) && !endswith(c, "/0")])
    error_message = "other_cloud_cidrs are ranges such as 199.36.153.8/30, and never everything."
  }
}

variable "other_cloud_security_groups" {
  description = "Number of further security groups that share other_cloud_cidrs, because AWS allows 60 rules in one: about one for every 40 ranges. 0: the ranges are in the agents' own group."
  type        = number
  default     = 0

  validation {
    condition     = contains([0, 1, 2, 3, 4], var.other_cloud_security_groups)
    error_message = "other_cloud_security_groups is 0 to 4, because a network interface has 5 security groups at most."
  }
}

variable "azure_tokens" {
  description = "Whether agents may get tokens that prove their identity to Azure, for shares in containers there."
  type        = bool
  default     = false
}

variable "platform_endpoints" {
  description = "For ecs-fargate: interface endpoints by which containers fetch their image (ecr.api, ecr.dkr) and write their log (logs). create adds them to subnet_ids, once per VPC. Without open_endpoints, everything else in the VPC then loses ECR, CloudWatch Logs and, if agents have secrets, Secrets Manager. security_group_ids names those of existing endpoints, keyed by any name, and add_ingress lets the agents in there. Neither: these services are reached through NAT, at addresses of control_plane_cidrs."
  type = object({
    create             = optional(bool, false)
    security_group_ids = optional(map(string), {})
    add_ingress        = optional(bool, false)
  })
  default = {}

  validation {
    condition     = alltrue([for s in values(var.platform_endpoints.security_group_ids) : can(regex("^sg-[0-9a-f]+$", s))])
    error_message = "security_group_ids are ids of security groups."
  }
}

variable "open_endpoints" {
  description = "Whether the endpoints that platform_endpoints and s3_gateway_endpoint create serve the whole VPC and all buckets. Set it unless the agents are alone in their VPC. The VPC must exist when Terraform plans."
  type        = bool
  default     = false
}

variable "iam_endpoint" {
  description = "Interface endpoint by which agents with the role jobs reach IAM, to end the access of deleted grants for tables. By default, create is true for such agents on ecs-fargate with shares at S3, and subnet_ids is one of the agents' subnets. Outside IAM's own region, whoever applies this needs the permission vpce:AllowMultiRegion."
  type = object({
    create     = optional(bool)
    subnet_ids = optional(list(string), [])
  })
  default  = {}
  nullable = false

  validation {
    condition     = alltrue([for s in var.iam_endpoint.subnet_ids : can(regex("^subnet-[0-9a-f]+$", s))])
    error_message = "subnet_ids are ids of subnets."
  }
}

variable "image" {
  description = "Image of isthmus, pinned by digest or version, and built for architecture; for ecs-fargate."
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

variable "cpu" {
  description = "CPU units of an agent; 1024 are one vCPU."
  type        = number
  default     = 1024

  validation {
    condition     = contains([512, 1024, 2048, 4096, 8192, 16384], var.cpu)
    error_message = "cpu is what Fargate offers: 512, 1024, 2048, 4096, 8192 or 16384."
  }
}

variable "memory" {
  description = "Memory of an agent in MiB."
  type        = number
  default     = 2048

  validation {
    condition     = var.memory >= 1024 && floor(var.memory) == var.memory
    error_message = "memory is a whole number of MiB, at least 1024."
  }
}

variable "agents" {
  description = "Number of agents, unless autoscaling is set."
  type        = number
  default     = 2

  validation {
    condition     = var.agents >= 1 && floor(var.agents) == var.agents
    error_message = "agents is a whole number of at least 1."
  }
}

variable "autoscaling" {
  description = "For ecs-fargate: the least and the most agents. Between them, AWS keeps the average agent below cpu_percent, and below mb_per_second of sent bytes."
  type        = object({ min = number, max = number, cpu_percent = optional(number, 60), mb_per_second = optional(number, 20) })
  default     = null

  validation {
    condition     = var.autoscaling == null || try(var.autoscaling.min >= 1 && var.autoscaling.max >= var.autoscaling.min && var.autoscaling.min % 1 == 0 && var.autoscaling.max % 1 == 0, false)
    error_message = "autoscaling has the whole numbers min and max. min is at least 1, and max at least min."
  }
  validation {
    condition     = var.autoscaling == null || try(var.autoscaling.cpu_percent >= 10 && var.autoscaling.cpu_percent < 100 && coalesce(var.autoscaling.mb_per_second, 1) > 0, false)
    error_message = "cpu_percent is at least 10 and below 100, and mb_per_second above 0."
  }
}

variable "wait_for_agents" {
  description = "For ecs-fargate: whether apply waits until the agents have logged in and reached their buckets, and fails if they don't. Their binding must exist by then."
  type        = bool
  default     = true
}

variable "options" {
  description = "More options of isthmus agent, by the name of the flag, such as { log-level = \"debug\" }. They replace the module's own. Separate the items of a list with commas. They aren't secret."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition     = alltrue([for name in keys(var.options) : can(regex("^[a-z][a-z0-9]*(-[a-z0-9]+)*$", name))])
    error_message = "options are named like flags, without the leading dashes, such as log-level."
  }
}

variable "metrics" {
  description = "Serve /metrics at this port, in plain text, to these ranges and security groups, and to that of create_client_security_group. null: only on loopback."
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

variable "role_name" {
  description = "Name of the agents' role and of their other resources; null: isthmus-agent-NAME. Set it if another cluster has a group of the same name in this account."
  type        = string
  default     = null

  validation {
    condition     = var.role_name == null || can(regex("^[A-Za-z][A-Za-z0-9_-]{0,57}$", var.role_name))
    error_message = "role_name has letters, digits, dashes and underscores, at most 58."
  }
}

variable "domain" {
  description = "For ecs-fargate: the private DNS zone in which the agents are kafka.DOMAIN; null: NAME.isthmus.internal. In the VPC, it hides all other names below DOMAIN."
  type        = string
  default     = null

  validation {
    condition     = var.domain == null || can(regex("^([a-z0-9]([a-z0-9-]*[a-z0-9])?[.])+[a-z]+$", var.domain))
    error_message = "domain is a name in lower case, such as prod.example.com."
  }
}

variable "kafka" {
  description = "Port for Kafka clients, and PEM files on the agents' machines for TLS; without them clients use plain text inside the VPC."
  type = object({
    port     = optional(number, 9092)
    tls_cert = optional(string)
    tls_key  = optional(string)
  })
  default = {}

  validation {
    condition     = var.kafka.port > 0 && var.kafka.port < 65536
    error_message = "port is 1 to 65535."
  }
  validation {
    condition     = (var.kafka.tls_cert == null) == (var.kafka.tls_key == null)
    error_message = "tls_cert and tls_key: both or neither."
  }
}

variable "tls_secrets" {
  description = "For ecs-fargate: TLS at the port of kafka. The ARNs of two secrets in Secrets Manager, with the PEM text of the certificate and of its key. The certificate must cover kafka.DOMAIN and *.kafka.DOMAIN, or only the host of load_balancer."
  type        = object({ cert_arn = string, key_arn = string })
  default     = null

  validation {
    condition     = var.tls_secrets == null || try(alltrue([for arn in values(var.tls_secrets) : can(regex("^arn:[a-z-]+:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[^:*?]+$", arn))]), false)
    error_message = "cert_arn and key_arn are ARNs of secrets."
  }
}

variable "kafka_logins" {
  description = "How the clients at the port of kafka must log in: scram, scram-sha-512, scram-sha-256, plain, oauthbearer, certificate, or none to serve everybody who reaches the port. Needed with the role produce or fetch."
  type        = list(string)
  default     = []

  validation {
    condition     = length(setsubtract(var.kafka_logins, ["scram", "scram-sha-512", "scram-sha-256", "plain", "oauthbearer", "certificate", "none"])) == 0
    error_message = "kafka_logins are scram, scram-sha-512, scram-sha-256, plain, oauthbearer, certificate and none."
  }
}

variable "kafka_listeners" {
  description = "More listeners for Kafka clients, by name, each with its own port, its logins, and the PEM files tls_cert and tls_key for TLS."
  type        = any # an object would drop misspelt attributes
  default     = {}

  validation {
    condition     = alltrue([for l in var.kafka_listeners : length(setsubtract(keys(l), ["port", "logins", "tls_cert", "tls_key"])) == 0])
    error_message = "A listener has only the attributes port, logins, tls_cert and tls_key."
  }
  validation {
    condition     = length(var.kafka_listeners) <= 7 && alltrue([for name in keys(var.kafka_listeners) : name != "default" && can(regex("^[a-z0-9]([a-z0-9-]{0,13}[a-z0-9])?$", name))])
    error_message = "There are at most 7 listeners. Their names have up to 15 lower-case letters, digits and dashes, and none is default."
  }
  validation {
    condition     = alltrue([for l in values(var.kafka_listeners) : try(l.port > 0 && l.port < 65536, false) && (try(l.tls_cert, null) == null) == (try(l.tls_key, null) == null)])
    error_message = "A listener has a port from 1 to 65535, and both tls_cert and tls_key or neither."
  }
  validation {
    condition     = length(setsubtract(flatten([for l in var.kafka_listeners : try(coalesce(l.logins), [])]), ["scram", "scram-sha-512", "scram-sha-256", "plain", "oauthbearer", "certificate", "none"])) == 0
    error_message = "logins are scram, scram-sha-512, scram-sha-256, plain, oauthbearer, certificate and none."
  }
}

variable "allow_plaintext_secrets" {
  description = "Allow the logins plain and oauthbearer at listeners without TLS, where passwords and tokens cross the VPC readable."
  type        = bool
  default     = false
}

variable "sources" {
  description = "Kafka clusters and schema registries to copy from: by name, the path of its file at the agents. Add a rule to security_group_id that lets agents reach each."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for name, file in var.sources : can(regex("^[a-z0-9][a-z0-9_-]{0,62}=/[^,]+$", "${name}=${file}"))])
    error_message = "sources has names in lower case and absolute paths without a comma, such as { corp = \"/etc/isthmus/corp.yaml\" }."
  }
}

variable "source_secrets" {
  description = "The same for ecs-fargate: by name, the ARN of a secret in Secrets Manager with the text of the file."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for name, arn in var.source_secrets : can(regex("^[a-z0-9][a-z0-9_-]{0,62}=arn:[a-z-]+:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[^:*?]+$", "${name}=${arn}"))])
    error_message = "source_secrets has names in lower case and ARNs of secrets."
  }
}

variable "msk" {
  description = "Clusters of Amazon MSK at which agents log in with IAM, keyed by any name, with the topics that they may read. * matches anything."
  type        = map(object({ cluster_arn = string, topics = set(string) }))
  default     = {}

  validation {
    condition     = alltrue([for c in var.msk : length(c.topics) > 0 && can(regex("^arn:[a-z-]+:kafka:[a-z0-9-]+:[0-9]{12}:cluster/[A-Za-z0-9_-]+/[A-Za-z0-9-]+$", c.cluster_arn))])
    error_message = "Each of msk has the ARN of a cluster, and topics."
  }
}

variable "kafka_client_security_group_ids" {
  description = "Security groups of Kafka clients, keyed by any name."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for s in values(var.kafka_client_security_group_ids) : can(regex("^sg-[0-9a-f]+$", s))])
    error_message = "kafka_client_security_group_ids are ids of security groups."
  }
}

variable "kafka_client_cidrs" {
  description = "Addresses of Kafka clients that have none of these security groups, such as those of a connected VPC. They reach every listener."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.kafka_client_cidrs : can(cidrnetmask(c)) && !endswith(c, "/0")])
    error_message = "kafka_client_cidrs are IPv4 ranges such as 10.0.0.0/16, and never everybody."
  }
}

variable "client_tasks" {
  description = "For ecs-fargate with create_client_security_group: whether to create two task definitions for clients, one with image and one with a repository for your own. They start nothing."
  type        = bool
  default     = false
}

variable "create_client_security_group" {
  description = "Whether to create a security group for Kafka clients. It reaches the agents' listeners and metrics, S3 and platform_endpoints."
  type        = bool
  default     = false
}

variable "load_balancer" {
  description = "For ecs-fargate, and groups without the role produce: one address for all agents, at a network load balancer. Agents advertise host, whose DNS record you create; null: the balancer's own name. cidrs may connect, and unless it is public, so may the clients' security groups. subnet_ids are by default the agents'. endpoint_service offers it to these accounts or roles by PrivateLink. public and endpoint_service need host, TLS and logins."
  type = object({
    host       = optional(string)
    public     = optional(bool, false)
    subnet_ids = optional(list(string), [])
    cidrs      = optional(list(string), [])
    endpoint_service = optional(object({
      allowed_principals = set(string)
      supported_regions  = optional(set(string))
    }))
  })
  default = null

  validation {
    condition     = try(var.load_balancer.host, null) == null || can(regex("^([a-z0-9]([a-z0-9-]*[a-z0-9])?[.])+[a-z][a-z0-9-]*$", var.load_balancer.host))
    error_message = "host is a name in lower case without a port, such as kafka.example.com."
  }
  validation {
    condition     = alltrue([for s in try(var.load_balancer.subnet_ids, []) : can(regex("^subnet-[0-9a-f]+$", s))])
    error_message = "subnet_ids are ids of subnets."
  }
  validation {
    condition     = alltrue([for c in try(var.load_balancer.cidrs, []) : can(cidrnetmask(c)) && !endswith(c, "/0")])
    error_message = "cidrs are IPv4 ranges such as 203.0.113.0/24, never everybody."
  }
  validation {
    condition     = var.load_balancer == null ? true : !var.load_balancer.public || (length(var.load_balancer.cidrs) > 0 && length(var.load_balancer.subnet_ids) > 0)
    error_message = "A public load_balancer needs the clients' ranges in cidrs, and public subnets in subnet_ids."
  }
  validation {
    condition     = alltrue([for p in try(var.load_balancer.endpoint_service.allowed_principals, []) : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:(root|role/.+)$", p))])
    error_message = "allowed_principals are ARNs of accounts or roles, never *."
  }
}

variable "deletion_protection" {
  description = "Whether AWS refuses to delete load_balancer, whose successor would have another name. Apply false before you remove it or change public."
  type        = bool
  default     = true
}

variable "gossip_port" {
  description = "TCP and UDP port for gossip among the group's agents; they exchange segments on the next port."
  type        = number
  default     = 7946

  validation {
    condition     = var.gossip_port > 0 && var.gossip_port < 65535
    error_message = "gossip_port is 1 to 65534."
  }
}

variable "s3_gateway_endpoint" {
  description = "Whether to create the VPC's gateway endpoint for S3, and its route tables. Without open_endpoints, it lets through only the shares' buckets and container images: everything that uses these tables loses the region's other buckets. It doesn't reach buckets in other regions."
  type = object({
    create          = optional(bool, false)
    route_table_ids = optional(list(string), [])
  })
  default = {}

  validation {
    condition     = !var.s3_gateway_endpoint.create || length(var.s3_gateway_endpoint.route_table_ids) > 0
    error_message = "s3_gateway_endpoint: name the route tables."
  }
}

variable "eks" {
  description = "For eks-pod-identity: cluster, namespace and service account of the agents."
  type = object({
    cluster         = string
    namespace       = string
    service_account = string
  })
  default = null

  validation {
    condition     = var.eks == null || try(length(var.eks.cluster) > 0, false)
    error_message = "eks names a cluster."
  }
}

variable "log_retention_days" {
  description = "Days for which logs are kept."
  type        = number
  default     = 365

  validation {
    condition     = contains([1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288, 3653], var.log_retention_days)
    error_message = "log_retention_days is one of the numbers that CloudWatch takes, such as 7, 30, 90 or 365."
  }
}

variable "log_kms_key_arn" {
  description = "Key of the logs; null: CloudWatch's own."
  type        = string
  default     = null

  validation {
    condition     = var.log_kms_key_arn == null || can(regex("^arn:[a-z-]+:kms:", var.log_kms_key_arn))
    error_message = "log_kms_key_arn is the ARN of a key."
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

variable "standby_region" {
  description = "For ecs-fargate: the second region of a pair, whose tasks may run as the agents' role too."
  type        = string
  default     = null

  validation {
    condition     = var.standby_region == null || can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.standby_region))
    error_message = "standby_region is a region of AWS, such as eu-central-1."
  }
}

variable "standby_of" {
  description = "For ecs-fargate in the second region of a pair: the source_role_arn of the same group in the first. Agents run as that role, so bindings and bucket roles admit them. It needs another role_name, for the other resources."
  type        = object({ source_role_arn = string })
  default     = null

  validation {
    condition     = var.standby_of == null || can(regex("^arn:[a-z-]+:iam::[0-9]{12}:role/", var.standby_of.source_role_arn))
    error_message = "source_role_arn is the ARN of a role."
  }
}

variable "waiting" {
  description = "For ecs-fargate: whether the cluster runs in the other region of its pair. Agents then can't log in, so ECS checks only that they run."
  type        = bool
  default     = false
}
