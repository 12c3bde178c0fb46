package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/catalog/vend"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/table"
)

func noNamespace(g *client.GrantedTables, name string) error {
	return &refusal{http.StatusNotFound, "NoSuchNamespaceException", fmt.Sprintf("namespace %q does not exist, or group %s has no grant for a table in it", name, table.GroupOfLogin(g.Login))}
}

func noTable(r *http.Request, g *client.GrantedTables) error {
	name := nameOf(r, "namespace") + "." + nameOf(r, "table")
	return &refusal{http.StatusNotFound, "NoSuchTableException", fmt.Sprintf("table %q does not exist, or group %s has no grant for it", name, table.GroupOfLogin(g.Login))}
}

// page returns the part of a sorted list that a request asks for, and the token of the next part, or nil. A request without a token,
// even an empty one, gets all. A token is the last name of its page, so changes between two pages skip nothing.
func page(r *http.Request, names []string) (part []string, next *string, err error) {
	query := r.URL.Query()
	size := len(names)
	if text := query.Get("pageSize"); text != "" {
		if size, err = strconv.Atoi(text); err != nil || size < 1 {
			return nil, nil, &refusal{http.StatusBadRequest, "BadRequestException", "pageSize must be a number from 1 on"}
		}
	}
	if !query.Has("pageToken") {
		return names, nil, nil
	}
	start, found := slices.BinarySearch(names, query.Get("pageToken"))
	if found {
		start++
	}
	if names = names[start:]; len(names) <= size {
		return names, nil, nil
	}
	return names[:size], &names[size-1], nil
}

func (a *api) listNamespaces(r *http.Request, g *client.GrantedTables) (answer, error) {
	names := g.Namespaces
	if parent := strings.ToLower(field(r.URL.Query().Get("parent"))); parent != "" {
		if !slices.Contains(names, parent) {
			return nil, noNamespace(g, parent)
		}
		names = nil // namespaces aren't nested
	}
	names, next, err := page(r, names)
	if err != nil {
		return nil, err
	}
	all := [][]string{}
	for _, name := range names {
		all = append(all, []string{name})
	}
	return encode(map[string]any{"namespaces": all, "next-page-token": next})
}

func (a *api) loadNamespace(r *http.Request, g *client.GrantedTables) (answer, error) {
	switch {
	case len(g.Namespaces) == 0:
		return nil, noNamespace(g, nameOf(r, "namespace"))
	case r.Method == http.MethodHead:
		return nil, nil
	}
	return encode(map[string]any{"namespace": g.Namespaces, "properties": map[string]string{"isthmus.share": g.Share.Name}})
}

func (a *api) listTables(r *http.Request, g *client.GrantedTables) (answer, error) {
	if len(g.Namespaces) == 0 {
		return nil, noNamespace(g, nameOf(r, "namespace"))
	}
	var names []string
	for i := range g.Tables {
		names = append(names, g.Tables[i].Name)
	}
	names, next, err := page(r, names)
	if err != nil {
		return nil, err
	}
	all := []map[string]any{}
	for _, name := range names {
		all = append(all, map[string]any{"namespace": g.Namespaces, "name": name})
	}
	return encode(map[string]any{"identifiers": all, "next-page-token": next})
}

// sessionFor returns credentials for the table of a request.
func (a *api) sessionFor(r *http.Request, g *client.GrantedTables) (*vend.Request, vend.Session, error) {
	if len(g.Tables) == 0 {
		return nil, vend.Session{}, noTable(r, g)
	}
	t := g.Tables[0]
	want := &vend.Request{Cluster: g.Cluster, Login: g.Login, Share: g.Share, Table: t, Refresh: a.url + "/v1/namespaces/" + g.Namespaces[0] + "/tables/" + t.Name + "/credentials"}
	s, err := a.files.session(r.Context(), want)
	if err != nil {
		return nil, s, cloudFault(err, "get credentials for", want)
	}
	return want, s, nil
}

// cloudFault leaves out the cause, which names roles and addresses of another account.
func cloudFault(err error, verb string, r *vend.Request) error {
	text := fmt.Sprintf("the catalog can't %s table %s as group %s", verb, r.Table.Name, table.GroupOfLogin(r.Login))
	if errors.Is(err, creds.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return &refusal{http.StatusServiceUnavailable, "ServiceUnavailableException", text + " at the moment: try again later"}
	}
	return &refusal{http.StatusInternalServerError, "ServiceFailureException", text + ": ask its operator, who finds the cause in the catalog's log"}
}

// credential is a StorageCredential of the protocol.
type credential struct {
	Prefix string            `json:"prefix"`
	Config map[string]string `json:"config"`
}

// credentialsOf returns the properties of a session, and the same as a list of credentials. Older engines read only the former.
func credentialsOf(r *vend.Request, s vend.Session, withSecrets bool) (map[string]string, []credential) {
	config := map[string]string{}
	if maps.Copy(config, s.Settings); !withSecrets || len(s.Secrets) == 0 {
		return config, []credential{}
	}
	maps.Copy(config, s.Secrets)
	return config, []credential{{Prefix: r.Table.Location, Config: config}}
}

func (a *api) loadTable(r *http.Request, g *client.GrantedTables) (answer, error) {
	if r.Method == http.MethodHead && len(g.Tables) > 0 {
		return nil, nil
	}
	want, s, err := a.sessionFor(r, g)
	if err != nil {
		return nil, err
	}
	metadata, err := a.files.metadataOf(r.Context(), want, s.Access)
	if err != nil {
		return nil, cloudFault(err, "read the metadata of", want)
	}
	asks := strings.Contains(strings.Join(r.Header.Values("X-Iceberg-Access-Delegation"), ","), "vended-credentials")
	config, credentials := credentialsOf(want, s, asks)
	rest, err := json.Marshal(map[string]any{"metadata-location": want.Table.Location + "/" + want.Table.Pointer, "config": config, "storage-credentials": credentials})
	if err != nil {
		return nil, err
	}
	a.m.loads.WithLabelValues(table.GroupOfLogin(g.Login)).Inc()
	return answer{rest[:len(rest)-1], []byte(`,"metadata":`), metadata, []byte("}")}, nil
}

func (a *api) loadCredentials(r *http.Request, g *client.GrantedTables) (answer, error) {
	if r.Method == http.MethodHead && len(g.Tables) > 0 {
		return nil, nil
	}
	want, s, err := a.sessionFor(r, g)
	if err != nil {
		return nil, err
	}
	_, credentials := credentialsOf(want, s, true)
	return encode(map[string]any{"storage-credentials": credentials})
}
