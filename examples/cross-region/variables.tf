variable "bucket_name" {
  description = "Name of the bucket; must be globally unique."
  type        = string
  default     = "acme-main"

  validation {
    condition     = length(var.bucket_name) >= 3
    error_message = "bucket_name has at least 3 letters."
  }
}

variable "production_account_id" {
  description = "Account that produces, and owns the bucket."
  type        = string

  validation {
    condition     = can(regex("^[0-9]{12}$", var.production_account_id))
    error_message = "production_account_id has twelve digits."
  }
}

variable "analytics_account_id" {
  description = "Account that fetches."
  type        = string

  validation {
    condition     = can(regex("^[0-9]{12}$", var.analytics_account_id))
    error_message = "analytics_account_id has twelve digits."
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

variable "analytics_profile" {
  description = "Profile of the AWS configuration for the analytics account."
  type        = string
  default     = "analytics"

  validation {
    condition     = length(var.analytics_profile) > 0
    error_message = "analytics_profile is the name of a profile."
  }
}

variable "region" {
  description = "Region of the bucket and of production."
  type        = string
  default     = "eu-west-1"

  validation {
    condition     = can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.region))
    error_message = "region is a region of AWS."
  }
}

variable "analytics_region" {
  description = "Region of analytics."
  type        = string
  default     = "us-east-1"

  validation {
    condition     = can(regex("^[a-z]{2,}(-[a-z]+)+-[0-9]+$", var.analytics_region))
    error_message = "analytics_region is a region of AWS."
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

variable "analytics_vpc" {
  description = "The same for analytics. Its without_endpoints may also name a service of production's region, such as eu-west-1.s3."
  type = object({
    id                = string
    subnet_ids        = list(string)
    route_table_ids   = list(string)
    has_endpoints     = optional(bool, false)
    without_endpoints = optional(list(string), [])
  })

  validation {
    condition     = startswith(var.analytics_vpc.id, "vpc-")
    error_message = "analytics_vpc names a VPC, its private subnets and their route tables."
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

variable "analytics_image" {
  description = "The same image in analytics' account and region. null: analytics pulls image from production's region, and its repository must allow that."
  type        = string
  default     = null

  validation {
    condition     = var.analytics_image != ""
    error_message = "analytics_image is the name of an image."
  }
}

variable "agents" {
  description = "The number of agents of prod and of analytics, and inputs of module agent-group for all groups."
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
  description = "The pin of a control plane that runs already, as isthmus control prints it."
  type        = string
  default     = null

  validation {
    condition     = var.control_pin == null || can(regex("^sha256:[0-9a-f]{64}$", var.control_pin))
    error_message = "control_pin is sha256: and 64 hexadecimal digits."
  }
}

variable "control_cidrs" {
  description = "Addresses of a control plane that runs already, and of services without endpoints."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for c in var.control_cidrs : can(cidrhost(c, 0))])
    error_message = "control_cidrs are ranges such as 203.0.113.0/24."
  }
}

variable "control_plane" {
  description = "Creates two control nodes on Fargate in production. operator_cidrs reach them through a public load balancer in operator_subnet_ids. Set it before the first apply. null: the control plane already runs at control_endpoint."
  type = object({
    operator_cidrs      = optional(list(string), [])
    operator_subnet_ids = optional(list(string), [])
  })
  default = null

  validation {
    condition     = var.control_plane == null || try((length(var.control_plane.operator_cidrs) > 0) == (length(var.control_plane.operator_subnet_ids) > 0), false)
    error_message = "control_plane has both operator_cidrs and operator_subnet_ids, or neither."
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
