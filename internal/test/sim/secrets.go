package sim

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
)

// secrets is what only the observer knows: the secret of every object, also of those that the index has forgotten or never had.
type secrets struct {
	drawn    uint64
	of       map[segment.Nonce]segment.Secret
	contents map[segment.Secret][sha256.Size]byte // what each has encrypted
}

// newSecret returns a secret that no other call gets. It takes nothing from the seed's source, so that a run meets the same faults with
// and without encryption.
func (w *World) newSecret() segment.Secret {
	w.secrets.drawn++
	return sha256.Sum256(binary.BigEndian.AppendUint64(nil, w.secrets.drawn))
}

// secretFor returns the secret of a new segment, which is zero until its share has switched.
func (w *World) secretFor(s *state.State, share string) segment.Secret {
	if !s.Encrypted(share) {
		return segment.Secret{}
	}
	return w.newSecret()
}

func (w *World) noteSecret(nonce segment.Nonce, secret segment.Secret) {
	if w.secrets.of == nil {
		w.secrets.of, w.secrets.contents = map[segment.Nonce]segment.Secret{}, map[segment.Secret][sha256.Size]byte{}
	}
	w.secrets.of[nonce] = secret
}

// noteContents checks that a secret encrypts only one sequence of bytes. Two would share a key stream.
func (w *World) noteContents(nonce segment.Nonce, secret segment.Secret, body []byte) {
	if secret.IsZero() {
		return
	}
	w.noteSecret(nonce, secret)
	sum := sha256.Sum256(body)
	if before, used := w.secrets.contents[secret]; used && before != sum {
		w.violated("I20: one secret encrypts two different objects")
	}
	w.secrets.contents[secret] = sum
}

// objectOf returns the bytes that an agent stores for a segment.
func (w *World) objectOf(sealed *segment.Sealed, nonce segment.Nonce, secret segment.Secret) []byte {
	body := segmenttest.Object(sealed, secret)
	w.noteContents(nonce, secret, body)
	return body
}

// workerRandom returns the source of a worker's nonces and secrets. A worker draws an object's secret right after its nonce.
func (w *World) workerRandom() func([]byte) error {
	var nonce segment.Nonce
	return func(b []byte) error {
		if len(b) == segment.KeySize {
			secret := w.newSecret()
			w.noteSecret(nonce, secret)
			copy(b, secret[:])
			return nil
		}
		for i := range b {
			b[i] = byte(w.rng.Uint32())
		}
		copy(nonce[:], b)
		return nil
	}
}

// decrypted returns a whole object in the clear, for a search that would find nothing in ciphertext.
func (w *World) decrypted(o segment.Object, body []byte) []byte {
	if h, _, err := segment.ParseHeader(body); err != nil || !h.Encrypted {
		return body // such as a stranger's object
	}
	plain, err := segment.Decrypt(body, w.secrets.of[o.Nonce])
	if err != nil {
		w.violated("I20: %s can't be decrypted with the secret of its writer: %v", o.ID, err)
	}
	return plain
}

// bytesAt returns a copy of a location's bytes in the clear. The location has a read key, or the secret as in the index.
func (w *World) bytesAt(body []byte, l *segment.Location) []byte {
	data := bytes.Clone(body[l.Position : l.Position+l.Length])
	if err := l.ForReader().Apply(data, int64(l.Position)); err != nil {
		w.violated("I20: %s at offset %d: %v", l.Object.ID, l.Base, err)
	}
	return data
}

// The functions below give out locations as package server does: what Reach lets pass, with read keys in place of secrets.

// withKeys returns a copy, because watches share the locations of an event.
func withKeys(reach state.Reach, locations []segment.Location) []segment.Location {
	locations = slices.Clone(locations)
	for i := range locations {
		locations[i].Encryption = reach.Key(&locations[i])
	}
	return locations
}

// keysFor returns the decision that yields a caller's keys. The state has no session for the fetching agents of the main scenario, so
// where their grant allows it, they get the same keys as an admin.
func keysFor(s *state.State, who access.Caller, reach state.Reach) state.Reach {
	if who.Session == fetchingSession && reach.Allowed {
		return s.ReachOfAdmin(access.Caller{Admin: true})
	}
	return reach
}

func planFor(s *state.State, who access.Caller, q segment.PlanQuery) segment.PartitionPlan {
	reach := s.ReachOf(who, access.CallPlan, q.Partition)
	plan := reach.Plan(s.Plan(q.Partition, q.Offset, q.MaxBytes))
	plan.Locations = withKeys(keysFor(s, who, reach), plan.Locations)
	return plan
}

func foundFor(s *state.State, who access.Caller, q segment.OffsetQuery) segment.OffsetFound {
	if d := s.AllowPartition(who, access.CallListOffsets, q.Partition); !d.Allowed {
		return segment.OffsetFound{Code: d.Code}
	}
	reach := s.ReachOf(who, access.CallPlan, q.Partition)
	found := reach.Found(s.FindOffset(q))
	if found.In != nil {
		found.In = &withKeys(keysFor(s, who, reach), []segment.Location{*found.In})[0]
	}
	return found
}

// disclose changes the events that a watch is about to send.
func disclose(s *state.State, who access.Caller, events []segment.Event) {
	for i := range events {
		if e := &events[i]; len(e.Locations) > 0 {
			reach := s.ReachOf(who, access.CallWatch, e.Partition)
			*e = reach.Event(*e)
			e.Locations = withKeys(keysFor(s, who, reach), e.Locations)
		}
	}
}

// reachOfWorker decides about the locations in the tasks of a session.
func reachOfWorker(s *state.State, session uint64, share string) state.Reach {
	x, _ := s.Session(session)
	return s.ReachOfTask(x.Caller(), share)
}
