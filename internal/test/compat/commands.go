package compat

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// program is the isthmus binary under test.
type program struct{ path string }

// answer is the result of one run of the program.
type answer struct {
	stdout, stderr string
	code           int
}

// run executes one command line in the folder dir. Variables of the caller that set options don't reach it.
func (p program) run(ctx context.Context, dir string, env []string, args ...string) (answer, error) {
	cmd := exec.CommandContext(ctx, p.path, args...)
	cmd.Dir, cmd.Env = dir, environment(env...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if cmd.ProcessState == nil || ctx.Err() != nil {
		return answer{}, fmt.Errorf("run isthmus %s: %w", strings.Join(args, " "), err)
	}
	return answer{stdout: stdout.String(), stderr: stderr.String(), code: cmd.ProcessState.ExitCode()}, nil
}

// environment returns this process's variables, without options and contexts of isthmus and without access to any AWS account.
func environment(more ...string) []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "ISTHMUS_") || strings.HasPrefix(v, "AWS_")
	})
	return append(append(env, "AWS_EC2_METADATA_DISABLED=true", "ISTHMUS_CONTEXT="), more...)
}

// help is the parsed --help of one command.
type help struct {
	usage        string // with its arguments
	commands     []string
	options      []option
	configurable bool // its options are variables and configuration keys as well
}

// option is a flag of a command.
type option struct {
	flag         string // --name, or -n
	kind, preset string // its type and default, as --help shows them
}

var flagLine = regexp.MustCompile(`^ +(?:(-\w), )?(--[\w-]+)(?:\[=true\|false\])?(?: ([\w]+))? {2,}(.*?)(?: \(default (.*)\))?$`)

// help reads the help of one command, such as "isthmus topic create".
func (p program) help(ctx context.Context, command string) (help, error) {
	a, err := p.run(ctx, "", nil, append(strings.Fields(command)[1:], "--help")...)
	if err == nil && strings.Contains(a.stdout, command+" --help --all") { // older versions show everything at once
		a, err = p.run(ctx, "", nil, append(strings.Fields(command)[1:], "--help", "--all")...)
	}
	if err != nil {
		return help{}, err
	}
	h, section := help{}, ""
	file, printed := false, false // there is a --config with the name of a file, and --print-config
	for _, line := range unwrapped(a.stdout) {
		m := flagLine.FindStringSubmatch(line)
		switch {
		case strings.HasSuffix(line, ":") && !strings.HasPrefix(line, " "):
			section = line
		case section == "Usage:" && strings.HasPrefix(line, "  ") && h.usage == "":
			h.usage = strings.TrimSuffix(strings.TrimSuffix(strings.TrimSpace(line), " [flags]"), " [command]")
		case h.usage == "" || section == "Usage:" || section == "Examples:":
		case section == "Global flags:" && strings.Contains(command, " "): // only the root command records them
		case m != nil && m[2] != "--help":
			o := option{flag: m[2], kind: m[3], preset: strings.Trim(m[5], `"`)}
			if o.kind == "" {
				o.kind = "bool"
			}
			h.options = append(h.options, o)
			if m[1] != "" {
				h.options = append(h.options, option{flag: m[1], kind: o.kind, preset: o.preset})
			}
			file, printed = file || (o.flag == "--config" && o.kind == "string"), printed || o.flag == "--print-config"
		case commandLine.MatchString(line): // under the heading of its purpose
			h.commands = append(h.commands, strings.Fields(line)[0])
		}
	}
	h.configurable = file && printed
	return h, nil
}

var commandLine = regexp.MustCompile(`^  [a-z]`)

// unwrapped returns the lines of a help text. A line far to the right continues the one before it.
func unwrapped(text string) (lines []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\n")
		if rest := strings.TrimLeft(line, " "); len(line)-len(rest) > 8 && len(lines) > 0 {
			last, gap := &lines[len(lines)-1], " "
			if !strings.Contains(strings.TrimSpace(*last), "  ") {
				gap = "   " // the explanation begins here
			}
			*last += gap + rest
			continue
		}
		lines = append(lines, line)
	}
	return lines
}

