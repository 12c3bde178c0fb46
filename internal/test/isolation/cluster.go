package isolation

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// cluster is a state behind the checks that control/server and control/tunnel make before they propose a command.
type cluster struct {
	*control.State
	now *int64
}

// answer is what a caller is told.
type answer string

const (
	done    answer = "done"
	noRight answer = "no right"
	unknown answer = "unknown"
)

func answerOf(code int16, reason string) answer {
	if code == 0 {
		return done
	}
	return answer(fmt.Sprint(code, " ", reason))
}

// all returns the refusals among several answers, or done.
func all(answers ...answer) answer {
	if answers = slices.DeleteFunc(answers, func(a answer) bool { return a == done }); len(answers) == 0 {
		return done
	}
	return answer(fmt.Sprint(slices.Compact(answers)))
}

func (c *cluster) apply(command *controlpb.Command) answer {
	command.Time = *c.now
	r := c.Apply(command)
	return answerOf(cmp.Or(r.Code, cmp.Or(r.Codes...)), r.Reason)
}

// applyIf applies a command if the caller may make all the calls.
func (c *cluster) applyIf(who access.Caller, command *controlpb.Command, calls ...access.Call) answer {
	for _, call := range calls {
		if d := c.Allow(who, call); !d.Allowed {
			return answerOf(d.Code, d.Reason)
		}
	}
	return c.apply(command)
}

func (c *cluster) tick() {
	c.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
}

// Callers.

func operator(x *account) access.Caller { return access.Caller{Identity: x.operator, Admin: true} }

// person logs in with all bindings of an identity.
func (c *cluster) person(arn string) access.Caller {
	who := access.Caller{Identity: arn}
	for b := range c.Bindings() {
		if b.GetMatch().GetArn() == arn {
			who.Binding, who.MoreBindings = b.GetName(), append(who.MoreBindings, b.GetName())
		}
	}
	return who
}

// agent logs in as an agent of a group, if a binding lets the account do that.
func (c *cluster) agent(x *account, group string) (access.Caller, bool) {
	for b := range c.Bindings() {
		if arn := b.GetMatch().GetArn(); b.GetGroup() == group && strings.Contains(arn, x.id) {
			return access.Caller{Identity: arn, Binding: b.GetName(), Group: group, Roles: b.GetRoles()}, true
		}
	}
	return access.Caller{}, false
}

func (c *cluster) viewer(who access.Caller) *access.Viewer {
	return &access.Viewer{Rights: c.Rights(who), Caller: who, Agents: who.Group, Now: *c.now}
}

// Which names are in use.

func (c *cluster) grants() []*controlpb.Grant {
	all := c.DescribeAccessConfig()
	return slices.Concat(all.GetOffers(), all.GetGrants())
}

func (c *cluster) hasGrant(name string) bool {
	return slices.ContainsFunc(c.grants(), func(g *controlpb.Grant) bool { return g.GetName() == name })
}

func (c *cluster) roles() (all []*controlpb.ShareRole) {
	for _, sh := range c.DescribeAccessConfig().GetShares() {
		all = append(all, sh.GetRoles()...)
	}
	return all
}

func (c *cluster) hasRole(arn string) bool {
	return arn != "" && slices.ContainsFunc(c.roles(), func(r *controlpb.ShareRole) bool { return r.GetRoleArn() == arn })
}

func (c *cluster) hasGroup(name string) bool {
	all := c.DescribeAccessConfig()
	return name != "" && (slices.ContainsFunc(all.GetGroups(), func(g *controlpb.AgentGroup) bool { return g.GetName() == name }) ||
		anyOfGroup(all.GetBindings(), name) || anyOfGroup(c.grants(), name) || anyOfGroup(c.roles(), name) || len(c.TableLogins(name)) > 0 ||
		anyOfGroup(all.GetRevocations(), name))
}

func anyOfGroup[T interface{ GetGroup() string }](all []T, group string) bool {
	return slices.ContainsFunc(all, func(x T) bool { return x.GetGroup() == group })
}

func (c *cluster) hasID(id string) bool {
	_, consumers := c.Group(id)
	_, transaction := c.Transaction(id)
	return consumers || transaction || c.IsShareGroup(id) || c.ResourceConfig(control.GroupResource, "", id) != nil
}

// Shares, groups, grants and bindings.

func (c *cluster) change(who access.Caller, change *controlpb.WallChange) answer {
	command := &controlpb.ChangeWallsCommand{Change: change, Identity: who.Name(), GossipKey: []byte("key")}
	if r := c.Rights(who); !r.Admin {
		command.Own, command.Member = r.Own, c.MemberFor(r) // Apply asks CheckOwner
	}
	return c.applyIf(who, &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: command}}, access.Call{Kind: access.CallDecide})
}

