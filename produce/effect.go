package produce

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// EffectKind says what the caller of the writer must do.
type EffectKind uint8

const (
	// Upload: try once to store Put, then call PutDone with its nonce.
	Upload EffectKind = iota + 1
	// CancelUpload: cancel the upload that Effect.Put describes. Its result must still be passed to Writer.PutDone.
	CancelUpload
	// Send: send Commit on the stream of Session, after all earlier commits.
	Send
	// Respond: send Answer to the client of Batch. Every batch gets one Respond or one Disconnect.
	Respond
	// Disconnect: close the connection of Batch's client, because it is unknown whether the batch was placed.
	Disconnect
	// Release: free Batch's bytes, which are no longer read. It follows Respond or Disconnect.
	Release
	// OpenStream: keep a commit stream of Session open, and call StreamUp and StreamDown.
	OpenStream
	// CloseStream: close the stream of Session.
	CloseStream
	// AskEnd: ask the control plane to end Session, until it answers. Then call SessionResolved.
	AskEnd
	// Login: log in until there is a new session. Then call SessionStarted.
	Login
	// Tell: write the event in Effect.Report to the agent's log, and count it in the metrics.
	Tell
	// Drained: all batches are answered.
	Drained
	// OpenLink: try once to connect to the agent that stores relayed batches, and call LinkUp if that works. Call LinkDown once, when
	// the attempt fails or the link should not be used any more.
	OpenLink
	// Relay: send Batch to the target, after all earlier batches, and call Relayed once. The batch's bytes may be read until that call.
	Relay
	// CloseLink: close the connection to the agent that stores relayed batches. No more batches will use it.
	CloseLink
)

// Effect is one thing that the caller of the writer must do. The caller starts effects in order and waits for none of them.
type Effect struct {
	Kind    EffectKind
	Session uint64
	Put     *Put            // set for Upload and CancelUpload
	Commit  *segment.Commit // set for Send; never changed afterwards
	Batch   *Batch          // set for Respond, Disconnect, Release and Relay
	Answer  Answer          // set for Respond
	Report  *Report         // set for Tell
}

// Put is one attempt to store a sealed segment.
type Put struct {
	Cluster string
	Object  segment.Object
	Sealed  *segment.Sealed
	Hedge   bool

	secrecy *secrecy
}

// PutResult is the result of one try to store a segment.
type PutResult uint8

const (
	// PutStored: the object is stored.
	PutStored PutResult = iota + 1
	// PutExists: an object with this key exists already.
	PutExists
	// PutRetry: the object is certainly not stored. The upload may be tried again under the same key.
	PutRetry
	// PutThrottled: the object is not stored, because the store limits the rate of requests. The upload may be tried again under the same key.
	PutThrottled
	// PutDenied: no access, or no such bucket. An operator may fix that.
	PutDenied
	// PutInvalid: no further try can succeed.
	PutInvalid
	// PutUnknown: the object may be stored, now or later.
	PutUnknown
)

// String is the metrics label.
func (r PutResult) String() string {
	switch r {
	case PutStored:
		return "stored"
	case PutExists:
		return "exists"
	case PutRetry:
		return "retry"
	case PutThrottled:
		return "throttled"
	case PutDenied:
		return "denied"
	case PutInvalid:
		return "invalid"
	case PutUnknown:
		return "unknown"
	default:
		return fmt.Sprintf("PutResult(%d)", uint8(r))
	}
}

// ReportKind says what a Report is about.
type ReportKind uint8

const (
	// SegmentStored: an upload succeeded.
	SegmentStored ReportKind = iota + 1
	// SegmentAbandoned: a sealed segment will never be committed.
	SegmentAbandoned
	// SegmentAnswered: the control plane has answered a segment's commit.
	SegmentAnswered
	// HedgeStarted: an upload was slow, and a second one started.
	HedgeStarted
	// HedgeWon: a hedge was stored first.
	HedgeWon
	// HedgeRefused: an upload was slow, but the hedge budget was used up.
	HedgeRefused
	// ForeignObject: an upload found an object under a key that only this agent could have known.
	ForeignObject
	// ClientsDisconnected: it is no longer possible to find out whether a segment's batches were placed.
	ClientsDisconnected
	// Protocol: the control plane has sent an impossible answer.
	Protocol
	// Ended: the session has ended, or the agent ends it.
	Ended
)

// Report is an event for the log and the metrics.
type Report struct {
	Kind    ReportKind
	Share   string
	Segment segment.ID
	Nonce   segment.Nonce
	Bytes   int
	Batches int
	Took    time.Duration // for SegmentAnswered: the time since the commit was first sent
	Text    string
}