// recordCommands adds every command with its options.
func (p program) recordCommands(ctx context.Context, s Surface, command string) error {
	h, err := p.help(ctx, command)
	if err != nil {
		return err
	}
	s.add("command %s", h.usage)
	for _, o := range h.options {
		kind := "flag"
		if h.configurable && !reading[o.flag] && strings.HasPrefix(o.flag, "--") {
			kind = "option"
		}
		s.add("%s %s %s %s %s", kind, command, o.flag, o.kind, o.preset)
	}
	for _, child := range h.commands {
		if err := p.recordCommands(ctx, s, command+" "+child); err != nil {
			return err
		}
	}
	return nil
}

// reading are the flags that control how the others are read. They are neither variables nor keys.
var reading = map[string]bool{"--config": true, "--print-config": true, "--context": true}

// sample is a value that the released version accepted for an option.
func (o option) sample() string {
	if o.preset != "" {
		return strings.Trim(o.preset, "[]")
	}
	switch {
	case o.kind == "bool":
		return "true"
	case o.kind == "duration":
		return "1s"
	case o.kind == "size":
		return "1MiB"
	case o.kind == "roles":
		return "produce"
	case o.kind == "listener":
		return "name=second,address=127.0.0.1:9093"
	case o.kind == "count", o.kind == "version", strings.HasPrefix(o.kind, "int"), strings.HasPrefix(o.kind, "uint"), o.kind == "float":
		return "1"
	}
	return "x"
}

// parseOption reads what recordCommands wrote after the kind.
func parseOption(line string) (command string, o option) {
	at := strings.Index(line, " -")
	fields := strings.SplitN(line[at+1:], " ", 3)
	return line[:at], option{flag: fields[0], kind: fields[1], preset: fields[2]}
}

// checkCommands tries every command and option of a release. A hidden or deprecated one that still works passes.
func (p program) checkCommands(ctx context.Context, released Surface) ([]Break, error) {
	var breaks []Break
	options := map[string][]option{}
	everywhere := map[string]bool{} // "COMMAND --flag" of those that are variables and keys too
	for _, kind := range []string{"flag", "option"} {
		for _, line := range released.kind(kind) {
			command, o := parseOption(line)
			options[command] = append(options[command], o)
			everywhere[command+" "+o.flag] = kind == "option"
		}
	}
	for _, usage := range released.kind("command") {
		command := commandOf(usage)
		now, err := p.help(ctx, command)
		if err != nil {
			return nil, err
		}
		if is, was := shape(now.usage), shape(usage); !takes(is, was) {
			found := "is now " + now.usage
			if !strings.HasPrefix(now.usage+" ", command+" ") {
				found = "is gone"
			}
			breaks = append(breaks, Break{Line: "command " + usage, Found: found})
			if found == "is gone" {
				continue
			}
		}
		found, err := p.checkOptions(ctx, command, options[command], everywhere, now)
		if err != nil {
			return nil, err
		}
		breaks = append(breaks, found...)
	}
	return breaks, nil
}

// commandOf returns a usage line without its arguments.
func commandOf(usage string) string {
	if at := strings.IndexFunc(usage, func(r rune) bool { return r == '[' || (r >= 'A' && r <= 'Z') }); at > 0 {
		return strings.TrimSuffix(strings.TrimSpace(usage[:at]), " -f")
	}
	return usage
}

// shape is a usage line with its arguments unnamed.
func shape(usage string) string { return argument.ReplaceAllString(usage, "ARG") }

// takes reports whether a command of one shape takes the arguments of an earlier one. It may take more, or no longer need the last.
func takes(is, was string) bool {
	return is == was || is == was+" [ARG]..." || (strings.HasSuffix(was, " ARG") && is == strings.TrimSuffix(was, "ARG")+"[ARG]")
}

