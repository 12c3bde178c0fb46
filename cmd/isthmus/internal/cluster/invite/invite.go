// Package invite has what the command line and the console say about invitations: what one opens and creates, the code for the other
// account, and how far that account has come. It reads nothing from this machine.
package invite

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

var (
	awsAccount    = regexp.MustCompile(`^[0-9]{4}[- ]?[0-9]{4}[- ]?[0-9]{4}$`) // the console of AWS shows hyphens
	googleProject = lazyregexp.New(`^[a-z][a-z0-9-]{4,28}[a-z0-9]$`)
)

// ParseAccount tells the cloud from the form of an id. In a playground, it takes only the accounts there, also by their names.
func ParseAccount(text string) (client.Account, error) {
	if p := play.Current(); p != nil {
		a, err := p.Named(text)
		return client.Account{Cloud: client.CloudAWS, ID: a.ID}, err
	}
	id := strings.ToLower(strings.Trim(text, " \t\r\n\uFEFF{}"))
	if part := strings.Split(id, ":"); len(part) >= 6 && part[0] == "arn" {
		id = part[4]
	}
	switch {
	case awsAccount.MatchString(id):
		return client.Account{Cloud: client.CloudAWS, ID: strings.NewReplacer("-", "", " ", "").Replace(id)}, nil
	case identity.IsAzureID(id):
		return client.Account{Cloud: client.CloudAzure, ID: id}, nil
	case googleProject.MatchString(id):
		return client.Account{Cloud: client.CloudGoogle, ID: id}, nil
	case id != "" && strings.Trim(id, "0123456789") == "":
		return client.Account{}, fmt.Errorf("%q has %d digits, but an AWS account has 12, with leading zeros; for Google Cloud, write the project's id instead of its number", text, len(id))
	}
	return client.Account{}, fmt.Errorf("%q: write the 12 digits of an AWS account, the id of a Google Cloud project, or that of an Azure tenant", text)
}

// Draft is an invitation that the control plane would accept, and that doesn't exist yet.
type Draft struct {
	client.Invited
	request client.InviteRequest
}

// Preview checks an invitation, and changes nothing.
func Preview(ctx context.Context, c *client.Client, r client.InviteRequest) (*Draft, error) {
	r.DryRun = true
	invited, err := c.InviteAccount(ctx, r)
	if err != nil {
		if _, refused := errors.AsType[*client.Refused](err); refused && isPlainPlayground(ctx, c) {
			err = errors.New("this playground has no accounts to invite: stop it, and run " + play.Start)
		}
		return nil, err
	}
	return &Draft{invited, r}, nil
}

// isPlainPlayground reports whether a cluster is a playground without accounts. Its refusals name flags that only isthmus control has.
func isPlainPlayground(ctx context.Context, c *client.Client) bool {
	access, err := c.AccessConfig(ctx)
	return err == nil && slices.ContainsFunc(access.Grants, func(g client.AccessGrant) bool { return g.Name == "playground-jobs" }) && access.Open
}

// Cautions says in sentences what the owner must know about the invitation, beyond its terms.
func (d *Draft) Cautions() (all []string) {
	i := d.Invitation
	g := i.Grant
	if g.Create {
		all = append(all, "It may create topics there whose names begin with its topic prefix.")
	}
	if text := words.DirectAccess(d.Bucket.Share.Bucket, g.Group); text != "" && g.Access == "table" {
		all = append(all, text)
	}
	// Nothing here knows the storage account's tenant.
	if i.Account.Cloud == client.CloudAzure && strings.HasPrefix(d.Bucket.Share.Bucket, "azblob://") && (!d.Bucket.Issued || g.Access == "table") {
		all = append(all, cloudsetup.OtherTenant(i.Account.ID, g.Access))
	}
	if !i.Binds && i.Guest == "" {
		all = append(all, fmt.Sprintf("The group has access to other shares, so only a member of %s can accept this.", g.Group))
	}
	return all
}

// Route returns how the other account finds the control plane. own is how the caller does, and may be empty. Its addresses count unless they
// work only on the caller's machine.
func (d *Draft) Route(own Code) Code {
	remote := slices.DeleteFunc(slices.Clone(own.Addresses), IsLocal)
	switch {
	case len(remote) > 0:
		own.Addresses = remote
	case len(d.Addresses) > 0 && (len(own.Addresses) == 0 || !IsLocal(d.Addresses[0])):
		own.Addresses = d.Addresses[:min(len(d.Addresses), maxAddresses)]
	}
	if own.Pin = cmp.Or(own.Pin, d.Pin); own.Pin != "" {
		own.Authority = ""
	}
	return own
}

// IsLocal reports whether an address leads every caller to its own machine.
func IsLocal(address string) bool {
	loopback, err := units.Loopback(address)
	return err == nil && loopback
}

// Create makes the invitation, and returns the route with its secret. The share gets role, unless its Group is empty.
func (d *Draft) Create(ctx context.Context, c *client.Client, route Code, role client.ShareRole) (Code, client.Invitation, error) {
	if p := play.Current(); p != nil && d.request.Guest == nil {
		a, err := p.Named(d.request.Account.ID)
		if err != nil {
			return Code{}, client.Invitation{}, err
		}
		route.Plays = a.Name
	} else if d.request.Account.Cloud == client.CloudAWS {
		route.Region = regionOf(d.Bucket.Share)
	}
	route.Secret = make([]byte, secretSize)
	if _, err := rand.Read(route.Secret); err != nil {
		return Code{}, client.Invitation{}, fmt.Errorf("create a secret: %w", err)
	}
	hash := sha256.Sum256(route.Secret)
	r := d.request
	r.DryRun, r.Hash, r.BucketRole = false, hash[:], role
	invited, err := c.InviteAccount(ctx, r)
	if r.Guest != nil { // the hash only tells a repeated request from a new one
		route.Secret = nil
	}
	return route, invited.Invitation, err
}

// regionOf returns the region of a share at S3, or "" if the share is elsewhere or names none.
func regionOf(share client.Share) string {
	bucket, err := url.Parse(share.Bucket)
	if err != nil || bucket.Scheme != "s3" {
		return ""
	}
	return cmp.Or(bucket.Query().Get("region"), share.Region)
}

// Name returns the default name of an invitation and its grant.
func Name(g client.AccessGrant) string {
	if g.Share == controlpb.AllShares {
		return g.Group + "-" + g.Access + "-all"
	}
	return g.Group + "-" + g.Access + "-" + g.Share
}
