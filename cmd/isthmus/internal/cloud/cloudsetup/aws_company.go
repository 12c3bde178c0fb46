package cloudsetup

// An organization may require a permissions boundary, a path and tags of every role. A role at a bucket inherits those that no option
// names: the path from the cluster's other roles, and the rest from the control plane's role, which the Terraform module bucket creates.

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/iamapi"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// reservedTags matches the keys of tags that decide about access, or that only AWS may set.
const reservedTags = `^(?i:isthmus|aws):`

var (
	rolePath = lazyregexp.New(`^/(?:[\w+=,.@-]+/)*$`)
	roleTag  = lazyregexp.New(`^[\pL\pN _.:/+@-]{1,128}=[\pL\pN _.:/=+@-]{0,256}$`) // nothing in it needs an escape
)

func isReservedTag(key string) bool { return regexp.MustCompile(reservedTags).MatchString(key) }

// ParsePath returns the path of a role with both its slashes. An empty text stays empty.
func ParsePath(text string) (string, error) {
	if text = strings.TrimSpace(text); text == "" || text == "/" {
		return text, nil
	}
	path := "/" + strings.Trim(text, "/") + "/"
	if !rolePath.MatchString(path) {
		return "", fmt.Errorf("%.200q: write a path such as /platform/ or /teams/data/", text)
	}
	return path, nil
}

// ParseTags returns the tags that are written as KEY=VALUE.
func ParseTags(texts []string) (map[string]string, error) {
	tags := map[string]string{}
	for _, text := range texts {
		key, value, _ := strings.Cut(text, "=")
		if key = strings.TrimSpace(key); key == "" || !roleTag.MatchString(strings.TrimSpace(text)) || isReservedTag(key) {
			return nil, fmt.Errorf("%.200q: write KEY=VALUE with letters, digits, spaces and _.:/=+-@; keys of isthmus and aws are reserved", text)
		}
		tags[key] = strings.TrimSpace(value)
	}
	return tags, nil
}

// pathOf returns the path in a role's ARN, or "" if the text is none.
func pathOf(arn string) string {
	if _, name, ok := strings.Cut(arn, ":role/"); ok {
		if path := "/" + strings.TrimSuffix(name, RoleName(arn)); rolePath.MatchString(path) {
			return path
		}
		return "/"
	}
	return ""
}

// WithPath returns the ARN of a role with another path. If the path is empty, or the text is no such ARN, it returns the text.
func WithPath(arn, path string) string {
	if account, _, ok := strings.Cut(arn, ":role/"); ok && path != "" {
		return account + ":role" + path + RoleName(arn)
	}
	return arn
}

// UsualPath returns the path of an account's roles that are named after the cluster, or "" unless they all have the same.
func UsualPath(cluster, account string, shares []client.Share) (path string) {
	for _, s := range shares {
		for _, role := range s.Roles {
			if !strings.Contains(role.ARN, "::"+account+":role/") || !strings.HasPrefix(RoleName(role.ARN), "isthmus-"+cluster+"-") {
				continue
			}
			if path != "" && path != pathOf(role.ARN) {
				return ""
			}
			path = pathOf(role.ARN)
		}
	}
	return path
}

func (r awsRole) hasPath() bool          { return r.path != "" && r.path != "/" }
func (r awsRole) inheritsBoundary() bool { return r.model != "" && r.boundary == "" }
func (r awsRole) inheritsTags() bool     { return r.model != "" && len(r.ownTags) == 0 }

// inheritance returns a sentence for the plan, because the tags of a role can open other resources to whoever assumes it.
func (r awsRole) inheritance() string {
	var parts []string
	if r.inheritsBoundary() {
		parts = append(parts, "boundary")
	}
	if r.inheritsTags() {
		parts = append(parts, "tags")
	}
	if len(parts) == 0 {
		return ""
	}
	return ". It gets any " + strings.Join(parts, " and ") + " of " + r.model
}

// createRole creates the role with its boundary, path and tags in one request, because an organization judges that request.
func (r *awsRole) createRole(ctx context.Context, api *iamapi.Client) error {
	create := &iam.CreateRoleInput{RoleName: &r.name, Description: &r.description, AssumeRolePolicyDocument: aws.String(r.trust.JSON()), Tags: tagList(r.ownTags)}
	if r.hasPath() {
		create.Path = &r.path
	}
	if r.boundary != "" {
		create.PermissionsBoundary = &r.boundary
	}
	if err := r.inherit(ctx, api, create); err != nil {
		return err
	}
	_, err := api.CreateRole(ctx, create)
	if r.inheritsTags() && r.untagged != "" && isDenied(err) && strings.Contains(err.Error(), "iam:TagRole") { // the role can do without tags
		create.Tags, r.notInherited = nil, "It lacks the tags of the role "+r.model+", too."
		_, err = api.CreateRole(ctx, create)
	}
	return err
}