func putGrant(g *controlpb.Grant) *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: g}}
}

func removeGrant(name string) *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: name}}
}

func putShare(name string, roles ...*controlpb.ShareRole) *controlpb.WallChange {
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: name, Bucket: "s3://" + name, Roles: roles}}}
}

func match(arn string) *controlpb.Match {
	return &controlpb.Match{Method: access.MethodSigV4, Arn: arn}
}

func putBinding(b *controlpb.Binding, arn string) *controlpb.WallChange {
	b.Match = match(arn)
	return &controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: b}}
}

func (c *cluster) createShare(x *account, name string) answer {
	return all(c.change(operator(x), putShare(name)), c.change(operator(x), putBinding(&controlpb.Binding{Name: name + "-owner", Own: []string{name}}, x.owner)))
}

// deleteShare first removes what would keep the share from being deleted.
func (c *cluster) deleteShare(x *account, name string) answer {
	op := operator(x)
	for _, t := range slices.Collect(c.Topics()) {
		if t.Share == name {
			c.deleteTopic(op, t.Name)
		}
	}
	for _, g := range c.grants() {
		if g.GetShare() == name {
			c.change(op, removeGrant(g.GetName()))
		}
	}
	return all(
		c.change(op, &controlpb.WallChange{Change: &controlpb.WallChange_RemoveBinding{RemoveBinding: name + "-owner"}}),
		c.change(op, &controlpb.WallChange{Change: &controlpb.WallChange_RemoveShare{RemoveShare: name}}),
	)
}

// smallGroup has budgets of its own. With the default ones, a few groups from the operator could fill a table.
func smallGroup(name string) *controlpb.AgentGroup {
	n := new(int64(3))
	return &controlpb.AgentGroup{Name: name, Budgets: &controlpb.Budgets{Topics: n, ConsumerGroups: n, Offsets: n, TransactionalIds: n, Agents: n, SchemaBytes: new(int64(3 << 20))}}
}

// createGroup creates a group with agents and a member. It may read, write and create topics in the account's share.
func (c *cluster) createGroup(x *account, g *controlpb.AgentGroup, idPrefix, member string) answer {
	op, name, roles := operator(x), g.GetName(), []string{controlpb.RoleProduce, controlpb.RoleFetch}
	answers := []answer{
		c.change(op, &controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: g}}),
		c.change(op, putBinding(&controlpb.Binding{Name: name + "-agents", Group: name, Roles: roles, IdPrefixes: []string{idPrefix}}, x.arn("role/"+name))),
		c.change(op, putBinding(&controlpb.Binding{Name: name + "-people", Member: []string{name}}, member)),
	}
	for _, role := range roles {
		grant := &controlpb.Grant{Name: name + "-" + role, Group: name, Share: x.share, Access: role, Create: role == controlpb.RoleProduce}
		answers = append(answers, c.change(op, putGrant(grant)))
	}
	return all(answers...)
}

func (c *cluster) revokeGroup(x *account, name string) answer {
	return c.change(operator(x), &controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: name}})
}

func (c *cluster) restoreGroup(x *account, name string) answer {
	return c.change(operator(x), &controlpb.WallChange{Change: &controlpb.WallChange_RestoreGroup{RestoreGroup: &controlpb.RevokeRole{Group: name}}})
}

func (c *cluster) deleteGroup(x *account, name string) answer {
	return c.change(operator(x), &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: name}})
}

func (c *cluster) createTableLogin(x *account, group string) answer {
	login := &controlpb.ChangeTableLoginRequest{Id: group + "/" + x.private, Change: &controlpb.ChangeTableLoginRequest_Create{Create: make([]byte, sha256.Size)}}
	return c.apply(&controlpb.Command{Op: &controlpb.Command_TableLogin{TableLogin: &controlpb.TableLoginCommand{Change: login, Identity: x.operator}}})
}

func (c *cluster) tableLogins(r access.Rights) []*controlpb.TableLogin {
	return slices.DeleteFunc(c.TableLogins(""), func(l *controlpb.TableLogin) bool { return !r.SeesGroup(table.GroupOfLogin(l.GetId())) })
}

// Requests, reviews and offers.

func (c *cluster) changeSharing(who access.Caller, change *controlpb.ChangeSharingRequest, serial int) answer {
	if d := c.AllowSharing(c.viewer(who), change); !d.Allowed {
		return answerOf(d.Code, d.Reason)
	}
	command := &controlpb.SharingCommand{Change: change, Identity: who.Name(), TopicId: topicID(serial)}
	return c.apply(&controlpb.Command{Op: &controlpb.Command_Sharing{Sharing: command}})
}

