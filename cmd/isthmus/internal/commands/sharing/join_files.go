package sharing

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/contexts"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// readFile returns the mapping in the file for the agent's options, which is empty if there is no file.
func (j *joining) readFile() (*yaml.Node, error) {
	raw, err := userfile.Read(j.file, userfile.Config)
	if err == nil {
		raw, err = userfile.Text(raw)
	}
	var document yaml.Node
	if err == nil {
		err = yaml.Unmarshal(bytes.ReplaceAll(raw, []byte("\r\n"), []byte("\n")), &document)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && len(document.Content) == 0:
		return &yaml.Node{Kind: yaml.MappingNode, HeadComment: "Options for isthmus agent --config, from isthmus join. This file has no secrets."}, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w (name another file with --out)", j.file, err)
	case document.Content[0].Kind != yaml.MappingNode:
		return nil, fmt.Errorf("%s has no options of an agent: name another file with --out", j.file)
	}
	return document.Content[0], nil
}

// checkFile refuses a file that can't be written or belongs to other agents, before anything is created.
func (j *joining) checkFile() error {
	if _, err := os.Stat(filepath.Dir(j.file)); err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	if j.readsTables() {
		return nil
	}
	options, err := j.readFile()
	if err != nil {
		return err
	}
	var have struct {
		Group string `yaml:"group"`
		Pin   string `yaml:"control-pin"`
	}
	if err := options.Decode(&have); err != nil || (len(options.Content) > 0 && (have.Group != j.offer.Invitation.Grant.Group || have.Pin != j.line.Pin)) {
		return fmt.Errorf("%s exists, and is for another group or cluster: name another file with --out", j.file)
	}
	return nil
}

// loginOptions returns the options with which a command or an agent logs in. ca is the file with the line's authority, or "".
func loginOptions(l login.Config, ca string) contexts.Options {
	options := contexts.Options{"control": l.Addresses}
	for name, value := range map[string]string{"control-pin": l.Pin, "control-ca": ca, "login": l.Method, "login-as": l.As, "login-region": l.Region, "login-audience": l.Audience} {
		if value != "" {
			options[name] = contexts.Values{value}
		}
	}
	return options
}

// writeAuthority writes the line's certificate authority beside the agent's options. It returns the path, or "" if the line has none.
func (j *joining) writeAuthority() (string, error) {
	if j.line.Authority == "" {
		return "", nil
	}
	path, err := filepath.Abs(strings.TrimSuffix(j.file, filepath.Ext(j.file)) + "-ca.crt")
	if err == nil {
		err = os.WriteFile(path, []byte(j.line.Authority), 0o644) //nolint:gosec // public, and agents run as other users
	}
	if err != nil {
		return "", fmt.Errorf("write the control plane's certificate authority: %w", err)
	}
	return path, nil
}

// writeFiles writes the agent's options, and saves and selects a context for the caller. It returns the context that was in use.
func (j *joining) writeFiles(accepted client.Accepted) (previous string, err error) {
	ca, err := j.writeAuthority()
	if err != nil {
		return "", err
	}
	options := loginOptions(j.agents, ca)
	options["group"], options["roles"] = contexts.Values{accepted.Bucket.Group}, accepted.Roles
	if accepted.Bucket.Issued && accepted.Bucket.Role().ARN == "" {
		options["credentials"] = contexts.Values{"issued"}
	}
	if j.STSEndpoint != "" {
		options["sts-endpoint"] = contexts.Values{j.STSEndpoint}
	}
	if err := j.writeOptions(options); err != nil {
		return "", fmt.Errorf("write %s: %w", j.file, err)
	}
	j.report.Config = j.file
	return j.saveContext(loginOptions(j.person, ca))
}

// writeOptions sets options in the agent's file. Other options and comments stay.
func (j *joining) writeOptions(options contexts.Options) error {
	file, err := j.readFile()
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if err := contexts.Set(file, name, options[name]); err != nil {
			return err
		}
	}
	text, err := yaml.Marshal(file)
	if err != nil {
		return err
	}
	return os.WriteFile(j.file, text, 0o644) //nolint:gosec // it has no secrets, and agents run as other users
}

// saveContext saves a context and selects it. It never changes one that has other options: the invitation chooses the name.
func (j *joining) saveContext(options contexts.Options) (previous string, err error) {
	if j.line.Plays != "" { // the user's contexts are for real clusters
		return "", nil
	}
	path, err := contexts.Path()
	if err != nil {
		return "", err
	}
	err = contexts.Change(path, func(all *contexts.File) error {
		previous = all.Current()
		name := j.offer.Cluster
		for n := 1; slices.Contains(all.Names(), name); n++ {
			have, err := all.Get(name)
			if err != nil {
				return err
			}
			if !slices.ContainsFunc(slices.Collect(maps.Keys(options)), func(o string) bool { return !slices.Equal(have[o], options[o]) }) {
				j.report.Context = name
				return all.Use(name)
			}
			if name = j.offer.Cluster + "-" + j.offer.Invitation.Grant.Group; n > 1 {
				name = fmt.Sprintf("%s-%d", name, n)
			}
		}
		j.report.Context = name
		if err := all.Put(name, options); err != nil {
			return err
		}
		return all.Use(name)
	})
	return previous, err
}
