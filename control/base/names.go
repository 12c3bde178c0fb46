package base

import (
	"math"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// Names numbers the names of shares and agent groups, so that large tables need two bytes for a name.
type Names struct {
	ByID []string
	IDs  map[string]uint16
}

// Intern returns the id of a name. It assigns one to a new name if MaxNames allows.
func (nt *Names) Intern(name string, maxNames int) (uint16, bool) {
	if nameID, ok := nt.IDs[name]; ok {
		return nameID, true
	}
	if len(nt.ByID) >= maxNames {
		return 0, false
	}
	nameID := uint16(len(nt.ByID))
	nt.ByID = append(nt.ByID, name)
	nt.IDs[name] = nameID
	return nameID, true
}

// TooMany refuses a command that needs a new name id.
func (nt *Names) TooMany(maxNames int) Status {
	return OverLimit(kafka.PolicyViolation, limittext.Names, maxNames, "the cluster has had %d names of groups and shares", len(nt.ByID))
}

// ValidName reports whether a group, a share or the like may have a name.
func ValidName(name string) bool { return segment.CheckName("", name) == nil }

// InvalidName refuses a name that is not valid.
func InvalidName(what, name string) Status {
	return Refuse(kafka.InvalidRequest, "%v", segment.CheckName(what, name))
}

// ReadID reads a name id, which must be assigned.
func (nt *Names) ReadID(d *Decoder) uint16 {
	v := d.UpTo(math.MaxUint16, "name")
	if int(v) >= len(nt.ByID) {
		d.Fail("name %d of %d", v, len(nt.ByID))
		return 0
	}
	return uint16(v)
}

// Maximum lengths of names, in bytes.
const (
	MaxAgent     = 128
	MaxZone      = 128
	MaxAddress   = 512
	MaxIdentity  = 2048
	MaxGroupName = 1024 // of a consumer group. Kafka only limits the size of a request
)

// OffsetsTopic is the internal topic in which monitors find consumer groups.
const OffsetsTopic = "__consumer_offsets"

// UseKey is the key of what concerns one group and one share. Names don't contain a slash.
func UseKey(group, share string) string { return group + "/" + share }

// Read reads all names from a snapshot.
func (nt *Names) Read(d *Decoder) {
	for range d.Count("names") {
		name := d.String("name")
		if d.Err != nil {
			return
		}
		if _, twice := nt.IDs[name]; twice || len(nt.ByID) > math.MaxUint16 {
			d.Fail("name %q", name)
			return
		}
		nt.IDs[name] = uint16(len(nt.ByID))
		nt.ByID = append(nt.ByID, name)
	}
}
