package controlpb

import context "context"
import grpc "google.golang.org/grpc"
import protoreflect "google.golang.org/protobuf/reflect/protoreflect"

type AbortedTransaction struct {
	Producer int64
	First    int64
	Last     int64
	_        func() // unexported fields, which can't be compared
}

func (*AbortedTransaction) Reset()                             { panic(0) }
func (*AbortedTransaction) String() string                     { panic(0) }
func (*AbortedTransaction) ProtoMessage()                      { panic(0) }
func (*AbortedTransaction) ProtoReflect() protoreflect.Message { panic(0) }
func (*AbortedTransaction) Descriptor() ([]byte, []int)        { panic(0) }
func (*AbortedTransaction) GetProducer() int64                 { panic(0) }
func (*AbortedTransaction) GetFirst() int64                    { panic(0) }
func (*AbortedTransaction) GetLast() int64                     { panic(0) }

type ActivityRequest struct {
	Topics         int32
	ConsumerGroups int32
	_              func() // unexported fields, which can't be compared
}

func (*ActivityRequest) Reset()                             { panic(0) }
func (*ActivityRequest) String() string                     { panic(0) }
func (*ActivityRequest) ProtoMessage()                      { panic(0) }
func (*ActivityRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ActivityRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ActivityRequest) GetTopics() int32                   { panic(0) }
func (*ActivityRequest) GetConsumerGroups() int32           { panic(0) }

type ActivityResponse struct {
	Topics              []*TopicActivity
	ConsumerGroups      []*ConsumerGroupLag
	ConsumerGroupsTotal int64
	_                   func() // unexported fields, which can't be compared
}

func (*ActivityResponse) Reset()                                 { panic(0) }
func (*ActivityResponse) String() string                         { panic(0) }
func (*ActivityResponse) ProtoMessage()                          { panic(0) }
func (*ActivityResponse) ProtoReflect() protoreflect.Message     { panic(0) }
func (*ActivityResponse) Descriptor() ([]byte, []int)            { panic(0) }
func (*ActivityResponse) GetTopics() []*TopicActivity            { panic(0) }
func (*ActivityResponse) GetConsumerGroups() []*ConsumerGroupLag { panic(0) }
func (*ActivityResponse) GetConsumerGroupsTotal() int64          { panic(0) }

type AgentGroup struct {
	Name  string
	Roles []string
	Zones []string
	Note  string
	Quota *Quota
	_     func() // unexported fields, which can't be compared
}

func (*AgentGroup) Reset()                             { panic(0) }
func (*AgentGroup) String() string                     { panic(0) }
func (*AgentGroup) ProtoMessage()                      { panic(0) }
func (*AgentGroup) ProtoReflect() protoreflect.Message { panic(0) }
func (*AgentGroup) Descriptor() ([]byte, []int)        { panic(0) }
func (*AgentGroup) GetName() string                    { panic(0) }
func (*AgentGroup) GetRoles() []string                 { panic(0) }
func (*AgentGroup) GetZones() []string                 { panic(0) }
func (*AgentGroup) GetNote() string                    { panic(0) }
func (*AgentGroup) GetQuota() *Quota                   { panic(0) }

type AgentStatus struct {
	Agent        string
	Session      uint64
	Group        string
	Roles        []string
	Zone         string
	NodeId       int32
	KafkaAddress string
	Version      string
	Throughput   *Throughput
	Faults       []*ShareFault
	_            func() // unexported fields, which can't be compared
}

func (*AgentStatus) Reset()                             { panic(0) }
func (*AgentStatus) String() string                     { panic(0) }
func (*AgentStatus) ProtoMessage()                      { panic(0) }
func (*AgentStatus) ProtoReflect() protoreflect.Message { panic(0) }
func (*AgentStatus) Descriptor() ([]byte, []int)        { panic(0) }
func (*AgentStatus) GetAgent() string                   { panic(0) }
func (*AgentStatus) GetSession() uint64                 { panic(0) }
func (*AgentStatus) GetGroup() string                   { panic(0) }
func (*AgentStatus) GetRoles() []string                 { panic(0) }
func (*AgentStatus) GetZone() string                    { panic(0) }
func (*AgentStatus) GetNodeId() int32                   { panic(0) }
func (*AgentStatus) GetKafkaAddress() string            { panic(0) }
func (*AgentStatus) GetVersion() string                 { panic(0) }
func (*AgentStatus) GetThroughput() *Throughput         { panic(0) }
func (*AgentStatus) GetFaults() []*ShareFault           { panic(0) }

type AlterTopicConfigCommand struct {
	Id     []byte
	Config map[string]string
	_      func() // unexported fields, which can't be compared
}

func (*AlterTopicConfigCommand) Reset()                             { panic(0) }
func (*AlterTopicConfigCommand) String() string                     { panic(0) }
func (*AlterTopicConfigCommand) ProtoMessage()                      { panic(0) }
func (*AlterTopicConfigCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*AlterTopicConfigCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*AlterTopicConfigCommand) GetId() []byte                      { panic(0) }
func (*AlterTopicConfigCommand) GetConfig() map[string]string       { panic(0) }

type AnnounceNodeCommand struct {
	Node  string
	Rules uint32
	Gone  bool
	_     func() // unexported fields, which can't be compared
}

func (*AnnounceNodeCommand) Reset()                             { panic(0) }
func (*AnnounceNodeCommand) String() string                     { panic(0) }
func (*AnnounceNodeCommand) ProtoMessage()                      { panic(0) }
func (*AnnounceNodeCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*AnnounceNodeCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*AnnounceNodeCommand) GetNode() string                    { panic(0) }
func (*AnnounceNodeCommand) GetRules() uint32                   { panic(0) }
func (*AnnounceNodeCommand) GetGone() bool                      { panic(0) }

type AuditCommand struct {
	Events []*AuditEvent
	_      func() // unexported fields, which can't be compared
}

func (*AuditCommand) Reset()                             { panic(0) }
func (*AuditCommand) String() string                     { panic(0) }
func (*AuditCommand) ProtoMessage()                      { panic(0) }
func (*AuditCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuditCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuditCommand) GetEvents() []*AuditEvent           { panic(0) }

type AuditEvent struct {
	Number   uint64
	Time     int64
	Kind     string
	Identity string
	Binding  string
	Group    string
	Agent    string
	Grant    string
	Share    string
	Topic    string
	Bytes    int64
	Records  int64
	Detail   string
	_        func() // unexported fields, which can't be compared
}

func (*AuditEvent) Reset()                             { panic(0) }
func (*AuditEvent) String() string                     { panic(0) }
func (*AuditEvent) ProtoMessage()                      { panic(0) }
func (*AuditEvent) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuditEvent) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuditEvent) GetNumber() uint64                  { panic(0) }
func (*AuditEvent) GetTime() int64                     { panic(0) }
func (*AuditEvent) GetKind() string                    { panic(0) }
func (*AuditEvent) GetIdentity() string                { panic(0) }
func (*AuditEvent) GetBinding() string                 { panic(0) }
func (*AuditEvent) GetGroup() string                   { panic(0) }
func (*AuditEvent) GetAgent() string                   { panic(0) }
func (*AuditEvent) GetGrant() string                   { panic(0) }
func (*AuditEvent) GetShare() string                   { panic(0) }
func (*AuditEvent) GetTopic() string                   { panic(0) }
func (*AuditEvent) GetBytes() int64                    { panic(0) }
func (*AuditEvent) GetRecords() int64                  { panic(0) }
func (*AuditEvent) GetDetail() string                  { panic(0) }

type AuditRequest struct {
	Group string
	Share string
	Topic string
	Since int64
	Until int64
	Limit int32
	After uint64
	_     func() // unexported fields, which can't be compared
}

func (*AuditRequest) Reset()                             { panic(0) }
func (*AuditRequest) String() string                     { panic(0) }
func (*AuditRequest) ProtoMessage()                      { panic(0) }
func (*AuditRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuditRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuditRequest) GetGroup() string                   { panic(0) }
func (*AuditRequest) GetShare() string                   { panic(0) }
func (*AuditRequest) GetTopic() string                   { panic(0) }
func (*AuditRequest) GetSince() int64                    { panic(0) }
func (*AuditRequest) GetUntil() int64                    { panic(0) }
func (*AuditRequest) GetLimit() int32                    { panic(0) }
func (*AuditRequest) GetAfter() uint64                   { panic(0) }

type AuditResponse struct {
	Events []*AuditEvent
	More   bool
	_      func() // unexported fields, which can't be compared
}

func (*AuditResponse) Reset()                             { panic(0) }
func (*AuditResponse) String() string                     { panic(0) }
func (*AuditResponse) ProtoMessage()                      { panic(0) }
func (*AuditResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuditResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuditResponse) GetEvents() []*AuditEvent           { panic(0) }
func (*AuditResponse) GetMore() bool                      { panic(0) }

type AuthServiceClient interface {
	Authenticate(ctx context.Context, in *AuthenticateRequest, opts ...grpc.CallOption) (*AuthenticateResponse, error)
	Begin(ctx context.Context, in *BeginRequest, opts ...grpc.CallOption) (*BeginResponse, error)
}

type AuthServiceServer interface {
	Authenticate(context.Context, *AuthenticateRequest) (*AuthenticateResponse, error)
	Begin(context.Context, *BeginRequest) (*BeginResponse, error)
	mustEmbedUnimplementedAuthServiceServer()
}

const AuthService_Authenticate_FullMethodName = "/isthmus.control.v1.AuthService/Authenticate"

const AuthService_Begin_FullMethodName = "/isthmus.control.v1.AuthService/Begin"

var AuthService_ServiceDesc grpc.ServiceDesc

type AuthenticateRequest struct {
	Method string
	Nonce  []byte
	Proof  []byte
	Group  string
	Agent  string
	Roles  []string
	Csr    []byte
	_      func() // unexported fields, which can't be compared
}

func (*AuthenticateRequest) Reset()                             { panic(0) }
func (*AuthenticateRequest) String() string                     { panic(0) }
func (*AuthenticateRequest) ProtoMessage()                      { panic(0) }
func (*AuthenticateRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuthenticateRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuthenticateRequest) GetMethod() string                  { panic(0) }
func (*AuthenticateRequest) GetNonce() []byte                   { panic(0) }
func (*AuthenticateRequest) GetProof() []byte                   { panic(0) }
func (*AuthenticateRequest) GetGroup() string                   { panic(0) }
func (*AuthenticateRequest) GetAgent() string                   { panic(0) }
func (*AuthenticateRequest) GetRoles() []string                 { panic(0) }
func (*AuthenticateRequest) GetCsr() []byte                     { panic(0) }

type AuthenticateResponse struct {
	Token            string
	Expires          int64
	RenewMs          int64
	Identity         string
	Binding          string
	Certificate      []byte
	Authority        []byte
	CertificateEpoch uint64
	_                func() // unexported fields, which can't be compared
}

func (*AuthenticateResponse) Reset()                             { panic(0) }
func (*AuthenticateResponse) String() string                     { panic(0) }
func (*AuthenticateResponse) ProtoMessage()                      { panic(0) }
func (*AuthenticateResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuthenticateResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuthenticateResponse) GetToken() string                   { panic(0) }
func (*AuthenticateResponse) GetExpires() int64                  { panic(0) }
func (*AuthenticateResponse) GetRenewMs() int64                  { panic(0) }
func (*AuthenticateResponse) GetIdentity() string                { panic(0) }
func (*AuthenticateResponse) GetBinding() string                 { panic(0) }
func (*AuthenticateResponse) GetCertificate() []byte             { panic(0) }
func (*AuthenticateResponse) GetAuthority() []byte               { panic(0) }
func (*AuthenticateResponse) GetCertificateEpoch() uint64        { panic(0) }

type BackupRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*BackupRequest) Reset()                             { panic(0) }
func (*BackupRequest) String() string                     { panic(0) }
func (*BackupRequest) ProtoMessage()                      { panic(0) }
func (*BackupRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*BackupRequest) Descriptor() ([]byte, []int)        { panic(0) }

type BackupResponse struct {
	Data []byte
	_    func() // unexported fields, which can't be compared
}

func (*BackupResponse) Reset()                             { panic(0) }
func (*BackupResponse) String() string                     { panic(0) }
func (*BackupResponse) ProtoMessage()                      { panic(0) }
func (*BackupResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*BackupResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*BackupResponse) GetData() []byte                    { panic(0) }

type BeginRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*BeginRequest) Reset()                             { panic(0) }
func (*BeginRequest) String() string                     { panic(0) }
func (*BeginRequest) ProtoMessage()                      { panic(0) }
func (*BeginRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*BeginRequest) Descriptor() ([]byte, []int)        { panic(0) }

type BeginResponse struct {
	Cluster   string
	ClusterId string
	Nonce     []byte
	Methods   []string
	Time      int64
	_         func() // unexported fields, which can't be compared
}

func (*BeginResponse) Reset()                             { panic(0) }
func (*BeginResponse) String() string                     { panic(0) }
func (*BeginResponse) ProtoMessage()                      { panic(0) }
func (*BeginResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*BeginResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*BeginResponse) GetCluster() string                 { panic(0) }
func (*BeginResponse) GetClusterId() string               { panic(0) }
func (*BeginResponse) GetNonce() []byte                   { panic(0) }
func (*BeginResponse) GetMethods() []string               { panic(0) }
func (*BeginResponse) GetTime() int64                     { panic(0) }

type Binding struct {
	Name       string
	Match      *Match
	Group      string
	Roles      []string
	Shares     []string
	IdPrefixes []string
	Admin      bool
	MaxAgents  int32
	_          func() // unexported fields, which can't be compared
}

func (*Binding) Reset()                             { panic(0) }
func (*Binding) String() string                     { panic(0) }
func (*Binding) ProtoMessage()                      { panic(0) }
func (*Binding) ProtoReflect() protoreflect.Message { panic(0) }
func (*Binding) Descriptor() ([]byte, []int)        { panic(0) }
func (*Binding) GetName() string                    { panic(0) }
func (*Binding) GetMatch() *Match                   { panic(0) }
func (*Binding) GetGroup() string                   { panic(0) }
func (*Binding) GetRoles() []string                 { panic(0) }
func (*Binding) GetShares() []string                { panic(0) }
func (*Binding) GetIdPrefixes() []string            { panic(0) }
func (*Binding) GetAdmin() bool                     { panic(0) }
func (*Binding) GetMaxAgents() int32                { panic(0) }

type BucketTokenRequest struct {
	Session uint64
	Share   string
	Role    string
	_       func() // unexported fields, which can't be compared
}

func (*BucketTokenRequest) Reset()                             { panic(0) }
func (*BucketTokenRequest) String() string                     { panic(0) }
func (*BucketTokenRequest) ProtoMessage()                      { panic(0) }
func (*BucketTokenRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*BucketTokenRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*BucketTokenRequest) GetSession() uint64                 { panic(0) }
func (*BucketTokenRequest) GetShare() string                   { panic(0) }
func (*BucketTokenRequest) GetRole() string                    { panic(0) }

type BucketTokenResponse struct {
	Token  string
	LifeMs int64
	_      func() // unexported fields, which can't be compared
}

func (*BucketTokenResponse) Reset()                             { panic(0) }
func (*BucketTokenResponse) String() string                     { panic(0) }
func (*BucketTokenResponse) ProtoMessage()                      { panic(0) }
func (*BucketTokenResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*BucketTokenResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*BucketTokenResponse) GetToken() string                   { panic(0) }
func (*BucketTokenResponse) GetLifeMs() int64                   { panic(0) }

type CallAllRequest struct {
	Calls []*CallRequest
	_     func() // unexported fields, which can't be compared
}

func (*CallAllRequest) Reset()                             { panic(0) }
func (*CallAllRequest) String() string                     { panic(0) }
func (*CallAllRequest) ProtoMessage()                      { panic(0) }
func (*CallAllRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CallAllRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CallAllRequest) GetCalls() []*CallRequest           { panic(0) }

type CallAllResponse struct {
	Answers []*CallResponse
	_       func() // unexported fields, which can't be compared
}

func (*CallAllResponse) Reset()                             { panic(0) }
func (*CallAllResponse) String() string                     { panic(0) }
func (*CallAllResponse) ProtoMessage()                      { panic(0) }
func (*CallAllResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CallAllResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CallAllResponse) GetAnswers() []*CallResponse        { panic(0) }

const CallHeader = "isthmus-call-bin"

type CallId struct {
	Caller  uint64
	Slot    uint32
	Number  uint64
	Term    uint64
	UntilMs int64
	_       func() // unexported fields, which can't be compared
}

func (*CallId) Reset()                             { panic(0) }
func (*CallId) String() string                     { panic(0) }
func (*CallId) ProtoMessage()                      { panic(0) }
func (*CallId) ProtoReflect() protoreflect.Message { panic(0) }
func (*CallId) Descriptor() ([]byte, []int)        { panic(0) }
func (*CallId) GetCaller() uint64                  { panic(0) }
func (*CallId) GetSlot() uint32                    { panic(0) }
func (*CallId) GetNumber() uint64                  { panic(0) }
func (*CallId) GetTerm() uint64                    { panic(0) }
func (*CallId) GetUntilMs() int64                  { panic(0) }

type CallRequest struct {
	Session    uint64
	Key        int32
	Version    int32
	Body       []byte
	ClientId   string
	ClientHost string
	Principal  string
	Checked    bool
	Replaces   *ProducerEpoch
	Id         *CallId
	_          func() // unexported fields, which can't be compared
}

