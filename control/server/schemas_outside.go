package server

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/control/internal/schemacheck"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// serveCopier is serve for the agents that copy from outside registries.
func (s *schemasService) serveCopier(ctx context.Context, session uint64, run func(schemaCall) error) (*controlpb.SchemaRefusal, error) {
	return s.serve(ctx, &controlpb.SchemaAsker{Session: session}, func(c schemaCall) error {
		if session == 0 {
			return fmt.Errorf("%w: only agents copy schemas, in a session", errDenied)
		}
		if err := s.checkAllowed(c.who, access.Call{Kind: access.CallCommit}); err != nil {
			return err
		}
		return run(c)
	})
}

// CopySchema gives a topic a schema of its outside registry.
func (s *schemasService) CopySchema(ctx context.Context, r *controlpb.CopySchemaRequest) (answer *controlpb.CopySchemaResponse, err error) {
	answer = &controlpb.CopySchemaResponse{}
	s.node.Peek(func(st *control.State) { forgetTaken(r, st.Rules()) })
	answer.Refusal, err = s.serveCopier(ctx, r.GetSession(), func(c schemaCall) error {
		var rules uint32
		if err := c.readFor(ctx, func(st *control.State, _ func(int)) { rules = st.Rules() }); err != nil {
			return err
		}
		return c.parsing(ctx, func(step schemacheck.Step) error {
			command, err := schemacheck.CopyCommand(r, rules, step)
			if err != nil {
				return err
			}
			return c.execute(ctx, command)
		})
	})
	return answer, err
}

// DeriveSchema gives a filtered mirror a schema that its agent has derived.
func (s *schemasService) DeriveSchema(ctx context.Context, r *controlpb.DeriveSchemaRequest) (answer *controlpb.DeriveSchemaResponse, err error) {
	answer = &controlpb.DeriveSchemaResponse{}
	answer.Refusal, err = s.serveCopier(ctx, r.GetSession(), func(c schemaCall) error {
		return c.parsing(ctx, func(step schemacheck.Step) error {
			command, guid, err := schemacheck.DeriveCommand(r, step)
			if err == nil {
				err = c.execute(ctx, command)
			}
			if err != nil {
				return err
			}
			return c.view(ctx, func(v registry.View) (err error) { answer.Id, err = v.DerivedID(r.GetTopicId(), guid); return err })
		})
	})
	return answer, err
}

// PollRegistries takes an agent's report, and tells it what to copy.
func (s *schemasService) PollRegistries(ctx context.Context, r *controlpb.PollRegistriesRequest) (answer *controlpb.PollRegistriesResponse, err error) {
	answer = &controlpb.PollRegistriesResponse{}
	answer.Refusal, err = s.serveCopier(ctx, r.GetSession(), func(c schemaCall) error {
		if n := len(r.GetFaults()); n > schema.MaxRegistries {
			return schema.Errorf(schema.Unprocessable, "%d outside registries: the limit is %d", n, schema.MaxRegistries)
		}
		for _, name := range slices.Sorted(maps.Keys(r.GetFaults())) {
			if err := schema.CheckRegistry(name); err != nil {
				return err
			}
			s.registries.report(c.group, name, r.GetSession(), r.GetFaults()[name], s.now())
			if err := c.view(ctx, func(v registry.View) error {
				answer.Topics = append(answer.Topics, v.ToCopy(name, r.GetAll())...)
				return nil
			}); err != nil {
				return err
			}
		}
		return nil
	})
	return answer, err
}

// registryReports is what agents have told this leader about their outside registries.
type registryReports struct {
	mu      sync.Mutex
	began   time.Duration
	byGroup map[string]map[string]registryReport
}

type registryReport struct {
	at      time.Duration
	session uint64
	fault   string
}

const (
	reportLife     = 30 * time.Second
	reportsOfGroup = 256
)

func (r *registryReports) reset(now time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.began, r.byGroup = now, map[string]map[string]registryReport{}
}

func (r *registryReports) report(group, name string, session uint64, fault string, now time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byGroup[group] == nil {
		r.byGroup[group] = map[string]registryReport{}
	}
	reports := r.byGroup[group]
	maps.DeleteFunc(reports, func(_ string, x registryReport) bool { return now-x.at > reportLife })
	last, known := reports[name]
	othersFault := last.fault != "" && last.session != session && now-last.at < reportLife/6 // which a healthy agent must not hide
	if (known || len(reports) < reportsOfGroup) && !othersFault {
		reports[name] = registryReport{now, session, printable.Line(fmt.Sprintf("%.*s", maxFaultBytes, fault))}
	}
}

// last returns the report that counts, and whether agents have had the time to send one.
func (r *registryReports) last(group, name string, now time.Duration) (_ registryReport, known, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last, known := r.byGroup[group][name]
	return last, known && now-last.at <= reportLife, now-r.began > reportLife
}

// reached reports whether an agent of the group has the registry as a source.
func (r *registryReports) reached(group, name string, now time.Duration) bool {
	_, known, _ := r.last(group, name, now)
	return known
}

// fault says why nothing can be copied from a registry, or "".
func (r *registryReports) fault(group, name string, now time.Duration) string {
	last, known, due := r.last(group, name, now)
	if !known && due {
		return fmt.Sprintf("no agent of group %s runs with --source %s=FILE", group, name)
	}
	return last.fault
}
