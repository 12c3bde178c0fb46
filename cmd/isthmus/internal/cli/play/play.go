// Package play lets a process be one of the accounts that isthmus playground --accounts plays.
//
// A terminal names the account in one variable, and each command asks the playground for the rest. So the terminal's own credentials
// stay as they are, and once the playground has stopped, commands fail instead of falling back to them.
package play

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// Variable names the account that commands play.
const Variable = "ISTHMUS_PLAY"

// Demo is the value of Variable that leads to a running isthmus demo, unless the playground has an account of that name.
const Demo = "demo"

// Start is the command that messages suggest.
const Start = "isthmus playground --accounts shop,analytics,ads"

// ErrDemoIsFull refuses an account that a command wants to add to the demo.
var ErrDemoIsFull = errors.New("the demo takes no further accounts: try that with " + Start)

// Account is a made-up AWS account.
type Account struct {
	Name, ID string
	Dir      string            // for files that are useless after the playground
	Kafka    string            // address of its agent; empty: it has none yet
	Group    string            // of that agent
	Env      map[string]string // its credentials, and the ways to the playground
}

// Player is an account of a running playground.
type Player struct {
	Account
	All      []Account // the first owns the cluster and the bucket
	Commands []string  // the first words of the commands that use an account
	Of       Address   // the playground, or the demo
	url      string
}

// current is set before a command runs. Like the environment, it belongs to the whole process.
var current *Player

// Current returns the account that this process plays, or nil.
func Current() *Player { return current }

// Become makes this process an account of the user's playground.
func Become(ctx context.Context, name string) error {
	p, err := Find(ctx, OfPlayground)
	if err != nil {
		err = fmt.Errorf("%s is set, but no playground with accounts answers: %w (start one with %s, or leave it with unset %[1]s)", Variable, err, Start)
	} else if p.Account, err = p.Named(name); err != nil {
		err = fmt.Errorf("%s %w", Variable, err)
	}
	if err != nil && strings.EqualFold(strings.TrimSpace(name), Demo) {
		if p, err = Find(ctx, OfDemo); err != nil {
			err = fmt.Errorf("%s is %s, but no demo answers: %w (start one with isthmus demo, or leave it with unset %[1]s)", Variable, Demo, err)
		}
	}
	if err != nil {
		return err
	}
	current = p
	env := maps.Clone(p.Env)
	env["ISTHMUS_BROKERS"] = p.Kafka // even if empty, because the default is another account's agent
	return Isolate(env)
}

// Named returns the account with a name or an id.
func (p *Player) Named(name string) (Account, error) {
	name = strings.TrimSpace(name)
	for _, a := range p.All {
		if strings.EqualFold(a.Name, name) || a.ID == strings.NewReplacer("-", "", " ", "").Replace(name) {
			return a, nil
		}
	}
	if p.Of == OfDemo {
		return Account{}, fmt.Errorf("%q: %w", name, ErrDemoIsFull)
	}
	return Account{}, fmt.Errorf("%q: the playground has only the accounts %s", name, List(p.All))
}

// As returns a command that runs as an account in any terminal. Without an account, it returns the command as it is.
func As(account, command string) string {
	if account == "" || command == "" {
		return command
	}
	return Variable + "=" + account + " " + command
}

// Pasted returns a command for another terminal, where it could otherwise act on a real cluster.
func Pasted(command string) string {
	if current == nil || strings.HasPrefix(command, Variable+"=") {
		return command
	}
	return As(current.Name, command)
}

var advised = regexp.MustCompile(`(` + Variable + `=\S+ |^|[\s(])isthmus ([a-z-]+)`)

// forOperator comes before a command that a refusal advises to the cluster's owner.
const forOperator = "an operator can create it: "

// Advice is Pasted for each command within a text.
func Advice(text string) string {
	if current == nil {
		return text
	}
	if strings.Contains(text, forOperator) {
		text = strings.ReplaceAll(text, forOperator+"isthmus ", forOperator+As(current.All[0].Name, "isthmus "))
	}
	return advised.ReplaceAllStringFunc(text, func(found string) string {
		parts := advised.FindStringSubmatch(found)
		if strings.HasPrefix(found, Variable) || !slices.Contains(current.Commands, parts[2]) {
			return found
		}
		return parts[1] + Pasted("isthmus "+parts[2])
	})
}

// Advising returns a writer that passes texts through Advice. It is not for data, which must stay as it is.
func Advising(w io.Writer) io.Writer { return advising{w} }

type advising struct{ to io.Writer }

func (a advising) Write(text []byte) (int, error) {
	if _, err := io.WriteString(a.to, Advice(string(text))); err != nil {
		return 0, err
	}
	return len(text), nil
}

// ForOwner returns a command for the account that owns the cluster and the bucket, whichever account it has named so far.
func ForOwner(command string) string {
	if current == nil {
		return command
	}
	if strings.HasPrefix(command, Variable+"=") {
		_, command, _ = strings.Cut(command, " ")
	}
	return As(current.All[0].Name, command)
}

// List returns the names and ids of accounts.
func List(accounts []Account) string {
	var all []string
	for _, a := range accounts {
		all = append(all, a.Name+" ("+a.ID+")")
	}
	return strings.Join(all, ", ")
}

// outward are the beginnings of the variables that can lead to a real account or cluster.
var outward = []string{
	"AWS_", "ISTHMUS_CONTROL", "ISTHMUS_CONTEXT", "ISTHMUS_CONFIG", "ISTHMUS_BROKERS", "ISTHMUS_LOGIN", "ISTHMUS_TLS", "ISTHMUS_SASL_", "ISTHMUS_STS_", "ISTHMUS_IAM_",
}

// Isolate hides the user's AWS credentials, profiles and clusters from this process, and sets the variables of env.
func Isolate(env map[string]string) error {
	var faults []error
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if slices.ContainsFunc(outward, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			faults = append(faults, os.Unsetenv(name))
		}
	}
	all := map[string]string{"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_EC2_METADATA_DISABLED": "true"}
	maps.Copy(all, env)
	for name, value := range all {
		faults = append(faults, os.Setenv(name, value))
	}
	return errors.Join(faults...)
}
