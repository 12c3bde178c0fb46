// Package tests checks what no API server can know: that the chart's resources fit each other and the program.
package tests

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/isthmusdata/isthmus/charts/tests/render"
)

const folder = "../isthmus"

// renderFile renders the chart with a file of ci/.
func renderFile(t *testing.T, release, name string) render.Release {
	t.Helper()
	values, err := os.ReadFile(filepath.Join(folder, "ci", name))
	if err != nil {
		t.Fatal(err)
	}
	r, err := renderText(t, release, string(values))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return r
}

// rendered has the results of earlier calls of helm, by release and values. No test changes them.
var rendered = map[[2]string]render.Release{}

func renderText(t *testing.T, release, values string) (r render.Release, err error) {
	t.Helper()
	r, known := rendered[[2]string{release, values}]
	if !known {
		if r, err = render.Render(folder, release, values); err == nil {
			rendered[[2]string{release, values}] = r
		}
	}
	return r, err
}

// readYAML reads a file of the chart.
func readYAML(t *testing.T, name string) (o render.Object) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(folder, name))
	if err == nil {
		err = yaml.Unmarshal(text, &o)
	}
	if err != nil {
		t.Fatal(err)
	}
	return o
}

// eachFile runs a check for every file of ci/.
func eachFile(t *testing.T, check func(t *testing.T, r render.Release)) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "ci", "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no values in ci: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".yaml"), func(t *testing.T) {
			check(t, renderFile(t, "isthmus", filepath.Base(file)))
		})
	}
}

func of(r render.Release, kind string) (all []render.Object) {
	for _, o := range r.Objects {
		if o.Kind() == kind {
			all = append(all, o)
		}
	}
	return all
}

// selects reports whether a selector matches labels. An empty one would match the pods of everybody.
func selects(selector, labels render.Object) bool {
	for key, value := range selector {
		// Kubernetes adds this label to each pod of a StatefulSet.
		if key != "statefulset.kubernetes.io/pod-name" && labels[key] != value {
			return false
		}
	}
	return len(selector) > 0
}

// portNames are the names of the ports of a workload's containers.
func portNames(workload render.Object) (names []string) {
	for _, c := range workload.List("spec", "template", "spec", "containers") {
		for _, p := range c.List("ports") {
			names = append(names, p.Text("name"))
		}
	}
	return names
}

func TestResourcesFitTogether(t *testing.T) {
	eachFile(t, func(t *testing.T, r render.Release) {
		workloads := of(r, "StatefulSet")
		if len(workloads) == 0 {
			t.Fatal("no workload")
		}
		seen, accounts := map[string]bool{}, map[string]bool{}
		for _, o := range r.Objects {
			id := o.Kind() + " " + o.Name()
			if seen[id] {
				t.Errorf("two resources are %s", id)
			}
			seen[id] = true
			accounts[o.Name()] = accounts[o.Name()] || o.Kind() == "ServiceAccount"
		}
		for _, w := range workloads {
			checkWorkload(t, w, workloads, seen)
		}
		for _, s := range of(r, "Service") {
			// Two workloads must not share a service by mistake.
			if n := checkSelector(t, s, s.Map("spec", "selector"), s.List("spec", "ports"), workloads); n != 1 {
				t.Errorf("service %s selects %d workloads, want one", s.Name(), n)
			}
		}
		for _, b := range of(r, "PodDisruptionBudget") {
			if n := checkSelector(t, b, b.Map("spec", "selector", "matchLabels"), nil, workloads); n != 1 {
				t.Errorf("disruption budget %s selects %d workloads, want one", b.Name(), n)
			}
		}
		for _, p := range of(r, "NetworkPolicy") {
			checkSelector(t, p, p.Map("spec", "podSelector", "matchLabels"), nil, workloads)
		}
		for _, h := range of(r, "HorizontalPodAutoscaler") {
			target := h.Map("spec", "scaleTargetRef")
			at := slices.IndexFunc(workloads, func(w render.Object) bool { return w.Name() == target.Text("name") && w.Kind() == target.Text("kind") })
			switch {
			case at < 0:
				t.Errorf("autoscaler %s points at %v, which isn't there", h.Name(), target)
			case workloads[at].Get("spec", "replicas") != nil:
				t.Errorf("%s has an autoscaler, and a number of replicas to which each upgrade would return", h.Name())
			case workloads[at].List("spec", "template", "spec", "containers")[0].Text("resources", "requests", "cpu") == "":
				t.Errorf("%s has an autoscaler by CPU, but requests none", h.Name())
			}
		}
		for _, m := range of(r, "ServiceMonitor") {
			var found int
			for _, s := range of(r, "Service") {
				if selects(m.Map("spec", "selector", "matchLabels"), s.Map("metadata", "labels")) && slices.ContainsFunc(s.List("spec", "ports"), func(p render.Object) bool { return p.Text("name") == "metrics" }) {
					found++
				}
			}
			if found != len(workloads) {
				t.Errorf("service monitor finds the metrics of %d workloads of %d", found, len(workloads))
			}
		}
	})
}

