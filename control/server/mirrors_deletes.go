package server

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// deleteProblem says why deletes don't reach the readers of a mirror as they should, and what helps. It returns "" if they do.
func deleteProblem(st *control.State, x *mirrorpb.Status, rules *filter.Rules) string {
	group, f := x.GetMirror().GetSettings().GetGroup(), x.GetMirror().GetSettings().GetFilter()
	const cannotRead = "its agents can't read the mirror's keys, by which deletes pass, "
	switch x.GetKeyLack() {
	case mirrorpb.KeyLack_KEY_LACK_BUCKET:
		return cannotRead + "because the bucket refuses them. Run: isthmus share role --group " + group
	case mirrorpb.KeyLack_KEY_LACK_PLAIN:
		return fmt.Sprintf(cannotRead+"from a share with other topics and objects that aren't encrypted. If the group may read all of it, run: "+
			"isthmus grant create --group %s --access read --share %s", group, x.GetShare())
	case mirrorpb.KeyLack_KEY_LACK_MEMORY:
		return fmt.Sprintf("the mirror's keys, by which deletes pass, don't fit into its agents: raise --memory in group %s, or add agents", group)
	case mirrorpb.KeyLack_KEY_LACK_UNSPECIFIED:
	}
	// Version 0.6 has also counted the tombstones of Debezium, whose readers get the change before each.
	t, _ := st.TopicByName(x.GetTopic())
	if x.GetCounts().GetDeletes() == 0 || (f.GetEnvelope() != "" && !t.Config.Cleanup.Keyed()) {
		return ""
	}
	lostKeys := slices.ContainsFunc(x.GetPartitions(), func(p *mirrorpb.PartitionStatus) bool {
		at := p.GetPosition()
		return at.GetCounts().GetDeletes() > 0 && st.HasLostKeys(t.ID, at.GetIndex())
	})
	alter := "isthmus mirror alter " + x.GetTopic()
	switch {
	case rules.Of(keyPart) == nil:
		return "readers may keep deleted rows, because a delete needs its key. Hash @key, or show it: " + alter + listFlag("--keep", append(slices.Clip(f.GetKeep()), "@key"))
	case lostKeys && rules.Shows(keyPart):
		return "readers may keep deleted rows whose records have left the mirror. With hashed keys, all such deletes pass: " + alter + hashKeyFlags(f)
	}
	return "readers may keep deleted rows, because their deletes were withheld. This copies them, for readers that then start over: " + alter + " --history"
}

// hashKeyFlags returns the flags that make a filter hash the key which it keeps.
func hashKeyFlags(f *mirrorpb.Filter) string {
	keep := slices.DeleteFunc(slices.Clone(f.GetKeep()), func(path string) bool { return strings.EqualFold(path, "@key") })
	if len(f.GetKeep())+len(f.GetHash()) == 0 {
		keep = []string{"*", "@header.*"}
	}
	return listFlag("--keep", keep) + listFlag("--hash", append(slices.Clip(f.GetHash()), "@key"))
}

func listFlag(name string, paths []string) string {
	return " " + name + " " + shell.Quote(strings.Join(paths, ","))
}
