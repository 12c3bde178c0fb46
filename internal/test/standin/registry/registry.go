// Package registry stands in for a company's own schema registry. It has the calls of Confluent's API that read.
package registry

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
)

// The login that every request needs.
const User, Password = "copier", "open-sesame"

// Version is one version of a subject.
type Version struct {
	Subject    string      `json:"subject,omitempty"`
	Version    int         `json:"version,omitempty"`
	ID         int         `json:"id,omitempty"`
	Schema     string      `json:"schema,omitempty"`
	Type       string      `json:"schemaType,omitempty"` // empty: Avro
	References []Reference `json:"references,omitempty"`
	Deleted    bool        `json:"-"`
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
	answer, found := s.answers(r.FormValue("deleted") == "true")[r.URL.EscapedPath()]
	code := 0
	switch user, password, _ := r.BasicAuth(); {
	case user != User || password != Password:
		code = 40101
	case r.Method != http.MethodGet:
		code = 40301
	case found:
	case strings.HasPrefix(r.URL.Path, "/schemas/ids/"):
		code = 40403
	case strings.HasPrefix(r.URL.Path, "/subjects/"):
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

// answers returns them by path.
func (s *Server) answers(deleted bool) map[string]any {
	all := map[string]any{"/schemas/types": []string{"AVRO"}, "/subjects": []any{}}
	add := func(path string, item any) {
		list, _ := all[path].([]any)
		all[path] = append(list, item)
	}
	for _, v := range s.versions {
		id, versions := fmt.Sprint("/schemas/ids/", v.ID), "/subjects/"+url.PathEscape(v.Subject)+"/versions"
		if all[id] = (Version{Schema: v.Schema, Type: v.Type, References: v.References}); v.Deleted && !deleted {
			continue
		}
		if !slices.Contains(all["/subjects"].([]any), any(v.Subject)) {
			add("/subjects", v.Subject)
		}
		add(id+"/versions", Version{Subject: v.Subject, Version: v.Version})
		add(versions, v.Version)
		all[fmt.Sprint(versions, "/", v.Version)] = v
	}
	return all
}
