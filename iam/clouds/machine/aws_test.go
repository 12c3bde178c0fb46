package machine

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// TestAWSGivesNoToken: the error says what the account or the role lacks.
func TestAWSGivesNoToken(t *testing.T) {
	for code, says := range map[string]string{
		"AccessDenied": "sts:GetWebIdentityToken for the audience api://test",
		"OutboundWebIdentityFederationDisabledException": "enable-outbound-web-identity-federation",
	} {
		sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, "<ErrorResponse><Error><Code>%s</Code><Message>no</Message></Error></ErrorResponse>", code)
		}))
		t.Cleanup(sts.Close)
		a := AWS{Own: credentials.NewStaticCredentialsProvider("key", "secret", ""), STS: sts.URL}
		_, err := a.Token(t.Context(), "api://test")
		if err == nil || identity.Retriable(err) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v, want %q", code, err, says)
		}
	}
}
