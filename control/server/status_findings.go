package server

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/objstore/failing"
)

// findings returns what is wrong, as far as a caller may know it. Problems come first, and causes before their effects. Get table
// before st, because LogTable takes the state's lock too.
func (s *service) findings(st *control.State, table journal.TableStatus, who access.Caller, visited func(int)) (all []finding.Finding) {
	r := st.Rights(who)
	if r.SeesAll() {
		who, r = access.Caller{Admin: true}, access.Rights{Admin: true}
		all = append(s.clusterFindings(st, visited), logTableWarnings(table)...)
	} else {
		all = slices.Concat(st.BudgetWarningsOf(r.Member))
		for _, group := range r.Member {
			all = append(all, s.lockoutWarnings(st, group)...)
		}
	}
	if r.Admin || len(r.Own) > 0 {
		all = slices.Concat(all, st.Bypasses(r, visited), st.Receipts(r, s.node.Now()).Overdue())
	}
	schemas := st.SchemasFor(who, "", visited)
	all = slices.Concat(all,
		// Each of these takes the caller's rights, and returns only what they allow.
		roleFindings(st, r, s.node.Now(), visited),
		s.certificateWarnings(st, r, visited),
		s.registryWarnings(st, schemas),
		s.breakWarnings(schemas),
		s.mirrorWarnings(st, r, visited),
		s.standbyWarnings(st, r, visited),
		s.lateWarnings(st, r, visited),
	)
	slices.SortStableFunc(all, finding.Compare)
	return all
}

// clusterFindings returns the findings that only those may know who see everything.
func (s *service) clusterFindings(st *control.State, visited func(int)) []finding.Finding {
	return slices.Concat(
		s.journalWarnings(),
		s.nodeFindings(),
		st.SuspensionWarnings(),
		s.nodeBucketWarnings(),
		s.relays.warnings(),
		s.keyProblems(st),
		s.archiveWarnings(st),
		st.DamageWarnings(),
		st.CertificateWarnings(),
		limitWarnings(s.nearLimits(st, visited)),
		s.lockoutWarnings(st, ""),
		st.TableWarnings(s.node.Now()),
		s.accessFileProblems(st),
		s.accessDifferences(st, visited),
		s.uncompacted.warnings(st),
		s.tableRoleWarnings(st),
		s.backlogWarnings(),
		st.TransactionWarnings(s.node.Now()),
		s.notices.warnings(),
		s.anonymousWarnings(),
		slices.Concat(st.EncryptionWarnings(visited)),
		st.PlainWarnings(visited),
		rulesFindings(st),
		s.pairFindings(st, visited),
		slices.Concat(st.GarbageWarnings(s.node.Now())),
	)
}

// nodeFindings names the control nodes that can't help a majority.
func (s *service) nodeFindings() (all []finding.Finding) {
	silent := s.node.Silent()
	for _, node := range slices.Sorted(maps.Keys(silent)) {
		f := finding.SilentNode.Problem("control node %s does not answer: if its machine is lost, replace it", node)
		if silent[node] < restartTime { // the others carry on without it
			f = finding.SilentNode.Warning("control node %s does not answer, and may be restarting: stop no other node", node)
		}
		all = append(all, f.Of(finding.Node, node))
	}
	behind := s.node.Behind()
	for _, node := range slices.Sorted(maps.Keys(behind)) {
		f := finding.NodeBehind.Problem("control node %s is behind the leader's log, so it can't help a majority: stop no other node. "+
			"If it doesn't catch up, look at its log, its disk and its network", node)
		f.Problem = behind[node] >= restartTime // every node is behind when it has just returned
		all = append(all, f.Of(finding.Node, node))
	}
	return all
}

// journalWarnings reports a journal that delays answers, or a bucket that this node can't use, in the store's own words if there are any.
func (s *service) journalWarnings() []finding.Finding {
	reason := ""
	if s.bucketFault != nil {
		reason = s.bucketFault()
		reason = strings.ToValidUTF8(reason[:min(len(reason), maxFaultBytes)], "")
	}
	if behind := s.node.JournalBehind(); behind > 0 {
		f := finding.Journal.Problem("answers wait for the journal in the bucket, which lacks the last %s", behind.Round(time.Millisecond))
		f.Problem = reason != "" || behind >= failing.Timeout // one slow request is no fault
		return []finding.Finding{f.Because(cmp.Or(reason, "see the log of the control plane"))}
	}
	if reason != "" {
		return []finding.Finding{finding.Journal.Problem("the control plane can't use its bucket").Because(reason)}
	}
	return nil
}

// warnings returns what an operator should look at, problems first.
func (s *service) warnings() (all []string) {
	table := s.node.LogTable()
	s.read(func(st *control.State, visited func(int)) {
		all = finding.Lines(s.findings(st, table, access.Caller{Admin: true}, visited))
	})
	return all
}
