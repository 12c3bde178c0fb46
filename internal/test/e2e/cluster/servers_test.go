//go:build e2e

package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

const gettingStarted = "docs/start/getting-started.md"

// plainServers is the cluster of that page, on one machine.
type plainServers struct {
	*desk
	controlAt, kafkaAt string
	control, agent     *process
	controlLine        string
	agentLine          string
}

var joinCommand = regexp.MustCompile(`(?m)^\s*(isthmus agent --join \S+ --state \S+)$`)

// shell starts a command line as a person types it.
func (s *plainServers) shell(line string, env ...string) *process {
	s.t.Helper()
	cmd := proc.Command(slices.Concat(s.env, env), "sh", "-c", line)
	cmd.Dir = s.dir
	return start(s.t, cmd)
}

// serve starts a control node or an agent, and waits until it has logged a text.
func (s *plainServers) serve(line, ready string) *process {
	s.t.Helper()
	p := s.shell("exec "+line, "ISTHMUS_GOSSIP="+freeport.Of(s.t), "ISTHMUS_HTTP="+freeport.Of(s.t), "ISTHMUS_DRAIN_TIMEOUT=0")
	eventually.True(s.t, line+" is ready", func() bool { return p.logs(ready) || p.Exited() })
	if p.Exited() {
		s.t.Fatalf("%s has ended:\n%s", line, p.stderr.String())
	}
	return p
}

// followGettingStarted types the commands of the page, each once. It changes only their hosts, ports and bucket.
func followGettingStarted(t *testing.T) *plainServers {
	s := &plainServers{desk: newDesk(t), controlAt: freeport.Of(t), kafkaAt: onLocalhost(freeport.Of(t))}
	bin := t.TempDir()
	if err := os.Symlink(programPath(), filepath.Join(bin, "isthmus")); err != nil {
		t.Fatal(err)
	}
	s.env = append(s.env, "PATH="+bin+":"+os.Getenv("PATH"))
	_, port, _ := net.SplitHostPort(s.controlAt)
	here := strings.NewReplacer("s3://acme", "file://"+s.dir+"/bucket", ":7400", ":"+port, "control.example", "localhost",
		"kafka1.example:9092", s.kafkaAt, "kafka1.example", s.kafkaAt, "kafka2.example", "localhost",
		"admin-cert", "admin-cert --address "+s.controlAt)
	first := 0
	for _, c := range docpage.Commands(readPage(t, gettingStarted)) {
		if c.Section == "The first record" {
			first++
		}
		switch line := here.Replace(c.Text); {
		case strings.HasPrefix(line, "isthmus control --"):
			s.controlLine, s.control = line, s.serve(line, "control node is up")
		case strings.HasPrefix(line, "isthmus agent"):
			if shown := invitationLine.ReplaceAllString(s.agentLine, "CODE"); shown != line {
				t.Fatalf("the page shows %q, and the command has printed %q", line, shown)
			}
			s.agent = s.serve(s.agentLine, "agent serves")
		default:
			p := s.shell(line)
			code := p.wait()
			t.Logf("$ %s\n%s%s", line, p.stderr.String(), p.stdout.String())
			if code != 0 || (c.Shown != "" && p.stdout.String() != c.Shown) {
				t.Fatalf("line %d: exit code %d, and the page shows %q", c.Line, code, c.Shown)
			}
			if printed := joinCommand.FindStringSubmatch(p.stdout.String()); printed != nil && s.agentLine == "" {
				s.agentLine = printed[1]
			}
		}
	}
	if first != 6 {
		t.Errorf("the first record takes %d commands", first)
	}
	return s
}

