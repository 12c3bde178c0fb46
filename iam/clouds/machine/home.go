package machine

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// Home is the cloud that vouches for the identity of this process.
type Home string

// The clouds.
const (
	HomeAWS    Home = "AWS"
	HomeGoogle Home = "Google"
	HomeAzure  Home = "Azure"
)

// Variables that name credentials of AWS. A region alone names none.
var awsVariables = []string{
	"AWS_ACCESS_KEY_ID", "AWS_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
}

// NamesAWS reports whether the environment names AWS credentials. Those of EC2 need no name.
func NamesAWS() bool {
	return slices.ContainsFunc(awsVariables, func(name string) bool { return os.Getenv(name) != "" })
}

// HomeOf returns the cloud of the method by which this process logs in to the control plane. If the method belongs to no cloud, it returns
// the one that the environment names, or else the firmware of a virtual machine, or else AWS. It sends no request.
func HomeOf(login string) Home { return homeOf(login, "/sys/class/dmi/id") }

func homeOf(login, firmware string) Home {
	switch login {
	case identity.MethodSigV4, identity.MethodOIDC:
		return HomeAWS
	case identity.MethodGoogle:
		return HomeGoogle
	case identity.MethodAzure:
		return HomeAzure
	}
	switch {
	case NamesAzure(): // only Azure sets these variables, while people set the others elsewhere, too
		return HomeAzure
	case NamesAWS():
		return HomeAWS
	case NamesGoogle():
		return HomeGoogle
	}
	vendor, err := os.ReadFile(filepath.Join(firmware, "sys_vendor"))
	if err != nil {
		return HomeAWS // not a virtual machine, or not Linux
	}
	switch strings.TrimSpace(string(vendor)) {
	case "Google":
		return HomeGoogle
	case "Microsoft Corporation":
		return HomeAzure
	}
	return HomeAWS
}

// TokenFile returns the file with the token of a pod in Azure, which proves the identity of its service account in Kubernetes, or "".
func TokenFile() string { return os.Getenv(federatedToken) }
