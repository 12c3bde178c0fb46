package cloud

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/doctor"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/sharingtext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// doctorReport holds the options with which doctor sends its result to the control plane.
type doctorReport struct {
	wanted bool
	login  login.Config
}

func addDoctorReport(cmd *cobra.Command) *doctorReport {
	r := &doctorReport{login: login.Default()}
	cmd.Flags().BoolVar(&r.wanted, "report", false, "send the result to the control plane, for requests and access reviews; it logs in as an agent of --group, or else as a member")
	cli.AddUnder(cmd.Flags(), "Connection to the control plane, for --report:", func(f *pflag.FlagSet) { cli.AddLoginFlags(f, &r.login) })
	return r
}

// configured reads variables and the context if doctor needs a connection. Otherwise only flags count.
func (r *doctorReport) configured(d *doctor.Doctor, run func(cmd *cobra.Command) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		if !r.wanted && !cmd.Flags().Changed("print-config") {
			return run(cmd)
		}
		err := cli.Configured(run, func(*cobra.Command) error {
			if err := cli.CheckOneOf(grants.NamedRoles, d.Role); err != nil && r.wanted {
				return fmt.Errorf("--report is for the roles of agents and engines, not for --role %w", err)
			}
			return r.login.Check()
		})(cmd, nil)
		if err != nil && !errors.As(err, &cli.ExitError{}) {
			return cli.ExitError{Code: 3, Err: err}
		}
		return err
	}
}

// send reports the checks.
func (r *doctorReport) send(cmd *cobra.Command, d *doctor.Doctor, checks []preflight.Check) error {
	if !r.wanted {
		return nil
	}
	log, err := cli.NewLogger(cmd)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), cli.Timeout)
	defer cancel()
	proof := sharingtext.Proof(d.Layout.Group, d.Layout.Share, d.Role, cmp.Or(d.ARN, "the machine's own identity")+" at "+d.Bucket, checks)
	if d.Role != grants.Table { // no agent has that role
		err = r.sendAs(ctx, log, "doctor", d.Layout.Cluster, proof)
	}
	if d.Role == grants.Table || errors.Is(err, client.ErrDenied) {
		err = r.sendAs(ctx, log, "", d.Layout.Cluster, proof)
	}
	if err != nil {
		return printable.Error(fmt.Errorf("the result was not reported: %w", err))
	}
	fmt.Fprintln(cmd.ErrOrStderr(), "note: the control plane has the result, and the share's owner sees it")
	return nil
}

// sendAs logs in as an agent of the proof's group or, without an agent's name, as a person.
func (r *doctorReport) sendAs(ctx context.Context, log *slog.Logger, agent, cluster string, p client.Proof) (err error) {
	group, roles := p.Group, []string{p.Role}
	if agent == "" {
		group, roles = "", nil
	}
	config, err := r.login.Client(agent, group, roles)
	if err != nil {
		return err
	}
	config.Patience, config.LeaveStrangers = cli.Timeout, true
	c, err := client.Dial(config, log, prometheus.NewRegistry())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	if status.Cluster != cluster {
		return fmt.Errorf("doctor checked the cluster %s, and this control plane is that of %s (name the right one with --control)", cluster, status.Cluster)
	}
	return c.ReportProof(ctx, p)
}