func onLocalhost(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

// verifies reports whether a server's certificate is for localhost, and from the authority in a file.
func (s *plainServers) verifies(address, authority string) bool {
	s.t.Helper()
	raw, err := os.ReadFile(filepath.Join(s.dir, authority))
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(raw) {
		s.t.Fatalf("%s: %v", authority, err)
	}
	conn, err := tls.Dial("tcp", address, &tls.Config{RootCAs: roots, ServerName: "localhost", NextProtos: []string{"h2"}})
	return err == nil && conn.Close() == nil
}

func (s *plainServers) code(line string, words ...string) string {
	s.t.Helper()
	return invitationLine.FindString(s.runs(line, words...))
}

func TestGettingStarted(t *testing.T) {
	t.Parallel()
	s := followGettingStarted(t)
	app := " --brokers " + s.kafkaAt + " --sasl-user app --sasl-password-file app.password"
	s.saves("wrong.password", "wrong")
	s.types("no\n", "produce hello --tls-ca agent/kafka-ca.crt --brokers "+s.kafkaAt, 1, "--sasl-user")
	s.types("no\n", "produce hello"+strings.Replace(app, "app.password", "wrong.password", 1), 1, "password")
	s.types("no\n", "produce hello --tls=false"+app, 1, "TLS")

	// The agent runs on the control node's host, so one authority for both would let it pass as the control plane.
	s.runs("control admin-cert --data-dir control --out admin")
	for authority, wants := range map[string]string{"agent/kafka-ca.crt": s.kafkaAt, "admin/kafka-ca.crt": s.kafkaAt, "admin/ca.crt": s.controlAt} {
		for _, address := range []string{s.kafkaAt, s.controlAt} {
			if s.verifies(address, authority) != (address == wants) {
				t.Errorf("%s at %s: it must verify only %s", authority, address, wants)
			}
		}
	}

	// The code has been used, and the first binding exists.
	code := invitationLine.FindString(s.agentLine)
	ports := " --kafka 127.0.0.1:0 --gossip 127.0.0.1:0 --http="
	s.types("", "agent --join "+code+" --state second"+ports, 1, "already used")
	s.types("", "agent --join "+code+ports, 2, "--state")
	s.types("", "agent --join "+code[:len(code)-20]+" --state second"+ports, 2, "cut off")
	s.types("", "agent --join "+code+" --state second --advertise other.example:9092"+ports, 2, "only for localhost")
	s.types("", "join "+code, 2, "isthmus agent --join")
	bound := decode[[]client.Binding](t, s.runs("binding list -o json"))
	if len(bound) != 2 || !bound[0].Admin || bound[1].Host != "localhost" || bound[1].Admin {
		t.Errorf("bindings: %+v", bound)
	}

	// Everything survives a restart and a renewal, and a later share needs no grant.
	s.agent.stops()
	s.control.stops()
	s.serve(s.controlLine, "control node is up")
	s.runs("control admin-cert --data-dir control", s.controlAt)
	other := s.code("invite create prod --server 127.0.0.2")
	s.types("", "agent --join "+other+" --state agent"+ports, 1, "is not for 127.0.0.2")
	s.runs("share create later --bucket file://" + s.dir + "/later")
	s.runs("topic create more --share later")
	s.serve(s.agentLine, "agent serves")
	s.types("again\n", "produce more"+app, 0)
	if got := s.runs("consume hello --from beginning --until end" + app); got != "hi\n" {
		t.Errorf("after a restart: %q", got)
	}
}

func TestAPartnerJoinsWithAServer(t *testing.T) {
	t.Parallel()
	s := followGettingStarted(t)
	app := " --brokers " + s.kafkaAt + " --sasl-user app --sasl-password-file app.password"
	at := onLocalhost(freeport.Of(t))
	invite := "invite create acme --server " + at

	// Its own credentials would read the keys in meta/.
	s.types("", invite+" --topic hello", 1, "meta/", "share create")
	s.types("", invite+" --share default --access write", 1, "meta/")
	s.types("", invite, 2, "--topic", "--share '*'")
	s.types("", "invite create acme --server *.example --topic hello", 2, "one host")
	s.types("", invite+" --account 333333333333 --topic hello", 2, "--account")
	if grants := s.runs("grant list"); strings.Contains(grants, "acme") {
		t.Fatalf("a refused command has left grants:\n%s", grants)
	}

	s.runs("share create outside --bucket file://" + s.dir + "/outside")
	s.runs("topic create orders salaries --share outside")
	s.runs("invite create acme --server localhost --share outside --access write --prefix acme --create-topics")
	code := s.code(invite + " --topic orders")
	agent := s.serve("isthmus agent --join "+code+" --state acme", "agent serves")
	s.runs("user create reader --group acme --out reader.password")
	reader := " --brokers " + at + " --sasl-user reader --sasl-password-file reader.password"
	eventually.Succeeds(t, "prod writes to the new share", func() error {
		return proc.Command(s.env, "sh", "-c", "cd "+s.dir+" && echo paid | isthmus produce orders"+app).Run()
	})
	if got := s.runs("consume orders --from beginning --until end --consumer-group acme-etl" + reader); got != "paid\n" {
		t.Errorf("the partner reads %q", got)
	}
	s.types("", "consume salaries --until end"+reader, 1, "no access")
	s.types("", "consume hello --until end"+reader, 1, "no access")
	s.types("", "invite create acme --topic hello --yes", 1, "meta/")

	// It creates only topics with its prefix, and learns why.
	s.types("1\n", "produce acme-scores --create"+reader, 0)
	s.types("1\n", "produce acmescores --create"+reader, 1, "names begin with acme-")
	s.types("", "why acmescores --group acme --access write", 1, "names begin with acme-")
	s.types("", "why other --group acme --access write", 1, "no topic")

	s.runs("revoke acme --yes")
	s.types("", invite+" --topic orders", 1, "revoke acme --undo")
	s.runs("revoke acme --undo --yes", "need new codes", "isthmus invite create acme --server localhost")
	s.types("", "invite create acme --topic hello --yes", 1, "meta/")
	servers := func() (names []string) {
		for _, b := range decode[[]client.Binding](t, s.runs("binding list -o json")) {
			if b.Group == "acme" && b.Host == "localhost" {
				names = append(names, b.Name)
			}
		}
		return names
	}
	restored := servers()
	if len(restored) != 1 {
		t.Fatalf("the undo has restored the servers %q", restored)
	}

	// The new code replaces that binding, also after it was altered.
	s.runs("binding alter " + restored[0] + " --max-agents 2")
	agent.Kill()
	s.serve("isthmus agent --join "+s.code(invite)+" --state acme", "agent serves")
	if now := servers(); len(now) != 1 || now[0] == restored[0] {
		t.Errorf("a new code leads from the bindings %q to %q", restored, now)
	}
	s.runs("consume orders --from beginning --until end"+reader, "paid")
	s.serve("isthmus agent --join "+s.code(invite+" --topic orders")+" --state again --kafka 127.0.0.1:0", "agent serves")
}
