package grants

import (
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
)

// NoteDirectAccess says, for new grants for tables, what deleting them won't do by itself.
func NoteDirectAccess(o *cli.Operator, all []client.Share, created ...client.AccessGrant) {
	buckets, said := map[string]string{}, map[string]bool{"": true}
	for _, s := range all {
		buckets[s.Name] = s.Bucket
	}
	var notes []func() string
	for _, g := range created {
		if text := words.DirectAccess(buckets[g.Share], g.Group); g.Access == Table && !said[text] {
			said[text] = true
			notes = append(notes, func() string { return strings.ToLower(text[:1]) + text[1:] })
		}
	}
	o.NoteAll(notes)
}
