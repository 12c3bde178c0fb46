package standin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
)

// The permissions for objects.
const (
	googleCreate = "storage.objects.create"
	googleDelete = "storage.objects.delete"
	googleGet    = "storage.objects.get"
	googleList   = "storage.objects.list"
)

// googleBinding gives permissions in a bucket, or in a managed folder of it.
type googleBinding struct {
	bucket, folder string
	role, text     string // text is that of the condition
	permissions    []string
	condition      cel.Program // nil: none
}

// googleBindings returns the bindings of a policy, regardless of its members.
func googleBindings(p cloudpolicy.Google) (all []googleBinding, err error) {
	add := func(folder string, policy cloudpolicy.GooglePolicy) error {
		for _, b := range policy.Bindings {
			role, known := p.Roles[b.Role[strings.LastIndex(b.Role, "/")+1:]]
			if !known {
				return fmt.Errorf("the policy doesn't define the role %s", b.Role)
			}
			binding := googleBinding{bucket: p.BucketName(), folder: folder, role: b.Role, permissions: role.Permissions}
			if b.Condition != nil {
				binding.text = b.Condition.Expression
				if binding.condition, err = compile(b.Condition.Expression); err != nil {
					return fmt.Errorf("condition %q: %w", b.Condition.Expression, err)
				}
			}
			all = append(all, binding)
		}
		return nil
	}
	if err := add("", p.Bucket); err != nil {
		return nil, err
	}
	for folder, policy := range p.Folders {
		if err := add(folder, policy); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// checkConditions refuses the bindings of a member if a bucket has more conditions for one role than Google allows.
func checkConditions(bindings []googleBinding) error {
	texts := map[[2]string][]string{}
	for _, b := range bindings {
		key := [2]string{b.bucket, b.role}
		if b.condition == nil || slices.Contains(texts[key], b.text) {
			continue
		}
		if texts[key] = append(texts[key], b.text); len(texts[key]) > cloudpolicy.GoogleConditions {
			return fmt.Errorf("bucket %s: more than %d conditions for one member and the role %s", b.bucket, cloudpolicy.GoogleConditions, b.role)
		}
	}
	return nil
}

// compile compiles a condition of IAM, whose CEL has the function extract.
func compile(expression string) (cel.Program, error) {
	env, err := cel.NewEnv(cel.Variable("resource", cel.MapType(cel.StringType, cel.StringType)),
		cel.Variable("request", cel.MapType(cel.StringType, cel.TimestampType)),
		cel.Function("extract", cel.MemberOverload("string_extract", []*cel.Type{cel.StringType, cel.StringType}, cel.StringType,
			cel.BinaryBinding(func(text, template ref.Val) ref.Val {
				return types.String(extract(string(text.(types.String)), string(template.(types.String))))
			}))))
	if err != nil {
		return nil, err
	}
	ast, issues := env.Compile(expression)
	if issues.Err() != nil {
		return nil, issues.Err()
	}
	return env.Program(ast)
}

// extract returns what stands for {name} in a template such as a/{name}/b, or nothing if the template doesn't match.
func extract(text, template string) string {
	before, rest, _ := strings.Cut(template, "{")
	_, after, _ := strings.Cut(rest, "}")
	_, text, found := strings.Cut(text, before)
	if !found {
		return ""
	}
	if after == "" {
		return text
	}
	if value, _, found := strings.Cut(text, after); found {
		return value
	}
	return ""
}

// allows reports whether the binding gives a permission for an object, or for a list with the prefix key. A condition sees
// the bucket of a list, but not its prefix.
func (b googleBinding) allows(permission, bucket, key string) bool {
	if b.bucket != bucket || !strings.HasPrefix(key, b.folder) || !slices.Contains(b.permissions, permission) {
		return false
	}
	if b.condition == nil {
		return true
	}
	resource := map[string]string{"type": "storage.googleapis.com/Object", "name": "projects/_/buckets/" + bucket + "/objects/" + key}
	if permission == googleList {
		resource = map[string]string{"type": "storage.googleapis.com/Bucket", "name": "projects/_/buckets/" + bucket}
	}
	out, _, err := b.condition.Eval(map[string]any{"resource": resource, "request": map[string]time.Time{"time": time.Now()}})
	return err == nil && out == types.True // IAM treats a condition that fails as not met
}
