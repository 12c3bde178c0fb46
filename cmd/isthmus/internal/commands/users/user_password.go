package users

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// errNoFiles refuses a flag that names a file, where a command acts for somebody else than the owner of the process.
var errNoFiles = errors.New("the console can't use files: run this command in a terminal")

// passwordFlags say where a new password comes from, and where it goes.
type passwordFlags struct {
	file, out string
	stdin     []byte
	flags     *pflag.FlagSet
}

func (p *passwordFlags) add(f *pflag.FlagSet) {
	p.flags = f
	f.StringVar(&p.file, "password-file", "", "file with the password, or - for standard input; default: generated")
	f.StringVar(&p.out, "out", "", "write the generated password to this new file instead of stdout")
}

// run is cli.AsOperator. It reads standard input first, so that typing doesn't count against the command's timeout.
func (p *passwordFlags) run(cmd *cobra.Command, work func(context.Context, *cli.Operator, []string) error) *cobra.Command {
	connected := cli.AsOperator(cmd, work).RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if p.file == "-" {
			if p.stdin, err = readSecretInput(cmd); err != nil {
				return fmt.Errorf("--password-file: %w", err)
			}
		}
		return connected(cmd, args)
	}
	return cmd
}

// readSecretInput reads standard input. On a terminal it asks for a line, and doesn't show it.
func readSecretInput(cmd *cobra.Command) (text []byte, err error) {
	in, ok := cli.TerminalOf(cmd.InOrStdin())
	read := func() ([]byte, error) { return userfile.ReadFrom("standard input", cmd.InOrStdin(), userfile.Keys) }
	if ok {
		before, stateErr := term.GetState(int(in.Fd()))
		if stateErr != nil {
			return nil, stateErr
		}
		fmt.Fprint(cmd.ErrOrStderr(), "password: ")
		defer func() { // also after Ctrl-C
			fmt.Fprintln(cmd.ErrOrStderr())
			err = errors.Join(err, term.Restore(int(in.Fd()), before))
		}()
		read = func() ([]byte, error) { return term.ReadPassword(int(in.Fd())) }
	}
	type result struct {
		text []byte
		err  error
	}
	done := make(chan result, 1)
	go func() {
		text, err := read()
		done <- result{text, err}
	}()
	select {
	case r := <-done:
		return r.text, r.err
	case <-cmd.Context().Done():
		return nil, context.Cause(cmd.Context())
	}
}

// newPassword is a password that a command is about to set.
type newPassword struct {
	text  string
	drawn bool
	file  string // that it was written to
}

// get reads or draws the password of a user of some groups. It writes --out before the password is set, so that a full disk can't lose it.
func (p *passwordFlags) get(ctx context.Context, o *cli.Operator, groups []string) (password *newPassword, err error) {
	// The variable usually names the owner's own password, for isthmus consume.
	if err := needsTyping(ctx, o, p.flags, "password-file", groups); err != nil {
		return nil, err
	}
	password = &newPassword{}
	switch {
	case p.file+p.out != "" && cli.ConsoleClient(ctx) != nil:
		return nil, errNoFiles
	case p.file != "" && p.out != "":
		return nil, usage.Error{Err: errors.New("--password-file and --out: give only one of them")}
	case p.file == "-":
		password.text, err = cli.ParsePassword(p.stdin)
	case p.file != "":
		password.text, err = cli.ReadPassword(p.file)
	case p.out == "" || p.out == "-":
		return &newPassword{text: cli.DrawPassword(), drawn: true}, nil
	default:
		password = &newPassword{text: cli.DrawPassword(), drawn: true, file: p.out}
		if err = cli.WritePassword(p.out, password.text); errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("--out: %s exists: name a new file, or take the password in it with --password-file", p.out)
		} else if err != nil {
			return nil, fmt.Errorf("--out: %w", err)
		}
		return password, nil
	}
	if err != nil {
		return nil, fmt.Errorf("--password-file %s: %w", p.file, err)
	}
	switch text := password.text; {
	case strings.TrimSpace(text) != text:
		o.Note("the password begins or ends with a space, which clients must send too")
	case strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }):
		o.Note("the password has characters outside ASCII: clients that normalize them may be refused")
	case len(text) < 16:
		o.Note("the password is short: a stolen agent can try billions of guesses without being noticed")
	}
	return password, nil
}

// finish takes the outcome of setting the password. It removes the file of a password that was certainly not set.
func (p *newPassword) finish(err error) error {
	if p != nil && p.file != "" && (errors.As(err, new(*client.Refused)) || errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrInvalid)) {
		return errors.Join(err, os.Remove(p.file))
	}
	return err
}

// toShow returns the password if the user has no other way to learn it.
func (p *newPassword) toShow() string {
	if p.drawn && p.file == "" {
		return p.text
	}
	return ""
}