func (*CallRequest) Reset()                             { panic(0) }
func (*CallRequest) String() string                     { panic(0) }
func (*CallRequest) ProtoMessage()                      { panic(0) }
func (*CallRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CallRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CallRequest) GetSession() uint64                 { panic(0) }
func (*CallRequest) GetKey() int32                      { panic(0) }
func (*CallRequest) GetVersion() int32                  { panic(0) }
func (*CallRequest) GetBody() []byte                    { panic(0) }
func (*CallRequest) GetClientId() string                { panic(0) }
func (*CallRequest) GetClientHost() string              { panic(0) }
func (*CallRequest) GetPrincipal() string               { panic(0) }
func (*CallRequest) GetChecked() bool                   { panic(0) }
func (*CallRequest) GetReplaces() *ProducerEpoch        { panic(0) }
func (*CallRequest) GetId() *CallId                     { panic(0) }

type CallResponse struct {
	Body     []byte
	Replaces *ProducerEpoch
	_        func() // unexported fields, which can't be compared
}

func (*CallResponse) Reset()                             { panic(0) }
func (*CallResponse) String() string                     { panic(0) }
func (*CallResponse) ProtoMessage()                      { panic(0) }
func (*CallResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CallResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CallResponse) GetBody() []byte                    { panic(0) }
func (*CallResponse) GetReplaces() *ProducerEpoch        { panic(0) }

type ChangeRequest struct {
	Change *WallChange
	More   []*WallChange
	_      func() // unexported fields, which can't be compared
}

func (*ChangeRequest) Reset()                             { panic(0) }
func (*ChangeRequest) String() string                     { panic(0) }
func (*ChangeRequest) ProtoMessage()                      { panic(0) }
func (*ChangeRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeRequest) GetChange() *WallChange             { panic(0) }
func (*ChangeRequest) GetMore() []*WallChange             { panic(0) }

type ChangeResponse struct {
	Error  int32
	Reason string
	More   []*ChangeResponse
	_      func() // unexported fields, which can't be compared
}

func (*ChangeResponse) Reset()                             { panic(0) }
func (*ChangeResponse) String() string                     { panic(0) }
func (*ChangeResponse) ProtoMessage()                      { panic(0) }
func (*ChangeResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeResponse) GetError() int32                    { panic(0) }
func (*ChangeResponse) GetReason() string                  { panic(0) }
func (*ChangeResponse) GetMore() []*ChangeResponse         { panic(0) }

type ChangeWallsCommand struct {
	Change    *WallChange
	Identity  string
	GossipKey []byte
	_         func() // unexported fields, which can't be compared
}

func (*ChangeWallsCommand) Reset()                             { panic(0) }
func (*ChangeWallsCommand) String() string                     { panic(0) }
func (*ChangeWallsCommand) ProtoMessage()                      { panic(0) }
func (*ChangeWallsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeWallsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeWallsCommand) GetChange() *WallChange             { panic(0) }
func (*ChangeWallsCommand) GetIdentity() string                { panic(0) }
func (*ChangeWallsCommand) GetGossipKey() []byte               { panic(0) }

func Changes(key int32) bool { panic(0) }

const ClusterTrailer = "isthmus-cluster-id"

type Command struct {
	Time int64
	Op   isCommand_Op
	_    func() // unexported fields, which can't be compared
}

func (*Command) Reset()                                        { panic(0) }
func (*Command) String() string                                { panic(0) }
func (*Command) ProtoMessage()                                 { panic(0) }
func (*Command) ProtoReflect() protoreflect.Message            { panic(0) }
func (*Command) Descriptor() ([]byte, []int)                   { panic(0) }
func (*Command) GetTime() int64                                { panic(0) }
func (*Command) GetOp() isCommand_Op                           { panic(0) }
func (*Command) GetCommit() *CommitRequest                     { panic(0) }
func (*Command) GetLogin() *LoginCommand                       { panic(0) }
func (*Command) GetEndSession() *EndSessionRequest             { panic(0) }
func (*Command) GetCreateTopic() *CreateTopicCommand           { panic(0) }
func (*Command) GetDeleteTopic() *DeleteTopicCommand           { panic(0) }
func (*Command) GetCreatePartitions() *CreatePartitionsCommand { panic(0) }
func (*Command) GetAlterTopicConfig() *AlterTopicConfigCommand { panic(0) }
func (*Command) GetInitProducer() *InitProducerCommand         { panic(0) }
func (*Command) GetCommitOffsets() *CommitOffsetsCommand       { panic(0) }
func (*Command) GetSyncGroup() *SyncGroupCommand               { panic(0) }
func (*Command) GetDeleteGroup() *DeleteGroupCommand           { panic(0) }
func (*Command) GetElect() *ElectCommand                       { panic(0) }
func (*Command) GetTick() *TickCommand                         { panic(0) }
func (*Command) GetCreateShare() *CreateShareCommand           { panic(0) }
func (*Command) GetConfirmClock() *ConfirmClockCommand         { panic(0) }
func (*Command) GetDeleteOffsets() *DeleteOffsetsCommand       { panic(0) }
func (*Command) GetChangeWalls() *ChangeWallsCommand           { panic(0) }
func (*Command) GetConsumeToken() *ConsumeTokenCommand         { panic(0) }
func (*Command) GetRotateKeys() *RotateKeysCommand             { panic(0) }
func (*Command) GetAudit() *AuditCommand                       { panic(0) }
func (*Command) GetMeter() *MeterCommand                       { panic(0) }
func (*Command) GetDeleteRecords() *DeleteRecordsCommand       { panic(0) }
func (*Command) GetRestoreTopic() *RestoreTopicCommand         { panic(0) }
func (*Command) GetPurgeTopic() *PurgeTopicCommand             { panic(0) }
func (*Command) GetLeaseTask() *LeaseTaskCommand               { panic(0) }
func (*Command) GetFinishTask() *FinishTaskCommand             { panic(0) }
func (*Command) GetQueueOrphans() *QueueOrphansCommand         { panic(0) }
func (*Command) GetAnnounceNode() *AnnounceNodeCommand         { panic(0) }
func (*Command) GetInitTransactions() *InitTransactionsCommand { panic(0) }
func (*Command) GetJoinTransaction() *JoinTransactionCommand   { panic(0) }
func (*Command) GetEndTransaction() *EndTransactionCommand     { panic(0) }

type Command_AlterTopicConfig struct {
	AlterTopicConfig *AlterTopicConfigCommand
}

type Command_AnnounceNode struct {
	AnnounceNode *AnnounceNodeCommand
}

type Command_Audit struct {
	Audit *AuditCommand
}

type Command_ChangeWalls struct {
	ChangeWalls *ChangeWallsCommand
}

type Command_Commit struct {
	Commit *CommitRequest
}

type Command_CommitOffsets struct {
	CommitOffsets *CommitOffsetsCommand
}

type Command_ConfirmClock struct {
	ConfirmClock *ConfirmClockCommand
}

type Command_ConsumeToken struct {
	ConsumeToken *ConsumeTokenCommand
}

type Command_CreatePartitions struct {
	CreatePartitions *CreatePartitionsCommand
}

type Command_CreateShare struct {
	CreateShare *CreateShareCommand
}

type Command_CreateTopic struct {
	CreateTopic *CreateTopicCommand
}

type Command_DeleteGroup struct {
	DeleteGroup *DeleteGroupCommand
}

type Command_DeleteOffsets struct {
	DeleteOffsets *DeleteOffsetsCommand
}

type Command_DeleteRecords struct {
	DeleteRecords *DeleteRecordsCommand
}

type Command_DeleteTopic struct {
	DeleteTopic *DeleteTopicCommand
}

type Command_Elect struct {
	Elect *ElectCommand
}

type Command_EndSession struct {
	EndSession *EndSessionRequest
}

type Command_EndTransaction struct {
	EndTransaction *EndTransactionCommand
}

type Command_FinishTask struct {
	FinishTask *FinishTaskCommand
}

type Command_InitProducer struct {
	InitProducer *InitProducerCommand
}

type Command_InitTransactions struct {
	InitTransactions *InitTransactionsCommand
}

type Command_JoinTransaction struct {
	JoinTransaction *JoinTransactionCommand
}

type Command_LeaseTask struct {
	LeaseTask *LeaseTaskCommand
}

type Command_Login struct {
	Login *LoginCommand
}

type Command_Meter struct {
	Meter *MeterCommand
}

type Command_PurgeTopic struct {
	PurgeTopic *PurgeTopicCommand
}

type Command_QueueOrphans struct {
	QueueOrphans *QueueOrphansCommand
}

type Command_RestoreTopic struct {
	RestoreTopic *RestoreTopicCommand
}

type Command_RotateKeys struct {
	RotateKeys *RotateKeysCommand
}

type Command_SyncGroup struct {
	SyncGroup *SyncGroupCommand
}

type Command_Tick struct {
	Tick *TickCommand
}

type CommitOffsetsCommand struct {
	Offsets []*GroupOffset
	_       func() // unexported fields, which can't be compared
}

func (*CommitOffsetsCommand) Reset()                             { panic(0) }
func (*CommitOffsetsCommand) String() string                     { panic(0) }
func (*CommitOffsetsCommand) ProtoMessage()                      { panic(0) }
func (*CommitOffsetsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*CommitOffsetsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*CommitOffsetsCommand) GetOffsets() []*GroupOffset         { panic(0) }

type CommitRequest struct {
	Session   uint64
	Share     string
	Sequence  uint64
	After     uint64
	Abandoned []uint64
	Nonce     []byte
	Losers    [][]byte
	Acked     uint64
	Manifest  []byte
	_         func() // unexported fields, which can't be compared
}

func (*CommitRequest) Reset()                             { panic(0) }
func (*CommitRequest) String() string                     { panic(0) }
func (*CommitRequest) ProtoMessage()                      { panic(0) }
func (*CommitRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CommitRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CommitRequest) GetSession() uint64                 { panic(0) }
func (*CommitRequest) GetShare() string                   { panic(0) }
func (*CommitRequest) GetSequence() uint64                { panic(0) }
func (*CommitRequest) GetAfter() uint64                   { panic(0) }
func (*CommitRequest) GetAbandoned() []uint64             { panic(0) }
func (*CommitRequest) GetNonce() []byte                   { panic(0) }
func (*CommitRequest) GetLosers() [][]byte                { panic(0) }
func (*CommitRequest) GetAcked() uint64                   { panic(0) }
func (*CommitRequest) GetManifest() []byte                { panic(0) }

type CommitResponse struct {
	Session  uint64
	Share    string
	Sequence uint64
	Outcome  uint32
	Answers  []byte
	Last     uint64
	_        func() // unexported fields, which can't be compared
}

func (*CommitResponse) Reset()                             { panic(0) }
func (*CommitResponse) String() string                     { panic(0) }
func (*CommitResponse) ProtoMessage()                      { panic(0) }
func (*CommitResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CommitResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CommitResponse) GetSession() uint64                 { panic(0) }
func (*CommitResponse) GetShare() string                   { panic(0) }
func (*CommitResponse) GetSequence() uint64                { panic(0) }
func (*CommitResponse) GetOutcome() uint32                 { panic(0) }
func (*CommitResponse) GetAnswers() []byte                 { panic(0) }
func (*CommitResponse) GetLast() uint64                    { panic(0) }

type CompactedObject struct {
	Nonce []byte
	Size  uint32
	_     func() // unexported fields, which can't be compared
}

func (*CompactedObject) Reset()                             { panic(0) }
func (*CompactedObject) String() string                     { panic(0) }
func (*CompactedObject) ProtoMessage()                      { panic(0) }
func (*CompactedObject) ProtoReflect() protoreflect.Message { panic(0) }
func (*CompactedObject) Descriptor() ([]byte, []int)        { panic(0) }
func (*CompactedObject) GetNonce() []byte                   { panic(0) }
func (*CompactedObject) GetSize() uint32                    { panic(0) }

type CompactedPartition struct {
	Partition  *Partition
	End        int64
	Removed    int64
	Tombstones bool
	_          func() // unexported fields, which can't be compared
}

func (*CompactedPartition) Reset()                             { panic(0) }
func (*CompactedPartition) String() string                     { panic(0) }
func (*CompactedPartition) ProtoMessage()                      { panic(0) }
func (*CompactedPartition) ProtoReflect() protoreflect.Message { panic(0) }
func (*CompactedPartition) Descriptor() ([]byte, []int)        { panic(0) }
func (*CompactedPartition) GetPartition() *Partition           { panic(0) }
func (*CompactedPartition) GetEnd() int64                      { panic(0) }
func (*CompactedPartition) GetRemoved() int64                  { panic(0) }
func (*CompactedPartition) GetTombstones() bool                { panic(0) }

type CompactedRange struct {
	Partition    *Partition
	Base         int64
	Offsets      uint32
	Inputs       uint64
	Records      uint32
	Position     uint32
	Length       uint32
	MaxTimestamp int64
	Output       uint32
	_            func() // unexported fields, which can't be compared
}

func (*CompactedRange) Reset()                             { panic(0) }
func (*CompactedRange) String() string                     { panic(0) }
func (*CompactedRange) ProtoMessage()                      { panic(0) }
func (*CompactedRange) ProtoReflect() protoreflect.Message { panic(0) }
func (*CompactedRange) Descriptor() ([]byte, []int)        { panic(0) }
func (*CompactedRange) GetPartition() *Partition           { panic(0) }
func (*CompactedRange) GetBase() int64                     { panic(0) }
func (*CompactedRange) GetOffsets() uint32                 { panic(0) }
func (*CompactedRange) GetInputs() uint64                  { panic(0) }
func (*CompactedRange) GetRecords() uint32                 { panic(0) }
func (*CompactedRange) GetPosition() uint32                { panic(0) }
func (*CompactedRange) GetLength() uint32                  { panic(0) }
func (*CompactedRange) GetMaxTimestamp() int64             { panic(0) }
func (*CompactedRange) GetOutput() uint32                  { panic(0) }

type CompactionRun struct {
	Partition  *Partition
	Extents    []*Extent
	Dirty      int64
	Tombstones int64
	Aborted    []*AbortedTransaction
	_          func() // unexported fields, which can't be compared
}

func (*CompactionRun) Reset()                             { panic(0) }
func (*CompactionRun) String() string                     { panic(0) }
func (*CompactionRun) ProtoMessage()                      { panic(0) }
func (*CompactionRun) ProtoReflect() protoreflect.Message { panic(0) }
func (*CompactionRun) Descriptor() ([]byte, []int)        { panic(0) }
func (*CompactionRun) GetPartition() *Partition           { panic(0) }
func (*CompactionRun) GetExtents() []*Extent              { panic(0) }
func (*CompactionRun) GetDirty() int64                    { panic(0) }
func (*CompactionRun) GetTombstones() int64               { panic(0) }
func (*CompactionRun) GetAborted() []*AbortedTransaction  { panic(0) }

type ConfirmClockCommand struct {
	_ func() // unexported fields, which can't be compared
}

func (*ConfirmClockCommand) Reset()                             { panic(0) }
func (*ConfirmClockCommand) String() string                     { panic(0) }
func (*ConfirmClockCommand) ProtoMessage()                      { panic(0) }
func (*ConfirmClockCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConfirmClockCommand) Descriptor() ([]byte, []int)        { panic(0) }

type ConfirmClockRequest struct {
	Session uint64
	_       func() // unexported fields, which can't be compared
}

func (*ConfirmClockRequest) Reset()                             { panic(0) }
func (*ConfirmClockRequest) String() string                     { panic(0) }
func (*ConfirmClockRequest) ProtoMessage()                      { panic(0) }
func (*ConfirmClockRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConfirmClockRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ConfirmClockRequest) GetSession() uint64                 { panic(0) }

type ConfirmClockResponse struct {
	Time int64
	_    func() // unexported fields, which can't be compared
}

func (*ConfirmClockResponse) Reset()                             { panic(0) }
func (*ConfirmClockResponse) String() string                     { panic(0) }
func (*ConfirmClockResponse) ProtoMessage()                      { panic(0) }
func (*ConfirmClockResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConfirmClockResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ConfirmClockResponse) GetTime() int64                     { panic(0) }

type ConfirmRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*ConfirmRequest) Reset()                             { panic(0) }
func (*ConfirmRequest) String() string                     { panic(0) }
func (*ConfirmRequest) ProtoMessage()                      { panic(0) }
func (*ConfirmRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConfirmRequest) Descriptor() ([]byte, []int)        { panic(0) }

type ConfirmResponse struct {
	Index uint64
	_     func() // unexported fields, which can't be compared
}

func (*ConfirmResponse) Reset()                             { panic(0) }
func (*ConfirmResponse) String() string                     { panic(0) }
func (*ConfirmResponse) ProtoMessage()                      { panic(0) }
func (*ConfirmResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConfirmResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ConfirmResponse) GetIndex() uint64                   { panic(0) }

type ConsumeTokenCommand struct {
	Hash  []byte
	Agent string
	Uri   string
	_     func() // unexported fields, which can't be compared
}

func (*ConsumeTokenCommand) Reset()                             { panic(0) }
func (*ConsumeTokenCommand) String() string                     { panic(0) }
func (*ConsumeTokenCommand) ProtoMessage()                      { panic(0) }
func (*ConsumeTokenCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConsumeTokenCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*ConsumeTokenCommand) GetHash() []byte                    { panic(0) }
func (*ConsumeTokenCommand) GetAgent() string                   { panic(0) }
func (*ConsumeTokenCommand) GetUri() string                     { panic(0) }

type ConsumerGroupLag struct {
	Name     string
	Members  bool
	Records  int64
	BehindMs int64
	Topic    string
	_        func() // unexported fields, which can't be compared
}

func (*ConsumerGroupLag) Reset()                             { panic(0) }
func (*ConsumerGroupLag) String() string                     { panic(0) }
func (*ConsumerGroupLag) ProtoMessage()                      { panic(0) }
func (*ConsumerGroupLag) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConsumerGroupLag) Descriptor() ([]byte, []int)        { panic(0) }
func (*ConsumerGroupLag) GetName() string                    { panic(0) }
func (*ConsumerGroupLag) GetMembers() bool                   { panic(0) }
func (*ConsumerGroupLag) GetRecords() int64                  { panic(0) }
func (*ConsumerGroupLag) GetBehindMs() int64                 { panic(0) }
func (*ConsumerGroupLag) GetTopic() string                   { panic(0) }

