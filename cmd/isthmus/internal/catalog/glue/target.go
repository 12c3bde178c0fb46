package glue

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// Target is the Glue catalog that gets the tables of a group.
type Target struct {
	Group  string
	Region string // empty: that of the environment
	Role   string // ARN of a role in the catalog's account; empty: the account of this process
}

var (
	regionName = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-\d+$`)
	roleARN    = regexp.MustCompile(`^arn:aws(-[a-z]+)*:iam::\d{12}:role/[\w+=.@/-]+$`)
)

// ParseTargets reads texts of the form GROUP[@REGION][=ROLE].
func ParseTargets(texts []string) (all []Target, err error) {
	for _, text := range texts {
		if strings.TrimSpace(text) == "" {
			continue
		}
		place, role, hasRole := strings.Cut(text, "=")
		group, region, hasRegion := strings.Cut(place, "@")
		t := Target{strings.TrimSpace(group), strings.ToLower(strings.TrimSpace(region)), strings.TrimSpace(role)}
		switch err := segment.CheckName("group", t.Group); {
		case err != nil:
			return nil, fmt.Errorf("%q: %w (write GROUP, GROUP=ROLE-ARN or GROUP@REGION=ROLE-ARN)", text, err)
		case hasRegion && !regionName.MatchString(t.Region):
			return nil, fmt.Errorf("%q: write a region such as eu-west-1 after the @", text)
		case hasRole && !roleARN.MatchString(t.Role):
			return nil, fmt.Errorf("%q: write arn:aws:iam::ACCOUNT:role/NAME after the =", text)
		case slices.ContainsFunc(all, func(other Target) bool { return other.Group == t.Group }):
			return nil, fmt.Errorf("names group %s twice: a group has one Glue catalog", t.Group)
		}
		all = append(all, t)
	}
	return all, nil
}
