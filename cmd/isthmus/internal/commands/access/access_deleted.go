package access

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/client"
)

const (
	// erasureTime is twice the time that workers usually need to erase purged records. The cluster doesn't report when they are done.
	erasureTime = 2 * time.Hour
	// maxAuditPages bounds the search for purged mirrors, of which only the audit log knows.
	maxAuditPages = 20
)

// deletedMirror is a mirror whose objects are still in its bucket, or may be.
type deletedMirror struct {
	Topic  string             `json:"topic"`
	Share  string             `json:"share"`
	Purged bool               `json:"purged"`           // its objects may be erased already, and its filter is no longer known
	Until  time.Time          `json:"until,omitzero"`   // it can be restored until then
	Filter *mirrortext.Filter `json:"filter,omitempty"` // the last one
	// Readers reach the share's objects.
	Readers []reach.Way `json:"readers"`
}

func (m deletedMirror) describe(w reach.Way) string {
	how := "at the bucket of share " + m.Share
	if w.Obstacle == reach.NoRole {
		how += ", if its own credentials open the bucket"
	}
	if m.Purged {
		return fmt.Sprintf("perhaps in the purged mirror %s, %s: erasing its objects takes about an hour", m.Topic, how)
	}
	text := fmt.Sprintf("in the deleted mirror %s, %s, which keeps its objects until %s", m.Topic, how, words.ShortDay(m.Until))
	if m.Filter != nil {
		text += "; its last filter: " + m.Filter.String()
	}
	return text
}

// addDeletedMirrors adds the deleted mirrors whose objects are reached by groups that don't get the whole topic anyway.
func (r *accessReport) addDeletedMirrors(ctx context.Context, o *cli.Operator, known *reach.Map, group string) error {
	if len(known.Shares) < 2 { // a mirror in the topic's own share gives nobody more
		return nil
	}
	deleted, err := o.Client.DeletedTopics(ctx)
	if err != nil {
		return err
	}
	sources := []string{r.Topic}
	_, copies := mirrortext.Around(known.Mirrors, r.Topic)
	for _, m := range copies {
		sources = append(sources, m.Topic)
	}
	all := restorableMirrors(deleted, sources)
	events, complete, err := deletionEvents(ctx, o.Client, known.Now)
	if err != nil {
		return err
	}
	if !complete {
		o.Note("the audit log is too long to look for all mirrors that were purged lately")
	}
	for _, m := range slices.Concat(all, purgedMirrors(events, deleted, sources, known.Now)) {
		m.Readers = slices.DeleteFunc(known.Ways(group, m.Share, ""), func(w reach.Way) bool {
			getsAll := slices.ContainsFunc(r.Reach, func(x reach.Way) bool { return x.Group == w.Group && !x.Mirrored && x.Obstacle != reach.Closed })
			return w.By != reach.Bucket || w.Maintains || getsAll
		})
		for i := range m.Readers {
			m.Readers[i].Topic, m.Readers[i].Mirrored = m.Topic, true
		}
		if len(m.Readers) > 0 {
			r.DeletedMirrors = append(r.DeletedMirrors, m)
		}
	}
	return nil
}

// restorableMirrors returns the deleted mirrors of some topics, and of those mirrors in turn.
func restorableMirrors(deleted []client.DeletedTopic, sources []string) (all []deletedMirror) {
	sources = slices.Clone(sources)
	for i := 0; i < len(sources); i++ {
		for _, d := range deleted {
			if from := d.Mirror.GetSource(); from.GetKafka() != "" || from.GetTopic() != sources[i] {
				continue
			}
			all = append(all, deletedMirror{Topic: d.Name, Share: d.Share, Until: d.Until, Filter: mirrortext.FilterOf(d.Mirror.GetSettings().GetFilter())})
			if !slices.Contains(sources, d.Name) {
				sources = append(sources, d.Name)
			}
		}
	}
	return all
}

// deletionEvents returns the events about deleted topics whose objects may still exist, the oldest first.
func deletionEvents(ctx context.Context, c *client.Client, now time.Time) (all []client.AuditEvent, complete bool, err error) {
	since := now.Add(-base.DefaultLimits().UndeleteWindow - erasureTime)
	next := &client.AuditSearch{AuditQuery: client.AuditQuery{Since: since}, Kinds: []string{access.AuditTopic}, Contains: "delete", NewestFirst: true}
	for pages := 0; next != nil && pages < maxAuditPages; pages++ {
		var events []client.AuditEvent
		if events, next, err = c.AuditPage(ctx, *next); err != nil {
			return nil, false, fmt.Errorf("look for purged mirrors: %w", err)
		}
		all = append(all, events...)
	}
	slices.Reverse(all)
	return all, next == nil, nil
}

// purgedMirrors returns the mirrors of some topics that were purged lately: by a command, or when the time to restore them was over.
func purgedMirrors(events []client.AuditEvent, restorable []client.DeletedTopic, sources []string, now time.Time) (all []deletedMirror) {
	shares, mirrors := map[string]string{}, map[string]time.Time{} // by the name of a deleted topic
	add := func(name string, purged time.Time) {
		m := deletedMirror{Topic: name, Share: shares[name], Purged: true}
		known := slices.ContainsFunc(all, func(x deletedMirror) bool { return x.Topic == m.Topic && x.Share == m.Share })
		if !known && m.Share != "" && !purged.After(now) && now.Sub(purged) < erasureTime {
			all = append(all, m)
		}
	}
	for _, e := range events {
		name, ofSource := strings.CutPrefix(e.Detail, "source topic "+e.Topic+": delete mirror ")
		_, isMirror := mirrors[e.Topic]
		switch {
		case ofSource && slices.Contains(sources, e.Topic):
			mirrors[name] = e.Time
		case e.Detail == "delete topic "+e.Topic:
			shares[e.Topic] = e.Share
		case e.Detail == "purge deleted topic "+e.Topic && isMirror:
			add(e.Topic, e.Time)
			delete(mirrors, e.Topic)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(mirrors)) {
		if !slices.ContainsFunc(restorable, func(d client.DeletedTopic) bool { return d.Name == name }) && !slices.Contains(sources, name) {
			add(name, mirrors[name].Add(base.DefaultLimits().UndeleteWindow))
		}
	}
	return all
}