type ControlNode struct {
	Id      string
	Address string
	Voter   bool
	Leader  bool
	Silent  bool
	_       func() // unexported fields, which can't be compared
}

func (*ControlNode) Reset()                             { panic(0) }
func (*ControlNode) String() string                     { panic(0) }
func (*ControlNode) ProtoMessage()                      { panic(0) }
func (*ControlNode) ProtoReflect() protoreflect.Message { panic(0) }
func (*ControlNode) Descriptor() ([]byte, []int)        { panic(0) }
func (*ControlNode) GetId() string                      { panic(0) }
func (*ControlNode) GetAddress() string                 { panic(0) }
func (*ControlNode) GetVoter() bool                     { panic(0) }
func (*ControlNode) GetLeader() bool                    { panic(0) }
func (*ControlNode) GetSilent() bool                    { panic(0) }

type ControlNodes struct {
	Addresses []string
	Partial   bool
	_         func() // unexported fields, which can't be compared
}

func (*ControlNodes) Reset()                             { panic(0) }
func (*ControlNodes) String() string                     { panic(0) }
func (*ControlNodes) ProtoMessage()                      { panic(0) }
func (*ControlNodes) ProtoReflect() protoreflect.Message { panic(0) }
func (*ControlNodes) Descriptor() ([]byte, []int)        { panic(0) }
func (*ControlNodes) GetAddresses() []string             { panic(0) }
func (*ControlNodes) GetPartial() bool                   { panic(0) }

type CreatePartitionsCommand struct {
	Id         []byte
	Partitions int32
	_          func() // unexported fields, which can't be compared
}

func (*CreatePartitionsCommand) Reset()                             { panic(0) }
func (*CreatePartitionsCommand) String() string                     { panic(0) }
func (*CreatePartitionsCommand) ProtoMessage()                      { panic(0) }
func (*CreatePartitionsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*CreatePartitionsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*CreatePartitionsCommand) GetId() []byte                      { panic(0) }
func (*CreatePartitionsCommand) GetPartitions() int32               { panic(0) }

type CreateShareCommand struct {
	Share *Share
	_     func() // unexported fields, which can't be compared
}

func (*CreateShareCommand) Reset()                             { panic(0) }
func (*CreateShareCommand) String() string                     { panic(0) }
func (*CreateShareCommand) ProtoMessage()                      { panic(0) }
func (*CreateShareCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*CreateShareCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*CreateShareCommand) GetShare() *Share                   { panic(0) }

type CreateTopicCommand struct {
	Name              string
	Id                []byte
	Partitions        int32
	Share             string
	Config            map[string]string
	Group             string
	ReplicationFactor int32
	_                 func() // unexported fields, which can't be compared
}

func (*CreateTopicCommand) Reset()                             { panic(0) }
func (*CreateTopicCommand) String() string                     { panic(0) }
func (*CreateTopicCommand) ProtoMessage()                      { panic(0) }
func (*CreateTopicCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*CreateTopicCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*CreateTopicCommand) GetName() string                    { panic(0) }
func (*CreateTopicCommand) GetId() []byte                      { panic(0) }
func (*CreateTopicCommand) GetPartitions() int32               { panic(0) }
func (*CreateTopicCommand) GetShare() string                   { panic(0) }
func (*CreateTopicCommand) GetConfig() map[string]string       { panic(0) }
func (*CreateTopicCommand) GetGroup() string                   { panic(0) }
func (*CreateTopicCommand) GetReplicationFactor() int32        { panic(0) }

type DamagedExtent struct {
	Partition *Partition
	Base      int64
	Nonce     []byte
	_         func() // unexported fields, which can't be compared
}

func (*DamagedExtent) Reset()                             { panic(0) }
func (*DamagedExtent) String() string                     { panic(0) }
func (*DamagedExtent) ProtoMessage()                      { panic(0) }
func (*DamagedExtent) ProtoReflect() protoreflect.Message { panic(0) }
func (*DamagedExtent) Descriptor() ([]byte, []int)        { panic(0) }
func (*DamagedExtent) GetPartition() *Partition           { panic(0) }
func (*DamagedExtent) GetBase() int64                     { panic(0) }
func (*DamagedExtent) GetNonce() []byte                   { panic(0) }

type DeleteGroupCommand struct {
	Group string
	_     func() // unexported fields, which can't be compared
}

func (*DeleteGroupCommand) Reset()                             { panic(0) }
func (*DeleteGroupCommand) String() string                     { panic(0) }
func (*DeleteGroupCommand) ProtoMessage()                      { panic(0) }
func (*DeleteGroupCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*DeleteGroupCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*DeleteGroupCommand) GetGroup() string                   { panic(0) }

type DeleteOffsetsCommand struct {
	Group      string
	Partitions []*Partition
	_          func() // unexported fields, which can't be compared
}

func (*DeleteOffsetsCommand) Reset()                             { panic(0) }
func (*DeleteOffsetsCommand) String() string                     { panic(0) }
func (*DeleteOffsetsCommand) ProtoMessage()                      { panic(0) }
func (*DeleteOffsetsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*DeleteOffsetsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*DeleteOffsetsCommand) GetGroup() string                   { panic(0) }
func (*DeleteOffsetsCommand) GetPartitions() []*Partition        { panic(0) }

type DeleteRecordsCommand struct {
	Partition *Partition
	Offset    int64
	_         func() // unexported fields, which can't be compared
}

func (*DeleteRecordsCommand) Reset()                             { panic(0) }
func (*DeleteRecordsCommand) String() string                     { panic(0) }
func (*DeleteRecordsCommand) ProtoMessage()                      { panic(0) }
func (*DeleteRecordsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*DeleteRecordsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*DeleteRecordsCommand) GetPartition() *Partition           { panic(0) }
func (*DeleteRecordsCommand) GetOffset() int64                   { panic(0) }

type DeleteTopicCommand struct {
	Id []byte
	_  func() // unexported fields, which can't be compared
}

func (*DeleteTopicCommand) Reset()                             { panic(0) }
func (*DeleteTopicCommand) String() string                     { panic(0) }
func (*DeleteTopicCommand) ProtoMessage()                      { panic(0) }
func (*DeleteTopicCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*DeleteTopicCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*DeleteTopicCommand) GetId() []byte                      { panic(0) }

type DeletedTopic struct {
	Name       string
	Id         []byte
	Share      string
	Partitions int32
	Bytes      int64
	Deleted    int64
	Until      int64
	_          func() // unexported fields, which can't be compared
}

func (*DeletedTopic) Reset()                             { panic(0) }
func (*DeletedTopic) String() string                     { panic(0) }
func (*DeletedTopic) ProtoMessage()                      { panic(0) }
func (*DeletedTopic) ProtoReflect() protoreflect.Message { panic(0) }
func (*DeletedTopic) Descriptor() ([]byte, []int)        { panic(0) }
func (*DeletedTopic) GetName() string                    { panic(0) }
func (*DeletedTopic) GetId() []byte                      { panic(0) }
func (*DeletedTopic) GetShare() string                   { panic(0) }
func (*DeletedTopic) GetPartitions() int32               { panic(0) }
func (*DeletedTopic) GetBytes() int64                    { panic(0) }
func (*DeletedTopic) GetDeleted() int64                  { panic(0) }
func (*DeletedTopic) GetUntil() int64                    { panic(0) }

type DeletedTopicsServiceClient interface {
	ListDeleted(ctx context.Context, in *ListDeletedRequest, opts ...grpc.CallOption) (*ListDeletedResponse, error)
	Purge(ctx context.Context, in *PurgeRequest, opts ...grpc.CallOption) (*PurgeResponse, error)
	Restore(ctx context.Context, in *RestoreRequest, opts ...grpc.CallOption) (*RestoreResponse, error)
}

type DeletedTopicsServiceServer interface {
	ListDeleted(context.Context, *ListDeletedRequest) (*ListDeletedResponse, error)
	Purge(context.Context, *PurgeRequest) (*PurgeResponse, error)
	Restore(context.Context, *RestoreRequest) (*RestoreResponse, error)
	mustEmbedUnimplementedDeletedTopicsServiceServer()
}

const DeletedTopicsService_ListDeleted_FullMethodName = "/isthmus.control.v1.DeletedTopicsService/ListDeleted"

const DeletedTopicsService_Purge_FullMethodName = "/isthmus.control.v1.DeletedTopicsService/Purge"

const DeletedTopicsService_Restore_FullMethodName = "/isthmus.control.v1.DeletedTopicsService/Restore"

var DeletedTopicsService_ServiceDesc grpc.ServiceDesc

type ElectCommand struct {
	Term   uint64
	Frozen bool
	Limits *StateLimits
	Rules  uint32
	Node   string
	_      func() // unexported fields, which can't be compared
}

func (*ElectCommand) Reset()                             { panic(0) }
func (*ElectCommand) String() string                     { panic(0) }
func (*ElectCommand) ProtoMessage()                      { panic(0) }
func (*ElectCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*ElectCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*ElectCommand) GetTerm() uint64                    { panic(0) }
func (*ElectCommand) GetFrozen() bool                    { panic(0) }
func (*ElectCommand) GetLimits() *StateLimits            { panic(0) }
func (*ElectCommand) GetRules() uint32                   { panic(0) }
func (*ElectCommand) GetNode() string                    { panic(0) }

type EndSessionRequest struct {
	Session uint64
	_       func() // unexported fields, which can't be compared
}

func (*EndSessionRequest) Reset()                             { panic(0) }
func (*EndSessionRequest) String() string                     { panic(0) }
func (*EndSessionRequest) ProtoMessage()                      { panic(0) }
func (*EndSessionRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*EndSessionRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*EndSessionRequest) GetSession() uint64                 { panic(0) }

type EndSessionResponse struct {
	_ func() // unexported fields, which can't be compared
}

func (*EndSessionResponse) Reset()                             { panic(0) }
func (*EndSessionResponse) String() string                     { panic(0) }
func (*EndSessionResponse) ProtoMessage()                      { panic(0) }
func (*EndSessionResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*EndSessionResponse) Descriptor() ([]byte, []int)        { panic(0) }

type EndTransactionCommand struct {
	Id         string
	ProducerId int64
	Epoch      int32
	Commit     bool
	Renew      bool
	Number     uint64
	Expired    bool
	_          func() // unexported fields, which can't be compared
}

func (*EndTransactionCommand) Reset()                             { panic(0) }
func (*EndTransactionCommand) String() string                     { panic(0) }
func (*EndTransactionCommand) ProtoMessage()                      { panic(0) }
func (*EndTransactionCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*EndTransactionCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*EndTransactionCommand) GetId() string                      { panic(0) }
func (*EndTransactionCommand) GetProducerId() int64               { panic(0) }
func (*EndTransactionCommand) GetEpoch() int32                    { panic(0) }
func (*EndTransactionCommand) GetCommit() bool                    { panic(0) }
func (*EndTransactionCommand) GetRenew() bool                     { panic(0) }
func (*EndTransactionCommand) GetNumber() uint64                  { panic(0) }
func (*EndTransactionCommand) GetExpired() bool                   { panic(0) }

const EndedTrailer = "isthmus-session-ended"

type Entry struct {
	Commands []*Command
	Term     uint64
	_        func() // unexported fields, which can't be compared
}

func (*Entry) Reset()                             { panic(0) }
func (*Entry) String() string                     { panic(0) }
func (*Entry) ProtoMessage()                      { panic(0) }
func (*Entry) ProtoReflect() protoreflect.Message { panic(0) }
func (*Entry) Descriptor() ([]byte, []int)        { panic(0) }
func (*Entry) GetCommands() []*Command            { panic(0) }
func (*Entry) GetTerm() uint64                    { panic(0) }

type Extent struct {
	Base         int64
	Records      uint32
	Object       uint32
	Position     uint32
	Length       uint32
	MaxTimestamp int64
	Stamped      bool
	Empty        uint32
	Epoch        uint32
	Marker       *Marker
	_            func() // unexported fields, which can't be compared
}

func (*Extent) Reset()                             { panic(0) }
func (*Extent) String() string                     { panic(0) }
func (*Extent) ProtoMessage()                      { panic(0) }
func (*Extent) ProtoReflect() protoreflect.Message { panic(0) }
func (*Extent) Descriptor() ([]byte, []int)        { panic(0) }
func (*Extent) GetBase() int64                     { panic(0) }
func (*Extent) GetRecords() uint32                 { panic(0) }
func (*Extent) GetObject() uint32                  { panic(0) }
func (*Extent) GetPosition() uint32                { panic(0) }
func (*Extent) GetLength() uint32                  { panic(0) }
func (*Extent) GetMaxTimestamp() int64             { panic(0) }
func (*Extent) GetStamped() bool                   { panic(0) }
func (*Extent) GetEmpty() uint32                   { panic(0) }
func (*Extent) GetEpoch() uint32                   { panic(0) }
func (*Extent) GetMarker() *Marker                 { panic(0) }

const FeatureLevel = 2

var File_control_controlpb_command_proto protoreflect.FileDescriptor

var File_control_controlpb_control_proto protoreflect.FileDescriptor

type FinishRequest struct {
	Session     uint64
	Task        uint64
	Failed      bool
	Left        []uint32
	Claimed     bool
	Output      *CompactedObject
	Ranges      []*CompactedRange
	Damaged     []*DamagedExtent
	MoreOutputs []*CompactedObject
	Partitions  []*CompactedPartition
	_           func() // unexported fields, which can't be compared
}

func (*FinishRequest) Reset()                               { panic(0) }
func (*FinishRequest) String() string                       { panic(0) }
func (*FinishRequest) ProtoMessage()                        { panic(0) }
func (*FinishRequest) ProtoReflect() protoreflect.Message   { panic(0) }
func (*FinishRequest) Descriptor() ([]byte, []int)          { panic(0) }
func (*FinishRequest) GetSession() uint64                   { panic(0) }
func (*FinishRequest) GetTask() uint64                      { panic(0) }
func (*FinishRequest) GetFailed() bool                      { panic(0) }
func (*FinishRequest) GetLeft() []uint32                    { panic(0) }
func (*FinishRequest) GetClaimed() bool                     { panic(0) }
func (*FinishRequest) GetOutput() *CompactedObject          { panic(0) }
func (*FinishRequest) GetRanges() []*CompactedRange         { panic(0) }
func (*FinishRequest) GetDamaged() []*DamagedExtent         { panic(0) }
func (*FinishRequest) GetMoreOutputs() []*CompactedObject   { panic(0) }
func (*FinishRequest) GetPartitions() []*CompactedPartition { panic(0) }

type FinishResponse struct {
	Over    bool
	Refused uint32
	_       func() // unexported fields, which can't be compared
}

func (*FinishResponse) Reset()                             { panic(0) }
func (*FinishResponse) String() string                     { panic(0) }
func (*FinishResponse) ProtoMessage()                      { panic(0) }
func (*FinishResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*FinishResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*FinishResponse) GetOver() bool                      { panic(0) }
func (*FinishResponse) GetRefused() uint32                 { panic(0) }

type FinishTaskCommand struct {
	Session     uint64
	Task        uint64
	Failed      bool
	Left        []uint32
	Claimed     bool
	Output      *CompactedObject
	Ranges      []*CompactedRange
	Damaged     []*DamagedExtent
	MoreOutputs []*CompactedObject
	Partitions  []*CompactedPartition
	_           func() // unexported fields, which can't be compared
}

func (*FinishTaskCommand) Reset()                               { panic(0) }
func (*FinishTaskCommand) String() string                       { panic(0) }
func (*FinishTaskCommand) ProtoMessage()                        { panic(0) }
func (*FinishTaskCommand) ProtoReflect() protoreflect.Message   { panic(0) }
func (*FinishTaskCommand) Descriptor() ([]byte, []int)          { panic(0) }
func (*FinishTaskCommand) GetSession() uint64                   { panic(0) }
func (*FinishTaskCommand) GetTask() uint64                      { panic(0) }
func (*FinishTaskCommand) GetFailed() bool                      { panic(0) }
func (*FinishTaskCommand) GetLeft() []uint32                    { panic(0) }
func (*FinishTaskCommand) GetClaimed() bool                     { panic(0) }
func (*FinishTaskCommand) GetOutput() *CompactedObject          { panic(0) }
func (*FinishTaskCommand) GetRanges() []*CompactedRange         { panic(0) }
func (*FinishTaskCommand) GetDamaged() []*DamagedExtent         { panic(0) }
func (*FinishTaskCommand) GetMoreOutputs() []*CompactedObject   { panic(0) }
func (*FinishTaskCommand) GetPartitions() []*CompactedPartition { panic(0) }

type GossipKeys struct {
	Epoch            uint64
	Keys             [][]byte
	LeastCertificate uint64
	_                func() // unexported fields, which can't be compared
}

func (*GossipKeys) Reset()                             { panic(0) }
func (*GossipKeys) String() string                     { panic(0) }
func (*GossipKeys) ProtoMessage()                      { panic(0) }
func (*GossipKeys) ProtoReflect() protoreflect.Message { panic(0) }
func (*GossipKeys) Descriptor() ([]byte, []int)        { panic(0) }
func (*GossipKeys) GetEpoch() uint64                   { panic(0) }
func (*GossipKeys) GetKeys() [][]byte                  { panic(0) }
func (*GossipKeys) GetLeastCertificate() uint64        { panic(0) }

type Grant struct {
	Name          string
	Group         string
	Share         string
	Access        string
	Topic         string
	Prefix        bool
	Create        bool
	Until         int64
	ConsumerGroup string
	_             func() // unexported fields, which can't be compared
}

