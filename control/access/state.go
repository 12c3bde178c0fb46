package access

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// Reader holds the data of access control, and answers questions about it. It changes nothing.
//
// control.State embeds Reader, so each exported method is part of the public API of package control. A method that only package control
// needs belongs on State.
type Reader struct {
	config      accessConfig    // config.go
	audit       auditLog        // audit.go
	users       userTable       // users.go
	acls        aclTable        // acls.go
	sharing     sharingTable    // sharing.go
	invitations invitationTable // invitations.go
	tableLogins tableLogins     // table_logins.go
	labels      labelTable      // labels.go
	file        accessFile      // access_file.go
	revocations revocationTable // revocations.go
	guests      guestTable      // guests.go
	suspension  suspensionTable // suspension.go
	encryption  encryptionTable // encryption.go
	pair        pairTable       // pair.go

	// The following fields are shared with the rest of the control plane's state.
	limits        *base.Limits
	rulesInEffect *uint32
	clock         *base.Clock
	names         *base.Names
	schedule      cow.Sorted[base.Timer]
	rest          Lookups
}

func (s *Reader) rules() uint32 { return *s.rulesInEffect }

// State is a Reader that also applies commands, and takes and reads snapshots.
type State struct {
	Reader
	effects Effects
}

// Host connects this package to the rest of the control plane's state. A State keeps these pointers for its whole life.
type Host struct {
	Limits   *base.Limits
	Rules    *uint32
	Clock    *base.Clock
	Names    *base.Names
	Schedule cow.Sorted[base.Timer]
	Lookups  Lookups
	Effects  Effects
}

// New returns an empty state.
func New(h Host) *State {
	return &State{effects: h.Effects, Reader: Reader{
		config:      accessConfig{grantsOf: map[string]*grantIndex{}, index: newAccessIndex(), names: h.Names, schedule: h.Schedule},
		audit:       auditLog{queues: newAuditQueues()},
		users:       newUserTable(),
		sharing:     newSharingTable(),
		invitations: newInvitationTable(),
		labels:      labelTable{bytesIn: base.Counts{}},

		limits: h.Limits, rulesInEffect: h.Rules, clock: h.Clock, names: h.Names, schedule: h.Schedule, rest: h.Lookups,
	}}
}

// Parts are this package's tables that have their own section in a snapshot. Package control decides the order of the sections.
type Parts struct {
	Users, ACLs, Sharing, Invitations, TableLogins, Labels, File, Revocations, Guests, Suspension, Encryption, Pair base.Part
}

// Parts returns the tables of this state that have their own section in a snapshot.
func (s *State) Parts() Parts {
	return Parts{
		&s.users, &s.acls, &s.sharing, &s.invitations, &s.tableLogins, &s.labels, &s.file, &s.revocations, &s.guests, &s.suspension, &s.encryption,
		&s.pair,
	}
}

// ScheduleAll adds the timers of grants and join tokens to a schedule that has been cleared.
func (s *State) ScheduleAll() {
	s.config.grants.Scan(func(_ string, g *grant) bool {
		if g.pb.GetUntil() != 0 && !g.expired {
			s.schedule.Set(grantTimer(g))
		}
		return true
	})
	s.config.joinTokens.Scan(func(_ string, t *controlpb.JoinToken) bool {
		s.schedule.Set(tokenTimer(t))
		return true
	})
}

// RulesRaised migrates the state to a newer version of the log rules. The parameter before is the previous version.
func (s *State) RulesRaised(before uint32) {
	if before < base.BudgetRules && s.rules() >= base.BudgetRules {
		if s.config.shares.Len() == 0 { // a new cluster: its first leader has yet to create the default share
			s.config.enforcement = withFirstGrant
		}
		s.accessChanged() // from this version of the log rules on, groups may have default budgets
	}
	if before < s.rules() && s.rules() >= base.ArchiveRules {
		s.audit.separate(s.rules())
	}
	if before < base.ConsentRules && s.rules() >= base.ConsentRules {
		s.assignIDs()
	}
	if before < base.GuardRules && s.rules() >= base.GuardRules {
		s.openInvitationsToGroups()
	}
}

// BeginIncarnation runs after a restore, and skips the numbers that commands lost in the restore may have used. Audit events continue after
// lastEvent. The access config's version rises by lostChanges. So does the version of each group's key for encrypting gossip, and newKey
// replaces that key.
func (s *State) BeginIncarnation(lastEvent, lostChanges uint64, newKey func() []byte) {
	s.audit.last = max(s.audit.last, lastEvent)
	s.config.version += lostChanges
	for _, group := range s.config.gossip.Keys() {
		k, _ := s.config.gossip.Get(group)
		s.config.gossip.Set(group, &gossipKeys{epoch: k.epoch + lostChanges, keys: [][]byte{newKey()}, least: k.least, unused: k.unused})
	}
}
