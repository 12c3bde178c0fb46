package login

import x509 "crypto/x509"
import aws "github.com/aws/aws-sdk-go-v2/aws"
import client "github.com/isthmusdata/isthmus/control/client"
import identity "github.com/isthmusdata/isthmus/iam/identity"

const Auto = "auto"

type Config struct {
	Addresses []string
	CA        string
	Pin       string
	Plain     bool
	Method    string
	Cert      string
	Key       string
	Audience  string
	As        string
	Profile   string
	Region    string
	STS       string
	Own       identity.Source
}

func (*Config) Check() error                                                             { panic(0) }
func (*Config) AWSCredentials() aws.CredentialsProvider                                  { panic(0) }
func (*Config) GoogleAccount() string                                                    { panic(0) }
func (*Config) Source() identity.Source                                                  { panic(0) }
func (*Config) UsesTLS() (bool, error)                                                   { panic(0) }
func (*Config) Client(group string, agent string, roles []string) (client.Config, error) { panic(0) }

func Default() Config { panic(0) }

func Methods() []string { panic(0) }

const Open = "open"

func ReadAuthorities(flag string, path string) (*x509.CertPool, error) { panic(0) }
