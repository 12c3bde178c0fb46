package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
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
	flags.StringArrayVar(&f.topics, "topic", nil, "role table: a topic, or PREFIX* for all that begin so, and after = an end of its own; can be repeated (default: all of the share)")
	flags.StringVar(&f.until, "until", "", "role table: when its access ends: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), a duration from now (30d), or never")
}

// scopes returns the tables for a role. Other roles than table have none.
func (f *tableScopeFlags) scopes(role string) (all []iam.TableScope, err error) {
	if role != accessTable {
		if len(f.topics) > 0 || f.until != "" {
			err = usage.Error{Err: errors.New("only --role table has topics and an end: the objects of other roles hold records of all topics")}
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
			if t.Until, err = parseTimeFlag("until", until, false); err != nil {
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
			if err == nil && *role == accessTable {
				fmt.Fprintln(cmd.ErrOrStderr(), "note: this allows nothing until the role has the tags that the same command prints with --tags")
			}
			return err
		}
		if *role != accessTable {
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
		return (&operator{out: cmd.OutOrStdout(), json: true}).print(list, "", nil)
	}
	return cmd
}

// trustOf returns the trust policy for a role, which is empty for those of agents.
func trustOf(role string, s policy.TableTrustSpec) (policy.Document, error) {
	switch {
	case role == accessTable:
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

// atCloud reports whether a share's bucket has roles.
func atCloud(s client.Share) bool {
	return strings.HasPrefix(s.Bucket, "s3://") || strings.HasPrefix(s.Bucket, "gs://") || strings.HasPrefix(s.Bucket, "azblob://")
}

// tableRoleOf returns the role with which the group of a grant reads tables, and whether its share needs one. It needs none for other grants.
func tableRoleOf(w client.AccessConfig, g client.AccessGrant) (role string, needed bool) {
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			if s.Name == g.Share && r.Group == g.Group && r.Role == accessTable {
				role = r.ARN
			}
		}
		needed = needed || g.Access == accessTable && s.Name == g.Share && atCloud(s)
	}
	return role, needed
}

// noteTableRole says what the role at the bucket needs after a grant was put. old is the grant that it replaces, if any.
func (o *operator) noteTableRole(w client.AccessConfig, old, g client.AccessGrant) {
	role, needed := tableRoleOf(w, g)
	command := cloudsetup.RoleCommand(g.Share, g.Group, accessTable)
	endsEarlier := topicsOf(old) == topicsOf(g) && old.Name != "" && !hasEnded(old) && !g.Until.IsZero() && (old.Until.IsZero() || !g.Until.After(old.Until))
	switch {
	case !needed, endsEarlier && strings.HasPrefix(role, "arn:"): // workers end that access
	case role == "":
		o.note("engines read with a role at the bucket. This creates it: %s", command)
	case old.Name != "" && !strings.HasPrefix(role, "arn:"):
		o.note("engines that use %s without the catalog keep the old topics and the old end until you run: %s", role, command)
	default:
		o.note("the role at the bucket has the topics and the end of each grant. This gives it the new ones: %s", command)
	}
}

// noteTableAccessEnds says when the engines of a group lose the access of a grant that is gone.
func (o *operator) noteTableAccessEnds(w client.AccessConfig, g client.AccessGrant) {
	if role, needed := tableRoleOf(w, g); needed && role != "" {
		o.noteEnginesLose(g.Group, role)
	}
}

func (o *operator) noteEnginesLose(group, role string) {
	if strings.HasPrefix(role, "arn:") {
		o.note("engines of %s lose this access within an hour, when their sessions end. This ends all their access now: isthmus iam revoke --group %[1]s --role table --apply", group)
		return
	}
	o.note("engines that use %s without the catalog keep this access until the end that the role has. This shows how to end it: isthmus iam revoke --group %s --role table", role, group)
}
