// Package registry stands in for a company's own schema registry. It has the calls of Confluent's API that read.
package registry

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The login that every request needs.
const User, Password = "copier", "open-sesame"

// The other login, as at Confluent Cloud: a token counts only with its cluster and pool.
const Token, Cluster, Pool = "a-token", "lsrc-1", "pool-1"

// pageLimit is the default and the highest limit of every list. Confluent's is a setting.
const pageLimit = 3

// Version is one version of a subject. A subject in a context is written :.CONTEXT:NAME.
type Version struct {
	Subject    string      `json:"subject,omitempty"`
	Version    int         `json:"version,omitempty"`
	ID         int         `json:"id,omitempty"`
	GUID       string      `json:"guid,omitempty"`
	Schema     string      `json:"schema,omitempty"`
	Type       string      `json:"schemaType,omitempty"` // empty: Avro
	References []Reference `json:"references,omitempty"`
	Deleted    bool        `json:"-"`
	Level      string      `json:"-"` // of its subject; empty: the registry's, which is BACKWARD
}

// Reference names a version.
type Reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int    `json:"version"`
}

// Server is an http.Handler. Its zero value is an empty registry.
type Server struct {
	mu       sync.Mutex
	versions []Version
	fault    http.Handler
}

// Set replaces all versions, and ends a fault.
func (s *Server) Set(versions ...Version) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.versions, s.fault = versions, nil
}

// Fail lets another handler answer until the next Set.
func (s *Server) Fail(with http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = with
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fault != nil {
		s.fault.ServeHTTP(w, r)
		return
	}
	context, path := ".", r.URL.EscapedPath()
	if m := contextPath.FindStringSubmatch(path); m != nil {
		context, path = "."+m[1], m[2]
	}
	answer, found := s.answers(context, r.FormValue("deleted") == "true")[path]
	if items, _ := answer.([]any); path == "/subjects" && context == "." && r.Form.Has("subjectPrefix") { // only the empty one is known
		answer = slices.DeleteFunc(items, func(subject any) bool { return strings.HasPrefix(subject.(string), ":.") })
	}
	if items, ok := answer.([]any); ok && !strings.HasPrefix(path, "/schemas/guids/") {
		offset, _ := strconv.Atoi(r.FormValue("offset"))
		limit, _ := strconv.Atoi(r.FormValue("limit"))
		if limit < 1 || limit > pageLimit {
			limit = pageLimit
		}
		answer = items[min(offset, len(items)):min(offset+limit, len(items))]
	}
	code, h := 0, r.Header
	cloud := h.Get("Authorization") == "Bearer "+Token && h.Get("target-sr-cluster") == Cluster && h.Get("Confluent-Identity-Pool-Id") == Pool
	switch user, password, _ := r.BasicAuth(); {
	case !cloud && (user != User || password != Password):
		code = 40101
	case r.Method != http.MethodGet:
		code = 40301
	case found:
	case strings.HasPrefix(path, "/schemas/guids/") && strings.HasSuffix(path, "/ids"):
		answer = []any{}
	case strings.HasPrefix(path, "/schemas/ids/"):
		code = 40403
	case strings.HasPrefix(path, "/config/"):
		code = 40408
	case strings.HasPrefix(path, "/subjects/"):
		code = 40401
	default:
		http.NotFound(w, r)
		return
	}
	if code != 0 {
		w.WriteHeader(code / 100)
		answer = map[string]int{"error_code": code}
	}
	_ = json.NewEncoder(w).Encode(answer) // fails only if the client has gone
}

var (
	contextPath = regexp.MustCompile(`^/contexts/\.?([^/]*)(/.*)`)
	qualified   = regexp.MustCompile(`^(?::(\.[^:]*):)?(.*)`)
)

// answers returns them by path. Each context has its own ids. GUIDs are found in all contexts, and so are subjects that name theirs.
func (s *Server) answers(context string, deleted bool) map[string]any {
	all := map[string]any{"/schemas/types": []string{"AVRO"}, "/subjects": []any{}, "/config": levelOf("BACKWARD")}
	add := func(path string, item any) {
		if list, _ := all[path].([]any); !slices.Contains(list, item) {
			all[path] = append(list, item)
		}
	}
	for _, v := range s.versions {
		parts := qualified.FindStringSubmatch(v.Subject)
		in, id := cmp.Or(parts[1], "."), fmt.Sprint("/schemas/ids/", v.ID)
		names := []string{":" + in + ":" + parts[2]}
		if v.GUID != "" {
			add("/schemas/guids/"+v.GUID+"/ids", struct {
				Context string `json:"context"`
				ID      int    `json:"id"`
			}{in, v.ID})
		}
		if in == context {
			all[id], names = Version{GUID: v.GUID, Schema: v.Schema, Type: v.Type, References: v.References}, append(names, parts[2])
		}
		if v.Deleted && !deleted {
			continue
		}
		if in == context || context == "." { // without a context, the list has those of all contexts
			add("/subjects", v.Subject)
		}
		if in == context {
			add(id+"/versions", struct {
				Subject string `json:"subject"`
				Version int    `json:"version"`
			}{v.Subject, v.Version})
		}
		for _, name := range names {
			versions := "/subjects/" + url.PathEscape(name) + "/versions"
			add(versions, v.Version)
			if v.Level != "" {
				all["/config/"+url.PathEscape(name)] = levelOf(v.Level)
			}
			all[fmt.Sprint(versions, "/", v.Version)] = v
		}
	}
	return all
}

func levelOf(level string) any { return map[string]string{"compatibilityLevel": level} }
