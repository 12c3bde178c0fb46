package source

import tls "crypto/tls"
import filter "github.com/isthmusdata/isthmus/internal/mirroring/filter"
import yaml "go.yaml.in/yaml/v3"

type Allowed struct {
	From     string
	Share    string
	Format   string
	Envelope string
	Where    []string
	Keep     []string
	Hash     []string
	_        func() // unexported fields, which can't be compared
}

type Filters struct {
	Given      string
	SecretFile string
	Allow      []Allowed
	_          func() // unexported fields, which can't be compared
}

func (*Filters) Secret() filter.Secret                                      { panic(0) }
func (*Filters) Check(from string, share string, rules *filter.Rules) error { panic(0) }

type Kafka struct {
	Brokers      list
	Topics       list
	Mechanism    string
	User         string
	Password     string
	PasswordFile string
	Region       string
	UseTLS       *bool
	CA           string
	Cert         string
	Key          string
	Insecure     bool
}

func (*Kafka) TLS(address string) (*tls.Config, error) { panic(0) }
func (*Kafka) Secret() (string, error)                 { panic(0) }
func (*Kafka) MayLeave(topic string) bool              { panic(0) }

type Registry struct {
	URL          string
	User         string
	Password     string
	PasswordFile string
	Token        string
	TokenFile    string
	Cluster      string
	Pool         string
	CA           string
	Cert         string
	Key          string
	Insecure     bool
	Subjects     []string
	_            func() // unexported fields, which can't be compared
}

func (*Registry) TLS() *tls.Config                                     { panic(0) }
func (*Registry) Authorization() (string, error)                       { panic(0) }
func (*Registry) Named(topic string) (patterns []string, literal bool) { panic(0) }
func (*Registry) Context() string                                      { panic(0) }
func (*Registry) Local(subject string) string                          { panic(0) }
func (*Registry) MayLeave(subject string, topic string) bool           { panic(0) }

type Source struct {
	Kafka    *Kafka
	Registry *Registry
	Filters  *Filters
}

type list []string

func (*list) UnmarshalYAML(n *yaml.Node) error { panic(0) }
