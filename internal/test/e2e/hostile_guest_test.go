//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	kscram "github.com/twmb/franz-go/pkg/sasl/scram"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/internal/kafka/scram"
	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

const (
	besiegedGuest = "acme"
	besiegedTopic = "orders"
	// strangerMemory is the most that the threat model allows a connection before its login, and largeMemory one with a large place.
	strangerMemory, largeMemory = 128 << 10, 1 << 20
	placesPerGiB, largePerGiB   = 4096, 64 // for connections that have yet to log in
)

// strangersBesideAGuest measures what each kind of stranger costs a guest's agent. Then all kinds come at once, and take every place
// for connections that have yet to log in. Meanwhile the guest reads what another group writes, and logs in from ever new addresses.
//
// With ISTHMUS_HOSTILE=each, the strangers stay for 40 s, and no login of the guest may fail. At their full rates, that uses up the group's
// budget for wrong passwords. Otherwise the guest may try again, as clients do, because a busy machine can exceed the time to log in.
func strangersBesideAGuest(t *testing.T) {
	s := &siege{T: t, memory: 256 * units.MiB, sample: 100, span: time.Second}
	if os.Getenv("ISTHMUS_HOSTILE") == "each" {
		s.memory, s.sample, s.span, s.strict = units.GiB, 500, 40*time.Second, true
	}
	s.startCluster()
	s.connect()
	s.round()
	var table strings.Builder
	fmt.Fprintf(&table, "| %-26s | %38s | %8s |\n", "stranger", "memory", "CPU time")
	for kind, x := range strangerKinds {
		memory, cpu := "", ""
		n := s.sample
		switch {
		case kind >= len(strangerKinds)-largeKinds:
			n = int(largePerGiB * s.memory / units.GiB)
			memory = fmt.Sprintf("%d KiB, or %d KiB with a large place", s.memoryOf(kind, n, s.sample, strangerMemory)>>10, s.memoryOf(kind, 0, n, largeMemory)>>10)
		case x.waits:
			memory = fmt.Sprintf("%d KiB", s.memoryOf(kind, 0, n, strangerMemory)>>10)
		}
		if s.strict {
			cpu = fmt.Sprintf("%.1f ms", s.cpuOf(kind, n).Seconds()*1000)
		}
		fmt.Fprintf(&table, "| %-26s | %38s | %8s |\n", x.name, memory, cpu)
	}
	t.Logf("for each of %d connections\n%s", s.sample, table.String())
	s.allAtOnce()
	s.findNoPassword()
}

// siege is a guest with its agent, and a group that writes its topic.
type siege struct {
	*testing.T
	memory units.Bytes // of the guest's agent
	sample int         // connections of a kind that are measured
	span   time.Duration
	strict bool

	cluster        *cluster
	operator       []string // options that log in
	agent          *agent
	door           *door
	password       string
	writer, reader *kgo.Client
	rounds, failed int
}

func (s *siege) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *siege) isthmus(args ...string) string {
	s.Helper()
	return s.cluster.isthmus(append(args, s.operator...)...)
}

