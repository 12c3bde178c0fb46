package reconcile

import (
	"context"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrors"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// checkFilters compares new filters with their sources, as isthmus mirror create does.
func (p *Plan) checkFilters(ctx context.Context, o *cli.Operator) error {
	for _, c := range p.Changes {
		x, _ := c.wanted.(*topicObject)
		if !isMirror(c.wanted) {
			continue
		}
		var was *mirrorpb.Filter
		if old, exists := c.old.(*topicObject); exists {
			was = old.Mirror.Filter.Proto()
		}
		local, config := x.Name, x.Overrides
		if source, ok := p.after[id{topicKind, x.Mirror.From}].(*topicObject); ok && x.Mirror.Inside() {
			local, config = source.Name, source.Overrides
		} else if seen := x.seen.GetTopics(); len(seen) > 0 {
			config = seen[0].GetConfig()
		}
		warnings, err := mirrors.Suits(ctx, o, local, strings.Contains(config["cleanup.policy"], "compact"), was, x.Mirror.Filter.Proto())
		if err != nil {
			return x.Mirror.Faultf("filter", "%v", err)
		}
		for _, text := range warnings {
			p.warn(x.Mirror.Faultf("filter", "%s", text))
		}
	}
	return nil
}
