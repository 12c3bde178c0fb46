package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// aclsService serves controlpb.AclsService.
type aclsService struct {
	controlpb.UnimplementedAclsServiceServer
	*service
}

// ListClientRules returns the ACLs and client quotas of a group to its agents, and with its denials to people who may see the group.
func (s *aclsService) ListClientRules(ctx context.Context, r *controlpb.ListClientRulesRequest) (*controlpb.ListClientRulesResponse, error) {
	who, rights, err := s.authorizeRights(ctx, access.CallStatus) // which agents and people may call
	if err != nil {
		return nil, err
	}
	group := r.GetGroup()
	if group != "" && group == who.Group {
		var rules *access.ClientRules
		s.node.Peek(func(st *control.State) { rules = st.ClientRules(group) })
		own, err := s.encodeRules(ctx, group, rules)
		return &controlpb.ListClientRulesResponse{Groups: []*controlpb.ClientRules{own}}, err
	}
	if err := checkSeesGroup(rights, group); err != nil {
		return nil, err
	}
	if err := s.flushDenials(ctx); err != nil {
		return nil, err
	}
	found := map[string]*access.ClientRules{}
	s.read(func(st *control.State, visited func(int)) {
		if group != "" {
			found[group] = st.ClientRules(group)
			return
		}
		for name, rules := range st.AllClientRules() {
			if visited(1); rights.SeesGroup(name) {
				found[name] = rules
			}
		}
	})
	answer := &controlpb.ListClientRulesResponse{}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		x := found[name].Proto(name)
		x.Denials = found[name].Denials(s.node.Now())
		answer.Groups = append(answer.Groups, x)
	}
	return answer, nil
}

// checkSeesGroup refuses a caller that may not see a group, or, without a name, any.
func checkSeesGroup(rights access.Rights, group string) error {
	if err := segment.CheckName("group", group); err != nil && group != "" {
		return fmt.Errorf("%w: %w", errInvalid, err)
	}
	if (group == "" && len(rights.Member) == 0 && !rights.SeesAll()) || (group != "" && !rights.SeesGroup(group)) {
		return errNoRight(rights, strings.TrimSpace("admin, view or member "+group))
	}
	return nil
}

// ChangeClientRules changes the ACLs, client quotas or authorizer of a group, for an operator.
func (s *aclsService) ChangeClientRules(ctx context.Context, r *controlpb.ChangeClientRulesRequest) (*controlpb.ChangeClientRulesResponse, error) {
	who, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if !rights.Admin {
		return nil, errNoRight(rights, "admin")
	}
	command := aclsCommand(&controlpb.AclsCommand{Change: r.GetChange(), Identity: who.Name(), Binding: who.Binding})
	if err := control.Check(command); err != nil {
		return nil, fmt.Errorf("%w: this control plane doesn't know all of the change: upgrade it first", errInvalid)
	}
	if err := s.flushDenials(ctx); err != nil { // turning the authorizer on depends on them
		return nil, err
	}
	results, err := s.node.Propose(ctx, command)
	if err != nil {
		return nil, fmt.Errorf("change the ACLs or client quotas of group %.80q: %w", r.GetChange().GetGroup(), err)
	}
	return &controlpb.ChangeClientRulesResponse{Error: int32(results[0].Code), Reason: results[0].Reason}, nil
}

func aclsCommand(c *controlpb.AclsCommand) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_Acls{Acls: c}}
}

// CheckClient says why a client may or may not do something. The reasons name the shares of topics, so it needs the right to see all.
func (s *aclsService) CheckClient(ctx context.Context, r *controlpb.CheckClientRequest) (*controlpb.CheckClientResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if !rights.SeesAll() {
		return nil, errNoRight(rights, "admin or view")
	}
	asked := acl.Denial{Attempt: r.Attempt(), Host: r.GetHost()}
	if err := errors.Join(segment.CheckName("group", r.GetGroup()), asked.Check()); err != nil {
		return nil, fmt.Errorf("%w: %w", errInvalid, err)
	}
	answer := &controlpb.CheckClientResponse{}
	s.read(func(st *control.State, visited func(int)) {
		answer.Checks = st.CheckClient(r.GetGroup(), asked.Host, asked.Attempt, visited)
	})
	why := s.listenerKinds(r.GetGroup())[r.GetGroup()].refusal(asked.Principal) // the state doesn't know listeners
	for _, c := range answer.GetChecks() {
		if c.GetName() == "login" && c.GetPassed() && why != "" {
			c.Passed, c.Reason = false, why
		}
	}
	return answer, nil
}

