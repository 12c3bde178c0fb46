package sharing

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/contexts"
	"github.com/isthmusdata/isthmus/control/client"
)

// checkFile refuses a file that can't be written or belongs to other agents, before anything is created.
func (j *joining) checkFile() error {
	if _, err := os.Stat(filepath.Dir(j.file)); err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	if j.readsTables() {
		return nil
	}
	return checkOptionsFile(j.file, j.offer.Invitation.Grant.Group, j.line.Pin)
}

// writeFiles writes the agent's options, and saves and selects a context for the caller. It returns the context that was in use.
func (j *joining) writeFiles(accepted client.Accepted) (previous string, err error) {
	ca, err := writeAuthority(j.file, j.line)
	if err != nil {
		return "", err
	}
	if err := writeOptions(j.file, agentOptions(j.agents, ca, accepted.Bucket, accepted.Roles, j.STSEndpoint)); err != nil {
		return "", err
	}
	j.report.Config = j.file
	return j.saveContext(loginOptions(j.person, ca))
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
