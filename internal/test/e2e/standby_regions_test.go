//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

const (
	orderSchema = `{"type":"record","name":"Order","fields":[{"name":"n","type":"long"}]}`
	accessFile  = `
bindings:
  - name: apps
    match: {method: aws-sigv4, arn: "arn:aws:iam::` + shopAccount + `:role/isthmus-agent-apps"}
    grant: {group: apps, roles: [produce, fetch], id_prefixes: ["*"]}
grants:
  - {name: apps-write, group: apps, access: write, share: orders}
  - {name: apps-read, group: apps, access: read, share: orders}`
)

// firstRegion is the cluster that a standby copies. It has the topic orders, with orderSchema.
type firstRegion struct {
	brokers  []*agent          // for clients in the region
	links    []*faultnet.Link  // from the standby: to the brokers, and to a registry that is apart from them
	file     *strings.Replacer // turns the runbook's source file into this cluster's
	cloud    *shopCloud        // nil: it is Kafka
	schemaID int
	register func(schema string) (id int)
	create   func(topics ...string)
	crash    func() // kills all processes, and starts them again
}

var firstRegions = map[string]func(*testing.T) *firstRegion{"isthmus": startIsthmusRegion, "kafka": startKafkaRegion}

func openLink(t *testing.T, target string) *faultnet.Link {
	t.Helper()
	link, err := faultnet.Open("127.0.0.1:0", target)
	succeeds(t, err)
	t.Cleanup(link.Close)
	return link
}

// cut drops all packets between the regions.
func (r *firstRegion) cut() {
	for _, link := range r.links {
		link.Mute()
	}
}

func (r *firstRegion) heal(t *testing.T) {
	t.Helper()
	for _, link := range r.links {
		succeeds(t, link.Heal())
	}
}

// startOrdersCloud starts a cluster with one control node, and binds a group with the role mirror. It returns that group's machine too.
func startOrdersCloud(t *testing.T, group string) (*shopCloud, terminal) {
	t.Helper()
	c := startShopCloud(t, t.TempDir(), 1)
	properties(t, filepath.Join(c.shop.dir, "access.yaml"), accessFile)
	machine := c.machineOf(group)
	c.shop.run(fmt.Sprintf("isthmus binding create %s --group %[1]s --roles mirror --arn %s", group, c.RoleARN(shopAccount, "isthmus-agent-"+group)))
	return c, machine
}

// startApps starts the agent of the applications, whose group has its grants.
func (c *shopCloud) startApps(flags string) []*agent {
	c.t.Helper()
	machine := c.machineOf("apps")
	c.addRoles("orders", "apps")
	a := machine.agent("isthmus agent --group apps --roles produce,fetch " + flags)
	c.shop = c.shop.with("ISTHMUS_BROKERS=" + a.kafka)
	return []*agent{a}
}

func startIsthmusRegion(t *testing.T) *firstRegion {
	t.Helper()
	c, machine := startOrdersCloud(t, "export")
	c.shop.run(fmt.Sprintf("isthmus share create orders --bucket 's3://%s?endpoint=%s&region=%s'", shopBucket, c.url, shopRegion))
	c.shop.run("isthmus apply -f access.yaml")
	c.shop.run("isthmus grant create --group export --share orders --access read") // it copies for partners
	far := freeport.Of(t)
	link := openLink(t, far)
	r := &firstRegion{
		cloud: c, links: []*faultnet.Link{link}, brokers: c.startApps("--listener name=far,address=" + far + ",advertise=" + link.Address),
		file: strings.NewReplacer("  tls: true\n", "", "https:", "http:", "eu.example.com:9092", link.Address),
	}
	all := []*process{c.nodes[0].process, r.brokers[0].process, machine.agent("isthmus agent --group export --roles mirror").process}
	r.create = func(topics ...string) {
		c.shop.run(fmt.Sprintf("isthmus topic create %s --share orders --partitions %d", strings.Join(topics, " "), shopPartitions))
	}
	r.crash = func() {
		for _, p := range all {
			p.Kill()
		}
		for _, p := range all {
			p.start()
		}
		ready(t, "the agent of the first region", r.brokers[0].http)
	}
	r.create("orders")
	r.register = func(text string) int { return registerOrder(t, "http://"+r.brokers[0].kafka, text) }
	r.schemaID = r.register(orderSchema)
	return r
}

