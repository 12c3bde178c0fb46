package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// settings holds the flags that create and alter share.
type settings struct {
	group                string
	freshness, retention cli.Milliseconds
	cloud                *setup.Flags
	flags                *pflag.FlagSet
	filter               *mirrors.FilterFlags
	dry                  *dryRun
}

func addSettings(cmd *cobra.Command) *settings {
	f := cmd.Flags()
	s := &settings{flags: f, cloud: setup.AddAgentFlags(cmd.Flags()), dry: addDryRun(cmd)}
	s.filter = mirrors.AddFilterFlags(cmd.Flags(), s.dry.brokers)
	f.StringVar(&s.group, "group", "", "group whose agents with the role mirror copy")
	f.Var(&s.freshness, "freshness", "how long agents collect records for one object; longer is cheaper")
	f.Var(&s.retention, "retention", "delete records this long after they were copied, however old they are, unless the source does so earlier; 0: as the source")
	units.MarkPeriods(f, "retention")
	cli.AddVerboseFlag(cmd, "the grants and roles of the groups that copy and maintain")
	f.Lookup("bucket-role").Usage = "none: create no roles, because the agents use the bucket with their own credentials"
	return s
}

func (s *settings) check(cmd *cobra.Command) error {
	s.group = strings.TrimSpace(s.group)
	if d := time.Duration(s.freshness) * time.Millisecond; s.flags.Changed("freshness") && (d < mirroring.MinFreshness || d > mirroring.MaxFreshness) {
		return usage.Error{Err: fmt.Errorf("--freshness %v: write a time from %v to %v", d, mirroring.MinFreshness, mirroring.MaxFreshness)}
	}
	if role := strings.TrimSpace(s.cloud.Role); role != "" && !strings.EqualFold(role, "none") {
		return usage.Error{Err: errors.New("--bucket-role takes only none here, because a mirror needs several roles: name each with isthmus share alter --role")}
	}
	return cmp.Or(s.dry.check(cmd), s.cloud.Check())
}

// over returns settings as the flags change them, apart from the filter.
func (s *settings) over(was *mirrorpb.Settings) *mirrorpb.Settings {
	next := &mirrorpb.Settings{}
	proto.Merge(next, was)
	next.Group, next.FreshnessMs = cmp.Or(s.group, was.GetGroup()), cmp.Or(int64(s.freshness), was.GetFreshnessMs())
	if s.flags.Changed("retention") {
		next.RetentionMs = int64(s.retention)
	}
	return next
}