func (c *cluster) accept(who access.Caller, name string) answer {
	for _, g := range c.grants() {
		if g.GetName() == name {
			return c.changeSharing(who, &controlpb.ChangeSharingRequest{Change: &controlpb.ChangeSharingRequest_Accept{Accept: g}}, 0)
		}
	}
	return unknown
}

// Invitations.

func (c *cluster) changeInvitations(r access.Rights, command *controlpb.InvitationsCommand, share string, g *controlpb.Grant, role *controlpb.ShareRole) answer {
	if !r.Decides(share) {
		return noRight
	}
	if reason := c.CheckReach(r, share, g, role); reason != "" {
		return answer(reason)
	}
	command.Identity, command.Admin = r.Name, r.Admin
	return c.apply(&controlpb.Command{Op: &controlpb.Command_Invitations{Invitations: command}})
}

// secret is what the receiver of an invitation has.
type secret [sha256.Size]byte

func (c *cluster) invite(who access.Caller, g *controlpb.Grant, invited *account, s secret) answer {
	request := &controlpb.InviteAccountRequest{Grant: g, Account: &controlpb.CloudAccount{Cloud: access.CloudAWS, Id: invited.id, Name: "as " + who.Identity + " says"}, Hash: s[:]}
	command := &controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Invite{Invite: &controlpb.InviteCommand{Request: request}}}
	return c.changeInvitations(c.Rights(who), command, g.GetShare(), g, nil)
}

func (c *cluster) join(arn string, s secret) answer {
	accept := &controlpb.AcceptCommand{Hash: s[:], Proven: match(arn)}
	if read, refusal := c.ReadInvitation(s[:]); refusal == "" {
		accept.Terms = controlpb.DigestOfGrants(read.GetTerms())
	}
	command := &controlpb.InvitationsCommand{Identity: arn, Op: &controlpb.InvitationsCommand_Accept{Accept: accept}}
	return c.apply(&controlpb.Command{Op: &controlpb.Command_Invitations{Invitations: command}})
}

func (c *cluster) removeInvitation(who access.Caller, name string) answer {
	change := &controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_Remove{Remove: name}}
	command := &controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Change{Change: change}}
	return c.changeInvitations(c.Rights(who), command, c.Invitation(name, false).GetInvitation().GetGrant().GetShare(), nil, nil)
}

func (c *cluster) putBucketRole(who access.Caller, share string, role *controlpb.ShareRole) answer {
	change := &controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_PutBucketRole{PutBucketRole: &controlpb.ShareRoleChange{Share: share, Role: role}}}
	return c.changeInvitations(c.Rights(who), &controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Change{Change: change}}, share, nil, role)
}

// Topics.

func topicID(serial int) []byte { return fmt.Appendf(nil, "%016d", serial) }

func tunnel(key int16, t topic.Topic, id string) access.Call {
	return access.Call{Kind: access.CallTunnel, Key: key, Topic: t.Name, Share: t.Share, Group: id}
}

// createTopic creates a topic in a share, or else where the caller's grants put it.
func (c *cluster) createTopic(who access.Caller, name, share string, partitions, serial int) answer {
	d := c.Allow(who, tunnel(kafka.KeyCreateTopics, topic.Topic{Name: name, Share: share}, ""))
	if share == "" {
		share, d = c.ShareFor(who, name)
	}
	if !d.Allowed {
		return answerOf(d.Code, d.Reason)
	}
	if code, reason := new(control.OwnerBudget).Take(c.State, who, share, 1, partitions); code != 0 {
		return answerOf(code, reason)
	}
	command := &controlpb.CreateTopicCommand{Name: name, Id: topicID(serial), Partitions: int32(partitions), Share: share, Group: who.Group}
	return c.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: command}})
}

func (c *cluster) findTopic(who access.Caller, name string) (topic.Topic, bool) {
	t, ok := c.TopicByName(name)
	return t, ok && c.Allow(who, access.Call{Kind: access.CallTopics, Topic: name, Share: t.Share}).Allowed
}

func (c *cluster) deleteTopic(who access.Caller, name string) answer {
	t, ok := c.findTopic(who, name)
	if !ok {
		return unknown
	}
	command := &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: t.ID[:]}}}
	return c.applyIf(who, command, tunnel(kafka.KeyDeleteTopics, t, ""))
}

// restoreTopic tries every deleted topic with a name, as if the caller had guessed their ids.
func (c *cluster) restoreTopic(who access.Caller, name string) answer {
	for _, d := range slices.Collect(c.DeletedTopics()) {
		command := &controlpb.RestoreTopicCommand{Id: d.Topic.ID[:]}
		if code, reason := c.CheckOwnersDeleted(who, command.GetId(), command); d.Topic.Name == name && code != kafka.UnknownTopicID {
			if code != 0 {
				return answerOf(code, reason)
			}
			return c.apply(&controlpb.Command{Op: &controlpb.Command_RestoreTopic{RestoreTopic: command}})
		}
	}
	return unknown
}

