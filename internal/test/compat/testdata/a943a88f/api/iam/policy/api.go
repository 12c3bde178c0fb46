package policy

import iam "github.com/isthmusdata/isthmus/iam"
import time "time"

const AccessTag = "isthmus:access"

func AnyPath(arns ...string) []string { panic(0) }

const AzureAudience = "api://AzureADTokenExchange"

func Bucket(s BucketSpec) (Document, error) { panic(0) }

type BucketSpec struct {
	Layout
	NetworkAccounts []string
	Roles           []string
	BreakGlass      []string
	ShareKeys       []string
	PinWriters      []string
	ListedRolesOnly bool
}

const ByARN Mode = "arn"

const ByCondition Mode = "condition"

const Canary = "_isthmus/canary"

func CanaryBody(cluster string) string { panic(0) }

func CheckTables(tables []iam.TableScope) error { panic(0) }

type Conditions map[string]map[string]Strings

func DenyAll() Document { panic(0) }

type Document struct {
	Version   string
	Statement []Statement
}

func (Document) JSON() string    { panic(0) }
func (Document) Indent() string  { panic(0) }
func (Document) Validate() error { panic(0) }

func Endpoint(s EndpointSpec) (Document, error) { panic(0) }

type EndpointSpec struct {
	Partition string
	Region    string
	Buckets   []string
	Account   string
	ECR       bool
}

type Fault struct {
	Field  string
	Reason string
}

type Faults []Fault

func (Faults) Error() string { panic(0) }

const GoogleAudience = "sts.amazonaws.com"

func GroupRoles(cluster string, group string, access iam.Role) string { panic(0) }

func Key(s KeySpec) (Document, error) { panic(0) }

type KeySpec struct {
	Layout
	Encrypt         []string
	Decrypt         []string
	ListedRolesOnly bool
}

func KnownOperator(s string) bool { panic(0) }

type Layout struct {
	Partition                string
	Bucket                   string
	Prefix                   string
	Cluster                  string
	Share                    string
	Group                    string
	Region                   string
	KMSKey                   string
	Account                  string
	Multipart                bool
	WithoutConditionalWrites bool
}

func (Layout) Key(below string) string             { panic(0) }
func (Layout) BucketARN() string                   { panic(0) }
func (Layout) ObjectARN(below string) string       { panic(0) }
func (Layout) TablesKey(below string) string       { panic(0) }
func (Layout) AccessTagValue(role iam.Role) string { panic(0) }

const LimitBucket = 20480

const LimitEndpoint = 20480

const LimitKey = 32768

const LimitPermission = 10240

const LimitSession = 2048

const LimitTrust = 2048

func MSK(clusterARN string, topics []string) (Document, error) { panic(0) }

func MergeTables(tables []iam.TableScope) []iam.TableScope { panic(0) }

type Mode string

const Outside = "_outside/canary"

func Parse(b []byte) (Document, error) { panic(0) }

func PartitionOf(region string) string { panic(0) }

func Partitions() []string { panic(0) }

func Permission(role iam.Role, l Layout) (Document, error) { panic(0) }

const Pin = "meta/pin"

type Principal struct {
	Everybody bool
	AWS       Strings
	Federated Strings
	Service   Strings
}

func (Principal) MarshalJSON() ([]byte, error)  { panic(0) }
func (*Principal) UnmarshalJSON(b []byte) error { panic(0) }

const Probes = "_preflight/"

func RevokeBefore(t time.Time) Document { panic(0) }

func Session(role iam.Role, l Layout) (Document, error) { panic(0) }

func Source(s SourceSpec) (Document, error) { panic(0) }

type SourceSpec struct {
	Roles   []string
	Cluster string
	Azure   bool
}

func SplitOperator(s string) (set string, operator string, ifExists bool) { panic(0) }

type Statement struct {
	Sid         string
	Effect      string
	Principal   *Principal
	Action      Strings
	NotAction   Strings
	Resource    Strings
	NotResource Strings
	Condition   Conditions
}

type Strings []string

func (*Strings) UnmarshalJSON(b []byte) error { panic(0) }

func TablePermission(l Layout, tables []iam.TableScope) (Document, error) { panic(0) }

func TableSession(l Layout, tables []iam.TableScope) (Document, error) { panic(0) }

func TableTags(l Layout, tables []iam.TableScope) map[string]string { panic(0) }

func TableTrust(s TableTrustSpec) (Document, error) { panic(0) }

type TableTrustSpec struct {
	TrustSpec
	Catalogs   []string
	ForConsole bool
}

func Trust(s TrustSpec) (Document, error) { panic(0) }

type TrustSpec struct {
	Mode              Mode
	Principals        []string
	ExternalID        string
	Group             string
	OrgID             string
	SourceVPCEs       []string
	AllowSessionTags  bool
	AllowPodTags      bool
	GoogleIDs         []string
	GoogleAudience    string
	AzureIdentities   []string
	AzureAudience     string
	Account           string
	Partition         string
	NetworkAccounts   []string
	WithoutExternalID bool
}

func UngrantedTags(l Layout, tags map[string]string, granted []iam.TableScope) (keys []string, err error) {
	panic(0)
}

func UntagSession(l Layout) (Document, error) { panic(0) }

const Version = "2012-10-17"
