package schemacopy

import (
	"net/http"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

func TestAFollowedTopicGetsUnusedVersionsAndLevels(t *testing.T) {
	withRig(t, func(r *rig) {
		all := []registry.Version{orders(1), fixed("salaries-value", 2), fixed("public.a", 3), orders(4)}
		all[3].Level = "FULL"
		r.Set(all[:3]...)
		r.change(func(t *controlpb.TopicSchemas) { t.Followed = true })
		r.after(soon, "BACKWARD, 1 as 1, 3 as 0", "")
		r.Set(all...)
		r.after(retryInterval+soon, "FULL, 4 as 4", "")

		var whole registry.Server
		whole.Set(all...)
		r.Fail(func(w http.ResponseWriter, q *http.Request) {
			switch {
			case strings.Contains(q.URL.Path, "/versions/"):
				t.Errorf("%s is read again", q.URL.Path)
			case strings.HasPrefix(q.URL.Path, "/config"):
				forbid(w, q)
			default:
				whole.ServeHTTP(w, q)
			}
		})
		r.after(retryInterval+soon, "", "compatibility level")
		r.Set(all...)
		r.after(retryInterval+soon, "FULL", "")

		r.change(importing)
		r.after(soon, "imported, FULL", "")
	})
}
