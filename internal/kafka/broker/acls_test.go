package broker

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestACLsAreDisabled: tools recognise a cluster without an authorizer by this code, and print the text. They get it even if the control
// plane fails the requests.
func TestACLsAreDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failing := newFakeControl()
		failing.serve = func(context.Context, Call, kmsg.Request) (kmsg.Response, error) { return nil, ErrInvalid }
		a := newAgent(t, Default(), failing, alone(), nil)
		check := func(what string, code int16, text *string) {
			t.Helper()
			if code != kerr.SecurityDisabled.Code || text == nil || !strings.Contains(*text, "isthmus grant list") {
				t.Errorf("%s: code %d, %v", what, code, text)
			}
		}
		for version := range int16(4) {
			described := a.ask(kmsg.NewPtrDescribeACLsRequest(), version, "").(*kmsg.DescribeACLsResponse)
			check("describe", described.ErrorCode, described.ErrorMessage)

			create := kmsg.NewPtrCreateACLsRequest()
			create.Creations = make([]kmsg.CreateACLsRequestCreation, 2)
			created := a.ask(create, version, "").(*kmsg.CreateACLsResponse).Results
			remove := kmsg.NewPtrDeleteACLsRequest()
			remove.Filters = make([]kmsg.DeleteACLsRequestFilter, 2)
			removed := a.ask(remove, version, "").(*kmsg.DeleteACLsResponse).Results
			if len(created) != 2 || len(removed) != 2 {
				t.Fatalf("%d and %d results for 2 requests each", len(created), len(removed))
			}
			for i := range 2 {
				check("create", created[i].ErrorCode, created[i].ErrorMessage)
				check("delete", removed[i].ErrorCode, removed[i].ErrorMessage)
			}
		}
	})
}