func (*Grant) Reset()                             { panic(0) }
func (*Grant) String() string                     { panic(0) }
func (*Grant) ProtoMessage()                      { panic(0) }
func (*Grant) ProtoReflect() protoreflect.Message { panic(0) }
func (*Grant) Descriptor() ([]byte, []int)        { panic(0) }
func (*Grant) GetName() string                    { panic(0) }
func (*Grant) GetGroup() string                   { panic(0) }
func (*Grant) GetShare() string                   { panic(0) }
func (*Grant) GetAccess() string                  { panic(0) }
func (*Grant) GetTopic() string                   { panic(0) }
func (*Grant) GetPrefix() bool                    { panic(0) }
func (*Grant) GetCreate() bool                    { panic(0) }
func (*Grant) GetUntil() int64                    { panic(0) }
func (*Grant) GetConsumerGroup() string           { panic(0) }

type GroupMember struct {
	Id                 string
	InstanceId         string
	ClientId           string
	ClientHost         string
	SessionTimeoutMs   int32
	RebalanceTimeoutMs int32
	Assignment         []byte
	Protocols          []*GroupProtocol
	_                  func() // unexported fields, which can't be compared
}

func (*GroupMember) Reset()                             { panic(0) }
func (*GroupMember) String() string                     { panic(0) }
func (*GroupMember) ProtoMessage()                      { panic(0) }
func (*GroupMember) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupMember) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupMember) GetId() string                      { panic(0) }
func (*GroupMember) GetInstanceId() string              { panic(0) }
func (*GroupMember) GetClientId() string                { panic(0) }
func (*GroupMember) GetClientHost() string              { panic(0) }
func (*GroupMember) GetSessionTimeoutMs() int32         { panic(0) }
func (*GroupMember) GetRebalanceTimeoutMs() int32       { panic(0) }
func (*GroupMember) GetAssignment() []byte              { panic(0) }
func (*GroupMember) GetProtocols() []*GroupProtocol     { panic(0) }

type GroupMembers struct {
	Members  []*GroupMember
	Metadata [][]byte
	_        func() // unexported fields, which can't be compared
}

func (*GroupMembers) Reset()                             { panic(0) }
func (*GroupMembers) String() string                     { panic(0) }
func (*GroupMembers) ProtoMessage()                      { panic(0) }
func (*GroupMembers) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupMembers) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupMembers) GetMembers() []*GroupMember         { panic(0) }
func (*GroupMembers) GetMetadata() [][]byte              { panic(0) }

type GroupOffset struct {
	Group       string
	TopicId     []byte
	Partition   int32
	Offset      int64
	LeaderEpoch int32
	Metadata    string
	_           func() // unexported fields, which can't be compared
}

func (*GroupOffset) Reset()                             { panic(0) }
func (*GroupOffset) String() string                     { panic(0) }
func (*GroupOffset) ProtoMessage()                      { panic(0) }
func (*GroupOffset) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupOffset) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupOffset) GetGroup() string                   { panic(0) }
func (*GroupOffset) GetTopicId() []byte                 { panic(0) }
func (*GroupOffset) GetPartition() int32                { panic(0) }
func (*GroupOffset) GetOffset() int64                   { panic(0) }
func (*GroupOffset) GetLeaderEpoch() int32              { panic(0) }
func (*GroupOffset) GetMetadata() string                { panic(0) }

type GroupProtocol struct {
	Name     string
	Metadata []byte
	Shared   uint32
	_        func() // unexported fields, which can't be compared
}

func (*GroupProtocol) Reset()                             { panic(0) }
func (*GroupProtocol) String() string                     { panic(0) }
func (*GroupProtocol) ProtoMessage()                      { panic(0) }
func (*GroupProtocol) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupProtocol) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupProtocol) GetName() string                    { panic(0) }
func (*GroupProtocol) GetMetadata() []byte                { panic(0) }
func (*GroupProtocol) GetShared() uint32                  { panic(0) }

type HeartbeatRequest struct {
	Session   uint64
	KeysEpoch uint64
	Fetched   []*Usage
	Metered   []*ShareMeter
	Faults    []*ShareFault
	_         func() // unexported fields, which can't be compared
}

func (*HeartbeatRequest) Reset()                             { panic(0) }
func (*HeartbeatRequest) String() string                     { panic(0) }
func (*HeartbeatRequest) ProtoMessage()                      { panic(0) }
func (*HeartbeatRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*HeartbeatRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*HeartbeatRequest) GetSession() uint64                 { panic(0) }
func (*HeartbeatRequest) GetKeysEpoch() uint64               { panic(0) }
func (*HeartbeatRequest) GetFetched() []*Usage               { panic(0) }
func (*HeartbeatRequest) GetMetered() []*ShareMeter          { panic(0) }
func (*HeartbeatRequest) GetFaults() []*ShareFault           { panic(0) }

type HeartbeatResponse struct {
	Ended        bool
	Seeds        []string
	Keys         *GossipKeys
	Quota        *Quota
	Agents       int32
	Shares       []*Share
	Walls        uint64
	ControlNodes *ControlNodes
	_            func() // unexported fields, which can't be compared
}

func (*HeartbeatResponse) Reset()                             { panic(0) }
func (*HeartbeatResponse) String() string                     { panic(0) }
func (*HeartbeatResponse) ProtoMessage()                      { panic(0) }
func (*HeartbeatResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*HeartbeatResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*HeartbeatResponse) GetEnded() bool                     { panic(0) }
func (*HeartbeatResponse) GetSeeds() []string                 { panic(0) }
func (*HeartbeatResponse) GetKeys() *GossipKeys               { panic(0) }
func (*HeartbeatResponse) GetQuota() *Quota                   { panic(0) }
func (*HeartbeatResponse) GetAgents() int32                   { panic(0) }
func (*HeartbeatResponse) GetShares() []*Share                { panic(0) }
func (*HeartbeatResponse) GetWalls() uint64                   { panic(0) }
func (*HeartbeatResponse) GetControlNodes() *ControlNodes     { panic(0) }

type IndexServiceClient interface {
	ListOffsets(ctx context.Context, in *ListOffsetsRequest, opts ...grpc.CallOption) (*ListOffsetsResponse, error)
	Plan(ctx context.Context, in *PlanRequest, opts ...grpc.CallOption) (*PlanResponse, error)
	Topics(ctx context.Context, in *TopicsRequest, opts ...grpc.CallOption) (*TopicsResponse, error)
	Watch(ctx context.Context, opts ...grpc.CallOption) (grpc.BidiStreamingClient[WatchRequest, WatchResponse], error)
}

type IndexServiceServer interface {
	ListOffsets(context.Context, *ListOffsetsRequest) (*ListOffsetsResponse, error)
	Plan(context.Context, *PlanRequest) (*PlanResponse, error)
	Topics(context.Context, *TopicsRequest) (*TopicsResponse, error)
	Watch(grpc.BidiStreamingServer[WatchRequest, WatchResponse]) error
	mustEmbedUnimplementedIndexServiceServer()
}

const IndexService_ListOffsets_FullMethodName = "/isthmus.control.v1.IndexService/ListOffsets"

const IndexService_Plan_FullMethodName = "/isthmus.control.v1.IndexService/Plan"

var IndexService_ServiceDesc grpc.ServiceDesc

const IndexService_Topics_FullMethodName = "/isthmus.control.v1.IndexService/Topics"

type IndexService_WatchClient = grpc.BidiStreamingClient[WatchRequest, WatchResponse]

type IndexService_WatchServer = grpc.BidiStreamingServer[WatchRequest, WatchResponse]

const IndexService_Watch_FullMethodName = "/isthmus.control.v1.IndexService/Watch"

type InitProducerCommand struct {
	ProducerId int64
	Epoch      int32
	Group      string
	_          func() // unexported fields, which can't be compared
}

func (*InitProducerCommand) Reset()                             { panic(0) }
func (*InitProducerCommand) String() string                     { panic(0) }
func (*InitProducerCommand) ProtoMessage()                      { panic(0) }
func (*InitProducerCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*InitProducerCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*InitProducerCommand) GetProducerId() int64               { panic(0) }
func (*InitProducerCommand) GetEpoch() int32                    { panic(0) }
func (*InitProducerCommand) GetGroup() string                   { panic(0) }

type InitTransactionsCommand struct {
	Id         string
	Group      string
	TimeoutMs  int32
	ProducerId int64
	Epoch      int32
	Replaces   *ProducerEpoch
	_          func() // unexported fields, which can't be compared
}

func (*InitTransactionsCommand) Reset()                             { panic(0) }
func (*InitTransactionsCommand) String() string                     { panic(0) }
func (*InitTransactionsCommand) ProtoMessage()                      { panic(0) }
func (*InitTransactionsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*InitTransactionsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*InitTransactionsCommand) GetId() string                      { panic(0) }
func (*InitTransactionsCommand) GetGroup() string                   { panic(0) }
func (*InitTransactionsCommand) GetTimeoutMs() int32                { panic(0) }
func (*InitTransactionsCommand) GetProducerId() int64               { panic(0) }
func (*InitTransactionsCommand) GetEpoch() int32                    { panic(0) }
func (*InitTransactionsCommand) GetReplaces() *ProducerEpoch        { panic(0) }

type InviteRequest struct {
	Node    string
	Address string
	_       func() // unexported fields, which can't be compared
}

func (*InviteRequest) Reset()                             { panic(0) }
func (*InviteRequest) String() string                     { panic(0) }
func (*InviteRequest) ProtoMessage()                      { panic(0) }
func (*InviteRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*InviteRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*InviteRequest) GetNode() string                    { panic(0) }
func (*InviteRequest) GetAddress() string                 { panic(0) }

type InviteResponse struct {
	Token   string
	Expires int64
	_       func() // unexported fields, which can't be compared
}

func (*InviteResponse) Reset()                             { panic(0) }
func (*InviteResponse) String() string                     { panic(0) }
func (*InviteResponse) ProtoMessage()                      { panic(0) }
func (*InviteResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*InviteResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*InviteResponse) GetToken() string                   { panic(0) }
func (*InviteResponse) GetExpires() int64                  { panic(0) }

type JobsServiceClient interface {
	Finish(ctx context.Context, in *FinishRequest, opts ...grpc.CallOption) (*FinishResponse, error)
	Lease(ctx context.Context, in *LeaseRequest, opts ...grpc.CallOption) (*LeaseResponse, error)
	Report(ctx context.Context, in *ReportRequest, opts ...grpc.CallOption) (*ReportResponse, error)
}

type JobsServiceServer interface {
	Finish(context.Context, *FinishRequest) (*FinishResponse, error)
	Lease(context.Context, *LeaseRequest) (*LeaseResponse, error)
	Report(context.Context, *ReportRequest) (*ReportResponse, error)
	mustEmbedUnimplementedJobsServiceServer()
}

const JobsService_Finish_FullMethodName = "/isthmus.control.v1.JobsService/Finish"

const JobsService_Lease_FullMethodName = "/isthmus.control.v1.JobsService/Lease"

const JobsService_Report_FullMethodName = "/isthmus.control.v1.JobsService/Report"

var JobsService_ServiceDesc grpc.ServiceDesc

type JoinRequest struct {
	Node    string
	Address string
	Token   string
	Rules   uint32
	_       func() // unexported fields, which can't be compared
}

func (*JoinRequest) Reset()                             { panic(0) }
func (*JoinRequest) String() string                     { panic(0) }
func (*JoinRequest) ProtoMessage()                      { panic(0) }
func (*JoinRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*JoinRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*JoinRequest) GetNode() string                    { panic(0) }
func (*JoinRequest) GetAddress() string                 { panic(0) }
func (*JoinRequest) GetToken() string                   { panic(0) }
func (*JoinRequest) GetRules() uint32                   { panic(0) }

type JoinResponse struct {
	ClusterId   string
	Incarnation uint32
	RaftId      string
	Keys        []byte
	_           func() // unexported fields, which can't be compared
}

func (*JoinResponse) Reset()                             { panic(0) }
func (*JoinResponse) String() string                     { panic(0) }
func (*JoinResponse) ProtoMessage()                      { panic(0) }
func (*JoinResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*JoinResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*JoinResponse) GetClusterId() string               { panic(0) }
func (*JoinResponse) GetIncarnation() uint32             { panic(0) }
func (*JoinResponse) GetRaftId() string                  { panic(0) }
func (*JoinResponse) GetKeys() []byte                    { panic(0) }

type JoinToken struct {
	Hash       []byte
	Until      int64
	Group      string
	Roles      []string
	IdPrefixes []string
	_          func() // unexported fields, which can't be compared
}

func (*JoinToken) Reset()                             { panic(0) }
func (*JoinToken) String() string                     { panic(0) }
func (*JoinToken) ProtoMessage()                      { panic(0) }
func (*JoinToken) ProtoReflect() protoreflect.Message { panic(0) }
func (*JoinToken) Descriptor() ([]byte, []int)        { panic(0) }
func (*JoinToken) GetHash() []byte                    { panic(0) }
func (*JoinToken) GetUntil() int64                    { panic(0) }
func (*JoinToken) GetGroup() string                   { panic(0) }
func (*JoinToken) GetRoles() []string                 { panic(0) }
func (*JoinToken) GetIdPrefixes() []string            { panic(0) }

type JoinTransactionCommand struct {
	Id         string
	ProducerId int64
	Epoch      int32
	Partitions []*Partition
	Offsets    []*GroupOffset
	Begun      bool
	_          func() // unexported fields, which can't be compared
}

func (*JoinTransactionCommand) Reset()                             { panic(0) }
func (*JoinTransactionCommand) String() string                     { panic(0) }
func (*JoinTransactionCommand) ProtoMessage()                      { panic(0) }
func (*JoinTransactionCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*JoinTransactionCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*JoinTransactionCommand) GetId() string                      { panic(0) }
func (*JoinTransactionCommand) GetProducerId() int64               { panic(0) }
func (*JoinTransactionCommand) GetEpoch() int32                    { panic(0) }
func (*JoinTransactionCommand) GetPartitions() []*Partition        { panic(0) }
func (*JoinTransactionCommand) GetOffsets() []*GroupOffset         { panic(0) }
func (*JoinTransactionCommand) GetBegun() bool                     { panic(0) }

const LateTrailer = "isthmus-late"

type LeaseRequest struct {
	Session        uint64
	Skip           []string
	Memory         int64
	LogCompactions bool
	_              func() // unexported fields, which can't be compared
}

func (*LeaseRequest) Reset()                             { panic(0) }
func (*LeaseRequest) String() string                     { panic(0) }
func (*LeaseRequest) ProtoMessage()                      { panic(0) }
func (*LeaseRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*LeaseRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*LeaseRequest) GetSession() uint64                 { panic(0) }
func (*LeaseRequest) GetSkip() []string                  { panic(0) }
func (*LeaseRequest) GetMemory() int64                   { panic(0) }
func (*LeaseRequest) GetLogCompactions() bool            { panic(0) }

type LeaseResponse struct {
	Task    uint64
	Kind    TaskKind
	Share   string
	Keys    []string
	Claim   bool
	Objects []*Object
	Runs    []*CompactionRun
	_       func() // unexported fields, which can't be compared
}

func (*LeaseResponse) Reset()                             { panic(0) }
func (*LeaseResponse) String() string                     { panic(0) }
func (*LeaseResponse) ProtoMessage()                      { panic(0) }
func (*LeaseResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*LeaseResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*LeaseResponse) GetTask() uint64                    { panic(0) }
func (*LeaseResponse) GetKind() TaskKind                  { panic(0) }
func (*LeaseResponse) GetShare() string                   { panic(0) }
func (*LeaseResponse) GetKeys() []string                  { panic(0) }
func (*LeaseResponse) GetClaim() bool                     { panic(0) }
func (*LeaseResponse) GetObjects() []*Object              { panic(0) }
func (*LeaseResponse) GetRuns() []*CompactionRun          { panic(0) }

type LeaseTaskCommand struct {
	Session uint64
	Kind    TaskKind
	Share   string
	_       func() // unexported fields, which can't be compared
}

func (*LeaseTaskCommand) Reset()                             { panic(0) }
func (*LeaseTaskCommand) String() string                     { panic(0) }
func (*LeaseTaskCommand) ProtoMessage()                      { panic(0) }
func (*LeaseTaskCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*LeaseTaskCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*LeaseTaskCommand) GetSession() uint64                 { panic(0) }
func (*LeaseTaskCommand) GetKind() TaskKind                  { panic(0) }
func (*LeaseTaskCommand) GetShare() string                   { panic(0) }

type ListDeletedRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*ListDeletedRequest) Reset()                             { panic(0) }
func (*ListDeletedRequest) String() string                     { panic(0) }
func (*ListDeletedRequest) ProtoMessage()                      { panic(0) }
func (*ListDeletedRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListDeletedRequest) Descriptor() ([]byte, []int)        { panic(0) }

type ListDeletedResponse struct {
	Topics []*DeletedTopic
	_      func() // unexported fields, which can't be compared
}

func (*ListDeletedResponse) Reset()                             { panic(0) }
func (*ListDeletedResponse) String() string                     { panic(0) }
func (*ListDeletedResponse) ProtoMessage()                      { panic(0) }
func (*ListDeletedResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListDeletedResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListDeletedResponse) GetTopics() []*DeletedTopic         { panic(0) }

type ListOffsetsPartition struct {
	Partition     *Partition
	Timestamp     int64
	ReadCommitted bool
	From          int64
	_             func() // unexported fields, which can't be compared
}

func (*ListOffsetsPartition) Reset()                             { panic(0) }
func (*ListOffsetsPartition) String() string                     { panic(0) }
func (*ListOffsetsPartition) ProtoMessage()                      { panic(0) }
func (*ListOffsetsPartition) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListOffsetsPartition) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListOffsetsPartition) GetPartition() *Partition           { panic(0) }
func (*ListOffsetsPartition) GetTimestamp() int64                { panic(0) }
func (*ListOffsetsPartition) GetReadCommitted() bool             { panic(0) }
func (*ListOffsetsPartition) GetFrom() int64                     { panic(0) }

