package server

import (
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/quota"
)

// changedTopics returns those of the topics that have changed since an agent's last heartbeat that it may see, or nil if it is up to date.
func changedTopics(st *control.State, who control.Caller, session uint64, have *controlpb.TopicsVersion) *controlpb.TopicsUpdate {
	if have == nil || have.GetTerm() == st.Term() && have.GetChanges() == st.TopicsVersion() {
		return nil
	}
	u := &controlpb.TopicsUpdate{Version: &controlpb.TopicsVersion{Term: st.Term(), Changes: st.TopicsVersion()}}
	who, err := inSession(st, who, session)
	if err != nil || have.GetTerm() != st.Term() {
		return u // the agent reads its topics again, and gets the error then
	}
	changed, known := st.TopicsChangedSince(have.GetChanges())
	u.Complete = known
	as := readerOf(st, who, nil)
	for _, t := range changed {
		if f := as.visible(t, kafka.UnknownTopicOrPartition); f.Code == 0 {
			u.Changed = append(u.Changed, encodeTopic(f))
		}
	}
	return u
}

// divideQuotas returns an agent's parts of the quotas that it uses.
func (s *service) divideQuotas(x *control.Session, agents int32, r *controlpb.QuotaWants) []float64 {
	if r == nil { // an older agent, or a group without quotas
		return nil
	}
	wants := make([]quota.Want, min(len(r.GetAccounts()), len(r.GetParts()), quota.MaxWants))
	for i := range wants {
		wants[i] = quota.Want{Account: quota.Account(r.GetAccounts()[i]), Part: r.GetParts()[i]}
	}
	// An agent returns to equal parts when it has had no answer for half a lease.
	return s.quotas.Divide(s.now(), s.config.Raft.Limits.Lease/2, x.Group, int(agents), x.ID, wants)
}
