package agent

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/assume"
	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// cloudCredentials sets the credentials for a share at Google or Azure. If it sets none, the store uses those of the agent's machine.
// They are renewed until life ends. Without metrics they are not counted.
func (s *stores) cloudCredentials(life context.Context, spec open.Spec, share client.Share, role client.ShareRole, metrics *creds.Metrics, by *open.Access) error {
	if s.Credentials.areIssued(spec) {
		return s.issuedCredentials(life, spec, share.Name, role.Role, metrics, by)
	}
	o, err := s.cloudIdentity(spec, share, role)
	if o == nil || err != nil {
		return err
	}
	o.Metrics, o.Log, o.AllScopes = metrics, s.Log, s.Credentials.Narrow
	if s.Wall != nil {
		o.Clock = creds.WallClock(s.Wall)
	}
	c, err := assume.New(life, *o)
	if err != nil {
		return err
	}
	c.AddTo(by)
	s.Spawn(func() { c.Run(life) })
	return nil
}

// identitySyntax is how share commands name the identities of agents.
var identitySyntax = map[string]string{"gs": "NAME@PROJECT.iam.gserviceaccount.com[,PROVIDER]", "azblob": "CLIENT-ID,TENANT-ID"}

// cloudIdentity returns the identity that the agent assumes at Google or Azure, or nil if it uses the credentials of its machine. An
// error means that the settings conflict.
func (s *stores) cloudIdentity(spec open.Spec, share client.Share, role client.ShareRole) (*assume.Options, error) {
	mode := creds.Mode(s.Credentials.Mode)
	syntax, elsewhere := identitySyntax[spec.Scheme]
	if mode == issued {
		return nil, nil
	}
	ambient := mode == creds.Ambient || (mode == "" && role.ARN == "")
	if err := spec.CheckTokens(ambient); err != nil {
		return nil, fmt.Errorf("share %s: %w", share.Name, err)
	}
	switch {
	case !elsewhere, ambient:
		return nil, nil
	case role.ARN == "":
		return nil, fmt.Errorf("share %s in %s:// names no identity for group %s to %s, which --credentials %s needs (try: isthmus share alter %s --role %s/%s=%s; "+
			"or --credentials ambient, which uses the credentials that the agent's machine has for that cloud)",
			share.Name, spec.Scheme, role.Group, role.Role, mode, share.Name, role.Group, role.Role, syntax)
	}
	o := &assume.Options{
		Scheme: spec.Scheme, Name: role.ARN, With: role.ExternalID,
		Home: machine.HomeOf(s.Credentials.loginMethod), AWS: &machine.AWS{Own: s.Credentials.Own, STS: s.Credentials.STSEndpoint},
		Google: s.Credentials.loginAs, Duration: s.Credentials.Duration, Share: share.Name, Role: role.Role,
	}
	if mode == creds.WebIdentity {
		o.TokenFile = cmp.Or(os.Getenv(tokenForAWS), machine.TokenFile())
		if o.TokenFile == "" && o.Home == machine.HomeAWS {
			return nil, fmt.Errorf("--credentials web-identity: this machine has no token (set %s, or use --credentials assume, which takes the agent's credentials for AWS)", tokenForAWS)
		}
	}
	if err := o.Check(); err != nil {
		return nil, fmt.Errorf("share %s in %s://: %w", share.Name, spec.Scheme, err)
	}
	return o, nil
}
