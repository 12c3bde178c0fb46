package tagset

import (
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// maxOfCommit is how many tags the control plane accepts in all lists of a commit. They take less than 512 KiB, so they fit beside the
// largest manifest.
const maxOfCommit = 16384

// Rows has the tags of a segment's rows. The caller gives each row a number. The zero value is ready.
type Rows struct {
	tags  []Tags
	users map[entry]int // rows
	total int           // tags of the entries with users
}

// entry is a list of a commit.
type entry struct {
	list List
	key  bool
}

func (t Tags) entries() [2]entry { return [2]entry{{t.Keys, true}, {t.Values, false}} }

// Full reports whether the tags of another batch might not fit into the commit.
func (r *Rows) Full() bool { return r.total+2*schema.MaxOfRow > maxOfCommit }

func (r *Rows) of(row int) Tags {
	if row < len(r.tags) {
		return r.tags[row]
	}
	return Tags{}
}

// Add adds tags to a row, unless they don't fit. They always fit into a new row.
func (r *Rows) Add(row int, t Tags) (fits bool) {
	old := r.of(row)
	if old != (Tags{}) {
		if t, fits = old.Union(t); !fits {
			return false
		}
	}
	if t == old {
		return true
	}
	if r.users == nil {
		r.users = map[entry]int{}
	}
	r.tags = append(r.tags, make([]Tags, max(row+1-len(r.tags), 0))...)
	r.tags[row] = t
	r.use(old, -1)
	r.use(t, 1)
	return true
}

func (r *Rows) use(t Tags, change int) {
	for _, e := range t.entries() {
		if e.list == "" {
			continue
		}
		before := r.users[e]
		if r.users[e] = before + change; before == 0 {
			r.total += e.list.count()
		} else if before+change == 0 {
			r.total -= e.list.count()
			delete(r.users, e)
		}
	}
}

// Lists returns the lists of a commit. numbers has the number of each row of its manifest.
func (r *Rows) Lists(numbers []int) (lists []*schemapb.Noted) {
	made := make(map[entry]*schemapb.Noted, len(r.users))
	for place, row := range numbers {
		for _, e := range r.of(row).entries() {
			if e.list == "" {
				continue
			}
			m := made[e]
			if m == nil {
				m = e.list.message(e.key)
				made[e], lists = m, append(lists, m)
			}
			m.Rows = append(m.Rows, uint32(place))
		}
	}
	return lists
}