func checkWorkload(t *testing.T, w render.Object, all []render.Object, seen map[string]bool) {
	t.Helper()
	labels, selector := w.Map("spec", "template", "metadata", "labels"), w.Map("spec", "selector", "matchLabels")
	if !selects(selector, labels) {
		t.Errorf("%s: selector %v doesn't match its pods, %v", w.Name(), selector, labels)
	}
	for _, other := range all {
		if other.Name() != w.Name() && selects(selector, other.Map("spec", "template", "metadata", "labels")) {
			t.Errorf("%s also selects the pods of %s", w.Name(), other.Name())
		}
	}
	if !seen["Service "+w.Text("spec", "serviceName")] {
		t.Errorf("%s: service %s isn't there", w.Name(), w.Text("spec", "serviceName"))
	}
	pod := w.Map("spec", "template", "spec")
	if account := pod.Text("serviceAccountName"); account != "default" && account != "jobs" && !seen["ServiceAccount "+account] {
		t.Errorf("%s: service account %s isn't there", w.Name(), account)
	}
	volumes := map[string]bool{}
	for _, v := range append(pod.List("volumes"), w.List("spec", "volumeClaimTemplates")...) {
		name := v.Text("name") + v.Text("metadata", "name")
		if volumes[name] {
			t.Errorf("%s has two volumes %s", w.Name(), name)
		}
		volumes[name] = true
	}
	ports := portNames(w)
	for _, c := range pod.List("containers") {
		for _, m := range c.List("volumeMounts") {
			if !volumes[m.Text("name")] {
				t.Errorf("%s mounts %s, which isn't there", w.Name(), m.Text("name"))
			}
			delete(volumes, m.Text("name"))
		}
		for _, probe := range []string{"startupProbe", "livenessProbe", "readinessProbe"} {
			if p := c.Text(probe, "httpGet", "port") + c.Text(probe, "tcpSocket", "port"); p != "" && !slices.Contains(ports, p) {
				t.Errorf("%s: %s uses port %s, which isn't there", w.Name(), probe, p)
			}
		}
	}
	for name := range volumes {
		t.Errorf("%s doesn't mount its volume %s", w.Name(), name)
	}
}

// checkSelector returns how many workloads a resource selects. They must have the ports that it names.
func checkSelector(t *testing.T, o, selector render.Object, ports, workloads []render.Object) (n int) {
	t.Helper()
	for _, w := range workloads {
		if !selects(selector, w.Map("spec", "template", "metadata", "labels")) {
			continue
		}
		n++
		for _, p := range ports {
			if !slices.Contains(portNames(w), p.Text("targetPort")) {
				t.Errorf("%s %s: %s has no port %s", o.Kind(), o.Name(), w.Name(), p.Text("targetPort"))
			}
		}
		if pod := selector.Text("statefulset.kubernetes.io/pod-name"); pod != "" && !strings.HasPrefix(pod, w.Name()+"-") {
			t.Errorf("%s %s: %s has no pod %s", o.Kind(), o.Name(), w.Name(), pod)
		}
	}
	if n == 0 {
		t.Errorf("%s %s selects no pods: %v", o.Kind(), o.Name(), selector)
	}
	return n
}

