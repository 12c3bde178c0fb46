package cli

import (
	"log/slog"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
)

// AddLoginFlags adds the flags that say where the control plane is, and how to log in there.
func AddLoginFlags(f *pflag.FlagSet, l *login.Config) {
	f.StringSliceVar(&l.Addresses, "control", l.Addresses, "addresses of the control plane")
	f.StringVar(&l.CA, "control-ca", l.CA, "PEM file of the authority that signed the control plane's certificate; turns TLS on")
	f.StringVar(&l.Pin, "control-pin", l.Pin, "sha256:HEX of the control plane's certificate or of its authority's, as the control plane prints it; turns TLS on")
	f.BoolVar(&l.Plain, "control-insecure", l.Plain, "use plain text with a control plane on another machine, which must allow it")
	f.StringVar(&l.Method, "login", l.Method, "how to prove the identity: "+strings.Join(login.Methods(), ", "))
	f.StringVar(&l.Cert, "login-cert", l.Cert, "PEM file with the certificate for --login mtls; read again at each login")
	f.StringVar(&l.Key, "login-key", l.Key, "PEM file with its key")
	f.StringVar(&l.Audience, "login-audience", l.Audience, "audience of tokens for --login azure-oidc, as the control plane's --oidc-audience")
	f.StringVar(&l.As, "login-as", l.As, "IAM role or Google service account of your own account to act as, if this machine doesn't have it already")
	f.StringVar(&l.Profile, "login-profile", l.Profile, "AWS profile with which --login aws-sigv4 or aws-oidc logs in (default: the credentials of the environment)")
	f.StringVar(&l.Region, "login-region", l.Region, "region for which --login aws-sigv4 signs, if it is among the control plane's --sts-regions (default: that of the environment)")
}

// DialControl connects to the control plane as an operator.
func DialControl(login *login.Config, log *slog.Logger) (*client.Client, error) {
	config, err := login.Client("", "", nil)
	if err != nil {
		return nil, err
	}
	config.Patience, config.LeaveStrangers = Timeout, true
	return client.Dial(config, log, prometheus.NewRegistry())
}
