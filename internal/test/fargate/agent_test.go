package fargate

import (
	"errors"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

func (w *world) agentOf(control node.Config, role string) agent.Config {
	c := agent.Default()
	c.Group, c.Roles, c.Login.Addresses, c.Login.Pin = "prod", []string{role}, []string{control.Listen}, w.pin()
	c.Kafka, c.Gossip, c.HTTP = "127.0.0.1:0", "127.0.0.1:0", freeport.Of(w.t)
	check(w.t, c.Validate())
	return c
}

// run runs an agent until the test ends. The channel gets the error of its start.
func (w *world) run(c agent.Config) <-chan error {
	started, ended := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(ended)
		a, err := agent.Start(w.t.Context(), c, agent.Deps{Log: testLog(w.t), Registry: obs.NewRegistry()})
		if started <- err; err == nil {
			<-w.t.Context().Done()
			a.Kill()
		}
	}()
	w.t.Cleanup(func() { <-ended })
	return started
}

func TestAgentStartsWithTheBucketAndOutlastsTheControlPlane(t *testing.T) {
	w := newWorld(t)
	control := w.diskless("a")
	control.TrustAgents = true
	_, stop := w.deploy(control)
	var pages []string
	for _, role := range []string{"produce", "fetch", "jobs"} {
		c := w.agentOf(control, role)
		check(t, <-w.run(c))
		await(t, c.HTTP+"/startupz", "503 "+role+" on share default")
		pages = append(pages, c.HTTP)
	}
	w.permit("agent", allowAll)
	for _, page := range pages {
		await(t, page+"/startupz", "200 started")
	}
	stop()
	await(t, pages[0]+"/readyz", "503 ")
	if got := ask(pages[0] + "/startupz"); got != "200 started\n" {
		t.Errorf("without the control plane: %s", got)
	}
}

func TestAgentWithAWrongPinDoesNotStart(t *testing.T) {
	w := newWorld(t)
	w.permit("agent", allowAll)
	control := w.diskless("a")
	w.deploy(control)
	wrong, right := w.agentOf(control, "produce"), w.agentOf(control, "produce")
	wrong.Login.Pin = "sha256:" + strings.Repeat("0", 64)
	w.run(wrong)
	w.run(right)
	await(t, right.HTTP+"/startupz", "200 started")
	await(t, wrong.HTTP+"/startupz", "503 waiting for the control plane")
}

func TestAgentWaitsForItsBindingOnlyIfAsked(t *testing.T) {
	w := newWorld(t)
	w.permit("agent", allowAll)
	control := w.diskless("a")
	control.Admission.RequireLogin = true
	_, stop := w.deploy(control)
	if err := <-w.run(w.agentOf(control, "produce")); !errors.Is(err, client.ErrDenied) {
		t.Fatalf("without the option: %v", err)
	}
	c := w.agentOf(control, "produce")
	c.WaitForBinding = true
	started := w.run(c)
	await(t, c.HTTP+"/startupz", "503 not let in")
	stop()
	control.Admission.RequireLogin = false
	w.deploy(control)
	check(t, <-started)
	await(t, c.HTTP+"/startupz", "200 started")
}