var argument = regexp.MustCompile(`[A-Z][A-Z|-]*`)

func (p program) checkOptions(ctx context.Context, command string, released []option, everywhere map[string]bool, now help) ([]Break, error) {
	var breaks []Break
	line := func(o option) string {
		kind := "flag"
		if everywhere[command+" "+o.flag] {
			kind = "option"
		}
		return fmt.Sprintf("%s %s %s %s %s", kind, command, o.flag, o.kind, o.preset)
	}
	report := func(refused []option, how string) {
		for _, o := range refused {
			breaks = append(breaks, Break{Line: line(o), Found: fmt.Sprintf("%s=%s is refused %s", o.flag, o.sample(), how)})
		}
	}
	refused, err := bisect(released, func(some []option) (bool, error) { return p.takesFlags(ctx, command, some) })
	if err != nil {
		return nil, err
	}
	report(refused, "on the command line")
	var options []option
	for _, o := range released {
		if everywhere[command+" "+o.flag] && !slices.Contains(refused, o) {
			options = append(options, o)
		}
	}
	for _, w := range []struct {
		how   string
		takes func(context.Context, string, []option) (bool, error)
	}{{"as a variable", p.takesVariables}, {"in the configuration file", p.takesKeys}} {
		refused, err := bisect(options, func(some []option) (bool, error) { return w.takes(ctx, command, some) })
		if err != nil {
			return nil, err
		}
		report(refused, w.how)
	}
	for _, o := range released {
		for _, n := range now.options {
			if n.flag == o.flag && n.preset != o.preset {
				breaks = append(breaks, Break{Line: line(o), Found: fmt.Sprintf("the default is now %q", n.preset)})
			}
		}
	}
	return breaks, nil
}

// bisect returns the options that are refused, and needs few runs if there are few of them.
func bisect(options []option, takes func([]option) (bool, error)) ([]option, error) {
	if len(options) == 0 {
		return nil, nil
	}
	if ok, err := takes(options); ok || err != nil {
		return nil, err
	}
	if len(options) == 1 {
		return options, nil
	}
	half := len(options) / 2
	first, err := bisect(options[:half:half], takes)
	if err != nil {
		return nil, err
	}
	second, err := bisect(options[half:], takes)
	return append(first, second...), err
}

// takesFlags reports whether the program accepts a command line with these flags.
func (p program) takesFlags(ctx context.Context, command string, options []option) (bool, error) {
	args := strings.Fields(command)[1:]
	for _, o := range options {
		args = append(args, o.flag+"="+o.sample())
	}
	a, err := p.run(ctx, "", nil, append(args, "--help")...)
	return a.code == 0, err
}

// takesVariables reports whether each variable sets its option. The exit code of --print-config is about something else: whether the
// program would start with all of them.
func (p program) takesVariables(ctx context.Context, command string, options []option) (bool, error) {
	var env []string
	for _, o := range options {
		env = append(env, "ISTHMUS_"+strings.ToUpper(strings.ReplaceAll(o.flag[2:], "-", "_"))+"="+o.sample())
	}
	a, err := p.run(ctx, "", env, append(strings.Fields(command)[1:], "--print-config")...)
	return strings.Count(a.stdout, "# environment ISTHMUS_") == len(options), err
}

// takesKeys reports whether each key of a configuration file sets its option.
func (p program) takesKeys(ctx context.Context, command string, options []option) (bool, error) {
	var text strings.Builder
	for _, o := range options {
		fmt.Fprintf(&text, "%s: %q\n", o.flag[2:], o.sample())
	}
	dir, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // at worst, one small file is left
	path := filepath.Join(dir, "config.yaml")
	if err := os.WriteFile(path, []byte(text.String()), 0o600); err != nil {
		return false, err
	}
	a, err := p.run(ctx, "", nil, append(strings.Fields(command)[1:], "--config", path, "--print-config")...)
	return strings.Count(a.stdout, "# file ") == len(options), err
}
