variable "orders_bucket_name" {
  description = "Name of the bucket on AWS; must be globally unique."
  type        = string
  default     = "acme-orders"

  validation {
    condition     = length(var.orders_bucket_name) >= 3
    error_message = "orders_bucket_name has at least 3 letters."
  }
}

variable "results_bucket_name" {
  description = "Name of the bucket on Google Cloud; must be globally unique."
  type        = string
  default     = "acme-results"

  validation {
    condition     = length(var.results_bucket_name) >= 3
    error_message = "results_bucket_name has at least 3 letters."
  }
}

variable "production_account_id" {
  description = "AWS account of production."
  type        = string

  validation {
    condition     = can(regex("^[0-9]{12}$", var.production_account_id))
    error_message = "production_account_id has twelve digits."
  }
}

variable "analytics_project_id" {
  description = "Google Cloud project of analytics."
  type        = string

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{4,28}[a-z0-9]$", var.analytics_project_id))
    error_message = "analytics_project_id is the id of a project."
  }
}

variable "production_profile" {
  description = "Profile of the AWS configuration for the production account."
  type        = string
  default     = "production"

  validation {
    condition     = length(var.production_profile) > 0
    error_message = "production_profile is the name of a profile."
  }
}

variable "region" {
  description = "AWS region of production and its bucket."
  type        = string
  default     = "eu-west-1"

  validation {
    condition     = can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.region))
    error_message = "region is a region of AWS."
  }
}

variable "location" {
  description = "Region or multi-region of the bucket on Google Cloud."
  type        = string
  default     = "europe-west1"

  validation {
    condition     = length(var.location) > 0
    error_message = "location is a region of Google Cloud."
  }
}

variable "production_vpc" {
  description = "VPC of production. Set has_endpoints before the first apply if it has endpoints for S3, ECR or logs. without_endpoints names services, such as sts, that it reaches at control_cidrs."
  type = object({
    id                = string
    subnet_ids        = list(string)
    route_table_ids   = list(string)
    has_endpoints     = optional(bool, false)
    without_endpoints = optional(list(string), [])
  })

  validation {
    condition     = startswith(var.production_vpc.id, "vpc-")
    error_message = "production_vpc names a VPC, its private subnets and their route tables."
  }
}

variable "gke_namespace" {
  description = "Namespace in which agents run on GKE, as service accounts isthmus-agent-GROUP; null: they run on machines."
  type        = string
  default     = null

  validation {
    condition     = var.gke_namespace == null || can(regex("^[a-z0-9-]+$", var.gke_namespace))
    error_message = "gke_namespace is the name of a namespace."
  }
}

variable "image" {
  description = "Image of isthmus in ECR, for the architecture of agents. make push prints one."
  type        = string

  validation {
    condition     = length(var.image) > 0
    error_message = "image is the name of an image."
  }
}

variable "agents" {
  description = "The number of agents of prod, and inputs of module agent-group for all groups on AWS."
  type = object({
    count        = optional(number, 2)
    cpu          = optional(number, 1024)
    memory       = optional(number, 2048)
    architecture = optional(string, "X86_64")
    options      = optional(map(string), {})
  })
  default = {}

  validation {
    condition     = var.agents.count >= 1
    error_message = "count is at least 1."
  }
}

variable "operators" {
  description = "IAM roles and users that are operators, by the name of their binding. None: the role isthmus-operators of production, which you create."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for a in values(var.operators) : can(regex("^arn:[a-z-]+:iam::[0-9]{12}:(role|user)/", a))])
    error_message = "operators are ARNs of IAM roles and users."
  }
}

variable "control_endpoint" {
  description = "HOST:PORT of a control plane that runs already."
  type        = string
  default     = null

  validation {
    condition     = var.control_endpoint == null || can(regex(":[0-9]+$", var.control_endpoint))
    error_message = "control_endpoint is HOST:PORT."
  }
}

variable "control_pin" {
  description = "The control plane's pin, as isthmus control prints it. With control_plane, leave it out: Terraform then reads the pin, and applies the access config."
  type        = string
  default     = null

  validation {
    condition     = var.control_pin == null || can(regex("^sha256:[0-9a-f]{64}$", var.control_pin))
    error_message = "control_pin is sha256: and 64 hexadecimal digits."
  }
}

variable "control_cidrs" {
  description = "Addresses of the control plane unless it is on Fargate, and of services without endpoints."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.control_cidrs : can(cidrhost(c, 0))])
    error_message = "control_cidrs are ranges such as 203.0.113.0/24."
  }
}

variable "google_cidrs" {
  description = "Addresses of Google's storage and token services, which production reaches through NAT; null: all ranges that Google publishes."
  type        = list(string)
  default     = null

  validation {
    condition     = var.google_cidrs == null ? true : length(var.google_cidrs) > 0
    error_message = "Name at least one range."
  }
}

variable "control_plane" {
  description = "Creates the control plane in production: on Fargate, or with ami_id, subnet_id and availability_zone on a machine. Choose before the first apply. The default instance_type needs an arm64 image. allowed_cidrs reach it through a load balancer in the public load_balancer_subnet_ids, and it reaches Google at egress_cidrs. null: it already runs at control_endpoint."
  type = object({
    load_balancer_subnet_ids = list(string)
    allowed_cidrs            = list(string)
    egress_cidrs             = list(string)
    ami_id                   = optional(string)
    subnet_id                = optional(string)
    availability_zone        = optional(string)
    instance_type            = optional(string, "m7g.large")
  })
  default = null

  validation {
    condition     = var.control_plane == null || try(length(var.control_plane.allowed_cidrs) > 0 && length(var.control_plane.egress_cidrs) > 0, false)
    error_message = "control_plane needs allowed_cidrs with the addresses of analytics, and egress_cidrs with those of Google."
  }
}

variable "deletion_protection" {
  description = "Whether terraform destroy stops before it touches what holds the records. Apply false first to remove everything."
  type        = bool
  default     = true
}

variable "delete_records" {
  description = "Whether terraform destroy empties the S3 bucket and deletes the keys, for good. Apply it with deletion_protection = false first."
  type        = bool
  default     = false
}
