//go:build e2e && linux

package rehearsal

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/testca"
	"github.com/isthmusdata/isthmus/internal/test/testcache"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func logsOf(t *testing.T) string { return must(filepath.Abs("../../../.cache/rehearsal/" + t.Name())) }

// rehearse runs the story of make cloud in a new world, and returns its report.
func rehearse(t *testing.T, checkout, program string, options ...string) (report string, passed bool) {
	t.Helper()
	w := New(t, logsOf(t))
	w.Program, w.Clients = program, testcache.Path("clients/python-serializers/venv/bin")+":"+testcache.Path("clients/flink")
	const domain = "example.com"
	// It is old and ends in a day, so that the story gets a warning.
	due := &x509.Certificate{DNSNames: []string{"kafka." + domain, "*.kafka." + domain}, NotBefore: time.Now().AddDate(0, 0, -89), NotAfter: time.Now().AddDate(0, 0, 1)}
	cert, key := testca.MustSign(t, w.authority, due).MustWrite(t, w.dir, "kafka")
	cmd := w.AtLaptop(os.Getenv("ISTHMUS_CLOUD"), append([]string{
		"-story", "terraform", "-binary", program, "-checkout", checkout, "-production", "production", "-analytics", "analytics", "-partner", "partner",
		"-region", Region, "-address", OperatorAddress, "-docker",
		"-tls-cert", cert, "-tls-key", key, "-tls-domain", domain, "-load", "20s",
	}, options...)...)
	progress := must(os.Create(filepath.Join(w.Logs, "story.log")))
	defer progress.Close()
	var out bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader("yes\n"), io.MultiWriter(&out, progress), progress
	err := cmd.Run()
	if err == nil {
		if err = w.checkTables(); err != nil {
			t.Log(err)
		}
	}
	for _, log := range must(filepath.Glob(w.file("isthmus-cloud-*/shell.log"))) { // only there after a failure
		if err := execute("", "cp", log, w.Logs); err != nil {
			t.Error(err)
		}
	}
	report, _, _ = strings.Cut(out.String(), "\nThe state")
	t.Logf("%s\nThe logs are in %s. Begin with story.log.", report, w.Logs)
	return report, err == nil
}

func mustPass(t *testing.T, options ...string) {
	t.Parallel()
	if _, passed := rehearse(t, must(filepath.Abs("../../..")), os.Getenv("ISTHMUS_BIN"), options...); !passed {
		t.Error("the story has failed")
	}
}

// TestShort is the part for make check: from two empty accounts to Flink's counts.
func TestShort(t *testing.T) { mustPass(t, "-steps", "record|count|log table") }

// twoRegions are the options that put analytics into another region.
var twoRegions = []string{"-analytics-region", "us-east-1"}

func TestNewVPCs(t *testing.T) { mustPass(t, twoRegions...) }

// TestSecondRegion adds a second region to a running cluster, and switches there and back.
func TestSecondRegion(t *testing.T) {
	mustPass(t, "-standby-region", "eu-central-1", "-steps", "switch|destroy")
}

// ami is one of moto's machine images for amd64.
const ami = "ami-1e749f67"

func TestExistingVPCsAndEC2(t *testing.T) { mustPass(t, "-existing", "-ami", ami) }

func TestMutants(t *testing.T) {
	t.Parallel()
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			checkout, program := t.TempDir(), os.Getenv("ISTHMUS_BIN")
			shell := func(script string) {
				if err := execute("", "bash", "-eo", "pipefail", "-c", script, "bash", checkout); err != nil {
					t.Fatal(err)
				}
			}
			shell(`cd ../../.. && git ls-files -z --cached --others --exclude-standard | tar -c --null -T - | tar -x -C "$1" && git init -q "$1"`)
			for _, e := range m.edits {
				if err := os.WriteFile(filepath.Join(checkout, e.file), e.apply(t, checkout), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if strings.HasPrefix(m.edits[0].file, "cmd/") { // the story builds only the image
				shell(`cd "$1" && go build -buildvcs=false -o isthmus ./cmd/isthmus`)
				program = checkout + "/isthmus"
			}
			options := []string{"-steps", "^(" + m.before + "|" + m.step + ")$", fmt.Sprint("-existing=", m.existing)}
			if m.twoRegions {
				options = append(options, twoRegions...)
			}
			report, _ := rehearse(t, checkout, program, options...)
			if !strings.Contains(report, "FAILED   "+m.step+" ") || !strings.Contains(report, m.reason) {
				t.Errorf("the story must fail at the step %q, and say %q", m.step, m.reason)
			}
			has := func(log string) bool { return bytes.Contains(must(os.ReadFile(log)), []byte(m.logged)) }
			if m.logged != "" && !slices.ContainsFunc(must(filepath.Glob(logsOf(t)+"/isthmus-*.log")), has) {
				t.Errorf("a task must log %q", m.logged)
			}
		})
	}
}
