package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/access"
)

// This file re-exports names of the internal package access.

// Roles of agents.
const (
	RoleProduce = access.RoleProduce
	RoleFetch   = access.RoleFetch
	RoleJobs    = access.RoleJobs
	RoleMirror  = access.RoleMirror
)

// Caller identifies the sender of a call by its token and session. Allow looks up what the sender's binding allows at the time of the call.
type Caller = access.Caller

// CallKind is the kind of a call.
type CallKind = access.CallKind

// Kinds of calls. Package access describes each kind.
const (
	CallCommit        = access.CallCommit
	CallPlan          = access.CallPlan
	CallWatch         = access.CallWatch
	CallListOffsets   = access.CallListOffsets
	CallTopics        = access.CallTopics
	CallCreateTopic   = access.CallCreateTopic
	CallLogin         = access.CallLogin
	CallMembership    = access.CallMembership
	CallTunnel        = access.CallTunnel
	CallStatus        = access.CallStatus
	CallConfirmClock  = access.CallConfirmClock
	CallAccessConfig  = access.CallAccessConfig
	CallChange        = access.CallChange
	CallAudit         = access.CallAudit
	CallMeter         = access.CallMeter
	CallJobs          = access.CallJobs
	CallDeletedTopics = access.CallDeletedTopics
	CallNodes         = access.CallNodes
	CallBucketToken   = access.CallBucketToken
	CallPerson        = access.CallPerson
	CallDecide        = access.CallDecide
	CallBackup        = access.CallBackup
	CallCatalog       = access.CallCatalog
)

// Call describes a request to the control plane, so that Allow can permit or deny it. Share and Topic are empty if the request names none.
// If a request names several topics or consumer groups, the server asks Allow once for each of them.
type Call = access.Call

// Decision is the result of Allow. Reason is for logs and people.
type Decision = access.Decision

// AnyID is the prefix that matches every consumer group id and transactional id.
const AnyID = access.AnyID

// Authentication methods.
const (
	MethodSigV4  = access.MethodSigV4
	MethodOIDC   = access.MethodOIDC
	MethodGoogle = access.MethodGoogle
	MethodAzure  = access.MethodAzure
	MethodMTLS   = access.MethodMTLS
	MethodSSO    = access.MethodSSO
)

// AuditCopy is the kind of audit event that says that somebody has copied an agent's certificate. A binding has at most one such event.
const AuditCopy = access.AuditCopy

// AccessOffsets is the access that lets an agent group commit a consumer group's offsets in its transactions.
const AccessOffsets = access.AccessOffsets

// AccessTable is the access that lets a group's query engines read the tables of topics from the bucket. It gives the group's agents
// nothing. The same string names the kind of cloud IAM role with which those engines read the share's bucket.
const AccessTable = access.AccessTable

// ClientRules are the ACLs and client quotas of an agent group. A change replaces the whole value, so callers may keep using it after they
// have unlocked the state. Callers must not change it.
type ClientRules = access.ClientRules

// Kinds of audit events that Apply records. The leader counts other events, such as denied calls and bytes
// moved, and sends them with AuditCommand.
const (
	AuditChange = access.AuditChange
	AuditJoin   = access.AuditJoin
	AuditLogin  = access.AuditLogin
)

// MaxAuditAnswer is the maximum number of events in one answer.
const MaxAuditAnswer = access.MaxAuditAnswer

// AuditMatches reports whether an audit event meets the conditions of a request. It ignores conditions on the event's number.
func AuditMatches(q *controlpb.AuditRequest, e *controlpb.AuditEvent) bool {
	return access.AuditMatches(q, e)
}

// IsArchived reports whether audit events of a kind go to the audit's archive.
func IsArchived(kind string) bool { return access.IsArchived(kind) }

// AuditTopic is the kind of the events that say who has created, changed or deleted a topic, or has removed records.
const AuditTopic = access.AuditTopic

// InvitationLife is how long the secret of an invitation works.
const InvitationLife = access.InvitationLife

// The clouds that an account can belong to.
const (
	CloudAWS    = access.CloudAWS
	CloudGoogle = access.CloudGoogle
	CloudAzure  = access.CloudAzure
)

// BucketKind returns the scheme of a bucket's URL.
func BucketKind(url string) string { return access.BucketKind(url) }

// Rights say what a person, or a tool that acts for a person, may see and change. They are the sum of all bindings that the person matches.
// An agent has no rights, unless its binding gives the right admin.
type Rights = access.Rights

// ForPeople reports whether a binding gives a right that only people and their tools can have. No agent can have such a right.
func ForPeople(b *controlpb.Binding) bool { return access.ForPeople(b) }

// DefaultAccessDays is how many days access lasts after an invitation or an approved request, unless somebody chooses another end.
const DefaultAccessDays = access.DefaultAccessDays

// CheckFind returns an error for a search of the catalogue that Find can't answer.
func CheckFind(q *controlpb.FindRequest) error { return access.CheckFind(q) }

// NoticeDays lists how many days before a grant ends the share's owner and the group get a notice, smallest number first.
func NoticeDays() [3]int32 { return access.NoticeDays() }

// MaxEnds is the maximum number of ending grants that one answer lists.
const MaxEnds = access.MaxEnds

// Notice tells a share's owner and a group that the group's grant will end.
type Notice = access.Notice

// AuditNotice is the kind of the audit event for a notice that the webhook has accepted.
const AuditNotice = access.AuditNotice

// Use records that agents of a group have used a topic in some role.
type Use = access.Use

// AuditProof is the kind of the audit event for a result that "isthmus doctor" has reported. These events are kept apart from the events
// about changes of access, because agents can send any number of them.
const AuditProof = access.AuditProof

// States of a request for access.
const (
	RequestAsked     = access.RequestAsked
	RequestApproved  = access.RequestApproved
	RequestRefused   = access.RequestRefused
	RequestWithdrawn = access.RequestWithdrawn
)

// Stages that a request for access goes through after RequestApproved.
const (
	StageBucketReady = access.StageBucketReady
	StageReading     = access.StageReading
	StageWriting     = access.StageWriting
	StageEnded       = access.StageEnded
)

// MissingRole is the hint on an approved request for access that the requesting group's bucket role may not exist yet. It is shown until
// somebody has created, checked or used that role.
const MissingRole = access.MissingRole

// The decisions that a share's owner can make about a grant in an access review.
const (
	ReviewKeep    = access.ReviewKeep
	ReviewShorten = access.ReviewShorten
	ReviewEnd     = access.ReviewEnd
)

// MaxDecisions is the maximum number of decisions about grants in one change of an access review.
const MaxDecisions = access.MaxDecisions

// Viewer is a caller who reads the catalogue, requests for access, reminders or access reviews.
type Viewer = access.Viewer

// TableLoginIdentity is the prefix with which audit events name a login for reading tables. Events are stored, so it must not change.
const TableLoginIdentity = access.TableLoginIdentity

// LoginSource is a token issuer, or a rule that accepts client certificates. It gives a user name to a Kafka client that logs in with such
// a token or certificate, and so needs no stored user. A LoginSource never changes.
type LoginSource = access.LoginSource

// InCase converts a name to the letter case that a certificate rule asks for: "lower" or "upper". Otherwise the name stays as it is.
func InCase(letterCase, name string) string { return access.InCase(letterCase, name) }

// CheckUserName returns an error for a name that no user may have.
func CheckUserName(name string) error { return access.CheckUserName(name) }
