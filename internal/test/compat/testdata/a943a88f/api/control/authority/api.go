package authority

import tls "crypto/tls"
import x509 "crypto/x509"
import certs "github.com/isthmusdata/isthmus/internal/certs"
import time "time"

const AgentLife time.Duration = 3600000000000

type Authority struct {
	_ func() // unexported fields, which can't be compared
}

func (*Authority) Certificate() []byte                              { panic(0) }
func (*Authority) PEM() []byte                                      { panic(0) }
func (*Authority) Roots() *x509.CertPool                            { panic(0) }
func (*Authority) Pin() string                                      { panic(0) }
func (*Authority) Export() ([]byte, error)                          { panic(0) }
func (*Authority) Keys() ([]byte, error)                            { panic(0) }
func (*Authority) DeriveKey(purpose string) (key []byte, err error) { panic(0) }
func (*Authority) Invite(node string, address string, nonce string) (token string, _ Invite, _ error) {
	panic(0)
}
func (*Authority) CheckInvite(token string, node string, address string) (Invite, error) { panic(0) }
func (*Authority) CertifyAgent(csr []byte, name certs.Name, facts certs.AgentFacts, epoch uint64, life time.Duration) ([]byte, error) {
	panic(0)
}
func (*Authority) IssueAgent(csr []byte, name certs.Name, binding string, epoch uint64, life time.Duration) ([]byte, error) {
	panic(0)
}
func (*Authority) Admin(id string, life time.Duration) (certificate []byte, key []byte, err error) {
	panic(0)
}
func (*Authority) Server(node string, hosts []string) (*Server, error) { panic(0) }
func (*Authority) JournalKey() ([]byte, error)                         { panic(0) }
func (*Authority) Sign(c Claims) (token string, _ Claims, _ error)     { panic(0) }
func (*Authority) Verify(token string) (Claims, error)                 { panic(0) }

func BindingOf(c *x509.Certificate) string { panic(0) }

func CheckCSR(csr []byte) error { panic(0) }

type Cipher struct {
	Seal   func(key []byte) ([]byte, error)
	Unseal func(key []byte) ([]byte, error)
}

type Claims struct {
	Method   string
	Identity string
	Binding  string
	Match    []byte
	Group    string
	Agent    string
	Roles    []string
	Admin    bool
	Open     bool
	Issued   int64
	Expires  int64
	More     []string
}

var ErrBusy error

var ErrCSR error

var ErrExpired error

var ErrInvite error

var ErrNonce error

var ErrToken error

func Generate(cluster string, now time.Time) ([]byte, error) { panic(0) }

func Import(dir string, exported []byte) error { panic(0) }

func ImportSealed(dir string, exported []byte, by Cipher) error { panic(0) }

type Invite struct {
	Node    string
	Address string
	Nonce   string
	Pin     string
	Expires int64
}

const InviteLife time.Duration = 3600000000000

func IsInvite(text string) bool { panic(0) }

const JoinedLife time.Duration = 2592000000000000

func Load(o Options) (*Authority, error) { panic(0) }

func NewNonces(now func() time.Duration) (*Nonces, error) { panic(0) }

type Nonces struct {
	_ func() // unexported fields, which can't be compared
}

func (*Nonces) Give() ([]byte, error)                              { panic(0) }
func (*Nonces) Check(nonce []byte) (age time.Duration, err error)  { panic(0) }
func (*Nonces) Take(nonce []byte) error                            { panic(0) }
func (*Nonces) TakeFor(owner string, most int, nonce []byte) error { panic(0) }

func Open(o Options) (*Authority, error) { panic(0) }

type Options struct {
	Dir       string
	Cluster   string
	ClusterID string
	Now       func() time.Time
	Cipher    Cipher
}

func Parse(o Options, exported []byte, incarnation uint32) (_ *Authority, err error) { panic(0) }

func Pin(der []byte) string { panic(0) }

func ReadInvite(token string) (Invite, error) { panic(0) }

type Server struct {
	_ func() // unexported fields, which can't be compared
}

func (*Server) Get() (*tls.Certificate, error) { panic(0) }

const TokenLife time.Duration = 900000000000
