package registryapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// defaultContext may precede a subject. There are no other contexts.
const defaultContext = ":.:"

// request is one HTTP request. A copy can work beside it.
type request struct {
	*API
	ctx    context.Context
	in     *wire.HTTPRequest
	query  url.Values
	client aclgate.Client
	waited bool // in vain for the control plane, so cached answers need no further wait

	// What its path names.
	registry    string
	subject     string
	id, version int32
	guid        []byte
}

// take reads the part of the path that has this name in the route.
func (r *request) take(name, text string) (err error) {
	number, notNumber := strconv.ParseInt(text, 10, 32)
	switch name {
	case "{subject}":
		if r.subject = strings.TrimPrefix(text, defaultContext); r.subject == "" || len(r.subject) > schema.MaxNameBytes {
			return schema.Errorf(schema.InvalidSubject, "the name of a subject must have 1 to %d bytes", schema.MaxNameBytes)
		}
	case "{id}":
		if r.id = int32(number); notNumber != nil || number < 1 {
			return schema.NotFound()
		}
	case "{guid}":
		if r.guid, err = hex.DecodeString(strings.ReplaceAll(text, "-", "")); err != nil || len(r.guid) != len(schema.GUID{}) {
			return schema.NotFound()
		}
	case "{version}":
		if r.version = int32(number); strings.EqualFold(text, "latest") {
			r.version = schema.Latest
		} else if notNumber != nil || (number < 1 && number != schema.Latest) {
			return schema.Errorf(schema.InvalidVersion, "%.80q is no version: use a number from 1 to 2147483647, or latest", text)
		}
	}
	return nil
}

// flag reads a parameter. Python writes True.
func (r *request) flag(name string) bool { return strings.EqualFold(r.query.Get(name), "true") }

func (r *request) asker() *controlpb.SchemaAsker { return &controlpb.SchemaAsker{User: r.in.Principal} }

// decode reads the body. It must be declared as JSON, which the form of a web page can't do.
func (r *request) decode(into any) error {
	media, _, err := mime.ParseMediaType(r.in.ContentType)
	if err != nil || (media != contentType && media != "application/json" && media != "application/vnd.schemaregistry+json") {
		return schema.Errorf(http.StatusUnsupportedMediaType, "send the body with the header Content-Type: application/json")
	}
	if !utf8.Valid(r.in.Body) {
		return schema.Errorf(http.StatusBadRequest, "the body is not UTF-8")
	}
	err = json.Unmarshal(bytes.TrimPrefix(r.in.Body, []byte("\ufeff")), into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		field := strings.TrimPrefix(wrong.Field, "document.")
		if field == "schema" {
			return schema.Errorf(http.StatusBadRequest, `"schema" must be a string that contains the schema's text`)
		}
		return schema.Errorf(http.StatusBadRequest, "%s can't be a JSON %.80s", cmp.Or(field, "the body"), wrong.Value)
	}
	if err != nil {
		return schema.Errorf(http.StatusBadRequest, "the body is not JSON: %v", err)
	}
	return nil
}

// page applies the parameters offset and limit. A limit below 1 is none. The result is never nil, which JSON would write as null.
func page[T any](r *request, all []T) ([]T, error) {
	offset, badOffset := strconv.Atoi(cmp.Or(r.query.Get("offset"), "0"))
	limit, badLimit := strconv.Atoi(cmp.Or(r.query.Get("limit"), "-1"))
	if badOffset != nil || badLimit != nil || offset < 0 {
		return nil, schema.Errorf(http.StatusBadRequest, "offset and limit must be whole numbers, and offset at least 0")
	}
	if offset >= len(all) {
		return []T{}, nil
	}
	if all = all[offset:]; limit > 0 {
		all = all[:min(limit, len(all))]
	}
	return all, nil
}
