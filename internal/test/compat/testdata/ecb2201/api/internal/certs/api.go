package certs

import url "net/url"

type Kind string

type Name struct {
	Kind    Kind
	Cluster string
	Group   string
	ID      string
}

func (Name) Check() error   { panic(0) }
func (Name) String() string { panic(0) }
func (Name) URI() *url.URL  { panic(0) }
