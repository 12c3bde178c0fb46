package server

import "testing"

// TestAReadyNodeServesWatches asks at once after each start, before any periodic check has seen that the node leads.
func TestAReadyNodeServesWatches(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	for _, sync := range []bool{false, true, false, true} {
		b.config.Raft.JournalSync = sync
		b.start()
		s := b.node.service
		contact, err := s.informed()
		if err != nil {
			t.Fatalf("the node is ready, and refuses a watch: %v", err)
		}
		b.stop()
		if _, err := s.informed(); err == nil || contact.ctx.Err() == nil {
			t.Errorf("the node has stopped; a new watch gets %v, and an old one %v", err, contact.ctx.Err())
		}
	}
}
