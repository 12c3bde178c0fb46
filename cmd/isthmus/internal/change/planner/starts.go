package planner

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// A partner who was to get records only from some day on must not get the whole history of the next topic.

// latestStart returns the latest start of the partner's mirrors, or the zero time.
func (p *Plan) latestStart() (latest time.Time) {
	for _, x := range p.Before.Topics {
		if x.IsCopy() && x.Mirror.Start.After(latest) {
			latest = x.Mirror.Start
		}
	}
	return latest
}

// startFor returns the start that a partner's mirror is to have, or the zero value for any. has says that the partner reads it already.
func (p *Plan) startFor(source, name string, asked mirrors.Start, has bool) mirrors.Start {
	latest := p.latestStart()
	switch {
	case has && p.wish.Declared && !asked.Fixed(): // a file says "end" for years after the mirror was created
		return mirrors.Start{}
	case has || asked.Given() || latest.IsZero() || p.next.Mirror(name).GetMirror().GetStart() >= latest.UnixMilli():
		return asked
	}
	p.warn("%s gets %s from %s on, like its other topics. To give it all records instead, choose the start beginning with --mirror-start.", p.wish.Group, source, words.Minute(latest))
	return mirrors.StartAt(latest)
}

// copyForStart returns the mirror that a new topic needs for the partner's start, or nil. Only a mirror can leave out the history.
func (p *Plan) copyForStart(t Topic, g client.AccessGrant) (*Copy, error) {
	reads := (g.Access == grants.Fetch || g.Access == grants.Table) && g.Topic != "" && !g.Prefix
	_, _, namesCopy := p.sourceOf(g.Topic)
	latest := p.latestStart()
	switch {
	case !reads || t.Itself || p.wish.Uninvited || latest.IsZero() || namesCopy || len(p.termsFor(g.Topic)) > 0:
		return nil, nil
	case p.wish.Declared && p.next.Mirror(g.Topic) != nil: // the table of a new mirror
		return nil, nil
	case p.wish.Declared: // a mirror that the entry doesn't have would be a difference for ever
		return nil, fmt.Errorf("%s gets its other topics from %s on: give %s a start too, or mirror: false for all of its records", p.wish.Group, words.Minute(latest), g.Topic)
	}
	return &Copy{}, nil
}

// laterStart returns the start that a mirror must get, or the zero value if it keeps its own.
func (p *Plan) laterStart(s *mirrorpb.Status, asked mirrors.Start) (mirrors.Start, error) {
	later, err := asked.IsLater(s.GetTopic(), s.GetMirror())
	if err != nil {
		return mirrors.Start{}, Defeated{fmt.Errorf("%w. Remove the topic first, and then run this again: isthmus revoke %s --topic %s",
			err, p.wish.Group, s.GetMirror().GetSource().GetTopic())}
	} else if !later {
		return mirrors.Start{}, nil
	}
	return asked, nil
}
