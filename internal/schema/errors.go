package schema

import (
	"errors"
	"fmt"
)

// Code is an error_code of Confluent's API.
type Code int32

// The codes that the control plane answers with.
const (
	Forbidden         Code = 40301
	NoSubject         Code = 40401 // also for a topic
	NoVersion         Code = 40402
	NoSchema          Code = 40403
	SubjectDeleted    Code = 40404
	SubjectNotDeleted Code = 40405
	VersionDeleted    Code = 40406
	VersionNotDeleted Code = 40407
	Conflict          Code = 409
	Unprocessable     Code = 422
	InvalidSchema     Code = 42201
	InvalidVersion    Code = 42202
	InvalidLevel      Code = 42203
	NotPermitted      Code = 42205 // read-only, or beyond a limit
	Referenced        Code = 42206
	InvalidSubject    Code = 42208
	TooLarge          Code = 42209
	TooOften          Code = 42901
	Unsupported       Code = 50101 // a control node is too old
	NotYet            Code = 50301 // ask again
)

// Status returns the HTTP status that goes with the code.
func (c Code) Status() int {
	if c >= 10000 {
		return int(c / 100)
	}
	return int(c)
}

// Error is a refusal by the registry.
type Error struct {
	Code    Code
	Message string
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an *Error.
func Errorf(code Code, format string, args ...any) error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

// CodeOf returns the code of a refusal, and 0 for nil and any other error.
func CodeOf(err error) Code {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return 0
}

// NotFound returns the refusal with the code NoSchema. What is hidden must get the same words as what is missing.
func NotFound() error { return Errorf(NoSchema, "Schema not found") }

// SubjectNotFound returns the refusal with the code NoSubject.
func SubjectNotFound(subject string) error {
	return Errorf(NoSubject, "Subject '%s' not found.", subject)
}

// ReferenceNotFound returns the refusal for a reference to what is hidden or missing.
func ReferenceNotFound(name, subject string, version int32) error {
	return Errorf(InvalidSchema, "the reference %q names version %d of subject %q, which doesn't exist", name, version, subject)
}