func (s *siege) startCluster() {
	c := &cluster{t: s.T, bin: need(s.T, "ISTHMUS_BIN"), dir: s.TempDir(), address: freeport.Of(s.T), controlHTTP: freeport.Of(s.T)}
	ca, err := security.NewCA(filepath.Join(c.dir, "ca"), "lab")
	s.check(err)
	cert, key, err := ca.Server("server", "127.0.0.1")
	s.check(err)
	as := func(name string) []string {
		cert, key, err := ca.Client(name, "spiffe://lab/"+name)
		s.check(err)
		return []string{"--control-ca", ca.File(), "--login-cert", cert, "--login-key", key}
	}
	serving := []string{"--tls-cert", cert, "--tls-key", key, "--log-level", "debug"}
	c.control = start(s.T, nil, c.bin, append([]string{"control", "--data-dir", filepath.Join(c.dir, "control"),
		"--secrets-key", filepath.Join(c.dir, "secrets.key"),
		"--bucket", "file://" + filepath.Join(c.dir, "bucket"), "--listen", c.address, "--http", c.controlHTTP, "--client-ca", "lab=" + ca.File()}, serving...)...)
	ready(s.T, "control plane", c.controlHTTP)
	c.isthmus("topic", "create", besiegedTopic, "--partitions", "1")
	c.isthmus("binding", "create", "operator", "--uri", "spiffe://lab/operator", "--admin")
	s.cluster, s.operator = c, as("operator")
	s.isthmus("binding", "create", "prod", "--uri", "spiffe://lab/prod", "--group", "prod", "--roles", "produce")
	s.isthmus("grant", "create", "prod", "--group", "prod", "--access", "produce", "--topic", besiegedTopic)
	c.prod = []*agent{c.startAgent("prod", "produce", as("prod")...)}

	s.agent = &agent{kafka: freeport.Of(s.T), http: freeport.Of(s.T)}
	s.isthmus("invite", "create", besiegedGuest, "--guest", s.agent.kafka, "--topic", besiegedTopic, "--agents", "spiffe://lab/guest",
		"--out", filepath.Join(c.dir, "guest.properties"), "--yes")
	s.agent.process = start(s.T, nil, c.bin, append(append([]string{"agent", "--config", filepath.Join(c.dir, besiegedGuest+"-agent.yaml"),
		"--gossip", freeport.Of(s.T), "--http", s.agent.http, "--memory", s.memory.String()}, serving...), as("guest")...)...)
	settings, err := os.ReadFile(filepath.Join(c.dir, "guest.librdkafka.conf"))
	s.check(err)
	_, rest, _ := strings.Cut(string(settings), "sasl.password=")
	s.password, _, _ = strings.Cut(rest, "\n")

	authority, err := os.ReadFile(ca.File())
	s.check(err)
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	trust.RootCAs.AppendCertsFromPEM(authority)
	s.door, err = newDoor(s.agent.kafka, trust)
	s.check(err)
	ready(s.T, "the writers' agent", c.prod[0].http)
	ready(s.T, "the guest's agent", s.agent.http)
}

// connect starts the clients that stay.
func (s *siege) connect() {
	var err error
	s.writer, err = kgo.NewClient(kgo.SeedBrokers(s.cluster.prod[0].kafka), kgo.DefaultProduceTopic(besiegedTopic))
	s.check(err)
	s.Cleanup(s.writer.Close)
	s.reader, err = kgo.NewClient(kgo.SeedBrokers(s.agent.kafka), kgo.ConsumeTopics(besiegedTopic), kgo.DialTLSConfig(s.door.trust),
		kgo.SASL(kscram.Auth{User: besiegedGuest, Pass: s.password}.AsSha512Mechanism()))
	s.check(err)
	s.Cleanup(s.reader.Close)
}

// round writes a record. The guest reads it with the client that stays, and from a new address, where it also lists its schemas.
func (s *siege) round() {
	ctx, cancel := context.WithTimeout(s.Context(), timeout)
	defer cancel()
	value := rand.Text()
	s.check(s.writer.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr())
	var got []*kgo.Record
	for len(got) == 0 {
		fetches := s.reader.PollFetches(ctx)
		if got = fetches.Records(); ctx.Err() != nil || s.strict {
			s.check(fetches.Err())
		}
	}
	if len(got) != 1 || string(got[0].Value) != value {
		s.Fatalf("in round %d, the guest reads %d records from offset %d", s.rounds, len(got), got[0].Offset)
	}
	eventually.Succeeds(s.T, "the guest logs in from a new address", func() error {
		err := errors.Join(s.visit(1, func(c net.Conn) error { return s.fetch(c, got[0].Offset) }), s.visit(2, s.listSchemas))
		if err != nil {
			s.failed++
			s.Logf("the guest must try again: %v", err)
		}
		if s.strict {
			s.check(err)
		}
		return err
	})
	s.rounds++
}

