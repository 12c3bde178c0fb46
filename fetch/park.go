package fetch

import "container/list"

// parked are the requests that wait for records, longest wait first. Clients may send many requests that wait for
// minutes, so MaxWaitingPartitions bounds them all together. Beyond it, the request that has waited longest gets an empty
// response, as if its time were up. Consumers then ask again.
//
// Callers must hold the handler's lock.
type parked struct {
	most  int // partitions
	held  int
	order *list.List // of *fetch
}

func newParked(cfg *Config) *parked {
	return &parked{most: cfg.MaxWaitingPartitions, order: list.New()}
}

// weight is how many partitions a request counts as. A request larger than the limit counts as the limit, so it can wait alone.
func (p *parked) weight(f *fetch) int { return min(len(f.parts), p.most) }

// admit makes room for f.
func (p *parked) admit(f *fetch) {
	if f.place != nil {
		return // it has waited before and kept its place
	}
	for p.held+p.weight(f) > p.most {
		p.answerNow(p.order.Front().Value.(*fetch))
	}
	p.held += p.weight(f)
	f.place = p.order.PushBack(f)
}

// answerNow ends the wait of f, which is answered with the records found so far.
func (p *parked) answerNow(f *fetch) {
	p.leave(f)
	if f.noWait = true; f.waiter != nil {
		f.waiter.finish()
	}
}

func (p *parked) leave(f *fetch) {
	if f.place == nil {
		return
	}
	p.held -= p.weight(f)
	p.order.Remove(f.place)
	f.place = nil
}

// park lets a request wait with w, and frees the memory of what the client sent. It reports false if the request must be
// answered now.
func (f *fetch) park(w *waiter) bool {
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	if f.noWait {
		return false
	}
	f.waiter = w
	f.h.parked.admit(f)
	if f.forget != nil {
		f.forget()
		f.forget = nil
	}
	return true
}

func (f *fetch) answerNow() {
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	f.h.parked.answerNow(f)
}

func (f *fetch) unpark() {
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	f.h.parked.leave(f)
}
