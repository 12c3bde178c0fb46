package registryapi

import (
	"cmp"
	"net/http"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// idsOfTopic is not in Confluent's API. It tells isthmus consume which ids a topic's keys or values can have, and under which path they
// are. So binary records that only look like they have an id cost no request each.
func (r *request) idsOfTopic() (any, error) {
	topic, key := schema.TopicOf(r.subject)
	if topic == "" || r.mayRead(r.subject) != nil {
		return nil, schema.SubjectNotFound(r.subject)
	}
	if r.Reachable() != nil { // at once, because the cache may still have the schemas themselves
		return nil, schema.Errorf(http.StatusServiceUnavailable, "the control plane does not answer: try again")
	}
	found, err := uncached(r, "ids", r.Control.ListTopicSchemas, &controlpb.ListTopicSchemasRequest{Topic: topic})
	if schema.CodeOf(err) == schema.NoSubject {
		return nil, schema.SubjectNotFound(r.subject)
	} else if err != nil {
		return nil, err
	}
	ids, wanted := []int32{}, []int32{}
	for _, e := range found[0].GetSchemas() {
		if e.GetKey() == key {
			ids = append(ids, cmp.Or(e.GetOutsideId(), e.GetId()))
		}
	}
	for _, w := range found[0].GetWanted() {
		if w.GetKey() == key && !w.GetMissing() && w.GetId() != 0 {
			wanted = append(wanted, w.GetId())
		}
	}
	return object{"registry": found[0].GetRegistry(), "ids": ids, "wanted": wanted}, nil
}
