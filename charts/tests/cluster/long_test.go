//go:build e2e && linux

package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// newestRelease returns the commit in the last line of the list of releases. This module can't import the package that reads it.
func newestRelease(t *testing.T) string {
	t.Helper()
	list, err := os.ReadFile(filepath.Join(root, "internal/test/releases/releases.txt"))
	if err != nil {
		t.Fatal(err)
	}
	commit := ""
	for line := range strings.Lines(string(list)) {
		if words := strings.Fields(line); len(words) > 0 && !strings.HasPrefix(words[0], "#") {
			commit = words[0]
		}
	}
	return commit
}

// releasedValuesFiles is valuesFiles for the chart of a release.
func releasedValuesFiles(t *testing.T, commit string) []string {
	t.Helper()
	names, err := exec.Command("git", "-C", root, "ls-tree", "--name-only", commit+":charts/isthmus/ci").CombinedOutput()
	if err != nil {
		t.Fatalf("list the values of release %q: %v\n%s", commit, err, names)
	}
	return strings.Fields(string(names))
}

// unpackReleased writes the chart of a release to released/charts/isthmus.
func (n *namespace) unpackReleased(commit string) {
	n.t.Helper()
	n.run("mkdir released; git -C charts/.. archive " + commit + " charts/isthmus | tar -x -C released")
}

// appliesOnServer reports whether helm lets the API server merge changes, which then knows an owner of each field. Helm 3 doesn't.
func (n *namespace) appliesOnServer() bool {
	return !strings.HasPrefix(n.run("helm version --short"), "v3")
}

func TestAllValuesInstallAndUpgrade(t *testing.T) {
	t.Parallel()
	newNamespace(t).run("kubectl create priorityclass low --value 1", "kubectl create priorityclass high --value 2")
	release := newestRelease(t)
	origins := map[string][]string{"today": valuesFiles(t), release: releasedValuesFiles(t, release)}
	for from, files := range origins {
		for _, file := range files {
			t.Run(file+"/"+from, func(t *testing.T) {
				n, charts := newNamespace(t), "charts"
				if from != "today" {
					n.unpackReleased(from)
					charts = "released/charts"
				}
				n.run("kubectl create serviceaccount jobs", fmt.Sprintf("helm install isthmus %[1]s/isthmus -f %[1]s/isthmus/ci/%s", charts, file))
				sets, services, pods := n.kept("statefulsets"), n.kept("services"), n.kept("pods")
				n.run(upgrade)
				if from == "today" {
					pods()
				}
				n.run(upgrade + "--set image.tag=next,image.digest=")
				for name, pod := range n.all("pods") {
					if image := pod.List("spec", "containers")[0].Text("image"); !strings.HasSuffix(image, ":next") {
						t.Errorf("%s runs %s", name, image)
					}
				}
				n.run("helm rollback isthmus 1")
				sets()
				services()
				claims := len(n.all("persistentvolumeclaims"))
				// Without --wait: Helm 4 can stop waiting before it has seen a resource, and then fail because the resource exists.
				n.run("helm uninstall isthmus --cascade foreground")
				n.has("")
				if left := len(n.all("persistentvolumeclaims")); left != claims {
					t.Errorf("uninstalling left %d claims of %d", left, claims)
				}
			})
		}
	}
}

// TestWholeManual follows every section that has commands or values.
func TestWholeManual(t *testing.T) {
	t.Parallel()
	followed := []string{"With Argo CD"} // by TestRestoreWithoutHelmKeepsTheLoadBalancers
	follow := func(n *namespace, want string, headings ...string) {
		t.Helper()
		n.follow(headings...)
		n.has(want)
		followed = append(followed, headings...)
	}
	follow(newNamespace(t), "playground=1", "Kubernetes")
	follow(newNamespace(t), "agent-analytics=2", "Agents in another account", "One address")

	n := newNamespace(t)
	const all = "agent-analytics=2 agent-maintenance=1 agent-prod=3 agent-reports=2 control=3"
	follow(n, all, "Start the control plane", "Start agents", "In GKE and AKS", "Publish the control plane")
	n.write("metrics.yaml", valuesFile.FindStringSubmatch(section(t, "monitoring.md", "On Kubernetes"))[2])
	n.run(upgrade + "-f metrics.yaml")
	// A load balancer that is created again has another address.
	sets, services := n.kept("statefulsets"), n.kept("services")
	follow(n, all, "Change a running release", "If a volume is lost", "If all volumes are lost")
	sets()
	services()
	n.run(upgrade + "--set agents.reports=null")
	n.has("agent-analytics=2 agent-maintenance=1 agent-prod=3 control=3")

	page, err := os.ReadFile(filepath.Join(root, "docs/operate/kubernetes.md"))
	if err != nil {
		t.Fatal(err)
	}
	for text := range strings.SplitSeq(string(page), "\n##") {
		heading, _, _ := strings.Cut(strings.TrimLeft(text, "# "), "\n")
		if (commandLine.MatchString(text) || valuesFile.MatchString(text)) && !slices.Contains(followed, heading) {
			t.Errorf("no test follows the section %q", heading)
		}
	}
}

func TestCommandsOfTheNotes(t *testing.T) {
	t.Parallel()
	n := newNamespace(t)
	n.run(commands(t, n.run(install))...)

	n = newNamespace(t)
	n.run(commands(t, n.run(install+ci+"one.yaml --set controlPlane.pin="))...)
	n.has("agent-all=2 control=1")
	if args := n.all("pods")["isthmus-agent-all-0"].List("spec", "containers")[0].Text("args"); !strings.Contains(args, "--control-pin=") {
		t.Errorf("the agents have no pin: %s", args)
	}
}

