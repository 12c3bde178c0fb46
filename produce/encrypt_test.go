package produce

import (
	"bytes"
	"fmt"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// TestACommitNamesTheSecretOfItsObject, also if the share switches between two tries, of which the first has stored the object.
func TestACommitNamesTheSecretOfItsObject(t *testing.T) {
	for _, encryptedAtFirst := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, nil)
			defer r.stop()
			r.bucket.plain.Store(!encryptedAtFirst)
			r.bucket.fault = func(put int, _ string) (before, after error) {
				if r.bucket.plain.Store(false); put == 1 {
					return nil, objstore.ErrUnknownOutcome
				}
				return nil, nil
			}
			c := r.listen()()
			batches := [][]byte{sized(0, 100), sized(1, 100)}
			for _, b := range batches {
				c.produce(b)
				c.expect(0)
			}
			time.Sleep(time.Minute)
			synctest.Wait()

			var secrets []segment.Secret
			for _, commit := range r.seq.commits {
				if commit.Empty() {
					continue
				}
				records := batches[len(secrets)][60:]
				secrets = append(secrets, commit.Secret)
				for key, stored := range r.bucket.objects {
					if o, err := segment.ParseKey("c", key); err != nil {
						t.Fatal(err)
					} else if o.Nonce != commit.Nonce {
						continue
					}
					plain, err := segment.Decrypt(stored, commit.Secret)
					if err != nil || !bytes.Contains(plain, records) || bytes.Contains(stored, records) != commit.Secret.IsZero() {
						t.Errorf("segment %d and its commit don't fit: %v", commit.Sequence, err)
					}
				}
			}
			if len(secrets) != 2 || len(r.bucket.objects) != 2 || secrets[0].IsZero() == encryptedAtFirst || secrets[1].IsZero() || secrets[0] == secrets[1] {
				t.Errorf("%d commits of %d objects have the wrong secrets", len(secrets), len(r.bucket.objects))
			}
			r.runner.mu.Lock()
			defer r.runner.mu.Unlock()
			if r.runner.pending.held != 0 {
				t.Errorf("%d bytes still count as used", r.runner.pending.held)
			}
		})
	}
}

// TestTheSecretIsNoArgumentDuringAnUpload: a crash prints the arguments of running calls.
func TestTheSecretIsNoArgumentDuringAnUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		defer r.stop()
		var stack []byte
		r.bucket.fault = func(int, string) (before, after error) {
			stack = debug.Stack()
			return nil, nil
		}
		c := r.listen()()
		c.produce(sized(0, 100))
		c.expect(0)
		time.Sleep(time.Minute)
		synctest.Wait()
		secret := r.seq.commits[0].Secret
		if secret.IsZero() || !bytes.Contains(stack, []byte("PutNew")) {
			t.Fatal("no encrypted segment was uploaded")
		}
		if bytes.Contains(stack, fmt.Appendf(nil, "%#x, %#x, %#x", secret[0], secret[1], secret[2])) {
			t.Errorf("the stack shows the secret:\n%s", stack)
		}
	})
}