func TestTwoReleasesInOneNamespace(t *testing.T) {
	for _, file := range []string{"playground.yaml", "three.yaml", "produce-and-fetch.yaml"} {
		names := map[string]bool{}
		one, two := renderFile(t, "isthmus", file), renderFile(t, "other", file)
		for _, o := range one.Objects {
			names[o.Kind()+" "+o.Name()] = true
		}
		for _, o := range two.Objects {
			if names[o.Kind()+" "+o.Name()] {
				t.Errorf("%s: both releases have %s %s", file, o.Kind(), o.Name())
			}
		}
		for _, s := range of(one, "Service") {
			for _, w := range of(two, "StatefulSet") {
				if selects(s.Map("spec", "selector"), w.Map("spec", "template", "metadata", "labels")) {
					t.Errorf("%s: service %s selects pods of the other release", file, s.Name())
				}
			}
		}
	}
}

// program is the program isthmus, which make helm builds.
func program(t *testing.T) string {
	t.Helper()
	path := os.Getenv("ISTHMUS_BIN")
	if path == "" {
		t.Fatal("ISTHMUS_BIN must name the program: run make helm")
	}
	return path
}

func TestProgramAcceptsTheOptions(t *testing.T) {
	bin := program(t)
	eachFile(t, func(t *testing.T, r render.Release) {
		for _, ip := range []string{"10.1.2.3", "fd00::3"} {
			for _, w := range of(r, "StatefulSet") {
				args, env, err := render.CommandLine(w.List("spec", "template", "spec", "containers")[0], map[string]string{
					"metadata.name": w.Name() + "-0", "status.podIP": ip, "status.hostIP": ip, "metadata.labels['topology.kubernetes.io/zone']": "eu-west-1a",
				})
				if err != nil {
					t.Errorf("%s: %v", w.Name(), err)
				}
				cmd := exec.CommandContext(t.Context(), bin, append(args, "--print-config")...)
				cmd.Env = append(env, "HOME="+t.TempDir())
				var faults bytes.Buffer
				cmd.Stderr = &faults
				printed, err := cmd.Output()
				if err != nil {
					t.Errorf("isthmus %s: %v: %s", strings.Join(args, " "), err, &faults)
				}
				if len(printed) == 0 {
					t.Errorf("%s: no configuration was printed", w.Name())
				}
				if args[0] == "agent" && !bytes.Contains(printed, []byte("wait-for-binding: true")) {
					t.Errorf("%s exits if its binding comes later:\n%s", w.Name(), printed)
				}
			}
		}
	})
}

func TestRestoreRunsOneNodeAndRestartsNoAgent(t *testing.T) {
	const values = `
controlPlane: {pin: "sha256:0000000000000000000000000000000000000000000000000000000000000000"}
agents: {prod: {roles: [produce], kafka: {insecure: true, logins: [none]}}}
control: {enabled: true, replicas: 3, bucket: "s3://b", secretsKey: {existingSecret: s}, restore: %v}`
	var agents [2]string
	for i, restore := range []bool{false, true} {
		r, err := renderText(t, "isthmus", fmt.Sprintf(values, restore))
		if err != nil {
			t.Fatal(err)
		}
		for _, w := range of(r, "StatefulSet") {
			if w.Name() != "isthmus-control" {
				agents[i] = w.Text("spec")
				continue
			}
			args := w.List("spec", "template", "spec", "containers")[0].Text("args")
			if alone := !strings.Contains(args, "isthmus-control-1="); alone != restore || (w.Text("spec", "replicas") == "1") != restore {
				t.Errorf("with restore: %v, %s nodes run with %s", restore, w.Text("spec", "replicas"), args)
			}
		}
	}
	if agents[0] == "" || agents[0] != agents[1] {
		t.Errorf("the agents change from\n%s\nto\n%s", agents[0], agents[1])
	}
}

