package root

import (
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// TestWhatPeopleType: values and commands in common spellings work, or give an error that says what was meant.
func TestWhatPeopleType(t *testing.T) {
	control := " --control " + faultnet.Closed(t)
	for line, want := range map[string]string{
		"cluster":                                "did you mean isthmus status?",
		"leader":                                 "did you mean isthmus control status?",
		"monitor":                                "did you mean isthmus top?",
		"topik list":                             "did you mean topic?",
		"invite acme":                            "did you mean invite create acme?",
		"invite create a --guest --topic b":      "--guest needs a value",
		"revoke acme ads":                        "one GROUP at a time",
		"topic delete":                           "needs NAME",
		"topic rm":                               "isthmus topic delete needs NAME",
		"grant ls x y":                           "isthmus grant list",
		"consume a --username me":                "did you mean --sasl-user?",
		"consume a --bootstrap-servers b:1":      "did you mean --brokers?",
		"consume a --brokers b:1,EXTERNAL://b:2": "leave out EXTERNAL://, and add --tls",
		"topic create x --config retention.ms=7dais" + control:        "units are ms, s, m (minutes), h, d, w and y",
		"topic create x --config max.message.bytes=1,5MB" + control:   "write a decimal point",
		"agent --group g --roles fetch --memory 64MiB --print-config": "--memory 64MiB",
		"control --print-config":                                      "data",
	} {
		code, _, stderr := command(t, strings.Fields(line)...)
		if code != 2 || !strings.Contains(stderr, want) {
			t.Errorf("isthmus %s: exit code %d, %q; want 2 and %q", line, code, stderr, want)
		}
	}
	code, stdout, stderr := command(t, "agent", "--group", "g", "--roles", "fetch", "--memory", "256MiB", "--flush-interval", "1S", "--print-config")
	if code != 0 || !strings.Contains(stdout, "cache: 64MiB") || !strings.Contains(stdout, "flush-interval: 1s") {
		t.Errorf("small memory without --cache: exit code %d, %s\n%s", code, stderr, stdout)
	}
	if code, stdout, _ := command(t, "--version"); code != 0 || !strings.HasPrefix(stdout, "isthmus "+thisBuild().Version) {
		t.Errorf("--version: exit code %d, %q", code, stdout)
	}
}

func TestTheProtocolOfAnAddressDecidesAboutTLS(t *testing.T) {
	for line, want := range map[string]string{
		"consume a --brokers PLAINTEXT://b:1":                    `brokers: \[b:1\].*tls: false`,
		"consume a --brokers a:1,sasl_ssl://b:1/ --tls=false":    `brokers: \[a:1, b:1\].*tls: true`,
		"bench e2e --brokers a:1 --consume-brokers SSL://b:1":    `consume-brokers: \[b:1\].*tls: true`,
		"mirror create b --from a --dry-run --brokers SSL://b:1": `brokers: \[b:1\].*tls: true`,
	} {
		code, stdout, stderr := command(t, strings.Fields(line+" --print-config")...)
		if code != 0 || !regexp.MustCompile("(?s)"+want).MatchString(stdout) {
			t.Errorf("isthmus %s: exit code %d, %s%s", line, code, stderr, stdout)
		}
	}
}
