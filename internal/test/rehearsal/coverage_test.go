package rehearsal

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// unread has the configured attributes that the world doesn't read, by reason. A block stands for all that is in it.
var unread = map[string]string{
	"it only describes, names or labels": `*.tags *.description *.name_prefix lb.name lb_target_group.name route53_zone.name route53_zone.comment
		ecs_service.propagate_tags ecr_repository.image_scanning_configuration s3_object.etag s3_object.content_type ssm_document.document_type
		iam_instance_profile.path`,
	"every resource has one, and the world reads it wherever AWS tells regions apart": `*.region`,
	"the stand-in knows the replicas of a key by their ARNs":                          `kms_key.multi_region kms_replica_key.primary_key_arn`,
	"it follows from an attribute that is read": `vpc.cidr_block vpc_endpoint_connection_accepter.vpc_endpoint_service_id
		lb_target_group.vpc_id lb_target_group.target_type lb_target_group_attachment.port ecs_service.load_balancer.container_name
		ecs_service.load_balancer.container_port ecs_service.service_registries.port volume_attachment.device_name
		appautoscaling_target.service_namespace appautoscaling_target.scalable_dimension
		ssm_association.automation_target_parameter_name ssm_association.targets.key
		s3_bucket_server_side_encryption_configuration.rule.apply_server_side_encryption_by_default.sse_algorithm`,
	"the world behaves as the value that the modules set": `lb.load_balancer_type lb_listener.protocol lb_listener.default_action.type lb_target_group.protocol
		lb_target_group.preserve_client_ip route53_record.type service_discovery_service.dns_config.routing_policy ecs_service.launch_type
		ecs_service.platform_version ecs_service.deployment_circuit_breaker ecs_service.network_configuration.assign_public_ip
		ecs_task_definition.network_mode ecs_task_definition.requires_compatibilities ecs_task_definition.runtime_platform.operating_system_family
		service_discovery_service.health_check_custom_config.failure_threshold vpc_endpoint.dns_options.dns_record_ip_type
		ssm_association.max_concurrency ssm_association.max_errors s3_bucket_server_side_encryption_configuration.rule.bucket_key_enabled`,
	"it is a time, and the world waits less than AWS": `*.timeouts lb_listener.tcp_idle_timeout_seconds lb_target_group.deregistration_delay
		lb_target_group.health_check.interval lb_target_group.health_check.healthy_threshold route53_record.ttl
		service_discovery_service.dns_config.dns_records.ttl ecs_service.health_check_grace_period_seconds ssm_association.wait_for_success_timeout_seconds`,
	"processes share this machine, and limits.py checks the sizes": `ecs_task_definition.cpu ecs_task_definition.memory instance.ami instance.instance_type
		instance.monitoring instance.ebs_optimized instance.root_block_device instance.metadata_options`,
	"it is about replacing, keeping or destroying, which Terraform does at moto": `*.force_destroy ecr_repository.force_delete
		ecr_repository.image_tag_mutability lb.enable_deletion_protection ecs_task_definition.skip_destroy
		instance.user_data_replace_on_change volume_attachment.stop_instance_before_detaching kms_key.deletion_window_in_days kms_key.enable_key_rotation
		kms_replica_key.deletion_window_in_days cloudwatch_log_group.retention_in_days dynamodb_table.deletion_protection_enabled`,
	"nothing is throttled or billed": `dynamodb_table.billing_mode`,
	"the example has no input for it": `cloudwatch_log_group.kms_key_id vpc_endpoint_service.private_dns_name lb_listener.certificate_arn lb_listener.ssl_policy
		lb_listener.alpn_policy eks_pod_identity_association iam_openid_connect_provider`,
}

// configured returns the paths of all attributes and blocks in a body.
func configured(body *hclsyntax.Body, prefix string) (paths []string) {
	for name := range body.Attributes {
		if !slices.Contains([]string{"count", "for_each", "depends_on", "provider"}, name) {
			paths = append(paths, prefix+"."+name)
		}
	}
	for _, block := range body.Blocks {
		name, inner := block.Type, block.Body
		if name == "dynamic" {
			name, inner = block.Labels[0], block.Body.Blocks[0].Body
		}
		if name != "lifecycle" {
			paths = append(append(paths, prefix+"."+name), configured(inner, prefix+"."+name)...)
		}
	}
	return paths
}

func covered(path string) bool {
	kind, attribute, _ := strings.Cut(path, ".")
	for _, listed := range unread {
		for entry := range strings.FieldsSeq(listed) {
			if strings.HasPrefix(path+".", strings.Replace(entry, "*", kind, 1)+".") {
				return true
			}
		}
	}
	// A security group or a table with rules of its own would open what the world keeps closed.
	inline := slices.Contains([]string{"ingress", "egress", "route"}, attribute)
	return (ignored[kind] != "" && !inline) || slices.Contains(strings.Fields(modelled[kind]), attribute)
}

func TestAllThatIsConfiguredIsModelledOrIgnored(t *testing.T) {
	for _, folder := range []string{
		"examples/two-accounts", "examples/two-regions", "internal/test/cloud/company/account", "terraform/modules/network", "terraform/modules/bucket",
		"terraform/modules/agent-group", "terraform/modules/control-plane", "terraform/modules/control-plane-endpoint",
	} {
		files, err := filepath.Glob("../../../" + folder + "/*.tf")
		if err != nil || len(files) == 0 {
			t.Fatalf("%s has no files: %v", folder, err)
		}
		for _, name := range files {
			text, err := os.ReadFile(name)
			file, problems := hclsyntax.ParseConfig(text, name, hcl.InitialPos)
			if err != nil || problems.HasErrors() {
				t.Fatal(err, problems)
			}
			for _, block := range file.Body.(*hclsyntax.Body).Blocks {
				if block.Type != "resource" {
					continue
				}
				for _, path := range configured(block.Body, strings.TrimPrefix(block.Labels[0], "aws_")) {
					if !covered(path) {
						t.Errorf("%s: %s is neither modelled nor ignored", block.DefRange(), path)
					}
				}
			}
		}
	}
}

func TestWhatIsInNeitherListIsNotCovered(t *testing.T) {
	for _, path := range []string{"network_acl.vpc_id", "security_group.ingress", "ecs_service.network_configuration.ipv6", "lb.subnet_mapping"} {
		if covered(path) {
			t.Errorf("%s counts as covered", path)
		}
	}
}