func (s *siege) visit(network int, use func(net.Conn) error) error {
	c, err := s.door.dial(network, s.rounds)
	if err != nil {
		return err
	}
	defer c.Close()
	return use(c)
}

func (s *siege) fetch(c net.Conn, offset int64) error {
	login, err := s.door.beginLogin(c, rand.Text())
	if err != nil {
		return err
	}
	salted, err := scram.SHA512.Salted(s.password, login.challenge.Salt, login.challenge.Iterations)
	if err != nil {
		return err
	}
	if _, err := login.step(login.proof(salted)); err != nil {
		return err
	}
	answer, err := ask[*kmsg.FetchResponse](login.direct, 11, fetchAll(besiegedTopic, 1, offset, -1, timeout/3))
	if err == nil && (len(answer.Topics) == 0 || len(answer.Topics[0].Partitions[0].RecordBatches) == 0) {
		err = fmt.Errorf("the fetch has no record: %+v", answer)
	}
	return err
}

func (s *siege) listSchemas(c net.Conn) error {
	c = tls.Client(c, s.door.trust)
	if err := sendAll(c, []byte(basicRequest(s.password))); err != nil {
		return err
	}
	answer, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return err
	}
	if answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("the registry answers %s", answer.Status)
	}
	return errors.Join(err, answer.Body.Close())
}

func (s *siege) waiting() int {
	return int(metric(s.T, s.agent.http, "isthmus_wire_listener_connections", "logging_in"))
}

func (s *siege) awaitCalm() {
	eventually.True(s.T, "no stranger is left", func() bool { return s.waiting() == 0 })
}

// live returns the bytes of the agent's heap and stacks. It takes two collections to empty pools.
func (s *siege) live() int {
	for range 2 {
		answer, err := http.Get("http://" + s.agent.http + "/debug/pprof/heap?gc=1")
		s.check(err)
		_, err = io.Copy(io.Discard, answer.Body)
		s.check(errors.Join(err, answer.Body.Close()))
	}
	return int(metric(s.T, s.agent.http, "go_memstats_heap_alloc_bytes") + metric(s.T, s.agent.http, "go_memstats_stack_inuse_bytes"))
}

// openMany opens n connections of a kind. leave closes them.
func (s *siege) openMany(kind, n int) (leave func(), err error) {
	all := make([]net.Conn, n)
	var opening errgroup.Group
	opening.SetLimit(16)
	for i := range all {
		opening.Go(func() (err error) {
			all[i], err = s.door.open(kind, i)
			return err
		})
	}
	return func() {
		for _, c := range all {
			if c != nil {
				c.Close()
			}
		}
	}, opening.Wait()
}

// memoryOf returns what each of n waiting connections of a kind takes at the agent, after some earlier ones. It measures again if the agent's
// other work has disturbed that.
func (s *siege) memoryOf(kind, earlier, n, most int) (memory int) {
	eventually.Succeeds(s.T, strangerKinds[kind].name+" waits, and takes little memory", func() error {
		s.awaitCalm()
		leaveEarlier, err := s.openMany(kind, earlier)
		defer leaveEarlier()
		if err != nil {
			return err
		}
		before := s.live()
		leave, err := s.openMany(kind, n)
		defer leave()
		if err != nil {
			return err
		}
		memory = (s.live() - before) / n
		if waiting := s.waiting(); waiting != earlier+n || memory <= 0 || memory > most {
			return fmt.Errorf("%d of %d wait, with %d KiB each", waiting, earlier+n, memory>>10)
		}
		return nil
	})
	return memory
}

// cpuOf returns the agent's processor time for a connection of a kind, including some for reading its metrics.
func (s *siege) cpuOf(kind, n int) time.Duration {
	s.awaitCalm()
	before := s.agent.cpu()
	leave, err := s.openMany(kind, n)
	leave()
	s.check(err)
	for end := time.Now().Add(timeout); s.waiting() > 0 && time.Now().Before(end); { // awaitCalm would read them too often
		time.Sleep(time.Second)
	}
	return (s.agent.cpu() - before) / time.Duration(n)
}

