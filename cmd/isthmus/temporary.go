package main

import (
	"fmt"
	"os"
	"sync"
)

// temporary holds the folders that this process must delete before it exits, even if a second interrupt cuts a graceful stop short.
var temporary folders

type folders struct {
	mu   sync.Mutex
	made map[string]bool
}

// make creates a folder in the system's folder for temporary files.
func (f *folders) make(pattern string) (string, error) {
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

func (f *folders) remove(dir string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.made, dir)
	return os.RemoveAll(dir)
}

// removeAttempts is how often removeAll tries to delete a folder into which another goroutine may still write.
const removeAttempts = 10

// removeAll deletes all folders. It keeps the lock, so that nobody creates another one before the process exits.
func (f *folders) removeAll() {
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
