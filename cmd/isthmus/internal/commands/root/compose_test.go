package root

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/control/raft"
)

// composeService is a service in the example for Docker Compose.
type composeService struct {
	Image       string    `yaml:"image"`
	User        string    `yaml:"user"`
	ReadOnly    bool      `yaml:"read_only"`
	Drop        []string  `yaml:"cap_drop"`
	Security    []string  `yaml:"security_opt"`
	Build       yaml.Node `yaml:"build"`
	Command     []string  `yaml:"command"`
	Networks    []string  `yaml:"networks"`
	NetworkMode string    `yaml:"network_mode"`
	Ports       []string  `yaml:"ports"`
	Volumes     []string  `yaml:"volumes"`
	DependsOn   map[string]struct {
		Condition string `yaml:"condition"`
	} `yaml:"depends_on"`
	Health struct {
		Test []string `yaml:"test"`
	} `yaml:"healthcheck"`
	Restart string `yaml:"restart"`
}

// composeFile reads examples/docker-compose/compose.yaml.
func composeFile(t *testing.T) map[string]composeService {
	t.Helper()
	raw, err := os.ReadFile("../../../../../examples/docker-compose/compose.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Services map[string]composeService `yaml:"services"`
		Networks map[string]struct{}       `yaml:"networks"`
		Volumes  map[string]struct{}       `yaml:"volumes"`
	}
	if err := yaml.Unmarshal(raw, &file); err != nil {
		t.Fatal(err)
	}
	for name, s := range file.Services {
		for _, network := range s.Networks {
			if _, ok := file.Networks[network]; !ok {
				t.Errorf("%s: no network %s", name, network)
			}
		}
		for _, volume := range s.Volumes {
			source, _, _ := strings.Cut(volume, ":")
			if _, ok := file.Volumes[source]; !ok && !strings.HasPrefix(source, "./") {
				t.Errorf("%s: no volume %s", name, source)
			}
		}
		for on := range s.DependsOn {
			if _, ok := file.Services[on]; !ok {
				t.Errorf("%s waits for %s, which is not there", name, on)
			}
		}
	}
	return file.Services
}

// TestComposeKeepsAccountsApart checks which networks, volumes and certificates each container of the example gets.
func TestComposeKeepsAccountsApart(t *testing.T) {
	services := composeFile(t)
	names := []string{}
	for name, s := range services {
		names = append(names, name)
		if s.Image != "isthmus" || s.User != "65532:65532" || !s.ReadOnly || !slices.Equal(s.Drop, []string{"ALL"}) || len(s.Security) != 1 {
			t.Errorf("%s runs as more than it needs to: %+v", name, s)
		}
		if s.Restart != "no" {
			checkHealthTest(t, name, s)
		}
		for _, port := range s.Ports {
			if !strings.HasPrefix(port, "127.0.0.1:") {
				t.Errorf("%s is published to other machines: %s", name, port)
			}
		}
		certificates := slices.DeleteFunc(slices.Clone(s.Volumes), func(v string) bool { return !strings.HasPrefix(v, "./certs/") })
		if len(certificates) != 1 || !strings.HasSuffix(certificates[0], ":/certs:ro") {
			t.Errorf("%s has the certificates of %q, and should have a folder of its own", name, certificates)
		}
	}
	slices.Sort(names)
	if !slices.Equal(names, []string{"access", "consumers", "control", "producers"}) {
		t.Fatalf("services are %v", names)
	}
	control, producers, consumers := services["control"], services["producers"], services["consumers"]
	if control.Build.IsZero() || !slices.Equal(control.Networks, []string{"production", "analytics"}) {
		t.Errorf("the control plane is built %v and in %v, and should be in both networks", !control.Build.IsZero(), control.Networks)
	}
	if !slices.Equal(producers.Networks, []string{"production"}) || !slices.Equal(consumers.Networks, []string{"analytics"}) {
		t.Errorf("producers are in %v and consumers in %v, and should share no network", producers.Networks, consumers.Networks)
	}
	if services["access"].NetworkMode != "service:control" {
		t.Errorf("the first binding is made from %q, and should be from the control plane's own loopback", services["access"].NetworkMode)
	}
	if !slices.Contains(producers.Volumes, "bucket:/bucket") || !slices.Contains(consumers.Volumes, "bucket:/bucket:ro") {
		t.Errorf("producers have %v and consumers %v: those store, and these only read", producers.Volumes, consumers.Volumes)
	}
	for _, agent := range []composeService{producers, consumers} {
		if agent.DependsOn["access"].Condition != "service_completed_successfully" {
			t.Errorf("agents wait for %+v, and should wait for the access config", agent.DependsOn)
		}
	}
}