func TestChartHasTheVersionOfTheProgram(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), program(t), "version", "--output", "json").Output()
	if err != nil {
		t.Fatal(err)
	}
	var built struct{ Version string }
	if err := json.Unmarshal(out, &built); err != nil {
		t.Fatal(err)
	}
	if c := readYAML(t, "Chart.yaml"); c.Text("version") != built.Version || c.Text("appVersion") != built.Version {
		t.Errorf("Chart.yaml has the versions %s and %s, the program %s", c.Text("version"), c.Text("appVersion"), built.Version)
	}
}

// TestImageHasTheTagOfThePackage: between releases, make package has versions with a +, which no tag can have.
func TestImageHasTheTagOfThePackage(t *testing.T) {
	chart := t.TempDir()
	metadata := []byte("{apiVersion: v2, name: isthmus, version: 1.2.3-dev.4+gabc, appVersion: 1.2.3-dev.4+gabc}")
	if err := errors.Join(os.CopyFS(chart, os.DirFS(folder)), os.WriteFile(filepath.Join(chart, "Chart.yaml"), metadata, 0o600)); err != nil {
		t.Fatal(err)
	}
	if r, err := render.Render(chart, "isthmus", ""); err != nil || !strings.Contains(r.YAML, "image: isthmus:1.2.3-dev.4_gabc\n") {
		t.Errorf("%v\n%s", err, r.YAML)
	}
}

func TestWrongValuesGetAReason(t *testing.T) {
	const agents = "controlPlane: {addresses: [c:7400]}\nagents: "
	for values, want := range map[string]string{
		"contrl: {enabled: true}":                                                                          "contrl",
		"control: {enabled: true}":                                                                         "control.bucket: name the bucket",
		"control: {enabled: true, bucket: my-bucket}":                                                      "/control/bucket",
		"control: {enabled: true, bucket: s3://b, replicas: 2}":                                            "Choose 1 or 3",
		"control: {enabled: true, bucket: s3://b, replicas: 3}":                                            "openssl rand -base64 32",
		"control: {enabled: true, bucket: s3://b}":                                                         "a restore loses the pin",
		"control: {resources: {limits: {memory: 4GB}}}":                                                    "/control/resources/limits/memory",
		"agents: {prod: {roles: [produce], kafka: {insecure: true, logins: [none]}}}":                      "controlPlane.addresses",
		agents + "{prod: {}}":                                                                              "agents.prod.roles",
		agents + "{Prod: {roles: [produce]}}":                                                              "Prod",
		agents + "{prod: {roles: [producer]}}":                                                             "/agents/prod/roles",
		agents + "{prod: {roles: [produce]}}":                                                              "kafka.tls.existingSecret",
		agents + "{prod: {roles: [jobs], resources: {limits: {memory: 200Mi}}}}":                           "at least 240Mi",
		agents + "{prod: {roles: [jobs], login: {method: mtls}}}":                                          "agents.prod.login.existingSecret",
		agents + "{prod: {roles: [fetch], kafka: {insecure: true, logins: [none], reach: node-port}}}":     "agents.prod.kafka.nodePort",
		agents + "{prod: {roles: [fetch], kafka: {insecure: true, logins: [none], reach: load-balancer}}}": "agents.prod.kafka.domain",
		agents + "{a-group-whose-name-is-much-too-long-for-a-pod: {roles: [jobs]}}":                        "choose a shorter name",
	} {
		if _, err := renderText(t, "isthmus", values); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n%v\nwant a message with %q", values, err, want)
		}
	}
}

// option returns the value of an option of a container.
func option(w render.Object, name string) string {
	args, _ := w.List("spec", "template", "spec", "containers")[0].Get("args").([]any)
	for _, a := range args {
		if value, ok := strings.CutPrefix(fmt.Sprint(a), "--"+name+"="); ok {
			return value
		}
	}
	return ""
}

func TestMemoryFollowsTheLimit(t *testing.T) {
	for limit, want := range map[string]string{"1280Mi": "1024MiB", "2.5Gi": "2048MiB", "1G": "762MiB", "1342177280": "1024MiB", "1342177280.0": "1024MiB", "16Gi": "13107MiB"} {
		r, err := renderText(t, "isthmus", "controlPlane: {addresses: [c:7400]}\nagents: {a: {roles: [jobs], resources: {limits: {memory: "+limit+"}}}}")
		if err != nil {
			t.Fatal(err)
		}
		if got := option(of(r, "StatefulSet")[0], "memory"); got != want {
			t.Errorf("limit %s: --memory=%s, want %s", limit, got, want)
		}
	}
}