func startKafkaRegion(t *testing.T) *firstRegion {
	t.Helper()
	var versions []registry.Version
	outside := &registry.Server{}
	register := func(text string) int {
		n := len(versions) + 1
		versions = append(versions, registry.Version{Subject: "orders-value", Version: n, ID: n, Schema: text})
		outside.Set(versions...)
		return n
	}
	server := httptest.NewServer(outside)
	t.Cleanup(server.Close)
	link, toRegistry := openLink(t, ""), openLink(t, server.Listener.Addr().String())
	k := startEmptyKafka(t, []string{"*"}, "KAFKA_SCRAM_AT="+link.Address)
	link.Forward(k.scram)
	k.create(t, nil, "orders")
	return &firstRegion{
		brokers: k.broker, links: []*faultnet.Link{link, toRegistry}, schemaID: register(orderSchema), register: register,
		file: strings.NewReplacer("tls: true", "user: isthmus\n  password: "+shopPassword, "eu.example.com:9092", link.Address,
			"https://eu.example.com:9092", fmt.Sprintf("http://%s\n  user: %s\n  password: %s", toRegistry.Address, registry.User, registry.Password)),
		create: func(topics ...string) { k.create(t, nil, topics...) },
		crash:  func() { launchKafka(t, nil, "crash", k.folder) },
	}
}

// orderWith returns a later version of orderSchema. Its field takes no bytes.
func orderWith(field string) string {
	return strings.Replace(orderSchema, "}]", `},{"name":"`+field+`","type":"null","default":null}]`, 1)
}

// registerOrder registers a schema as a producer's serializer does, and returns its id.
func registerOrder(t *testing.T, url, text string) (id int) {
	t.Helper()
	client, err := sr.NewClient(sr.URLs(url))
	succeeds(t, err)
	eventually.Succeeds(t, "a schema is registered at "+url, func() error { // an agent may have just lost its control plane
		id, err = client.RegisterSchema(t.Context(), "orders-value", sr.Schema{Schema: text}, -1, -1)
		return err
	})
	return id
}

// standby is a cluster whose operator follows docs/operate/failover-mirrors.md.
type standby struct {
	*shopCloud
	page    string
	eu      *firstRegion
	machine terminal
	copier  *agent
	apps    []*agent
}

// startStandby runs the runbook until the first mirrors exist.
func startStandby(t *testing.T, eu *firstRegion) *standby {
	t.Helper()
	page, err := os.ReadFile(root + "/docs/operate/failover-mirrors.md")
	succeeds(t, err)
	s := &standby{page: string(page), eu: eu}
	s.shopCloud, s.machine = startOrdersCloud(t, "standby")
	_, file, _ := strings.Cut(s.page, "```yaml\n")
	file, _, _ = strings.Cut(file, "```")
	properties(t, filepath.Join(s.shop.dir, "eu.yaml"), eu.file.Replace(file))
	lines := s.section("Prepare", 5)
	s.copier = s.machine.agent(lines[0].Text)
	s.enter(lines[1])
	return s
}

// prepare runs the rest of the section Prepare.
func (s *standby) prepare() {
	s.t.Helper()
	lines := s.section("Prepare", 5)
	s.enter(lines[2])
	s.apps = s.startApps("")
	s.enter(lines[3:]...)
}

func (s *standby) section(heading string, want int) []docpage.Command {
	s.t.Helper()
	all := docpage.Commands(docpage.Section(s.page, heading))
	if len(all) != want {
		s.t.Fatalf("section %s has the commands %v, want %d", heading, all, want)
	}
	return all
}

