package agent

import (
	"context"
	"crypto/tls"
	"sync"
	"sync/atomic"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// useCertificates keeps the certificate that the control plane gives the agent at each login. The agent presents it to other agents,
// and logs in with it while it can't prove its identity otherwise, for instance because STS does not answer. An agent that joined
// by a token has no other proof.
func (a *Agent) useCertificates(auth *client.Auth) {
	auth.Certified = func(c client.Certified) {
		if err := a.certificate.Set(c.Certificate, c.Authority); err != nil {
			a.log.Error("cannot use the certificate from the control plane; other agents will reject this one", "error", err)
			return
		}
		a.keys.certified.Store(c.Epoch)
		if len(c.KafkaChain) > 0 {
			a.hostCertificate.Store(&tls.Certificate{Certificate: c.KafkaChain, PrivateKey: c.Certificate.PrivateKey})
		}
		if a.identity == nil {
			return
		}
		if err := a.identity.write(c); err != nil {
			a.log.Error("cannot save the agent's identity; if this lasts, it needs another join token after a restart", "error", err)
		}
	}
	if a.config.joins() {
		auth.Open, auth.Sources = false, nil
		auth.Certificate = nil
	}
	if auth.Certificate == nil {
		auth.Certificate = a.certificate.Current
		if a.identity != nil {
			auth.Certificate = func() *tls.Certificate { return a.identity.forLogin(a.certificate, a.deps.now()) }
		}
		auth.Sources = append(auth.Sources, identity.NewCertificate())
	}
	if a.config.Join != "" {
		auth.Sources = append(auth.Sources, joinToken(a.config.Join))
		if a.identity == nil {
			a.log.Warn("the identity that this agent gets for its join token is only in memory; after a restart it needs another token (keep it with --state DIR)")
		}
	}
}

// keyChange is this agent's part in a rotation of the group's keys.
type keyChange struct {
	certified atomic.Uint64 // epoch of the last certificate

	sync.Mutex
	wanted *client.Keys // nil: no change is running
}

// changeKeys receives the group's keys from the control plane. It uses the gossip keys at once, and gets a certificate of their epoch in
// the background. Then it reports that the agent is ready. Until all agents have done so, the control plane keeps the old key and
// accepts old certificates.
func (a *Agent) changeKeys(life context.Context, keys client.Keys) {
	a.certificate.Refuse(keys.LeastCertificate)
	if err := a.group.SetKeys(keys.Keys[0], keys.Keys[1:]...); err != nil {
		a.log.Error("cannot change the group's gossip keys", "epoch", keys.Epoch, "error", err)
		return
	}
	a.keys.Lock()
	defer a.keys.Unlock()
	running := a.keys.wanted != nil
	a.keys.wanted = &keys
	if !running {
		a.running.Go(func() { a.renewCertificate(life) })
	}
}

// renewCertificate gets a certificate of the wanted epoch, if the agent has none, and reports that the agent is ready.
func (a *Agent) renewCertificate(life context.Context) {
	for {
		a.keys.Lock()
		wanted := *a.keys.wanted
		a.keys.Unlock()
		if a.keys.certified.Load() < wanted.Epoch {
			if err := a.client.Renew(life); err != nil && life.Err() == nil {
				a.log.Warn("cannot get a certificate of the group's new epoch yet, retrying", "epoch", wanted.Epoch, "error", err)
			}
		}
		a.keys.Lock()
		if a.keys.wanted.Epoch != wanted.Epoch && life.Err() == nil {
			a.keys.Unlock()
			continue // the keys have changed again
		}
		if a.keys.certified.Load() >= wanted.Epoch {
			a.membership.UseKeys(wanted.Epoch)
			a.log.Info("the group's keys changed", "epoch", wanted.Epoch, "keys", len(wanted.Keys), "least_certificate", wanted.LeastCertificate)
		}
		a.keys.wanted = nil // after a failure the next heartbeat retries
		a.keys.Unlock()
		return
	}
}
