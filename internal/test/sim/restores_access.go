package sim

import (
	"bytes"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// restoreOperator grants and revokes a partner's access in turn. After a restore it resumes the groups that should have access, and
// revokes the partner again if it should have none.
type restoreOperator struct {
	restoreAgent
	revoked bool // a revocation was acknowledged, and no grant was asked for since
}

const restorePartner = "partner"

func accessChange(c *controlpb.WallChange) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c, GossipKey: make([]byte, 32)}}}
}

func resumption(group string) *controlpb.Command {
	return accessChange(&controlpb.WallChange{Change: &controlpb.WallChange_ResumeGroup{ResumeGroup: group}})
}

func shareGrant(group, access string) *controlpb.Command {
	grant := &controlpb.Grant{Name: group + "-" + access, Group: group, Share: shareTopics[0].share, Access: access}
	return accessChange(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: grant}})
}

// checkNewerAccessFile applies a file to a copy of a state that may lack changes. The file's group may have been created and revoked in them.
func (r *restores) checkNewerAccessFile(restored *state.State) {
	if restored.Suspension() == nil { // a cluster without groups has had no file
		return
	}
	var stored bytes.Buffer
	snapshot := restored.Snapshot()
	defer snapshot.Release()
	if _, err := snapshot.WriteTo(&stored); err != nil {
		r.w.violated("a restored state can't be written: %v", err)
		return
	}
	st, err := state.ReadState(&stored, restored.Limits())
	if err != nil {
		r.w.violated("a restored state can't be read: %v", err)
		return
	}
	const group = "terraformed"
	grant := &controlpb.Grant{Name: group, Group: group, Share: shareTopics[0].share, Access: controlpb.RoleFetch}
	file := &controlpb.AccessFile{Hash: "newer", Grants: []*controlpb.Grant{grant}}
	st.Apply(&controlpb.Command{Op: &controlpb.Command_AccessFile{AccessFile: &controlpb.AccessFileCommand{File: file}}})
	partner := access.Caller{Open: true, Group: group, Roles: []string{controlpb.RoleFetch}}
	if st.Allow(partner, access.Call{Kind: access.CallPlan, Share: grant.GetShare(), Topic: shareTopics[0].name}).Allowed {
		r.w.violated("I22: the access file lets a group in that no operator has named")
	}
}

func (o *restoreOperator) run() {
	w := o.r.w
	w.after(w.between(100*time.Millisecond, 900*time.Millisecond), "operator", func() {
		if l := o.r.leader; l.up && !o.r.restoring && (o.asked == 0 || w.now-o.asked > askedAgain) {
			o.at = l
			o.act()
		}
		o.run()
	})
}

func (o *restoreOperator) act() {
	st := o.at.state
	partner := access.Caller{Open: true, Group: restorePartner, Roles: []string{controlpb.RoleFetch}}
	if o.revoked && st.Allow(partner, access.Call{Kind: access.CallPlan, Share: shareTopics[0].share, Topic: shareTopics[0].name}).Allowed {
		o.r.w.violated("I22: a revoked partner may read at %s", o.at.name)
	}
	waiting := st.Suspension().GetGroups()
	switch {
	case slices.Contains(waiting, groupName):
		o.ask(resumption(groupName), func(state.Result) { o.r.w.saw("resumed after a restore") })
	case o.revoked && !slices.Contains(waiting, restorePartner):
		o.revoked = false
		undo := &controlpb.WallChange_RestoreGroup{RestoreGroup: &controlpb.RevokeRole{Group: restorePartner}} // a revoked group gets no grant
		o.ask(accessChange(&controlpb.WallChange{Change: undo}), func(state.Result) {
			o.ask(shareGrant(restorePartner, controlpb.RoleFetch), func(state.Result) {})
		})
	default:
		if o.revoked {
			o.r.w.saw("revocation undone by a restore")
		}
		o.ask(accessChange(&controlpb.WallChange{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: restorePartner}}), func(state.Result) {
			o.revoked = true
		})
	}
}
