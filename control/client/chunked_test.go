package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TestPutAll: a control plane that supports several changes in a request gets them together, an older one
// gets them one by one, and each refusal belongs to its change.
func TestPutAll(t *testing.T) {
	changes := make([]*controlpb.WallChange, 5)
	for i := range changes {
		changes[i] = AgentGroup{Name: fmt.Sprint("g", i)}.Put()
	}
	for name, several := range map[string]bool{"several a request": true, "one a request": false} {
		t.Run(name, func(t *testing.T) {
			var made []string
			requests := 0
			one := func(c *controlpb.WallChange) *controlpb.ChangeResponse {
				made = append(made, c.GetPutGroup().GetName())
				if c.GetPutGroup().GetName() == "g3" {
					return &controlpb.ChangeResponse{Error: 44, Reason: "no g3"}
				}
				return &controlpb.ChangeResponse{}
			}
			c := serve(t, &script{change: func(r *controlpb.ChangeRequest) *controlpb.ChangeResponse {
				requests++
				answer := one(r.GetChange())
				if several {
					for _, change := range r.GetMore() {
						answer.More = append(answer.More, one(change))
					}
				}
				return answer
			}})
			errs, err := c.PutAll(t.Context(), changes)
			if err != nil || len(errs) != len(changes) || !slices.Equal(made, []string{"g0", "g1", "g2", "g3", "g4"}) {
				t.Fatalf("made %v, %d answers: %v", made, len(errs), err)
			}
			for i, err := range errs {
				if refused := (*Refused)(nil); errors.As(err, &refused) != (i == 3) {
					t.Errorf("change %d: %v", i, err)
				}
			}
			if want := map[bool]int{true: 1, false: 5}[several]; requests != want {
				t.Errorf("%d requests, want %d", requests, want)
			}
		})
	}
}

// TestManyPartitionsAreAskedForInParts: the answers have the order of the queries, and the first error ends
// the call.
func TestManyPartitionsAreAskedForInParts(t *testing.T) {
	queries := make([]int, 2*partitionsAtOnce+1)
	for i := range queries {
		queries[i] = i
	}
	asked := 0
	answers, err := inParts(t.Context(), queries, func(_ context.Context, part []int) ([]int, error) {
		asked++
		if len(part) > partitionsAtOnce {
			t.Errorf("asked about %d at once", len(part))
		}
		return part, nil
	})
	if err != nil || asked != 3 || !slices.Equal(answers, queries) {
		t.Errorf("%d answers in %d parts: %v", len(answers), asked, err)
	}
	away := errors.New("away")
	if _, err := inParts(t.Context(), queries, func(context.Context, []int) ([]int, error) { return nil, away }); !errors.Is(err, away) {
		t.Errorf("an error is lost: %v", err)
	}
}
