package cloud

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// tableScopeFlags say which tables the role table may read.
type tableScopeFlags struct {
	topics []string
	until  string
}

func (f *tableScopeFlags) add(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.topics, "topic", nil, "role table: a topic, or PREFIX* for all that begin so, and after = its own expiry; can be repeated (default: all of the share)")
	flags.StringVar(&f.until, "until", "", "role table: when its access expires: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), a duration from now (30d), or never")
}

// scopes returns the tables for a role. Other roles than table have none.
func (f *tableScopeFlags) scopes(role string) (all []iam.TableScope, err error) {
	if role != grants.Table {
		if len(f.topics) > 0 || f.until != "" {
			err = usage.Error{Err: errors.New("only --role table has topics and an expiry: the objects of other roles hold records of all topics")}
		}
		return nil, err
	}
	topics := f.topics
	if len(topics) == 0 {
		topics = []string{"*"}
	}
	for _, text := range topics {
		var t iam.TableScope
		name, until, own := strings.Cut(text, "=")
		if t.Topic, t.Prefix = strings.CutSuffix(strings.TrimSpace(name), "*"); t.Topic == "" && !t.Prefix {
			return nil, usage.Error{Err: fmt.Errorf("--topic %q names no topic: write * for all", text)}
		}
		if t.Prefix = t.Prefix && t.Topic != ""; !own {
			until = f.until
		}
		if (own || until != "") && !strings.EqualFold(strings.TrimSpace(until), "never") {
			if t.Until, err = cli.ParseTimeFlag("until", until, false); err != nil {
				return nil, err
			}
		}
		all = append(all, t)
	}
	return all, nil
}

// withTableTags adds --tags to iam policy.
func withTableTags(cmd *cobra.Command, role *string, l *policy.Layout, f *tableScopeFlags) *cobra.Command {
	wanted := cmd.Flags().Bool("tags", false, "role table: print the tags that the role needs instead of its policy, for aws iam tag-role --tags")
	printPolicy := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*wanted {
			err := printPolicy(cmd, args)
			if err == nil && *role == grants.Table {
				fmt.Fprintln(cmd.ErrOrStderr(), "note: this allows nothing until the role has the tags that the same command prints with --tags")
			}
			return err
		}
		if *role != grants.Table {
			return usage.Error{Err: errors.New("--tags is for --role table: other roles need none")}
		}
		tables, err := f.scopes(*role)
		if err == nil {
			_, err = policy.TablePermission(*l, tables)
		}
		if err != nil {
			return faultsOf(cmd, err)
		}
		tags := policy.TableTags(*l, tables)
		var list []struct{ Key, Value string }
		for _, key := range slices.Sorted(maps.Keys(tags)) {
			list = append(list, struct{ Key, Value string }{key, tags[key]})
		}
		return (&cli.Operator{Out: cmd.OutOrStdout(), JSON: true}).Print(list, "", nil)
	}
	return cmd
}

// trustOf returns the trust policy for a role, which is empty for those of agents.
func trustOf(role string, s policy.TableTrustSpec) (policy.Document, error) {
	switch {
	case role == grants.Table:
		s.Principals = slices.Clone(s.Principals)
		for i, p := range s.Principals {
			s.Principals[i] = cloudsetup.Principal(p, s.Partition)
		}
		return policy.TableTrust(s)
	case role != "" && !slices.Contains(iam.Roles(), iam.Role(role)):
		return policy.Document{}, usage.Error{Err: fmt.Errorf("--role %q: write table, or leave it out for the roles of agents", role)}
	case len(s.Catalogs) > 0:
		return policy.Document{}, usage.Error{Err: errors.New("--catalog-role is for --role table")}
	}
	return policy.Trust(s.TrustSpec)
}
