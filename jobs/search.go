package jobs

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
	"github.com/isthmusdata/isthmus/internal/table/columns"
)

// Search is the kind of a part of a search for records to erase, or for a time. It has no lease, see SearchSource.
const Search Kind = "search"

// SearchSource is a Control that has workers search for records.
type SearchSource interface {
	// TakeSearch waits a while for a part.
	TakeSearch(ctx context.Context) (*search.Task, error)
	// FinishSearch reports what a part has found, or else why it has failed.
	FinishSearch(ctx context.Context, number uint64, result *searchpb.Result, fault string) error
}

// searcher searches one part after another.
type searcher struct {
	*Worker
	source SearchSource
	// The parts of a search have the same query, and a matcher for many values takes long to make.
	query   *searchpb.Query
	matcher *search.Matcher
	nearby  neighbours
}

// next searches a part, and reports whether there may be another one.
func (s *searcher) next(ctx context.Context) bool {
	asked := s.sched.Now()
	t, err := s.source.TakeSearch(ctx)
	if err != nil || t.Number == 0 {
		s.query, s.matcher, s.nearby = nil, nil, nil // they have the values
		if err != nil && ctx.Err() == nil {
			s.deps.Log.Warn("cannot ask for records to search, retrying", "error", err)
		}
		return err == nil && s.sched.Now()-asked >= time.Second // the call has waited, unless the leader is too old for it
	}
	began, fault := s.sched.Now(), ""
	limited, cancel := s.sched.Timeout(ctx, search.PartTime)
	result, err := s.search(limited, t)
	if cancel(); ctx.Err() != nil {
		return false
	}
	if s.m.ended(Search, err != nil, s.sched.Now()-began); err != nil {
		fault = err.Error()
		s.deps.Log.Error("a search has failed", "share", t.Share, "topic", t.Topic, "error", err)
	}
	if err := s.source.FinishSearch(ctx, t.Number, result, fault); err != nil && ctx.Err() == nil {
		s.deps.Log.Warn("cannot report the result of a task; it may run again", "share", t.Share, "task", string(Search), "error", err)
	}
	return true
}

func (s *searcher) search(ctx context.Context, t *search.Task) (_ *searchpb.Result, err error) {
	if s.matcher == nil || !proto.Equal(s.query, t.Query) {
		s.query = t.Query
		if s.matcher, err = search.NewMatcher(t.Query); err != nil {
			return nil, fmt.Errorf("read the condition: %w", err)
		}
	}
	var ofTopic columns.TopicSchemas
	if s.deps.TopicSchemas != nil {
		ofTopic = s.deps.TopicSchemas(t.Topic, t.TopicID)
	}
	lookUp := columns.NewLookup(ofTopic, s.deps.Schemas)
	s.matcher.Reset(filter.Schemas{Find: func(tag schema.Tag) (filter.Schema, error) {
		found, err := lookUp(ctx, tag)
		if found == nil {
			return nil, err
		}
		return found, nil
	}})
	if t.Table != nil {
		return s.searchRows(ctx, t, s.matcher, ofTopic)
	}
	return s.searchRecords(ctx, t)
}