var asks = regexp.MustCompile(`^isthmus (mirror (create|failover)|invite|revoke) `)

// enter runs commands of the runbook where their comments say, and returns the standby's last output. It answers questions with yes.
func (s *standby) enter(commands ...docpage.Command) (output string) {
	s.t.Helper()
	for _, c := range commands {
		if asks.MatchString(c.Text) && !strings.Contains(c.Text, "--dry-run") {
			c.Text += " --yes"
		}
		if (c.Comment == "in eu" || c.Comment == "in both clusters") && s.eu.cloud != nil {
			s.eu.cloud.shop.run(c.Text)
		}
		if c.Comment == "in eu" {
			continue
		}
		if _, want, prints := strings.Cut(c.Comment, "prints: "); prints && !strings.HasSuffix(c.Text, "--yes") {
			output = s.shows(c.Text, want)
		} else if output = s.shop.run(c.Text); !strings.Contains(output, want) {
			s.t.Errorf("%s doesn't print %q", c.Text, want)
		}
		s.t.Logf("$ %s\n%s", c.Text, output)
	}
	return output
}

// betweenCommands is the pause before a command is repeated. Each one starts a process and logs in, which takes the CPU from other tests.
const betweenCommands = 500 * time.Millisecond

// shows repeats a command until it prints a text. Its exit code doesn't count, because status fails while there is a problem.
func (s *standby) shows(line, text string) (output string) {
	s.t.Helper()
	eventually.Succeeds(s.t, line+" prints "+text, func() error {
		p := s.shop.start(line)
		err := p.wait()
		if output = p.output(); !strings.Contains(strings.Join(strings.Fields(output), " "), text) {
			time.Sleep(betweenCommands)
			return errors.Join(err, fmt.Errorf("it prints:\n%s", output))
		}
		return nil
	})
	return output
}

func (s *standby) decode(line string, into any) {
	s.t.Helper()
	succeeds(s.t, json.Unmarshal([]byte(s.shop.run(line+" --output json 2>/dev/null")), into))
}

type mirrorState struct {
	AnsweredMsAgo *int64 `json:"source_answered_ms_ago"`
	Readers       []string
	Partitions    []struct{ Next, Late, Resumed int64 }
}

func (s *standby) describe(name string) (m mirrorState) {
	s.t.Helper()
	s.decode("isthmus mirror describe "+name, &m)
	return m
}

// awaitSilence waits until a mirror's agent has had the time to report its last contact with a lost source.
func (s *standby) awaitSilence(name string) {
	s.t.Helper()
	eventually.True(s.t, "the source has been silent for a while", func() bool {
		ago := s.describe(name).AnsweredMsAgo
		left := betweenCommands
		if ago != nil {
			left = 3*mirroring.SeenLife - time.Duration(*ago)*time.Millisecond
		}
		time.Sleep(left)
		return left <= 0
	})
}

// committedAt returns the offsets of a consumer group.
func committedAt(t *testing.T, agents []*agent, group string) (all map[topicPartition]int64) {
	t.Helper()
	client := newClient(t, agents)
	defer client.Close()
	eventually.Succeeds(t, "the offsets of "+group+" are known", func() error {
		offsets, err := kadm.NewClient(client).FetchOffsets(t.Context(), group)
		if err != nil {
			return err
		}
		all = map[topicPartition]int64{}
		offsets.Each(func(o kadm.OffsetResponse) { all[topicPartition{o.Topic, o.Partition}] = o.At })
		return offsets.Error()
	})
	return all
}

// awaitCopies waits until a consumer group that has stopped has the same offsets in two clusters.
func awaitCopies(t *testing.T, from, to []*agent, group string) {
	t.Helper()
	want := committedAt(t, from, group)
	eventually.Succeeds(t, "the offsets of "+group+" are copied", func() error {
		if got := committedAt(t, to, group); len(want) == 0 || !maps.Equal(got, want) {
			return fmt.Errorf("they are %v, and %v at the source", got, want)
		}
		return nil
	})
}
