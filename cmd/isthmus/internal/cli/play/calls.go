package play

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Bounds of a call from a command to the playground.
const (
	maxMessage   = 1 << 20
	findTimeout  = 10 * time.Second
	agentTimeout = time.Minute
)

// Agent is what an account that has joined asks the playground to run.
type Agent struct {
	Account, Group string
	Identity       string // ARN of the agent's role in that account
	Roles          []string
	Guest          string // the address of a guest, for which the first account runs the agent; empty: the group is none
}

// Playground answers the calls of commands.
type Playground interface {
	Accounts() []Account
	// StartAgent replaces the agent of an account, and returns its address for Kafka clients.
	StartAgent(context.Context, Agent) (string, error)
	// FollowBindings restarts the agents of accounts whose bindings now have other roles.
	FollowBindings(context.Context) error
}

// Address names a file with the URL of a playground. The URL has a secret, which keeps out other users and web pages.
type Address string

// The demo has a file of its own, so that it can run beside a playground.
const OfPlayground, OfDemo Address = "playground", "demo"

func (a Address) file() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the folder for the playground's address: %w", err)
	}
	return filepath.Join(dir, "isthmus", string(a)), nil
}

// Publish adds a playground to a server at base, and lets the user's commands find it until withdraw is called.
func Publish(at Address, p Playground, mux *http.ServeMux, base string) (withdraw func() error, err error) {
	path := "/_play/" + rand.Text() // no bucket has such a name
	mux.HandleFunc("POST "+path+"/accounts", func(w http.ResponseWriter, _ *http.Request) { respond(w, p.Accounts(), nil) })
	mux.HandleFunc("POST "+path+"/agent", func(w http.ResponseWriter, r *http.Request) {
		var a Agent
		if err := json.NewDecoder(io.LimitReader(r.Body, maxMessage)).Decode(&a); err != nil {
			respond(w, nil, err)
			return
		}
		address, err := p.StartAgent(r.Context(), a)
		respond(w, address, err)
	})
	mux.HandleFunc("POST "+path+"/bindings", func(w http.ResponseWriter, r *http.Request) { respond(w, nil, p.FollowBindings(r.Context())) })
	mux.HandleFunc("POST "+path+"/wait", func(_ http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err == nil { // only then does the server notice that a caller leaves
			<-r.Context().Done()
		}
	})
	file, err := at.file()
	if err != nil {
		return nil, err
	}
	if err = os.MkdirAll(filepath.Dir(file), 0o700); err == nil {
		err = os.WriteFile(file, []byte(base+path), 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("write the playground's address: %w", err)
	}
	return func() error { return os.RemoveAll(file) }, nil
}

func respond(w http.ResponseWriter, answer any, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	_ = json.NewEncoder(w).Encode(answer) // the command may have gone
}

// Find returns the first account of the user's running playground.
func Find(ctx context.Context, at Address) (*Player, error) {
	file, err := at.file()
	if err != nil {
		return nil, err
	}
	address, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("none is running")
	}
	if err != nil {
		return nil, err
	}
	p := &Player{Of: at, url: string(address)}
	if err := p.call(ctx, findTimeout, "/accounts", nil, &p.All); err != nil {
		return nil, err
	}
	if len(p.All) == 0 {
		return nil, errors.New("another program has its address")
	}
	p.Account = p.All[0]
	return p, nil
}

// StartAgent makes the playground run the account's agent, and returns its address for Kafka clients.
func (p *Player) StartAgent(ctx context.Context, group, identity string, roles []string) (address string, err error) {
	err = p.call(ctx, agentTimeout, "/agent", Agent{Account: p.Name, Group: group, Identity: identity, Roles: roles}, &address)
	return address, err
}

// StartGuest makes the playground run the agent of a guest, at the guest's address.
func (p *Player) StartGuest(ctx context.Context, group, identity, address string) error {
	return p.call(ctx, agentTimeout, "/agent", Agent{Group: group, Identity: identity, Guest: address}, &address)
}

// FollowBindings has the playground of this process, if there is one, give its agents the roles of their bindings. A real account edits
// its agents' options for that.
func FollowBindings(ctx context.Context) error {
	if current == nil {
		return nil
	}
	if err := current.call(ctx, agentTimeout, "/bindings", nil, new(any)); err != nil {
		return fmt.Errorf("the playground can't restart an agent with its new roles: %w", err)
	}
	return nil
}

// RunsAgent reports whether the playground of this process runs the agent of a group that has joined.
func RunsAgent(group string) bool {
	return current != nil && slices.ContainsFunc(current.All[1:], func(a Account) bool { return a.Group == group })
}

// WhileRunning calls run, and ends it when the playground of this process stops. The next one has other addresses and credentials.
func WhileRunning(ctx context.Context, run func(context.Context) error) error {
	if current == nil {
		return run(ctx)
	}
	stopped := errors.New("the playground has stopped: start it, and run this command again")
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	go func() {
		_ = current.call(ctx, 0, "/wait", nil, nil) // it has no answer, and fails when either side ends
		end(stopped)
	}()
	err := run(ctx)
	if errors.Is(context.Cause(ctx), stopped) {
		return errors.Join(stopped, err)
	}
	return err
}

func (p *Player) call(ctx context.Context, timeout time.Duration, path string, question, answer any) error {
	body, err := json.Marshal(question)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := (&http.Client{Timeout: timeout}).Do(request)
	if err != nil {
		if failed, ok := errors.AsType[*url.Error](err); ok {
			return failed.Err // without the secret
		}
		return err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(io.LimitReader(response.Body, maxMessage)); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%.1000s", bytes.TrimSpace(body))
	}
	return json.Unmarshal(body, answer)
}
