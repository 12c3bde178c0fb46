package controlpb

import context "context"
import grpc "google.golang.org/grpc"
import protoreflect "google.golang.org/protobuf/reflect/protoreflect"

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

type CallRequest struct {
	Session    uint64
	Key        int32
	Version    int32
	Body       []byte
	ClientId   string
	ClientHost string
	Principal  string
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

type CallResponse struct {
	Body []byte
	_    func() // unexported fields, which can't be compared
}

func (*CallResponse) Reset()                             { panic(0) }
func (*CallResponse) String() string                     { panic(0) }
func (*CallResponse) ProtoMessage()                      { panic(0) }
func (*CallResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CallResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CallResponse) GetBody() []byte                    { panic(0) }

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

type Command_AlterTopicConfig struct {
	AlterTopicConfig *AlterTopicConfigCommand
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

type Command_DeleteTopic struct {
	DeleteTopic *DeleteTopicCommand
}

type Command_Elect struct {
	Elect *ElectCommand
}

type Command_EndSession struct {
	EndSession *EndSessionRequest
}

type Command_InitProducer struct {
	InitProducer *InitProducerCommand
}

type Command_Login struct {
	Login *LoginCommand
}

type Command_Meter struct {
	Meter *MeterCommand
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

type ElectCommand struct {
	Term   uint64
	Frozen bool
	Limits *StateLimits
	Rules  uint32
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

var File_control_controlpb_command_proto protoreflect.FileDescriptor

var File_control_controlpb_control_proto protoreflect.FileDescriptor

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
	Name   string
	Group  string
	Share  string
	Access string
	Topic  string
	Prefix bool
	Create bool
	Until  int64
	_      func() // unexported fields, which can't be compared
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

type HeartbeatResponse struct {
	Ended  bool
	Seeds  []string
	Keys   *GossipKeys
	Quota  *Quota
	Agents int32
	Shares []*Share
	Walls  uint64
	_      func() // unexported fields, which can't be compared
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

type ListOffsetsPartition struct {
	Partition     *Partition
	Timestamp     int64
	ReadCommitted bool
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

type LoginResponse struct {
	Session     uint64
	Incarnation uint32
	Cluster     string
	ClusterId   string
	NodeId      int32
	LeaseMs     int64
	HeartbeatMs int64
	GossipKey   []byte
	Seeds       []string
	Shares      []*Share
	Keys        *GossipKeys
	Quota       *Quota
	Agents      int32
	_           func() // unexported fields, which can't be compared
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

type MembershipServiceClient interface {
	EndSession(ctx context.Context, in *EndSessionRequest, opts ...grpc.CallOption) (*EndSessionResponse, error)
	Heartbeat(ctx context.Context, in *HeartbeatRequest, opts ...grpc.CallOption) (*HeartbeatResponse, error)
	Login(ctx context.Context, in *LoginRequest, opts ...grpc.CallOption) (*LoginResponse, error)
}

type MembershipServiceServer interface {
	EndSession(context.Context, *EndSessionRequest) (*EndSessionResponse, error)
	Heartbeat(context.Context, *HeartbeatRequest) (*HeartbeatResponse, error)
	Login(context.Context, *LoginRequest) (*LoginResponse, error)
	mustEmbedUnimplementedMembershipServiceServer()
}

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

func NewAuthServiceClient(cc grpc.ClientConnInterface) AuthServiceClient { panic(0) }

func NewIndexServiceClient(cc grpc.ClientConnInterface) IndexServiceClient { panic(0) }

func NewMembershipServiceClient(cc grpc.ClientConnInterface) MembershipServiceClient { panic(0) }

func NewSequencerServiceClient(cc grpc.ClientConnInterface) SequencerServiceClient { panic(0) }

func NewStatusServiceClient(cc grpc.ClientConnInterface) StatusServiceClient { panic(0) }

func NewTunnelServiceClient(cc grpc.ClientConnInterface) TunnelServiceClient { panic(0) }

func NewWallsServiceClient(cc grpc.ClientConnInterface) WallsServiceClient { panic(0) }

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

type OffsetFound struct {
	Error     int32
	Offset    int64
	Timestamp int64
	Extent    *Extent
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

type Quota struct {
	BytesIn     int64
	BytesOut    int64
	Requests    int64
	Connections int64
	ProducerIds int64
	Partitions  int64
	_           func() // unexported fields, which can't be compared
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

const ReadyHeader = "isthmus-ready"

const RefusedTrailer = "isthmus-refused"

func RegisterAuthServiceServer(s grpc.ServiceRegistrar, srv AuthServiceServer) { panic(0) }

func RegisterIndexServiceServer(s grpc.ServiceRegistrar, srv IndexServiceServer) { panic(0) }

func RegisterMembershipServiceServer(s grpc.ServiceRegistrar, srv MembershipServiceServer) { panic(0) }

func RegisterSequencerServiceServer(s grpc.ServiceRegistrar, srv SequencerServiceServer) { panic(0) }

func RegisterStatusServiceServer(s grpc.ServiceRegistrar, srv StatusServiceServer) { panic(0) }

func RegisterTunnelServiceServer(s grpc.ServiceRegistrar, srv TunnelServiceServer) { panic(0) }

func RegisterWallsServiceServer(s grpc.ServiceRegistrar, srv WallsServiceServer) { panic(0) }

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
}

type SequencerServiceServer interface {
	Commit(grpc.BidiStreamingServer[CommitRequest, CommitResponse]) error
	mustEmbedUnimplementedSequencerServiceServer()
}

type SequencerService_CommitClient = grpc.BidiStreamingClient[CommitRequest, CommitResponse]

type SequencerService_CommitServer = grpc.BidiStreamingServer[CommitRequest, CommitResponse]

const SequencerService_Commit_FullMethodName = "/isthmus.control.v1.SequencerService/Commit"

var SequencerService_ServiceDesc grpc.ServiceDesc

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
	Share   string
	Bytes   int64
	Objects int64
	_       func() // unexported fields, which can't be compared
}

func (*ShareStored) Reset()                             { panic(0) }
func (*ShareStored) String() string                     { panic(0) }
func (*ShareStored) ProtoMessage()                      { panic(0) }
func (*ShareStored) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareStored) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareStored) GetShare() string                   { panic(0) }
func (*ShareStored) GetBytes() int64                    { panic(0) }
func (*ShareStored) GetObjects() int64                  { panic(0) }

type StateLimits struct {
	MaxTopics              int64
	MaxPartitions          int64
	MaxTopicPartitions     int64
	MaxTopicConfigBytes    int64
	MaxIndexEntries        int64
	MaxSegments            int64
	MaxDeadObjects         int64
	MaxExtentBytes         int64
	MaxProducers           int64
	ProducerExpirationMs   int64
	ProducerIdleMs         int64
	GapPatienceMs          int64
	MaxSessions            int64
	MaxNodes               int64
	MaxNames               int64
	MaxUnanswered          int64
	MaxLosers              int64
	AnswersKeptMs          int64
	NodesKeptMs            int64
	LeaseMs                int64
	HeartbeatMs            int64
	MaxGroups              int64
	MaxGroupBytes          int64
	MaxOffsets             int64
	MaxOffsetMetadataBytes int64
	OffsetsRetentionMs     int64
	TickWork               int64
	MaxGrants              int64
	MaxBindings            int64
	MaxJoinTokens          int64
	MaxAuditEvents         int64
	MaxMeterRows           int64
	_                      func() // unexported fields, which can't be compared
}

func (*StateLimits) Reset()                             { panic(0) }
func (*StateLimits) String() string                     { panic(0) }
func (*StateLimits) ProtoMessage()                      { panic(0) }
func (*StateLimits) ProtoReflect() protoreflect.Message { panic(0) }
func (*StateLimits) Descriptor() ([]byte, []int)        { panic(0) }
func (*StateLimits) GetMaxTopics() int64                { panic(0) }
func (*StateLimits) GetMaxPartitions() int64            { panic(0) }
func (*StateLimits) GetMaxTopicPartitions() int64       { panic(0) }
func (*StateLimits) GetMaxTopicConfigBytes() int64      { panic(0) }
func (*StateLimits) GetMaxIndexEntries() int64          { panic(0) }
func (*StateLimits) GetMaxSegments() int64              { panic(0) }
func (*StateLimits) GetMaxDeadObjects() int64           { panic(0) }
func (*StateLimits) GetMaxExtentBytes() int64           { panic(0) }
func (*StateLimits) GetMaxProducers() int64             { panic(0) }
func (*StateLimits) GetProducerExpirationMs() int64     { panic(0) }
func (*StateLimits) GetProducerIdleMs() int64           { panic(0) }
func (*StateLimits) GetGapPatienceMs() int64            { panic(0) }
func (*StateLimits) GetMaxSessions() int64              { panic(0) }
func (*StateLimits) GetMaxNodes() int64                 { panic(0) }
func (*StateLimits) GetMaxNames() int64                 { panic(0) }
func (*StateLimits) GetMaxUnanswered() int64            { panic(0) }
func (*StateLimits) GetMaxLosers() int64                { panic(0) }
func (*StateLimits) GetAnswersKeptMs() int64            { panic(0) }
func (*StateLimits) GetNodesKeptMs() int64              { panic(0) }
func (*StateLimits) GetLeaseMs() int64                  { panic(0) }
func (*StateLimits) GetHeartbeatMs() int64              { panic(0) }
func (*StateLimits) GetMaxGroups() int64                { panic(0) }
func (*StateLimits) GetMaxGroupBytes() int64            { panic(0) }
func (*StateLimits) GetMaxOffsets() int64               { panic(0) }
func (*StateLimits) GetMaxOffsetMetadataBytes() int64   { panic(0) }
func (*StateLimits) GetOffsetsRetentionMs() int64       { panic(0) }
func (*StateLimits) GetTickWork() int64                 { panic(0) }
func (*StateLimits) GetMaxGrants() int64                { panic(0) }
func (*StateLimits) GetMaxBindings() int64              { panic(0) }
func (*StateLimits) GetMaxJoinTokens() int64            { panic(0) }
func (*StateLimits) GetMaxAuditEvents() int64           { panic(0) }
func (*StateLimits) GetMaxMeterRows() int64             { panic(0) }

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

type StatusServiceClient interface {
	ConfirmClock(ctx context.Context, in *ConfirmClockRequest, opts ...grpc.CallOption) (*ConfirmClockResponse, error)
	Meter(ctx context.Context, in *MeterRequest, opts ...grpc.CallOption) (*MeterResponse, error)
	Status(ctx context.Context, in *StatusRequest, opts ...grpc.CallOption) (*StatusResponse, error)
}

type StatusServiceServer interface {
	ConfirmClock(context.Context, *ConfirmClockRequest) (*ConfirmClockResponse, error)
	Meter(context.Context, *MeterRequest) (*MeterResponse, error)
	Status(context.Context, *StatusRequest) (*StatusResponse, error)
	mustEmbedUnimplementedStatusServiceServer()
}

const StatusService_ConfirmClock_FullMethodName = "/isthmus.control.v1.StatusService/ConfirmClock"

const StatusService_Meter_FullMethodName = "/isthmus.control.v1.StatusService/Meter"

var StatusService_ServiceDesc grpc.ServiceDesc

const StatusService_Status_FullMethodName = "/isthmus.control.v1.StatusService/Status"

type SyncGroupCommand struct {
	Group        string
	ProtocolType string
	Protocol     string
	Generation   int32
	Leader       string
	Members      []*GroupMember
	Packed       []byte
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

type TickCommand struct {
	_ func() // unexported fields, which can't be compared
}

func (*TickCommand) Reset()                             { panic(0) }
func (*TickCommand) String() string                     { panic(0) }
func (*TickCommand) ProtoMessage()                      { panic(0) }
func (*TickCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*TickCommand) Descriptor() ([]byte, []int)        { panic(0) }

type Topic struct {
	Error             int32
	Name              string
	Id                []byte
	Partitions        int32
	Share             string
	Internal          bool
	Config            map[string]string
	ReplicationFactor int32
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

type TopicsRequest struct {
	Session uint64
	All     bool
	Names   []string
	Ids     [][]byte
	Create  bool
	_       func() // unexported fields, which can't be compared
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

type TunnelServiceClient interface {
	Call(ctx context.Context, in *CallRequest, opts ...grpc.CallOption) (*CallResponse, error)
}

type TunnelServiceServer interface {
	Call(context.Context, *CallRequest) (*CallResponse, error)
	mustEmbedUnimplementedTunnelServiceServer()
}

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

type UnimplementedSequencerServiceServer struct {
}

func (UnimplementedSequencerServiceServer) Commit(grpc.BidiStreamingServer[CommitRequest, CommitResponse]) error {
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

type UnimplementedTunnelServiceServer struct {
}

func (UnimplementedTunnelServiceServer) Call(context.Context, *CallRequest) (*CallResponse, error) {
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

type UnsafeIndexServiceServer interface{ mustEmbedUnimplementedIndexServiceServer() }

type UnsafeMembershipServiceServer interface{ mustEmbedUnimplementedMembershipServiceServer() }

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
	Objects []*Object
	Events  []*WatchEvent
	_       func() // unexported fields, which can't be compared
}

func (*WatchResponse) Reset()                             { panic(0) }
func (*WatchResponse) String() string                     { panic(0) }
func (*WatchResponse) ProtoMessage()                      { panic(0) }
func (*WatchResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*WatchResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*WatchResponse) GetObjects() []*Object              { panic(0) }
func (*WatchResponse) GetEvents() []*WatchEvent           { panic(0) }

type isCommand_Op interface{ isCommand_Op() }

type isWallChange_Change interface{ isWallChange_Change() }
