package cloudsetup

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAccountWithoutRoomForRoles(t *testing.T) {
	c := newCloud(t)
	c.logIn(owner, everything)
	full := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || !bytes.Contains(body, []byte("Action=CreateRole")) {
			r.Body = io.NopCloser(bytes.NewReader(body))
			c.ServeHTTP(w, r)
			return
		}
		w.WriteHeader(http.StatusConflict)
		_, _ = io.WriteString(w, `<ErrorResponse><Error><Code>LimitExceeded</Code>`+
			`<Message>Cannot exceed quota for RolesPerAccount: 1000</Message></Error></ErrorResponse>`)
	}))
	defer full.Close()
	c.o.IAMEndpoint = full.URL
	p, err := BucketRole(agentFacts(), c.o)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Apply(t.Context()); err == nil || !strings.Contains(err.Error(), "quota of roles") || strings.Contains(err.Error(), "--print") {
		t.Errorf("got %v", err)
	}
}
