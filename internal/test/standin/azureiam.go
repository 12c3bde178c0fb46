package standin

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
)

// The actions for blobs. add creates blobs, but not from blocks. write also replaces them.
const (
	azureBlobs  = "Microsoft.Storage/storageAccounts/blobServices/containers/blobs"
	azureRead   = azureBlobs + "/read"
	azureAdd    = azureBlobs + "/add/action"
	azureWrite  = azureBlobs + "/write"
	azureDelete = azureBlobs + "/delete"

	azurePath   = "@Resource[" + azureBlobs + ":path]"
	azurePrefix = "@Request[" + azureBlobs + ":prefix]"
	azureListed = "Blob.List" // a suboperation of read
)

// azureRequest is what a condition sees.
type azureRequest struct {
	action, suboperation string
	attributes           map[string]string
}

// azureAssignment gives actions in a container.
type azureAssignment struct {
	account, container string
	actions            []string
	condition          condition
}

var azureScope = regexp.MustCompile(`/storageAccounts/([^/]+)/blobServices/default/containers/([^/]+)$`)

func newAzureAssignment(p cloudpolicy.Azure) (azureAssignment, error) {
	scope := azureScope.FindStringSubmatch(p.Assignment.Scope)
	if scope == nil {
		return azureAssignment{}, fmt.Errorf("the scope %q is not a container", p.Assignment.Scope)
	}
	c, err := parse(p.Assignment.Condition)
	if err != nil {
		return azureAssignment{}, fmt.Errorf("condition %q: %w", p.Assignment.Condition, err)
	}
	return azureAssignment{scope[1], scope[2], p.Role.DataActions, c}, nil
}

func (a azureAssignment) allows(account, container string, r azureRequest) bool {
	return a.account == account && a.container == container && slices.Contains(a.actions, r.action) && a.condition(r)
}

// condition is a condition of a role assignment.
type condition func(azureRequest) bool

// parser reads the part of Azure's conditions that the policies use. NOT and ! are before AND, and AND before OR.
type parser struct {
	tokens []string
	err    error // the first fault
}

var (
	token   = regexp.MustCompile(`^\s*(\(|\)|!|AND\b|OR\b|NOT\b|ActionMatches\{'[^']*'\}|SubOperationMatches\{'[^']*'\}|@(?:Resource|Request|Environment)\[[^\]]+\] \w+ '[^']*')\s*`)
	compare = regexp.MustCompile(`^(\S+) (\w+) '(.*)'$`)
)

func parse(text string) (condition, error) {
	if text == "" {
		return func(azureRequest) bool { return true }, nil
	}
	var p parser
	for text != "" {
		m := token.FindStringSubmatch(text)
		if m == nil {
			return nil, fmt.Errorf("unknown: %s", text)
		}
		p.tokens, text = append(p.tokens, m[1]), text[len(m[0]):]
	}
	c := p.or()
	if len(p.tokens) > 0 {
		p.fail("unexpected text after the end: %q", p.tokens)
	}
	return c, p.err
}

func (p *parser) fail(format string, a ...any) condition {
	if p.err == nil {
		p.err = fmt.Errorf(format, a...)
	}
	return func(azureRequest) bool { return false }
}

func (p *parser) next(wanted string) bool {
	if len(p.tokens) == 0 || p.tokens[0] != wanted {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *parser) or() condition {
	all := []condition{p.and()}
	for p.next("OR") {
		all = append(all, p.and())
	}
	return func(r azureRequest) bool { return slices.ContainsFunc(all, func(c condition) bool { return c(r) }) }
}

func (p *parser) and() condition {
	all := []condition{p.term()}
	for p.next("AND") {
		all = append(all, p.term())
	}
	return func(r azureRequest) bool { return !slices.ContainsFunc(all, func(c condition) bool { return !c(r) }) }
}

func (p *parser) term() condition {
	if p.next("!") || p.next("NOT") {
		c := p.term()
		return func(r azureRequest) bool { return !c(r) }
	}
	if p.next("(") {
		c := p.or()
		if !p.next(")") {
			return p.fail("a parenthesis is missing before %q", p.tokens)
		}
		return c
	}
	if len(p.tokens) == 0 {
		return p.fail("it ends early")
	}
	text := p.tokens[0]
	p.tokens = p.tokens[1:]
	if _, action, found := strings.Cut(text, "ActionMatches{'"); found {
		return func(r azureRequest) bool { return action == r.action+"'}" }
	}
	if _, suboperation, found := strings.Cut(text, "SubOperationMatches{'"); found {
		return func(r azureRequest) bool { return suboperation == r.suboperation+"'}" }
	}
	m := compare.FindStringSubmatch(text)
	if m == nil {
		return p.fail("%q is not an expression", text)
	}
	if m[1] == "@Environment[UtcNow]" {
		end, err := time.Parse(time.RFC3339Nano, m[3])
		if err != nil || m[2] != "DateTimeLessThan" {
			return p.fail("%q doesn't compare the time with an end", text)
		}
		return func(azureRequest) bool { return time.Now().Before(end) }
	}
	matches := matcher(m[2], m[3])
	if matches == nil {
		return p.fail("an unknown operator in %q", text)
	}
	return func(r azureRequest) bool {
		value, known := r.attributes[m[1]]
		return known && matches(value) // Azure denies what has no such attribute
	}
}

// matcher returns how an operator compares a value with wanted, or nil.
func matcher(operator, wanted string) func(value string) bool {
	switch operator {
	case "StringEquals":
		return func(value string) bool { return value == wanted }
	case "StringStartsWith":
		return func(value string) bool { return strings.HasPrefix(value, wanted) }
	case "StringLike":
		return regexp.MustCompile("(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(wanted), `\*`, ".*") + "$").MatchString
	}
	return nil
}
