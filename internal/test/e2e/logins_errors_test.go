//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// retriedError matches errors that Java's client and kafkajs only log, because they try again. kafkajs throws the error of its
// last try, which may come after the agent has forgotten that it refused the certificate.
var retriedError = regexp.MustCompile(`.*(CoordinatorNotAvailableException|Connection error: .*SSL alert).*`)

// TestLoginErrors gives each client everything that people get wrong about logins. Nothing may be acknowledged, the agent
// must log why, and where the protocol can carry a reason, the client must show it. With -v it prints what each shows.
func TestLoginErrors(t *testing.T) {
	t.Parallel()
	c := startLoginCluster(t)
	c.createUser(t, "alice")
	other, err := security.NewCA(filepath.Join(t.TempDir(), "ca"), "other")
	if err != nil {
		t.Fatal(err)
	}
	token := func(account string, skew time.Duration) string {
		c.skew = skew
		return " mechanism=OAUTHBEARER token=" + savedAs(t, "token", c.clouds.Token(account, loginRole, loginAudience, time.Hour))
	}
	expired, early, unchecked, good := token(loginAccount, -2*time.Hour), token(loginAccount, time.Hour), token(accountWithoutKeys, 0), token(loginAccount, 0)
	tls, scram := " ca="+c.ca.File(), " mechanism=SCRAM-SHA-512 user=alice password="
	stranger := " keystore=" + keystore(t, other, "stranger")

	for _, client := range loginClients {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			d, a := openDriver(t, client), c.startLoginAgent(t)
			mistakes := []struct{ name, how, logged, shown string }{
				{"wrong-password", a.sasl + tls + scram + "wrong", "wrong password for user", "invalid credentials"},
				{"unknown-user", a.sasl + tls + " mechanism=PLAIN user=nobody password=wrong", "has no user", "invalid credentials"},
				{"expired-token", a.sasl + tls + expired, "the token expired at", "the token expired at"},
				{"token-from-the-future", a.sasl + tls + early, "the token is not valid before", "the token is not valid before|can't be checked"},
				{"keys-out-of-reach", a.sasl + tls + unchecked, "503", "can't be checked|(?i)coordinator"},
				{"other-mechanism", a.bare + good, "does not have the mechanism", "(?i)mechanism"},
				{"no-sasl", a.bare, "without logging in", ""},
				{"sasl-without-logins", a.kafka + scram + loginPassword, "the client uses SASL, this listener does not", "(?i)SASL state|Unexpected handshake"},
				{"no-tls", a.sasl + scram + loginPassword, "the client does not use TLS", ""},
				{"other-authority", a.mtls + tls + stranger, "certificate rule", "(?i)bad.certificate|certificate.required"},
			}
			var logins []string
			for _, m := range mistakes {
				logins = append(logins, "name="+m.name+" bootstrap="+m.how)
			}
			run := d.startLogins(t, logins)
			for _, m := range mistakes {
				eventually.True(t, m.name+": the agent logs "+m.logged, func() bool { return len(a.logLines(t, m.logged)) > 0 })
				if m.shown == "" {
					continue // the connection just closes, as with Apache Kafka
				}
				if client == "sarama" && (m.name == "other-mechanism" || m.name == "sasl-without-logins") {
					continue // it drops the error of SaslHandshake
				}
				eventually.Succeeds(t, m.name+": the client shows "+m.shown, func() error {
					log, err := os.ReadFile(run.log)
					if err != nil {
						return err
					}
					shown := retriedError.FindAllString(string(log), -1)
					for _, l := range run.about(m.name, "error") {
						shown = append(shown, l.Message)
					}
					if i := slices.IndexFunc(shown, regexp.MustCompile(m.shown).MatchString); i >= 0 {
						t.Logf("%s: %s", m.name, shown[i])
						return nil
					}
					return fmt.Errorf("it shows %v", run.about(m.name, "error"))
				})
			}
			if acked := events(run.said(), "acked"); len(acked) > 0 {
				t.Errorf("%s has produced", acked[0].Name)
			}
			record(t, d.library, d.version, "log in: ten kinds of mistake are refused and logged", works)
		})
	}
}