type ListOffsetsRequest struct {
	Session    uint64
	Partitions []*ListOffsetsPartition
	_          func() // unexported fields, which can't be compared
}

func (*ListOffsetsRequest) Reset()                                 { panic(0) }
func (*ListOffsetsRequest) String() string                         { panic(0) }
func (*ListOffsetsRequest) ProtoMessage()                          { panic(0) }
func (*ListOffsetsRequest) ProtoReflect() protoreflect.Message     { panic(0) }
func (*ListOffsetsRequest) Descriptor() ([]byte, []int)            { panic(0) }
func (*ListOffsetsRequest) GetSession() uint64                     { panic(0) }
func (*ListOffsetsRequest) GetPartitions() []*ListOffsetsPartition { panic(0) }

type ListOffsetsResponse struct {
	Objects    []*Object
	Partitions []*OffsetFound
	_          func() // unexported fields, which can't be compared
}

func (*ListOffsetsResponse) Reset()                             { panic(0) }
func (*ListOffsetsResponse) String() string                     { panic(0) }
func (*ListOffsetsResponse) ProtoMessage()                      { panic(0) }
func (*ListOffsetsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListOffsetsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListOffsetsResponse) GetObjects() []*Object              { panic(0) }
func (*ListOffsetsResponse) GetPartitions() []*OffsetFound      { panic(0) }

type Login struct {
	Method string
	Of     []string
	_      func() // unexported fields, which can't be compared
}

func (*Login) Reset()                             { panic(0) }
func (*Login) String() string                     { panic(0) }
func (*Login) ProtoMessage()                      { panic(0) }
func (*Login) ProtoReflect() protoreflect.Message { panic(0) }
func (*Login) Descriptor() ([]byte, []int)        { panic(0) }
func (*Login) GetMethod() string                  { panic(0) }
func (*Login) GetOf() []string                    { panic(0) }

type LoginCommand struct {
	Request   *LoginRequest
	GossipKey []byte
	Identity  string
	Binding   string
	_         func() // unexported fields, which can't be compared
}

func (*LoginCommand) Reset()                             { panic(0) }
func (*LoginCommand) String() string                     { panic(0) }
func (*LoginCommand) ProtoMessage()                      { panic(0) }
func (*LoginCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*LoginCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*LoginCommand) GetRequest() *LoginRequest          { panic(0) }
func (*LoginCommand) GetGossipKey() []byte               { panic(0) }
func (*LoginCommand) GetIdentity() string                { panic(0) }
func (*LoginCommand) GetBinding() string                 { panic(0) }

type LoginRequest struct {
	Agent         string
	Group         string
	Roles         []string
	Zone          string
	KafkaAddress  string
	GossipAddress string
	PeerAddress   string
	Version       string
	FeatureLevel  uint32
	_             func() // unexported fields, which can't be compared
}

func (*LoginRequest) Reset()                             { panic(0) }
func (*LoginRequest) String() string                     { panic(0) }
func (*LoginRequest) ProtoMessage()                      { panic(0) }
func (*LoginRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*LoginRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*LoginRequest) GetAgent() string                   { panic(0) }
func (*LoginRequest) GetGroup() string                   { panic(0) }
func (*LoginRequest) GetRoles() []string                 { panic(0) }
func (*LoginRequest) GetZone() string                    { panic(0) }
func (*LoginRequest) GetKafkaAddress() string            { panic(0) }
func (*LoginRequest) GetGossipAddress() string           { panic(0) }
func (*LoginRequest) GetPeerAddress() string             { panic(0) }
func (*LoginRequest) GetVersion() string                 { panic(0) }
func (*LoginRequest) GetFeatureLevel() uint32            { panic(0) }

type LoginResponse struct {
	Session      uint64
	Incarnation  uint32
	Cluster      string
	ClusterId    string
	NodeId       int32
	LeaseMs      int64
	HeartbeatMs  int64
	GossipKey    []byte
	Seeds        []string
	Shares       []*Share
	Keys         *GossipKeys
	Quota        *Quota
	Agents       int32
	ControlNodes *ControlNodes
	_            func() // unexported fields, which can't be compared
}

func (*LoginResponse) Reset()                             { panic(0) }
func (*LoginResponse) String() string                     { panic(0) }
func (*LoginResponse) ProtoMessage()                      { panic(0) }
func (*LoginResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*LoginResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*LoginResponse) GetSession() uint64                 { panic(0) }
func (*LoginResponse) GetIncarnation() uint32             { panic(0) }
func (*LoginResponse) GetCluster() string                 { panic(0) }
func (*LoginResponse) GetClusterId() string               { panic(0) }
func (*LoginResponse) GetNodeId() int32                   { panic(0) }
func (*LoginResponse) GetLeaseMs() int64                  { panic(0) }
func (*LoginResponse) GetHeartbeatMs() int64              { panic(0) }
func (*LoginResponse) GetGossipKey() []byte               { panic(0) }
func (*LoginResponse) GetSeeds() []string                 { panic(0) }
func (*LoginResponse) GetShares() []*Share                { panic(0) }
func (*LoginResponse) GetKeys() *GossipKeys               { panic(0) }
func (*LoginResponse) GetQuota() *Quota                   { panic(0) }
func (*LoginResponse) GetAgents() int32                   { panic(0) }
func (*LoginResponse) GetControlNodes() *ControlNodes     { panic(0) }

type Marker struct {
	Producer  int64
	Epoch     int32
	Committed bool
	_         func() // unexported fields, which can't be compared
}

func (*Marker) Reset()                             { panic(0) }
func (*Marker) String() string                     { panic(0) }
func (*Marker) ProtoMessage()                      { panic(0) }
func (*Marker) ProtoReflect() protoreflect.Message { panic(0) }
func (*Marker) Descriptor() ([]byte, []int)        { panic(0) }
func (*Marker) GetProducer() int64                 { panic(0) }
func (*Marker) GetEpoch() int32                    { panic(0) }
func (*Marker) GetCommitted() bool                 { panic(0) }

type Match struct {
	Method   string
	Arn      string
	UniqueId string
	Issuer   string
	Subject  string
	Uri      string
	_        func() // unexported fields, which can't be compared
}

func (*Match) Reset()                             { panic(0) }
func (*Match) String() string                     { panic(0) }
func (*Match) ProtoMessage()                      { panic(0) }
func (*Match) ProtoReflect() protoreflect.Message { panic(0) }
func (*Match) Descriptor() ([]byte, []int)        { panic(0) }
func (*Match) GetMethod() string                  { panic(0) }
func (*Match) GetArn() string                     { panic(0) }
func (*Match) GetUniqueId() string                { panic(0) }
func (*Match) GetIssuer() string                  { panic(0) }
func (*Match) GetSubject() string                 { panic(0) }
func (*Match) GetUri() string                     { panic(0) }

type MeetRequest struct {
	RaftId  string
	Address string
	Last    uint64
	Rules   uint32
	Listens string
	Agents  []string
	Places  map[string]string
	_       func() // unexported fields, which can't be compared
}

func (*MeetRequest) Reset()                             { panic(0) }
func (*MeetRequest) String() string                     { panic(0) }
func (*MeetRequest) ProtoMessage()                      { panic(0) }
func (*MeetRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*MeetRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*MeetRequest) GetRaftId() string                  { panic(0) }
func (*MeetRequest) GetAddress() string                 { panic(0) }
func (*MeetRequest) GetLast() uint64                    { panic(0) }
func (*MeetRequest) GetRules() uint32                   { panic(0) }
func (*MeetRequest) GetListens() string                 { panic(0) }
func (*MeetRequest) GetAgents() []string                { panic(0) }
func (*MeetRequest) GetPlaces() map[string]string       { panic(0) }

type MeetResponse struct {
	Highest     uint64
	Gone        bool
	HearsLeader bool
	_           func() // unexported fields, which can't be compared
}

func (*MeetResponse) Reset()                             { panic(0) }
func (*MeetResponse) String() string                     { panic(0) }
func (*MeetResponse) ProtoMessage()                      { panic(0) }
func (*MeetResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*MeetResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*MeetResponse) GetHighest() uint64                 { panic(0) }
func (*MeetResponse) GetGone() bool                      { panic(0) }
func (*MeetResponse) GetHearsLeader() bool               { panic(0) }

type MembershipServiceClient interface {
	BucketToken(ctx context.Context, in *BucketTokenRequest, opts ...grpc.CallOption) (*BucketTokenResponse, error)
	EndSession(ctx context.Context, in *EndSessionRequest, opts ...grpc.CallOption) (*EndSessionResponse, error)
	Heartbeat(ctx context.Context, in *HeartbeatRequest, opts ...grpc.CallOption) (*HeartbeatResponse, error)
	Login(ctx context.Context, in *LoginRequest, opts ...grpc.CallOption) (*LoginResponse, error)
}

type MembershipServiceServer interface {
	BucketToken(context.Context, *BucketTokenRequest) (*BucketTokenResponse, error)
	EndSession(context.Context, *EndSessionRequest) (*EndSessionResponse, error)
	Heartbeat(context.Context, *HeartbeatRequest) (*HeartbeatResponse, error)
	Login(context.Context, *LoginRequest) (*LoginResponse, error)
	mustEmbedUnimplementedMembershipServiceServer()
}

const MembershipService_BucketToken_FullMethodName = "/isthmus.control.v1.MembershipService/BucketToken"

const MembershipService_EndSession_FullMethodName = "/isthmus.control.v1.MembershipService/EndSession"

const MembershipService_Heartbeat_FullMethodName = "/isthmus.control.v1.MembershipService/Heartbeat"

const MembershipService_Login_FullMethodName = "/isthmus.control.v1.MembershipService/Login"

var MembershipService_ServiceDesc grpc.ServiceDesc

type MeterCommand struct {
	Metered []*SessionMeter
	_       func() // unexported fields, which can't be compared
}

func (*MeterCommand) Reset()                             { panic(0) }
func (*MeterCommand) String() string                     { panic(0) }
func (*MeterCommand) ProtoMessage()                      { panic(0) }
func (*MeterCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*MeterCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*MeterCommand) GetMetered() []*SessionMeter        { panic(0) }

type MeterRequest struct {
	SpanMs int64
	_      func() // unexported fields, which can't be compared
}

func (*MeterRequest) Reset()                             { panic(0) }
func (*MeterRequest) String() string                     { panic(0) }
func (*MeterRequest) ProtoMessage()                      { panic(0) }
func (*MeterRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*MeterRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*MeterRequest) GetSpanMs() int64                   { panic(0) }

type MeterResponse struct {
	From   int64
	Until  int64
	Rows   []*MeterRow
	Stored []*ShareStored
	_      func() // unexported fields, which can't be compared
}

func (*MeterResponse) Reset()                             { panic(0) }
func (*MeterResponse) String() string                     { panic(0) }
func (*MeterResponse) ProtoMessage()                      { panic(0) }
func (*MeterResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*MeterResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*MeterResponse) GetFrom() int64                     { panic(0) }
func (*MeterResponse) GetUntil() int64                    { panic(0) }
func (*MeterResponse) GetRows() []*MeterRow               { panic(0) }
func (*MeterResponse) GetStored() []*ShareStored          { panic(0) }

type MeterRow struct {
	Group    string
	Share    string
	Counts   []int64
	ActiveMs int64
	_        func() // unexported fields, which can't be compared
}

func (*MeterRow) Reset()                             { panic(0) }
func (*MeterRow) String() string                     { panic(0) }
func (*MeterRow) ProtoMessage()                      { panic(0) }
func (*MeterRow) ProtoReflect() protoreflect.Message { panic(0) }
func (*MeterRow) Descriptor() ([]byte, []int)        { panic(0) }
func (*MeterRow) GetGroup() string                   { panic(0) }
func (*MeterRow) GetShare() string                   { panic(0) }
func (*MeterRow) GetCounts() []int64                 { panic(0) }
func (*MeterRow) GetActiveMs() int64                 { panic(0) }

type Moment struct {
	Term uint64
	AtMs int64
	_    func() // unexported fields, which can't be compared
}

func (*Moment) Reset()                             { panic(0) }
func (*Moment) String() string                     { panic(0) }
func (*Moment) ProtoMessage()                      { panic(0) }
func (*Moment) ProtoReflect() protoreflect.Message { panic(0) }
func (*Moment) Descriptor() ([]byte, []int)        { panic(0) }
func (*Moment) GetTerm() uint64                    { panic(0) }
func (*Moment) GetAtMs() int64                     { panic(0) }

const MomentTrailer = "isthmus-moment-bin"

const MostCalls = 64

func NewAuthServiceClient(cc grpc.ClientConnInterface) AuthServiceClient { panic(0) }

func NewDeletedTopicsServiceClient(cc grpc.ClientConnInterface) DeletedTopicsServiceClient { panic(0) }

func NewIndexServiceClient(cc grpc.ClientConnInterface) IndexServiceClient { panic(0) }

func NewJobsServiceClient(cc grpc.ClientConnInterface) JobsServiceClient { panic(0) }

func NewMembershipServiceClient(cc grpc.ClientConnInterface) MembershipServiceClient { panic(0) }

func NewNodesServiceClient(cc grpc.ClientConnInterface) NodesServiceClient { panic(0) }

func NewSequencerServiceClient(cc grpc.ClientConnInterface) SequencerServiceClient { panic(0) }

func NewStatusServiceClient(cc grpc.ClientConnInterface) StatusServiceClient { panic(0) }

func NewTunnelServiceClient(cc grpc.ClientConnInterface) TunnelServiceClient { panic(0) }

func NewWallsServiceClient(cc grpc.ClientConnInterface) WallsServiceClient { panic(0) }

type NodesServiceClient interface {
	Confirm(ctx context.Context, in *ConfirmRequest, opts ...grpc.CallOption) (*ConfirmResponse, error)
	Invite(ctx context.Context, in *InviteRequest, opts ...grpc.CallOption) (*InviteResponse, error)
	Join(ctx context.Context, in *JoinRequest, opts ...grpc.CallOption) (*JoinResponse, error)
	Meet(ctx context.Context, in *MeetRequest, opts ...grpc.CallOption) (*MeetResponse, error)
	RemoveNode(ctx context.Context, in *RemoveNodeRequest, opts ...grpc.CallOption) (*RemoveNodeResponse, error)
	Transfer(ctx context.Context, in *TransferRequest, opts ...grpc.CallOption) (*TransferResponse, error)
}

type NodesServiceServer interface {
	Confirm(context.Context, *ConfirmRequest) (*ConfirmResponse, error)
	Invite(context.Context, *InviteRequest) (*InviteResponse, error)
	Join(context.Context, *JoinRequest) (*JoinResponse, error)
	Meet(context.Context, *MeetRequest) (*MeetResponse, error)
	RemoveNode(context.Context, *RemoveNodeRequest) (*RemoveNodeResponse, error)
	Transfer(context.Context, *TransferRequest) (*TransferResponse, error)
	mustEmbedUnimplementedNodesServiceServer()
}

const NodesService_Confirm_FullMethodName = "/isthmus.control.v1.NodesService/Confirm"

const NodesService_Invite_FullMethodName = "/isthmus.control.v1.NodesService/Invite"

const NodesService_Join_FullMethodName = "/isthmus.control.v1.NodesService/Join"

const NodesService_Meet_FullMethodName = "/isthmus.control.v1.NodesService/Meet"

const NodesService_RemoveNode_FullMethodName = "/isthmus.control.v1.NodesService/RemoveNode"

var NodesService_ServiceDesc grpc.ServiceDesc

const NodesService_Transfer_FullMethodName = "/isthmus.control.v1.NodesService/Transfer"

const NodesTrailer = "isthmus-control-node"

type Object struct {
	Share       string
	Group       string
	Incarnation uint32
	Session     uint64
	Sequence    uint64
	Nonce       []byte
	Size        uint32
	_           func() // unexported fields, which can't be compared
}

func (*Object) Reset()                             { panic(0) }
func (*Object) String() string                     { panic(0) }
func (*Object) ProtoMessage()                      { panic(0) }
func (*Object) ProtoReflect() protoreflect.Message { panic(0) }
func (*Object) Descriptor() ([]byte, []int)        { panic(0) }
func (*Object) GetShare() string                   { panic(0) }
func (*Object) GetGroup() string                   { panic(0) }
func (*Object) GetIncarnation() uint32             { panic(0) }
func (*Object) GetSession() uint64                 { panic(0) }
func (*Object) GetSequence() uint64                { panic(0) }
func (*Object) GetNonce() []byte                   { panic(0) }
func (*Object) GetSize() uint32                    { panic(0) }

type ObjectsRequest struct {
	Share string
	_     func() // unexported fields, which can't be compared
}

func (*ObjectsRequest) Reset()                             { panic(0) }
func (*ObjectsRequest) String() string                     { panic(0) }
func (*ObjectsRequest) ProtoMessage()                      { panic(0) }
func (*ObjectsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ObjectsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ObjectsRequest) GetShare() string                   { panic(0) }

type ObjectsResponse struct {
	Live    []string
	Garbage []string
	_       func() // unexported fields, which can't be compared
}

func (*ObjectsResponse) Reset()                             { panic(0) }
func (*ObjectsResponse) String() string                     { panic(0) }
func (*ObjectsResponse) ProtoMessage()                      { panic(0) }
func (*ObjectsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ObjectsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ObjectsResponse) GetLive() []string                  { panic(0) }
func (*ObjectsResponse) GetGarbage() []string               { panic(0) }

type OffsetFound struct {
	Error     int32
	Offset    int64
	Timestamp int64
	Extent    *Extent
	Until     int64
	_         func() // unexported fields, which can't be compared
}