// inherit completes a request with what the model has, if that exists.
func (r *awsRole) inherit(ctx context.Context, api *iamapi.Client, create *iam.CreateRoleInput) error {
	if !r.inheritsBoundary() && !r.inheritsTags() {
		return nil
	}
	model, err := api.GetRole(ctx, &iam.GetRoleInput{RoleName: &r.model})
	switch {
	case isMissing(err):
		return nil
	case isDenied(err):
		r.notInherited = "The role " + r.name + " has inherited no boundary and no tags, because you lack iam:GetRole for " + r.model + "."
		return nil
	case err != nil:
		return err
	}
	if b := model.Role.PermissionsBoundary; b != nil && r.inheritsBoundary() {
		create.PermissionsBoundary = b.PermissionsBoundaryArn
	}
	if tags := slices.DeleteFunc(model.Role.Tags, func(t types.Tag) bool { return isReservedTag(aws.ToString(t.Key)) }); len(tags) > 0 && r.inheritsTags() {
		create.Tags = tags
	}
	return nil
}

// scriptCreate adds what createRole does. The script's arguments collect the inherited options.
func (r awsRole) scriptCreate(s *script) {
	command := "  aws iam create-role --role-name " + shell.Quote(r.name) + " --description " + shell.Quote(r.description) + ` --assume-role-policy-document "$TRUST"`
	if r.hasPath() {
		command += " --path " + shell.Quote(r.path)
	}
	if r.boundary != "" {
		command += " --permissions-boundary " + shell.Quote(r.boundary)
	}
	if len(r.ownTags) > 0 {
		command += tagsOption(r.ownTags)
	}
	if r.inheritsBoundary() || r.inheritsTags() {
		command += ` "$@"`
		s.line("  set --\n  if fails_with NoSuchEntity aws iam get-role --role-name %s; then :; else", r.model)
		if r.inheritsBoundary() {
			s.line("    BOUNDARY=$(aws iam get-role --role-name %s --query Role.PermissionsBoundary.PermissionsBoundaryArn --output text)", r.model)
			s.line(`    test "$BOUNDARY" = None || set -- --permissions-boundary "$BOUNDARY"`)
		}
		if r.inheritsTags() {
			s.line("    TAGS=$(aws iam get-role --role-name %s --query %s --output json)", r.model, "Role.Tags[?!(starts_with(Key, `\"isthmus:\"`) || starts_with(Key, `\"aws:\"`))]")
			s.line(`    case $TAGS in *Key*) set -- "$@" --tags "$TAGS" ;; esac`)
		}
		s.line("  fi")
	}
	s.WriteString(command + "\n")
}

func tagsOption(tags map[string]string) string {
	option := " --tags"
	for _, tag := range tagList(tags) {
		option += " " + shell.Quote("Key="+*tag.Key+",Value="+*tag.Value)
	}
	return option
}

// terraformSettings returns the role's arguments for its path, boundary and tags, and adds the blocks that they refer to.
func (r awsRole) terraformSettings(t *resources) (settings string) {
	if len(r.trust.Statement) == 0 { // the role exists
		r.model, r.path = "", ""
	}
	if r.inheritsBoundary() || r.inheritsTags() { // the list is empty if the model doesn't exist
		t.add(label(r.model), "data \"aws_iam_roles\" \"LABEL\" {\nname_regex = %s\n}", "^"+regexp.QuoteMeta(r.model)+"$")
		t.add(label(r.model), "data \"aws_iam_role\" \"LABEL\" {\nfor_each = data.aws_iam_roles.LABEL.names\nname = each.key\n}")
	}
	models := "values(data.aws_iam_role." + label(r.model) + ")[*]"
	if r.hasPath() {
		settings += "path = " + quoted(r.path) + "\n"
	}
	if r.inheritsBoundary() {
		settings += "permissions_boundary = one(compact(" + models + ".permissions_boundary))\n"
	} else if r.boundary != "" {
		settings += "permissions_boundary = " + quoted(r.boundary) + "\n"
	}
	if r.inheritsTags() {
		inherited := "{ for key, value in merge(" + models + ".tags...) : key => value if !can(regex(" + quoted(reservedTags) + ", key)) }"
		settings += "tags = merge(" + inherited + ", " + terraformMap(r.tags) + ")\n"
	} else if len(r.tags) > 0 {
		settings += "tags = " + terraformMap(r.tags) + "\n"
	}
	return settings
}

func terraformMap(tags map[string]string) string {
	text := "{\n"
	for _, tag := range tagList(tags) {
		text += quoted(*tag.Key) + " = " + quoted(*tag.Value) + "\n"
	}
	return text + "}"
}

// moduleSettings returns the inputs of the module agent-group for the roles of an invited group, each after a line break. They contain
// no %, so they can be part of a format.
func moduleSettings(o Options, bucketRole string) (settings string) {
	if path := pathOf(bucketRole); path != "/" {
		settings += "\nlater_shares_path = " + quoted(path)
	}
	if o.PermissionsBoundary != "" {
		settings += "\npermissions_boundary = " + quoted(o.PermissionsBoundary)
	}
	if o.RolePath != "" {
		settings += "\nrole_path = " + quoted(o.RolePath)
	}
	if len(o.RoleTags) > 0 {
		settings += "\ntags = " + terraformMap(o.RoleTags)
	}
	return settings
}
