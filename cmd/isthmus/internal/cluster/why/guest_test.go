package why

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// ownersSource answers only what the owner of a guest may ask about its clients.
type ownersSource struct {
	Source
	users []client.User
}

func (s ownersSource) Users(context.Context, string) (client.Users, error) {
	return client.Users{Users: s.users}, nil
}

func askAboutGuest(owns string) *inquiry {
	config := client.AccessConfig{Guests: []client.Guest{{Group: "acme", Share: "shop", Address: "acme.example:9093"}}}
	in := &inquiry{Question: Question{Group: "acme", Access: "fetch", Topic: "orders"}, share: owns, known: reach.From(config, nil, time.Now()).Map()}
	in.Cluster = Cluster{Rights: client.Rights{Own: []string{owns}}, Report: &overview.Report{}}
	in.access.Identities = []client.AccessIdentity{{Allowed: true}}
	return in
}

func TestAnOwnerLearnsWhyAGuestCannotLogIn(t *testing.T) {
	works, lost := client.User{Name: "acme2"}, client.User{Name: "acme", Passwords: []client.Password{{Lost: true}}}
	for _, c := range []struct {
		owns, user string
		users      []client.User
		result     Result
		command    string
	}{
		{"shop", "", []client.User{lost, works}, Yes, ""},
		{"shop", "", nil, No, "isthmus invite create acme --guest acme.example:9093"},
		{"shop", "acme", []client.User{lost, works}, No, "isthmus user password acme --group acme"},
		{"shop", "eve", []client.User{works}, No, "isthmus user list --group acme"},
		{"other", "", nil, Unknown, ""},
	} {
		in := askAboutGuest(c.owns)
		in.User = c.user
		got, err := in.clients(t.Context(), ownersSource{users: c.users})
		if err != nil || got[0].Name != "login" || got[0].Result != c.result || got[0].Command != c.command {
			t.Errorf("%+v: %+v, %v", c, got, err)
		}
	}
}

func TestAdviceForAGuestNamesNoAccount(t *testing.T) {
	in := askAboutGuest("shop")
	for _, command := range []string{in.agents().Command, in.invitation().Command} {
		if !strings.HasPrefix(command, "isthmus invite create acme --guest acme.example:9093") {
			t.Errorf("the advice is %q", command)
		}
	}
	for name, want := range map[string]Result{"acme-1": Yes, "etl": Unknown} {
		if in.ConsumerGroup = name; in.consumerGroup()[0].Result != want {
			t.Errorf("the consumer group %s: %+v", name, in.consumerGroup())
		}
	}
	in.Access = "produce"
	if c, found := in.overruling(Check{}); !found || c.Command != "" || !strings.Contains(c.cause, "guests only read") {
		t.Errorf("writing: %+v", c)
	}
}
