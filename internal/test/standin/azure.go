package standin

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"hash/crc64"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
)

// Azure stands in for the storage accounts of Azure Blob Storage.
type Azure struct {
	tokens

	state       sync.Mutex
	containers  map[string]*container        // by account/name
	assignments map[string][]azureAssignment // by member
	owners      []string
	secrets     map[string]string     // members, by the secret of their managed identity
	delegators  map[string][]string   // storage accounts for which a member may sign, by member
	delegations map[string]delegation // by the id in their signatures
}

// container has blobs, and the blocks of uploads that aren't complete.
type container struct {
	blobs  bucket
	blocks map[string]map[string][]byte // by key and name
}

// NewAzure returns a stand-in without containers.
func NewAzure() *Azure {
	return &Azure{containers: map[string]*container{}, assignments: map[string][]azureAssignment{}, secrets: map[string]string{}, delegators: map[string][]string{}, delegations: map[string]delegation{}}
}

// AddContainer creates a container in a storage account, unless it exists.
func (a *Azure) AddContainer(account, name string) {
	a.state.Lock()
	defer a.state.Unlock()
	if a.containers[account+"/"+name] == nil {
		a.containers[account+"/"+name] = &container{blobs: bucket{}, blocks: map[string]map[string][]byte{}}
	}
}

// Allow gives a member what the policy grants, regardless of the members that the policy names.
func (a *Azure) Allow(member string, p cloudpolicy.Azure) error {
	assignment, err := newAzureAssignment(p)
	if err != nil {
		return err
	}
	a.state.Lock()
	defer a.state.Unlock()
	a.assignments[member] = append(a.assignments[member], assignment)
	if p.Delegation != nil {
		a.delegators[member] = append(a.delegators[member], assignment.account)
	}
	return nil
}

// AllowAll gives a member all actions in all containers.
func (a *Azure) AllowAll(member string) {
	a.state.Lock()
	defer a.state.Unlock()
	a.owners = append(a.owners, member)
}

// Deny takes all actions from a member.
func (a *Azure) Deny(member string) {
	a.state.Lock()
	defer a.state.Unlock()
	delete(a.assignments, member)
	a.owners = slices.DeleteFunc(a.owners, func(owner string) bool { return owner == member })
}

// azureError is an error response.
type azureError struct {
	status int
	code   string
}

var (
	azureDenied     = &azureError{http.StatusForbidden, "AuthorizationPermissionMismatch"}
	azureNotFound   = &azureError{http.StatusNotFound, "BlobNotFound"}
	azureExists     = &azureError{http.StatusConflict, "BlobAlreadyExists"}
	azureKeepsBlob  = &azureError{http.StatusForbidden, "UnauthorizedBlobOverwrite"}
	azureBadBlocks  = &azureError{http.StatusBadRequest, "InvalidBlockList"}
	azureBadRange   = &azureError{http.StatusRequestedRangeNotSatisfiable, "InvalidRange"}
	azureBadSum     = &azureError{http.StatusBadRequest, "Crc64Mismatch"}
	azureBadRequest = &azureError{http.StatusBadRequest, "InvalidQueryParameterValue"}
)

// ServeHTTP implements http.Handler.
func (a *Azure) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has disconnected
	}
	if r.URL.Path == identityPath {
		a.serveToken(w, r)
		return
	}
	if failed := a.serve(w, r, body); failed != nil {
		w.Header().Set("X-Ms-Error-Code", failed.code)
		w.Header().Set("Content-Type", "application/xml")
		w.WriteHeader(failed.status)
		if r.Method != http.MethodHead {
			_, _ = io.WriteString(w, xml.Header+"<Error><Code>"+failed.code+"</Code><Message>"+failed.code+"</Message></Error>")
		}
	}
}

func (a *Azure) serve(w http.ResponseWriter, r *http.Request, body []byte) *azureError {
	a.state.Lock()
	defer a.state.Unlock()
	account, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	name, key, _ := strings.Cut(path, "/")
	c := azureCall{Azure: a, account: account, name: name, key: key, container: a.containers[account+"/"+name]}
	query := r.URL.Query()
	if failed := c.authenticate(r, query); failed != nil {
		return failed
	}
	switch comp := query.Get("comp"); {
	case name == "" && comp == "userdelegationkey" && r.Method == http.MethodPost:
		return c.delegate(w, body)
	case key == "" && comp == "list" && r.Method == http.MethodGet:
		return c.list(w, query)
	case key == "":
	case r.Method == http.MethodPut && comp == "":
		return c.put(w, r, body)
	case r.Method == http.MethodPut && comp == "block":
		return c.putBlock(w, r, query.Get("blockid"), body)
	case r.Method == http.MethodPut && comp == "blocklist":
		return c.putBlocks(w, r, body)
	case r.Method == http.MethodDelete:
		return c.remove(w)
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		return c.get(w, r)
	}
	return azureBadRequest
}

// azureCall is a member's request. container is nil if there is none.
type azureCall struct {
	*Azure
	*container

	member, account, name, key string

	signed *string // permissions of a shared access signature; nil: the request has a token
}

// may reports whether the member has the action for the blob.
func (c azureCall) may(action string) bool {
	return c.signs(signedFor[action]) && c.allowed(azureRequest{action: action, attributes: map[string]string{azurePath: c.key}})
}

func (c azureCall) allowed(r azureRequest) bool {
	return slices.Contains(c.owners, c.member) ||
		slices.ContainsFunc(c.assignments[c.member], func(a azureAssignment) bool { return a.allows(c.account, c.name, r) })
}