// TestRestoreDeletesNothing: earlier manuals named only the values of the control plane.
func TestRestoreDeletesNothing(t *testing.T) {
	t.Parallel()
	n := newNamespace(t)
	n.follow("Start the control plane", "Start agents")
	n.run("helm install other charts/isthmus " + ci + "agents-only.yaml")
	const restore = "helm upgrade isthmus charts/isthmus -f control.yaml --set control.restore=true,control.replicas=1 "
	n.refused(restore, "delete isthmus-agent-maintenance, isthmus-agent-prod.")
	n.run(upgrade + "--set catalog.enabled=true,catalog.url=https://tables.example.com")
	n.refused(restore+"-f agents.yaml", "delete isthmus-catalog.")
	n.run(upgrade + "--set control.restore=true,control.replicas=1")
	n.has("agent-maintenance=1 agent-prod=3 catalog=2 control=1 other-isthmus-agent-analytics=3")
}

func TestAutoscalingKeepsTheAgents(t *testing.T) {
	t.Parallel()
	const (
		on    = "--set agents.analytics.autoscaling.enabled=true"
		scale = "kubectl scale statefulset/isthmus-agent-analytics --replicas " // as the autoscaler does
	)
	n := newNamespace(t)
	n.unpackReleased(newestRelease(t))
	n.run("helm install isthmus released/charts/isthmus " + ci + "agents-only.yaml --set agents.analytics.replicas=8")
	for _, step := range []struct{ command, want string }{
		{upgrade + on, "8"},
		{upgrade + "--set image.tag=v2", "8"},
		{scale + "5", "5"},
		{upgrade + "--set image.tag=v3", "5"},
		{upgrade + "--set image.tag=v4", "5"},
		{scale + "6", "6"},
	} {
		n.run(step.command)
		n.has("agent-analytics=" + step.want)
	}
	off := upgrade + "--set agents.analytics.autoscaling.enabled=false"
	if n.appliesOnServer() {
		n.run("helm rollback isthmus")
		n.has("agent-analytics=6")
		n.refused(off, "conflict")
		off += " --force-conflicts"
	}
	n.run(off)
	n.has("agent-analytics=8")
	n.run(upgrade + "--set agents.analytics.replicas=4")
	n.has("agent-analytics=4")

	// The manual warns of this. Revision 4 was made while 5 agents ran, and only Helm 3 has recorded that.
	n.run("helm rollback isthmus 4")
	if n.appliesOnServer() {
		n.has("agent-analytics=1")
	} else {
		n.has("agent-analytics=5")
	}
}

// TestAutoscalingInAReleaseOfHelm3: Helm 4 goes on merging such a release's changes by itself.
func TestAutoscalingInAReleaseOfHelm3(t *testing.T) {
	t.Parallel()
	n := newNamespace(t)
	command := install + ci + "agents-only.yaml --set agents.analytics.replicas=8"
	if n.appliesOnServer() {
		command += " --server-side=false"
	}
	n.run(command, upgrade+"--set agents.analytics.autoscaling.enabled=true")
	n.has("agent-analytics=8")
	n.run("kubectl scale statefulset/isthmus-agent-analytics --replicas 5", upgrade+"--set image.tag=v2")
	n.has("agent-analytics=5")
}

func TestVolumesGrow(t *testing.T) {
	t.Parallel()
	newNamespace(t).call("POST", "/apis/storage.k8s.io/v1/storageclasses", `{"metadata": {"name": "grows"}, "provisioner": "none", "allowVolumeExpansion": true}`)
	for part, file := range map[string]string{"control": "three.yaml", "playground": "playground.yaml"} {
		t.Run(part, func(t *testing.T) {
			n := newNamespace(t)
			set := " --set " + part + ".persistence."
			// The API server stores these sizes with other units.
			size := map[string]string{"control": "1.5Gi", "playground": "1.1Gi"}[part]
			n.run(install+ci+file+set+"storageClass=grows"+set+"size="+size, upgrade)
			n.refused(upgrade+set+"size=1Gi", "can't shrink")
			n.refused(upgrade+set+"storageClass=other", `Keep "grows"`)
			pods, claims := n.kept("pods"), n.kept("persistentvolumeclaims")
			n.run(commands(t, n.refused(upgrade+set+"size=80Gi", part+".persistence.size"))...)
			n.run(upgrade + set + "size=80Gi")
			pods()
			claims()
			for name, claim := range n.all("persistentvolumeclaims") {
				if size := claim.Text("spec", "resources", "requests", "storage"); size != "80Gi" {
					t.Errorf("%s has %s", name, size)
				}
			}
		})
	}
}

func TestMoveToDisklessAndBack(t *testing.T) {
	t.Parallel()
	n := newNamespace(t)
	n.run(install + ci + "three.yaml")
	const diskless = upgrade + "--set control.diskless=true,control.replicas=2"
	n.run(commands(t, n.refused(diskless, "control.diskless has changed"))...)
	n.run(diskless, upgrade+"--set control.replicas=1") // a standby may go at any time
	n.has("control=1")

	const back = upgrade + "--set control.diskless=false,control.restore=true,control.replicas=1"
	n.run(commands(t, n.refused(back, "control.diskless has changed"))...)
	n.run(back, upgrade+"--set control.restore=false,control.replicas=3")
	n.has("control=3")
}
