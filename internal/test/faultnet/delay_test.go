package faultnet

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// Bytes that are sent while others are on their way take no longer than those.
func TestEachByteIsDelayedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		var l Link
		d := l.newDelayed(r, 80*time.Millisecond, nil)
		began := time.Now()
		for _, word := range []string{"one ", "two ", "three"} {
			io.WriteString(w, word)
			time.Sleep(10 * time.Millisecond)
		}
		w.Close()
		got, err := io.ReadAll(d)
		if took := time.Since(began); string(got) != "one two three" || err != nil || took != 110*time.Millisecond {
			t.Fatalf("read %q, %v in %v of virtual time", got, err, took)
		}
	})
}

func TestADelayedLinkCarriesAndCloses(t *testing.T) {
	l, err := Open("127.0.0.1:0", echo(t))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.Delay(2 * time.Millisecond)
	c, err := net.Dial("tcp", l.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	say(t, c, "far")
	hear(t, c, "far")
}