// admit returns why a request is refused before anything looks at blobs.
func (c azureCall) admit(allowed bool) *azureError {
	switch {
	case !allowed:
		return azureDenied
	case c.container == nil:
		return &azureError{http.StatusNotFound, "ContainerNotFound"}
	}
	return nil
}

// mayStore checks a request that stores a blob. A member that may only add blobs can't store one over another, even if the condition of
// the request protects it.
func (c azureCall) mayStore(r *http.Request, adds bool) *azureError {
	replaces := c.may(azureWrite)
	if failed := c.admit(replaces || (adds && c.may(azureAdd)) || c.mayCreate()); failed != nil {
		return failed
	}
	if _, taken := c.blobs[c.key]; taken {
		switch {
		case !replaces:
			return azureKeepsBlob
		case r.Header.Get("If-None-Match") == "*":
			return azureExists
		}
	}
	return nil
}

func (c azureCall) put(w http.ResponseWriter, r *http.Request, body []byte) *azureError {
	if failed := c.mayStore(r, true); failed != nil {
		return failed
	}
	if !sumFits(r, body) {
		return azureBadSum
	}
	c.store(w, body)
	return nil
}

func (c azureCall) store(w http.ResponseWriter, body []byte) {
	c.blobs[c.key] = object{body, time.Now()}
	delete(c.blocks, c.key)
	w.WriteHeader(http.StatusCreated)
}

// sums is the table for the service's checksums.
var sums = crc64.MakeTable(0x9A6C9329AC4BC9B5)

func sumFits(r *http.Request, body []byte) bool {
	want := r.Header.Get("X-Ms-Content-Crc64")
	return want == "" || want == base64.StdEncoding.EncodeToString(binary.LittleEndian.AppendUint64(nil, crc64.Checksum(body, sums)))
}

func (c azureCall) putBlock(w http.ResponseWriter, r *http.Request, id string, body []byte) *azureError {
	if failed := c.admit(c.may(azureWrite) || c.mayCreate()); failed != nil {
		return failed
	}
	if !sumFits(r, body) {
		return azureBadSum
	}
	if c.blocks[c.key] == nil {
		c.blocks[c.key] = map[string][]byte{}
	}
	c.blocks[c.key][id] = body
	w.WriteHeader(http.StatusCreated)
	return nil
}

func (c azureCall) putBlocks(w http.ResponseWriter, r *http.Request, body []byte) *azureError {
	if failed := c.mayStore(r, false); failed != nil {
		return failed
	}
	var list struct{ Latest []string }
	if xml.Unmarshal(body, &list) != nil {
		return azureBadBlocks
	}
	var whole []byte
	for _, id := range list.Latest {
		block, found := c.blocks[c.key][id]
		if !found {
			return azureBadBlocks
		}
		whole = append(whole, block...)
	}
	c.store(w, whole)
	return nil
}

func (c azureCall) remove(w http.ResponseWriter) *azureError {
	if failed := c.admit(c.may(azureDelete)); failed != nil {
		return failed
	}
	if _, found := c.blobs[c.key]; !found {
		return azureNotFound
	}
	delete(c.blobs, c.key)
	w.WriteHeader(http.StatusAccepted)
	return nil
}

func (c azureCall) get(w http.ResponseWriter, r *http.Request) *azureError {
	if failed := c.admit(c.may(azureRead)); failed != nil {
		return failed
	}
	o, found := c.blobs[c.key]
	if !found {
		return azureNotFound
	}
	header := r.Header.Get("X-Ms-Range")
	if header == "" {
		header = r.Header.Get("Range")
	}
	some, contentRange, status := part(header, o.body)
	if status == http.StatusRequestedRangeNotSatisfiable {
		return azureBadRange
	}
	if contentRange != "" {
		w.Header().Set("Content-Range", contentRange)
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(some)))
	w.Header().Set("Last-Modified", o.modified.UTC().Format(http.TimeFormat))
	w.Header().Set("X-Ms-Blob-Type", "BlockBlob")
	w.WriteHeader(status)
	if r.Method == http.MethodGet {
		_, _ = w.Write(some)
	}
	return nil
}

// listed is a blob in a list.
type listed struct {
	Name       string
	Properties struct {
		Modified string `xml:"Last-Modified"`
		Size     int    `xml:"Content-Length"`
		Type     string `xml:"BlobType"`
	}
}

func (c azureCall) list(w http.ResponseWriter, query url.Values) *azureError {
	r := azureRequest{azureRead, azureListed, map[string]string{}}
	if query.Has("prefix") {
		r.attributes[azurePrefix] = query.Get("prefix")
	}
	if failed := c.admit(c.signs("l") && c.allowed(r)); failed != nil {
		return failed
	}
	most := 5000
	if n, err := strconv.Atoi(query.Get("maxresults")); err == nil && n > 0 {
		most = min(n, most)
	}
	var page struct {
		XMLName    xml.Name `xml:"EnumerationResults"`
		Blobs      struct{ Blob []listed }
		NextMarker string
	}
	keys, next := c.blobs.page(query.Get("prefix"), max(query.Get("startFrom"), query.Get("marker")), most)
	page.NextMarker = next
	for _, key := range keys {
		o, l := c.blobs[key], listed{Name: key}
		l.Properties.Modified, l.Properties.Size, l.Properties.Type = o.modified.UTC().Format(http.TimeFormat), len(o.body), "BlockBlob"
		page.Blobs.Blob = append(page.Blobs.Blob, l)
	}
	text, err := xml.Marshal(page)
	if err != nil {
		return &azureError{http.StatusInternalServerError, "InternalError"}
	}
	w.Header().Set("Content-Type", "application/xml")
	_, _ = io.WriteString(w, xml.Header+string(text))
	return nil
}
