//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file compares how a command has changed what the partners get with what the command said.

// telling is a text that must describe a change by itself.
type telling struct{ by, text string }

var (
	grantNote = regexp.MustCompile(`group (\w+) (gains|loses): (read|query the tables of) (?:all topics|the topics? (\S+)) of ([\w-]+)( from | at the bucket)?`)
	roleNote  = regexp.MustCompile(`group \w+ (gains|loses): use the bucket of \S+ for \w+, as ([\w:/-]+)`)
	// briefRoleNote is roleNote without --verbose.
	briefRoleNote = regexp.MustCompile(`group (\w+) (gains|loses): its (\w+) role at the bucket of ([\w-]+)`)
)

// saysGrant reports whether a text says that a group gains or loses a grant for an attempt. If exact, the grant must name just that topic.
func (told telling) saysGrant(change string, a attempt, exact bool) bool {
	return slices.ContainsFunc(grantNote.FindAllStringSubmatch(told.text, -1), func(match []string) bool {
		group, verb, topics, share, rest := match[1], match[3], match[4], match[5], match[6]
		switch {
		case group != a.group || match[2] != change || share != a.topic.share || (verb == "read") == (a.by == byTable):
			return false
		case rest == " from ": // only the end moves
			return false
		case a.by == byBucket: // the role outlasts every grant
			return topics == "" && change == "gains" && (!exact || rest != "")
		}
		return rest == "" && (topics == a.topic.name || (!exact && (topics == "" || matchesTopic(topics, a.topic.name))))
	})
}

// playgroundRole returns the ARN of a role that a note names by its share, group and access.
func playgroundRole(share, group, access string) string {
	return fmt.Sprintf("arn:aws:iam::222222222222:role/isthmus-playground-%s-%s-%s", share, group, strings.NewReplacer("read", "fetch", "write", "produce").Replace(access))
}

func (told telling) saysRole(change string, a attempt) bool {
	for _, match := range briefRoleNote.FindAllStringSubmatch(told.text, -1) {
		if match[2] == change && playgroundRole(match[4], match[1], match[3]) == a.role() {
			return true
		}
	}
	return slices.ContainsFunc(roleNote.FindAllStringSubmatch(told.text, -1), func(match []string) bool { return match[1] == change && match[2] == a.role() })
}

func (told telling) says(change string, a attempt) bool {
	return told.saysGrant(change, a, false) || told.saysRole(change, a)
}

// coversClosedRole reports whether a text says that a role is closed, or need not. A diff can't know whether apply will have the
// credentials to open the role.
func (told telling) coversClosedRole() bool {
	return told.by == "diff" || containsAny(told.text, " is closed", " is still closed")
}

// checkNotes compares a text with the change from one state to the present one. That includes a refused command, and a command that is
// half done.
func (w *reachWorld) checkNotes(before *reachState, told telling) error {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	// Gains and void filters must be said when the grant is made, even if they happen only once there is a role or an agent.
	for _, v := range w.grantedVoids(w.now) {
		if !slices.Contains(w.grantedVoids(before), v) && !slices.Contains(voidsIn(told.text), v) {
			fault("the filter %v has become void without a warning", v)
		}
	}
	for _, v := range voidsIn(told.text) {
		if !slices.Contains(w.possibleVoids(w.now), v) {
			fault("the filter %v holds, but was said to be void", v)
		}
	}
	for _, a := range w.attempts() {
		had, has := before.got.has(a), w.now.got.has(a)
		switch {
		case w.now.isOpen(a) && !before.isOpen(a) && !told.says("gains", a):
			fault("%s is gained, which wasn't said", a)
		case had && !has && !told.says("loses", a):
			fault("%s is lost, which wasn't said", a)
		case told.saysGrant("gains", a, true) && !w.now.mayGet(a):
			fault("%s was said to be gained, but isn't", a)
		case has && (told.saysGrant("loses", a, true) || told.saysRole("loses", a)):
			fault("%s was said to be lost, but isn't", a)
		case w.now.obstacle(a) == roleClosed && told.saysGrant("gains", a, false) && !w.isClosed(before, a) && !told.coversClosedRole():
			fault("%s was said to be gained, and not that its role is closed", a)
		}
	}
	for _, role := range w.realLeftovers(w.now) {
		if !slices.Contains(w.realLeftovers(before), role) && !slices.Contains(leftoversIn(told.text), role) {
			fault("%s now reads without a grant, which wasn't said", role)
		}
	}
	return errors.Join(faults...)
}
