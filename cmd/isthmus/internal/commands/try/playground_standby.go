package try

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/seal"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// regions runs the services of a pair as they run in production, each as a process, with two folders as the buckets.
type regions struct {
	program, dir string
	log          io.Writer
	fail         context.CancelCauseFunc
	running      sync.WaitGroup
}

// runRegions is the playground with --standby.
func runRegions(cmd *cobra.Command, kafka string) (err error) {
	if err := checkRegions(cmd, kafka); err != nil {
		return usage.Error{Err: err}
	}
	r := &regions{log: cmd.ErrOrStderr()}
	if r.program, err = os.Executable(); err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	if r.dir, err = cli.Temporary.Make("isthmus-playground-"); err != nil {
		return fmt.Errorf("create a folder for the playground: %w", err)
	}
	ctx, fail := context.WithCancelCause(cmd.Context())
	r.fail = fail
	defer func() {
		fail(nil)
		r.running.Wait()
		err = errors.Join(err, cli.Temporary.Remove(r.dir))
	}()
	if err = r.start(ctx, kafka, cmd.OutOrStdout()); err == nil {
		<-ctx.Done()
	}
	switch {
	case cmd.Context().Err() != nil:
		fmt.Fprintln(r.log, "stopping")
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	return err
}

func checkRegions(cmd *cobra.Command, kafka string) error {
	faults := []error{usage.LoopbackOnly(kafka, "--kafka")}
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Name != "standby" && f.Name != "kafka" && cli.Typed(cmd.Flags(), f.Name) {
			faults = append(faults, fmt.Errorf("--standby goes only with --kafka: leave out --%s", f.Name))
		}
	})
	return errors.Join(faults...)
}

func (r *regions) start(ctx context.Context, kafka string, out io.Writer) error {
	key, eu, us := filepath.Join(r.dir, "secrets.key"), "file://"+filepath.Join(r.dir, "eu"), "file://"+filepath.Join(r.dir, "us")
	free, err := freeAddresses(kafka, "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0")
	if err = errors.Join(err, seal.Create(key)); err != nil {
		return err
	}
	kafka, health, control, buckets := free[0], free[1], free[2]+","+free[3], eu+","+us
	r.serve(ctx, "control", "--diskless", "--bucket", eu, "--listen", free[2], "--secrets-key", key, "--trust-agents")
	r.serve(ctx, "control", "--diskless", "--bucket", us, "--listen", free[3], "--secrets-key", key, "--trust-agents", "--standby")
	r.serve(ctx, "standby", "run", "--buckets", buckets, "--secrets-key", key, "--health", free[4])
	r.serve(ctx, "agent", "--group", playgroundGroup, "--roles", "produce,fetch,jobs", "--control", control, "--kafka", kafka, "--gossip", "127.0.0.1:0", "--health", health)
	if err := awaitReady(ctx, health); err != nil {
		return err
	}
	if said, err := r.command(ctx, "standby", "create", us, "--control", control).CombinedOutput(); err != nil {
		return fmt.Errorf("pair the buckets: %w: %s", err, said)
	}
	if err := awaitReady(ctx, free[4]); err != nil { // a switch needs a whole copy
		return err
	}
	pair := " --buckets " + shell.Quote(buckets) + " --secrets-key " + shell.Quote(key)
	_, err = fmt.Fprintf(out, `bootstrap.servers=%[1]s
buckets            %[3]s, and its standby %[4]s
control plane      %[2]s

Write a record, move the cluster to its standby, and read the record there
  echo hello | isthmus produce greetings --create --brokers %[1]s
  isthmus status --control %[2]s
  isthmus standby switch --to %[4]s%[5]s
  isthmus consume greetings --brokers %[1]s

Go back
  isthmus standby switch --to %[3]s%[5]s

Ctrl-C stops it, and deletes its data.
`, kafka, control, shell.Quote(eu), shell.Quote(us), pair)
	return err
}

// command returns a command that knows neither the user's variables nor their contexts, which may name a real cluster.
func (r *regions) command(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, r.program, args...)
	c.Dir, c.Env, c.SysProcAttr = r.dir, []string{"HOME=" + r.dir}, endsWithParent()
	return c
}

// serve runs a service until ctx ends. It is killed then, because its data is deleted anyway.
func (r *regions) serve(ctx context.Context, args ...string) {
	c := r.command(ctx, append(args, "--http", "", "--log-level", "error")...)
	c.Stderr = r.log
	r.running.Go(func() {
		r.fail(errors.Join(fmt.Errorf("a service has ended: isthmus %s", strings.Join(args, " ")), c.Run()))
	})
}

// freeAddresses replaces the port 0 in addresses by different free ones.
func freeAddresses(addresses ...string) (free []string, err error) {
	for _, address := range addresses {
		l, taken := net.Listen("tcp", address)
		if taken != nil {
			return nil, fmt.Errorf("%w (choose another address with --kafka)", taken)
		}
		defer func() { err = errors.Join(err, l.Close()) }()
		free = append(free, l.Addr().String())
	}
	return free, nil
}

func awaitReady(ctx context.Context, address string) error {
	for !isReady(ctx, address) {
		if !sched.Pause(ctx, playgroundHeartbeat) {
			return context.Cause(ctx)
		}
	}
	return nil
}

func isReady(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/readyz", nil)
	if err != nil {
		return false
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
