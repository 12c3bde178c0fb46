package try

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// firstUser is the user that a playground or a demo starts with. Without a name, clients don't log in.
type firstUser struct {
	name     string
	file     string // with the password
	path     string // of that file, from any folder
	password string
	drawn    bool
}

func (u *firstUser) addFlags(f *pflag.FlagSet) {
	f.StringVar(&u.name, "user", "", "create a user with this name, and make all clients log in; default: they don't")
	f.StringVar(&u.file, "password-file", "", "with --user: file with its password; default: generated")
}

// check checks the flags, and reads --password-file.
func (u *firstUser) check() (err error) {
	u.name = cli.TypedUser(u.name)
	switch {
	case u.name == "" && u.file != "":
		return errors.New("--password-file needs --user")
	case u.name == "":
		return nil
	}
	if err := access.CheckUserName(u.name); err != nil {
		return fmt.Errorf("--user: %w", err)
	}
	if u.file == "" {
		return nil
	}
	if u.password, err = cli.ReadPassword(u.file); err != nil {
		return fmt.Errorf("--password-file %s: %w", u.file, err)
	}
	u.path, err = filepath.Abs(u.file)
	return err
}

// keepPassword draws a password unless one was given. It keeps it in a folder, where the next start and isthmus produce find it.
func (u *firstUser) keepPassword(dir string) (err error) {
	if u.name == "" || u.file != "" {
		return nil
	}
	u.file = filepath.Join(dir, "password")
	if u.password, err = cli.ReadPassword(u.file); errors.Is(err, fs.ErrNotExist) {
		u.password = cli.DrawPassword()
		err = cli.WritePassword(u.file, u.password)
	}
	if err != nil {
		return fmt.Errorf("keep the password in %s: %w", u.file, err)
	}
	u.drawn = true
	u.path, err = filepath.Abs(u.file)
	return err
}

// require makes an agent's clients log in, if there is a user. Passwords and tokens cross only loopback in plain text.
func (u *firstUser) require(config *agent.Config) {
	if u.name == "" {
		config.KafkaLogins = []string{agent.NoLogins}
		return
	}
	config.KafkaLogins = []string{"scram"}
	if here, err := units.Loopback(config.Kafka); err == nil && here {
		config.KafkaLogins = append(config.KafkaLogins, "plain", "oauthbearer")
	}
}

// create makes the user count in the groups of agents, with its password. It may exist already in the playground's own group.
func (u *firstUser) create(ctx context.Context, operator *client.Client, own string, agents []agent.Config) error {
	if u.name == "" {
		return nil
	}
	before, err := operator.Users(ctx, own)
	if err != nil {
		return fmt.Errorf("read the playground's users: %w", err)
	}
	change := client.UserChange{Name: u.name, Password: u.password, Create: true}
	if at := slices.IndexFunc(before.Users, func(x client.User) bool { return x.Name == u.name }); at >= 0 {
		change.Create, change.Group, change.Groups = false, own, before.Users[at].Groups
	}
	for _, a := range agents {
		change.Groups = append(change.Groups, a.Group)
	}
	_, err = operator.ChangeUser(ctx, change)
	return err
}

// variables returns the environment that sets some options, and the user's login.
func (u *firstUser) variables(options map[string]string) map[string]string {
	env := map[string]string{}
	for option, value := range options {
		env[cli.EnvName(option)] = value
	}
	if u.name != "" {
		env[cli.EnvName("sasl-user")], env[cli.EnvName("sasl-password-file")] = u.name, u.path
	}
	return env
}

// options returns what isthmus produce and consume need after --brokers.
func (u *firstUser) options() string {
	if u.name == "" {
		return ""
	}
	return " --sasl-user " + shell.Quote(u.name) + " --sasl-password-file " + shell.Quote(u.file)
}

// shown returns the password if it was drawn, and otherwise a placeholder.
func (u *firstUser) shown() string {
	if u.drawn {
		return u.password
	}
	return "PASSWORD"
}

func (u *firstUser) jaas() string {
	return fmt.Sprintf("org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;", u.name, u.shown())
}

// settings returns the lines that clients need in their files.
func (u *firstUser) settings() string {
	if u.name == "" {
		return ""
	}
	return fmt.Sprintf(`
Clients must log in. The password of user %[1]s is in %[2]s
  Kafka's tools, with --command-config FILE
    security.protocol=SASL_PLAINTEXT
    sasl.mechanism=SCRAM-SHA-512
    sasl.jaas.config=%[3]s
  librdkafka, and kcat -F FILE
    security.protocol=SASL_PLAINTEXT
    sasl.mechanism=SCRAM-SHA-512
    sasl.username=%[1]s
    sasl.password=%[4]s
`, u.name, u.file, strings.ReplaceAll(u.jaas(), `\`, `\\`), u.shown())
}

// java returns the further lines of an example in Java.
func (u *firstUser) java() string {
	if u.name == "" {
		return ""
	}
	return fmt.Sprintf(`
  p.put("security.protocol", "SASL_PLAINTEXT");
  p.put("sasl.mechanism", "SCRAM-SHA-512");
  p.put("sasl.jaas.config", %q);`, u.jaas())
}

// franzGo returns the further option of an example in Go.
func (u *firstUser) franzGo() string {
	if u.name == "" {
		return ""
	}
	return fmt.Sprintf(", kgo.SASL(scram.Auth{User: %q, Pass: %q}.AsSha512Mechanism())", u.name, u.shown())
}
