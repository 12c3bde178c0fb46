package produce

import (
	"sync"

	"github.com/isthmusdata/isthmus/internal/segment"
)

// secrecy holds the secret of a sealed segment. The first upload that reaches the store chooses it, because only then does the agent know
// whether the share is encrypted. Hedges and retries must send the same bytes, and the commit must name their secret.
type secrecy struct {
	chosen sync.Once
	secret segment.Secret // zero: the segment is plain
}

// Secret returns the segment's secret. The first call for a segment gets it from choose, whose zero value leaves the segment plain. It
// is safe for concurrent use.
func (p *Put) Secret(choose func() segment.Secret) segment.Secret {
	p.secrecy.chosen.Do(func() { p.secrecy.secret = choose() })
	return p.secrecy.secret
}

// ciphertexts keeps the buffers of finished uploads, because new memory costs more than the encryption.
type ciphertexts struct{ pool sync.Pool }

// take returns a buffer of size bytes.
func (c *ciphertexts) take(size int) *[]byte {
	if b, ok := c.pool.Get().(*[]byte); ok && size <= cap(*b) && cap(*b) <= 4*size {
		*b = (*b)[:size]
		return b
	}
	return new(make([]byte, size, size+size/4)) // the segments of one workload differ little in size
}

// encrypted calls send with the encrypted bytes of a segment, which count against the memory until it returns. The memory may
// already be full of the batches that wait for this upload, so it doesn't wait for room. The secret is no argument, because
// stack traces print those.
func (r *Runner) encrypted(p *Put, send func(body [][]byte, crc uint32) error) error {
	claims := []claim{{p.Object.Share, int64(p.Sealed.Size)}}
	r.mu.Lock()
	r.pending.reserve(claims)
	r.mu.Unlock()
	b := r.ciphertexts.take(p.Sealed.Size)
	defer func() {
		r.ciphertexts.pool.Put(b)
		r.post(func(*Writer, Now) { r.released = append(r.released, claims...) })
	}()
	crc, err := p.Sealed.Encrypt(*b, &p.secrecy.secret)
	if err != nil {
		return err
	}
	return send([][]byte{*b}, crc)
}