// TopicUsers lists the users that can write or read a topic, in the groups that the caller may see.
func (s *aclsService) TopicUsers(ctx context.Context, r *controlpb.TopicUsersRequest) (*controlpb.TopicUsersResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if err := topic.CheckName(r.GetTopic()); err != nil {
		return nil, fmt.Errorf("%w: %w", errInvalid, err)
	}
	answer := &controlpb.TopicUsersResponse{}
	s.read(func(st *control.State, visited func(int)) {
		groups := []string{r.GetGroup()}
		if r.GetGroup() == "" {
			groups = st.AgentGroupNames()
		}
		for _, group := range groups {
			if t, exists := st.TopicByName(r.GetTopic()); exists && rights.SeesGroup(group) && st.SeesTopic(rights, t.Share, t.Name) {
				answer.Users = append(answer.Users, st.TopicUsers(group, r.GetTopic(), visited)...)
			}
			visited(1)
		}
	})
	kinds := s.listenerKinds(r.GetGroup())
	for _, u := range answer.GetUsers() {
		if why := kinds[u.GetGroup()].refusal(u.GetPrincipal()); why != "" {
			u.Reason += "; but " + why
		}
	}
	return answer, nil
}

// exchangeRules takes the denials in an agent's heartbeat, and returns the rules of its group if it has others.
func (s *service) exchangeRules(ctx context.Context, x *control.Session, r *controlpb.AclsReport) (*controlpb.AclsUpdate, error) {
	if r == nil { // an older agent
		return nil, nil
	}
	var rules *access.ClientRules
	read := func(st *control.State) { rules = st.ClientRules(x.Group) }
	s.node.Peek(read)
	if denials := r.GetDenials(); len(denials) > 0 {
		err := s.readers.Turn(ctx, true, func() {
			for _, d := range denials[:min(len(denials), acl.MaxDenials)] {
				s.countDenial(x.Caller(), rules.Policy.Mode, d.Decode())
			}
		})
		if err != nil {
			return nil, err
		}
	}
	if r.Version != nil && r.GetVersion() == rules.Version {
		return nil, nil
	}
	// A node that no longer leads, and hasn't noticed it, would give back rights that its successor has taken.
	if err := s.node.View(ctx, read); err != nil {
		return nil, err
	}
	latest, err := s.encodeRules(ctx, x.Group, rules)
	return &controlpb.AclsUpdate{Rules: latest}, err
}

// encodeRules encodes rules for an agent. They may have megabytes, so this waits like a long read of its group.
func (s *service) encodeRules(ctx context.Context, group string, rules *access.ClientRules) (encoded *controlpb.ClientRules, err error) {
	err = s.readers.Turn(ctx, len(rules.Policy.ACLs())+len(rules.Quotas) < paced.AtOnce, func() { encoded = rules.Proto(group) })
	return encoded, err
}

// pendingDenials are the denials that are not in the log yet, by group. Its zero value is ready to use.
type pendingDenials struct {
	flushing sync.Mutex // so that nobody goes on while another call writes what it has taken

	mu     sync.Mutex
	groups map[string]*acl.Denials
}

func (p *pendingDenials) add(group string, d acl.Denial) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.groups == nil {
		p.groups = map[string]*acl.Denials{}
	}
	if p.groups[group] == nil {
		p.groups[group] = &acl.Denials{}
	}
	p.groups[group].Add(d)
}

func (p *pendingDenials) take() map[string]*acl.Denials {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.groups
	p.groups = nil
	return all
}

// countDenial notes something that the ACLs of an agent's group don't allow. The audit only gets what was really denied.
func (s *service) countDenial(who access.Caller, mode acl.Mode, d acl.Denial) {
	if mode == acl.Off {
		return
	}
	s.denials.add(who.Group, d)
	if mode != acl.On {
		return
	}
	// Clients choose these texts. As ASCII they stay valid wherever the tally cuts them.
	reason := fmt.Sprintf("%+.80q may not %s %s %+.80q, from %+.46q", d.Principal, d.Operation, d.Type, d.Name, d.Host)
	event := tally.Denial{Who: tally.Of(who), Agent: who.Agent, Call: "ACLs", Times: d.Times, Reason: reason}
	if d.Type == acl.Topic && topic.CheckName(d.Name) == nil {
		event.Topic = d.Name
	}
	s.tally.Denied(event)
}

// flushDenials writes the new denials to the log.
func (s *service) flushDenials(ctx context.Context) error {
	s.denials.flushing.Lock()
	defer s.denials.flushing.Unlock()
	var failed error
	for group, pending := range s.denials.take() {
		var rules *access.ClientRules
		s.node.Peek(func(st *control.State) { rules = st.ClientRules(group) })
		news := rules.NewDenials(pending.Take(), s.node.Now())
		if len(news) > 0 && failed == nil {
			_, failed = s.node.Propose(ctx, aclsCommand(&controlpb.AclsCommand{Change: &controlpb.ClientRulesChange{Group: group}, Denials: controlpb.EncodeDenials(news)}))
		}
		if failed != nil {
			for _, d := range news {
				s.denials.add(group, d)
			}
		}
	}
	if failed != nil {
		return fmt.Errorf("write what ACLs have denied: %w", failed)
	}
	return nil
}
