package soak

import (
	"fmt"
	"slices"
)

// Belief compares what one producer was told with what a consumer of committed records reads.
type Belief struct {
	Name       string `json:"name"`
	Sent       int    `json:"sent"`
	Stored     int    `json:"believed_stored"` // delivered, and committed if it is in a transaction
	Lost       int    `json:"lost"`
	Misplaced  int    `json:"misplaced"` // at another offset than the producer was told
	Duplicated int    `json:"duplicated"`
	Reordered  int    `json:"reordered"`
	Aborted    int    `json:"aborted_but_read"`
	FirstError string `json:"first_error,omitempty"`
}

// beliefs are what a producer knows of its records, by key. One that it got an error for may be stored or not.
type beliefs struct {
	Belief
	keys    []string         // in the order of sending
	stored  map[string]int64 // at this offset; negative: at any
	aborted map[string]bool
}

func newBeliefs(name string) beliefs {
	return beliefs{Belief: Belief{Name: name}, stored: map[string]int64{}, aborted: map[string]bool{}}
}

func (b *beliefs) nextKey() string {
	b.Sent++
	b.keys = append(b.keys, fmt.Sprintf("%s-%d", b.Name, b.Sent))
	return b.keys[b.Sent-1]
}

// compare counts the differences from the offsets at which each key was read.
func (b *beliefs) compare(read map[string][]int64) Belief {
	found, last := b.Belief, int64(-1)
	found.Stored = len(b.stored)
	for _, key := range b.keys {
		at := read[key]
		found.Duplicated += max(len(at)-1, 0)
		if b.aborted[key] && len(at) > 0 {
			found.Aborted++
		}
		told, stored := b.stored[key]
		if !stored {
			continue
		}
		if len(at) == 0 {
			found.Lost++
			continue
		}
		if told >= 0 && !slices.Contains(at, told) {
			found.Misplaced++
		}
		if at[0] < last {
			found.Reordered++
		}
		last = at[0]
	}
	return found
}

// wrong returns why the producer fails the soak.
func (b *Belief) wrong() (why []string) {
	for what, n := range map[string]int{
		"are lost": b.Lost, "are at other offsets than it was told": b.Misplaced, "are duplicated": b.Duplicated,
		"are reordered": b.Reordered, "were aborted, but are read": b.Aborted,
	} {
		if n > 0 {
			why = append(why, fmt.Sprintf("%d records of %s %s", n, b.Name, what))
		}
	}
	if b.Stored == 0 {
		why = append(why, fmt.Sprintf("%s has stored nothing: %s", b.Name, b.FirstError))
	}
	slices.Sort(why)
	return why
}
