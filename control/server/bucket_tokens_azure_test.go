package server

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/clouds/containers"
)

const (
	ordersBucket = "azblob://stream/orders?account=acme"
	// The same container, by another name.
	billsBucket = "azblob://stream/bills?account=other&endpoint=https://acme.blob.core.windows.net"
)

// containerMaker issues tokens for containers.
type containerMaker struct {
	tokenMaker
	ledger containers.Ledger
}

func (m *containerMaker) Ledger() *containers.Ledger { return &m.ledger }

// azureBed is a control plane that issues tokens, with an agent that may produce to the share orders at Azure.
type azureBed struct {
	*testbed
	maker *containerMaker
	op    *client.Client
	prod  *agent
}

func newAzureBed(t *testing.T) *azureBed {
	b := &azureBed{testbed: newBed(t), maker: &containerMaker{}}
	b.deps.BucketTokens = b.maker
	b.start()
	b.op = b.dial()
	must(t, b.put("orders", ordersBucket), b.op.PutGrant(t.Context(), client.AccessGrant{Name: "p", Group: "g-p", Share: "orders", Access: "produce"}))
	b.prod = b.agent("p", controlpb.RoleProduce)
	return b
}

func (b *azureBed) put(name, bucket string) error {
	return b.op.PutShare(b.t.Context(), client.Share{Name: name, Bucket: bucket})
}

func (b *azureBed) token() error {
	_, err := b.prod.BucketToken(b.t.Context(), "orders", "produce")
	return err
}

// restart begins another term, with a node that remembers nothing.
func (b *azureBed) restart(tokens BucketTokens) {
	b.stop()
	b.deps.BucketTokens = tokens
	b.start()
	b.op = b.dial()
}

func (b *azureBed) refusesBills(when string) {
	b.t.Helper()
	var refused *client.Refused
	if err := b.put("bills", billsBucket); !errors.As(err, &refused) || !strings.Contains(refused.Reason, `tokens for share "orders" may be valid until`) {
		b.t.Errorf("a second share in the container, %s: %v", when, err)
	}
}

func TestNoShareIsAddedBesideTokens(t *testing.T) {
	t.Parallel()
	b := newAzureBed(t)
	ctx := t.Context()
	must(t, b.token())
	b.refusesBills("after a token")
	must(t, b.put("orders", ordersBucket), b.put("letters", "azblob://letters?account=acme"), b.token())

	// The other changes of a request are made, and each has its own result.
	answer, err := b.node.service.propose(ctx, access.Caller{}, nil, []*controlpb.WallChange{
		client.Share{Name: "bills", Bucket: billsBucket}.Put(),
		{Change: &controlpb.WallChange_RemoveShare{RemoveShare: "orders"}},
		client.Share{Name: "maps", Bucket: "azblob://maps?account=acme"}.Put(),
	}, make([]*controlpb.GrantsSeen, 3))
	must(t, err)
	if len(answer) != 3 || !strings.Contains(answer[0].Reason, "tokens") || !strings.Contains(answer[1].Reason, "still used") || answer[2].Code != 0 {
		t.Errorf("three changes: %+v", answer)
	}
}

func TestTokensOutliveTheirLeader(t *testing.T) {
	t.Parallel()
	t.Run("that wrote no audit", func(t *testing.T) {
		t.Parallel()
		b := newAzureBed(t)
		must(t, b.put("one", "azblob://several/one?account=acme"), b.put("two", "azblob://several/two?account=acme"))
		b.restart(&containerMaker{})
		b.refusesBills("after an election")
		must(t, b.put("three", "azblob://several/three?account=acme")) // a container with two shares has had no tokens
	})
	t.Run("and the option", func(t *testing.T) {
		t.Parallel()
		b := newAzureBed(t)
		must(t, b.token(), b.put("one", "azblob://unused/one?account=acme"))
		b.restart(nil)
		b.refusesBills("at a node that issues no tokens")
		must(t, b.put("two", "azblob://unused/two?account=acme"))
	})
	t.Run("and their share", func(t *testing.T) {
		t.Parallel()
		b := newAzureBed(t)
		must(t, b.token(), b.op.RemoveGrant(t.Context(), "p"), b.op.RemoveShare(t.Context(), "orders"))
		b.refusesBills("after the first is removed")
		b.restart(&containerMaker{})
		b.refusesBills("after the first is removed, and an election")
	})
}

func TestNoTokenForAShareThatGetsANeighbour(t *testing.T) {
	t.Parallel()
	b := newAzureBed(t)
	b.maker.while = func() {
		if err := b.put("bills", billsBucket); err != nil {
			t.Errorf("a second share before the first token: %v", err)
		}
	}
	if err := b.token(); !errors.Is(err, client.ErrInvalid) || !strings.Contains(err.Error(), "a container of its own") {
		t.Errorf("a token that was signed while a share was added: %v", err)
	}
}

func TestContainerIsFreeAfterItsTokens(t *testing.T) {
	issued := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for about, tokens := range map[string]*recentTokens{
		"a share":         {buckets: map[string]string{"orders": ordersBucket}, last: map[string]time.Time{"orders": issued}},
		"a removed share": {removed: []removedShare{{"orders", ordersBucket, issued}}},
	} {
		bills := &controlpb.Share{Name: "bills", Bucket: billsBucket}
		tokens.now = issued.Add(64 * time.Minute)
		if why := tokens.refuse(bills); !strings.Contains(why, "until 2026-03-01T13:05:00Z") {
			t.Errorf("%s, before the end: %q", about, why)
		}
		tokens.now = issued.Add(65 * time.Minute)
		if why := tokens.refuse(bills); why != "" {
			t.Errorf("%s, at the end: %q", about, why)
		}
	}
}
