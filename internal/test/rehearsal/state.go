package rehearsal

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// attributes are those of a resource, of one of its blocks, or of a JSON document in it.
type attributes map[string]any

func (a attributes) text(key string) string {
	if a[key] == nil {
		return ""
	}
	return fmt.Sprint(a[key])
}

func (a attributes) is(key string) bool { return a.text(key) == "true" }

// number returns a number, or the default if it is not set.
func (a attributes) number(key string, otherwise int) int {
	if n, set := a[key].(float64); set {
		return int(n)
	}
	return otherwise
}

func (a attributes) texts(key string) (all []string) {
	list, _ := a[key].([]any)
	for _, v := range list {
		all = append(all, fmt.Sprint(v))
	}
	return all
}

func (a attributes) blocks(key string) (all []attributes) {
	if one, ok := a[key].(map[string]any); ok {
		return []attributes{one}
	}
	list, _ := a[key].([]any)
	for _, v := range list {
		block, _ := v.(map[string]any)
		all = append(all, block)
	}
	return all
}

// block returns the first block, or nil.
func (a attributes) block(key string) attributes { return append(a.blocks(key), nil)[0] }

// resource is one instance of a resource. Its zero value stands for one that is missing.
type resource struct {
	attributes
	kind    string // without aws_
	address string // without the keys of instances
	account string
	needs   []string // addresses of all resources that Terraform creates first
}

func (r resource) id() string    { return r.text("id") }
func (r resource) missing() bool { return r.attributes == nil }

// state has the resources of one or more folders, each after those that it needs.
type state []resource

// all returns the resources of a kind, or only those in which an attribute has a value.
func (s state) all(kind string, keyAndValue ...string) (found state) {
	for _, r := range s {
		if r.kind == kind && (keyAndValue == nil || r.text(keyAndValue[0]) == keyAndValue[1]) {
			found = append(found, r)
		}
	}
	return found
}

func (s state) find(kind, key, value string) resource {
	return append(s.all(kind, key, value), resource{})[0]
}

func (s state) byID(kind, id string) resource { return s.find(kind, "id", id) }

// at returns the resources of a region.
func (s state) at(region string) state {
	return slices.DeleteFunc(slices.Clone(s), func(r resource) bool { return r.text("region") != region })
}

// in returns the first resource of an account.
func (s state) in(account string) resource {
	if i := slices.IndexFunc(s, func(r resource) bool { return r.account == account }); i >= 0 {
		return s[i]
	}
	return resource{}
}

func merged(folders map[string]state) (s state) {
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		s = append(s, folders[name]...)
	}
	return s
}

var (
	accountInARN = regexp.MustCompile(`^arn:[^:]*:[^:]*:[^:]*:(\d{12}):`)
	instanceKey  = regexp.MustCompile(`\[[^\]]*\]`)
)

// prefixList is the only data source that the world reads, because a rule has only its id.
const prefixList = "ec2_managed_prefix_list"

// readState reads the file that Terraform has written. terraform show -json has the same values, but takes seconds to load the provider.
func readState(file string) (s state, err error) {
	var stored struct {
		Version   int
		Resources []struct {
			Module, Mode, Type, Name, Provider string
			Instances                          []struct {
				Attributes   attributes
				Dependencies []string
			}
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &stored); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	} else if stored.Version != 4 {
		return nil, fmt.Errorf("%s has the format %d, not 4", file, stored.Version)
	}
	accounts := map[string]string{} // by provider, because some resources don't name their account
	for _, r := range stored.Resources {
		for _, i := range r.Instances {
			if found := accountInARN.FindStringSubmatch(i.Attributes.text("arn")); found != nil && r.Mode == "managed" {
				accounts[r.Provider] = found[1]
			}
		}
	}
	for _, r := range stored.Resources {
		kind, address := strings.TrimPrefix(r.Type, "aws_"), strings.TrimPrefix(instanceKey.ReplaceAllString(r.Module, "")+"."+r.Type+"."+r.Name, ".")
		if (r.Mode != "managed" && kind != prefixList) || len(r.Instances) == 0 {
			continue
		} else if modelled[kind] == "" && ignored[kind] == "" {
			return nil, fmt.Errorf("%s is neither modelled nor ignored: add it to coverage.go", address)
		}
		for _, i := range r.Instances {
			s = append(s, resource{i.Attributes, kind, address, accounts[r.Provider], i.Dependencies})
		}
	}
	// Dependencies are transitive, so a resource has more of them than each one that it needs.
	slices.SortStableFunc(s, func(a, b resource) int { return len(a.needs) - len(b.needs) })
	return s, nil
}
