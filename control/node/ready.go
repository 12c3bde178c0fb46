package node

import (
	"context"
	"errors"
	"net"

	"github.com/isthmusdata/isthmus/control/server"
)

// Ready is a control node whose cluster has had a leader. Unlike Node, it doesn't lead to the type control.State, so its users compile
// faster.
type Ready interface {
	Addr() net.Addr
	OutsideAddr() net.Addr
	Pin() string
	Stop(context.Context) error
}

// StartReady starts a control node, and waits until the cluster has a leader.
func StartReady(ctx context.Context, config Config, deps Deps) (Ready, error) {
	n, err := Start(ctx, config, deps)
	if err != nil {
		return nil, err
	}
	if err := n.Server().WaitReady(ctx); err != nil {
		return nil, errors.Join(err, n.Stop(ctx))
	}
	return ready{n.Server(), n}, nil
}

// ready has the addresses of a node's server, but stops the whole node.
type ready struct {
	*server.Node
	whole *Node
}

func (r ready) Stop(ctx context.Context) error { return r.whole.Stop(ctx) }
