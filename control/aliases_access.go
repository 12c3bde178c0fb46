package control

import (
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/access"
)

// Package control exports these names of package access.

// Roles of agents.
const (
	RoleProduce = access.RoleProduce
	RoleFetch   = access.RoleFetch
	RoleJobs    = access.RoleJobs
	RoleMirror  = access.RoleMirror
)

// Caller identifies the sender of a call by its token and session. Allow looks up what its binding allows
// at that moment.
type Caller = access.Caller

// CallKind is the kind of a call.
type CallKind = access.CallKind

// Kinds of calls. Package access describes each.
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

// Call describes a call. Share and Topic are empty if the call has none. If a call names several topics or
// consumer groups, the server asks Allow for each.
type Call = access.Call

// Decision is the result of Allow. Reason is for logs and people.
type Decision = access.Decision

// AnyID is the id prefix that matches every id.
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

// AuditCopy is the kind of the audit event for a copied certificate. A binding has one at most.
const AuditCopy = access.AuditCopy

// AccessOffsets lets a group commit offsets of a consumer group in its transactions.
const AccessOffsets = access.AccessOffsets

// AccessTable lets a group's query engines read the tables of topics from the bucket. It gives the group's agents nothing. It is also the
// name of the role with which a share gives such a group its identity at the bucket.
const AccessTable = access.AccessTable

// ClientRules are the ACLs and client quotas of an agent group. A change replaces them, so callers may use them after they have
// released the state. They must not change them.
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

// AuditMatches reports whether an event meets the conditions of a request, other than those for its number.
func AuditMatches(q *controlpb.AuditRequest, e *controlpb.AuditEvent) bool {
	return access.AuditMatches(q, e)
}

// IsArchived reports whether events of a kind go to the archive.
func IsArchived(kind string) bool { return access.IsArchived(kind) }

// AuditTopic is the kind of the events that say who has created, changed or deleted a topic, or has removed records.
const AuditTopic = access.AuditTopic

// InvitationLife is how long the secret of an invitation works.
const InvitationLife = access.InvitationLife

// Clouds of an account.
const (
	CloudAWS    = access.CloudAWS
	CloudGoogle = access.CloudGoogle
	CloudAzure  = access.CloudAzure
)

// BucketKind returns the scheme of a bucket's URL.
func BucketKind(url string) string { return access.BucketKind(url) }

// Rights are what a person, or a tool that acts for one, may see and change. They are the sum of all bindings that the person matches.
// An agent has none, unless its binding has admin.
type Rights = access.Rights

// ForPeople reports whether a binding gives a right that only people and their tools can have, and no agent.
func ForPeople(b *controlpb.Binding) bool { return access.ForPeople(b) }

// DefaultAccessDays is how long the access lasts that an invitation or a request gives, unless somebody chooses another end.
const DefaultAccessDays = access.DefaultAccessDays

// CheckFind returns an error for a query that Find can't answer.
func CheckFind(q *controlpb.FindRequest) error { return access.CheckFind(q) }

// NoticeDays lists how many days before the end of a grant both sides are told, nearest first.
func NoticeDays() [3]int32 { return access.NoticeDays() }

// MaxEnds is the most ends of grants in one answer.
const MaxEnds = access.MaxEnds

// Notice tells both sides that a grant ends.
type Notice = access.Notice

// AuditNotice is the kind of the audit event for a notice that the webhook has accepted.
const AuditNotice = access.AuditNotice

// Use is a role in which agents of a group have used a topic.
type Use = access.Use

// AuditProof is the kind of the audit event for what doctor has reported. It is no change: agents decide how many there are.
const AuditProof = access.AuditProof

// States of a request.
const (
	RequestAsked     = access.RequestAsked
	RequestApproved  = access.RequestApproved
	RequestRefused   = access.RequestRefused
	RequestWithdrawn = access.RequestWithdrawn
)

// Stages of an approved request, after RequestApproved.
const (
	StageBucketReady = access.StageBucketReady
	StageReading     = access.StageReading
	StageWriting     = access.StageWriting
	StageEnded       = access.StageEnded
)

// MissingRole is what an approved request lacks until somebody has created, checked or used its role at the bucket.
const MissingRole = access.MissingRole

// What an owner can decide about a grant in a review.
const (
	ReviewKeep    = access.ReviewKeep
	ReviewShorten = access.ReviewShorten
	ReviewEnd     = access.ReviewEnd
)

// MaxDecisions is the most decisions in one change.
const MaxDecisions = access.MaxDecisions

// Viewer is the caller of a read of the catalogue, requests, reminders or reviews.
type Viewer = access.Viewer

// TableLoginIdentity is the prefix with which the audit names a login. It is stored, so it must not change.
const TableLoginIdentity = access.TableLoginIdentity

// LoginSource is a certificate rule or a token issuer: it gives names to users that the state doesn't list. It never changes.
type LoginSource = access.LoginSource

// InCase applies the letter case of a certificate rule.
func InCase(letterCase, name string) string { return access.InCase(letterCase, name) }

// CheckUserName returns an error for a name that no user may have.
func CheckUserName(name string) error { return access.CheckUserName(name) }
