// Package prometheus runs a real Prometheus for tests, and queries it. scripts/clients/prometheus.sh installs the program.
package prometheus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// Target is a process with metrics.
type Target struct {
	Name, Address string
	Group         string // "": a control node
}

// Cluster is the label isthmus_cluster of all targets.
const Cluster = "main"

// Config describes a server. It scrapes its targets and evaluates its rules once a second.
type Config struct {
	Program string
	Dir     string // for its files and its log; it must exist
	Address string // where it listens
	Rules   []byte
	Targets []Target
}

// Server is a running Prometheus.
type Server struct {
	config  Config
	process proc.Process
}

const settings = `global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [rules.yaml]
scrape_configs:
  - job_name: isthmus
    file_sd_configs: [{files: [targets.json], refresh_interval: 1s}]
`

// Start starts a server. Queries fail until it is ready.
func Start(c Config) (*Server, error) {
	s := &Server{config: c}
	file := filepath.Join(c.Dir, "prometheus.yaml")
	err := errors.Join(os.WriteFile(file, []byte(settings), 0o600), os.WriteFile(filepath.Join(c.Dir, "rules.yaml"), c.Rules, 0o600), s.SetTargets(c.Targets))
	if err != nil {
		return nil, fmt.Errorf("configure Prometheus: %w", err)
	}
	s.process.Name, s.process.Log = "Prometheus", filepath.Join(c.Dir, "prometheus.log")
	cmd := exec.Command(c.Program, "--config.file", file, "--storage.tsdb.path", filepath.Join(c.Dir, "tsdb"), "--web.listen-address", c.Address)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // an interrupt at the terminal is for the caller, which calls Stop
	if err := s.process.Start(cmd); err != nil {
		return nil, fmt.Errorf("%w (scripts/clients/prometheus.sh installs it)", err)
	}
	return s, nil
}

// SetTargets replaces the targets. Prometheus takes about five seconds to follow.
func (s *Server) SetTargets(targets []Target) error {
	var groups []map[string]any
	for _, t := range targets {
		groups = append(groups, map[string]any{
			"targets": []string{t.Address}, "labels": map[string]string{"instance": t.Name, "isthmus_cluster": Cluster, "isthmus_group": t.Group},
		})
	}
	text, err := json.Marshal(groups)
	if err != nil {
		return err
	}
	file := filepath.Join(s.config.Dir, "targets.json")
	if err := os.WriteFile(file+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// Sample is the value of one series.
type Sample struct {
	Labels map[string]string
	Value  float64
}

// Query evaluates a query now.
func (s *Server) Query(ctx context.Context, query string) ([]Sample, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.config.Address+"/api/v1/query?query="+url.QueryEscape(query), nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, fmt.Errorf("query Prometheus: %w", err)
	}
	defer response.Body.Close()
	var answer struct {
		Error string
		Data  struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any // the time, and the value as text
			}
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return nil, fmt.Errorf("query Prometheus: %s: %w", response.Status, err)
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("query Prometheus for %s: %s: %s", query, response.Status, answer.Error)
	}
	var samples []Sample
	for _, r := range answer.Data.Result {
		value, err := strconv.ParseFloat(fmt.Sprint(r.Value[1]), 64)
		if err != nil {
			return nil, fmt.Errorf("query Prometheus for %s: %w", query, err)
		}
		samples = append(samples, Sample{r.Metric, value})
	}
	return samples, nil
}

// Stop kills the server.
func (s *Server) Stop() { s.process.Kill() }
