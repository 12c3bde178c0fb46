package machine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// TestHome: a login names the cloud, then the environment, then the firmware.
func TestHome(t *testing.T) {
	others := []string{"GOOGLE_APPLICATION_CREDENTIALS", "GCE_METADATA_HOST", "AZURE_FEDERATED_TOKEN_FILE", "IDENTITY_ENDPOINT"}
	for _, c := range []struct {
		login, variables, vendor string
		want                     Home
	}{
		{"auto", "", "", HomeAWS},
		{"auto", "", "Amazon EC2", HomeAWS},
		{"auto", "", "Google", HomeGoogle},
		{"mtls", "", "Microsoft Corporation", HomeAzure},
		{"mtls", "AWS_PROFILE", "Google", HomeAWS},
		{"auto", "GCE_METADATA_HOST", "Amazon EC2", HomeGoogle},
		{"auto", "IDENTITY_ENDPOINT", "", HomeAzure},
		{"auto", "IDENTITY_ENDPOINT AWS_PROFILE", "", HomeAzure},
		{"auto", "GOOGLE_APPLICATION_CREDENTIALS AWS_PROFILE", "", HomeAWS},
		{identity.MethodSigV4, "GCE_METADATA_HOST", "", HomeAWS},
		{identity.MethodGoogle, "AWS_PROFILE", "", HomeGoogle},
		{identity.MethodAzure, "AWS_PROFILE", "", HomeAzure},
	} {
		for _, name := range append(others, awsVariables...) {
			t.Setenv(name, "")
		}
		for _, name := range strings.Fields(c.variables) {
			t.Setenv(name, "named")
		}
		firmware := t.TempDir()
		if c.vendor != "" {
			if err := os.WriteFile(filepath.Join(firmware, "sys_vendor"), []byte(c.vendor+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := homeOf(c.login, firmware); got != c.want {
			t.Errorf("login %s, variables %q, machine of %q: %s, want %s", c.login, c.variables, c.vendor, got, c.want)
		}
	}
}
