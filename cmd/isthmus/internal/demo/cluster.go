package demo

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Control describes the control plane that the demo runs on.
type Control struct {
	Cluster     string                              // its name
	Admin       string                              // name in the certificate of the demo's operator
	Bucket      string                              // URL
	Credentials aws.CredentialsProvider             // for the bucket
	STS         string                              // URL; verifies logins and issues credentials for shares
	Region      string                              // of the bucket and of STS
	Observe     func(objstore.Store) objstore.Store // wraps the bucket of every agent
}

// Agent describes an agent that the demo starts.
type Agent struct {
	Name, Group string
	Role        iam.Role
	Credentials aws.CredentialsProvider // of the agent's own account
}

// AgentState is an agent as the page shows it.
type AgentState struct {
	Name  string `json:"name"`
	Group string `json:"group"`
	Kafka string `json:"kafka"` // address
	Up    bool   `json:"up"`
}

// Cluster is a control plane and its agents, all in this process.
type Cluster interface {
	// Operator connects to the control plane with the certificate of Control.Admin.
	Operator() (*client.Client, error)
	// Person connects to the control plane as the person who has these credentials.
	Person(aws.CredentialsProvider) (*client.Client, error)
	// Dial connects to the control plane as a caller that claims to be an agent of a group, with these credentials.
	Dial(group string, role iam.Role, credentials aws.CredentialsProvider) (*client.Client, error)
	// Console returns the configuration of a console for this cluster, without a login.
	Console() console.Config
	Start(context.Context, Agent) error
	// Kill stops an agent as kill -9 would. Restart starts it again at the same Kafka address.
	Kill(agent string) error
	Restart(ctx context.Context, agent string) error
	// Agents lists all agents in the order in which they were first started.
	Agents() []AgentState
	// Session returns the connection and the session of a running agent of a group. The client is nil if no agent runs.
	Session(group string) (*client.Client, uint64)
	// Stop kills the agents, then stops the control plane. A demo keeps no data, so nothing needs to be drained.
	Stop(context.Context) error
}

// recentObjects is how many of the latest objects the page can show.
const recentObjects = 32

// object is a stored object as the page shows it.
type object struct {
	Number int64     `json:"number"`
	Key    string    `json:"key"`
	Bytes  int64     `json:"bytes"`
	At     time.Time `json:"at"`
}

// traffic counts the requests of all agents to the bucket.
type traffic struct {
	mu     sync.Mutex
	counts trafficCounts
	recent []object // oldest first
	loot   loot
}

// loot has the keys of the latest objects that group prod has stored.
type loot struct{ events, signups string }

func (t *traffic) latest() loot {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.loot
}

type trafficCounts struct {
	puts, gets    int64 // requests
	written, read int64 // bytes
}

func (t *traffic) now() trafficCounts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts
}

// objects returns the objects stored last. It never returns nil, because the page needs a list.
func (t *traffic) objects() []object {
	t.mu.Lock()
	defer t.mu.Unlock()
	return append([]object{}, t.recent...)
}

func (t *traffic) observe(s objstore.Store) objstore.Store { return &observedStore{s, t} }

// observedStore counts an agent's requests to the bucket.
type observedStore struct {
	objstore.Store
	traffic *traffic
}

// Clock implements objstore.Clocked.
func (s *observedStore) Clock(ctx context.Context) (time.Time, error) {
	return objstore.Clock(ctx, s.Store)
}

// PutNew implements objstore.Putter.
func (s *observedStore) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	err := s.Store.PutNew(ctx, key, body, crc32c)
	t := s.traffic
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts.puts++
	if err != nil {
		return err
	}
	o := object{Number: t.counts.puts, Key: key, At: time.Now()}
	for _, part := range body {
		o.Bytes += int64(len(part))
	}
	t.counts.written += o.Bytes
	switch {
	case strings.Contains(key, "/data/"+shareName+"/prod/"):
		t.loot.events = key
	case strings.Contains(key, "/data/"+privateShare+"/prod/"):
		t.loot.signups = key
	}
	t.recent = append(t.recent, o)
	if extra := len(t.recent) - recentObjects; extra > 0 {
		t.recent = slices.Delete(t.recent, 0, extra)
	}
	return nil
}

// GetRange implements objstore.Getter.
func (s *observedStore) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	b, err := s.Store.GetRange(ctx, key, position, length)
	t := s.traffic
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts.gets++
	t.counts.read += int64(len(b))
	return b, err
}
