package faultnet

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"time"
)

// TestFaultsFollowFromTheSeed: the same seed disturbs the same connections, and every kind of fault comes up.
func TestFaultsFollowFromTheSeed(t *testing.T) {
	met := map[faultKind]int{}
	for n := range uint64(100) {
		f := draw(7, n)
		if f != draw(7, n) {
			t.Fatalf("connection %d has two faults", n)
		}
		met[f.kind]++
	}
	for k := none; k < numKinds; k++ {
		if met[k] == 0 {
			t.Errorf("no connection of 100 has fault %d", k)
		}
	}
}

// TestLinkDisturbsUntilItIsCalm: some connections break, and none after Calm, whatever the target is at that point.
func TestLinkDisturbsUntilItIsCalm(t *testing.T) {
	l, err := Open("127.0.0.1:0", echo(t))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.Disturb(7)
	for range 10 {
		c := dial(t, l)
		c.SetDeadline(time.Now().Add(60 * time.Second))
		for piece := make([]byte, 500); err == nil && l.Carried.Load() < 100_000; {
			if _, err = c.Write(piece); err == nil {
				_, err = c.Read(piece)
			}
		}
		if err != nil {
			break
		}
	}
	if err == nil || l.Broken.Load() == 0 {
		t.Errorf("%d connections broke: %v", l.Broken.Load(), err)
	}
	l.Calm()
	l.Forward("")
	// The reset may come before Dial has returned.
	if c, err := net.Dial("tcp", l.Address); err == nil {
		defer c.Close()
		expectReset(t, c)
	} else if !errors.Is(err, syscall.ECONNRESET) {
		t.Error(err)
	}
	l.Forward(echo(t))
	c := dial(t, l)
	say(t, c, "one")
	hear(t, c, "one")
	l.Cut()
	expectReset(t, c)
}

func expectReset(t *testing.T, c net.Conn) {
	t.Helper()
	c.SetReadDeadline(time.Now().Add(60 * time.Second))
	if n, err := c.Read(make([]byte, 8)); err == nil {
		t.Errorf("read %d bytes of a connection that should be reset", n)
	}
}
