package eventqueue

import (
	"fmt"
	"testing"
	"time"
)

func TestEventsComeByTimeThenInOrder(t *testing.T) {
	var q Queue
	var got []string
	for i, at := range []time.Duration{3, 1, 2, 1, 3, 1} {
		q.Add(at, func() { got = append(got, fmt.Sprintf("%d:%d", at, i)) })
	}
	for at, do, ok := q.Next(); ok; at, do, ok = q.Next() {
		do()
		if at == 2 && len(got) == 4 {
			q.Add(2, func() { got = append(got, "2:late") })
		}
	}
	if want := "[1:1 1:3 1:5 2:2 2:late 3:0 3:4]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
