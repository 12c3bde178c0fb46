package revocation

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// TestRevokeLeavesTheRolesOfAnotherAccount: the account of the credentials has a role of the same name.
func TestRevokeLeavesTheRolesOfAnotherAccount(t *testing.T) {
	for _, name := range []string{"AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"} {
		t.Setenv(name, filepath.Join(t.TempDir(), "none"))
	}
	t.Setenv("AWS_PROFILE", "")
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	for _, c := range []struct {
		account     string // empty: STS refuses
		changes     int32
		fault, note string
	}{
		{account: "111111111111", changes: 1},
		{account: "222222222222", fault: "credentials are of the account 222222222222"},
		{changes: 1, note: "not checked"},
	} {
		var changes atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch body, _ := io.ReadAll(r.Body); {
			case strings.Contains(string(body), "Action=PutRolePolicy"):
				changes.Add(1)
			case c.account == "":
				w.WriteHeader(http.StatusForbidden)
			default:
				fmt.Fprintf(w, "<GetCallerIdentityResponse><GetCallerIdentityResult><Account>%s</Account></GetCallerIdentityResult></GetCallerIdentityResponse>", c.account)
			}
		}))
		t.Cleanup(server.Close)
		var notes strings.Builder
		var plane revoked
		r := Revocation{Group: "ana", Role: "fetch", Roles: []string{"arn:aws:iam::111111111111:role/ana"}, Name: cloudsetup.RevokedPolicy, Deny: policy.DenyAll()}
		err := r.Apply(t.Context(), &cli.Operator{Life: t.Context(), Err: &notes}, &plane, nil, server.URL)
		if plane.group != "ana" {
			t.Errorf("as %q: the group keeps its grants", c.account)
		}
		if changes.Load() != c.changes || (err == nil) != (c.fault == "") || !strings.Contains(fmt.Sprint(err), c.fault) || !strings.Contains(notes.String(), c.note) {
			t.Errorf("as %q: %d changes, %v, %s", c.account, changes.Load(), err, &notes)
		}
	}
}

func TestUnnamedRolesAreLookedForInTheirOwnAccount(t *testing.T) {
	t.Parallel()
	unnamed := []cloudsetup.UsualRole{{Name: "a", Account: "111111111111"}, {Name: "b", Account: "222222222222"}, {Name: "unknown"}}
	for account, want := range map[string][]string{"111111111111": {"b"}, "333333333333": {"a", "b", "unknown"}, "": nil} {
		if here, elsewhere := unnamedWithin(account, unnamed, nil); !slices.Equal(elsewhere, want) || len(here)+len(want) != len(unnamed) {
			t.Errorf("as %q: looks for %v, and not for %v", account, here, elsewhere)
		}
	}
}
