package tunnel

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
)

// How many credentials a group's agents may change: each is a command in the log and an event in the audit.
const userChangesPerSecond, userChangesBurst = 1, 2000

// userChanges is what AlterUserScramCredentials needs.
type userChanges struct {
	seal func(user string, p *controlpb.NewPassword) (*controlpb.ScramCredential, error)
	has  func(*controlpb.User, *controlpb.NewPassword) bool

	mu    sync.Mutex
	rates map[string]*rate.Limiter // by group
}

// SealWith sets the function that encrypts the keys of new passwords. Set it before the first call.
func (t *Tunnel) SealWith(seal func(user string, p *controlpb.NewPassword) (*controlpb.ScramCredential, error)) {
	t.users.seal = seal
}

// CompareWith sets the function that reports whether a user has a password already. Set it before the first call.
func (t *Tunnel) CompareWith(has func(*controlpb.User, *controlpb.NewPassword) bool) {
	t.users.has = has
}

func (u *userChanges) allow(group string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.rates == nil {
		u.rates = map[string]*rate.Limiter{}
	}
	if u.rates[group] == nil {
		u.rates[group] = rate.NewLimiter(userChangesPerSecond, userChangesBurst)
	}
	return u.rates[group].Allow()
}

// credentialChange is what a request asks for one user.
type credentialChange struct {
	name      string
	mechanism int8
	set       *kmsg.AlterUserSCRAMCredentialsRequestUpsertion // nil: delete
	fault     *fault
}

func credentialChanges(req *kmsg.AlterUserSCRAMCredentialsRequest) (all []*credentialChange) {
	byName := map[string]*credentialChange{}
	add := func(x *credentialChange) {
		if first := byName[x.name]; first != nil {
			first.fault = &fault{kafka.DuplicateResource, "a request can change only one credential of a user"}
			return
		}
		byName[x.name], all = x, append(all, x)
	}
	for _, d := range req.Deletions {
		add(&credentialChange{name: d.Name, mechanism: d.Mechanism})
	}
	for i, u := range req.Upsertions {
		add(&credentialChange{name: u.Name, mechanism: u.Mechanism, set: &req.Upsertions[i]})
	}
	return all
}

// alterUsers answers AlterUserScramCredentials.
//
// Sets and deletes passwords of users in the agent's group. A user begins with its first credential and ends with its last. As in
// Kafka, a request may change one credential of each user (92), and a bad name or number of iterations is answered 93. A user that also
// counts in other groups is answered 31: whoever sets its password could log in there.
//
// Operators for Kubernetes repeat all their changes every few minutes. A credential that the user has already, and the deletion of one that
// it lacks, are answered without the log: they close no connection and don't count for the budget.
func (t *Tunnel) alterUsers(ctx context.Context, c *call) (kmsg.Response, error) {
	all := credentialChanges(c.req.(*kmsg.AlterUserSCRAMCredentialsRequest))
	var refused *fault
	err := t.backend.View(ctx, func(s *control.State) { // from here on, the state is new enough to say that nothing changes
		refused = t.authorizeCluster(s, c)
	})
	if err != nil {
		return nil, err
	}
	if refused == nil && (c.who.Group == "" || t.users.seal == nil) {
		refused = &fault{kafka.InvalidRequest, "only agents can send this request, because users belong to their group: use isthmus user"}
	}
	resp := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	for part := range slices.Chunk(all, 100) {
		var commands []*controlpb.Command
		var proposed []*credentialChange
		for _, x := range part {
			var command *controlpb.Command
			if refused != nil {
				x.fault = refused
			} else if x.fault == nil {
				command, x.fault = t.userCommand(c, x)
			}
			if command != nil {
				commands, proposed = append(commands, command), append(proposed, x)
			}
		}
		if len(commands) > 0 {
			results, err := t.backend.Propose(ctx, commands...)
			if err != nil {
				return nil, err
			}
			for i, x := range proposed {
				x.fault = faultOf(results[i])
			}
		}
	}
	for _, x := range all {
		r := kmsg.AlterUserSCRAMCredentialsResponseResult{User: x.name}
		if x.fault != nil {
			r.ErrorCode, r.ErrorMessage = x.fault.code, x.fault.message()
		}
		resp.Results = append(resp.Results, r)
	}
	return resp, nil
}

// userCommand returns neither a command nor a fault if the user has the credential already.
func (t *Tunnel) userCommand(c *call, x *credentialChange) (*controlpb.Command, *fault) {
	m, known := scram.Numbered(int32(x.mechanism))
	switch err := access.CheckUserName(x.name); {
	case err != nil:
		return nil, &fault{kafka.UnacceptableCredential, err.Error()}
	case !known:
		return nil, &fault{kafka.UnsupportedSaslMechanism, fmt.Sprintf("there is no SCRAM mechanism %d", x.mechanism)}
	case x.set == nil:
	case x.set.Iterations < scram.MinIterations || x.set.Iterations > scram.MaxIterations:
		return nil, &fault{kafka.UnacceptableCredential, fmt.Sprintf("%d iterations: %s needs %d to %d", x.set.Iterations, m, scram.MinIterations, scram.MaxIterations)}
	case len(x.set.Salt) == 0 || len(x.set.Salt) > scram.MaxSalt || len(x.set.SaltedPassword) != m.Size():
		return nil, &fault{kafka.UnacceptableCredential, fmt.Sprintf("%s needs a salt of 1 to %d bytes, and a salted password of %d", m, scram.MaxSalt, m.Size())}
	}
	change := &controlpb.UserChange{Name: x.name, Group: c.who.Group, ByAgent: true}
	var password *controlpb.NewPassword
	if x.set == nil {
		change.Remove = []int32{int32(m)}
	} else {
		keys := m.Keys(x.set.SaltedPassword)
		password = &controlpb.NewPassword{Mechanism: int32(m), Iterations: x.set.Iterations, Salt: x.set.Salt, StoredKey: keys.Stored, ServerKey: keys.Server}
	}
	var old *controlpb.User
	var refused fault
	t.backend.Peek(func(s *control.State) { old, refused.code, refused.text = s.UserToChange(change) })
	switch {
	case refused.code != 0:
		return nil, &refused
	case password != nil && t.users.has != nil && t.users.has(old, password):
		return nil, nil
	case !t.users.allow(c.who.Group):
		return nil, &fault{kafka.ThrottlingQuotaExceeded, fmt.Sprintf("the agents of a group may change %d credentials at once, and then %d a second: try again later", userChangesBurst, userChangesPerSecond)}
	case password != nil:
		sealed, err := t.users.seal(x.name, password)
		if err != nil {
			return nil, &fault{kafka.UnacceptableCredential, err.Error()}
		}
		change.Set = []*controlpb.ScramCredential{sealed}
	}
	by := fmt.Sprintf("%s at agent %s of group %s", c.from.GetPrincipal(), c.who.Agent, c.who.Group)
	return &controlpb.Command{Op: &controlpb.Command_Users{Users: &controlpb.UsersCommand{
		By: by, Change: &controlpb.UsersChange{Change: &controlpb.UsersChange_User{User: change}},
	}}}, nil
}
