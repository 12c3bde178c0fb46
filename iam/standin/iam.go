package standin

import (
	"encoding/xml"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/policy/eval"
)

// iamVersion tells requests to IAM from those to STS, which have the same form.
const iamVersion = "2010-05-08"

// maxPrincipals bounds what callers can create.
const maxPrincipals = 5000

type iamRole struct {
	RoleName, Arn, Path, Description, CreateDate string
	RoleID                                       string `xml:"RoleId"`
	AssumeRolePolicyDocument                     string
	PermissionsBoundary                          *iamBoundary `xml:",omitempty"`
	Tags                                         *iamTags     `xml:",omitempty"`
}

// iamAnswer is the response to any action. The elements are named after the action.
type iamAnswer struct {
	XMLName xml.Name
	Result  struct {
		XMLName  xml.Name
		Role     *iamRole `xml:",omitempty"`
		Provider string   `xml:"OpenIDConnectProviderArn,omitempty"`
		Tags     *iamTags `xml:",omitempty"`
		Policies []string `xml:"PolicyNames>member,omitempty"`
	}
	RequestID string `xml:"ResponseMetadata>RequestId"`
}

// serveIAM changes roles and identity providers of the caller's own account, if its policies allow that.
func (a *stsRequest) serveIAM(rw http.ResponseWriter, query url.Values, body []byte) *fault {
	action := a.form.Get("Action")
	a.event.Action = "iam:" + action
	act, ok := map[string]struct {
		parameters []string
		do         func(arn string, answer *iamAnswer) *fault
	}{
		"GetRole":                            {[]string{"RoleName"}, a.getRole},
		"CreateRole":                         {[]string{"RoleName", "Description", "AssumeRolePolicyDocument", "PermissionsBoundary", "Path", "Tags.member.*"}, a.createRole},
		"PutRolePermissionsBoundary":         {[]string{"RoleName", "PermissionsBoundary"}, a.putBoundary},
		"UpdateAssumeRolePolicy":             {[]string{"RoleName", "PolicyDocument"}, a.updateTrust},
		"PutRolePolicy":                      {[]string{"RoleName", "PolicyName", "PolicyDocument"}, a.putRolePolicy},
		"ListRolePolicies":                   {[]string{"RoleName"}, a.listRolePolicies},
		"DeleteRolePolicy":                   {[]string{"RoleName", "PolicyName"}, a.deleteRolePolicy},
		"DeleteRole":                         {[]string{"RoleName"}, a.deleteRole},
		"ListRoleTags":                       {[]string{"RoleName"}, a.listRoleTags},
		"TagRole":                            {[]string{"RoleName", "Tags.member.*"}, a.changeRoleTags},
		"UntagRole":                          {[]string{"RoleName", "TagKeys.member.*"}, a.changeRoleTags},
		"CreateOpenIDConnectProvider":        {[]string{"Url", "ClientIDList.member.1"}, a.createProvider},
		"AddClientIDToOpenIDConnectProvider": {[]string{"OpenIDConnectProviderArn", "ClientID"}, a.addAudience},
	}[action]
	if !ok {
		return faultf(http.StatusBadRequest, "InvalidAction", "Could not find operation %s for version %s", action, iamVersion)
	}
	if f := a.authenticateAt(IAM, query, body); f != nil {
		return f
	}
	if f := a.known(act.parameters...); f != nil {
		return f
	}
	a.mu.Lock()
	arn := a.roleNamed(a.who.account, a.form.Get("RoleName"))
	exists := a.principals[arn] != nil
	a.mu.Unlock()
	if path := a.form.Get("Path"); a.form.Has("Path") && !rolePath.MatchString(path) {
		return validation("The specified value for path is invalid.")
	} else if path != "" && !exists {
		arn = a.arn("iam", a.who.account, "role"+path+a.form.Get("RoleName"))
	}
	if strings.Contains(action, "Provider") {
		arn = a.arn("iam", a.who.account, "oidc-provider/"+a.providerName())
	} else if !iamName.MatchString(a.form.Get("RoleName")) {
		return validation("The specified value for roleName is invalid.")
	}
	if f := a.authorizeIAM(arn); f != nil {
		return f
	}
	answer := iamAnswer{XMLName: xml.Name{Space: "https://iam.amazonaws.com/doc/2010-05-08/", Local: action + "Response"}, RequestID: requestID()}
	answer.Result.XMLName.Local = action + "Result"
	a.mu.Lock()
	f := act.do(arn, &answer)
	a.mu.Unlock()
	if f == nil {
		respond(rw, http.StatusOK, answer)
	}
	return f
}

// authorizeIAM decides a request about a role or a provider. Whoever creates a role with tags must also be allowed to tag it.
func (a *stsRequest) authorizeIAM(arn string) *fault {
	request := eval.Request{Action: a.event.Action, Resource: arn, Context: a.boundaryKey(a.tagKeys(a.keys(a.r, a.who), arn), arn)}
	if f := a.decide(a.event, a.who, nil, a.who.account, request); f != nil || request.Action != "iam:CreateRole" || !a.form.Has("Tags.member.1.Key") {
		return f
	}
	request.Action = "iam:TagRole"
	return a.decide(a.event, a.who, nil, a.who.account, request)
}

