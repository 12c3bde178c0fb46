package standin

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/xml"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// delegation is a key with which a member signs requests for others.
type delegation struct {
	member, account string
	key             []byte
	from, until     time.Time
}

// maxDelegation is how long a key may be valid.
const maxDelegation = 7 * 24 * time.Hour

// signedFor has the permission of a signature for each action.
var signedFor = map[string]string{azureRead: "r", azureAdd: "c", azureWrite: "w", azureDelete: "d"}

// signs reports whether the request's signature has a permission. Requests with a token have all.
func (c azureCall) signs(permission string) bool {
	return c.signed == nil || strings.Contains(*c.signed, permission)
}

// mayCreate reports whether a signature allows new blobs, also from blocks, if its member may write.
func (c azureCall) mayCreate() bool {
	if c.signed == nil || !c.signs("c") {
		return false
	}
	unsigned := c
	unsigned.signed = nil
	return unsigned.may(azureWrite)
}

// RevokeDelegations makes all signatures for a storage account invalid.
func (a *Azure) RevokeDelegations(account string) {
	a.state.Lock()
	defer a.state.Unlock()
	for id, d := range a.delegations {
		if d.account == account {
			delete(a.delegations, id)
		}
	}
}

// delegate gives a member a key to sign with.
func (c azureCall) delegate(w http.ResponseWriter, body []byte) *azureError {
	var info struct{ Start, Expiry time.Time }
	if xml.Unmarshal(body, &info) != nil || !info.Expiry.After(info.Start) || time.Until(info.Expiry) > maxDelegation {
		return &azureError{http.StatusBadRequest, "InvalidXmlDocument"}
	}
	if c.signed != nil || (!slices.Contains(c.owners, c.member) && !slices.Contains(c.delegators[c.member], c.account)) {
		return azureDenied
	}
	d := delegation{c.member, c.account, make([]byte, sha256.Size), info.Start, info.Expiry}
	_, _ = rand.Read(d.key) // never fails
	id := rand.Text()
	c.delegations[id] = d
	text, err := xml.Marshal(struct {
		XMLName                                                                              xml.Name `xml:"UserDelegationKey"`
		SignedOid, SignedTid, SignedStart, SignedExpiry, SignedService, SignedVersion, Value string
	}{
		SignedOid: id, SignedTid: "tenant", SignedStart: info.Start.UTC().Format(time.RFC3339), SignedExpiry: info.Expiry.UTC().Format(time.RFC3339),
		SignedService: "b", SignedVersion: "2026-12-06", Value: base64.StdEncoding.EncodeToString(d.key),
	})
	if err != nil {
		return &azureError{http.StatusInternalServerError, "InternalError"}
	}
	w.Header().Set("Content-Type", "application/xml")
	_, _ = io.WriteString(w, xml.Header+string(text))
	return nil
}

// authenticate finds out who sent a request, or who signed it for the sender.
func (c *azureCall) authenticate(r *http.Request, query url.Values) *azureError {
	if !query.Has("sig") {
		var known bool
		if c.member, known = c.caller(r); !known {
			return &azureError{http.StatusUnauthorized, "InvalidAuthenticationInfo"}
		}
		return nil
	}
	failed := &azureError{http.StatusForbidden, "AuthenticationFailed"}
	d, found := c.delegations[query.Get("skoid")]
	until, err := time.Parse(time.RFC3339, query.Get("se"))
	now := time.Now()
	if !found || err != nil || now.After(until) || now.Before(d.from) || now.After(d.until) || (query.Get("spr") == "https" && r.TLS == nil) {
		return failed
	}
	resource, ok := c.signedResource(query)
	if !ok {
		return failed
	}
	mac := hmac.New(sha256.New, d.key)
	_, _ = io.WriteString(mac, stringToSign(c.account, resource, query)) // never fails
	if base64.StdEncoding.EncodeToString(mac.Sum(nil)) != query.Get("sig") {
		return failed
	}
	permissions := query.Get("sp")
	c.member, c.signed = d.member, &permissions
	return nil
}

// signedResource returns the container, or the directory in it, for which a request needs a signature. The signature names only the
// directory's depth.
func (c *azureCall) signedResource(q url.Values) (resource string, ok bool) {
	if q.Get("sr") != "d" {
		return c.name, q.Get("sr") == "c"
	}
	folders := strings.Split(cmp.Or(c.key, q.Get("prefix")), "/")
	depth, err := strconv.Atoi(q.Get("sdd"))
	if err != nil || depth < 1 || depth >= len(folders) {
		return "", false
	}
	return c.name + "/" + strings.Join(folders[:depth], "/"), true
}

// stringToSign returns what the signature for a resource covers, in the order of Azure's documentation.
func stringToSign(account, resource string, q url.Values) string {
	fields := []string{q.Get("sp"), q.Get("st"), q.Get("se"), "/blob/" + account + "/" + resource}
	for _, name := range []string{
		"skoid", "sktid", "skt", "ske", "sks", "skv", "saoid", "suoid", "scid", "skdutid", "sduoid", "sip", "spr", "sv", "sr", "", "ses", "srh", "srq", "rscc", "rscd", "rsce", "rscl", "rsct",
	} {
		fields = append(fields, q.Get(name))
	}
	return strings.Join(fields, "\n")
}
