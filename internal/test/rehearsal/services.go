//go:build e2e && linux

package rehearsal

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// Without a health check, ECS counts a task as healthy once it has run for this long.
	uncheckedStart = 40 * time.Second
	// A task that doesn't get healthy is given up sooner than at ECS.
	longestStart = 75 * time.Second
	// The circuit breaker ends a deployment when this many tasks have failed.
	attempts = 3
)

// syncServices deploys the services that have changed, each after those that it needs.
// Its error is that of an apply: Terraform learns of a failed deployment only if it waits for the service.
func (w *World) syncServices() error {
	s := w.current()
	var all errgroup.Group
	var deploying []string
	for _, service := range s.all("ecs_service") {
		if slices.ContainsFunc(service.needs, func(address string) bool { return slices.Contains(deploying, address) }) {
			if err := all.Wait(); err != nil {
				return err
			}
			deploying = nil
		}
		deploying = append(deploying, service.address)
		all.Go(func() error {
			err := w.deploy(service)
			if err != nil && !service.is("wait_for_steady_state") {
				w.t.Logf("Terraform doesn't learn this: %v", err)
				return nil
			}
			return err
		})
	}
	return all.Wait()
}

// removeServices kills the tasks of deleted services. They can't drain, because their security groups are gone from the state too.
func (w *World) removeServices() error {
	s := w.current()
	left := w.running(func(t *task) bool {
		return t.service.kind == "ecs_service" && s.byID("ecs_service", t.service.id()).missing()
	})
	for _, t := range left {
		t.Kill()
	}
	return w.stop(left...)
}

func (w *World) running(chosen func(*task) bool) []*task {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.tasks), func(t *task) bool { return !t.registered || !chosen(t) })
}

// deploy starts a service's missing tasks. If all get healthy, it stops the others. If not, it stops the new tasks.
func (w *World) deploy(service resource) error {
	version := fmt.Sprint(service.text("task_definition"), service.attributes["network_configuration"])
	definition := w.current().find("ecs_task_definition", "arn", service.text("task_definition"))
	before := w.running(func(t *task) bool { return t.service.id() == service.id() })
	kept := slices.DeleteFunc(slices.Clone(before), func(t *task) bool { return t.version != version })
	count := w.current().tasksOf(service)
	kept = kept[:min(len(kept), count)]
	var starting errgroup.Group
	for i := len(kept); i < count; i++ {
		subnets := service.block("network_configuration").texts("subnets")
		starting.Go(func() error {
			return w.startHealthy(&task{service: service, version: version}, definition, subnets[i%len(subnets)])
		})
	}
	err, leaving := starting.Wait(), slices.DeleteFunc(before, func(t *task) bool { return slices.Contains(kept, t) })
	if err != nil {
		err, leaving = fmt.Errorf("the deployment of %s has failed: %w", service.text("name"), err), w.running(func(t *task) bool {
			return t.service.id() == service.id() && t.version == version && !slices.Contains(kept, t)
		})
	}
	return errors.Join(err, w.stop(leaving...))
}

// tasksOf returns a service's number of tasks. The state has the count from before the apply, which AWS moves into the scaling range.
func (s state) tasksOf(service resource) int {
	count := service.number("desired_count", 0)
	id := "service/" + path.Base(service.text("cluster")) + "/" + service.text("name")
	target := s.all("appautoscaling_target", "resource_id", id).at(service.text("region")).in(service.account)
	return min(max(count, target.number("min_capacity", count)), target.number("max_capacity", count))
}

// startHealthy starts a task of a service, and waits until the task is healthy.
func (w *World) startHealthy(t *task, definition resource, subnet string) error {
	if err := w.launch(t, definition, subnet, t.service.block("network_configuration").texts("security_groups"), nil); err != nil {
		return err
	}
	check, began := t.container.block("healthCheck"), time.Now()
	limit := time.Duration(check.number("startPeriod", 0)+check.number("retries", 3)*check.number("interval", 30)) * time.Second
	for ; ; time.Sleep(time.Second) {
		err := w.checkHealth(t)
		if t.Exited() && t.attempt+1 < attempts {
			w.t.Logf("ECS replaces %s, which has exited: %s", t.Name, t.Tail(500))
			return errors.Join(w.stop(t), w.startHealthy(&task{service: t.service, version: t.version, attempt: t.attempt + 1}, definition, subnet))
		} else if t.Exited() {
			return fmt.Errorf("%s has exited with %d:\n%s", t.Name, t.ExitCode(), t.Tail(1500))
		} else if err != nil && time.Since(began) > min(limit, longestStart) {
			return fmt.Errorf("%s is not healthy: %w\n%s", t.Name, err, t.Tail(1500))
		} else if err == nil && (check != nil || time.Since(began) > uncheckedStart) {
			break
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	t.healthy = true
	w.supervisors.Go(func() { w.supervise(t, definition) })
	return nil
}

// checkHealth makes the container's own check, and that of each target group. ECS stops a task that fails one of them.
func (w *World) checkHealth(t *task) error {
	if command := t.container.block("healthCheck").texts("command"); len(command) > 0 {
		if command[0] == "CMD-SHELL" {
			command = []string{"CMD", "/bin/sh", "-c", command[1]}
		}
		if out, err := w.command(t, command[1:]).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
	}
	w.mu.Lock()
	var checks []func() error
	for _, listener := range w.state.all("lb_listener") {
		b := w.balancers[listener.text("load_balancer_arn")]
		if b == nil {
			continue // an apply is creating it
		}
		for _, node := range b.nodes {
			if group, targets := w.targets(b, node, listener.number("port", 0)); slices.Contains(targets, t.eni) {
				checks = append(checks, func() error { return node.checkTarget(group, t.eni) })
				break
			}
		}
	}
	w.mu.Unlock()
	if len(checks) < len(t.service.blocks("load_balancer")) {
		return errors.New("a target group of the service has no balancer in the task's zone")
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// supervise replaces a task that has exited, or has failed its checks several times in a row.
func (w *World) supervise(t *task, definition resource) {
	check, failures := t.container.block("healthCheck"), 0
	for tick := 1; !t.Exited() && failures < check.number("retries", 3); tick++ {
		select {
		case <-w.t.Context().Done():
			return
		case <-time.After(time.Second):
		}
		if tick%check.number("interval", 30) == 0 {
			if failures++; w.checkHealth(t) == nil {
				failures = 0
			}
		}
	}
	w.applying.Lock()
	defer w.applying.Unlock()
	if len(w.running(func(other *task) bool { return other == t })) == 0 || w.t.Context().Err() != nil {
		return // it was stopped on purpose
	}
	w.t.Logf("ECS replaces %s", t.Name)
	next := &task{service: t.service, version: t.version}
	if err := errors.Join(w.stop(t), w.startHealthy(next, definition, t.eni.subnet.id())); err != nil && w.t.Context().Err() == nil {
		w.t.Errorf("replace %s: %v", t.Name, err)
	}
}