func noSuchEntity(arn string) *fault {
	return faultf(http.StatusNotFound, "NoSuchEntity", "%s cannot be found.", arn)
}

func (a *stsRequest) document(parameter string) (policy.Document, *fault) {
	doc, err := policy.Parse([]byte(a.form.Get(parameter)))
	if err != nil {
		return doc, faultf(http.StatusBadRequest, "MalformedPolicyDocument", "Syntax errors in policy: %v", err)
	}
	return doc, nil
}

// trust reads a trust policy. IAM doesn't count white space towards its size.
func (a *stsRequest) trust(parameter string) (policy.Document, *fault) {
	if utf8.RuneCountInString(strings.Join(strings.Fields(a.form.Get(parameter)), "")) > policy.LimitTrust {
		return policy.Document{}, faultf(http.StatusConflict, "LimitExceeded", "Cannot exceed quota for ACLSizePerRole: %d", policy.LimitTrust)
	}
	return a.document(parameter)
}

func (a *stsRequest) getRole(arn string, answer *iamAnswer) *fault {
	p := a.principals[arn]
	if p == nil {
		return noSuchEntity(arn)
	}
	answer.Result.Role = &iamRole{
		RoleName: p.name, Arn: p.arn, Path: strings.TrimSuffix(p.arn[strings.Index(p.arn, "/"):], p.name),
		Description: p.description, RoleID: p.id, CreateDate: a.opts.Now().UTC().Format(time.RFC3339),
		AssumeRolePolicyDocument: url.PathEscape(p.trust.JSON()),
	}
	if len(p.tags) > 0 {
		answer.Result.Role.Tags = tagsOf(p)
	}
	if p.boundary != "" {
		answer.Result.Role.PermissionsBoundary = &iamBoundary{"Policy", p.boundary}
	}
	return nil
}

func (a *stsRequest) createRole(arn string, answer *iamAnswer) *fault {
	trust, f := a.trust("AssumeRolePolicyDocument")
	switch {
	case f != nil:
		return f
	case a.principals[arn] != nil:
		return faultf(http.StatusConflict, "EntityAlreadyExists", "%s already exists.", arn)
	case len(a.principals) >= maxPrincipals:
		return faultf(http.StatusConflict, "LimitExceeded", "Cannot exceed quota for RolesPerAccount: %d", maxPrincipals)
	}
	boundary, f := a.boundary()
	if f != nil {
		return f
	}
	a.principals[arn] = &principal{
		account: a.who.account, kind: "role", name: a.form.Get("RoleName"), arn: arn, id: uniqueID("AROA"),
		trust: trust, description: a.form.Get("Description"), longest: time.Hour, boundary: boundary,
	}
	if f := a.changeRoleTags(arn, answer); f != nil {
		delete(a.principals, arn)
		return f
	}
	return a.getRole(arn, answer)
}

func (a *stsRequest) updateTrust(arn string, _ *iamAnswer) *fault {
	p := a.principals[arn]
	if p == nil {
		return noSuchEntity(arn)
	}
	trust, f := a.trust("PolicyDocument")
	if f == nil {
		p.trust = trust
	}
	return f
}

func (a *stsRequest) putRolePolicy(arn string, _ *iamAnswer) *fault {
	p := a.principals[arn]
	if p == nil {
		return noSuchEntity(arn)
	}
	doc, f := a.document("PolicyDocument")
	if f != nil {
		return f
	}
	name := a.form.Get("PolicyName")
	next := slices.Clone(p.permission) // requests in progress read the old one
	if at, known := p.inline[name]; known {
		next[at] = doc
	} else {
		if p.inline == nil {
			p.inline = map[string]int{}
		}
		p.inline[name], next = len(next), append(next, doc)
	}
	p.permission = next
	return nil
}

// providerName returns the URL without https:// of the provider that a request is about.
func (a *stsRequest) providerName() string {
	if _, name, ok := strings.Cut(a.form.Get("OpenIDConnectProviderArn"), ":oidc-provider/"); ok {
		return name
	}
	return strings.TrimPrefix(a.form.Get("Url"), "https://")
}

func (a *stsRequest) createProvider(arn string, answer *iamAnswer) *fault {
	providers := a.accounts[a.who.account].providers
	if providers[a.providerName()] != nil {
		return faultf(http.StatusConflict, "EntityAlreadyExists", "%s already exists.", arn)
	}
	providers[a.providerName()], answer.Result.Provider = []string{a.form.Get("ClientIDList.member.1")}, arn
	return nil
}

func (a *stsRequest) addAudience(arn string, _ *iamAnswer) *fault {
	providers := a.accounts[a.who.account].providers
	have := providers[a.providerName()]
	if have == nil {
		return noSuchEntity(arn)
	}
	if id := a.form.Get("ClientID"); !slices.Contains(have, id) {
		providers[a.providerName()] = append(slices.Clone(have), id)
	}
	return nil
}
