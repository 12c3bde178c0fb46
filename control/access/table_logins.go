package access

import (
	"bytes"
	"crypto/sha256"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/table"
)

// tableLogins holds the logins with which query engines use the catalog. A login has only the access that its group's grants give.
type tableLogins struct {
	byID cow.Map[string, *controlpb.TableLogin] // the values are immutable
}

// Limits of table logins. Changing a limit needs a new version of the log's rules.
const (
	maxTableLogins        = 10_000
	maxTableLoginsOfGroup = 50
)

// of returns the logins of a group, sorted.
func (tl *tableLogins) of(group string) (all []*controlpb.TableLogin) {
	if l, ok := tl.byID.Get(group); ok {
		all = append(all, l)
	}
	for id, l := range base.Each(&tl.byID, group+"/") {
		if !strings.HasPrefix(id, group+"/") {
			break
		}
		all = append(all, l)
	}
	return all
}

// ForgetGroup deletes the logins of a group, so that a later group with its name doesn't inherit them.
func (tl *tableLogins) ForgetGroup(group string) {
	for _, l := range tl.of(group) {
		tl.byID.Delete(l.GetId())
	}
}

// TableLogin returns a login, or nil. Callers must not change it.
func (s *Reader) TableLogin(id string) *controlpb.TableLogin {
	l, _ := s.tableLogins.byID.Get(id)
	return l
}

// TableLogins returns the table logins of a group, or of all groups if group is empty. Callers must not change them.
func (s *Reader) TableLogins(group string) []*controlpb.TableLogin {
	if group == "" {
		return s.tableLogins.byID.Values()
	}
	return s.tableLogins.of(group)
}

// ChangeTableLogin creates, rotates or deletes a login.
func (s *State) ChangeTableLogin(c *controlpb.TableLoginCommand) base.Status {
	change := c.GetChange()
	id, hash, verb := change.GetId(), change.GetCreate(), "create"
	group, name, named := strings.Cut(id, "/")
	have := s.TableLogin(id)
	_, creates := change.GetChange().(*controlpb.ChangeTableLoginRequest_Create)
	switch {
	case s.rules() < base.TableRules:
		return base.Refuse(kafka.UnsupportedVersion, "a login for tables %s", base.NeedsUpgrade)
	case !base.ValidName(group):
		return base.InvalidName("group", group)
	case named && !base.ValidName(name):
		return base.InvalidName("login", name)
	case creates && have != nil:
		return base.Refuse(kafka.DuplicateResource, "login %s exists already: add --rotate to replace its secret, or --name NAME to create another login", id)
	case creates && len(s.tableLogins.of(group)) >= maxTableLoginsOfGroup:
		return base.Refuse(kafka.PolicyViolation, "group %s has %d logins for tables, which is its limit: delete some with isthmus table logout", group, maxTableLoginsOfGroup)
	case creates && s.tableLogins.byID.Len() >= maxTableLogins:
		return base.Refuse(kafka.PolicyViolation, "the cluster has %d logins for tables, which is its limit: delete some with isthmus table logout", maxTableLogins)
	case !creates && have == nil:
		return base.Refuse(kafka.ResourceNotFound, "there is no login %s: isthmus table logins lists them", id)
	case !creates:
		hash, verb = change.GetRotate(), "rotate"
	}
	switch {
	case change.GetDelete():
		s.tableLogins.byID.Delete(id)
		verb = "delete"
	case len(hash) != sha256.Size:
		return base.Refuse(kafka.InvalidRequest, "the hash of a secret has %d bytes, not %d", sha256.Size, len(hash))
	default:
		s.tableLogins.byID.Set(id, &controlpb.TableLogin{
			Id: id, Hash: bytes.Clone(hash), ChangedBy: c.GetIdentity(), Changed: s.clock.StateTime, LastUsed: have.GetLastUsed(),
		})
	}
	s.Record(&controlpb.AuditEvent{Kind: AuditChange, Identity: c.GetIdentity(), Group: group, Detail: verb + " table login " + id})
	return base.Status{}
}

// TableLoginIdentity is the prefix of a table login's name in audit events. Events are stored, so it must not change.
const TableLoginIdentity = "table login "

// noteUse updates when a query engine's login was last used, from an audit event about loading a table.
// Such events exist from version 9 of the log rules.
func (tl *tableLogins) noteUse(e *controlpb.AuditEvent, stateTime int64) {
	if e.GetKind() != controlpb.AccessTable {
		return
	}
	if l, ok := tl.byID.Get(strings.TrimPrefix(e.GetIdentity(), TableLoginIdentity)); ok && l.GetLastUsed() != stateTime {
		l = proto.CloneOf(l)
		l.LastUsed = stateTime
		tl.byID.Set(l.GetId(), l)
	}
}

// Since, Snapshot and Read implement base.Part.
func (*tableLogins) Since() uint64 { return 12 }

func (tl *tableLogins) Snapshot() func(*base.Encoder) {
	byID := tl.byID.Copy()
	return func(e *base.Encoder) { base.WriteMessages(e, byID, e.String) }
}

func (tl *tableLogins) Read(d *base.Decoder) {
	base.ReadMessages(d, &tl.byID, func() string { return d.String("table login") })
	for id, l := range base.Each(&tl.byID, "") {
		if id != l.GetId() || !base.ValidName(table.GroupOfLogin(id)) || len(l.GetHash()) != sha256.Size {
			d.Fail("table login %.140q is invalid", id)
			return
		}
	}
}
