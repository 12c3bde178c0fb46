package logins

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// token tries the issuers of the group that have the token's URL, by name.
func (c *Checker) token(ctx context.Context, a *attempt, raw []byte) (*controlpb.LoginAnswer, error) {
	a.mechanism = controlpb.MechanismBearer
	if err := a.guard.mayTry(a); err != nil {
		return nil, err
	}
	if err := a.guard.spend(a, len(raw)/1024*macCost); err != nil {
		return nil, err
	}
	token, err := identity.ParseBearer(raw)
	if err != nil {
		return nil, err
	}
	var why error = secret{fmt.Errorf("group %s has no issuer with the URL %.200q", a.Group, token.Issuer)}
	sources, cluster := c.sources(a.Group)
	for _, x := range sources {
		if x.Issuer == nil || !identity.SameIssuer(x.Issuer.GetUrl(), token.Issuer) {
			continue
		}
		if err := a.guard.hasRoom(a, 2*signatureCost); err != nil {
			return nil, err
		}
		said, err := c.issuers.Verify(ctx, a.now, token, x.Issuer.GetKeysUrl())
		if !identity.Retriable(err) { // a token without a known key costs no signature, and doesn't count as wrong
			a.guard.charge(a, 2*signatureCost)
		}
		name := ""
		if err == nil {
			name, err = nameIn(said, x.Issuer, controlpb.TokenAudience(x.Issuer.GetAudience(), cluster, a.Group))
		}
		switch {
		case err == nil:
			return c.admit(a, x, x.Prefix+name, said.Expires, tokenEvidence(x, said.All, name))
		case identity.Retriable(err):
			why = later{fmt.Errorf("%s: %w", x.Key, err)}
		case !errors.As(why, &later{}): // an issuer that can't be asked might have accepted it
			why = fmt.Errorf("%s: %w", x.Key, err)
		}
	}
	return nil, why
}

// nameIn checks the claims of a genuine token, and returns its name.
func nameIn(said identity.BearerClaims, i *controlpb.TokenIssuer, audience string) (string, error) {
	if got := claim(said.All, "aud"); !slices.Contains(got, audience) {
		return "", fmt.Errorf("the token is for the audience %.200q, but must be for %s", got, audience)
	}
	for _, condition := range i.GetConditions() {
		got := claim(said.All, condition.GetClaim())
		if _, met := meeting(condition, got); !met {
			if condition.GetClaim() == "groups" && identity.GroupsLeftOut(said.All) {
				return "", secret{errors.New(identity.TooManyGroups)}
			}
			return "", secret{fmt.Errorf("the token's claim %s is %.200q, but must match one of %q", condition.GetClaim(), got, condition.GetValues())}
		}
	}
	from := nameClaim(i)
	names := claim(said.All, from)
	switch {
	case len(names) != 1 || names[0] == "":
		return "", fmt.Errorf("the token needs one name in its claim %s, but has %.200q", from, names)
	case usesEmail(i) && !slices.Equal(claim(said.All, "email_verified"), []string{"true"}):
		return "", fmt.Errorf("the token's email address %.200q is not verified: it needs the claim email_verified, or the issuer must use another claim",
			claim(said.All, "email"))
	case usesEmail(i) && !identity.VouchesForEmail(i.GetUrl(), said.All):
		return "", fmt.Errorf("the token has no claim hd, so Google doesn't vouch for its address %.200q: use an account that the company manages", claim(said.All, "email"))
	}
	return names[0], nil
}

// usesEmail reports whether the address in a token names or admits its user.
func usesEmail(i *controlpb.TokenIssuer) bool {
	return nameClaim(i) == "email" || slices.ContainsFunc(i.GetConditions(), func(c *controlpb.ClaimCondition) bool { return c.GetClaim() == "email" })
}

func nameClaim(i *controlpb.TokenIssuer) string { return cmp.Or(i.GetNameClaim(), "sub") }

// meeting returns the first of a claim's values that meets a condition.
func meeting(condition *controlpb.ClaimCondition, values []string) (value string, met bool) {
	for _, value := range values {
		if slices.ContainsFunc(condition.GetValues(), func(pattern string) bool { return matches(pattern, value) }) {
			return value, true
		}
	}
	return "", false
}

// claim returns the value of a claim as text, or its elements. Dots in the path lead into objects, unless they are part of a name.
func claim(in map[string]any, path string) (texts []string) {
	value, found := in[path]
	for i := 0; !found && i < len(path); i++ {
		if inner, ok := in[path[:i]].(map[string]any); ok && path[i] == '.' {
			return claim(inner, path[i+1:])
		}
	}
	elements, list := value.([]any)
	if !list {
		elements = []any{value}
	}
	for _, e := range elements {
		switch e.(type) {
		case nil, []any, map[string]any:
		default:
			texts = append(texts, fmt.Sprint(e))
		}
	}
	return texts
}

// matches reports whether a text matches a pattern in which * stands for any text.
func matches(pattern, text string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == text
	}
	text, ok := strings.CutPrefix(text, parts[0])
	for _, part := range parts[1 : len(parts)-1] {
		if ok {
			_, text, ok = strings.Cut(text, part)
		}
	}
	return ok && strings.HasSuffix(text, parts[len(parts)-1])
}

// CheckIssuer returns an error for an issuer that can't work, or that would admit strangers.
func CheckIssuer(i *controlpb.TokenIssuer) error {
	if err := identity.CheckBearerURLs(i.GetUrl(), i.GetKeysUrl()); err != nil {
		return err
	}
	for _, c := range i.GetConditions() {
		if c.GetClaim() == "" || len(c.GetValues()) == 0 {
			return errors.New("a condition needs a claim and a value, such as --claim sub=orders")
		}
	}
	switch {
	case identity.AzureTenant(i.GetUrl()) != "" && i.GetAudience() == "":
		return errors.New("tokens of Azure need the audience of an app that is registered for the cluster: name it with --audience")
	case len(i.GetConditions()) == 0: // AWS, Google, Azure, Kubernetes and GitHub sign any audience for each of their identities
		return fmt.Errorf("every identity of %s could log in: name those that may with --allow or --claim, or write --allow '*' "+
			"(in a file: claims: {%s: ['*']})", i.GetUrl(), nameClaim(i))
	}
	return nil
}