// crowd opens connections of a kind at its rate until ctx ends, and counts them.
func (s *siege) crowd(ctx context.Context, running *sync.WaitGroup, kind int, opened *atomic.Int64) {
	perSecond := int(units.Bytes(strangerKinds[kind].perSecond) * s.memory / units.GiB)
	pace := rate.NewLimiter(rate.Limit(perSecond), 1+perSecond/4)
	for range min(perSecond, 200) {
		running.Go(func() {
			for pace.Wait(ctx) == nil {
				if c, err := s.door.open(kind, int(opened.Add(1))); err == nil { // otherwise it has lost its place already
					stop := context.AfterFunc(ctx, func() { c.Close() })
					running.Go(func() {
						io.Copy(io.Discard, c)
						c.Close()
						stop()
					})
				}
			}
		})
	}
}

func (s *siege) allAtOnce() {
	places := int(placesPerGiB * s.memory / units.GiB)
	s.awaitCalm()
	leave, err := s.openMany(0, places)
	defer leave()
	s.check(err)
	time.Sleep(2 * time.Second) // until then they keep their places: so many at once are beyond the rate that the threat model states
	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	count := func(name string, labels ...string) float64 { return metric(s.T, s.agent.http, name, labels...) }
	evicted := func() float64 { return count("isthmus_wire_refused_total", "too_many_logins") }
	wrong := func() float64 { return count("isthmus_wire_logins_total", "SCRAM", "wrong") }
	opened, began, used, logged := make([]atomic.Int64, len(strangerKinds)), time.Now(), s.agent.cpu(), len(s.agent.output())
	for kind := range strangerKinds {
		s.crowd(ctx, &running, kind, &opened[kind])
	}
	first, most := s.rounds, 0
	for time.Since(began) < s.span || s.rounds < first+2 {
		s.round()
		most = max(most, s.waiting())
	}
	eventually.True(s.T, "strangers have lost places, and have guessed", func() bool { return evicted() > 0 && wrong() > 0 })
	s.round()
	took := time.Since(began).Seconds()
	var table strings.Builder
	fmt.Fprintf(&table, "| %-26s | %9s | %8s |\n", "stranger", "addresses", "a second")
	for kind, x := range strangerKinds {
		n := int(opened[kind].Load())
		fmt.Fprintf(&table, "| %-26s | %9d | %8.0f |\n", x.name, min(n, x.addresses), float64(n)/took)
	}
	s.Logf("all at once for %.0f s, at an agent with --memory %v\n%s", took, s.memory, table.String())
	s.Logf("up to %d waited, %.0f lost their places, %.0f SCRAM passwords were wrong, %.0f not checked", most, evicted(), wrong(),
		count("isthmus_wire_logins_total", "SCRAM", "unchecked"))
	s.Logf("the agent took %.2f cores and at most %s, and logged %.1f KiB a second", (s.agent.cpu()-used).Seconds()/took, mib(s.agent.memory("VmHWM")),
		float64(len(s.agent.output())-logged)/1024/took)
	s.Logf("the guest logged in from %d new addresses, and had to try again %d times", 2*(s.rounds-first), s.failed)
	if most > places {
		s.Errorf("%d connections waited, in %d places", most, places)
	}
}

// findNoPassword searches the logs, which have the level debug, and the audit.
func (s *siege) findNoPassword() {
	for name, text := range map[string]string{
		"agent's log": s.agent.output(), "control plane's log": s.cluster.control.output(), "audit": s.isthmus("audit", "-o", "json"),
	} {
		if !strings.Contains(text, besiegedGuest) || strings.Contains(text, s.password) || strings.Contains(text, basicLogin(s.password)) {
			s.Errorf("the %s has the guest's password, or nothing about the guest", name)
		}
	}
}
