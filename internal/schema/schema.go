package schema

import (
	"regexp"
	"strconv"
	"strings"
)

// The types of schemas, as Confluent's API spells them.
const (
	Avro     = "AVRO"
	Protobuf = "PROTOBUF"
	JSON     = "JSON"
)

// FirstID is the lowest built-in id. Lower ids belong to outside registries.
const FirstID = 1 << 30

// GUID identifies a schema by its content.
type GUID [16]byte

// Limits of the registry.
const (
	MaxBytes        = 1 << 20   // of a schema, with its metadata and rules
	MaxBundleBytes  = 2 << 20   // of a schema and all that it refers to
	MaxReferences   = 250       // schemas that one refers to, directly or not
	MaxLinks        = 10_000    // references in a schema and in all that it refers to. Each of these schemas may have to follow them all
	MaxOfTopic      = 1000      // schemas of a topic, and versions of a subject
	MaxOfRow        = 128       // ids that a row of a commit names, for keys and for values
	MaxWanted       = 100       // tags of each kind that a topic wants, for keys and for values
	MaxNameBytes    = 512       // of a subject or reference
	MaxRegistries   = 16        // outside registries of an agent
	MaxClusterBytes = 128 << 20 // of the whole registry
)

// Latest stands for the highest version of a subject.
const Latest = -1

// SubjectOf returns the subject for the keys or values of a topic.
func SubjectOf(topic string, key bool) string {
	if key {
		return topic + "-key"
	}
	return topic + "-value"
}

// TopicOf is the inverse of SubjectOf. The topic is empty if the subject has another form.
func TopicOf(subject string) (topic string, key bool) {
	if topic, ok := strings.CutSuffix(subject, "-key"); ok {
		return topic, true
	}
	if topic, ok := strings.CutSuffix(subject, "-value"); ok {
		return topic, false
	}
	return "", false
}

// IDSubject returns the subject whose only version is the schema with this id. References use it in place of hidden subjects.
func IDSubject(id int32) string { return "id:" + strconv.Itoa(int(id)) }

// IDOf is the inverse of IDSubject.
func IDOf(subject string) (id int32, ok bool) {
	digits, ok := strings.CutPrefix(subject, "id:")
	n, err := strconv.ParseInt(digits, 10, 32)
	return int32(n), ok && err == nil
}

var registryName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]*$`)

// CheckRegistry says why an outside registry can't have this name.
func CheckRegistry(name string) error {
	if len(name) > 63 || !registryName.MatchString(name) {
		return Errorf(Unprocessable, "the name %.80q must have 1 to 63 lower-case letters, digits, - and _", name)
	}
	return nil
}