func (*OffsetFound) Reset()                             { panic(0) }
func (*OffsetFound) String() string                     { panic(0) }
func (*OffsetFound) ProtoMessage()                      { panic(0) }
func (*OffsetFound) ProtoReflect() protoreflect.Message { panic(0) }
func (*OffsetFound) Descriptor() ([]byte, []int)        { panic(0) }
func (*OffsetFound) GetError() int32                    { panic(0) }
func (*OffsetFound) GetOffset() int64                   { panic(0) }
func (*OffsetFound) GetTimestamp() int64                { panic(0) }
func (*OffsetFound) GetExtent() *Extent                 { panic(0) }
func (*OffsetFound) GetUntil() int64                    { panic(0) }

func Once(key int32) bool { panic(0) }

func OnceIn(key int32, version int32) bool { panic(0) }

type Partition struct {
	TopicId []byte
	Index   int32
	_       func() // unexported fields, which can't be compared
}

func (*Partition) Reset()                             { panic(0) }
func (*Partition) String() string                     { panic(0) }
func (*Partition) ProtoMessage()                      { panic(0) }
func (*Partition) ProtoReflect() protoreflect.Message { panic(0) }
func (*Partition) Descriptor() ([]byte, []int)        { panic(0) }
func (*Partition) GetTopicId() []byte                 { panic(0) }
func (*Partition) GetIndex() int32                    { panic(0) }

type PartitionPlan struct {
	Error         int32
	LogStart      int64
	HighWatermark int64
	LastStable    int64
	Extents       []*Extent
	Aborted       []*AbortedTransaction
	_             func() // unexported fields, which can't be compared
}

func (*PartitionPlan) Reset()                             { panic(0) }
func (*PartitionPlan) String() string                     { panic(0) }
func (*PartitionPlan) ProtoMessage()                      { panic(0) }
func (*PartitionPlan) ProtoReflect() protoreflect.Message { panic(0) }
func (*PartitionPlan) Descriptor() ([]byte, []int)        { panic(0) }
func (*PartitionPlan) GetError() int32                    { panic(0) }
func (*PartitionPlan) GetLogStart() int64                 { panic(0) }
func (*PartitionPlan) GetHighWatermark() int64            { panic(0) }
func (*PartitionPlan) GetLastStable() int64               { panic(0) }
func (*PartitionPlan) GetExtents() []*Extent              { panic(0) }
func (*PartitionPlan) GetAborted() []*AbortedTransaction  { panic(0) }

type PlanPartition struct {
	Partition *Partition
	Offset    int64
	MaxBytes  int64
	_         func() // unexported fields, which can't be compared
}

func (*PlanPartition) Reset()                             { panic(0) }
func (*PlanPartition) String() string                     { panic(0) }
func (*PlanPartition) ProtoMessage()                      { panic(0) }
func (*PlanPartition) ProtoReflect() protoreflect.Message { panic(0) }
func (*PlanPartition) Descriptor() ([]byte, []int)        { panic(0) }
func (*PlanPartition) GetPartition() *Partition           { panic(0) }
func (*PlanPartition) GetOffset() int64                   { panic(0) }
func (*PlanPartition) GetMaxBytes() int64                 { panic(0) }

type PlanRequest struct {
	Session    uint64
	Partitions []*PlanPartition
	_          func() // unexported fields, which can't be compared
}

func (*PlanRequest) Reset()                             { panic(0) }
func (*PlanRequest) String() string                     { panic(0) }
func (*PlanRequest) ProtoMessage()                      { panic(0) }
func (*PlanRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*PlanRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*PlanRequest) GetSession() uint64                 { panic(0) }
func (*PlanRequest) GetPartitions() []*PlanPartition    { panic(0) }

type PlanResponse struct {
	Objects    []*Object
	Partitions []*PartitionPlan
	_          func() // unexported fields, which can't be compared
}

func (*PlanResponse) Reset()                             { panic(0) }
func (*PlanResponse) String() string                     { panic(0) }
func (*PlanResponse) ProtoMessage()                      { panic(0) }
func (*PlanResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*PlanResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*PlanResponse) GetObjects() []*Object              { panic(0) }
func (*PlanResponse) GetPartitions() []*PartitionPlan    { panic(0) }

type Producer struct {
	Id    int64
	Epoch int32
	_     func() // unexported fields, which can't be compared
}

func (*Producer) Reset()                             { panic(0) }
func (*Producer) String() string                     { panic(0) }
func (*Producer) ProtoMessage()                      { panic(0) }
func (*Producer) ProtoReflect() protoreflect.Message { panic(0) }
func (*Producer) Descriptor() ([]byte, []int)        { panic(0) }
func (*Producer) GetId() int64                       { panic(0) }
func (*Producer) GetEpoch() int32                    { panic(0) }

type ProducerEpoch struct {
	ProducerId int64
	Epoch      int32
	_          func() // unexported fields, which can't be compared
}

func (*ProducerEpoch) Reset()                             { panic(0) }
func (*ProducerEpoch) String() string                     { panic(0) }
func (*ProducerEpoch) ProtoMessage()                      { panic(0) }
func (*ProducerEpoch) ProtoReflect() protoreflect.Message { panic(0) }
func (*ProducerEpoch) Descriptor() ([]byte, []int)        { panic(0) }
func (*ProducerEpoch) GetProducerId() int64               { panic(0) }
func (*ProducerEpoch) GetEpoch() int32                    { panic(0) }

type PurgeRequest struct {
	Id []byte
	_  func() // unexported fields, which can't be compared
}

func (*PurgeRequest) Reset()                             { panic(0) }
func (*PurgeRequest) String() string                     { panic(0) }
func (*PurgeRequest) ProtoMessage()                      { panic(0) }
func (*PurgeRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*PurgeRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*PurgeRequest) GetId() []byte                      { panic(0) }

type PurgeResponse struct {
	Error  int32
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*PurgeResponse) Reset()                             { panic(0) }
func (*PurgeResponse) String() string                     { panic(0) }
func (*PurgeResponse) ProtoMessage()                      { panic(0) }
func (*PurgeResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*PurgeResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*PurgeResponse) GetError() int32                    { panic(0) }
func (*PurgeResponse) GetReason() string                  { panic(0) }

type PurgeTopicCommand struct {
	Id []byte
	_  func() // unexported fields, which can't be compared
}

func (*PurgeTopicCommand) Reset()                             { panic(0) }
func (*PurgeTopicCommand) String() string                     { panic(0) }
func (*PurgeTopicCommand) ProtoMessage()                      { panic(0) }
func (*PurgeTopicCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*PurgeTopicCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*PurgeTopicCommand) GetId() []byte                      { panic(0) }

type QueueOrphansCommand struct {
	Session uint64
	Task    uint64
	Objects []*StoredObject
	_       func() // unexported fields, which can't be compared
}

func (*QueueOrphansCommand) Reset()                             { panic(0) }
func (*QueueOrphansCommand) String() string                     { panic(0) }
func (*QueueOrphansCommand) ProtoMessage()                      { panic(0) }
func (*QueueOrphansCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*QueueOrphansCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*QueueOrphansCommand) GetSession() uint64                 { panic(0) }
func (*QueueOrphansCommand) GetTask() uint64                    { panic(0) }
func (*QueueOrphansCommand) GetObjects() []*StoredObject        { panic(0) }

type Quota struct {
	BytesIn       int64
	BytesOut      int64
	Requests      int64
	Connections   int64
	ProducerIds   int64
	Partitions    int64
	TransactionMs int64
	_             func() // unexported fields, which can't be compared
}

func (*Quota) Reset()                             { panic(0) }
func (*Quota) String() string                     { panic(0) }
func (*Quota) ProtoMessage()                      { panic(0) }
func (*Quota) ProtoReflect() protoreflect.Message { panic(0) }
func (*Quota) Descriptor() ([]byte, []int)        { panic(0) }
func (*Quota) GetBytesIn() int64                  { panic(0) }
func (*Quota) GetBytesOut() int64                 { panic(0) }
func (*Quota) GetRequests() int64                 { panic(0) }
func (*Quota) GetConnections() int64              { panic(0) }
func (*Quota) GetProducerIds() int64              { panic(0) }
func (*Quota) GetPartitions() int64               { panic(0) }
func (*Quota) GetTransactionMs() int64            { panic(0) }

const ReadyHeader = "isthmus-ready"

const RefusedTrailer = "isthmus-refused"

func RegisterAuthServiceServer(s grpc.ServiceRegistrar, srv AuthServiceServer) { panic(0) }

func RegisterDeletedTopicsServiceServer(s grpc.ServiceRegistrar, srv DeletedTopicsServiceServer) {
	panic(0)
}

func RegisterIndexServiceServer(s grpc.ServiceRegistrar, srv IndexServiceServer) { panic(0) }

func RegisterJobsServiceServer(s grpc.ServiceRegistrar, srv JobsServiceServer) { panic(0) }

func RegisterMembershipServiceServer(s grpc.ServiceRegistrar, srv MembershipServiceServer) { panic(0) }

func RegisterNodesServiceServer(s grpc.ServiceRegistrar, srv NodesServiceServer) { panic(0) }

func RegisterSequencerServiceServer(s grpc.ServiceRegistrar, srv SequencerServiceServer) { panic(0) }

func RegisterStatusServiceServer(s grpc.ServiceRegistrar, srv StatusServiceServer) { panic(0) }

func RegisterTunnelServiceServer(s grpc.ServiceRegistrar, srv TunnelServiceServer) { panic(0) }

func RegisterWallsServiceServer(s grpc.ServiceRegistrar, srv WallsServiceServer) { panic(0) }

type RemoveNodeRequest struct {
	Node string
	_    func() // unexported fields, which can't be compared
}

func (*RemoveNodeRequest) Reset()                             { panic(0) }
func (*RemoveNodeRequest) String() string                     { panic(0) }
func (*RemoveNodeRequest) ProtoMessage()                      { panic(0) }
func (*RemoveNodeRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*RemoveNodeRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*RemoveNodeRequest) GetNode() string                    { panic(0) }

type RemoveNodeResponse struct {
	_ func() // unexported fields, which can't be compared
}

func (*RemoveNodeResponse) Reset()                             { panic(0) }
func (*RemoveNodeResponse) String() string                     { panic(0) }
func (*RemoveNodeResponse) ProtoMessage()                      { panic(0) }
func (*RemoveNodeResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*RemoveNodeResponse) Descriptor() ([]byte, []int)        { panic(0) }

type ReportRequest struct {
	Session uint64
	Task    uint64
	Keys    []string
	Sizes   []uint32
	_       func() // unexported fields, which can't be compared
}

func (*ReportRequest) Reset()                             { panic(0) }
func (*ReportRequest) String() string                     { panic(0) }
func (*ReportRequest) ProtoMessage()                      { panic(0) }
func (*ReportRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReportRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReportRequest) GetSession() uint64                 { panic(0) }
func (*ReportRequest) GetTask() uint64                    { panic(0) }
func (*ReportRequest) GetKeys() []string                  { panic(0) }
func (*ReportRequest) GetSizes() []uint32                 { panic(0) }

type ReportResponse struct {
	Over    bool
	Orphans uint32
	_       func() // unexported fields, which can't be compared
}

func (*ReportResponse) Reset()                             { panic(0) }
func (*ReportResponse) String() string                     { panic(0) }
func (*ReportResponse) ProtoMessage()                      { panic(0) }
func (*ReportResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReportResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReportResponse) GetOver() bool                      { panic(0) }
func (*ReportResponse) GetOrphans() uint32                 { panic(0) }

type RestoreRequest struct {
	Id   []byte
	Name string
	_    func() // unexported fields, which can't be compared
}

func (*RestoreRequest) Reset()                             { panic(0) }
func (*RestoreRequest) String() string                     { panic(0) }
func (*RestoreRequest) ProtoMessage()                      { panic(0) }
func (*RestoreRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*RestoreRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*RestoreRequest) GetId() []byte                      { panic(0) }
func (*RestoreRequest) GetName() string                    { panic(0) }

type RestoreResponse struct {
	Error  int32
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*RestoreResponse) Reset()                             { panic(0) }
func (*RestoreResponse) String() string                     { panic(0) }
func (*RestoreResponse) ProtoMessage()                      { panic(0) }
func (*RestoreResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*RestoreResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*RestoreResponse) GetError() int32                    { panic(0) }
func (*RestoreResponse) GetReason() string                  { panic(0) }

type RestoreTopicCommand struct {
	Id   []byte
	Name string
	_    func() // unexported fields, which can't be compared
}

func (*RestoreTopicCommand) Reset()                             { panic(0) }
func (*RestoreTopicCommand) String() string                     { panic(0) }
func (*RestoreTopicCommand) ProtoMessage()                      { panic(0) }
func (*RestoreTopicCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*RestoreTopicCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*RestoreTopicCommand) GetId() []byte                      { panic(0) }
func (*RestoreTopicCommand) GetName() string                    { panic(0) }

type RevokeRole struct {
	Group string
	Role  string
	_     func() // unexported fields, which can't be compared
}

func (*RevokeRole) Reset()                             { panic(0) }
func (*RevokeRole) String() string                     { panic(0) }
func (*RevokeRole) ProtoMessage()                      { panic(0) }
func (*RevokeRole) ProtoReflect() protoreflect.Message { panic(0) }
func (*RevokeRole) Descriptor() ([]byte, []int)        { panic(0) }
func (*RevokeRole) GetGroup() string                   { panic(0) }
func (*RevokeRole) GetRole() string                    { panic(0) }

type RotateKeysCommand struct {
	Group string
	Epoch uint64
	_     func() // unexported fields, which can't be compared
}

func (*RotateKeysCommand) Reset()                             { panic(0) }
func (*RotateKeysCommand) String() string                     { panic(0) }
func (*RotateKeysCommand) ProtoMessage()                      { panic(0) }
func (*RotateKeysCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*RotateKeysCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*RotateKeysCommand) GetGroup() string                   { panic(0) }
func (*RotateKeysCommand) GetEpoch() uint64                   { panic(0) }

type SequencerServiceClient interface {
	Commit(ctx context.Context, opts ...grpc.CallOption) (grpc.BidiStreamingClient[CommitRequest, CommitResponse], error)
	Transactions(ctx context.Context, in *TransactionsRequest, opts ...grpc.CallOption) (*TransactionsResponse, error)
}

type SequencerServiceServer interface {
	Commit(grpc.BidiStreamingServer[CommitRequest, CommitResponse]) error
	Transactions(context.Context, *TransactionsRequest) (*TransactionsResponse, error)
	mustEmbedUnimplementedSequencerServiceServer()
}

type SequencerService_CommitClient = grpc.BidiStreamingClient[CommitRequest, CommitResponse]

type SequencerService_CommitServer = grpc.BidiStreamingServer[CommitRequest, CommitResponse]

const SequencerService_Commit_FullMethodName = "/isthmus.control.v1.SequencerService/Commit"

var SequencerService_ServiceDesc grpc.ServiceDesc

const SequencerService_Transactions_FullMethodName = "/isthmus.control.v1.SequencerService/Transactions"

type SessionMeter struct {
	Session uint64
	Shares  []*ShareMeter
	_       func() // unexported fields, which can't be compared
}

func (*SessionMeter) Reset()                             { panic(0) }
func (*SessionMeter) String() string                     { panic(0) }
func (*SessionMeter) ProtoMessage()                      { panic(0) }
func (*SessionMeter) ProtoReflect() protoreflect.Message { panic(0) }
func (*SessionMeter) Descriptor() ([]byte, []int)        { panic(0) }
func (*SessionMeter) GetSession() uint64                 { panic(0) }
func (*SessionMeter) GetShares() []*ShareMeter           { panic(0) }

type Share struct {
	Name    string
	Bucket  string
	Region  string
	KmsKey  string
	Account string
	Roles   []*ShareRole
	_       func() // unexported fields, which can't be compared
}

func (*Share) Reset()                             { panic(0) }
func (*Share) String() string                     { panic(0) }
func (*Share) ProtoMessage()                      { panic(0) }
func (*Share) ProtoReflect() protoreflect.Message { panic(0) }
func (*Share) Descriptor() ([]byte, []int)        { panic(0) }
func (*Share) GetName() string                    { panic(0) }
func (*Share) GetBucket() string                  { panic(0) }
func (*Share) GetRegion() string                  { panic(0) }
func (*Share) GetKmsKey() string                  { panic(0) }
func (*Share) GetAccount() string                 { panic(0) }
func (*Share) GetRoles() []*ShareRole             { panic(0) }

type ShareFault struct {
	Share  string
	Role   string
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*ShareFault) Reset()                             { panic(0) }
func (*ShareFault) String() string                     { panic(0) }
func (*ShareFault) ProtoMessage()                      { panic(0) }
func (*ShareFault) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareFault) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareFault) GetShare() string                   { panic(0) }
func (*ShareFault) GetRole() string                    { panic(0) }
func (*ShareFault) GetReason() string                  { panic(0) }

type ShareGarbage struct {
	Share   string
	Objects int64
	Bytes   int64
	Oldest  int64
	_       func() // unexported fields, which can't be compared
}

func (*ShareGarbage) Reset()                             { panic(0) }
func (*ShareGarbage) String() string                     { panic(0) }
func (*ShareGarbage) ProtoMessage()                      { panic(0) }
func (*ShareGarbage) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareGarbage) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareGarbage) GetShare() string                   { panic(0) }
func (*ShareGarbage) GetObjects() int64                  { panic(0) }
func (*ShareGarbage) GetBytes() int64                    { panic(0) }
func (*ShareGarbage) GetOldest() int64                   { panic(0) }

type ShareMeter struct {
	Share  string
	Totals []int64
	_      func() // unexported fields, which can't be compared
}