// Agents and their clients.

// login opens a session, which reports usage in a share and may end at once.
func (c *cluster) login(who access.Caller, agent, share string, ends bool) answer {
	request := &controlpb.LoginRequest{Agent: agent, Group: who.Group, Roles: who.Roles, FeatureLevel: control.FeatureLevel}
	command := &controlpb.LoginCommand{Request: request, GossipKey: []byte("key"), Identity: who.Identity, Binding: who.Binding}
	r := c.Apply(&controlpb.Command{Time: *c.now, Op: &controlpb.Command_Login{Login: command}})
	usage := &controlpb.SessionMeter{Session: r.Login.GetSession(), Shares: []*controlpb.ShareMeter{{Share: share, Totals: []int64{1, 1}}}}
	c.apply(&controlpb.Command{Op: &controlpb.Command_Meter{Meter: &controlpb.MeterCommand{Metered: []*controlpb.SessionMeter{usage}}}})
	if ends {
		c.apply(&controlpb.Command{Op: &controlpb.Command_EndSession{EndSession: &controlpb.EndSessionRequest{Session: usage.GetSession()}}})
	}
	return answerOf(r.Code, r.Reason)
}

// clientCalls are what a client can do with the id of a consumer group, a share group or a transaction. They leave the same in both
// states if nobody else uses the id.
var clientCalls = []struct {
	name string
	do   func(c *cluster, who access.Caller, id string, t topic.Topic) answer
}{
	{"commit an offset", func(c *cluster, who access.Caller, id string, t topic.Topic) answer {
		offsets := []*controlpb.GroupOffset{{Group: id, TopicId: t.ID[:], Offset: *c.now, AgentGroup: who.Group}}
		command := &controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{Offsets: offsets}}}
		return c.applyIf(who, command, tunnel(kafka.KeyOffsetCommit, topic.Topic{}, id), tunnel(kafka.KeyOffsetCommit, t, id))
	}},
	{"move a share group", func(c *cluster, who access.Caller, id string, t topic.Topic) answer {
		starts := &controlpb.ShareGroupStarts{Starts: []*controlpb.ShareGroupStart{{TopicId: t.ID[:]}}}
		change := &controlpb.ShareGroupCommand{Group: id, AgentGroup: who.Group, Op: &controlpb.ShareGroupCommand_ResetStarts{ResetStarts: starts}}
		return c.applyIf(who, &controlpb.Command{Op: &controlpb.Command_ShareGroup{ShareGroup: change}},
			tunnel(kafka.KeyAlterShareGroupOffsets, topic.Topic{}, id), tunnel(kafka.KeyAlterShareGroupOffsets, t, id))
	}},
	{"configure a group", func(c *cluster, who access.Caller, id string, _ topic.Topic) answer {
		config := &controlpb.ResourceConfig{
			Type: control.GroupResource, Name: id, AgentGroup: who.Group, Values: map[string]string{"share.record.lock.duration.ms": fmt.Sprint(1000 + *c.now%1000)},
		}
		return c.applyIf(who, &controlpb.Command{Op: &controlpb.Command_ResourceConfig{ResourceConfig: config}}, tunnel(kafka.KeyAlterConfigs, topic.Topic{}, id))
	}},
	{"init transactions", func(c *cluster, who access.Caller, id string, _ topic.Topic) answer {
		init := &controlpb.InitTransactionsCommand{Id: id, Group: who.Group, TimeoutMs: 1000, ProducerId: -1, Epoch: -1}
		return c.applyIf(who, &controlpb.Command{Op: &controlpb.Command_InitTransactions{InitTransactions: init}},
			access.Call{Kind: access.CallTunnel, Key: kafka.KeyInitProducerID, Transactional: id})
	}},
	{"delete a group", func(c *cluster, who access.Caller, id string, _ topic.Topic) answer {
		command := &controlpb.Command{Op: &controlpb.Command_DeleteGroup{DeleteGroup: &controlpb.DeleteGroupCommand{Group: id}}}
		if c.IsShareGroup(id) {
			command.Op = &controlpb.Command_ShareGroup{ShareGroup: &controlpb.ShareGroupCommand{Group: id, Op: &controlpb.ShareGroupCommand_Delete{Delete: true}}}
		}
		return c.applyIf(who, command, tunnel(kafka.KeyDeleteGroups, topic.Topic{}, id))
	}},
}
