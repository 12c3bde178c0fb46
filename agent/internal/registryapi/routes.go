package registryapi

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/internal/schema"
)

// handler returns what to send as JSON.
type handler func(*request) (any, error)

type methods map[string]handler

// routes returns the handlers by path. No path fits two of them.
func routes() map[string]methods {
	const get, post, put, del = http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete
	always := func(result any) methods { return methods{get: func(*request) (any, error) { return result, nil }} }
	config := methods{get: (*request).level, put: (*request).setLevel, del: (*request).resetLevel}
	mode := methods{get: (*request).mode, put: (*request).setMode, del: (*request).resetMode}
	return map[string]methods{
		"":         always(object{}),
		"contexts": always([]string{"."}),

		"v1/metadata/id": {get: func(r *request) (any, error) {
			return object{"scope": object{"path": []string{}, "clusters": object{"kafka-cluster": r.ClusterID, "schema-registry-cluster": "schema-registry"}}}, nil
		}},
		"v1/metadata/version": {get: func(r *request) (any, error) { return object{"version": r.Version, "commitId": "unknown"}, nil }},

		// Serializers ask for a topic's associations first, and use the topic's name if it has none.
		"associations/resources/{}":    always([]string{}),
		"associations/resources/{}/{}": always([]string{}),
		"associations/subjects/{}":     always([]string{}),

		"schemas":                       {get: (*request).listSchemas},
		"schemas/types":                 always([]string{schema.JSON, schema.Protobuf, schema.Avro}),
		"schemas/ids/{id}":              {get: (*request).schemaByID},
		"schemas/ids/{id}/schema":       {get: onlyText((*request).schemaByID)},
		"schemas/ids/{id}/subjects":     {get: (*request).subjectsOfSchema},
		"schemas/ids/{id}/versions":     {get: (*request).versionsOfSchema},
		"schemas/guids/{guid}":          {get: (*request).schemaByID},
		"schemas/guids/{guid}/schema":   {get: onlyText((*request).schemaByID)},
		"schemas/guids/{guid}/subjects": {get: (*request).subjectsOfSchema},
		"schemas/guids/{guid}/versions": {get: (*request).versionsOfSchema},
		"schemas/guids/{guid}/ids":      {get: (*request).idsOfSchema},

		"subjects":                                           {get: (*request).listSubjects},
		"subjects/{subject}":                                 {post: (*request).lookUp, del: (*request).deleteVersions},
		"subjects/{subject}/ids":                             {get: (*request).idsOfTopic},
		"subjects/{subject}/versions":                        {get: (*request).listVersions, post: (*request).register},
		"subjects/{subject}/versions/{version}":              {get: (*request).schemaByVersion, del: (*request).deleteVersions},
		"subjects/{subject}/versions/{version}/schema":       {get: onlyText((*request).schemaByVersion)},
		"subjects/{subject}/versions/{version}/referencedby": {get: (*request).referrers},

		"compatibility/subjects/{subject}/versions":           {post: (*request).check},
		"compatibility/subjects/{subject}/versions/{version}": {post: (*request).check},

		"config":           config,
		"config/{subject}": config,
		"mode":             mode,
		"mode/{subject}":   mode,
	}
}

// route finds the request's handler, and takes the values in its path. http.ServeMux would redirect the doubled and trailing slashes
// that clients send.
func (r *request) route() (handler, error) {
	path := segments(r.in.URL.EscapedPath())
	for i, escaped := range path {
		var err error
		if path[i], err = url.PathUnescape(escaped); err != nil || !utf8.ValidString(path[i]) {
			return nil, schema.Errorf(http.StatusBadRequest, "the path is not UTF-8")
		}
	}
	if len(path) >= 2 && path[0] == "registries" {
		r.registry, path = strings.ToLower(path[1]), path[2:]
		if err := schema.CheckRegistry(r.registry); err != nil {
			return nil, err
		}
	}
	if len(path) > 2 && path[0] == "contexts" && (path[1] == "." || path[1] == defaultContext) {
		path = path[2:]
	}
	for route, served := range r.routes {
		pattern := segments(route)
		if !slices.EqualFunc(pattern, path, func(want, got string) bool { return want == got || want[0] == '{' }) {
			continue
		}
		if served[r.in.Method] == nil {
			return nil, schema.Errorf(http.StatusMethodNotAllowed, "HTTP 405 Method Not Allowed: use %s", strings.Join(slices.Sorted(maps.Keys(served)), " or "))
		}
		for i, name := range pattern {
			if err := r.take(name, path[i]); err != nil {
				return nil, err
			}
		}
		return served[r.in.Method], nil
	}
	return nil, schema.Errorf(http.StatusNotFound, "HTTP 404 Not Found: this is the schema registry. Health and metrics are at the agent's HTTP address")
}

func segments(path string) []string {
	return strings.FieldsFunc(path, func(c rune) bool { return c == '/' })
}
