package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// hiddenFlag is a flag that --help leaves out: a deprecated one, or an alias.
type hiddenFlag struct {
	Command, Flag, Kind, Default string
}

// rootPackage builds the tree of commands. In older versions, package main does that with its own newRoot.
const rootPackage = "cmd/isthmus/internal/commands/root"

// listHiddenFlags is compiled into the program, because no command prints its hidden flags.
const listHiddenFlags = `package main

import (
	"encoding/json"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func init() {
	var all []map[string]string
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			kind, _ := pflag.UnquoteUsage(f)
			for _, flag := range []string{"--" + f.Name, "-" + f.Shorthand} {
				if flag != "-" && (f.Hidden || flag[1] != '-' && f.ShorthandDeprecated != "") {
					all = append(all, map[string]string{"Command": cmd.CommandPath(), "Flag": flag, "Kind": kind, "Default": f.DefValue})
				}
			}
		})
		for _, child := range cmd.Commands() {
			visit(child)
		}
	}
	visit(newRoot())
	if err := json.NewEncoder(os.Stdout).Encode(all); err != nil {
		panic(err)
	}
	os.Exit(0)
}
`

// hiddenFlags returns the hidden flags of the program in source. It doesn't change source.
func hiddenFlags(ctx context.Context, source string) (flags []hiddenFlag, err error) {
	dir, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	code, overlay := filepath.Join(dir, "list.go"), filepath.Join(dir, "overlay.json")
	// The file's name makes its init function the last one.
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(source, "cmd/isthmus/zz_list.go"): code}})
	if err != nil {
		return nil, err
	}
	lister := listHiddenFlags
	if _, err := os.Stat(filepath.Join(source, rootPackage)); err == nil {
		lister = strings.NewReplacer("newRoot()", "root.New()", "import (", `import ("github.com/isthmusdata/isthmus/`+rootPackage+`"`).Replace(lister)
	}
	if err := errors.Join(os.WriteFile(code, []byte(lister), 0o600), os.WriteFile(overlay, text, 0o600)); err != nil {
		return nil, err
	}
	list, err := tool(ctx, source, "go", "run", "-overlay", overlay, "./cmd/isthmus")
	if err != nil {
		return nil, fmt.Errorf("list hidden flags: %w", err)
	}
	if err := json.Unmarshal([]byte(list), &flags); err != nil {
		return nil, fmt.Errorf("list hidden flags: %w", err)
	}
	return flags, nil
}

// recordHidden adds the hidden flags that work. Some only print an error that names the right flag, and those promise nothing.
func (p program) recordHidden(ctx context.Context, s Surface, flags []hiddenFlag) error {
	for _, f := range flags {
		o, ok, err := p.workingOption(ctx, f)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		kind := "flag"
		if strings.HasPrefix(o.flag, "--") {
			// Both are false for a command without --print-config.
			variable, err1 := p.takesVariables(ctx, f.Command, []option{o})
			key, err2 := p.takesKeys(ctx, f.Command, []option{o})
			if err := errors.Join(err1, err2); err != nil {
				return err
			}
			if variable && key {
				kind = "option"
			}
		}
		s.add("%s %s %s %s %s", kind, f.Command, o.flag, o.kind, o.preset)
	}
	return nil
}

// workingOption finds a type whose sample the flag accepts. An alias doesn't declare the type of the flag that it sets.
func (p program) workingOption(ctx context.Context, f hiddenFlag) (o option, ok bool, err error) {
	o = option{flag: f.Flag, preset: f.Default}
	switch f.Default {
	case "[]", "false", "0", "0s": // --help shows no default for these either
		o.preset = ""
	}
	for _, o.kind = range []string{f.Kind, "bool", "int", "duration"} {
		if o.kind == "" {
			continue
		}
		if ok, err := p.takesFlags(ctx, f.Command, []option{o}); ok || err != nil {
			return o, ok, err
		}
	}
	return option{}, false, nil
}