// checkHealthTest checks that a container's health check is a command line that asks the process in it.
func checkHealthTest(t *testing.T, name string, s composeService) {
	t.Helper()
	address := ""
	for _, option := range s.Command {
		if value, ok := strings.CutPrefix(option, "--http="); ok {
			address = value
		}
	}
	if len(s.Health.Test) < 3 || !slices.Equal(s.Health.Test[:2], []string{"CMD", "/usr/local/bin/isthmus"}) {
		t.Fatalf("%s is asked for its health by %q", name, s.Health.Test)
	}
	cmd, rest, err := New().Find(s.Health.Test[2:])
	if err != nil || cmd.Name() != "health" {
		t.Fatalf("%s is asked for its health by %q: %v", name, s.Health.Test, err)
	}
	if err := cmd.ParseFlags(rest); err != nil || cmd.Flag("http").Value.String() != address || address == "" {
		t.Errorf("%s serves health on %q, and is asked by %q: %v", name, address, s.Health.Test, err)
	}
}

// TestComposeCommandsAreRead checks that the program understands the options of every container.
func TestComposeCommandsAreRead(t *testing.T) {
	services := composeFile(t)
	for name, want := range map[string][]string{
		"control":   {"cluster: main", "bucket: file:///bucket", "listen: 0.0.0.0:7400"},
		"producers": {"group: prod", "roles: produce", "login: mtls", "kafka: 0.0.0.0:9092"},
		"consumers": {"group: analytics", "roles: fetch", "login: mtls", "kafka: 0.0.0.0:9192"},
	} {
		var out bytes.Buffer
		root := New()
		root.SetOut(&out)
		root.SetErr(&out)
		root.SetArgs(append(slices.Clone(services[name].Command), "--print-config"))
		if err := root.ExecuteContext(t.Context()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		read := strings.Join(strings.Fields(strings.ReplaceAll(out.String(), `"`, "")), " ")
		for _, line := range want {
			if !strings.Contains(read, line) {
				t.Errorf("%s is read without %q:\n%s", name, line, &out)
			}
		}
	}
	apply := services["access"].Command
	cmd, rest, err := New().Find(apply)
	if err != nil || cmd.CommandPath() != "isthmus apply" {
		t.Fatalf("%q is %v: %v", apply, cmd.CommandPath(), err)
	}
	if err := cmd.ParseFlags(rest); err != nil {
		t.Errorf("%q: %v", apply, err)
	}
}

// TestComposeThreeControlNodes checks that the nodes of the example know each other, and that each has a disk of its own.
func TestComposeThreeControlNodes(t *testing.T) {
	raw, err := os.ReadFile("../../../../../examples/docker-compose/three-control-nodes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Services map[string]struct {
			Environment map[string]string `yaml:"environment"`
			Volumes     []string          `yaml:"volumes"`
			Networks    map[string]struct {
				Aliases []string `yaml:"aliases"`
			} `yaml:"networks"`
		} `yaml:"services"`
	}
	if err := yaml.Unmarshal(raw, &file); err != nil {
		t.Fatal(err)
	}
	disks := map[string]bool{"journal:/var/lib/isthmus": true}
	for i, name := range []string{"control", "control-2", "control-3"} {
		s := file.Services[name]
		for _, disk := range s.Volumes {
			disks[disk] = true
		}
		peers, err := raft.ParsePeers(strings.Split(s.Environment["ISTHMUS_PEERS"], ","))
		if err != nil || len(peers) != 3 || peers[i].ID != s.Environment["ISTHMUS_ID"] {
			t.Fatalf("%s: peers %v, id %q: %v", name, peers, s.Environment["ISTHMUS_ID"], err)
		}
		host, _, _ := strings.Cut(peers[i].Address, ":")
		for network, n := range s.Networks {
			names := append(n.Aliases, name)
			if !slices.Contains(names, host) || !slices.Contains(names, "control") {
				t.Errorf("%s is called %v in %s, and should be %s and control", name, names, network, host)
			}
		}
	}
	if len(disks) != 3 {
		t.Errorf("three nodes have the disks %v", disks)
	}
}
