package topic

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// ID identifies a topic. A topic that is deleted and created again under the same name has another ID. It is Kafka's
// 16-byte topic UUID (KIP-516).
type ID [16]byte

// String returns the ID in hexadecimal.
func (id ID) String() string { return hex.EncodeToString(id[:]) }

// IsZero reports whether the ID is unset.
func (id ID) IsZero() bool { return id == ID{} }

// Partition identifies one partition of one topic.
type Partition struct {
	Topic ID
	Index int32
}

// String returns topic-id/index.
func (p Partition) String() string { return fmt.Sprintf("%s/%d", p.Topic, p.Index) }

// Compare orders partitions by topic and index. Decisions must not depend on the random order of a map.
func (p Partition) Compare(q Partition) int {
	for i := range p.Topic {
		if p.Topic[i] != q.Topic[i] {
			return int(p.Topic[i]) - int(q.Topic[i])
		}
	}
	return int(p.Index) - int(q.Index)
}

// Offset is the position of a record in its partition, counted from 0.
type Offset int64

// NoOffset means that there is no offset. Kafka's protocol uses the same value.
const NoOffset Offset = -1

// maxName is the longest topic name that Kafka allows, in bytes.
const maxName = 249

// MaxReplicationFactor limits a topic's replication factor, because Metadata lists that many replicas for each
// partition.
const MaxReplicationFactor = 32

// Unified returns the same string for names that differ only in . and _. As in Kafka, a cluster can have only one such
// topic, because tools write both characters as _ in the names of metrics.
func Unified(name string) string { return strings.ReplaceAll(name, ".", "_") }

// Hash returns the 64-bit FNV-1a hash of a topic's name. It is in logs and snapshots, so it can't change.
func Hash[T string | []byte](name T) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(name) {
		h = (h ^ uint64(name[i])) * 1099511628211
	}
	return h
}

// CheckName reports why a topic can't have this name.
func CheckName(name string) error {
	switch {
	case name == "":
		return errors.New("the empty string is not allowed")
	case name == "." || name == "..":
		return fmt.Errorf("'%s' is not allowed", name)
	case len(name) > maxName:
		return fmt.Errorf("the length of '%s...' is longer than the max allowed length %d", printable(name[:16]), maxName)
	}
	for _, b := range []byte(name) {
		if !(('a' <= b && b <= 'z') || ('A' <= b && b <= 'Z') || ('0' <= b && b <= '9') || b == '.' || b == '_' || b == '-') {
			return fmt.Errorf("'%s' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'", printable(name))
		}
	}
	return nil
}

// printable makes an invalid name safe for error messages.
func printable(name string) string { return strings.ToValidUTF8(name, "?") }

// ErrUnknown means that a confirmed read at the leader found no such topic or partition.
var ErrUnknown = errors.New("unknown topic or partition")

// ErrDenied means that the control plane refused because of missing permissions. A retry fails too, until an operator
// changes them.
var ErrDenied = errors.New("not allowed")
