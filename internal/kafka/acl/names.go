package acl

import (
	"fmt"
	"slices"
	"strings"
)

// Operation is what a client does with a resource. The numbers of this and the following types are those of Kafka's protocol.
type Operation int8

// The operations. All is for ACLs, and matches every other one.
const (
	All Operation = iota + 2
	Read
	Write
	Create
	Delete
	Alter
	Describe
	ClusterAction
	DescribeConfigs
	AlterConfigs
	IdempotentWrite
	CreateTokens
	DescribeTokens
	TwoPhaseCommit
)

// ResourceType is a kind of resource.
type ResourceType int8

// The kinds of resources. No request of isthmus is about the last two, but tools copy their ACLs.
const (
	Topic ResourceType = iota + 2
	ConsumerGroup
	Cluster
	TransactionalID
	DelegationToken
	User
)

// Pattern says how the name in an ACL matches the names of resources.
type Pattern int8

// The patterns. Match is for filters: it finds all ACLs that apply to a name.
const (
	Match Pattern = iota + 2
	Literal
	Prefixed
)

// Permission is the effect of an ACL.
type Permission int8

// The permissions.
const (
	Deny Permission = iota + 2
	Allow
)

// Mode says what a group's authorizer does.
type Mode int8

// The modes.
const (
	Off    Mode = iota // it decides nothing
	Shadow             // it reports what it would deny
	On                 // it denies
)

// The names of the values above, in their order.
var (
	operationNames = []string{
		"all", "read", "write", "create", "delete", "alter", "describe", "cluster-action", "describe-configs", "alter-configs",
		"idempotent-write", "create-tokens", "describe-tokens", "two-phase-commit",
	}
	typeNames       = []string{"topic", "consumer-group", "cluster", "transactional-id", "delegation-token", "user"}
	patternNames    = []string{"match", "literal", "prefixed"}
	permissionNames = []string{"deny", "allow"}
	modeNames       = []string{"off", "shadow", "on"}
)

func nameOf[T ~int8](v, first T, names []string) string {
	if v < first || int(v-first) >= len(names) {
		return fmt.Sprintf("unknown (%d)", int8(v))
	}
	return names[v-first]
}

func (o Operation) String() string    { return nameOf(o, All, operationNames) }
func (t ResourceType) String() string { return nameOf(t, Topic, typeNames) }
func (p Pattern) String() string      { return nameOf(p, Match, patternNames) }
func (p Permission) String() string   { return nameOf(p, Deny, permissionNames) }
func (m Mode) String() string         { return nameOf(m, Off, modeNames) }

// MarshalText returns the name.
func (o Operation) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// MarshalText returns the name.
func (t ResourceType) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// MarshalText returns the name.
func (p Pattern) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// MarshalText returns the name.
func (p Permission) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// MarshalText returns the name.
func (m Mode) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// OperationNames returns the names of all operations.
func OperationNames() []string { return slices.Clone(operationNames) }

// ModeNames returns the names of all modes.
func ModeNames() []string { return slices.Clone(modeNames) }

// ParseOperation reads the name of an operation as isthmus, Kafka's tools or its protocol write it: describe-configs, DescribeConfigs
// or DESCRIBE_CONFIGS.
func ParseOperation(text string) (Operation, bool) {
	i := find(operationNames, text)
	return All + Operation(i), i >= 0
}

// ParseMode reads the name of a mode.
func ParseMode(text string) (Mode, bool) {
	i := find(modeNames, text)
	return Mode(i), i >= 0
}

func find(names []string, text string) int {
	plain := strings.NewReplacer("-", "", "_", "", " ", "").Replace
	return slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(plain(name), plain(strings.TrimSpace(text))) })
}

// Valid reports whether m is one of the modes.
func (m Mode) Valid() bool { return m >= Off && m <= On }

// Operations returns the operations that mean something for a kind of resource.
func (t ResourceType) Operations() []Operation {
	switch t {
	case Topic:
		return []Operation{Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs}
	case ConsumerGroup:
		return []Operation{Read, Delete, Describe, DescribeConfigs, AlterConfigs}
	case Cluster:
		return []Operation{Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite}
	case TransactionalID:
		return []Operation{Write, Describe, TwoPhaseCommit}
	case DelegationToken:
		return []Operation{Describe}
	case User:
		return []Operation{CreateTokens, DescribeTokens}
	}
	return nil
}
