package server

import (
	"context"
	"fmt"

	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// checkSecret refuses the secret of an object while a control node of version 0.6 would stop at it.
func (s *service) checkSecret(secret []byte) error {
	if len(secret) == 0 || s.takesSecrets.Load() {
		return nil
	}
	s.node.Peek(func(st *control.State) { s.takesSecrets.Store(st.Rules() >= base.EncryptionRules) })
	if !s.takesSecrets.Load() {
		return fmt.Errorf("%w: encryption %s", errInvalid, base.NeedsUpgrade)
	}
	return nil
}

// checkSkipper refuses a command of version 0.6 in an encrypted share, where it takes every entry for damaged.
func (s *service) checkSkipper(r *controlpb.SkipRequest) (err error) {
	s.node.Peek(func(st *control.State) {
		if r.GetFeatureLevel() < access.EncryptionLevel && st.Encrypted(r.GetShare()) {
			err = fmt.Errorf("%w: share %s is encrypted, and this version of isthmus can't check its records: use version 0.7", errInvalid, r.GetShare())
		}
	})
	return err
}

// encryptShares switches the shares that have waited long enough for older agents.
func (s *service) encryptShares(ctx context.Context) error {
	var due []string
	s.read(func(st *control.State, visited func(int)) { due = st.DueForEncryption(s.node.Now(), visited) })
	for _, share := range due {
		command := &controlpb.Command{Op: &controlpb.Command_Encrypt{Encrypt: &controlpb.EncryptCommand{Share: share}}}
		if _, err := s.node.Propose(ctx, command); err != nil {
			return fmt.Errorf("share %s: %w", share, err)
		}
		s.log.Info("new records of the share are encrypted, and agents before version 0.7 can no longer use it", "share", share)
	}
	return nil
}

// reachOfAdmin lets an admin have keys of a share, once the audit has recorded that.
func (s *service) reachOfAdmin(ctx context.Context, who access.Caller, share, detail string) (reach control.Reach, err error) {
	exists, encrypted := false, false
	s.node.Peek(func(st *control.State) {
		reach, exists, encrypted = st.ReachOfAdmin(who), st.HasShare(share), st.Encrypted(share)
	})
	switch {
	case !reach.Allowed:
		return control.Reach{}, refuse(who, reach.Decision)
	case !exists:
		return control.Reach{}, fmt.Errorf("%w: there is no share %.80q", errInvalid, share)
	case !encrypted: // if it switches meanwhile, the caller gets no keys
		return control.Reach{}, nil
	}
	event := &controlpb.AuditEvent{Kind: access.AuditChange, Identity: identityOf(who), Binding: who.Binding, Share: share, Detail: detail}
	audit := &controlpb.AuditCommand{Events: []*controlpb.AuditEvent{event}}
	if _, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Audit{Audit: audit}}); err != nil {
		return control.Reach{}, fmt.Errorf("record the access to keys in the audit: %w", err)
	}
	return reach, nil
}

// sendSecret gives an admin the secret of one object, to print all of it.
func (s *service) sendSecret(who access.Caller, r *controlpb.EntriesRequest, stream grpc.ServerStreamingServer[controlpb.EntriesResponse]) error {
	object, err := segment.ParseKey(s.config.Cluster, r.GetSecretOf())
	if err != nil || object.Share != r.GetShare() {
		return fmt.Errorf("%w: %.200q is no key of a segment in share %.80q of this cluster", errInvalid, r.GetSecretOf(), r.GetShare())
	}
	reach, err := s.reachOfAdmin(stream.Context(), who, object.Share, "get the secret of object "+r.GetSecretOf())
	if err != nil {
		return err
	}
	var secret segment.Secret
	if reach.GetsKeys() {
		s.read(func(st *control.State, visited func(int)) { secret = st.SecretOf(object, visited) })
	}
	return stream.Send(&controlpb.EntriesResponse{Secret: secret.Bytes()})
}
