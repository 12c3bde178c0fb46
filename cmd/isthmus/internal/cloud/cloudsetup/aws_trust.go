package cloudsetup

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam/policy"
)

const principalARN = "aws:PrincipalArn"

// addTrust adds a statement to a trust policy as IAM returns it. It returns "" if the policy has it. The statement's Sid ends with a digest.
//
// A trust policy has 2,048 characters, so statements that differ only in that digest and in the identities that they list become one. Others
// stay as they are, even with elements that package policy doesn't know.
func addTrust(escaped string, add policy.Statement) (string, error) {
	text, err := url.PathUnescape(escaped)
	if err != nil {
		return "", fmt.Errorf("read its trust policy: %w", err)
	}
	var doc map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &doc); err != nil || doc["Statement"] == nil {
		return "", fmt.Errorf("its trust policy has no statements: %.200q", text)
	}
	var statements []json.RawMessage
	if json.Unmarshal(doc["Statement"], &statements) != nil {
		statements = []json.RawMessage{doc["Statement"]}
	}
	kind, wanted := add.Sid[:len(add.Sid)-len(digest())], identitiesOf(add)
	var kept []any
	var listed []string
	for _, raw := range statements {
		var head struct{ Sid string }
		if err := json.Unmarshal(raw, &head); err != nil {
			return "", fmt.Errorf("read its trust policy: %w", err)
		}
		one, err := policy.Parse([]byte(`{"Version":"` + policy.Version + `","Statement":[` + string(raw) + `]}`))
		if head.Sid == add.Sid {
			return "", nil
		} else if err != nil || !strings.HasPrefix(head.Sid, kind) {
			kept = append(kept, raw)
			continue
		}
		s := one.Statement[0]
		arns := identitiesOf(s)
		if !slices.ContainsFunc(wanted, func(arn string) bool { return !slices.Contains(arns, arn) }) {
			return "", nil // with the conditions that somebody may have added
		}
		if sameBesidesIdentities(s, add) {
			listed = append(listed, arns...)
		} else {
			kept = append(kept, raw)
		}
	}
	if len(listed) > 0 {
		all := slices.Compact(slices.Sorted(slices.Values(slices.DeleteFunc(append(listed, wanted...), isSignOnRoleWithoutPath))))
		add = listing(add, kind+digest(all...), all)
	}
	if doc["Statement"], err = json.Marshal(append(kept, add)); err != nil {
		return "", err
	}
	merged, err := json.Marshal(doc)
	return string(merged), err
}

// missingPatterns returns the patterns of policy.AnyPath that a trust policy lacks, because it had no room for them.
func missingPatterns(trust policy.Document) (all []string) {
	for _, s := range trust.Statement {
		listed := s.Condition["ArnEquals"][principalARN]
		all = append(all, slices.DeleteFunc(policy.AnyPath(listed...), func(arn string) bool { return slices.Contains(listed, arn) })...)
	}
	return all
}

// PathsLeftOut returns a note if a trust policy admits identities only as they were written, and else "".
func PathsLeftOut(trust policy.Document) string {
	if len(missingPatterns(trust)) == 0 {
		return ""
	}
	return "The trust policy has no room to match any path, so it refuses a role or user that has a path and is named without it. " +
		"Write the paths in the bindings or in --principal, or name fewer."
}

// checkKeepsPaths returns an error if the role's new trust would lock out identities that it still lists. have is the old one as IAM returns it.
func (r awsRole) checkKeepsPaths(have string) error {
	text, err := url.PathUnescape(have)
	if err != nil {
		return fmt.Errorf("read its trust policy: %w", err)
	}
	for _, pattern := range missingPatterns(r.trust) {
		if strings.Contains(text, `"`+pattern+`"`) {
			return fmt.Errorf("role %s %w: identities with a path would lose it, such as %s. Write the paths in the bindings or in --principal, "+
				"or name fewer. If the others have no path, run the commands that --print shows", r.name, errTrustFull, pattern)
		}
	}
	return nil
}

// identitiesOf returns the ARNs that a statement lists, if it has one such list.
func identitiesOf(s policy.Statement) []string {
	like, equal := s.Condition["ArnLike"][principalARN], s.Condition["ArnEquals"][principalARN]
	if len(like) > 0 && len(equal) > 0 {
		return nil
	}
	return slices.Concat(like, equal)
}

// listing returns a copy of a statement with another Sid and other identities.
func listing(s policy.Statement, sid string, arns []string) policy.Statement {
	conditions := policy.Conditions{}
	for operator, keys := range s.Condition {
		conditions[operator] = map[string]policy.Strings{}
		for key, values := range keys {
			if key == principalARN && (operator == "ArnLike" || operator == "ArnEquals") {
				values = arns
			}
			conditions[operator][key] = values
		}
	}
	s.Sid, s.Condition = sid, conditions
	return s
}

func sameBesidesIdentities(a, b policy.Statement) bool {
	text := func(s policy.Statement) string {
		return policy.Document{Statement: []policy.Statement{listing(s, "", nil)}}.JSON()
	}
	return len(identitiesOf(a)) > 0 && text(a) == text(b)
}

// isSignOnRoleWithoutPath reports whether an ARN can't exist: the roles of IAM Identity Center always have a path.
func isSignOnRoleWithoutPath(arn string) bool { return strings.Contains(arn, ":role/AWSReservedSSO_") }
