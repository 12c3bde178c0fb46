//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// loginClients are the libraries whose drivers can log in.
var loginClients = []string{"java", "confluent-kafka", "franz-go", "kafkajs", "sarama"}

// TestLogins lets each client log in in each way, at a group of several agents. Producers are idempotent, so the control plane
// sees their tickets too.
func TestLogins(t *testing.T) {
	t.Parallel()
	c := startLoginCluster(t)
	// kafkajs logs in again 10 s before the end, and never stops doing so if the whole time is shorter.
	options := []string{"--connections-max-reauth", "12s", "--log-level", "debug"}
	agents := make([]loginAgent, groupSize)
	for i := range agents {
		agents[i] = c.startLoginAgent(t, options...)
		c.prod = append(c.prod, agents[i].agent)
	}
	c.meet()
	c.createUser(t, "alice")
	a := agents[0]

	tls, password := " ca="+c.ca.File(), " user=alice password="+loginPassword
	sasl := "bootstrap=" + a.sasl + tls
	bearer := func(token string) string { return sasl + " mechanism=OAUTHBEARER token=" + savedAs(t, "token", token) }
	ways := []struct{ name, feature, how string }{
		{"plain", "log in: PLAIN", sasl + " mechanism=PLAIN" + password},
		{"scram256", "log in: SCRAM-SHA-256", sasl + " mechanism=SCRAM-SHA-256" + password},
		{"scram512", "log in: SCRAM-SHA-512", sasl + " mechanism=SCRAM-SHA-512" + password},
		{"aws", "log in: OAUTHBEARER, token of AWS", bearer(c.clouds.Token(loginAccount, loginRole, loginAudience, time.Hour))},
		{"google", "log in: OAUTHBEARER, token of Google", bearer(c.clouds.GoogleToken("1042", loginEmail, loginAudience))},
		{"azure", "log in: OAUTHBEARER, token of Azure", bearer(c.clouds.AzureToken(loginTenant, loginObject, azureAudience))},
		{"certificate", "log in: client certificate", "bootstrap=" + a.mtls + tls + " keystore=" + keystore(t, c.ca, "orders")},
		{"again", "log in again on the same connection (KIP-368)", "bootstrap=" + a.bare + " mechanism=SCRAM-SHA-512 stay=true" + password},
		{"old", "log in: SaslHandshake 0", "bootstrap=" + a.bare + " mechanism=PLAIN handshake=0" + password},
	}

	// All start first, because each must wait until its first login is nearly over.
	var checks []func()
	for _, client := range loginClients {
		d, own := openDriver(t, client), ways
		if client != "sarama" { // the others choose the newest version
			own = ways[:len(ways)-1]
		}
		var logins []string
		for _, w := range own {
			logins = append(logins, "name="+client+"-"+w.name+" "+w.how)
		}
		run := d.startLogins(t, logins)
		checks = append(checks, func() {
			t.Run(client, func(t *testing.T) {
				for _, w := range own {
					name, before := client+"-"+w.name, 0
					if w.name == "again" {
						eventually.True(t, name+" logs in again", func() bool {
							return slices.ContainsFunc(agents, func(a loginAgent) bool { return len(a.logLines(t, "client logged in", name, `"again":true`)) > 0 })
						})
						before = len(run.about(name, "acked"))
					}
					eventually.Succeeds(t, name+" produces", func() error {
						if len(run.about(name, "acked")) <= before {
							return fmt.Errorf("nothing is acknowledged, the errors are %v", run.about(name, "error"))
						}
						return nil
					})
					record(t, d.library, d.version, w.feature, works)
				}
			})
		})
	}
	t.Run("kcat", func(t *testing.T) { c.kcatLogsIn(t, a) })
	t.Run("kafka-topics", func(t *testing.T) { c.toolsLogIn(t, a) })
	t.Run("kgo", func(t *testing.T) { kgoLogsIn(t, a) })
	for _, check := range checks {
		check()
	}
	for _, a := range agents {
		if n := metric(t, a.http, "isthmus_wire_listener_connections", `listener="default"`); n > 0 {
			t.Errorf("%v connections went to the listener without logins", n)
		}
		if leaked := a.logLines(t, loginPassword); len(leaked) > 0 {
			t.Errorf("the log has the password: %s", leaked[0])
		}
	}
}

// kcatLogsIn writes and reads with Debian's kcat. Its librdkafka repeats the nonce of SCRAM, which Apache Kafka 4 refuses.
func (c *loginCluster) kcatLogsIn(t *testing.T, a loginAgent) {
	kcat := func(input, config string, args ...string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		cmd := exec.CommandContext(ctx, needProgram(t, "kcat"), append([]string{"-E", "-F", savedAs(t, "kcat.conf", config)}, args...)...)
		cmd.Stdin = strings.NewReader(input)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("kcat %s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return string(out)
	}
	c.isthmus("topic", "create", "kcat")
	authority, store := "ssl.ca.location="+c.ca.File()+"\n", keystore(t, c.ca, "kcat")
	mechanisms := []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}
	for _, m := range mechanisms {
		kcat(m+"\n", authority+"security.protocol=SASL_SSL\nsasl.mechanism="+m+"\nsasl.username=alice\nsasl.password="+loginPassword+"\n", "-P", "-b", a.sasl, "-t", "kcat")
	}
	read := kcat("", authority+"security.protocol=SSL\nssl.certificate.location="+store+"\nssl.key.location="+store+"\n", "-C", "-e", "-q", "-b", a.mtls, "-t", "kcat")
	version := regexp.MustCompile(`Version (\S+)`).FindStringSubmatch(kcat("", "", "-V"))
	if version == nil {
		t.Fatal("kcat -V names no version")
	}
	for _, m := range mechanisms {
		wantMatch(t, "kcat", read, "^"+m+"$")
		record(t, "kcat", version[1], "log in: "+m, works)
	}
	record(t, "kcat", version[1], "log in: client certificate", works)
}

func (c *loginCluster) toolsLogIn(t *testing.T, a loginAgent) {
	java := openDriver(t, "java")
	k := &tools{cluster: c.cluster, home: filepath.Dir(java.path), version: java.version}
	config := savedAs(t, "client.properties", `security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="`+loginPassword+`";
ssl.truststore.type=PEM
ssl.truststore.location=`+c.ca.File()+"\n")
	out, err := k.attempt("", []*agent{{kafka: a.sasl}}, "org.apache.kafka.tools.TopicCommand", "--describe", "--topic", "logins", "--command-config", config)
	if err != nil && !strings.Contains(err.Error(), "complains") { // on a busy machine it may warn of a slow login, and try again
		t.Fatal(err)
	}
	wantMatch(t, "describe", out, `^Topic: logins\s.*PartitionCount: 4\s`)
	record(t, "Apache Kafka's tools", k.version, "kafka-topics --command-config, with SCRAM", works)
}

// kgoLogsIn runs franz-go's own tests of SCRAM.
func kgoLogsIn(t *testing.T, a loginAgent) {
	suite := exec.Command("../../../scripts/kgo-suite.sh", a.bare)
	suite.Env = append(os.Environ(), "KGO_TESTS=^TestSCRAM", "KGO_TEST_SCRAM=alice:"+loginPassword+":512", "KGO_TEST_SCRAM_SEEDS="+a.bare)
	if out, err := suite.CombinedOutput(); err != nil || !strings.Contains(string(out), "2 passed, 0 failed, 0 skipped") {
		t.Fatalf("franz-go's tests of SCRAM: %v\n%s", err, tail(string(out), 40))
	}
}
