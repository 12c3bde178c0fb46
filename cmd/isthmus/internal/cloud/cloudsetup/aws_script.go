package cloudsetup

import (
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// failsWith defines a function that runs a command of the AWS CLI, and is true if that fails with the code in its first argument. Any other
// error is shown and ends the script: an expired login or a denial must not be taken for something that is missing.
const failsWith = `fails_with() {
  CODE=$1; shift
  SAID=$("$@" 2>&1 >/dev/null) && return 1
  case $SAID in *"($CODE)"*) return 0 ;; esac
  printf '%s\n' "$SAID" >&2; exit 1
}
`

// script returns what create does, for a shell. Answers go to a variable before they are tested, because set -e doesn't see a command fail
// in the arguments of another.
func (r awsRole) script() string {
	var s script
	if r.account != "" {
		s.line("ACCOUNT=$(aws sts get-caller-identity --query Account --output text)")
		s.line(`test "$ACCOUNT" = %s || { echo %s >&2; exit 1; }`, r.account, "These commands are for account "+r.account)
	}
	for _, p := range r.providers {
		s.line("if fails_with NoSuchEntity aws iam add-client-id-to-open-id-connect-provider --open-id-connect-provider-arn %s --client-id %s; then", r.providerARN(p), p.audience)
		s.line("  aws iam create-open-id-connect-provider --url %s --client-id-list %s\nfi", p.url, p.audience)
	}
	r.scriptRole(&s)
	if len(r.tags) > 0 {
		command := "aws iam tag-role --role-name " + shell.Quote(r.name) + tagsOption(r.tags)
		if r.untagged != "" {
			command = "if fails_with AccessDenied " + command + "; then\n  echo " + shell.Quote(r.untagged) + " >&2\nfi"
		}
		s.WriteString(command + "\n")
	}
	for _, p := range r.policies() {
		s.line("aws iam put-role-policy --role-name %s --policy-name %s --policy-document %s", r.name, p.name, p.text)
	}
	if strings.Contains(s.String(), "if fails_with ") {
		return failsWith + s.String()
	}
	return s.String()
}

// scriptRole adds what putRole does.
func (r awsRole) scriptRole(s *script) {
	if len(r.trust.Statement) > 0 {
		if note := PathsLeftOut(r.trust); note != "" {
			s.line("echo %s >&2", note)
		}
		s.line("TRUST=%s", r.trust.JSON())
		s.line("if fails_with NoSuchEntity aws iam get-role --role-name %s; then", r.name)
		r.scriptCreate(s)
		if r.shared {
			s.line("else\n  echo %s >&2", "The role "+r.name+" exists, and keeps its trust. If that lacks who joins, run isthmus join without --print.")
		}
		s.line("fi")
	}
	if !r.shared {
		s.line("PURPOSE=$(aws iam get-role --role-name %s --query Role.Description --output text)", r.name)
		s.line(`test "$PURPOSE" = %s || { echo %s >&2; exit 1; }`, r.description, "Something else uses the role "+r.name)
	}
	if r.boundary != "" {
		s.line("BOUNDARY=$(aws iam get-role --role-name %s --query Role.PermissionsBoundary.PermissionsBoundaryArn --output text)", r.name)
		if r.shared {
			s.line("PURPOSE=$(aws iam get-role --role-name %s --query Role.Description --output text)", r.name)
			s.line(`test "$BOUNDARY" = %s || test "$PURPOSE" = %s || { echo %s >&2; exit 1; }`, r.boundary, r.description, r.keepsBoundary().Error())
		}
		s.line(`test "$BOUNDARY" = %s || aws iam put-role-permissions-boundary --role-name %s --permissions-boundary %s`, r.boundary, r.name, r.boundary)
	}
	if !r.shared && !r.keepsTrust {
		s.line(`aws iam update-assume-role-policy --role-name %s --policy-document "$TRUST"`, r.name)
	}
	if r.keepsTrust && r.gainsLast {
		s.line("echo %s >&2", "These commands don't add the catalog to the trust of a role that exists. For that, print them with --principal.")
	}
}
