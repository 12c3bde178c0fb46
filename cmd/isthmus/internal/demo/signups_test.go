package demo

import "testing"

func TestASignUpIsShownBesideWhatArrived(t *testing.T) {
	var s signups
	first, second := s.next(1), s.next(2)
	for _, value := range []string{`{"player":1}`, `{"player":7}`, `{"player":"2"}`} { // the others are from people's own clients
		s.read([]byte(value))
	}
	if got, want := s.now(), (Filtered{Sent: string(first), Read: `{"player":1}`}); got != want || s.failed != nil {
		t.Errorf("the page shows %v with the error %v, want %v", got, s.failed, want)
	}
	if s.read(second); s.failed == nil {
		t.Errorf("%s has arrived, and the demo doesn't fail", second)
	}
}
