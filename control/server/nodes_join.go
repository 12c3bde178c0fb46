package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

const (
	joinPause  = 100 * time.Millisecond // between two rounds in which no leader was found
	joinNotice = 10 * time.Second       // between two log lines about that
	joinCall   = 15 * time.Second       // limits one request
)

// joinCluster asks the other nodes until the leader admits this one, and stores the cluster's authority.
func (s *service) joinCluster(ctx context.Context, j raft.Joining) (raft.Admission, error) {
	by, token, err := s.joinCredentials(ctx, j)
	if err != nil {
		return raft.Admission{}, err
	}
	conns := make([]*grpc.ClientConn, 0, len(j.Contacts))
	defer func() {
		for _, c := range conns {
			_ = c.Close() // no call is in progress on it
		}
	}()
	for _, p := range j.Contacts {
		c, err := dialNode(p.Address, by)
		if err != nil {
			return raft.Admission{}, err
		}
		conns = append(conns, c)
	}
	if len(conns) == 0 {
		return raft.Admission{}, errors.New("no other node is known: name them with --peers")
	}
	request := &controlpb.JoinRequest{Node: j.Self.ID, Address: j.Self.Address, Token: token, Rules: control.Rules, Secret: j.Known.JoinSecret}
	var noticed time.Time
	for {
		var answers []string
		for i, c := range conns {
			answer, err := askToJoin(ctx, c, request)
			if err == nil {
				a := raft.Admission{ClusterID: answer.GetClusterId(), Incarnation: answer.GetIncarnation(), RaftID: answer.GetRaftId()}
				by := s.cipher(raft.Identity{ClusterID: a.ClusterID, Several: true})
				if err := authority.ImportSealed(AuthorityDir(s.config.Raft.Dir), answer.GetKeys(), by); err != nil {
					return raft.Admission{}, err
				}
				if by.Seal == nil && token != "" {
					s.log.Warn("the key of the cluster's authority is on this disk without encryption: give all control nodes a --secrets-key")
				}
				s.forgetAuthority()
				return a, nil
			}
			switch status.Code(err) {
			case codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument, codes.Internal:
				return raft.Admission{}, errors.New(status.Convert(err).Message())
			}
			answers = append(answers, fmt.Sprintf("node %s: %s", j.Contacts[i].ID, status.Convert(err).Message()))
		}
		last := strings.Join(answers, "; ")
		s.waiting(fmt.Sprintf("%s. The last answers: %s", j.Waiting, last))
		if time.Since(noticed) > joinNotice {
			s.log.Info(j.Waiting, "node", j.Self.ID, "address", j.Self.Address, "last", last)
			noticed = time.Now()
		}
		if !sched.Pause(ctx, joinPause) {
			return raft.Admission{}, fmt.Errorf("%w (last: %s)", context.Cause(ctx), last)
		}
	}
}

func askToJoin(ctx context.Context, c *grpc.ClientConn, r *controlpb.JoinRequest) (*controlpb.JoinResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, joinCall)
	defer cancel()
	return controlpb.NewNodesServiceClient(c).Join(ctx, r)
}

// joinCredentials returns how this node proves that it may join, and how it recognises the others. It uses, in this order: a
// token, its own copy of the cluster's authority, the copy in the bucket if it has the key, and no credentials, which is
// enough for a new cluster on loopback.
func (s *service) joinCredentials(ctx context.Context, j raft.Joining) (by credentials.TransportCredentials, token string, err error) {
	if s.config.JoinToken != "" && !j.Known.Ready {
		i, err := authority.ReadInvite(s.config.JoinToken)
		if err != nil {
			return nil, "", err
		}
		config, err := client.TLS(nil, i.Pin)
		if err != nil {
			return nil, "", err
		}
		config.ServerName = nodeName
		return credentials.NewTLS(config), s.config.JoinToken, nil
	}
	if !j.Known.Ready && s.unseal != nil {
		if j.Known, err = s.importFromBucket(ctx, j.Self); err != nil {
			return nil, "", err
		}
	}
	if j.Known.Ready {
		if err := s.openAuthority(j.Known); err != nil {
			return nil, "", err
		}
		return credentials.NewTLS(s.memberTLS()), "", nil
	}
	for _, p := range append(j.Contacts, j.Self) {
		if local, err := units.Loopback(p.Address); err != nil || !local {
			return nil, "", fmt.Errorf("node %s needs a token to join a cluster on other machines: run isthmus control join %s there, and start this node with --join-token, or give all nodes the same --secrets-key", j.Self.ID, j.Self)
		}
	}
	return insecure.NewCredentials(), "", nil
}

// importFromBucket stores the cluster's authority from the copy in the bucket. A new cluster writes that copy soon after it starts.
func (s *service) importFromBucket(ctx context.Context, self raft.Peer) (id raft.Identity, err error) {
	var noticed time.Time
	for {
		var sealed []byte
		if id, sealed, err = raft.SealedKeys(ctx, s.store, s.config.Cluster); err == nil && len(sealed) > 0 {
			keys, err := s.unseal(ctx, id.ClusterID, sealed)
			if err != nil {
				return id, err
			}
			id.Node, id.Cluster, id.Ready, id.Several = self.ID, s.config.Cluster, true, true
			return id, authority.ImportSealed(AuthorityDir(s.config.Raft.Dir), keys, s.cipher(id))
		}
		s.waiting("waiting for the cluster's authority in the bucket; the other nodes need the same --secrets-key")
		if time.Since(noticed) > joinNotice {
			s.log.Info("waiting for the cluster's authority in the bucket; the other nodes need the same --secrets-key", "last", err)
			noticed = time.Now()
		}
		if !sched.Pause(ctx, joinPause) {
			return id, context.Cause(ctx)
		}
	}
}

// memberTLS returns the configuration of connections between control nodes. Both sides present a certificate of the cluster's
// authority for a control node.
func (s *service) memberTLS() *tls.Config {
	c := s.members.TLS()
	c.ServerName = nodeName
	c.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.memberCertificate() }
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.memberCertificate() }
	return c
}

var errNoAuthority = errors.New("this node does not have the cluster's authority yet")

func (s *service) memberCertificate() (*tls.Certificate, error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	return s.ownCertificate()
}

// ownCertificate returns the current certificate, by which this node then recognises others. The caller holds opening.
func (s *service) ownCertificate() (*tls.Certificate, error) {
	if s.own == nil {
		return nil, errNoAuthority
	}
	c, err := s.own.Get()
	if err != nil {
		return nil, err
	}
	if s.shown != c {
		if err := s.members.Set(*c, s.authority.Certificate()); err != nil {
			return nil, err
		}
		s.shown = c
	}
	return c, nil
}
