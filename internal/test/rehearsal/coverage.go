package rehearsal

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// modelled has the attributes that the world reads, by type of resource without aws_.
var modelled = map[string]string{
	"vpc":                     "enable_dns_support enable_dns_hostnames",
	"subnet":                  "vpc_id cidr_block availability_zone_id",
	"route_table_association": "subnet_id route_table_id",
	"route":                   "route_table_id destination_cidr_block gateway_id nat_gateway_id",
	"nat_gateway":             "subnet_id allocation_id",

	"vpc_security_group_ingress_rule": "security_group_id ip_protocol from_port to_port cidr_ipv4 referenced_security_group_id",
	"vpc_security_group_egress_rule":  "security_group_id ip_protocol from_port to_port cidr_ipv4 referenced_security_group_id prefix_list_id",
	prefixList:                        "name",

	"vpc_endpoint": "vpc_id vpc_endpoint_type service_name service_region subnet_ids route_table_ids security_group_ids private_dns_enabled policy " +
		"dns_options dns_options.private_dns_only_for_inbound_resolver_endpoint",
	"vpc_endpoint_service":                   "acceptance_required network_load_balancer_arns supported_regions",
	"vpc_endpoint_service_allowed_principal": "vpc_endpoint_service_id principal_arn",
	"vpc_endpoint_connection_accepter":       "vpc_endpoint_id",

	"lb":                         "internal subnets security_groups enable_cross_zone_load_balancing enforce_security_group_inbound_rules_on_private_link_traffic",
	"lb_listener":                "load_balancer_arn port default_action default_action.target_group_arn",
	"lb_target_group":            "port health_check health_check.protocol health_check.port health_check.path",
	"lb_target_group_attachment": "target_group_arn target_id",

	"service_discovery_private_dns_namespace": "name vpc",
	"service_discovery_service":               "name dns_config dns_config.namespace_id dns_config.dns_records dns_config.dns_records.type health_check_custom_config",
	"route53_zone":                            "vpc vpc.vpc_id",
	"route53_record":                          "zone_id name records",

	"iam_role":                   "name path description assume_role_policy max_session_duration permissions_boundary tags",
	"iam_policy":                 "name policy",
	"iam_role_policy":            "role name policy",
	"iam_role_policy_attachment": "role policy_arn",
	"iam_instance_profile":       "name role",
	"kms_key":                    "policy",
	"kms_replica_key":            "policy",
	"ecr_repository_policy":      "repository policy",
	"ecr_repository":             "name",
	"cloudwatch_log_group":       "name",

	"s3_bucket":        "bucket",
	"s3_bucket_policy": "bucket policy",
	"s3_object":        "bucket key content server_side_encryption",
	"s3_bucket_server_side_encryption_configuration": "bucket rule rule.apply_server_side_encryption_by_default " +
		"rule.apply_server_side_encryption_by_default.kms_master_key_id",

	"dynamodb_table":           "name hash_key attribute attribute.name attribute.type",
	"dynamodb_resource_policy": "resource_arn policy",

	"ecs_task_definition": "family container_definitions task_role_arn execution_role_arn runtime_platform runtime_platform.cpu_architecture",
	"ecs_service": "name cluster task_definition desired_count wait_for_steady_state load_balancer load_balancer.target_group_arn " +
		"network_configuration network_configuration.subnets network_configuration.security_groups service_registries service_registries.registry_arn",

	"appautoscaling_target": "resource_id min_capacity max_capacity",

	"instance":          "subnet_id vpc_security_group_ids iam_instance_profile user_data",
	"volume_attachment": "instance_id volume_id",
	"ssm_document":      "name content",
	"ssm_association":   "name parameters targets targets.values",
}

// ignored has the types of resources of which the world reads no configured attribute, each with the reason.
var ignored = map[string]string{
	"security_group":   "only its rules count",
	"route_table":      "only its routes count",
	"internet_gateway": "only routes to it count",
	"eip":              "only its address counts",
	"ebs_volume":       "its attachment becomes a folder",
	"ecs_cluster":      "it only groups services",
	"kms_alias":        "keys are named by ARN",
	"terraform_data":   "it exists only in the state",

	"appautoscaling_policy":        "no load changes the number of tasks",
	"cloudwatch_log_stream":        "moto keeps its events",
	"cloudwatch_log_metric_filter": "the story matches its pattern against the log",
	"cloudwatch_metric_alarm":      "the story finds its filter and its topic, and nothing evaluates it",
	"sns_topic":                    "nothing is sent",
	"sns_topic_policy":             "nothing is sent",
	"sns_topic_subscription":       "nothing is sent",

	"secretsmanager_secret":             "tasks get secrets from moto",
	"secretsmanager_secret_version":     "tasks get secrets from moto",
	"s3_bucket_versioning":              "the stand-in keeps no old versions",
	"s3_bucket_lifecycle_configuration": "nothing gets a day old",
	"s3_bucket_logging":                 "it changes no access",
	"s3_bucket_ownership_controls":      "the stand-in has no access control lists",
	"s3_bucket_public_access_block":     "the stand-in serves nobody without a signature",
}

// Describe lists the modelled attributes in a state file. Each difference between AWS and moto in them can become a rule of the rehearsal.
func Describe(file string) (string, error) {
	s, err := readState(file)
	var lines []string
	for _, r := range s {
		values := attributes{}
		for name := range strings.FieldsSeq(modelled[r.kind]) {
			if r.text(name) != "" {
				values[name] = r.attributes[name]
			}
		}
		if text, failed := json.Marshal(values); failed != nil {
			return "", failed
		} else if len(values) > 0 {
			lines = append(lines, fmt.Sprintf("%s %s\n", r.address, text))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, ""), err
}
