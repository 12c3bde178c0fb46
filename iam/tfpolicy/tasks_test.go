//go:build e2e

package tfpolicy

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// A stateModule is a module in the state that terraform test prints.
type stateModule struct {
	Resources []resource
	Modules   []stateModule `json:"child_modules"`
}

func (m stateModule) all() []resource {
	all := m.Resources
	for _, child := range m.Modules {
		all = append(all, child.all()...)
	}
	return all
}

// stateOf returns the resources that a run of an example's test has created.
func stateOf(t *testing.T, example, block string) []resource {
	t.Helper()
	events, err := os.ReadFile(filepath.Join(pathFrom(t, "ISTHMUS_TERRAFORM_RESULTS"), "examples", example, "test.json"))
	if err != nil {
		t.Fatal(err)
	}
	var all []resource
	for line := range bytes.Lines(events) {
		var event struct {
			Block string `json:"@testrun"`
			State struct {
				Root stateModule `json:"root_module"`
			} `json:"test_state"`
		}
		if err := json.Unmarshal(line, &event); err != nil {
			t.Fatalf("%.2000s: %v", line, err)
		}
		if event.Block == block {
			all = append(all, event.State.Root.all()...)
		}
	}
	return all
}

// tasksAreAccepted has isthmus read the variables of each ECS task of an example, and apply the access config that the example stores.
func tasksAreAccepted(t *testing.T, isthmus, example, block string) {
	t.Helper()
	found := map[string]int{}
	for _, r := range stateOf(t, example, block) {
		switch {
		case r.Type == "aws_ecs_task_definition":
			found[containerIsAccepted(t, isthmus, r)]++
		case r.Type == "aws_s3_object" && strings.HasSuffix(r.text("key"), "/meta/access.yaml") && r.text("content") != "":
			found["access"]++
			_, rules, _ := strings.Cut(r.text("content"), "\n") // the first line has the time
			applied(t, isthmus, rules)
		}
	}
	if regions := 1 + found["standby"]; found["control"] != regions || found["agent"] < 2*regions || found["access"] != regions {
		t.Errorf("found %v, want in each region a control plane, its access config, and groups of agents", found)
	}
}

// containerIsAccepted returns the command of a task's container. isthmus ignores unknown variables, so each must show in its options.
func containerIsAccepted(t *testing.T, isthmus string, task resource) string {
	t.Helper()
	var containers []struct {
		Command     []string
		Environment []struct{ Name, Value string }
		Secrets     []struct{ Name string }
	}
	if err := json.Unmarshal([]byte(task.text("container_definitions")), &containers); err != nil || len(containers) != 1 {
		t.Fatalf("%s has the containers %v: %v", task.Address, containers, err)
	}
	c := containers[0]
	if c.Command == nil { // whoever starts a client names it
		c.Command = []string{"consume", "orders"}
	}
	var env []string
	for _, v := range c.Environment {
		env = append(env, v.Name+"="+v.Value)
	}
	secrets := tlsSecrets(t)
	for _, s := range c.Secrets {
		if value, known := secrets[s.Name]; known {
			env = append(env, s.Name+"="+value)
		}
	}
	printed := string(run(t, env, isthmus, append(c.Command, "--print-config")...))
	if strings.Contains(printed, "PRIVATE KEY") {
		t.Errorf("%s: --print-config shows the key", task.Address)
	}
	for _, v := range c.Environment {
		if strings.HasPrefix(v.Name, "ISTHMUS_") && v.Value != "" && !strings.Contains(printed, "# environment "+v.Name+"\n") {
			t.Errorf("%s: %s sets no option in\n%s", task.Address, v.Name, printed)
		}
	}
	return c.Command[0]
}

// tlsSecrets returns a certificate and its key, as ECS puts them into a task's environment.
func tlsSecrets(t *testing.T) map[string]string {
	t.Helper()
	pair := testca.MustSign(t, nil, &x509.Certificate{DNSNames: []string{"acme.streams.example"}})
	_, keyFile := pair.MustWrite(t, t.TempDir(), "tls")
	key, err := os.ReadFile(keyFile)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{"ISTHMUS_TLS_CERT": string(pair.PEM()), "ISTHMUS_TLS_KEY": string(key)}
}
