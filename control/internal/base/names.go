package control

import (
	"math"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// nameTable numbers the names of shares and agent groups, so that large tables need two bytes for a name.
type nameTable struct {
	byID []string
	ids  map[string]uint16
}

// intern returns the id of a name. It assigns one to a new name if MaxNames allows.
func (nt *nameTable) intern(name string, maxNames int) (uint16, bool) {
	if nameID, ok := nt.ids[name]; ok {
		return nameID, true
	}
	if len(nt.byID) >= maxNames {
		return 0, false
	}
	nameID := uint16(len(nt.byID))
	nt.byID = append(nt.byID, name)
	nt.ids[name] = nameID
	return nameID, true
}

// tooMany refuses a command that needs a new name id.
func (nt *nameTable) tooMany(maxNames int) status {
	return overLimit(kafka.PolicyViolation, limittext.Names, maxNames, "the cluster has had %d names of groups and shares", len(nt.byID))
}

func validName(name string) bool { return segment.CheckName("", name) == nil }

func invalidName(what, name string) status {
	return refuse(kafka.InvalidRequest, "%v", segment.CheckName(what, name))
}

func (nt *nameTable) readID(d *decoder) uint16 {
	v := d.upTo(math.MaxUint16, "name")
	if int(v) >= len(nt.byID) {
		d.fail("name %d of %d", v, len(nt.byID))
		return 0
	}
	return uint16(v)
}
