package cloudsetup

import (
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// AgentsIdentity returns the role or service account of an invited group's agents. It is empty at Azure, where the machine decides, and if
// the group's bindings name no single one.
func AgentsIdentity(offer client.Offer) string {
	for _, m := range offer.Agents {
		switch a := offer.Invitation.Account; {
		case m.Method == identity.MethodGoogle && strings.HasSuffix(m.Subject, "@"+a.ID+".iam.gserviceaccount.com"):
			return m.Subject
		case m.Method == identity.MethodSigV4 && strings.Contains(m.ARN, "::"+a.ID+":role/") && !strings.HasSuffix(m.ARN, "*"):
			return m.ARN
		}
	}
	return ""
}

// Agents plans the identity of an invited account's agents. At AWS, caller is the ARN of the person who joins.
func Agents(offer client.Offer, o Options, caller string) (*Plan, error) {
	switch cloud, name := offer.Invitation.Account.Cloud, AgentsIdentity(offer); {
	case cloud == client.CloudAzure:
		return azureAgents(offer, o), nil
	case name == "":
		return nothing("The agents of %s have their identity already.", offer.Invitation.Grant.Group), nil
	case cloud == client.CloudGoogle:
		return googleAgents(offer, name), nil
	case cloud == client.CloudAWS:
		return awsAgents(offer, o, name, caller)
	default:
		return nil, fmt.Errorf("the invitation is for the cloud %.20q, which this version doesn't know: upgrade isthmus", cloud)
	}
}
