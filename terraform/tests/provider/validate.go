package main

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"github.com/hashicorp/terraform-plugin-go/tfprotov5"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// policies are the attributes that hold a policy of IAM.
var policies = []string{"policy", "assume_role_policy"}

// names are what the clouds' documentation allows as names that the modules derive from others.
var names = map[string]*regexp.Regexp{
	"google_service_account.account_id":                                             regexp.MustCompile(`^[a-z][a-z0-9-]{4,28}[a-z0-9]$`),
	"google_service_account.display_name":                                           regexp.MustCompile(`^.{0,100}$`),
	"google_service_account.description":                                            regexp.MustCompile(`^.{0,256}$`),
	"google_project_iam_custom_role.role_id":                                        regexp.MustCompile(`^[a-zA-Z0-9_.]{3,64}$`),
	"google_iam_workload_identity_pool.workload_identity_pool_id":                   regexp.MustCompile(`^[a-z0-9-]{4,32}$`),
	"google_iam_workload_identity_pool_provider.workload_identity_pool_provider_id": regexp.MustCompile(`^[a-z0-9-]{4,32}$`),
	"google_iam_workload_identity_pool_provider.description":                        regexp.MustCompile(`^.{0,256}$`),
	"azurerm_user_assigned_identity.name":                                           regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{2,127}$`),
	"azurerm_federated_identity_credential.name":                                    regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{2,119}$`),
}

// ValidateResourceTypeConfig refuses values that the real providers accept but the clouds reject, where known.
func (p *provider) ValidateResourceTypeConfig(_ context.Context, r *tfprotov5.ValidateResourceTypeConfigRequest) (*tfprotov5.ValidateResourceTypeConfigResponse, error) {
	config, err := r.Config.Unmarshal(p.resources[r.TypeName].ValueType())
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", r.TypeName, err)
	}
	var fields map[string]tftypes.Value
	if err := config.As(&fields); err != nil {
		return nil, fmt.Errorf("read %s: %w", r.TypeName, err)
	}
	answer := &tfprotov5.ValidateResourceTypeConfigResponse{}
	refuse := func(attribute, why string) {
		answer.Diagnostics = append(answer.Diagnostics, &tfprotov5.Diagnostic{
			Severity: tfprotov5.DiagnosticSeverityError, Summary: "The cloud refuses this " + r.TypeName, Detail: why,
			Attribute: tftypes.NewAttributePath().WithAttributeName(attribute),
		})
	}
	for _, name := range policies {
		if text := known(fields[name]); text != "" && hasNull(text) {
			refuse(name, "A policy may not hold null: leave the key out. "+text)
		}
	}
	for name := range fields {
		pattern := names[r.TypeName+"."+name]
		if text := known(fields[name]); text != "" && pattern != nil && !pattern.MatchString(text) {
			refuse(name, fmt.Sprintf("%q is not like %s", text, pattern))
		}
	}
	if logs := fields["access_logs"]; r.TypeName == "aws_lb" && known(fields["load_balancer_type"]) == "network" && !logs.IsNull() {
		var list []tftypes.Value
		if logs.IsKnown() && logs.As(&list) == nil && len(list) > 0 {
			refuse("access_logs", "A network load balancer logs TLS listeners alone, and the modules have none.")
		}
	}
	return answer, nil
}

// known returns a string value if it is already known during the plan.
func known(v tftypes.Value) string {
	var s string
	if v.Type() == nil || !v.Type().Is(tftypes.String) || !v.IsKnown() || v.IsNull() || v.As(&s) != nil {
		return ""
	}
	return s
}

func hasNull(text string) bool {
	var v any
	return json.Unmarshal([]byte(text), &v) != nil || nullIn(v)
}

func nullIn(v any) bool {
	switch v := v.(type) {
	case nil:
		return true
	case []any:
		return slices.ContainsFunc(v, nullIn)
	case map[string]any:
		for _, x := range v {
			if nullIn(x) {
				return true
			}
		}
	}
	return false
}
