package faultnet

import (
	"bytes"
	"io"
	"time"
)

// chunksOnTheWay bounds what a delayed direction holds, as TCP's window does.
const chunksOnTheWay = 1024

// delayed passes on what it reads after a fixed time. It goes on reading meanwhile, so the delay doesn't lower the throughput.
type delayed struct {
	chunks chan arrival
	left   arrival // what the last Read had no room for
}

// arrival is the result of one read, and when it reaches the other side.
type arrival struct {
	at   time.Time
	data []byte
	err  error
}

// newDelayed reads from a connection until that fails or done is closed.
func (l *Link) newDelayed(from io.Reader, by time.Duration, done <-chan struct{}) *delayed {
	d := &delayed{chunks: make(chan arrival, chunksOnTheWay)}
	l.running.Go(func() {
		buffer := make([]byte, 64<<10)
		for {
			n, err := from.Read(buffer)
			select {
			case d.chunks <- arrival{time.Now().Add(by), bytes.Clone(buffer[:n]), err}:
			case <-done:
				return
			}
			if err != nil {
				return
			}
		}
	})
	return d
}

func (d *delayed) Read(b []byte) (int, error) {
	if len(d.left.data) == 0 && d.left.err == nil {
		d.left = <-d.chunks
		time.Sleep(time.Until(d.left.at))
	}
	n := copy(b, d.left.data)
	if d.left.data = d.left.data[n:]; len(d.left.data) > 0 {
		return n, nil
	}
	return n, d.left.err
}
