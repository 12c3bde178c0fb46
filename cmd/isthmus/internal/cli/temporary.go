package cli

import (
	"fmt"
	"os"
	"sync"
)

// Temporary holds the folders that this process must delete before it exits, even if a second interrupt cuts a graceful stop short.
var Temporary folders

type folders struct {
	mu   sync.Mutex
	made map[string]bool
}

// Make creates a folder in the system's folder for temporary files.
func (f *folders) Make(pattern string) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	dir, err := os.MkdirTemp("", pattern)
	if err != nil {
		return "", err
	}
	if f.made == nil {
		f.made = map[string]bool{}
	}
	f.made[dir] = true
	return dir, nil
}

func (f *folders) Remove(dir string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.made, dir)
	return os.RemoveAll(dir)
}

// removeAttempts is how often RemoveAll tries to delete a folder into which another goroutine may still write.
const removeAttempts = 10

// RemoveAll deletes all folders. It keeps the lock, so that nobody creates another one before the process exits.
func (f *folders) RemoveAll() {
	f.mu.Lock()
	for dir := range f.made {
		err := os.RemoveAll(dir)
		for i := 1; err != nil && i < removeAttempts; i++ {
			err = os.RemoveAll(dir)
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "isthmus: %v\n", err)
		}
	}
}