func (*ShareMeter) Reset()                             { panic(0) }
func (*ShareMeter) String() string                     { panic(0) }
func (*ShareMeter) ProtoMessage()                      { panic(0) }
func (*ShareMeter) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareMeter) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareMeter) GetShare() string                   { panic(0) }
func (*ShareMeter) GetTotals() []int64                 { panic(0) }

type ShareRole struct {
	Group      string
	Role       string
	RoleArn    string
	ExternalId string
	_          func() // unexported fields, which can't be compared
}

func (*ShareRole) Reset()                             { panic(0) }
func (*ShareRole) String() string                     { panic(0) }
func (*ShareRole) ProtoMessage()                      { panic(0) }
func (*ShareRole) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareRole) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareRole) GetGroup() string                   { panic(0) }
func (*ShareRole) GetRole() string                    { panic(0) }
func (*ShareRole) GetRoleArn() string                 { panic(0) }
func (*ShareRole) GetExternalId() string              { panic(0) }

type ShareStored struct {
	Share          string
	Bytes          int64
	Objects        int64
	GarbageBytes   int64
	GarbageObjects int64
	_              func() // unexported fields, which can't be compared
}

func (*ShareStored) Reset()                             { panic(0) }
func (*ShareStored) String() string                     { panic(0) }
func (*ShareStored) ProtoMessage()                      { panic(0) }
func (*ShareStored) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareStored) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareStored) GetShare() string                   { panic(0) }
func (*ShareStored) GetBytes() int64                    { panic(0) }
func (*ShareStored) GetObjects() int64                  { panic(0) }
func (*ShareStored) GetGarbageBytes() int64             { panic(0) }
func (*ShareStored) GetGarbageObjects() int64           { panic(0) }

type StateLimits struct {
	MaxTopics                   int64
	MaxPartitions               int64
	MaxTopicPartitions          int64
	MaxTopicConfigBytes         int64
	MaxIndexEntries             int64
	MaxSegments                 int64
	MaxDeadObjects              int64
	MaxExtentBytes              int64
	MaxProducers                int64
	ProducerExpirationMs        int64
	ProducerIdleMs              int64
	GapPatienceMs               int64
	MaxSessions                 int64
	MaxNodes                    int64
	MaxNames                    int64
	MaxUnanswered               int64
	MaxLosers                   int64
	AnswersKeptMs               int64
	NodesKeptMs                 int64
	LeaseMs                     int64
	HeartbeatMs                 int64
	MaxGroups                   int64
	MaxGroupBytes               int64
	MaxOffsets                  int64
	MaxOffsetMetadataBytes      int64
	OffsetsRetentionMs          int64
	TickWork                    int64
	MaxGrants                   int64
	MaxBindings                 int64
	MaxJoinTokens               int64
	MaxAuditEvents              int64
	MaxMeterRows                int64
	DeletionDelayMs             int64
	UndeleteWindowMs            int64
	SweepIntervalMs             int64
	MaxTransactionalIds         int64
	TransactionalIdExpirationMs int64
	MaxTransactionMs            int64
	_                           func() // unexported fields, which can't be compared
}

func (*StateLimits) Reset()                                { panic(0) }
func (*StateLimits) String() string                        { panic(0) }
func (*StateLimits) ProtoMessage()                         { panic(0) }
func (*StateLimits) ProtoReflect() protoreflect.Message    { panic(0) }
func (*StateLimits) Descriptor() ([]byte, []int)           { panic(0) }
func (*StateLimits) GetMaxTopics() int64                   { panic(0) }
func (*StateLimits) GetMaxPartitions() int64               { panic(0) }
func (*StateLimits) GetMaxTopicPartitions() int64          { panic(0) }
func (*StateLimits) GetMaxTopicConfigBytes() int64         { panic(0) }
func (*StateLimits) GetMaxIndexEntries() int64             { panic(0) }
func (*StateLimits) GetMaxSegments() int64                 { panic(0) }
func (*StateLimits) GetMaxDeadObjects() int64              { panic(0) }
func (*StateLimits) GetMaxExtentBytes() int64              { panic(0) }
func (*StateLimits) GetMaxProducers() int64                { panic(0) }
func (*StateLimits) GetProducerExpirationMs() int64        { panic(0) }
func (*StateLimits) GetProducerIdleMs() int64              { panic(0) }
func (*StateLimits) GetGapPatienceMs() int64               { panic(0) }
func (*StateLimits) GetMaxSessions() int64                 { panic(0) }
func (*StateLimits) GetMaxNodes() int64                    { panic(0) }
func (*StateLimits) GetMaxNames() int64                    { panic(0) }
func (*StateLimits) GetMaxUnanswered() int64               { panic(0) }
func (*StateLimits) GetMaxLosers() int64                   { panic(0) }
func (*StateLimits) GetAnswersKeptMs() int64               { panic(0) }
func (*StateLimits) GetNodesKeptMs() int64                 { panic(0) }
func (*StateLimits) GetLeaseMs() int64                     { panic(0) }
func (*StateLimits) GetHeartbeatMs() int64                 { panic(0) }
func (*StateLimits) GetMaxGroups() int64                   { panic(0) }
func (*StateLimits) GetMaxGroupBytes() int64               { panic(0) }
func (*StateLimits) GetMaxOffsets() int64                  { panic(0) }
func (*StateLimits) GetMaxOffsetMetadataBytes() int64      { panic(0) }
func (*StateLimits) GetOffsetsRetentionMs() int64          { panic(0) }
func (*StateLimits) GetTickWork() int64                    { panic(0) }
func (*StateLimits) GetMaxGrants() int64                   { panic(0) }
func (*StateLimits) GetMaxBindings() int64                 { panic(0) }
func (*StateLimits) GetMaxJoinTokens() int64               { panic(0) }
func (*StateLimits) GetMaxAuditEvents() int64              { panic(0) }
func (*StateLimits) GetMaxMeterRows() int64                { panic(0) }
func (*StateLimits) GetDeletionDelayMs() int64             { panic(0) }
func (*StateLimits) GetUndeleteWindowMs() int64            { panic(0) }
func (*StateLimits) GetSweepIntervalMs() int64             { panic(0) }
func (*StateLimits) GetMaxTransactionalIds() int64         { panic(0) }
func (*StateLimits) GetTransactionalIdExpirationMs() int64 { panic(0) }
func (*StateLimits) GetMaxTransactionMs() int64            { panic(0) }

type StatusRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*StatusRequest) Reset()                             { panic(0) }
func (*StatusRequest) String() string                     { panic(0) }
func (*StatusRequest) ProtoMessage()                      { panic(0) }
func (*StatusRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*StatusRequest) Descriptor() ([]byte, []int)        { panic(0) }

type StatusResponse struct {
	Cluster      string
	ClusterId    string
	Incarnation  uint32
	Leader       string
	Applied      uint64
	Topics       int64
	Partitions   int64
	IndexEntries int64
	Segments     int64
	Producers    int64
	Agents       []*AgentStatus
	Version      string
	LiveBytes    int64
	ClockFrozen  bool
	Warnings     []string
	Garbage      []*ShareGarbage
	Nodes        []*ControlNode
	Throughput   *Throughput
	EmptyGroups  []string
	Problems     []string
	_            func() // unexported fields, which can't be compared
}

func (*StatusResponse) Reset()                             { panic(0) }
func (*StatusResponse) String() string                     { panic(0) }
func (*StatusResponse) ProtoMessage()                      { panic(0) }
func (*StatusResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*StatusResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*StatusResponse) GetCluster() string                 { panic(0) }
func (*StatusResponse) GetClusterId() string               { panic(0) }
func (*StatusResponse) GetIncarnation() uint32             { panic(0) }
func (*StatusResponse) GetLeader() string                  { panic(0) }
func (*StatusResponse) GetApplied() uint64                 { panic(0) }
func (*StatusResponse) GetTopics() int64                   { panic(0) }
func (*StatusResponse) GetPartitions() int64               { panic(0) }
func (*StatusResponse) GetIndexEntries() int64             { panic(0) }
func (*StatusResponse) GetSegments() int64                 { panic(0) }
func (*StatusResponse) GetProducers() int64                { panic(0) }
func (*StatusResponse) GetAgents() []*AgentStatus          { panic(0) }
func (*StatusResponse) GetVersion() string                 { panic(0) }
func (*StatusResponse) GetLiveBytes() int64                { panic(0) }
func (*StatusResponse) GetClockFrozen() bool               { panic(0) }
func (*StatusResponse) GetWarnings() []string              { panic(0) }
func (*StatusResponse) GetGarbage() []*ShareGarbage        { panic(0) }
func (*StatusResponse) GetNodes() []*ControlNode           { panic(0) }
func (*StatusResponse) GetThroughput() *Throughput         { panic(0) }
func (*StatusResponse) GetEmptyGroups() []string           { panic(0) }
func (*StatusResponse) GetProblems() []string              { panic(0) }

type StatusServiceClient interface {
	Activity(ctx context.Context, in *ActivityRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[ActivityResponse], error)
	Backup(ctx context.Context, in *BackupRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[BackupResponse], error)
	ConfirmClock(ctx context.Context, in *ConfirmClockRequest, opts ...grpc.CallOption) (*ConfirmClockResponse, error)
	Meter(ctx context.Context, in *MeterRequest, opts ...grpc.CallOption) (*MeterResponse, error)
	Objects(ctx context.Context, in *ObjectsRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[ObjectsResponse], error)
	Status(ctx context.Context, in *StatusRequest, opts ...grpc.CallOption) (*StatusResponse, error)
}

type StatusServiceServer interface {
	Activity(*ActivityRequest, grpc.ServerStreamingServer[ActivityResponse]) error
	Backup(*BackupRequest, grpc.ServerStreamingServer[BackupResponse]) error
	ConfirmClock(context.Context, *ConfirmClockRequest) (*ConfirmClockResponse, error)
	Meter(context.Context, *MeterRequest) (*MeterResponse, error)
	Objects(*ObjectsRequest, grpc.ServerStreamingServer[ObjectsResponse]) error
	Status(context.Context, *StatusRequest) (*StatusResponse, error)
	mustEmbedUnimplementedStatusServiceServer()
}

type StatusService_ActivityClient = grpc.ServerStreamingClient[ActivityResponse]

type StatusService_ActivityServer = grpc.ServerStreamingServer[ActivityResponse]

const StatusService_Activity_FullMethodName = "/isthmus.control.v1.StatusService/Activity"

type StatusService_BackupClient = grpc.ServerStreamingClient[BackupResponse]

type StatusService_BackupServer = grpc.ServerStreamingServer[BackupResponse]

const StatusService_Backup_FullMethodName = "/isthmus.control.v1.StatusService/Backup"

const StatusService_ConfirmClock_FullMethodName = "/isthmus.control.v1.StatusService/ConfirmClock"

const StatusService_Meter_FullMethodName = "/isthmus.control.v1.StatusService/Meter"

type StatusService_ObjectsClient = grpc.ServerStreamingClient[ObjectsResponse]

type StatusService_ObjectsServer = grpc.ServerStreamingServer[ObjectsResponse]

const StatusService_Objects_FullMethodName = "/isthmus.control.v1.StatusService/Objects"

var StatusService_ServiceDesc grpc.ServiceDesc

const StatusService_Status_FullMethodName = "/isthmus.control.v1.StatusService/Status"

type StoredObject struct {
	Group       string
	Incarnation uint32
	Session     uint64
	Sequence    uint64
	Nonce       []byte
	Size        uint32
	_           func() // unexported fields, which can't be compared
}

func (*StoredObject) Reset()                             { panic(0) }
func (*StoredObject) String() string                     { panic(0) }
func (*StoredObject) ProtoMessage()                      { panic(0) }
func (*StoredObject) ProtoReflect() protoreflect.Message { panic(0) }
func (*StoredObject) Descriptor() ([]byte, []int)        { panic(0) }
func (*StoredObject) GetGroup() string                   { panic(0) }
func (*StoredObject) GetIncarnation() uint32             { panic(0) }
func (*StoredObject) GetSession() uint64                 { panic(0) }
func (*StoredObject) GetSequence() uint64                { panic(0) }
func (*StoredObject) GetNonce() []byte                   { panic(0) }
func (*StoredObject) GetSize() uint32                    { panic(0) }

type Subscription struct {
	Topics []uint64
	_      func() // unexported fields, which can't be compared
}

func (*Subscription) Reset()                             { panic(0) }
func (*Subscription) String() string                     { panic(0) }
func (*Subscription) ProtoMessage()                      { panic(0) }
func (*Subscription) ProtoReflect() protoreflect.Message { panic(0) }
func (*Subscription) Descriptor() ([]byte, []int)        { panic(0) }
func (*Subscription) GetTopics() []uint64                { panic(0) }

type SyncGroupCommand struct {
	Group        string
	ProtocolType string
	Protocol     string
	Generation   int32
	Leader       string
	Members      []*GroupMember
	Packed       []byte
	Subscription *Subscription
	_            func() // unexported fields, which can't be compared
}

func (*SyncGroupCommand) Reset()                             { panic(0) }
func (*SyncGroupCommand) String() string                     { panic(0) }
func (*SyncGroupCommand) ProtoMessage()                      { panic(0) }
func (*SyncGroupCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*SyncGroupCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*SyncGroupCommand) GetGroup() string                   { panic(0) }
func (*SyncGroupCommand) GetProtocolType() string            { panic(0) }
func (*SyncGroupCommand) GetProtocol() string                { panic(0) }
func (*SyncGroupCommand) GetGeneration() int32               { panic(0) }
func (*SyncGroupCommand) GetLeader() string                  { panic(0) }
func (*SyncGroupCommand) GetMembers() []*GroupMember         { panic(0) }
func (*SyncGroupCommand) GetPacked() []byte                  { panic(0) }
func (*SyncGroupCommand) GetSubscription() *Subscription     { panic(0) }

type TaskKind int32

func (TaskKind) Enum() *TaskKind                         { panic(0) }
func (TaskKind) String() string                          { panic(0) }
func (TaskKind) Descriptor() protoreflect.EnumDescriptor { panic(0) }
func (TaskKind) Type() protoreflect.EnumType             { panic(0) }
func (TaskKind) Number() protoreflect.EnumNumber         { panic(0) }
func (TaskKind) EnumDescriptor() ([]byte, []int)         { panic(0) }

const TaskKind_TASK_KIND_COMPACTION TaskKind = 3

const TaskKind_TASK_KIND_DELETION TaskKind = 1

const TaskKind_TASK_KIND_LOG_COMPACTION TaskKind = 4

const TaskKind_TASK_KIND_SWEEP TaskKind = 2

const TaskKind_TASK_KIND_UNSPECIFIED TaskKind = 0

var TaskKind_name map[int32]string

var TaskKind_value map[string]int32

type Throughput struct {
	BytesIn    int64
	BytesOut   int64
	RecordsIn  int64
	RecordsOut int64
	_          func() // unexported fields, which can't be compared
}

func (*Throughput) Reset()                             { panic(0) }
func (*Throughput) String() string                     { panic(0) }
func (*Throughput) ProtoMessage()                      { panic(0) }
func (*Throughput) ProtoReflect() protoreflect.Message { panic(0) }
func (*Throughput) Descriptor() ([]byte, []int)        { panic(0) }
func (*Throughput) GetBytesIn() int64                  { panic(0) }
func (*Throughput) GetBytesOut() int64                 { panic(0) }
func (*Throughput) GetRecordsIn() int64                { panic(0) }
func (*Throughput) GetRecordsOut() int64               { panic(0) }

type TickCommand struct {
	_ func() // unexported fields, which can't be compared
}

func (*TickCommand) Reset()                             { panic(0) }
func (*TickCommand) String() string                     { panic(0) }
func (*TickCommand) ProtoMessage()                      { panic(0) }
func (*TickCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*TickCommand) Descriptor() ([]byte, []int)        { panic(0) }

func Together(key int32, version int32) bool { panic(0) }

type Topic struct {
	Error             int32
	Name              string
	Id                []byte
	Partitions        int32
	Share             string
	Internal          bool
	Config            map[string]string
	ReplicationFactor int32
	Unwritable        string
	_                 func() // unexported fields, which can't be compared
}

func (*Topic) Reset()                             { panic(0) }
func (*Topic) String() string                     { panic(0) }
func (*Topic) ProtoMessage()                      { panic(0) }
func (*Topic) ProtoReflect() protoreflect.Message { panic(0) }
func (*Topic) Descriptor() ([]byte, []int)        { panic(0) }
func (*Topic) GetError() int32                    { panic(0) }
func (*Topic) GetName() string                    { panic(0) }
func (*Topic) GetId() []byte                      { panic(0) }
func (*Topic) GetPartitions() int32               { panic(0) }
func (*Topic) GetShare() string                   { panic(0) }
func (*Topic) GetInternal() bool                  { panic(0) }
func (*Topic) GetConfig() map[string]string       { panic(0) }
func (*Topic) GetReplicationFactor() int32        { panic(0) }
func (*Topic) GetUnwritable() string              { panic(0) }

type TopicActivity struct {
	Name        string
	Share       string
	Partitions  int32
	StoredBytes int64
	Throughput  *Throughput
	_           func() // unexported fields, which can't be compared
}

func (*TopicActivity) Reset()                             { panic(0) }
func (*TopicActivity) String() string                     { panic(0) }
func (*TopicActivity) ProtoMessage()                      { panic(0) }
func (*TopicActivity) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicActivity) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicActivity) GetName() string                    { panic(0) }
func (*TopicActivity) GetShare() string                   { panic(0) }
func (*TopicActivity) GetPartitions() int32               { panic(0) }
func (*TopicActivity) GetStoredBytes() int64              { panic(0) }
func (*TopicActivity) GetThroughput() *Throughput         { panic(0) }

type TopicsRequest struct {
	Session      uint64
	All          bool
	Names        []string
	Ids          [][]byte
	Create       bool
	FeatureLevel uint32
	_            func() // unexported fields, which can't be compared
}

