package standin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cloud.google.com/go/auth/credentials/downscope"
)

// exchangePath is where Google exchanges an access token for one with a Credential Access Boundary.
const exchangePath = "/v1/token"

// googleRoles has the permissions for objects of the predefined roles that boundaries may name here.
var googleRoles = map[string][]string{
	"inRole:roles/storage.legacyObjectReader": {googleGet},
	"inRole:roles/storage.objectCreator":      {googleCreate},
	"inRole:roles/storage.objectViewer":       {googleGet, googleList},
	"inRole:roles/storage.legacyBucketWriter": {googleCreate, googleDelete, googleList},
}

// The limits of a boundary.
const (
	maxRules      = 10
	maxExpression = 2048
)

// boundary limits a token to what one of its rules allows. A nil boundary limits nothing.
type boundary []boundaryRule

type boundaryRule struct {
	bucket      string
	permissions []string
	condition   cel.Program // nil: none
}

// Client returns a client that sends requests for Google's token service to the server. Google's library knows no other address.
func (s *Server) Client() *http.Client {
	return &http.Client{Transport: redirected(s.Plain)}
}

type redirected string

// RoundTrip implements http.RoundTripper.
func (to redirected) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.URL.Host == "sts.googleapis.com" {
		r.URL.Scheme, r.URL.Host = "http", strings.TrimPrefix(string(to), "http://")
	}
	return http.DefaultTransport.RoundTrip(r)
}

// exchange makes a token narrower.
func (g *Google) exchange(w http.ResponseWriter, body []byte) {
	refuse := func(why string) {
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_request", "error_description": why})
	}
	form, err := url.ParseQuery(string(body))
	if err != nil || form.Get("grant_type") != "urn:ietf:params:oauth:grant-type:token-exchange" {
		refuse("Invalid grant_type.")
		return
	}
	member, known := g.member(form.Get("subject_token"))
	if !known || form.Get("subject_token") == "" {
		refuse("Invalid subject token.")
		return
	}
	var options struct {
		AccessBoundary struct {
			AccessBoundaryRules []downscope.AccessBoundaryRule
		}
	}
	if err := json.Unmarshal([]byte(form.Get("options")), &options); err != nil {
		refuse(err.Error())
		return
	}
	limits, err := newBoundary(options.AccessBoundary.AccessBoundaryRules)
	if err != nil {
		refuse(err.Error())
		return
	}
	token := g.issue(member)
	g.state.Lock()
	g.narrow[token] = limits
	g.state.Unlock()
	answer(w, http.StatusOK, map[string]any{
		"access_token": token, "issued_token_type": "urn:ietf:params:oauth:token-type:access_token", "token_type": "Bearer", "expires_in": 3600,
	})
}

func newBoundary(rules []downscope.AccessBoundaryRule) (b boundary, err error) {
	if len(rules) == 0 || len(rules) > maxRules {
		return nil, fmt.Errorf("%d rules", len(rules))
	}
	for _, rule := range rules {
		bucket, found := strings.CutPrefix(rule.AvailableResource, "//storage.googleapis.com/projects/_/buckets/")
		if !found {
			return nil, fmt.Errorf("%s is not a bucket", rule.AvailableResource)
		}
		r := boundaryRule{bucket: bucket}
		for _, role := range rule.AvailablePermissions {
			if googleRoles[role] == nil {
				return nil, fmt.Errorf("unknown role %s", role)
			}
			r.permissions = append(r.permissions, googleRoles[role]...)
		}
		if rule.Condition != nil {
			if len(rule.Condition.Expression) > maxExpression {
				return nil, fmt.Errorf("a condition of %d bytes", len(rule.Condition.Expression))
			}
			if r.condition, err = compileBoundary(rule.Condition.Expression); err != nil {
				return nil, err
			}
		}
		b = append(b, r)
	}
	return b, nil
}

// compileBoundary compiles a condition of a boundary, which can ask for the prefix of a list.
func compileBoundary(expression string) (cel.Program, error) {
	env, err := cel.NewEnv(cel.Variable("resource", cel.MapType(cel.StringType, cel.StringType)), cel.Variable("api", cel.MapType(cel.StringType, cel.StringType)),
		cel.Function("getAttribute", cel.MemberOverload("api_get_attribute", []*cel.Type{cel.MapType(cel.StringType, cel.StringType), cel.StringType, cel.StringType}, cel.StringType,
			cel.FunctionBinding(func(args ...ref.Val) ref.Val {
				if value, found := args[0].Value().(map[string]string)[string(args[1].(types.String))]; found {
					return types.String(value)
				}
				return args[2]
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

// allows reports whether a token may use a permission of its member for an object, or for a list with the prefix key.
func (b boundary) allows(permission, bucket, key string) bool {
	if b == nil {
		return true
	}
	resource, api := map[string]string{"name": "projects/_/buckets/" + bucket + "/objects/" + key}, map[string]string{}
	if permission == googleList {
		resource["name"], api["storage.googleapis.com/objectListPrefix"] = "projects/_/buckets/"+bucket, key
	}
	return slices.ContainsFunc(b, func(r boundaryRule) bool {
		if r.bucket != bucket || !slices.Contains(r.permissions, permission) {
			return false
		}
		if r.condition == nil {
			return true
		}
		out, _, err := r.condition.Eval(map[string]any{"resource": resource, "api": api})
		return err == nil && out == types.True
	})
}
