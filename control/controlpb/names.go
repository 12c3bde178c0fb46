package controlpb

// gRPC metadata of the control plane's answers.
const (
	// ReadyHeader is sent when the leader has accepted a stream.
	ReadyHeader = "isthmus-ready"
	// RefusedTrailer is sent with an error if the call was certainly not executed.
	RefusedTrailer = "isthmus-refused"
	// NodesTrailer carries the addresses at which agents reach the control nodes, if the answering one doesn't lead. ClusterTrailer carries
	// the id of its cluster.
	NodesTrailer, ClusterTrailer = "isthmus-control-node", "isthmus-cluster-id"
	// RelayTrailer is sent with them if the answering node would pass a connection on to the leader; see RelayRequest.
	RelayTrailer = "isthmus-relay"
	// EndedTrailer is sent with an error if the caller's session has ended.
	EndedTrailer = "isthmus-session-ended"
	// LateTrailer is sent with an error if the call needs another CallId.
	LateTrailer = "isthmus-late"
	// PairedTrailer is sent to people and their tools if the cluster has a standby.
	PairedTrailer = "isthmus-paired"
	// MomentTrailer carries a Moment. It comes with some answers, and with all errors of a leader.
	MomentTrailer = "isthmus-moment-bin"
)

// RelayRequest begins a connection that a node shall pass on to the leader. All further bytes, also those of TLS, are for the leader.
// Neither TLS nor HTTP/2 begins with its first byte.
const RelayRequest = "\x01isthmus-relay\n"

// CallHeader is gRPC metadata of calls that change something. It carries a CallId.
const CallHeader = "isthmus-call-bin"

// IncarnationHeader is gRPC metadata of an agent's calls: the id of its cluster, a slash, and the incarnation of its last login.
const IncarnationHeader = "isthmus-incarnation"

// FeatureLevel is the level that agents of this version announce when they log in: which locations they can read, and which
// rules they apply. Package control describes the levels.
const FeatureLevel = 6

// OldestRules are the rules of version 0.6, the oldest control node that works together with this version; see control.Rules.
const OldestRules = 17
