package certs

import tls "crypto/tls"
import pkix "crypto/x509/pkix"
import url "net/url"

type AgentFacts struct {
	Binding    string
	Roles      []string
	Generation uint64
}

func (AgentFacts) Subject(agent string) pkix.Name { panic(0) }

type Holder struct {
	_ func() // unexported fields, which can't be compared
}

func (*Holder) Set(certificate tls.Certificate, authority []byte) error { panic(0) }
func (*Holder) Refuse(least uint64)                                     { panic(0) }
func (*Holder) Least() uint64                                           { panic(0) }
func (*Holder) TLS() *tls.Config                                        { panic(0) }
func (*Holder) RelayTLS() *tls.Config                                   { panic(0) }
func (*Holder) Current() *tls.Certificate                               { panic(0) }
func (*Holder) Check(c tls.ConnectionState) error                       { panic(0) }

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
