package topic

import (
	"cmp"
	"fmt"
	"strings"
)

// AccessWord returns an access as the manual teaches it: read for fetch, and write for produce. Advised commands use this word.
func AccessWord(access string) string {
	return cmp.Or(map[string]string{"fetch": "read", "produce": "write"}[access], access)
}

// MissingGrant says which grant a group of agents lacks, and how an operator creates it. access is produce, fetch or jobs. Without a
// name, it is about the whole share.
func MissingGrant(group, access, share, name string) string {
	to := map[string]string{"produce": "produce to", "jobs": "delete objects of"}[access]
	if to == "" {
		to = access
	}
	about, command := fmt.Sprintf("share %q", share), fmt.Sprintf("isthmus grant create --group %s --access %s --share %s", group, AccessWord(access), share)
	if name != "" {
		about, command = fmt.Sprintf("topic %q of share %q", name, share), command+" --topic "+name
	}
	return fmt.Sprintf("group %q has no grant to %s %s (an operator can create it: %s)", group, to, about, command)
}

// Hidden explains why agents of a group don't find a topic. The words are the same whether or not it exists, so they reveal nothing.
func Hidden(group, name string) string {
	if CheckName(name) != nil {
		return fmt.Sprintf("no topic %.256q", name)
	}
	return fmt.Sprintf("no topic %s, or group %q has no grant to fetch or produce to it: isthmus access %[1]s --group %[2]s tells an operator which", name, group)
}

// Unknown is Hidden for the control plane's answer about a name, which may say that the group can't create a topic of that name.
func Unknown(group, name string, f Found) string {
	if f.Topic.Unwritable == "" {
		return Hidden(group, name)
	}
	return Hidden(group, name) + cannotCreate + f.Topic.Unwritable
}

const cannotCreate = ". Writing doesn't create it: "

// RefusedName returns the part of a message from Unknown that says why the group can't create the topic, or "".
func RefusedName(message string) string {
	_, reason, _ := strings.Cut(message, cannotCreate)
	return reason
}

// IsHidden reports whether a broker's message is from Hidden.
func IsHidden(name, message string) bool {
	return strings.HasPrefix(message, "no topic "+name+", or group ")
}
