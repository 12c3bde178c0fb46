package main

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func TestTheStoryRefusesABackend(t *testing.T) {
	if err := hasLocalState("../../../" + example); err != nil {
		t.Error(err)
	}
	folder := t.TempDir()
	if err := os.WriteFile(folder+"/state.tf", []byte("terraform {\r\n  backend \"s3\" {}\r\n}\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if hasLocalState(folder) == nil {
		t.Error("a remote state is accepted")
	}
}

func TestTheStorysReportNamesNothingOfTheUser(t *testing.T) {
	p := &proof{name: "/isthmus-main-", dir: "/tmp/d", binary: "/bin/isthmus", production: account{id: "222222222222"}, analytics: account{id: "333333333333"}}
	text := `production_profile = "acme-prod" PROFILE=acme-prod vpc-0a1b2c3d4e5f60718 kafka.acme.example ` +
		`arn:aws:sts::222222222222:assumed-role/isthmus-admin/jane@acme.com key/1234abcd-12ab-34cd-56ef-1234567890ab`
	p.results = []result{{name: "apply", err: errors.New(text)}}
	report := (&story{proof: p, tlsDomain: "acme.example", state: text}).report()
	for _, word := range []string{"acme", "0a1b2c", "1234abcd", "222222"} {
		if strings.Contains(report, word) {
			t.Errorf("the report has %q:\n%s", word, report)
		}
	}
}

func TestNoApplyFollowsOnceTheVolumesHaveLeftTheState(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", strings.Join([]string{`terraform() { echo "$1"; }`, unprotect, forgetVolumes, unprotect}, "\n"))
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "apply\n" {
		t.Errorf("the script says %q: %v", out, err)
	}
}

func TestAStepThatReadsGetsRecords(t *testing.T) {
	for pattern, want := range map[string]bool{"mirror|destroy": true, "revoke": true, "count": true, "scale": false} {
		if got := isChosen(regexp.MustCompile(pattern), "count"); got != want {
			t.Errorf("-steps %s runs count: %v", pattern, got)
		}
	}
}
