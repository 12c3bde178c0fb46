package tunnel

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// The requests about ACLs and client quotas see and change only those of the agent's own group.

// clientRules returns the rules of the caller's group, if the client may send the request.
func (t *Tunnel) clientRules(ctx context.Context, c *call, needsAuthorizer bool) (rules *access.ClientRules, f *fault, err error) {
	err = t.backend.View(ctx, func(s *control.State) {
		if rules = s.ClientRules(c.who.Group); needsAuthorizer && c.who.Group != "" && rules.Policy.Mode == acl.Off {
			f = &fault{kafka.SecurityDisabled, acl.Disabled(c.who.Group)}
		} else if f = t.authorizeCluster(s, c); f == nil && c.who.Group == "" {
			f = &fault{kafka.InvalidRequest, "ACLs and client quotas belong to a group of agents: ask one of them, or use isthmus acl and isthmus quota"}
		}
	})
	return rules, f, err
}

// changeRules makes a change of the caller's group completely or not at all.
func (t *Tunnel) changeRules(ctx context.Context, c *call, change *controlpb.ClientRulesChange) (*fault, error) {
	n := len(change.GetCreate()) + len(change.GetDelete()) + len(change.GetQuotas())
	if n == 0 {
		return nil, nil
	}
	switch {
	case n > rulesAtOnce:
		return &fault{kafka.PolicyViolation, limittext.Fixed(rulesAtOnce, "send several requests", "the request changes %d ACLs or quotas", n)}, nil
	case !t.ruleChanges.allow(c.who.Group, n):
		return &fault{kafka.ThrottlingQuotaExceeded, fmt.Sprintf("clients of group %q change more than %d ACLs and quotas a second: try again later", c.who.Group, rulesASecond)}, nil
	}
	change.Group = c.who.Group
	results, err := t.propose(ctx, &controlpb.Command{Op: &controlpb.Command_Acls{Acls: &controlpb.AclsCommand{
		Change: change, Identity: fmt.Sprintf("%s at agent %s", c.principal(), c.who.Agent), Binding: c.who.Binding,
	}}})
	if err != nil {
		return nil, fmt.Errorf("change the ACLs or client quotas of group %s: %w", c.who.Group, err)
	}
	return faultOf(results[0]), nil
}

// checkLockOut refuses ACLs under which the client could no longer change them.
func checkLockOut(c *call, next *acl.Policy) *fault {
	client := next.Client(c.principal(), c.from.GetClientHost())
	if next.Mode != acl.On || client.Decide(acl.Alter, acl.TheCluster).Allowed {
		return nil
	}
	return &fault{kafka.PolicyViolation, fmt.Sprintf("this would lock out %s, who could no longer change ACLs, so nothing was changed: "+
		"let another user do it, or an operator with isthmus acl", safe(c.principal()))}
}

// Each change goes to the log and the audit, which all groups share. So a group's clients may make rulesAtOnce of them after a
// pause, as many as a request to Apache Kafka may have, and then rulesASecond.
const rulesAtOnce, rulesASecond = 10_000, 50

// changeRates limits the changes of each group. Only groups that may make them get an entry. The zero value is ready to use.
type changeRates struct {
	mu     sync.Mutex
	groups map[string]*rate.Limiter
}

func (r *changeRates) allow(group string, n int) bool {
	return r.of(group, rulesASecond, rulesAtOnce).AllowN(time.Now(), n)
}

func (r *changeRates) of(group string, aSecond rate.Limit, atOnce int) *rate.Limiter {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.groups == nil {
		r.groups = map[string]*rate.Limiter{}
	}
	if r.groups[group] == nil {
		r.groups[group] = rate.NewLimiter(aSecond, atOnce)
	}
	return r.groups[group]
}