func (*TopicsRequest) Reset()                             { panic(0) }
func (*TopicsRequest) String() string                     { panic(0) }
func (*TopicsRequest) ProtoMessage()                      { panic(0) }
func (*TopicsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicsRequest) GetSession() uint64                 { panic(0) }
func (*TopicsRequest) GetAll() bool                       { panic(0) }
func (*TopicsRequest) GetNames() []string                 { panic(0) }
func (*TopicsRequest) GetIds() [][]byte                   { panic(0) }
func (*TopicsRequest) GetCreate() bool                    { panic(0) }
func (*TopicsRequest) GetFeatureLevel() uint32            { panic(0) }

type TopicsResponse struct {
	Topics []*Topic
	_      func() // unexported fields, which can't be compared
}

func (*TopicsResponse) Reset()                             { panic(0) }
func (*TopicsResponse) String() string                     { panic(0) }
func (*TopicsResponse) ProtoMessage()                      { panic(0) }
func (*TopicsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicsResponse) GetTopics() []*Topic                { panic(0) }

type TransactionsRequest struct {
	Session   uint64
	Producers []*Producer
	_         func() // unexported fields, which can't be compared
}

func (*TransactionsRequest) Reset()                             { panic(0) }
func (*TransactionsRequest) String() string                     { panic(0) }
func (*TransactionsRequest) ProtoMessage()                      { panic(0) }
func (*TransactionsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*TransactionsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*TransactionsRequest) GetSession() uint64                 { panic(0) }
func (*TransactionsRequest) GetProducers() []*Producer          { panic(0) }

type TransactionsResponse struct {
	Numbers []uint64
	Errors  []int32
	_       func() // unexported fields, which can't be compared
}

func (*TransactionsResponse) Reset()                             { panic(0) }
func (*TransactionsResponse) String() string                     { panic(0) }
func (*TransactionsResponse) ProtoMessage()                      { panic(0) }
func (*TransactionsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*TransactionsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*TransactionsResponse) GetNumbers() []uint64               { panic(0) }
func (*TransactionsResponse) GetErrors() []int32                 { panic(0) }

type TransferRequest struct {
	Node string
	_    func() // unexported fields, which can't be compared
}

func (*TransferRequest) Reset()                             { panic(0) }
func (*TransferRequest) String() string                     { panic(0) }
func (*TransferRequest) ProtoMessage()                      { panic(0) }
func (*TransferRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*TransferRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*TransferRequest) GetNode() string                    { panic(0) }

type TransferResponse struct {
	Leader string
	_      func() // unexported fields, which can't be compared
}

func (*TransferResponse) Reset()                             { panic(0) }
func (*TransferResponse) String() string                     { panic(0) }
func (*TransferResponse) ProtoMessage()                      { panic(0) }
func (*TransferResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*TransferResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*TransferResponse) GetLeader() string                  { panic(0) }

type TunnelServiceClient interface {
	Call(ctx context.Context, in *CallRequest, opts ...grpc.CallOption) (*CallResponse, error)
	CallAll(ctx context.Context, in *CallAllRequest, opts ...grpc.CallOption) (*CallAllResponse, error)
}

type TunnelServiceServer interface {
	Call(context.Context, *CallRequest) (*CallResponse, error)
	CallAll(context.Context, *CallAllRequest) (*CallAllResponse, error)
	mustEmbedUnimplementedTunnelServiceServer()
}

const TunnelService_CallAll_FullMethodName = "/isthmus.control.v1.TunnelService/CallAll"

const TunnelService_Call_FullMethodName = "/isthmus.control.v1.TunnelService/Call"

var TunnelService_ServiceDesc grpc.ServiceDesc

type UnimplementedAuthServiceServer struct {
}

func (UnimplementedAuthServiceServer) Begin(context.Context, *BeginRequest) (*BeginResponse, error) {
	panic(0)
}
func (UnimplementedAuthServiceServer) Authenticate(context.Context, *AuthenticateRequest) (*AuthenticateResponse, error) {
	panic(0)
}

type UnimplementedDeletedTopicsServiceServer struct {
}

func (UnimplementedDeletedTopicsServiceServer) ListDeleted(context.Context, *ListDeletedRequest) (*ListDeletedResponse, error) {
	panic(0)
}
func (UnimplementedDeletedTopicsServiceServer) Restore(context.Context, *RestoreRequest) (*RestoreResponse, error) {
	panic(0)
}
func (UnimplementedDeletedTopicsServiceServer) Purge(context.Context, *PurgeRequest) (*PurgeResponse, error) {
	panic(0)
}

type UnimplementedIndexServiceServer struct {
}

func (UnimplementedIndexServiceServer) Plan(context.Context, *PlanRequest) (*PlanResponse, error) {
	panic(0)
}
func (UnimplementedIndexServiceServer) Watch(grpc.BidiStreamingServer[WatchRequest, WatchResponse]) error {
	panic(0)
}
func (UnimplementedIndexServiceServer) ListOffsets(context.Context, *ListOffsetsRequest) (*ListOffsetsResponse, error) {
	panic(0)
}
func (UnimplementedIndexServiceServer) Topics(context.Context, *TopicsRequest) (*TopicsResponse, error) {
	panic(0)
}

type UnimplementedJobsServiceServer struct {
}

func (UnimplementedJobsServiceServer) Lease(context.Context, *LeaseRequest) (*LeaseResponse, error) {
	panic(0)
}
func (UnimplementedJobsServiceServer) Report(context.Context, *ReportRequest) (*ReportResponse, error) {
	panic(0)
}
func (UnimplementedJobsServiceServer) Finish(context.Context, *FinishRequest) (*FinishResponse, error) {
	panic(0)
}

type UnimplementedMembershipServiceServer struct {
}

func (UnimplementedMembershipServiceServer) Login(context.Context, *LoginRequest) (*LoginResponse, error) {
	panic(0)
}
func (UnimplementedMembershipServiceServer) Heartbeat(context.Context, *HeartbeatRequest) (*HeartbeatResponse, error) {
	panic(0)
}
func (UnimplementedMembershipServiceServer) EndSession(context.Context, *EndSessionRequest) (*EndSessionResponse, error) {
	panic(0)
}
func (UnimplementedMembershipServiceServer) BucketToken(context.Context, *BucketTokenRequest) (*BucketTokenResponse, error) {
	panic(0)
}

type UnimplementedNodesServiceServer struct {
}

func (UnimplementedNodesServiceServer) Join(context.Context, *JoinRequest) (*JoinResponse, error) {
	panic(0)
}
func (UnimplementedNodesServiceServer) Meet(context.Context, *MeetRequest) (*MeetResponse, error) {
	panic(0)
}
func (UnimplementedNodesServiceServer) Confirm(context.Context, *ConfirmRequest) (*ConfirmResponse, error) {
	panic(0)
}
func (UnimplementedNodesServiceServer) Invite(context.Context, *InviteRequest) (*InviteResponse, error) {
	panic(0)
}
func (UnimplementedNodesServiceServer) RemoveNode(context.Context, *RemoveNodeRequest) (*RemoveNodeResponse, error) {
	panic(0)
}
func (UnimplementedNodesServiceServer) Transfer(context.Context, *TransferRequest) (*TransferResponse, error) {
	panic(0)
}

type UnimplementedSequencerServiceServer struct {
}

func (UnimplementedSequencerServiceServer) Commit(grpc.BidiStreamingServer[CommitRequest, CommitResponse]) error {
	panic(0)
}
func (UnimplementedSequencerServiceServer) Transactions(context.Context, *TransactionsRequest) (*TransactionsResponse, error) {
	panic(0)
}

type UnimplementedStatusServiceServer struct {
}

func (UnimplementedStatusServiceServer) Status(context.Context, *StatusRequest) (*StatusResponse, error) {
	panic(0)
}
func (UnimplementedStatusServiceServer) ConfirmClock(context.Context, *ConfirmClockRequest) (*ConfirmClockResponse, error) {
	panic(0)
}
func (UnimplementedStatusServiceServer) Meter(context.Context, *MeterRequest) (*MeterResponse, error) {
	panic(0)
}
func (UnimplementedStatusServiceServer) Objects(*ObjectsRequest, grpc.ServerStreamingServer[ObjectsResponse]) error {
	panic(0)
}
func (UnimplementedStatusServiceServer) Activity(*ActivityRequest, grpc.ServerStreamingServer[ActivityResponse]) error {
	panic(0)
}
func (UnimplementedStatusServiceServer) Backup(*BackupRequest, grpc.ServerStreamingServer[BackupResponse]) error {
	panic(0)
}

type UnimplementedTunnelServiceServer struct {
}

func (UnimplementedTunnelServiceServer) Call(context.Context, *CallRequest) (*CallResponse, error) {
	panic(0)
}
func (UnimplementedTunnelServiceServer) CallAll(context.Context, *CallAllRequest) (*CallAllResponse, error) {
	panic(0)
}

type UnimplementedWallsServiceServer struct {
}

func (UnimplementedWallsServiceServer) Change(context.Context, *ChangeRequest) (*ChangeResponse, error) {
	panic(0)
}
func (UnimplementedWallsServiceServer) Walls(context.Context, *WallsRequest) (*WallsResponse, error) {
	panic(0)
}
func (UnimplementedWallsServiceServer) Audit(context.Context, *AuditRequest) (*AuditResponse, error) {
	panic(0)
}

type UnsafeAuthServiceServer interface{ mustEmbedUnimplementedAuthServiceServer() }

type UnsafeDeletedTopicsServiceServer interface{ mustEmbedUnimplementedDeletedTopicsServiceServer() }

type UnsafeIndexServiceServer interface{ mustEmbedUnimplementedIndexServiceServer() }

type UnsafeJobsServiceServer interface{ mustEmbedUnimplementedJobsServiceServer() }

type UnsafeMembershipServiceServer interface{ mustEmbedUnimplementedMembershipServiceServer() }

type UnsafeNodesServiceServer interface{ mustEmbedUnimplementedNodesServiceServer() }

type UnsafeSequencerServiceServer interface{ mustEmbedUnimplementedSequencerServiceServer() }

type UnsafeStatusServiceServer interface{ mustEmbedUnimplementedStatusServiceServer() }

type UnsafeTunnelServiceServer interface{ mustEmbedUnimplementedTunnelServiceServer() }

type UnsafeWallsServiceServer interface{ mustEmbedUnimplementedWallsServiceServer() }

type Usage struct {
	TopicId []byte
	Bytes   int64
	Records int64
	_       func() // unexported fields, which can't be compared
}

func (*Usage) Reset()                             { panic(0) }
func (*Usage) String() string                     { panic(0) }
func (*Usage) ProtoMessage()                      { panic(0) }
func (*Usage) ProtoReflect() protoreflect.Message { panic(0) }
func (*Usage) Descriptor() ([]byte, []int)        { panic(0) }
func (*Usage) GetTopicId() []byte                 { panic(0) }
func (*Usage) GetBytes() int64                    { panic(0) }
func (*Usage) GetRecords() int64                  { panic(0) }

type WallChange struct {
	Change isWallChange_Change
	_      func() // unexported fields, which can't be compared
}

func (*WallChange) Reset()                             { panic(0) }
func (*WallChange) String() string                     { panic(0) }
func (*WallChange) ProtoMessage()                      { panic(0) }
func (*WallChange) ProtoReflect() protoreflect.Message { panic(0) }
func (*WallChange) Descriptor() ([]byte, []int)        { panic(0) }
func (*WallChange) GetChange() isWallChange_Change     { panic(0) }
func (*WallChange) GetPutShare() *Share                { panic(0) }
func (*WallChange) GetPutGroup() *AgentGroup           { panic(0) }
func (*WallChange) GetPutGrant() *Grant                { panic(0) }
func (*WallChange) GetPutBinding() *Binding            { panic(0) }
func (*WallChange) GetRemoveGroup() string             { panic(0) }
func (*WallChange) GetRemoveGrant() string             { panic(0) }
func (*WallChange) GetRemoveBinding() string           { panic(0) }
func (*WallChange) GetRevokeGroup() string             { panic(0) }
func (*WallChange) GetPutJoinToken() *JoinToken        { panic(0) }
func (*WallChange) GetRotateGroup() string             { panic(0) }
func (*WallChange) GetRemoveShare() string             { panic(0) }
func (*WallChange) GetRevokeRole() *RevokeRole         { panic(0) }

type WallChange_PutBinding struct {
	PutBinding *Binding
}

type WallChange_PutGrant struct {
	PutGrant *Grant
}

type WallChange_PutGroup struct {
	PutGroup *AgentGroup
}

type WallChange_PutJoinToken struct {
	PutJoinToken *JoinToken
}

type WallChange_PutShare struct {
	PutShare *Share
}

type WallChange_RemoveBinding struct {
	RemoveBinding string
}

type WallChange_RemoveGrant struct {
	RemoveGrant string
}

type WallChange_RemoveGroup struct {
	RemoveGroup string
}

type WallChange_RemoveShare struct {
	RemoveShare string
}

type WallChange_RevokeGroup struct {
	RevokeGroup string
}

type WallChange_RevokeRole struct {
	RevokeRole *RevokeRole
}

type WallChange_RotateGroup struct {
	RotateGroup string
}

type WallsRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*WallsRequest) Reset()                             { panic(0) }
func (*WallsRequest) String() string                     { panic(0) }
func (*WallsRequest) ProtoMessage()                      { panic(0) }
func (*WallsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*WallsRequest) Descriptor() ([]byte, []int)        { panic(0) }

type WallsResponse struct {
	Shares   []*Share
	Groups   []*AgentGroup
	Grants   []*Grant
	Bindings []*Binding
	Open     bool
	Logins   []*Login
	_        func() // unexported fields, which can't be compared
}

func (*WallsResponse) Reset()                             { panic(0) }
func (*WallsResponse) String() string                     { panic(0) }
func (*WallsResponse) ProtoMessage()                      { panic(0) }
func (*WallsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*WallsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*WallsResponse) GetShares() []*Share                { panic(0) }
func (*WallsResponse) GetGroups() []*AgentGroup           { panic(0) }
func (*WallsResponse) GetGrants() []*Grant                { panic(0) }
func (*WallsResponse) GetBindings() []*Binding            { panic(0) }
func (*WallsResponse) GetOpen() bool                      { panic(0) }
func (*WallsResponse) GetLogins() []*Login                { panic(0) }

type WallsServiceClient interface {
	Audit(ctx context.Context, in *AuditRequest, opts ...grpc.CallOption) (*AuditResponse, error)
	Change(ctx context.Context, in *ChangeRequest, opts ...grpc.CallOption) (*ChangeResponse, error)
	Walls(ctx context.Context, in *WallsRequest, opts ...grpc.CallOption) (*WallsResponse, error)
}

type WallsServiceServer interface {
	Audit(context.Context, *AuditRequest) (*AuditResponse, error)
	Change(context.Context, *ChangeRequest) (*ChangeResponse, error)
	Walls(context.Context, *WallsRequest) (*WallsResponse, error)
	mustEmbedUnimplementedWallsServiceServer()
}

const WallsService_Audit_FullMethodName = "/isthmus.control.v1.WallsService/Audit"

const WallsService_Change_FullMethodName = "/isthmus.control.v1.WallsService/Change"

var WallsService_ServiceDesc grpc.ServiceDesc

const WallsService_Walls_FullMethodName = "/isthmus.control.v1.WallsService/Walls"

type WatchEvent struct {
	Partition     *Partition
	Removed       bool
	Reset_        bool
	LogStart      int64
	HighWatermark int64
	Extents       []*Extent
	Undecided     int64
	Aborted       []*AbortedTransaction
	_             func() // unexported fields, which can't be compared
}

func (*WatchEvent) Reset()                             { panic(0) }
func (*WatchEvent) String() string                     { panic(0) }
func (*WatchEvent) ProtoMessage()                      { panic(0) }
func (*WatchEvent) ProtoReflect() protoreflect.Message { panic(0) }
func (*WatchEvent) Descriptor() ([]byte, []int)        { panic(0) }
func (*WatchEvent) GetPartition() *Partition           { panic(0) }
func (*WatchEvent) GetRemoved() bool                   { panic(0) }
func (*WatchEvent) GetReset_() bool                    { panic(0) }
func (*WatchEvent) GetLogStart() int64                 { panic(0) }
func (*WatchEvent) GetHighWatermark() int64            { panic(0) }
func (*WatchEvent) GetExtents() []*Extent              { panic(0) }
func (*WatchEvent) GetUndecided() int64                { panic(0) }
func (*WatchEvent) GetAborted() []*AbortedTransaction  { panic(0) }

type WatchRequest struct {
	Session uint64
	Add     []*Partition
	Remove  []*Partition
	_       func() // unexported fields, which can't be compared
}

func (*WatchRequest) Reset()                             { panic(0) }
func (*WatchRequest) String() string                     { panic(0) }
func (*WatchRequest) ProtoMessage()                      { panic(0) }
func (*WatchRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*WatchRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*WatchRequest) GetSession() uint64                 { panic(0) }
func (*WatchRequest) GetAdd() []*Partition               { panic(0) }
func (*WatchRequest) GetRemove() []*Partition            { panic(0) }

type WatchResponse struct {
	Objects     []*Object
	Events      []*WatchEvent
	PublishedMs int64
	_           func() // unexported fields, which can't be compared
}

func (*WatchResponse) Reset()                             { panic(0) }
func (*WatchResponse) String() string                     { panic(0) }
func (*WatchResponse) ProtoMessage()                      { panic(0) }
func (*WatchResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*WatchResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*WatchResponse) GetObjects() []*Object              { panic(0) }
func (*WatchResponse) GetEvents() []*WatchEvent           { panic(0) }
func (*WatchResponse) GetPublishedMs() int64              { panic(0) }

type isCommand_Op interface{ isCommand_Op() }

type isWallChange_Change interface{ isWallChange_Change() }
