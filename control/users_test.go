package control

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func usersCommand(c *controlpb.UsersChange) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_Users{Users: &controlpb.UsersCommand{Change: c, By: "me"}}}
}

func testCredential(mechanism int32) *controlpb.ScramCredential {
	return &controlpb.ScramCredential{Mechanism: mechanism, Iterations: 4096, Salt: []byte("salt"), Ciphertext: []byte("keys")}
}

// users generates a change of a user, a certificate rule or an issuer.
func (c *generator) users() *controlpb.Command_Users {
	groups := []string{c.one("prod", "analytics"), c.one("prod", "analytics", "prod", "!")}[:c.n(3)]
	name, change := c.one("a", "b", "a:x"), &controlpb.UsersChange{Replace: c.n(3) == 0}
	switch c.n(10) {
	case 0, 1:
		change.Change = &controlpb.UsersChange_PutRule{PutRule: &controlpb.CertificateRule{
			Name: name, Groups: groups, Pattern: "CN=(.*)", User: c.one("", "a:$1"), Authorities: []byte(c.one("x", "y")), Uri: c.n(2) == 0, LetterCase: c.one("", "lower"), SharedNames: c.n(2) == 0,
		}}
	case 2, 3:
		change.Change = &controlpb.UsersChange_PutIssuer{PutIssuer: &controlpb.TokenIssuer{
			Name: name, Groups: groups, Url: "url", KeysUrl: "keys", Audience: "audience", NameClaim: "email", SharedNames: c.n(2) == 0,
			Conditions: []*controlpb.ClaimCondition{{Claim: "sub", Values: []string{"x", "y*"}}}[:c.n(2)],
		}}
	case 4:
		if change.Change = (&controlpb.UsersChange_DeleteRule{DeleteRule: name}); c.n(2) == 0 {
			change.Change = &controlpb.UsersChange_DeleteIssuer{DeleteIssuer: name}
		}
	default:
		change.Change = &controlpb.UsersChange_User{User: &controlpb.UserChange{
			Name: name, Group: c.one("", "prod", "analytics"), Groups: groups, Create: c.n(3) == 0, Delete: c.n(6) == 0, ByAgent: c.n(3) == 0,
			Set: []*controlpb.ScramCredential{testCredential(int32(c.n(2) + 1)), testCredential(int32(c.n(4)))}[:c.n(3)], Remove: []int32{int32(c.n(3))}[:c.n(4)/3],
		}}
	}
	return &controlpb.Command_Users{Users: &controlpb.UsersCommand{Change: change, By: "me"}}
}

// TestUserScripts runs the scripts in testdata/users. Each line of an input is a command:
//
//	user     NAME [create] [delete] [by-agent] [group=] [groups=A,B] [set=1,2] [remove=1]
//	rule     NAME groups=A,B [user=] [ca=] [shared] [replace]
//	issuer   NAME groups=A,B [shared] [replace]
//	drop     rule|issuer|group NAME
//	name     GROUP rule|issuer SOURCE NAME     may the source give the name?
//	show     GROUP
func TestUserScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/users", func(t *testing.T, path string) {
		w := newScript(testLimits())
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out []string
			for line := range strings.Lines(d.Input) {
				out = append(out, w.userLine(strings.Fields(line)))
				compareStates(t, line, w.s, restored(t, snapshotOf(t, w.s), w.limits))
			}
			return strings.Join(out, "\n")
		})
		w.replay(t)
	})
}

func (w *script) userLine(words []string) string {
	has := func(word string) bool { return slices.Contains(words[2:], word) }
	value := func(key string) string {
		for _, word := range words[2:] {
			if v, ok := strings.CutPrefix(word, key+"="); ok {
				return v
			}
		}
		return ""
	}
	list := func(key string) []string {
		return strings.FieldsFunc(value(key), func(r rune) bool { return r == ',' })
	}
	change := &controlpb.UsersChange{Replace: has("replace")}
	command := usersCommand(change)
	switch verb, name := words[0], words[1]; {
	case verb == "user":
		u := &controlpb.UserChange{Name: name, Create: has("create"), Delete: has("delete"), ByAgent: has("by-agent"), Group: value("group"), Groups: list("groups")}
		for _, m := range list("set") {
			u.Set = append(u.Set, testCredential(int32(m[0]-'0')))
		}
		for _, m := range list("remove") {
			u.Remove = append(u.Remove, int32(m[0]-'0'))
		}
		change.Change = &controlpb.UsersChange_User{User: u}
	case verb == "rule":
		change.Change = &controlpb.UsersChange_PutRule{PutRule: &controlpb.CertificateRule{Name: name, Groups: list("groups"), User: value("user"), Authorities: []byte(value("ca")), SharedNames: has("shared")}}
	case verb == "issuer":
		change.Change = &controlpb.UsersChange_PutIssuer{PutIssuer: &controlpb.TokenIssuer{Name: name, Groups: list("groups"), SharedNames: has("shared")}}
	case verb == "drop" && name == "rule":
		change.Change = &controlpb.UsersChange_DeleteRule{DeleteRule: words[2]}
	case verb == "drop" && name == "issuer":
		change.Change = &controlpb.UsersChange_DeleteIssuer{DeleteIssuer: words[2]}
	case verb == "drop":
		walls := func(c *controlpb.WallChange) *controlpb.Command {
			return &controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{Change: c}}}
		}
		w.apply(walls(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: words[2]}}}))
		command = walls(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGroup{RemoveGroup: words[2]}})
	case verb == "name":
		key, all := map[string]string{"rule": "certificate rule ", "issuer": "issuer "}[words[2]]+words[3], inside(w.s, "users.sources")
		x := valuesOf(all).Index(slices.Index(namesIn(w.s, "users.sources"), key)).Interface().(*access.LoginSource)
		return fmt.Sprint(words[4], ": ", w.s.CheckLoginName(name, x, words[4]))
	default:
		text := fmt.Sprintf("%s, version %d:", name, uint32(w.s.LoginVersion(name)))
		for _, u := range w.s.DescribeUsers(name).GetUsers() {
			text += fmt.Sprintf(" %s %v with %d passwords;", u.GetName(), u.GetGroups(), len(u.GetCredentials()))
		}
		for _, x := range w.s.LoginSources(name) {
			text += fmt.Sprintf(" %s %v;", x.Key, fieldOf(reflect.ValueOf(x), "groups"))
		}
		return text
	}
	if r := w.apply(command); r.Code != 0 {
		return fmt.Sprintf("refused %d: %s", r.Code, r.Reason)
	}
	return eventNumbered(w.s, lastEvent(w.s)).GetDetail()
}
