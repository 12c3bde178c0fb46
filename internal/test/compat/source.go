package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// protoFiles matches the files that define the gRPC API.
const protoFiles = "control/controlpb/*.proto"

var protoImport = regexp.MustCompile(`(?m)^import (?:public )?"([^"]+)";`)

// recordRPC copies the gRPC API of a source to dir, with the files that it imports. Without them, buf can't read the copy.
func recordRPC(source, dir string) error {
	files, err := fs.Glob(os.DirFS(source), protoFiles)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return fmt.Errorf("%s has no gRPC API", source)
	}
	for i := 0; i < len(files); i++ { // the list grows
		text, err := os.ReadFile(filepath.Join(source, files[i]))
		if err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(files[i])), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, files[i]), text, 0o644); err != nil {
			return err
		}
		for _, m := range protoImport.FindAllStringSubmatch(string(text), -1) {
			if builtIn := strings.HasPrefix(m[1], "google/protobuf/"); !builtIn && !slices.Contains(files, m[1]) {
				files = append(files, m[1])
			}
		}
	}
	return nil
}

func copyFile(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o644)
}

// checkSource compares the source with a recorded API, using apidiff and buf.
func (c Config) checkSource(ctx context.Context, recorded string, api *currentAPI) (breaks []Break, err error) {
	old, err := c.asModule(recorded)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(old)) }()
	breaks, err = api.checkGo(ctx, old)
	if err != nil {
		return nil, err
	}
	found, err := c.checkRPC(ctx, old)
	return append(breaks, found...), err
}

// asModule copies a recorded API to a temporary folder, because both tools refuse a module inside another. The caller removes it.
func (c Config) asModule(recorded string) (string, error) {
	dir, err := os.MkdirTemp("", "isthmus-compat-")
	if err != nil {
		return "", err
	}
	if err := errors.Join(os.CopyFS(dir, os.DirFS(recorded)), copyModuleFiles(c.Source, dir)); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return dir, nil
}

// copyModuleFiles gives dir the dependencies of source. Types of other modules are compared by name, so their versions don't matter.
func copyModuleFiles(source, dir string) (err error) {
	for _, file := range []string{"go.mod", "go.sum"} {
		err = errors.Join(err, copyFile(filepath.Join(source, file), filepath.Join(dir, file)))
	}
	return err
}

// currentAPI is apidiff's export of the source. Loading the source is slow, so all releases are compared with one export.
type currentAPI struct{ source, module, dir string }

func exportAPI(ctx context.Context, source string) (*currentAPI, error) {
	module, err := tool(ctx, source, "go", "list", "-m")
	if err != nil {
		return nil, err
	}
	api := &currentAPI{source: source, module: strings.TrimSpace(module)}
	if api.dir, err = os.MkdirTemp("", "isthmus-compat-"); err != nil {
		return nil, err
	}
	if _, err := tool(ctx, source, "apidiff", "-m", "-w", filepath.Join(api.dir, "export"), api.module); err != nil {
		return nil, errors.Join(err, api.remove())
	}
	return api, nil
}

func (a *currentAPI) remove() error { return os.RemoveAll(a.dir) }

// grown matches a new call in a client interface that protoc generated. Users call this interface and don't implement it.
var grown = regexp.MustCompile(`controlpb\.\w+Client\.\w+: added$`)

// checkGo compares the Go names of the module in old with the current ones.
func (a *currentAPI) checkGo(ctx context.Context, old string) ([]Break, error) {
	if packages, err := tool(ctx, old, "go", "list", "-find", "./..."); err != nil || packages == "" { // a pruned record may have none
		return nil, err
	}
	if err := followInternal(old, a.source, a.module); err != nil {
		return nil, err
	}
	if _, err := tool(ctx, old, "apidiff", "-m", "-w", filepath.Join(old, "export"), a.module); err != nil {
		return nil, err
	}
	breaks, err := apidiff(ctx, old, filepath.Join(a.dir, "export"))
	if err != nil {
		return nil, err
	}
	return a.recheckMoved(ctx, old, breaks)
}

// apidiff compares the export in the folder old with another. It returns every printed line, because the exit code is always 0.
func apidiff(ctx context.Context, old, export string) ([]Break, error) {
	text, err := tool(ctx, old, "apidiff", "-m", "-incompatible", filepath.Join(old, "export"), export)
	if err != nil {
		return nil, err
	}
	var breaks []Break
	for line := range strings.Lines(text) {
		if line = strings.TrimPrefix(strings.TrimSpace(line), "- "); line != "" && !grown.MatchString(line) {
			name, change, _ := strings.Cut(line, ": ")
			breaks = append(breaks, Break{Line: "go " + name, Found: change})
		}
	}
	return breaks, nil
}

// checkRPC returns the breaks that buf finds.
func (c Config) checkRPC(ctx context.Context, old string) ([]Break, error) {
	if files, err := fs.Glob(os.DirFS(old), protoFiles); err != nil || len(files) == 0 { // a pruned record may have none
		return nil, err
	}
	const found = 100 // buf's exit code when it compared and found breaks
	text, err := tool(ctx, c.Source, "buf", "breaking", "--against", old, "--error-format", "json")
	var failed *exec.ExitError
	if err != nil && (!errors.As(err, &failed) || failed.ExitCode() != found) {
		return nil, err
	}
	var breaks []Break
	for line := range strings.Lines(text) {
		var fault struct{ Path, Type, Message string }
		if err := json.Unmarshal([]byte(line), &fault); err != nil {
			return nil, fmt.Errorf("parse the output of buf: %w: %s", err, line)
		}
		if fault.Type == "COMPILE" {
			return nil, fmt.Errorf("%s: %s", fault.Path, fault.Message)
		}
		message, _, _ := strings.Cut(fault.Message, " See http")
		breaks = append(breaks, Break{Line: "grpc " + message, Found: fault.Type + " in " + fault.Path})
	}
	return breaks, nil
}

// tool runs a program and returns its standard output, even if it fails.
func tool(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return stdout.String(), nil
}
