package watch

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newHealth() *cobra.Command {
	timeout, address := 5*time.Second, ""
	cmd := &cobra.Command{
		Use: "health", Short: "Check whether the control plane or one process is healthy, for probes",
		Long: `health prints one line. It is for load balancers, containers, cron and other probes. Without --http, it logs in to the control plane, and
checks that there is a leader. With --http, it asks one agent or control node whether it is ready, and needs no login: ADDR is the --http or
--health address of that process, such as 127.0.0.1:7481, a port, or a URL.

Exit codes: 0 it works; 1 it doesn't, or doesn't answer; 2 wrong command line.

To find out what is wrong in a cluster, run isthmus status.`,
		Example: "  isthmus health\n  isthmus health --http 127.0.0.1:7481",
	}
	cli.AsOperatorWithin(cmd, &timeout, func(ctx context.Context, o *cli.Operator, _ []string) error {
		s, err := o.Client.Status(ctx)
		if err != nil {
			return err
		}
		if s.Leader == "" {
			return errors.New("no control node leads (docs/operate/recovery.md#lost-quorum)")
		}
		return o.Print(map[string]any{"healthy": true, "cluster": s.Cluster, "leader": s.Leader}, "", [][]any{{fmt.Sprintf("ok: node %s leads cluster %s", s.Leader, s.Cluster)}})
	})
	units.DurationVar(cmd.Flags(), &timeout, "timeout", timeout, "how long to wait for an answer")
	cmd.Flags().StringVar(&address, "http", "", "ask the process with this HTTP address, instead of the control plane")
	remote := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.Configured(func(cmd *cobra.Command) error {
			if address == "" {
				return remote(cmd, args)
			}
			target, err := readinessURL(address)
			if err != nil {
				return usage.Error{Err: err}
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			answer, err := askReadiness(ctx, target)
			if errors.Is(err, context.DeadlineExceeded) {
				err = fmt.Errorf("%s did not answer within %v", target, timeout)
			}
			if err != nil {
				return err
			}
			o := &cli.Operator{Out: cmd.OutOrStdout(), JSON: cmd.Flag("output").Value.String() == "json"}
			return o.Print(map[string]any{"healthy": true, "url": target, "answer": answer}, "", [][]any{{"ok: " + target + " says " + answer}})
		}, func(*cobra.Command) error {
			if timeout <= 0 {
				return fmt.Errorf("--timeout %v: it must be above 0", timeout)
			}
			return nil
		})(cmd, args)
	}
	return cmd
}

// readinessURL returns the URL to query, given HOST:PORT, a port, or a URL.
func readinessURL(address string) (string, error) {
	if strings.Contains(address, "://") {
		u, err := url.Parse(address)
		if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
			return "", fmt.Errorf("--http %q is not a URL such as http://127.0.0.1:7481/readyz", address)
		}
		if u.Path == "" || u.Path == "/" {
			u.Path = "/readyz"
		}
		return u.String(), nil
	}
	host, port, err := net.SplitHostPort(units.DialAddress(address))
	if _, bad := strconv.ParseUint(port, 10, 16); err != nil || bad != nil {
		return "", fmt.Errorf("--http %q: write HOST:PORT, such as 127.0.0.1:7481", address)
	}
	return "http://" + net.JoinHostPort(host, port) + "/readyz", nil
}

// askReadiness returns the first line of the answer, or why the process isn't ready. It uses no proxy, because the check must reach
// that process directly.
func askReadiness(ctx context.Context, target string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, http.NoBody)
	if err != nil {
		return "", usage.Error{Err: err}
	}
	transport := &http.Transport{DisableKeepAlives: true}
	answer, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return "", fmt.Errorf("no answer: %w", err)
	}
	defer answer.Body.Close()
	line, err := bufio.NewReader(io.LimitReader(answer.Body, 4096)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("%s: read the answer: %w", target, err)
	}
	line = printable.Line(strings.TrimSpace(line))
	if answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s answers %s: %s", target, answer.Status, line)
	}
	return line, nil
}