func TestGroupsOverrideDefaultsWithEmptyValues(t *testing.T) {
	r, err := renderText(t, "isthmus", `controlPlane: {addresses: [c:7400]}
agentDefaults: {kafka: {insecure: true, logins: [none]}}
agents:
  a: {roles: [fetch], zone: "", replicas: 0, kafka: {insecure: false, tls: {existingSecret: kafka}}}`)
	if err != nil {
		t.Fatal(err)
	}
	w := of(r, "StatefulSet")[0]
	if w.Text("spec", "replicas") != "0" || option(w, "zone") != "" || option(w, "insecure") != "" {
		t.Errorf("defaults win over the group's own values: %v", w)
	}
}

// TestPodsHaveTheIdentitiesOfTheirCloud checks what GKE and AKS look at: annotations of the pod's service account, and in AKS also a
// label of the pod.
func TestPodsHaveTheIdentitiesOfTheirCloud(t *testing.T) {
	r := renderFile(t, "isthmus", "clouds.yaml")
	accounts := map[string]render.Object{}
	for _, a := range of(r, "ServiceAccount") {
		accounts[a.Name()] = a
	}
	const google, azure = "iam.gke.io/gcp-service-account", "azure.workload.identity/client-id"
	for _, w := range of(r, "StatefulSet") {
		account := accounts[w.Text("spec", "template", "spec", "serviceAccountName")]
		got := []string{
			account.Text("metadata", "annotations", google), account.Text("metadata", "annotations", azure),
			w.Text("spec", "template", "metadata", "labels", "azure.workload.identity/use"),
		}
		want := map[string][]string{
			"isthmus-control":   {"control@acme.iam.gserviceaccount.com", "", ""},
			"isthmus-agent-gke": {"agent@acme.iam.gserviceaccount.com", "", ""},
			"isthmus-agent-aks": {"", "66666666-7777-8888-9999-000000000000", "true"},
		}[w.Name()]
		if !slices.Equal(got, want) {
			t.Errorf("%s has %q, want %q", w.Name(), got, want)
		}
	}
}

// TestEveryValueIsDescribed compares the values of the schema with those of values.yaml, which explains them.
func TestEveryValueIsDescribed(t *testing.T) {
	schema := readYAML(t, "values.schema.json")
	delete(schema.Map("properties"), "global") // Helm's own
	compareValues(t, "", schema, schema, readYAML(t, "values.yaml"))
}

func compareValues(t *testing.T, path string, root, schema render.Object, values map[string]any) {
	t.Helper()
	if ref := schema.Text("$ref"); ref != "" {
		schema = root.Map("definitions", strings.TrimPrefix(ref, "#/definitions/"))
	}
	properties := schema.Map("properties")
	if properties == nil || strings.HasSuffix(path, ".resources") {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		value, there := values[name]
		if !there {
			t.Errorf("values.yaml doesn't have %s", strings.TrimPrefix(path+"."+name, "."))
		}
		below, _ := value.(map[string]any)
		compareValues(t, path+"."+name, root, properties.Map(name), below)
	}
}

func TestNotesNameTheNextCommand(t *testing.T) {
	for file, want := range map[string]string{
		"playground.yaml":        "kubectl port-forward --namespace default isthmus-playground-0 9092",
		"three.yaml":             "kubectl exec --namespace default isthmus-control-0 -- isthmus control admin-cert --out /tmp/admin",
		"produce-and-fetch.yaml": "analytics (fetch): isthmus-kafka-analytics.default.svc.cluster.local:9092",
		"everything.yaml":        "analytics (fetch): acme-agent-analytics-0.kafka.example.com:9094",
	} {
		if notes := renderFile(t, "isthmus", file).Notes; !strings.Contains(notes, want) {
			t.Errorf("%s: the notes don't have %q:\n%s", file, want, notes)
		}
	}
}
