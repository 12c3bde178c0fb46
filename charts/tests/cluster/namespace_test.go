//go:build linux

package cluster

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/charts/tests/render"
)

const root = "../../.."

// A namespace belongs to one test. It allows only pods of the standard restricted. Commands run in a folder that has the charts.
type namespace struct {
	t         *testing.T
	name, dir string
}

func newNamespace(t *testing.T) *namespace {
	t.Helper()
	n := &namespace{t: t, dir: t.TempDir()}
	n.name = n.call("POST", "/api/v1/namespaces", `{"metadata": {"generateName": "test-",
		"labels": {"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}}}`).Name()
	n.write("kubeconfig", kubeconfig(n.name))
	charts, err := filepath.Abs(filepath.Join(root, "charts"))
	if err := errors.Join(err, os.Symlink(charts, filepath.Join(n.dir, "charts"))); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n *namespace) write(name, text string) {
	n.t.Helper()
	if err := os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o600); err != nil {
		n.t.Fatal(err)
	}
}

func (n *namespace) call(method, path, body string) render.Object {
	n.t.Helper()
	o, err := call(method, path, body)
	if err != nil {
		n.t.Fatal(err)
	}
	return o
}

// path is that of a kind of resource, such as pods.
func (n *namespace) path(kind string) string {
	if kind == "statefulsets" {
		return "/apis/apps/v1/namespaces/" + n.name + "/" + kind
	}
	return "/api/v1/namespaces/" + n.name + "/" + kind
}

// all returns the resources of a kind by name.
func (n *namespace) all(kind string) map[string]render.Object {
	n.t.Helper()
	all := map[string]render.Object{}
	for _, o := range n.call("GET", n.path(kind), "").List("items") {
		all[o.Name()] = o
	}
	return all
}

// ids tells resources from later ones with the same name.
func (n *namespace) ids(kind string) map[string]string {
	n.t.Helper()
	ids := map[string]string{}
	for name, o := range n.all(kind) {
		ids[name] = o.Text("metadata", "uid")
	}
	return ids
}

// try runs a command, and returns all that it printed.
func (n *namespace) try(command string) (string, error) {
	n.t.Helper()
	n.t.Log(command)
	cmd := exec.CommandContext(n.t.Context(), "bash", "-euo", "pipefail", "-c", command)
	cmd.Dir = n.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + work, "KUBECONFIG=" + filepath.Join(n.dir, "kubeconfig")}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run runs commands that must succeed. Helm only warns of pods that the namespace will refuse.
// After each, it waits for the pods. It returns the output of the last.
func (n *namespace) run(commands ...string) (out string) {
	n.t.Helper()
	for _, command := range commands {
		// kubectl waits forever if a claim is replaced before it begins to watch, as kubernetes.md warns. So settled waits instead.
		if strings.HasPrefix(command, "kubectl delete pvc/") {
			command += " --wait=false"
		}
		var err error
		out, err = n.try(command)
		// The API server has found the pod and its container when it says this.
		if strings.Contains(out, "does not have a host assigned") {
			continue
		}
		if err != nil || strings.Contains(out, "would violate PodSecurity") {
			n.t.Fatalf("%s: %v\n%s", command, err, out)
		}
		if err := eventually(n.settled); err != nil {
			n.t.Fatalf("after %s: %v", command, err)
		}
	}
	return out
}

// refused runs a command that must fail with a reason, and returns its output.
func (n *namespace) refused(command, reason string) string {
	n.t.Helper()
	out, err := n.try(command)
	if err == nil || !strings.Contains(out, reason) {
		n.t.Fatalf("%s: %v\n%s\nwant a failure with %q", command, err, out, reason)
	}
	return out
}

// settled does what nodes and a storage driver would: it reports pods as ready and claims as bound. It fails until each StatefulSet has
// exactly its pods, from its newest template.
func (n *namespace) settled() (err error) {
	n.t.Helper()
	const ready = `{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}`
	for kind, status := range map[string]string{"pods": ready, "persistentvolumeclaims": `{"status": {"phase": "Bound"}}`} {
		for name, o := range n.all(kind) {
			if o.Get("metadata", "deletionTimestamp") != nil {
				err = errors.Join(err, fmt.Errorf("%s is being deleted", name))
			} else if o.Text("status", "phase") == "Pending" {
				_, patch := call("PATCH", n.path(kind)+"/"+name+"/status", status)
				err = errors.Join(err, fmt.Errorf("%s is pending", name), patch)
			}
		}
	}
	sets, pods := n.all("statefulsets"), n.all("pods")
	for name, set := range sets {
		if set.Get("metadata", "deletionTimestamp") != nil {
			err = errors.Join(err, fmt.Errorf("%s is being deleted", name))
		}
		replicas := set.Text("spec", "replicas")
		if set.Text("status", "observedGeneration") != set.Text("metadata", "generation") || set.Text("status", "availableReplicas") != replicas {
			err = errors.Join(err, fmt.Errorf("%s has the status %v", name, set.Get("status")))
		}
		var count int
		for _, pod := range pods {
			if pod.Text("metadata", "generateName") != name+"-" {
				continue
			}
			count++
			if pod.Text("status", "phase") != "Running" || pod.Text("metadata", "labels", "controller-revision-hash") != set.Text("status", "updateRevision") {
				err = errors.Join(err, fmt.Errorf("%s is not ready, or outdated", pod.Name()))
			}
		}
		if fmt.Sprint(count) != replicas {
			err = errors.Join(err, fmt.Errorf("%s has %d pods of %s", name, count, replicas))
		}
	}
	return err
}

// has checks all StatefulSets and their numbers of pods: "agent-prod=3 control=1".
func (n *namespace) has(want string) {
	n.t.Helper()
	sets := n.all("statefulsets")
	var got []string
	for _, name := range slices.Sorted(maps.Keys(sets)) {
		got = append(got, strings.TrimPrefix(name, "isthmus-")+"="+sets[name].Text("spec", "replicas"))
	}
	if got := strings.Join(got, " "); got != want {
		n.t.Fatalf("the release has %s, want %s", got, want)
	}
}

// kept returns a check that the resources of a kind are still the same ones.
func (n *namespace) kept(kind string) func() {
	before := n.ids(kind)
	return func() {
		n.t.Helper()
		if after := n.ids(kind); len(before) == 0 || !maps.Equal(before, after) {
			n.t.Fatalf("the %s were\n%v, and are\n%v", kind, before, after)
		}
	}
}
