package controlpb

import context "context"
import acl "github.com/isthmusdata/isthmus/internal/kafka/acl"
import quota "github.com/isthmusdata/isthmus/internal/kafka/quota"
import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import queuepb "github.com/isthmusdata/isthmus/internal/queue/queuepb"
import schemapb "github.com/isthmusdata/isthmus/internal/schema/schemapb"
import table "github.com/isthmusdata/isthmus/internal/table"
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

type AcceptCommand struct {
	Hash   []byte
	Proven *Match
	_      func() // unexported fields, which can't be compared
}

func (*AcceptCommand) Reset()                             { panic(0) }
func (*AcceptCommand) String() string                     { panic(0) }
func (*AcceptCommand) ProtoMessage()                      { panic(0) }
func (*AcceptCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*AcceptCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*AcceptCommand) GetHash() []byte                    { panic(0) }
func (*AcceptCommand) GetProven() *Match                  { panic(0) }

type AcceptInvitationRequest struct {
	Secret []byte
	Method string
	Nonce  []byte
	Proof  []byte
	_      func() // unexported fields, which can't be compared
}

func (*AcceptInvitationRequest) Reset()                             { panic(0) }
func (*AcceptInvitationRequest) String() string                     { panic(0) }
func (*AcceptInvitationRequest) ProtoMessage()                      { panic(0) }
func (*AcceptInvitationRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AcceptInvitationRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*AcceptInvitationRequest) GetSecret() []byte                  { panic(0) }
func (*AcceptInvitationRequest) GetMethod() string                  { panic(0) }
func (*AcceptInvitationRequest) GetNonce() []byte                   { panic(0) }
func (*AcceptInvitationRequest) GetProof() []byte                   { panic(0) }

type AcceptInvitationResponse struct {
	Identity   string
	Bucket     *BucketRoleFacts
	Status     *InvitationStatus
	Roles      []string
	IdPrefixes []string
	_          func() // unexported fields, which can't be compared
}

func (*AcceptInvitationResponse) Reset()                             { panic(0) }
func (*AcceptInvitationResponse) String() string                     { panic(0) }
func (*AcceptInvitationResponse) ProtoMessage()                      { panic(0) }
func (*AcceptInvitationResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AcceptInvitationResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AcceptInvitationResponse) GetIdentity() string                { panic(0) }
func (*AcceptInvitationResponse) GetBucket() *BucketRoleFacts        { panic(0) }
func (*AcceptInvitationResponse) GetStatus() *InvitationStatus       { panic(0) }
func (*AcceptInvitationResponse) GetRoles() []string                 { panic(0) }
func (*AcceptInvitationResponse) GetIdPrefixes() []string            { panic(0) }

func AcceptingAgent(secret []byte) string { panic(0) }

type AccessFile struct {
	Hash     string
	Issued   int64
	Shares   []*Share
	Groups   []*AgentGroup
	Grants   []*Grant
	Bindings []*Binding
	_        func() // unexported fields, which can't be compared
}

func (*AccessFile) Reset()                             { panic(0) }
func (*AccessFile) String() string                     { panic(0) }
func (*AccessFile) ProtoMessage()                      { panic(0) }
func (*AccessFile) ProtoReflect() protoreflect.Message { panic(0) }
func (*AccessFile) Descriptor() ([]byte, []int)        { panic(0) }
func (*AccessFile) GetHash() string                    { panic(0) }
func (*AccessFile) GetIssued() int64                   { panic(0) }
func (*AccessFile) GetShares() []*Share                { panic(0) }
func (*AccessFile) GetGroups() []*AgentGroup           { panic(0) }
func (*AccessFile) GetGrants() []*Grant                { panic(0) }
func (*AccessFile) GetBindings() []*Binding            { panic(0) }

type AccessFileCommand struct {
	File       *AccessFile
	GossipSeed []byte
	_          func() // unexported fields, which can't be compared
}

func (*AccessFileCommand) Reset()                             { panic(0) }
func (*AccessFileCommand) String() string                     { panic(0) }
func (*AccessFileCommand) ProtoMessage()                      { panic(0) }
func (*AccessFileCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*AccessFileCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*AccessFileCommand) GetFile() *AccessFile               { panic(0) }
func (*AccessFileCommand) GetGossipSeed() []byte              { panic(0) }

type AccessIdentity struct {
	Binding  string
	Allowed  bool
	Reason   string
	LastUsed int64
	Lacks    string
	_        func() // unexported fields, which can't be compared
}

func (*AccessIdentity) Reset()                             { panic(0) }
func (*AccessIdentity) String() string                     { panic(0) }
func (*AccessIdentity) ProtoMessage()                      { panic(0) }
func (*AccessIdentity) ProtoReflect() protoreflect.Message { panic(0) }
func (*AccessIdentity) Descriptor() ([]byte, []int)        { panic(0) }
func (*AccessIdentity) GetBinding() string                 { panic(0) }
func (*AccessIdentity) GetAllowed() bool                   { panic(0) }
func (*AccessIdentity) GetReason() string                  { panic(0) }
func (*AccessIdentity) GetLastUsed() int64                 { panic(0) }
func (*AccessIdentity) GetLacks() string                   { panic(0) }

type AccessRequest struct {
	Topic      string
	Group      string
	AsEnforced bool
	_          func() // unexported fields, which can't be compared
}

func (*AccessRequest) Reset()                             { panic(0) }
func (*AccessRequest) String() string                     { panic(0) }
func (*AccessRequest) ProtoMessage()                      { panic(0) }
func (*AccessRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AccessRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*AccessRequest) GetTopic() string                   { panic(0) }
func (*AccessRequest) GetGroup() string                   { panic(0) }
func (*AccessRequest) GetAsEnforced() bool                { panic(0) }

type AccessResponse struct {
	Share        string
	UnknownTopic bool
	Access       []*GroupAccess
	_            func() // unexported fields, which can't be compared
}

func (*AccessResponse) Reset()                             { panic(0) }
func (*AccessResponse) String() string                     { panic(0) }
func (*AccessResponse) ProtoMessage()                      { panic(0) }
func (*AccessResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AccessResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AccessResponse) GetShare() string                   { panic(0) }
func (*AccessResponse) GetUnknownTopic() bool              { panic(0) }
func (*AccessResponse) GetAccess() []*GroupAccess          { panic(0) }

type Acl struct {
	Principal    string
	ResourceType int32
	Name         string
	Pattern      int32
	Operation    int32
	Permission   int32
	Host         string
	_            func() // unexported fields, which can't be compared
}

func (*Acl) Reset()                             { panic(0) }
func (*Acl) String() string                     { panic(0) }
func (*Acl) ProtoMessage()                      { panic(0) }
func (*Acl) ProtoReflect() protoreflect.Message { panic(0) }
func (*Acl) Descriptor() ([]byte, []int)        { panic(0) }
func (*Acl) GetPrincipal() string               { panic(0) }
func (*Acl) GetResourceType() int32             { panic(0) }
func (*Acl) GetName() string                    { panic(0) }
func (*Acl) GetPattern() int32                  { panic(0) }
func (*Acl) GetOperation() int32                { panic(0) }
func (*Acl) GetPermission() int32               { panic(0) }
func (*Acl) GetHost() string                    { panic(0) }

type AclDenial struct {
	Principal    string
	Operation    int32
	ResourceType int32
	Name         string
	Host         string
	Times        int64
	First        int64
	Last         int64
	_            func() // unexported fields, which can't be compared
}

func (*AclDenial) Decode() acl.Denial                 { panic(0) }
func (*AclDenial) Reset()                             { panic(0) }
func (*AclDenial) String() string                     { panic(0) }
func (*AclDenial) ProtoMessage()                      { panic(0) }
func (*AclDenial) ProtoReflect() protoreflect.Message { panic(0) }
func (*AclDenial) Descriptor() ([]byte, []int)        { panic(0) }
func (*AclDenial) GetPrincipal() string               { panic(0) }
func (*AclDenial) GetOperation() int32                { panic(0) }
func (*AclDenial) GetResourceType() int32             { panic(0) }
func (*AclDenial) GetName() string                    { panic(0) }
func (*AclDenial) GetHost() string                    { panic(0) }
func (*AclDenial) GetTimes() int64                    { panic(0) }
func (*AclDenial) GetFirst() int64                    { panic(0) }
func (*AclDenial) GetLast() int64                     { panic(0) }

type AclsCommand struct {
	Change   *ClientRulesChange
	Identity string
	Binding  string
	Denials  []*AclDenial
	_        func() // unexported fields, which can't be compared
}

func (*AclsCommand) Reset()                             { panic(0) }
func (*AclsCommand) String() string                     { panic(0) }
func (*AclsCommand) ProtoMessage()                      { panic(0) }
func (*AclsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*AclsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*AclsCommand) GetChange() *ClientRulesChange      { panic(0) }
func (*AclsCommand) GetIdentity() string                { panic(0) }
func (*AclsCommand) GetBinding() string                 { panic(0) }
func (*AclsCommand) GetDenials() []*AclDenial           { panic(0) }

type AclsReport struct {
	Version *uint64
	Denials []*AclDenial
	_       func() // unexported fields, which can't be compared
}

func (*AclsReport) Reset()                             { panic(0) }
func (*AclsReport) String() string                     { panic(0) }
func (*AclsReport) ProtoMessage()                      { panic(0) }
func (*AclsReport) ProtoReflect() protoreflect.Message { panic(0) }
func (*AclsReport) Descriptor() ([]byte, []int)        { panic(0) }
func (*AclsReport) GetVersion() uint64                 { panic(0) }
func (*AclsReport) GetDenials() []*AclDenial           { panic(0) }

type AclsServiceClient interface {
	ChangeClientRules(ctx context.Context, in *ChangeClientRulesRequest, opts ...grpc.CallOption) (*ChangeClientRulesResponse, error)
	CheckClient(ctx context.Context, in *CheckClientRequest, opts ...grpc.CallOption) (*CheckClientResponse, error)
	ListClientRules(ctx context.Context, in *ListClientRulesRequest, opts ...grpc.CallOption) (*ListClientRulesResponse, error)
	TopicUsers(ctx context.Context, in *TopicUsersRequest, opts ...grpc.CallOption) (*TopicUsersResponse, error)
}

type AclsServiceServer interface {
	ChangeClientRules(context.Context, *ChangeClientRulesRequest) (*ChangeClientRulesResponse, error)
	CheckClient(context.Context, *CheckClientRequest) (*CheckClientResponse, error)
	ListClientRules(context.Context, *ListClientRulesRequest) (*ListClientRulesResponse, error)
	TopicUsers(context.Context, *TopicUsersRequest) (*TopicUsersResponse, error)
	mustEmbedUnimplementedAclsServiceServer()
}

const AclsService_ChangeClientRules_FullMethodName = "/isthmus.control.v1.AclsService/ChangeClientRules"

const AclsService_CheckClient_FullMethodName = "/isthmus.control.v1.AclsService/CheckClient"

const AclsService_ListClientRules_FullMethodName = "/isthmus.control.v1.AclsService/ListClientRules"

var AclsService_ServiceDesc grpc.ServiceDesc

const AclsService_TopicUsers_FullMethodName = "/isthmus.control.v1.AclsService/TopicUsers"

type AclsUpdate struct {
	Rules *ClientRules
	_     func() // unexported fields, which can't be compared
}

func (*AclsUpdate) Reset()                             { panic(0) }
func (*AclsUpdate) String() string                     { panic(0) }
func (*AclsUpdate) ProtoMessage()                      { panic(0) }
func (*AclsUpdate) ProtoReflect() protoreflect.Message { panic(0) }
func (*AclsUpdate) Descriptor() ([]byte, []int)        { panic(0) }
func (*AclsUpdate) GetRules() *ClientRules             { panic(0) }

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

type AddSchema struct {
	Subject    string
	Schemas    []*StoredSchema
	References []*schemapb.Reference
	Basis      []byte
	Break      *SchemaBreak
	Copy       *CopySchemaRequest
	_          func() // unexported fields, which can't be compared
}

func (*AddSchema) Reset()                               { panic(0) }
func (*AddSchema) String() string                       { panic(0) }
func (*AddSchema) ProtoMessage()                        { panic(0) }
func (*AddSchema) ProtoReflect() protoreflect.Message   { panic(0) }
func (*AddSchema) Descriptor() ([]byte, []int)          { panic(0) }
func (*AddSchema) GetSubject() string                   { panic(0) }
func (*AddSchema) GetSchemas() []*StoredSchema          { panic(0) }
func (*AddSchema) GetReferences() []*schemapb.Reference { panic(0) }
func (*AddSchema) GetBasis() []byte                     { panic(0) }
func (*AddSchema) GetBreak() *SchemaBreak               { panic(0) }
func (*AddSchema) GetCopy() *CopySchemaRequest          { panic(0) }

type AgentGroup struct {
	Name          string
	Roles         []string
	Zones         []string
	Note          string
	Quota         *Quota
	Budgets       *Budgets
	TopicPrefixes []string
	_             func() // unexported fields, which can't be compared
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
func (*AgentGroup) GetBudgets() *Budgets               { panic(0) }
func (*AgentGroup) GetTopicPrefixes() []string         { panic(0) }

type AgentIssuer struct {
	Url       string
	Audiences []string
	Jwks      string
	Invited   bool
	_         func() // unexported fields, which can't be compared
}

func (*AgentIssuer) Reset()                             { panic(0) }
func (*AgentIssuer) String() string                     { panic(0) }
func (*AgentIssuer) ProtoMessage()                      { panic(0) }
func (*AgentIssuer) ProtoReflect() protoreflect.Message { panic(0) }
func (*AgentIssuer) Descriptor() ([]byte, []int)        { panic(0) }
func (*AgentIssuer) GetUrl() string                     { panic(0) }
func (*AgentIssuer) GetAudiences() []string             { panic(0) }
func (*AgentIssuer) GetJwks() string                    { panic(0) }
func (*AgentIssuer) GetInvited() bool                   { panic(0) }

type AgentIssuersRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*AgentIssuersRequest) Reset()                             { panic(0) }
func (*AgentIssuersRequest) String() string                     { panic(0) }
func (*AgentIssuersRequest) ProtoMessage()                      { panic(0) }
func (*AgentIssuersRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AgentIssuersRequest) Descriptor() ([]byte, []int)        { panic(0) }

type AgentIssuersResponse struct {
	Issuers []*AgentIssuer
	_       func() // unexported fields, which can't be compared
}

func (*AgentIssuersResponse) Reset()                             { panic(0) }
func (*AgentIssuersResponse) String() string                     { panic(0) }
func (*AgentIssuersResponse) ProtoMessage()                      { panic(0) }
func (*AgentIssuersResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AgentIssuersResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AgentIssuersResponse) GetIssuers() []*AgentIssuer         { panic(0) }

type AgentStatus struct {
	Agent         string
	Session       uint64
	Group         string
	Roles         []string
	Zone          string
	NodeId        int32
	KafkaAddress  string
	Version       string
	Throughput    *Throughput
	Faults        []*ShareFault
	HeldProducers []*HeldProducer
	_             func() // unexported fields, which can't be compared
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
func (*AgentStatus) GetHeldProducers() []*HeldProducer  { panic(0) }

type AlterMirror struct {
	Topic    string
	Settings *mirrorpb.Settings
	Was      *mirrorpb.Settings
	Trim     bool
	_        func() // unexported fields, which can't be compared
}

func (*AlterMirror) Reset()                             { panic(0) }
func (*AlterMirror) String() string                     { panic(0) }
func (*AlterMirror) ProtoMessage()                      { panic(0) }
func (*AlterMirror) ProtoReflect() protoreflect.Message { panic(0) }
func (*AlterMirror) Descriptor() ([]byte, []int)        { panic(0) }
func (*AlterMirror) GetTopic() string                   { panic(0) }
func (*AlterMirror) GetSettings() *mirrorpb.Settings    { panic(0) }
func (*AlterMirror) GetWas() *mirrorpb.Settings         { panic(0) }
func (*AlterMirror) GetTrim() bool                      { panic(0) }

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

type AlterTopicSchemasRequest struct {
	Topic         string
	Contract      *bool
	ListFields    *bool
	Registry      *string
	RegistryGroup string
	Promoted      *bool
	Import        bool
	CheckOnly     bool
	TakeOver      bool
	ForgetMissing bool
	_             func() // unexported fields, which can't be compared
}

func (*AlterTopicSchemasRequest) Reset()                             { panic(0) }
func (*AlterTopicSchemasRequest) String() string                     { panic(0) }
func (*AlterTopicSchemasRequest) ProtoMessage()                      { panic(0) }
func (*AlterTopicSchemasRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AlterTopicSchemasRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*AlterTopicSchemasRequest) GetTopic() string                   { panic(0) }
func (*AlterTopicSchemasRequest) GetContract() bool                  { panic(0) }
func (*AlterTopicSchemasRequest) GetListFields() bool                { panic(0) }
func (*AlterTopicSchemasRequest) GetRegistry() string                { panic(0) }
func (*AlterTopicSchemasRequest) GetRegistryGroup() string           { panic(0) }
func (*AlterTopicSchemasRequest) GetPromoted() bool                  { panic(0) }
func (*AlterTopicSchemasRequest) GetImport() bool                    { panic(0) }
func (*AlterTopicSchemasRequest) GetCheckOnly() bool                 { panic(0) }
func (*AlterTopicSchemasRequest) GetTakeOver() bool                  { panic(0) }
func (*AlterTopicSchemasRequest) GetForgetMissing() bool             { panic(0) }

type AlterTopicSchemasResponse struct {
	Refusal *SchemaRefusal
	_       func() // unexported fields, which can't be compared
}

func (*AlterTopicSchemasResponse) Reset()                             { panic(0) }
func (*AlterTopicSchemasResponse) String() string                     { panic(0) }
func (*AlterTopicSchemasResponse) ProtoMessage()                      { panic(0) }
func (*AlterTopicSchemasResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AlterTopicSchemasResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AlterTopicSchemasResponse) GetRefusal() *SchemaRefusal         { panic(0) }

type AnnounceCatalogRequest struct {
	Url string
	_   func() // unexported fields, which can't be compared
}

func (*AnnounceCatalogRequest) Reset()                             { panic(0) }
func (*AnnounceCatalogRequest) String() string                     { panic(0) }
func (*AnnounceCatalogRequest) ProtoMessage()                      { panic(0) }
func (*AnnounceCatalogRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AnnounceCatalogRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*AnnounceCatalogRequest) GetUrl() string                     { panic(0) }

type AnnounceCatalogResponse struct {
	Cluster string
	_       func() // unexported fields, which can't be compared
}

func (*AnnounceCatalogResponse) Reset()                             { panic(0) }
func (*AnnounceCatalogResponse) String() string                     { panic(0) }
func (*AnnounceCatalogResponse) ProtoMessage()                      { panic(0) }
func (*AnnounceCatalogResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AnnounceCatalogResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AnnounceCatalogResponse) GetCluster() string                 { panic(0) }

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

type Approve struct {
	Number      uint64
	Until       int64
	Answer      string
	BucketReady bool
	Mirror      string
	MirrorShare string
	_           func() // unexported fields, which can't be compared
}

func (*Approve) Reset()                             { panic(0) }
func (*Approve) String() string                     { panic(0) }
func (*Approve) ProtoMessage()                      { panic(0) }
func (*Approve) ProtoReflect() protoreflect.Message { panic(0) }
func (*Approve) Descriptor() ([]byte, []int)        { panic(0) }
func (*Approve) GetNumber() uint64                  { panic(0) }
func (*Approve) GetUntil() int64                    { panic(0) }
func (*Approve) GetAnswer() string                  { panic(0) }
func (*Approve) GetBucketReady() bool               { panic(0) }
func (*Approve) GetMirror() string                  { panic(0) }
func (*Approve) GetMirrorShare() string             { panic(0) }

type Ask struct {
	Group      string
	Share      string
	Access     string
	Topic      string
	Prefix     bool
	Partitions int32
	Until      int64
	Reason     string
	Contact    string
	Renews     string
	_          func() // unexported fields, which can't be compared
}

func (*Ask) Reset()                             { panic(0) }
func (*Ask) String() string                     { panic(0) }
func (*Ask) ProtoMessage()                      { panic(0) }
func (*Ask) ProtoReflect() protoreflect.Message { panic(0) }
func (*Ask) Descriptor() ([]byte, []int)        { panic(0) }
func (*Ask) GetGroup() string                   { panic(0) }
func (*Ask) GetShare() string                   { panic(0) }
func (*Ask) GetAccess() string                  { panic(0) }
func (*Ask) GetTopic() string                   { panic(0) }
func (*Ask) GetPrefix() bool                    { panic(0) }
func (*Ask) GetPartitions() int32               { panic(0) }
func (*Ask) GetUntil() int64                    { panic(0) }
func (*Ask) GetReason() string                  { panic(0) }
func (*Ask) GetContact() string                 { panic(0) }
func (*Ask) GetRenews() string                  { panic(0) }

type AskSourceRequest struct {
	Group    string
	Question *mirrorpb.Question
	_        func() // unexported fields, which can't be compared
}

func (*AskSourceRequest) Reset()                             { panic(0) }
func (*AskSourceRequest) String() string                     { panic(0) }
func (*AskSourceRequest) ProtoMessage()                      { panic(0) }
func (*AskSourceRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*AskSourceRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*AskSourceRequest) GetGroup() string                   { panic(0) }
func (*AskSourceRequest) GetQuestion() *mirrorpb.Question    { panic(0) }

type AskSourceResponse struct {
	Answer *mirrorpb.Answer
	_      func() // unexported fields, which can't be compared
}

func (*AskSourceResponse) Reset()                             { panic(0) }
func (*AskSourceResponse) String() string                     { panic(0) }
func (*AskSourceResponse) ProtoMessage()                      { panic(0) }
func (*AskSourceResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AskSourceResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AskSourceResponse) GetAnswer() *mirrorpb.Answer        { panic(0) }

type AuditCommand struct {
	Events   []*AuditEvent
	Archived uint64
	_        func() // unexported fields, which can't be compared
}

func (*AuditCommand) Reset()                             { panic(0) }
func (*AuditCommand) String() string                     { panic(0) }
func (*AuditCommand) ProtoMessage()                      { panic(0) }
func (*AuditCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuditCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuditCommand) GetEvents() []*AuditEvent           { panic(0) }
func (*AuditCommand) GetArchived() uint64                { panic(0) }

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
	Group       string
	Share       string
	Topic       string
	Since       int64
	Until       int64
	Limit       int32
	After       uint64
	Before      uint64
	NewestFirst bool
	Kinds       []string
	Contains    string
	Resumable   bool
	_           func() // unexported fields, which can't be compared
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
func (*AuditRequest) GetBefore() uint64                  { panic(0) }
func (*AuditRequest) GetNewestFirst() bool               { panic(0) }
func (*AuditRequest) GetKinds() []string                 { panic(0) }
func (*AuditRequest) GetContains() string                { panic(0) }
func (*AuditRequest) GetResumable() bool                 { panic(0) }

type AuditResponse struct {
	Events   []*AuditEvent
	More     bool
	Reached  uint64
	Searched bool
	_        func() // unexported fields, which can't be compared
}

func (*AuditResponse) Reset()                             { panic(0) }
func (*AuditResponse) String() string                     { panic(0) }
func (*AuditResponse) ProtoMessage()                      { panic(0) }
func (*AuditResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuditResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuditResponse) GetEvents() []*AuditEvent           { panic(0) }
func (*AuditResponse) GetMore() bool                      { panic(0) }
func (*AuditResponse) GetReached() uint64                 { panic(0) }
func (*AuditResponse) GetSearched() bool                  { panic(0) }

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

type Author struct {
	Identity string
	Binding  string
	Group    string
	Agent    string
	_        func() // unexported fields, which can't be compared
}

func (*Author) Reset()                             { panic(0) }
func (*Author) String() string                     { panic(0) }
func (*Author) ProtoMessage()                      { panic(0) }
func (*Author) ProtoReflect() protoreflect.Message { panic(0) }
func (*Author) Descriptor() ([]byte, []int)        { panic(0) }
func (*Author) GetIdentity() string                { panic(0) }
func (*Author) GetBinding() string                 { panic(0) }
func (*Author) GetGroup() string                   { panic(0) }
func (*Author) GetAgent() string                   { panic(0) }

type AuthorityNames struct {
	Names [][]byte
	_     func() // unexported fields, which can't be compared
}

func (*AuthorityNames) Reset()                             { panic(0) }
func (*AuthorityNames) String() string                     { panic(0) }
func (*AuthorityNames) ProtoMessage()                      { panic(0) }
func (*AuthorityNames) ProtoReflect() protoreflect.Message { panic(0) }
func (*AuthorityNames) Descriptor() ([]byte, []int)        { panic(0) }
func (*AuthorityNames) GetNames() [][]byte                 { panic(0) }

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
	View       bool
	Own        []string
	Member     []string
	Catalog    bool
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
func (*Binding) GetView() bool                      { panic(0) }
func (*Binding) GetOwn() []string                   { panic(0) }
func (*Binding) GetMember() []string                { panic(0) }
func (*Binding) GetCatalog() bool                   { panic(0) }

type BucketRoleFacts struct {
	Cluster       string
	Share         *Share
	Group         string
	Access        string
	Agents        []*Match
	AzureAudience string
	Issued        bool
	BucketAccount string
	HasRoles      bool
	Grants        []*Grant
	Account       *CloudAccount
	Catalogs      []*Match
	_             func() // unexported fields, which can't be compared
}

func (*BucketRoleFacts) Reset()                             { panic(0) }
func (*BucketRoleFacts) String() string                     { panic(0) }
func (*BucketRoleFacts) ProtoMessage()                      { panic(0) }
func (*BucketRoleFacts) ProtoReflect() protoreflect.Message { panic(0) }
func (*BucketRoleFacts) Descriptor() ([]byte, []int)        { panic(0) }
func (*BucketRoleFacts) GetCluster() string                 { panic(0) }
func (*BucketRoleFacts) GetShare() *Share                   { panic(0) }
func (*BucketRoleFacts) GetGroup() string                   { panic(0) }
func (*BucketRoleFacts) GetAccess() string                  { panic(0) }
func (*BucketRoleFacts) GetAgents() []*Match                { panic(0) }
func (*BucketRoleFacts) GetAzureAudience() string           { panic(0) }
func (*BucketRoleFacts) GetIssued() bool                    { panic(0) }
func (*BucketRoleFacts) GetBucketAccount() string           { panic(0) }
func (*BucketRoleFacts) GetHasRoles() bool                  { panic(0) }
func (*BucketRoleFacts) GetGrants() []*Grant                { panic(0) }
func (*BucketRoleFacts) GetAccount() *CloudAccount          { panic(0) }
func (*BucketRoleFacts) GetCatalogs() []*Match              { panic(0) }

type BucketRoleRequest struct {
	Share  string
	Group  string
	Access string
	_      func() // unexported fields, which can't be compared
}

func (*BucketRoleRequest) Reset()                             { panic(0) }
func (*BucketRoleRequest) String() string                     { panic(0) }
func (*BucketRoleRequest) ProtoMessage()                      { panic(0) }
func (*BucketRoleRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*BucketRoleRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*BucketRoleRequest) GetShare() string                   { panic(0) }
func (*BucketRoleRequest) GetGroup() string                   { panic(0) }
func (*BucketRoleRequest) GetAccess() string                  { panic(0) }

type BucketRoleResponse struct {
	Facts *BucketRoleFacts
	_     func() // unexported fields, which can't be compared
}

func (*BucketRoleResponse) Reset()                             { panic(0) }
func (*BucketRoleResponse) String() string                     { panic(0) }
func (*BucketRoleResponse) ProtoMessage()                      { panic(0) }
func (*BucketRoleResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*BucketRoleResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*BucketRoleResponse) GetFacts() *BucketRoleFacts         { panic(0) }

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

type BudgetUse struct {
	Group string
	Name  string
	Used  int64
	Limit int64
	Set   bool
	Pool  string
	_     func() // unexported fields, which can't be compared
}

func (*BudgetUse) Reset()                             { panic(0) }
func (*BudgetUse) String() string                     { panic(0) }
func (*BudgetUse) ProtoMessage()                      { panic(0) }
func (*BudgetUse) ProtoReflect() protoreflect.Message { panic(0) }
func (*BudgetUse) Descriptor() ([]byte, []int)        { panic(0) }
func (*BudgetUse) GetGroup() string                   { panic(0) }
func (*BudgetUse) GetName() string                    { panic(0) }
func (*BudgetUse) GetUsed() int64                     { panic(0) }
func (*BudgetUse) GetLimit() int64                    { panic(0) }
func (*BudgetUse) GetSet() bool                       { panic(0) }
func (*BudgetUse) GetPool() string                    { panic(0) }

type Budgets struct {
	IndexEntries     *int64
	Segments         *int64
	Producers        *int64
	TransactionalIds *int64
	ConsumerGroups   *int64
	Offsets          *int64
	Topics           *int64
	Agents           *int64
	Rows             *int64
	SchemaBytes      *int64
	_                func() // unexported fields, which can't be compared
}

func (*Budgets) Reset()                             { panic(0) }
func (*Budgets) String() string                     { panic(0) }
func (*Budgets) ProtoMessage()                      { panic(0) }
func (*Budgets) ProtoReflect() protoreflect.Message { panic(0) }
func (*Budgets) Descriptor() ([]byte, []int)        { panic(0) }
func (*Budgets) GetIndexEntries() int64             { panic(0) }
func (*Budgets) GetSegments() int64                 { panic(0) }
func (*Budgets) GetProducers() int64                { panic(0) }
func (*Budgets) GetTransactionalIds() int64         { panic(0) }
func (*Budgets) GetConsumerGroups() int64           { panic(0) }
func (*Budgets) GetOffsets() int64                  { panic(0) }
func (*Budgets) GetTopics() int64                   { panic(0) }
func (*Budgets) GetAgents() int64                   { panic(0) }
func (*Budgets) GetRows() int64                     { panic(0) }
func (*Budgets) GetSchemaBytes() int64              { panic(0) }

type BudgetsRequest struct {
	Group string
	_     func() // unexported fields, which can't be compared
}

func (*BudgetsRequest) Reset()                             { panic(0) }
func (*BudgetsRequest) String() string                     { panic(0) }
func (*BudgetsRequest) ProtoMessage()                      { panic(0) }
func (*BudgetsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*BudgetsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*BudgetsRequest) GetGroup() string                   { panic(0) }

type BudgetsResponse struct {
	Budgets []*BudgetUse
	_       func() // unexported fields, which can't be compared
}

func (*BudgetsResponse) Reset()                             { panic(0) }
func (*BudgetsResponse) String() string                     { panic(0) }
func (*BudgetsResponse) ProtoMessage()                      { panic(0) }
func (*BudgetsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*BudgetsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*BudgetsResponse) GetBudgets() []*BudgetUse           { panic(0) }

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
	Ticket     []byte
	Connection *ClientConnection
	Joined     []uint32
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
func (*CallRequest) GetTicket() []byte                  { panic(0) }
func (*CallRequest) GetConnection() *ClientConnection   { panic(0) }
func (*CallRequest) GetJoined() []uint32                { panic(0) }

type CallResponse struct {
	Body          []byte
	Replaces      *ProducerEpoch
	TicketRefusal *LoginRefusal
	_             func() // unexported fields, which can't be compared
}

func (*CallResponse) Reset()                             { panic(0) }
func (*CallResponse) String() string                     { panic(0) }
func (*CallResponse) ProtoMessage()                      { panic(0) }
func (*CallResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CallResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CallResponse) GetBody() []byte                    { panic(0) }
func (*CallResponse) GetReplaces() *ProducerEpoch        { panic(0) }
func (*CallResponse) GetTicketRefusal() *LoginRefusal    { panic(0) }

type CatalogueEntry struct {
	Share        string
	Topic        string
	Listing      *Listing
	ShareTopics  int32
	Partitions   int32
	Readers      []string
	Writers      []string
	Request      uint64
	HasTable     bool
	TableReaders []string
	_            func() // unexported fields, which can't be compared
}

func (*CatalogueEntry) Reset()                             { panic(0) }
func (*CatalogueEntry) String() string                     { panic(0) }
func (*CatalogueEntry) ProtoMessage()                      { panic(0) }
func (*CatalogueEntry) ProtoReflect() protoreflect.Message { panic(0) }
func (*CatalogueEntry) Descriptor() ([]byte, []int)        { panic(0) }
func (*CatalogueEntry) GetShare() string                   { panic(0) }
func (*CatalogueEntry) GetTopic() string                   { panic(0) }
func (*CatalogueEntry) GetListing() *Listing               { panic(0) }
func (*CatalogueEntry) GetShareTopics() int32              { panic(0) }
func (*CatalogueEntry) GetPartitions() int32               { panic(0) }
func (*CatalogueEntry) GetReaders() []string               { panic(0) }
func (*CatalogueEntry) GetWriters() []string               { panic(0) }
func (*CatalogueEntry) GetRequest() uint64                 { panic(0) }
func (*CatalogueEntry) GetHasTable() bool                  { panic(0) }
func (*CatalogueEntry) GetTableReaders() []string          { panic(0) }

type CertificateCommand struct {
	Binding    string
	Generation uint64
	Serial     []byte
	LoginAgeMs int64
	Address    string
	_          func() // unexported fields, which can't be compared
}

func (*CertificateCommand) Reset()                             { panic(0) }
func (*CertificateCommand) String() string                     { panic(0) }
func (*CertificateCommand) ProtoMessage()                      { panic(0) }
func (*CertificateCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*CertificateCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*CertificateCommand) GetBinding() string                 { panic(0) }
func (*CertificateCommand) GetGeneration() uint64              { panic(0) }
func (*CertificateCommand) GetSerial() []byte                  { panic(0) }
func (*CertificateCommand) GetLoginAgeMs() int64               { panic(0) }
func (*CertificateCommand) GetAddress() string                 { panic(0) }

type CertificateRule struct {
	Name        string
	Groups      []string
	Pattern     string
	User        string
	Uri         bool
	Authorities []byte
	LetterCase  string
	SharedNames bool
	_           func() // unexported fields, which can't be compared
}

func (*CertificateRule) Reset()                             { panic(0) }
func (*CertificateRule) String() string                     { panic(0) }
func (*CertificateRule) ProtoMessage()                      { panic(0) }
func (*CertificateRule) ProtoReflect() protoreflect.Message { panic(0) }
func (*CertificateRule) Descriptor() ([]byte, []int)        { panic(0) }
func (*CertificateRule) GetName() string                    { panic(0) }
func (*CertificateRule) GetGroups() []string                { panic(0) }
func (*CertificateRule) GetPattern() string                 { panic(0) }
func (*CertificateRule) GetUser() string                    { panic(0) }
func (*CertificateRule) GetUri() bool                       { panic(0) }
func (*CertificateRule) GetAuthorities() []byte             { panic(0) }
func (*CertificateRule) GetLetterCase() string              { panic(0) }
func (*CertificateRule) GetSharedNames() bool               { panic(0) }

type ChangeClientRulesRequest struct {
	Change *ClientRulesChange
	_      func() // unexported fields, which can't be compared
}

func (*ChangeClientRulesRequest) Reset()                             { panic(0) }
func (*ChangeClientRulesRequest) String() string                     { panic(0) }
func (*ChangeClientRulesRequest) ProtoMessage()                      { panic(0) }
func (*ChangeClientRulesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeClientRulesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeClientRulesRequest) GetChange() *ClientRulesChange      { panic(0) }

type ChangeClientRulesResponse struct {
	Error  int32
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*ChangeClientRulesResponse) Reset()                             { panic(0) }
func (*ChangeClientRulesResponse) String() string                     { panic(0) }
func (*ChangeClientRulesResponse) ProtoMessage()                      { panic(0) }
func (*ChangeClientRulesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeClientRulesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeClientRulesResponse) GetError() int32                    { panic(0) }
func (*ChangeClientRulesResponse) GetReason() string                  { panic(0) }

type ChangeInvitationsRequest struct {
	Change *InvitationsChange
	_      func() // unexported fields, which can't be compared
}

func (*ChangeInvitationsRequest) Reset()                             { panic(0) }
func (*ChangeInvitationsRequest) String() string                     { panic(0) }
func (*ChangeInvitationsRequest) ProtoMessage()                      { panic(0) }
func (*ChangeInvitationsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeInvitationsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeInvitationsRequest) GetChange() *InvitationsChange      { panic(0) }

type ChangeInvitationsResponse struct {
	Refused *ChangeResponse
	_       func() // unexported fields, which can't be compared
}

func (*ChangeInvitationsResponse) Reset()                             { panic(0) }
func (*ChangeInvitationsResponse) String() string                     { panic(0) }
func (*ChangeInvitationsResponse) ProtoMessage()                      { panic(0) }
func (*ChangeInvitationsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeInvitationsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeInvitationsResponse) GetRefused() *ChangeResponse        { panic(0) }

type ChangeMirrorRequest struct {
	Change isChangeMirrorRequest_Change
	_      func() // unexported fields, which can't be compared
}

func (*ChangeMirrorRequest) Reset()                                  { panic(0) }
func (*ChangeMirrorRequest) String() string                          { panic(0) }
func (*ChangeMirrorRequest) ProtoMessage()                           { panic(0) }
func (*ChangeMirrorRequest) ProtoReflect() protoreflect.Message      { panic(0) }
func (*ChangeMirrorRequest) Descriptor() ([]byte, []int)             { panic(0) }
func (*ChangeMirrorRequest) GetChange() isChangeMirrorRequest_Change { panic(0) }
func (*ChangeMirrorRequest) GetCreate() *CreateMirror                { panic(0) }
func (*ChangeMirrorRequest) GetAlter() *AlterMirror                  { panic(0) }
func (*ChangeMirrorRequest) GetDelete() string                       { panic(0) }
func (*ChangeMirrorRequest) GetPromote() *PromoteMirrors             { panic(0) }
func (*ChangeMirrorRequest) GetImport() *ImportPositions             { panic(0) }
func (*ChangeMirrorRequest) GetNewer() *NewerMirrorChange            { panic(0) }

type ChangeMirrorRequest_Alter struct {
	Alter *AlterMirror
}

type ChangeMirrorRequest_Create struct {
	Create *CreateMirror
}

type ChangeMirrorRequest_Delete struct {
	Delete string
}

type ChangeMirrorRequest_Import struct {
	Import *ImportPositions
}

type ChangeMirrorRequest_Newer struct {
	Newer *NewerMirrorChange
}

type ChangeMirrorRequest_Promote struct {
	Promote *PromoteMirrors
}

type ChangeMirrorResponse struct {
	Error  int32
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*ChangeMirrorResponse) Reset()                             { panic(0) }
func (*ChangeMirrorResponse) String() string                     { panic(0) }
func (*ChangeMirrorResponse) ProtoMessage()                      { panic(0) }
func (*ChangeMirrorResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeMirrorResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeMirrorResponse) GetError() int32                    { panic(0) }
func (*ChangeMirrorResponse) GetReason() string                  { panic(0) }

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

type ChangeSharingRequest struct {
	Change isChangeSharingRequest_Change
	_      func() // unexported fields, which can't be compared
}

func (*ChangeSharingRequest) Reset()                                   { panic(0) }
func (*ChangeSharingRequest) String() string                           { panic(0) }
func (*ChangeSharingRequest) ProtoMessage()                            { panic(0) }
func (*ChangeSharingRequest) ProtoReflect() protoreflect.Message       { panic(0) }
func (*ChangeSharingRequest) Descriptor() ([]byte, []int)              { panic(0) }
func (*ChangeSharingRequest) GetChange() isChangeSharingRequest_Change { panic(0) }
func (*ChangeSharingRequest) GetSetListing() *SetListing               { panic(0) }
func (*ChangeSharingRequest) GetAsk() *Ask                             { panic(0) }
func (*ChangeSharingRequest) GetApprove() *Approve                     { panic(0) }
func (*ChangeSharingRequest) GetRefuse() *CloseRequest                 { panic(0) }
func (*ChangeSharingRequest) GetWithdraw() *CloseRequest               { panic(0) }
func (*ChangeSharingRequest) GetProof() *Proof                         { panic(0) }
func (*ChangeSharingRequest) GetDecide() *Decide                       { panic(0) }
func (*ChangeSharingRequest) GetAccept() *Grant                        { panic(0) }

type ChangeSharingRequest_Accept struct {
	Accept *Grant
}

type ChangeSharingRequest_Approve struct {
	Approve *Approve
}

type ChangeSharingRequest_Ask struct {
	Ask *Ask
}

type ChangeSharingRequest_Decide struct {
	Decide *Decide
}

type ChangeSharingRequest_Proof struct {
	Proof *Proof
}

type ChangeSharingRequest_Refuse struct {
	Refuse *CloseRequest
}

type ChangeSharingRequest_SetListing struct {
	SetListing *SetListing
}

type ChangeSharingRequest_Withdraw struct {
	Withdraw *CloseRequest
}

type ChangeSharingResponse struct {
	Error  int32
	Reason string
	Number uint64
	_      func() // unexported fields, which can't be compared
}

func (*ChangeSharingResponse) Reset()                             { panic(0) }
func (*ChangeSharingResponse) String() string                     { panic(0) }
func (*ChangeSharingResponse) ProtoMessage()                      { panic(0) }
func (*ChangeSharingResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeSharingResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeSharingResponse) GetError() int32                    { panic(0) }
func (*ChangeSharingResponse) GetReason() string                  { panic(0) }
func (*ChangeSharingResponse) GetNumber() uint64                  { panic(0) }

type ChangeSubjectRequest struct {
	Asker     *SchemaAsker
	Subject   string
	Topic     *string
	Change    isChangeSubjectRequest_Change
	Permanent bool
	_         func() // unexported fields, which can't be compared
}

func (*ChangeSubjectRequest) Reset()                                   { panic(0) }
func (*ChangeSubjectRequest) String() string                           { panic(0) }
func (*ChangeSubjectRequest) ProtoMessage()                            { panic(0) }
func (*ChangeSubjectRequest) ProtoReflect() protoreflect.Message       { panic(0) }
func (*ChangeSubjectRequest) Descriptor() ([]byte, []int)              { panic(0) }
func (*ChangeSubjectRequest) GetAsker() *SchemaAsker                   { panic(0) }
func (*ChangeSubjectRequest) GetSubject() string                       { panic(0) }
func (*ChangeSubjectRequest) GetTopic() string                         { panic(0) }
func (*ChangeSubjectRequest) GetChange() isChangeSubjectRequest_Change { panic(0) }
func (*ChangeSubjectRequest) GetLevel() string                         { panic(0) }
func (*ChangeSubjectRequest) GetReadOnly() bool                        { panic(0) }
func (*ChangeSubjectRequest) GetDeleteVersion() int32                  { panic(0) }
func (*ChangeSubjectRequest) GetConfig() *SubjectConfig                { panic(0) }
func (*ChangeSubjectRequest) GetReadWrite() bool                       { panic(0) }
func (*ChangeSubjectRequest) GetPermanent() bool                       { panic(0) }

type ChangeSubjectRequest_Config struct {
	Config *SubjectConfig
}

type ChangeSubjectRequest_DeleteVersion struct {
	DeleteVersion int32
}

type ChangeSubjectRequest_Level struct {
	Level string
}

type ChangeSubjectRequest_ReadOnly struct {
	ReadOnly bool
}

type ChangeSubjectRequest_ReadWrite struct {
	ReadWrite bool
}

type ChangeSubjectResponse struct {
	Refusal *SchemaRefusal
	Deleted []int32
	_       func() // unexported fields, which can't be compared
}

func (*ChangeSubjectResponse) Reset()                             { panic(0) }
func (*ChangeSubjectResponse) String() string                     { panic(0) }
func (*ChangeSubjectResponse) ProtoMessage()                      { panic(0) }
func (*ChangeSubjectResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeSubjectResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeSubjectResponse) GetRefusal() *SchemaRefusal         { panic(0) }
func (*ChangeSubjectResponse) GetDeleted() []int32                { panic(0) }

type ChangeTableLoginRequest struct {
	Id     string
	Change isChangeTableLoginRequest_Change
	_      func() // unexported fields, which can't be compared
}

func (*ChangeTableLoginRequest) Reset()                                      { panic(0) }
func (*ChangeTableLoginRequest) String() string                              { panic(0) }
func (*ChangeTableLoginRequest) ProtoMessage()                               { panic(0) }
func (*ChangeTableLoginRequest) ProtoReflect() protoreflect.Message          { panic(0) }
func (*ChangeTableLoginRequest) Descriptor() ([]byte, []int)                 { panic(0) }
func (*ChangeTableLoginRequest) GetId() string                               { panic(0) }
func (*ChangeTableLoginRequest) GetChange() isChangeTableLoginRequest_Change { panic(0) }
func (*ChangeTableLoginRequest) GetCreate() []byte                           { panic(0) }
func (*ChangeTableLoginRequest) GetRotate() []byte                           { panic(0) }
func (*ChangeTableLoginRequest) GetDelete() bool                             { panic(0) }

type ChangeTableLoginRequest_Create struct {
	Create []byte
}

type ChangeTableLoginRequest_Delete struct {
	Delete bool
}

type ChangeTableLoginRequest_Rotate struct {
	Rotate []byte
}

type ChangeTableLoginResponse struct {
	Error  int32
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*ChangeTableLoginResponse) Reset()                             { panic(0) }
func (*ChangeTableLoginResponse) String() string                     { panic(0) }
func (*ChangeTableLoginResponse) ProtoMessage()                      { panic(0) }
func (*ChangeTableLoginResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeTableLoginResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeTableLoginResponse) GetError() int32                    { panic(0) }
func (*ChangeTableLoginResponse) GetReason() string                  { panic(0) }

type ChangeTableRequest struct {
	Topic  string
	Change isChangeTableRequest_Change
	_      func() // unexported fields, which can't be compared
}

func (*ChangeTableRequest) Reset()                                 { panic(0) }
func (*ChangeTableRequest) String() string                         { panic(0) }
func (*ChangeTableRequest) ProtoMessage()                          { panic(0) }
func (*ChangeTableRequest) ProtoReflect() protoreflect.Message     { panic(0) }
func (*ChangeTableRequest) Descriptor() ([]byte, []int)            { panic(0) }
func (*ChangeTableRequest) GetTopic() string                       { panic(0) }
func (*ChangeTableRequest) GetChange() isChangeTableRequest_Change { panic(0) }
func (*ChangeTableRequest) GetCreate() *TableSettings              { panic(0) }
func (*ChangeTableRequest) GetAlter() *TableSettings               { panic(0) }
func (*ChangeTableRequest) GetDelete() bool                        { panic(0) }

type ChangeTableRequest_Alter struct {
	Alter *TableSettings
}

type ChangeTableRequest_Create struct {
	Create *TableSettings
}

type ChangeTableRequest_Delete struct {
	Delete bool
}

type ChangeTableResponse struct {
	Error  int32
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*ChangeTableResponse) Reset()                             { panic(0) }
func (*ChangeTableResponse) String() string                     { panic(0) }
func (*ChangeTableResponse) ProtoMessage()                      { panic(0) }
func (*ChangeTableResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeTableResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeTableResponse) GetError() int32                    { panic(0) }
func (*ChangeTableResponse) GetReason() string                  { panic(0) }

type ChangeUsersRequest struct {
	Change    *UsersChange
	Passwords []*NewPassword
	Resalted  []*NewPassword
	_         func() // unexported fields, which can't be compared
}

func (*ChangeUsersRequest) Reset()                             { panic(0) }
func (*ChangeUsersRequest) String() string                     { panic(0) }
func (*ChangeUsersRequest) ProtoMessage()                      { panic(0) }
func (*ChangeUsersRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeUsersRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeUsersRequest) GetChange() *UsersChange            { panic(0) }
func (*ChangeUsersRequest) GetPasswords() []*NewPassword       { panic(0) }
func (*ChangeUsersRequest) GetResalted() []*NewPassword        { panic(0) }

type ChangeUsersResponse struct {
	Restorable bool
	Error      int32
	Reason     string
	_          func() // unexported fields, which can't be compared
}

func (*ChangeUsersResponse) Reset()                             { panic(0) }
func (*ChangeUsersResponse) String() string                     { panic(0) }
func (*ChangeUsersResponse) ProtoMessage()                      { panic(0) }
func (*ChangeUsersResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ChangeUsersResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ChangeUsersResponse) GetRestorable() bool                { panic(0) }
func (*ChangeUsersResponse) GetError() int32                    { panic(0) }
func (*ChangeUsersResponse) GetReason() string                  { panic(0) }

type ChangeWallsCommand struct {
	Change    *WallChange
	Identity  string
	GossipKey []byte
	Own       []string
	Member    []string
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
func (*ChangeWallsCommand) GetOwn() []string                   { panic(0) }
func (*ChangeWallsCommand) GetMember() []string                { panic(0) }

func Changes(key int32) bool { panic(0) }

type CheckChangesRequest struct {
	Access  []*WallChange
	Logins  []*UsersChange
	Issuers []*AgentIssuer
	_       func() // unexported fields, which can't be compared
}

func (*CheckChangesRequest) Reset()                             { panic(0) }
func (*CheckChangesRequest) String() string                     { panic(0) }
func (*CheckChangesRequest) ProtoMessage()                      { panic(0) }
func (*CheckChangesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckChangesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckChangesRequest) GetAccess() []*WallChange           { panic(0) }
func (*CheckChangesRequest) GetLogins() []*UsersChange          { panic(0) }
func (*CheckChangesRequest) GetIssuers() []*AgentIssuer         { panic(0) }

type CheckChangesResponse struct {
	Reasons []string
	_       func() // unexported fields, which can't be compared
}

func (*CheckChangesResponse) Reset()                             { panic(0) }
func (*CheckChangesResponse) String() string                     { panic(0) }
func (*CheckChangesResponse) ProtoMessage()                      { panic(0) }
func (*CheckChangesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckChangesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckChangesResponse) GetReasons() []string               { panic(0) }

type CheckClientRequest struct {
	Group        string
	Principal    string
	Host         string
	Operation    int32
	ResourceType int32
	Name         string
	_            func() // unexported fields, which can't be compared
}

func (*CheckClientRequest) Attempt() acl.Attempt               { panic(0) }
func (*CheckClientRequest) Reset()                             { panic(0) }
func (*CheckClientRequest) String() string                     { panic(0) }
func (*CheckClientRequest) ProtoMessage()                      { panic(0) }
func (*CheckClientRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckClientRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckClientRequest) GetGroup() string                   { panic(0) }
func (*CheckClientRequest) GetPrincipal() string               { panic(0) }
func (*CheckClientRequest) GetHost() string                    { panic(0) }
func (*CheckClientRequest) GetOperation() int32                { panic(0) }
func (*CheckClientRequest) GetResourceType() int32             { panic(0) }
func (*CheckClientRequest) GetName() string                    { panic(0) }

type CheckClientResponse struct {
	Checks []*ClientCheck
	_      func() // unexported fields, which can't be compared
}

func (*CheckClientResponse) Reset()                             { panic(0) }
func (*CheckClientResponse) String() string                     { panic(0) }
func (*CheckClientResponse) ProtoMessage()                      { panic(0) }
func (*CheckClientResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckClientResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckClientResponse) GetChecks() []*ClientCheck          { panic(0) }

type CheckLoginsRequest struct {
	Session uint64
	Steps   []*LoginStep
	_       func() // unexported fields, which can't be compared
}

func (*CheckLoginsRequest) Reset()                             { panic(0) }
func (*CheckLoginsRequest) String() string                     { panic(0) }
func (*CheckLoginsRequest) ProtoMessage()                      { panic(0) }
func (*CheckLoginsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckLoginsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckLoginsRequest) GetSession() uint64                 { panic(0) }
func (*CheckLoginsRequest) GetSteps() []*LoginStep             { panic(0) }

type CheckLoginsResponse struct {
	Answers []*LoginAnswer
	_       func() // unexported fields, which can't be compared
}

func (*CheckLoginsResponse) Reset()                             { panic(0) }
func (*CheckLoginsResponse) String() string                     { panic(0) }
func (*CheckLoginsResponse) ProtoMessage()                      { panic(0) }
func (*CheckLoginsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckLoginsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckLoginsResponse) GetAnswers() []*LoginAnswer         { panic(0) }

type CheckedCommand struct {
	Session uint64
	Share   string
	Objects []*CheckedObject
	_       func() // unexported fields, which can't be compared
}

func (*CheckedCommand) Reset()                             { panic(0) }
func (*CheckedCommand) String() string                     { panic(0) }
func (*CheckedCommand) ProtoMessage()                      { panic(0) }
func (*CheckedCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckedCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckedCommand) GetSession() uint64                 { panic(0) }
func (*CheckedCommand) GetShare() string                   { panic(0) }
func (*CheckedCommand) GetObjects() []*CheckedObject       { panic(0) }

type CheckedObject struct {
	Slot  uint32
	Nonce []byte
	Fault Fault
	_     func() // unexported fields, which can't be compared
}

func (*CheckedObject) Reset()                             { panic(0) }
func (*CheckedObject) String() string                     { panic(0) }
func (*CheckedObject) ProtoMessage()                      { panic(0) }
func (*CheckedObject) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckedObject) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckedObject) GetSlot() uint32                    { panic(0) }
func (*CheckedObject) GetNonce() []byte                   { panic(0) }
func (*CheckedObject) GetFault() Fault                    { panic(0) }

type CheckedRequest struct {
	Session uint64
	Share   string
	Objects []*CheckedObject
	Missing []*IndexEntry
	_       func() // unexported fields, which can't be compared
}

func (*CheckedRequest) Reset()                             { panic(0) }
func (*CheckedRequest) String() string                     { panic(0) }
func (*CheckedRequest) ProtoMessage()                      { panic(0) }
func (*CheckedRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckedRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CheckedRequest) GetSession() uint64                 { panic(0) }
func (*CheckedRequest) GetShare() string                   { panic(0) }
func (*CheckedRequest) GetObjects() []*CheckedObject       { panic(0) }
func (*CheckedRequest) GetMissing() []*IndexEntry          { panic(0) }

type CheckedResponse struct {
	_ func() // unexported fields, which can't be compared
}

func (*CheckedResponse) Reset()                             { panic(0) }
func (*CheckedResponse) String() string                     { panic(0) }
func (*CheckedResponse) ProtoMessage()                      { panic(0) }
func (*CheckedResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CheckedResponse) Descriptor() ([]byte, []int)        { panic(0) }

type ClaimCondition struct {
	Claim  string
	Values []string
	_      func() // unexported fields, which can't be compared
}

func (*ClaimCondition) Reset()                             { panic(0) }
func (*ClaimCondition) String() string                     { panic(0) }
func (*ClaimCondition) ProtoMessage()                      { panic(0) }
func (*ClaimCondition) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClaimCondition) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClaimCondition) GetClaim() string                   { panic(0) }
func (*ClaimCondition) GetValues() []string                { panic(0) }

type ClientCertificate struct {
	Chain [][]byte
	_     func() // unexported fields, which can't be compared
}

func (*ClientCertificate) Reset()                             { panic(0) }
func (*ClientCertificate) String() string                     { panic(0) }
func (*ClientCertificate) ProtoMessage()                      { panic(0) }
func (*ClientCertificate) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClientCertificate) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClientCertificate) GetChain() [][]byte                 { panic(0) }

type ClientCheck struct {
	Name   string
	Passed bool
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*ClientCheck) Reset()                             { panic(0) }
func (*ClientCheck) String() string                     { panic(0) }
func (*ClientCheck) ProtoMessage()                      { panic(0) }
func (*ClientCheck) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClientCheck) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClientCheck) GetName() string                    { panic(0) }
func (*ClientCheck) GetPassed() bool                    { panic(0) }
func (*ClientCheck) GetReason() string                  { panic(0) }

type ClientConnection struct {
	Process uint64
	Id      uint64
	_       func() // unexported fields, which can't be compared
}

func (*ClientConnection) Reset()                             { panic(0) }
func (*ClientConnection) String() string                     { panic(0) }
func (*ClientConnection) ProtoMessage()                      { panic(0) }
func (*ClientConnection) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClientConnection) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClientConnection) GetProcess() uint64                 { panic(0) }
func (*ClientConnection) GetId() uint64                      { panic(0) }

type ClientQuota struct {
	User     *string
	ClientId *string
	Key      uint32
	Rate     float64
	_        func() // unexported fields, which can't be compared
}

func (*ClientQuota) Reset()                             { panic(0) }
func (*ClientQuota) String() string                     { panic(0) }
func (*ClientQuota) ProtoMessage()                      { panic(0) }
func (*ClientQuota) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClientQuota) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClientQuota) GetUser() string                    { panic(0) }
func (*ClientQuota) GetClientId() string                { panic(0) }
func (*ClientQuota) GetKey() uint32                     { panic(0) }
func (*ClientQuota) GetRate() float64                   { panic(0) }

type ClientRules struct {
	Group      string
	Version    uint64
	Mode       int32
	Acls       []*Acl
	SuperUsers []string
	Quotas     []*ClientQuota
	Denials    []*AclDenial
	Outdated   string
	_          func() // unexported fields, which can't be compared
}

func (*ClientRules) Reset()                             { panic(0) }
func (*ClientRules) String() string                     { panic(0) }
func (*ClientRules) ProtoMessage()                      { panic(0) }
func (*ClientRules) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClientRules) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClientRules) GetGroup() string                   { panic(0) }
func (*ClientRules) GetVersion() uint64                 { panic(0) }
func (*ClientRules) GetMode() int32                     { panic(0) }
func (*ClientRules) GetAcls() []*Acl                    { panic(0) }
func (*ClientRules) GetSuperUsers() []string            { panic(0) }
func (*ClientRules) GetQuotas() []*ClientQuota          { panic(0) }
func (*ClientRules) GetDenials() []*AclDenial           { panic(0) }
func (*ClientRules) GetOutdated() string                { panic(0) }

type ClientRulesChange struct {
	Group            string
	Create           []*Acl
	Delete           []*Acl
	AddSuperUsers    []string
	RemoveSuperUsers []string
	Quotas           []*ClientQuota
	Mode             *int32
	Force            bool
	ForgetDenials    bool
	_                func() // unexported fields, which can't be compared
}

func (*ClientRulesChange) Reset()                             { panic(0) }
func (*ClientRulesChange) String() string                     { panic(0) }
func (*ClientRulesChange) ProtoMessage()                      { panic(0) }
func (*ClientRulesChange) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClientRulesChange) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClientRulesChange) GetGroup() string                   { panic(0) }
func (*ClientRulesChange) GetCreate() []*Acl                  { panic(0) }
func (*ClientRulesChange) GetDelete() []*Acl                  { panic(0) }
func (*ClientRulesChange) GetAddSuperUsers() []string         { panic(0) }
func (*ClientRulesChange) GetRemoveSuperUsers() []string      { panic(0) }
func (*ClientRulesChange) GetQuotas() []*ClientQuota          { panic(0) }
func (*ClientRulesChange) GetMode() int32                     { panic(0) }
func (*ClientRulesChange) GetForce() bool                     { panic(0) }
func (*ClientRulesChange) GetForgetDenials() bool             { panic(0) }

type CloseRequest struct {
	Number uint64
	Answer string
	_      func() // unexported fields, which can't be compared
}

func (*CloseRequest) Reset()                             { panic(0) }
func (*CloseRequest) String() string                     { panic(0) }
func (*CloseRequest) ProtoMessage()                      { panic(0) }
func (*CloseRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CloseRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CloseRequest) GetNumber() uint64                  { panic(0) }
func (*CloseRequest) GetAnswer() string                  { panic(0) }

type ClosedRole struct {
	Share   string
	Group   string
	Role    string
	RoleArn string
	At      int64
	_       func() // unexported fields, which can't be compared
}

func (*ClosedRole) Reset()                             { panic(0) }
func (*ClosedRole) String() string                     { panic(0) }
func (*ClosedRole) ProtoMessage()                      { panic(0) }
func (*ClosedRole) ProtoReflect() protoreflect.Message { panic(0) }
func (*ClosedRole) Descriptor() ([]byte, []int)        { panic(0) }
func (*ClosedRole) GetShare() string                   { panic(0) }
func (*ClosedRole) GetGroup() string                   { panic(0) }
func (*ClosedRole) GetRole() string                    { panic(0) }
func (*ClosedRole) GetRoleArn() string                 { panic(0) }
func (*ClosedRole) GetAt() int64                       { panic(0) }

type CloudAccount struct {
	Cloud     string
	Id        string
	Name      string
	Partition string
	_         func() // unexported fields, which can't be compared
}

func (*CloudAccount) Reset()                             { panic(0) }
func (*CloudAccount) String() string                     { panic(0) }
func (*CloudAccount) ProtoMessage()                      { panic(0) }
func (*CloudAccount) ProtoReflect() protoreflect.Message { panic(0) }
func (*CloudAccount) Descriptor() ([]byte, []int)        { panic(0) }
func (*CloudAccount) GetCloud() string                   { panic(0) }
func (*CloudAccount) GetId() string                      { panic(0) }
func (*CloudAccount) GetName() string                    { panic(0) }
func (*CloudAccount) GetPartition() string               { panic(0) }

const ClusterTrailer = "isthmus-cluster-id"

type Command struct {
	Time int64
	By   *Author
	Op   isCommand_Op
	_    func() // unexported fields, which can't be compared
}

func (*Command) Reset()                                        { panic(0) }
func (*Command) String() string                                { panic(0) }
func (*Command) ProtoMessage()                                 { panic(0) }
func (*Command) ProtoReflect() protoreflect.Message            { panic(0) }
func (*Command) Descriptor() ([]byte, []int)                   { panic(0) }
func (*Command) GetTime() int64                                { panic(0) }
func (*Command) GetBy() *Author                                { panic(0) }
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
func (*Command) GetCertificate() *CertificateCommand           { panic(0) }
func (*Command) GetChecked() *CheckedCommand                   { panic(0) }
func (*Command) GetUnreadable() *UnreadableRequest             { panic(0) }
func (*Command) GetSkip() *SkipCommand                         { panic(0) }
func (*Command) GetUsers() *UsersCommand                       { panic(0) }
func (*Command) GetAcls() *AclsCommand                         { panic(0) }
func (*Command) GetSharing() *SharingCommand                   { panic(0) }
func (*Command) GetInvitations() *InvitationsCommand           { panic(0) }
func (*Command) GetTables() *TablesCommand                     { panic(0) }
func (*Command) GetConsumerGroup() *ConsumerGroupCommand       { panic(0) }
func (*Command) GetShareGroup() *ShareGroupCommand             { panic(0) }
func (*Command) GetResourceConfig() *ResourceConfig            { panic(0) }
func (*Command) GetTableLogin() *TableLoginCommand             { panic(0) }
func (*Command) GetLabels() *Labels                            { panic(0) }
func (*Command) GetSchemas() *SchemasCommand                   { panic(0) }
func (*Command) GetMirrors() *MirrorsCommand                   { panic(0) }
func (*Command) GetAccessFile() *AccessFileCommand             { panic(0) }

type Command_AccessFile struct {
	AccessFile *AccessFileCommand
}

type Command_Acls struct {
	Acls *AclsCommand
}

type Command_AlterTopicConfig struct {
	AlterTopicConfig *AlterTopicConfigCommand
}

type Command_AnnounceNode struct {
	AnnounceNode *AnnounceNodeCommand
}

type Command_Audit struct {
	Audit *AuditCommand
}

type Command_Certificate struct {
	Certificate *CertificateCommand
}

type Command_ChangeWalls struct {
	ChangeWalls *ChangeWallsCommand
}

type Command_Checked struct {
	Checked *CheckedCommand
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

type Command_ConsumerGroup struct {
	ConsumerGroup *ConsumerGroupCommand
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

type Command_Invitations struct {
	Invitations *InvitationsCommand
}

type Command_JoinTransaction struct {
	JoinTransaction *JoinTransactionCommand
}

type Command_Labels struct {
	Labels *Labels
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

type Command_Mirrors struct {
	Mirrors *MirrorsCommand
}

type Command_PurgeTopic struct {
	PurgeTopic *PurgeTopicCommand
}

type Command_QueueOrphans struct {
	QueueOrphans *QueueOrphansCommand
}

type Command_ResourceConfig struct {
	ResourceConfig *ResourceConfig
}

type Command_RestoreTopic struct {
	RestoreTopic *RestoreTopicCommand
}

type Command_RotateKeys struct {
	RotateKeys *RotateKeysCommand
}

type Command_Schemas struct {
	Schemas *SchemasCommand
}

type Command_ShareGroup struct {
	ShareGroup *ShareGroupCommand
}

type Command_Sharing struct {
	Sharing *SharingCommand
}

type Command_Skip struct {
	Skip *SkipCommand
}

type Command_SyncGroup struct {
	SyncGroup *SyncGroupCommand
}

type Command_TableLogin struct {
	TableLogin *TableLoginCommand
}

type Command_Tables struct {
	Tables *TablesCommand
}

type Command_Tick struct {
	Tick *TickCommand
}

type Command_Unreadable struct {
	Unreadable *UnreadableRequest
}

type Command_Users struct {
	Users *UsersCommand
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
	Order     []byte
	Schemas   []*schemapb.Noted
	Spans     []*mirrorpb.Span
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
func (*CommitRequest) GetOrder() []byte                   { panic(0) }
func (*CommitRequest) GetSchemas() []*schemapb.Noted      { panic(0) }
func (*CommitRequest) GetSpans() []*mirrorpb.Span         { panic(0) }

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
	Cut          int64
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
func (*CompactedRange) GetCut() int64                      { panic(0) }

type CompactionRun struct {
	Partition  *Partition
	Extents    []*Extent
	Dirty      int64
	Tombstones int64
	Aborted    []*AbortedTransaction
	Start      int64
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
func (*CompactionRun) GetStart() int64                    { panic(0) }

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

const ConnectionWindow = 16777216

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

type ConsumerGroupCommand struct {
	Group                string
	AgentGroup           string
	Replace              bool
	Epoch                int32
	AssignmentEpoch      int32
	Members              []*ConsumerMember
	RemovedMembers       []string
	Subscriptions        []*ConsumerSubscription
	RemovedSubscriptions []uint64
	Subscribed           *SubscribedTopics
	_                    func() // unexported fields, which can't be compared
}

func (*ConsumerGroupCommand) Reset()                                    { panic(0) }
func (*ConsumerGroupCommand) String() string                            { panic(0) }
func (*ConsumerGroupCommand) ProtoMessage()                             { panic(0) }
func (*ConsumerGroupCommand) ProtoReflect() protoreflect.Message        { panic(0) }
func (*ConsumerGroupCommand) Descriptor() ([]byte, []int)               { panic(0) }
func (*ConsumerGroupCommand) GetGroup() string                          { panic(0) }
func (*ConsumerGroupCommand) GetAgentGroup() string                     { panic(0) }
func (*ConsumerGroupCommand) GetReplace() bool                          { panic(0) }
func (*ConsumerGroupCommand) GetEpoch() int32                           { panic(0) }
func (*ConsumerGroupCommand) GetAssignmentEpoch() int32                 { panic(0) }
func (*ConsumerGroupCommand) GetMembers() []*ConsumerMember             { panic(0) }
func (*ConsumerGroupCommand) GetRemovedMembers() []string               { panic(0) }
func (*ConsumerGroupCommand) GetSubscriptions() []*ConsumerSubscription { panic(0) }
func (*ConsumerGroupCommand) GetRemovedSubscriptions() []uint64         { panic(0) }
func (*ConsumerGroupCommand) GetSubscribed() *SubscribedTopics          { panic(0) }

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

type ConsumerMember struct {
	Id                 string
	InstanceId         string
	Rack               string
	ClientId           string
	ClientHost         string
	Epoch              int32
	PreviousEpoch      int32
	SessionTimeoutMs   int32
	RebalanceTimeoutMs int32
	Subscription       uint64
	Assignor           string
	Assigned           []*OwnedPartitions
	Revoking           []*OwnedPartitions
	Waiting            bool
	ClassicProtocols   []string
	ClassicVersion     int32
	_                  func() // unexported fields, which can't be compared
}

func (*ConsumerMember) Reset()                             { panic(0) }
func (*ConsumerMember) String() string                     { panic(0) }
func (*ConsumerMember) ProtoMessage()                      { panic(0) }
func (*ConsumerMember) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConsumerMember) Descriptor() ([]byte, []int)        { panic(0) }
func (*ConsumerMember) GetId() string                      { panic(0) }
func (*ConsumerMember) GetInstanceId() string              { panic(0) }
func (*ConsumerMember) GetRack() string                    { panic(0) }
func (*ConsumerMember) GetClientId() string                { panic(0) }
func (*ConsumerMember) GetClientHost() string              { panic(0) }
func (*ConsumerMember) GetEpoch() int32                    { panic(0) }
func (*ConsumerMember) GetPreviousEpoch() int32            { panic(0) }
func (*ConsumerMember) GetSessionTimeoutMs() int32         { panic(0) }
func (*ConsumerMember) GetRebalanceTimeoutMs() int32       { panic(0) }
func (*ConsumerMember) GetSubscription() uint64            { panic(0) }
func (*ConsumerMember) GetAssignor() string                { panic(0) }
func (*ConsumerMember) GetAssigned() []*OwnedPartitions    { panic(0) }
func (*ConsumerMember) GetRevoking() []*OwnedPartitions    { panic(0) }
func (*ConsumerMember) GetWaiting() bool                   { panic(0) }
func (*ConsumerMember) GetClassicProtocols() []string      { panic(0) }
func (*ConsumerMember) GetClassicVersion() int32           { panic(0) }

type ConsumerSubscription struct {
	Number uint64
	Names  []string
	Regex  string
	Viewer string
	Topics []*SubscribedTopic
	_      func() // unexported fields, which can't be compared
}

func (*ConsumerSubscription) Reset()                             { panic(0) }
func (*ConsumerSubscription) String() string                     { panic(0) }
func (*ConsumerSubscription) ProtoMessage()                      { panic(0) }
func (*ConsumerSubscription) ProtoReflect() protoreflect.Message { panic(0) }
func (*ConsumerSubscription) Descriptor() ([]byte, []int)        { panic(0) }
func (*ConsumerSubscription) GetNumber() uint64                  { panic(0) }
func (*ConsumerSubscription) GetNames() []string                 { panic(0) }
func (*ConsumerSubscription) GetRegex() string                   { panic(0) }
func (*ConsumerSubscription) GetViewer() string                  { panic(0) }
func (*ConsumerSubscription) GetTopics() []*SubscribedTopic      { panic(0) }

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

type CopySchemaRequest struct {
	Session   uint64
	TopicId   []byte
	Registry  string
	OutsideId int32
	Key       bool
	Bundle    *schemapb.Bundle
	Version   int32
	Missing   bool
	Imported  bool
	Guid      []byte
	_         func() // unexported fields, which can't be compared
}

func (*CopySchemaRequest) Reset()                             { panic(0) }
func (*CopySchemaRequest) String() string                     { panic(0) }
func (*CopySchemaRequest) ProtoMessage()                      { panic(0) }
func (*CopySchemaRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*CopySchemaRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*CopySchemaRequest) GetSession() uint64                 { panic(0) }
func (*CopySchemaRequest) GetTopicId() []byte                 { panic(0) }
func (*CopySchemaRequest) GetRegistry() string                { panic(0) }
func (*CopySchemaRequest) GetOutsideId() int32                { panic(0) }
func (*CopySchemaRequest) GetKey() bool                       { panic(0) }
func (*CopySchemaRequest) GetBundle() *schemapb.Bundle        { panic(0) }
func (*CopySchemaRequest) GetVersion() int32                  { panic(0) }
func (*CopySchemaRequest) GetMissing() bool                   { panic(0) }
func (*CopySchemaRequest) GetImported() bool                  { panic(0) }
func (*CopySchemaRequest) GetGuid() []byte                    { panic(0) }

type CopySchemaResponse struct {
	Refusal *SchemaRefusal
	_       func() // unexported fields, which can't be compared
}

func (*CopySchemaResponse) Reset()                             { panic(0) }
func (*CopySchemaResponse) String() string                     { panic(0) }
func (*CopySchemaResponse) ProtoMessage()                      { panic(0) }
func (*CopySchemaResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*CopySchemaResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*CopySchemaResponse) GetRefusal() *SchemaRefusal         { panic(0) }

type CoveringGrant struct {
	Name  string
	Until int64
	Ended bool
	_     func() // unexported fields, which can't be compared
}

func (*CoveringGrant) Reset()                             { panic(0) }
func (*CoveringGrant) String() string                     { panic(0) }
func (*CoveringGrant) ProtoMessage()                      { panic(0) }
func (*CoveringGrant) ProtoReflect() protoreflect.Message { panic(0) }
func (*CoveringGrant) Descriptor() ([]byte, []int)        { panic(0) }
func (*CoveringGrant) GetName() string                    { panic(0) }
func (*CoveringGrant) GetUntil() int64                    { panic(0) }
func (*CoveringGrant) GetEnded() bool                     { panic(0) }

type CreateMirror struct {
	Topic    string
	Share    string
	Kafka    string
	Source   string
	Settings *mirrorpb.Settings
	Seen     *mirrorpb.Answer
	Starts   []int64
	_        func() // unexported fields, which can't be compared
}

func (*CreateMirror) Reset()                             { panic(0) }
func (*CreateMirror) String() string                     { panic(0) }
func (*CreateMirror) ProtoMessage()                      { panic(0) }
func (*CreateMirror) ProtoReflect() protoreflect.Message { panic(0) }
func (*CreateMirror) Descriptor() ([]byte, []int)        { panic(0) }
func (*CreateMirror) GetTopic() string                   { panic(0) }
func (*CreateMirror) GetShare() string                   { panic(0) }
func (*CreateMirror) GetKafka() string                   { panic(0) }
func (*CreateMirror) GetSource() string                  { panic(0) }
func (*CreateMirror) GetSettings() *mirrorpb.Settings    { panic(0) }
func (*CreateMirror) GetSeen() *mirrorpb.Answer          { panic(0) }
func (*CreateMirror) GetStarts() []int64                 { panic(0) }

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

type Decide struct {
	Share     string
	Decisions []*ReviewDecision
	Finish    bool
	_         func() // unexported fields, which can't be compared
}

func (*Decide) Reset()                             { panic(0) }
func (*Decide) String() string                     { panic(0) }
func (*Decide) ProtoMessage()                      { panic(0) }
func (*Decide) ProtoReflect() protoreflect.Message { panic(0) }
func (*Decide) Descriptor() ([]byte, []int)        { panic(0) }
func (*Decide) GetShare() string                   { panic(0) }
func (*Decide) GetDecisions() []*ReviewDecision    { panic(0) }
func (*Decide) GetFinish() bool                    { panic(0) }

func DecodeACLs(acls []*Acl) []acl.ACL { panic(0) }

func DecodeMode(mode int32) acl.Mode { panic(0) }

func DecodeQuotas(quotas []*ClientQuota) []quota.Change { panic(0) }

func DecodeTableColumns(columns []*TableColumn) (all []table.Column) { panic(0) }

func DecodeTablePartitions(partitions []*TablePartition) (all []table.Partition) { panic(0) }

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
	More      []*LogStart
	_         func() // unexported fields, which can't be compared
}

func (*DeleteRecordsCommand) Reset()                             { panic(0) }
func (*DeleteRecordsCommand) String() string                     { panic(0) }
func (*DeleteRecordsCommand) ProtoMessage()                      { panic(0) }
func (*DeleteRecordsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*DeleteRecordsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*DeleteRecordsCommand) GetPartition() *Partition           { panic(0) }
func (*DeleteRecordsCommand) GetOffset() int64                   { panic(0) }
func (*DeleteRecordsCommand) GetMore() []*LogStart               { panic(0) }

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
	Mirror     *mirrorpb.Mirror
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
func (*DeletedTopic) GetMirror() *mirrorpb.Mirror        { panic(0) }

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

type DueReview struct {
	Share string
	Due   int64
	_     func() // unexported fields, which can't be compared
}

func (*DueReview) Reset()                             { panic(0) }
func (*DueReview) String() string                     { panic(0) }
func (*DueReview) ProtoMessage()                      { panic(0) }
func (*DueReview) ProtoReflect() protoreflect.Message { panic(0) }
func (*DueReview) Descriptor() ([]byte, []int)        { panic(0) }
func (*DueReview) GetShare() string                   { panic(0) }
func (*DueReview) GetDue() int64                      { panic(0) }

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

func EncodeACLs(acls []acl.ACL) []*Acl { panic(0) }

func EncodeDenials(denials []acl.Denial) []*AclDenial { panic(0) }

func EncodeQuotas(changes []quota.Change) []*ClientQuota { panic(0) }

func EncodeTablePartitions(partitions []table.Partition) (all []*TablePartition) { panic(0) }

func EncodeTableResults(session uint64, task uint64, results []table.Result) *FinishTablesRequest {
	panic(0)
}

func EncodeTableSettings(s *table.Settings) *TableSettings { panic(0) }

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

type EntriesRequest struct {
	Share string
	All   bool
	_     func() // unexported fields, which can't be compared
}

func (*EntriesRequest) Reset()                             { panic(0) }
func (*EntriesRequest) String() string                     { panic(0) }
func (*EntriesRequest) ProtoMessage()                      { panic(0) }
func (*EntriesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*EntriesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*EntriesRequest) GetShare() string                   { panic(0) }
func (*EntriesRequest) GetAll() bool                       { panic(0) }

type EntriesResponse struct {
	Objects []*Object
	Runs    []*EntryRun
	_       func() // unexported fields, which can't be compared
}

func (*EntriesResponse) Reset()                             { panic(0) }
func (*EntriesResponse) String() string                     { panic(0) }
func (*EntriesResponse) ProtoMessage()                      { panic(0) }
func (*EntriesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*EntriesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*EntriesResponse) GetObjects() []*Object              { panic(0) }
func (*EntriesResponse) GetRuns() []*EntryRun               { panic(0) }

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

type EntryRun struct {
	Topic     string
	Deleted   bool
	Partition *Partition
	Extents   []*Extent
	Fault     Fault
	Finder    string
	Reporter  string
	_         func() // unexported fields, which can't be compared
}

func (*EntryRun) Reset()                             { panic(0) }
func (*EntryRun) String() string                     { panic(0) }
func (*EntryRun) ProtoMessage()                      { panic(0) }
func (*EntryRun) ProtoReflect() protoreflect.Message { panic(0) }
func (*EntryRun) Descriptor() ([]byte, []int)        { panic(0) }
func (*EntryRun) GetTopic() string                   { panic(0) }
func (*EntryRun) GetDeleted() bool                   { panic(0) }
func (*EntryRun) GetPartition() *Partition           { panic(0) }
func (*EntryRun) GetExtents() []*Extent              { panic(0) }
func (*EntryRun) GetFault() Fault                    { panic(0) }
func (*EntryRun) GetFinder() string                  { panic(0) }
func (*EntryRun) GetReporter() string                { panic(0) }

type Expiring struct {
	Records  int64
	Complete bool
	_        func() // unexported fields, which can't be compared
}

func (*Expiring) Reset()                             { panic(0) }
func (*Expiring) String() string                     { panic(0) }
func (*Expiring) ProtoMessage()                      { panic(0) }
func (*Expiring) ProtoReflect() protoreflect.Message { panic(0) }
func (*Expiring) Descriptor() ([]byte, []int)        { panic(0) }
func (*Expiring) GetRecords() int64                  { panic(0) }
func (*Expiring) GetComplete() bool                  { panic(0) }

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

type Fault int32

func (Fault) Enum() *Fault                            { panic(0) }
func (Fault) String() string                          { panic(0) }
func (Fault) Descriptor() protoreflect.EnumDescriptor { panic(0) }
func (Fault) Type() protoreflect.EnumType             { panic(0) }
func (Fault) Number() protoreflect.EnumNumber         { panic(0) }
func (Fault) EnumDescriptor() ([]byte, []int)         { panic(0) }

const Fault_FAULT_DAMAGED Fault = 3

const Fault_FAULT_MISSING Fault = 1

const Fault_FAULT_SHORT Fault = 2

const Fault_FAULT_UNSPECIFIED Fault = 0

var Fault_name map[int32]string

var Fault_value map[string]int32

const FeatureLevel = 5

type FieldWords struct {
	Id   int32
	Text string
	_    func() // unexported fields, which can't be compared
}

func (*FieldWords) Reset()                             { panic(0) }
func (*FieldWords) String() string                     { panic(0) }
func (*FieldWords) ProtoMessage()                      { panic(0) }
func (*FieldWords) ProtoReflect() protoreflect.Message { panic(0) }
func (*FieldWords) Descriptor() ([]byte, []int)        { panic(0) }
func (*FieldWords) GetId() int32                       { panic(0) }
func (*FieldWords) GetText() string                    { panic(0) }

type FileFactsRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*FileFactsRequest) Reset()                             { panic(0) }
func (*FileFactsRequest) String() string                     { panic(0) }
func (*FileFactsRequest) ProtoMessage()                      { panic(0) }
func (*FileFactsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*FileFactsRequest) Descriptor() ([]byte, []int)        { panic(0) }

type FileFactsResponse struct {
	Labels              []*Labels
	ShareIds            map[string]uint64
	GroupIds            map[string]uint64
	GrantIds            map[string]uint64
	GrantOrigins        map[string]string
	ShareListings       map[string]*Listing
	TopicListings       map[string]*Listing
	Accounts            map[string]*CloudAccount
	JoinedBindings      []string
	Limits              *StateLimits
	MinTableFreshnessMs int64
	KeepsLabels         bool
	AccessFile          *AccessFile
	_                   func() // unexported fields, which can't be compared
}

func (*FileFactsResponse) Reset()                                { panic(0) }
func (*FileFactsResponse) String() string                        { panic(0) }
func (*FileFactsResponse) ProtoMessage()                         { panic(0) }
func (*FileFactsResponse) ProtoReflect() protoreflect.Message    { panic(0) }
func (*FileFactsResponse) Descriptor() ([]byte, []int)           { panic(0) }
func (*FileFactsResponse) GetLabels() []*Labels                  { panic(0) }
func (*FileFactsResponse) GetShareIds() map[string]uint64        { panic(0) }
func (*FileFactsResponse) GetGroupIds() map[string]uint64        { panic(0) }
func (*FileFactsResponse) GetGrantIds() map[string]uint64        { panic(0) }
func (*FileFactsResponse) GetGrantOrigins() map[string]string    { panic(0) }
func (*FileFactsResponse) GetShareListings() map[string]*Listing { panic(0) }
func (*FileFactsResponse) GetTopicListings() map[string]*Listing { panic(0) }
func (*FileFactsResponse) GetAccounts() map[string]*CloudAccount { panic(0) }
func (*FileFactsResponse) GetJoinedBindings() []string           { panic(0) }
func (*FileFactsResponse) GetLimits() *StateLimits               { panic(0) }
func (*FileFactsResponse) GetMinTableFreshnessMs() int64         { panic(0) }
func (*FileFactsResponse) GetKeepsLabels() bool                  { panic(0) }
func (*FileFactsResponse) GetAccessFile() *AccessFile            { panic(0) }

var File_control_controlpb_access_file_proto protoreflect.FileDescriptor

var File_control_controlpb_access_proto protoreflect.FileDescriptor

var File_control_controlpb_acls_proto protoreflect.FileDescriptor

var File_control_controlpb_budgets_proto protoreflect.FileDescriptor

var File_control_controlpb_certificates_proto protoreflect.FileDescriptor

var File_control_controlpb_command_proto protoreflect.FileDescriptor

var File_control_controlpb_configs_proto protoreflect.FileDescriptor

var File_control_controlpb_consumers_proto protoreflect.FileDescriptor

var File_control_controlpb_control_proto protoreflect.FileDescriptor

var File_control_controlpb_files_proto protoreflect.FileDescriptor

var File_control_controlpb_invitations_proto protoreflect.FileDescriptor

var File_control_controlpb_labels_proto protoreflect.FileDescriptor

var File_control_controlpb_mirrors_proto protoreflect.FileDescriptor

var File_control_controlpb_rights_proto protoreflect.FileDescriptor

var File_control_controlpb_schemas_proto protoreflect.FileDescriptor

var File_control_controlpb_share_groups_proto protoreflect.FileDescriptor

var File_control_controlpb_sharing_proto protoreflect.FileDescriptor

var File_control_controlpb_table_catalog_proto protoreflect.FileDescriptor

var File_control_controlpb_table_roles_proto protoreflect.FileDescriptor

var File_control_controlpb_tables_proto protoreflect.FileDescriptor

var File_control_controlpb_traffic_proto protoreflect.FileDescriptor

var File_control_controlpb_users_proto protoreflect.FileDescriptor

type FilesServiceClient interface {
	CheckChanges(ctx context.Context, in *CheckChangesRequest, opts ...grpc.CallOption) (*CheckChangesResponse, error)
	FileFacts(ctx context.Context, in *FileFactsRequest, opts ...grpc.CallOption) (*FileFactsResponse, error)
	SetLabels(ctx context.Context, in *SetLabelsRequest, opts ...grpc.CallOption) (*SetLabelsResponse, error)
}

type FilesServiceServer interface {
	CheckChanges(context.Context, *CheckChangesRequest) (*CheckChangesResponse, error)
	FileFacts(context.Context, *FileFactsRequest) (*FileFactsResponse, error)
	SetLabels(context.Context, *SetLabelsRequest) (*SetLabelsResponse, error)
	mustEmbedUnimplementedFilesServiceServer()
}

const FilesService_CheckChanges_FullMethodName = "/isthmus.control.v1.FilesService/CheckChanges"

const FilesService_FileFacts_FullMethodName = "/isthmus.control.v1.FilesService/FileFacts"

var FilesService_ServiceDesc grpc.ServiceDesc

const FilesService_SetLabels_FullMethodName = "/isthmus.control.v1.FilesService/SetLabels"

type FindRequest struct {
	Words string
	Kind  string
	Share string
	Name  string
	Group string
	After string
	Limit int32
	_     func() // unexported fields, which can't be compared
}

func (*FindRequest) Reset()                             { panic(0) }
func (*FindRequest) String() string                     { panic(0) }
func (*FindRequest) ProtoMessage()                      { panic(0) }
func (*FindRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*FindRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*FindRequest) GetWords() string                   { panic(0) }
func (*FindRequest) GetKind() string                    { panic(0) }
func (*FindRequest) GetShare() string                   { panic(0) }
func (*FindRequest) GetName() string                    { panic(0) }
func (*FindRequest) GetGroup() string                   { panic(0) }
func (*FindRequest) GetAfter() string                   { panic(0) }
func (*FindRequest) GetLimit() int32                    { panic(0) }

type FindResponse struct {
	Entries []*CatalogueEntry
	Total   int32
	Next    string
	Groups  []string
	_       func() // unexported fields, which can't be compared
}

func (*FindResponse) Reset()                             { panic(0) }
func (*FindResponse) String() string                     { panic(0) }
func (*FindResponse) ProtoMessage()                      { panic(0) }
func (*FindResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*FindResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*FindResponse) GetEntries() []*CatalogueEntry      { panic(0) }
func (*FindResponse) GetTotal() int32                    { panic(0) }
func (*FindResponse) GetNext() string                    { panic(0) }
func (*FindResponse) GetGroups() []string                { panic(0) }

type FindSchemaRequest struct {
	Asker    *SchemaAsker
	Id       int32
	Guid     []byte
	Registry string
	TopicId  []byte
	Uses     bool
	_        func() // unexported fields, which can't be compared
}

func (*FindSchemaRequest) Reset()                             { panic(0) }
func (*FindSchemaRequest) String() string                     { panic(0) }
func (*FindSchemaRequest) ProtoMessage()                      { panic(0) }
func (*FindSchemaRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*FindSchemaRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*FindSchemaRequest) GetAsker() *SchemaAsker             { panic(0) }
func (*FindSchemaRequest) GetId() int32                       { panic(0) }
func (*FindSchemaRequest) GetGuid() []byte                    { panic(0) }
func (*FindSchemaRequest) GetRegistry() string                { panic(0) }
func (*FindSchemaRequest) GetTopicId() []byte                 { panic(0) }
func (*FindSchemaRequest) GetUses() bool                      { panic(0) }

type FindSchemaResponse struct {
	Refusal   *SchemaRefusal
	Bundle    *schemapb.Bundle
	Sights    []*SchemaSight
	Subjects  []*Subject
	Referrers []*Subject
	Elsewhere map[string]string
	Waiting   []*SchemaSight
	_         func() // unexported fields, which can't be compared
}

func (*FindSchemaResponse) Reset()                             { panic(0) }
func (*FindSchemaResponse) String() string                     { panic(0) }
func (*FindSchemaResponse) ProtoMessage()                      { panic(0) }
func (*FindSchemaResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*FindSchemaResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*FindSchemaResponse) GetRefusal() *SchemaRefusal         { panic(0) }
func (*FindSchemaResponse) GetBundle() *schemapb.Bundle        { panic(0) }
func (*FindSchemaResponse) GetSights() []*SchemaSight          { panic(0) }
func (*FindSchemaResponse) GetSubjects() []*Subject            { panic(0) }
func (*FindSchemaResponse) GetReferrers() []*Subject           { panic(0) }
func (*FindSchemaResponse) GetElsewhere() map[string]string    { panic(0) }
func (*FindSchemaResponse) GetWaiting() []*SchemaSight         { panic(0) }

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

type FinishTablesRequest struct {
	Session uint64
	Task    uint64
	Results []*TableResult
	_       func() // unexported fields, which can't be compared
}

func (*FinishTablesRequest) Reset()                             { panic(0) }
func (*FinishTablesRequest) String() string                     { panic(0) }
func (*FinishTablesRequest) ProtoMessage()                      { panic(0) }
func (*FinishTablesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*FinishTablesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*FinishTablesRequest) GetSession() uint64                 { panic(0) }
func (*FinishTablesRequest) GetTask() uint64                    { panic(0) }
func (*FinishTablesRequest) GetResults() []*TableResult         { panic(0) }

type FinishTablesResponse struct {
	Over    bool
	Refused []uint64
	_       func() // unexported fields, which can't be compared
}

func (*FinishTablesResponse) Reset()                             { panic(0) }
func (*FinishTablesResponse) String() string                     { panic(0) }
func (*FinishTablesResponse) ProtoMessage()                      { panic(0) }
func (*FinishTablesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*FinishTablesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*FinishTablesResponse) GetOver() bool                      { panic(0) }
func (*FinishTablesResponse) GetRefused() []uint64               { panic(0) }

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

type Flow struct {
	Group    string
	Share    string
	BytesIn  int64
	BytesOut int64
	_        func() // unexported fields, which can't be compared
}

func (*Flow) Reset()                             { panic(0) }
func (*Flow) String() string                     { panic(0) }
func (*Flow) ProtoMessage()                      { panic(0) }
func (*Flow) ProtoReflect() protoreflect.Message { panic(0) }
func (*Flow) Descriptor() ([]byte, []int)        { panic(0) }
func (*Flow) GetGroup() string                   { panic(0) }
func (*Flow) GetShare() string                   { panic(0) }
func (*Flow) GetBytesIn() int64                  { panic(0) }
func (*Flow) GetBytesOut() int64                 { panic(0) }

type FlowsRequest struct {
	Topic string
	_     func() // unexported fields, which can't be compared
}

func (*FlowsRequest) Reset()                             { panic(0) }
func (*FlowsRequest) String() string                     { panic(0) }
func (*FlowsRequest) ProtoMessage()                      { panic(0) }
func (*FlowsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*FlowsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*FlowsRequest) GetTopic() string                   { panic(0) }

type FlowsResponse struct {
	Flows []*Flow
	_     func() // unexported fields, which can't be compared
}

func (*FlowsResponse) Reset()                             { panic(0) }
func (*FlowsResponse) String() string                     { panic(0) }
func (*FlowsResponse) ProtoMessage()                      { panic(0) }
func (*FlowsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*FlowsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*FlowsResponse) GetFlows() []*Flow                  { panic(0) }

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

type GrantEnd struct {
	Grant   *Grant
	Days    int32
	Renewal uint64
	Unasked bool
	_       func() // unexported fields, which can't be compared
}

func (*GrantEnd) Reset()                             { panic(0) }
func (*GrantEnd) String() string                     { panic(0) }
func (*GrantEnd) ProtoMessage()                      { panic(0) }
func (*GrantEnd) ProtoReflect() protoreflect.Message { panic(0) }
func (*GrantEnd) Descriptor() ([]byte, []int)        { panic(0) }
func (*GrantEnd) GetGrant() *Grant                   { panic(0) }
func (*GrantEnd) GetDays() int32                     { panic(0) }
func (*GrantEnd) GetRenewal() uint64                 { panic(0) }
func (*GrantEnd) GetUnasked() bool                   { panic(0) }

type GrantRecord struct {
	ApprovedBy  string
	ApprovedAt  int64
	Origin      string
	Contact     string
	LastUsed    int64
	NoticedDays int32
	Decision    *ReviewDecision
	_           func() // unexported fields, which can't be compared
}

func (*GrantRecord) Reset()                             { panic(0) }
func (*GrantRecord) String() string                     { panic(0) }
func (*GrantRecord) ProtoMessage()                      { panic(0) }
func (*GrantRecord) ProtoReflect() protoreflect.Message { panic(0) }
func (*GrantRecord) Descriptor() ([]byte, []int)        { panic(0) }
func (*GrantRecord) GetApprovedBy() string              { panic(0) }
func (*GrantRecord) GetApprovedAt() int64               { panic(0) }
func (*GrantRecord) GetOrigin() string                  { panic(0) }
func (*GrantRecord) GetContact() string                 { panic(0) }
func (*GrantRecord) GetLastUsed() int64                 { panic(0) }
func (*GrantRecord) GetNoticedDays() int32              { panic(0) }
func (*GrantRecord) GetDecision() *ReviewDecision       { panic(0) }

type GrantRequest struct {
	Number       uint64
	Ask          *Ask
	AskedBy      string
	AskedAt      int64
	State        string
	DecidedBy    string
	DecidedAt    int64
	Answer       string
	Grant        string
	Until        int64
	BucketReady  bool
	GroupDeleted bool
	ShareDeleted bool
	_            func() // unexported fields, which can't be compared
}

func (*GrantRequest) Reset()                             { panic(0) }
func (*GrantRequest) String() string                     { panic(0) }
func (*GrantRequest) ProtoMessage()                      { panic(0) }
func (*GrantRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*GrantRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*GrantRequest) GetNumber() uint64                  { panic(0) }
func (*GrantRequest) GetAsk() *Ask                       { panic(0) }
func (*GrantRequest) GetAskedBy() string                 { panic(0) }
func (*GrantRequest) GetAskedAt() int64                  { panic(0) }
func (*GrantRequest) GetState() string                   { panic(0) }
func (*GrantRequest) GetDecidedBy() string               { panic(0) }
func (*GrantRequest) GetDecidedAt() int64                { panic(0) }
func (*GrantRequest) GetAnswer() string                  { panic(0) }
func (*GrantRequest) GetGrant() string                   { panic(0) }
func (*GrantRequest) GetUntil() int64                    { panic(0) }
func (*GrantRequest) GetBucketReady() bool               { panic(0) }
func (*GrantRequest) GetGroupDeleted() bool              { panic(0) }
func (*GrantRequest) GetShareDeleted() bool              { panic(0) }

type GrantedTable struct {
	Name     string
	Topic    string
	Prefix   string
	Location string
	Pointer  string
	Until    int64
	Columns  []*TableColumn
	_        func() // unexported fields, which can't be compared
}

func (*GrantedTable) Reset()                             { panic(0) }
func (*GrantedTable) String() string                     { panic(0) }
func (*GrantedTable) ProtoMessage()                      { panic(0) }
func (*GrantedTable) ProtoReflect() protoreflect.Message { panic(0) }
func (*GrantedTable) Descriptor() ([]byte, []int)        { panic(0) }
func (*GrantedTable) GetName() string                    { panic(0) }
func (*GrantedTable) GetTopic() string                   { panic(0) }
func (*GrantedTable) GetPrefix() string                  { panic(0) }
func (*GrantedTable) GetLocation() string                { panic(0) }
func (*GrantedTable) GetPointer() string                 { panic(0) }
func (*GrantedTable) GetUntil() int64                    { panic(0) }
func (*GrantedTable) GetColumns() []*TableColumn         { panic(0) }

type GrantedTablesRequest struct {
	Reader    isGrantedTablesRequest_Reader
	Namespace string
	Table     string
	Load      bool
	_         func() // unexported fields, which can't be compared
}

func (*GrantedTablesRequest) Reset()                                   { panic(0) }
func (*GrantedTablesRequest) String() string                           { panic(0) }
func (*GrantedTablesRequest) ProtoMessage()                            { panic(0) }
func (*GrantedTablesRequest) ProtoReflect() protoreflect.Message       { panic(0) }
func (*GrantedTablesRequest) Descriptor() ([]byte, []int)              { panic(0) }
func (*GrantedTablesRequest) GetReader() isGrantedTablesRequest_Reader { panic(0) }
func (*GrantedTablesRequest) GetToken() string                         { panic(0) }
func (*GrantedTablesRequest) GetGroup() string                         { panic(0) }
func (*GrantedTablesRequest) GetNamespace() string                     { panic(0) }
func (*GrantedTablesRequest) GetTable() string                         { panic(0) }
func (*GrantedTablesRequest) GetLoad() bool                            { panic(0) }

type GrantedTablesRequest_Group struct {
	Group string
}

type GrantedTablesRequest_Token struct {
	Token string
}

type GrantedTablesResponse struct {
	Refused    bool
	Id         string
	Cluster    string
	Namespaces []string
	Tables     []*GrantedTable
	Share      *Share
	_          func() // unexported fields, which can't be compared
}

func (*GrantedTablesResponse) Reset()                             { panic(0) }
func (*GrantedTablesResponse) String() string                     { panic(0) }
func (*GrantedTablesResponse) ProtoMessage()                      { panic(0) }
func (*GrantedTablesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*GrantedTablesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*GrantedTablesResponse) GetRefused() bool                   { panic(0) }
func (*GrantedTablesResponse) GetId() string                      { panic(0) }
func (*GrantedTablesResponse) GetCluster() string                 { panic(0) }
func (*GrantedTablesResponse) GetNamespaces() []string            { panic(0) }
func (*GrantedTablesResponse) GetTables() []*GrantedTable         { panic(0) }
func (*GrantedTablesResponse) GetShare() *Share                   { panic(0) }

type GroupAccess struct {
	Group        string
	Role         string
	Allowed      bool
	ReachesShare bool
	Identities   []*AccessIdentity
	Grants       []*CoveringGrant
	BucketRole   string
	Agents       int32
	_            func() // unexported fields, which can't be compared
}

func (*GroupAccess) Reset()                             { panic(0) }
func (*GroupAccess) String() string                     { panic(0) }
func (*GroupAccess) ProtoMessage()                      { panic(0) }
func (*GroupAccess) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupAccess) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupAccess) GetGroup() string                   { panic(0) }
func (*GroupAccess) GetRole() string                    { panic(0) }
func (*GroupAccess) GetAllowed() bool                   { panic(0) }
func (*GroupAccess) GetReachesShare() bool              { panic(0) }
func (*GroupAccess) GetIdentities() []*AccessIdentity   { panic(0) }
func (*GroupAccess) GetGrants() []*CoveringGrant        { panic(0) }
func (*GroupAccess) GetBucketRole() string              { panic(0) }
func (*GroupAccess) GetAgents() int32                   { panic(0) }

type GroupAccount struct {
	Group   string
	Account *CloudAccount
	_       func() // unexported fields, which can't be compared
}

func (*GroupAccount) Reset()                             { panic(0) }
func (*GroupAccount) String() string                     { panic(0) }
func (*GroupAccount) ProtoMessage()                      { panic(0) }
func (*GroupAccount) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupAccount) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupAccount) GetGroup() string                   { panic(0) }
func (*GroupAccount) GetAccount() *CloudAccount          { panic(0) }

type GroupAccountsRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*GroupAccountsRequest) Reset()                             { panic(0) }
func (*GroupAccountsRequest) String() string                     { panic(0) }
func (*GroupAccountsRequest) ProtoMessage()                      { panic(0) }
func (*GroupAccountsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupAccountsRequest) Descriptor() ([]byte, []int)        { panic(0) }

type GroupAccountsResponse struct {
	Accounts []*GroupAccount
	_        func() // unexported fields, which can't be compared
}

func (*GroupAccountsResponse) Reset()                             { panic(0) }
func (*GroupAccountsResponse) String() string                     { panic(0) }
func (*GroupAccountsResponse) ProtoMessage()                      { panic(0) }
func (*GroupAccountsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupAccountsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupAccountsResponse) GetAccounts() []*GroupAccount       { panic(0) }

type GroupListener struct {
	Group    string
	Listener *ListenerReport
	_        func() // unexported fields, which can't be compared
}

func (*GroupListener) Reset()                             { panic(0) }
func (*GroupListener) String() string                     { panic(0) }
func (*GroupListener) ProtoMessage()                      { panic(0) }
func (*GroupListener) ProtoReflect() protoreflect.Message { panic(0) }
func (*GroupListener) Descriptor() ([]byte, []int)        { panic(0) }
func (*GroupListener) GetGroup() string                   { panic(0) }
func (*GroupListener) GetListener() *ListenerReport       { panic(0) }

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
	AgentGroup  string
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
func (*GroupOffset) GetAgentGroup() string              { panic(0) }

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
	Session          uint64
	KeysEpoch        uint64
	Fetched          []*Usage
	Metered          []*ShareMeter
	Faults           []*ShareFault
	Users            *UsersReport
	Acls             *AclsReport
	SubscriptionsSum uint64
	Topics           *TopicsVersion
	QuotaWants       *QuotaWants
	HeldProducers    []*HeldProducer
	_                func() // unexported fields, which can't be compared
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
func (*HeartbeatRequest) GetUsers() *UsersReport             { panic(0) }
func (*HeartbeatRequest) GetAcls() *AclsReport               { panic(0) }
func (*HeartbeatRequest) GetSubscriptionsSum() uint64        { panic(0) }
func (*HeartbeatRequest) GetTopics() *TopicsVersion          { panic(0) }
func (*HeartbeatRequest) GetQuotaWants() *QuotaWants         { panic(0) }
func (*HeartbeatRequest) GetHeldProducers() []*HeldProducer  { panic(0) }

type HeartbeatResponse struct {
	Ended         bool
	Seeds         []string
	Keys          *GossipKeys
	Quota         *Quota
	Agents        int32
	Shares        []*Share
	Walls         uint64
	ControlNodes  *ControlNodes
	GrantsIgnored bool
	Users         *UsersUpdate
	Acls          *AclsUpdate
	EndingGrants  []*Grant
	Rules         uint32
	Subscriptions *MetricsSubscriptions
	Topics        *TopicsUpdate
	QuotaParts    []float64
	UnaskedShares []string
	_             func() // unexported fields, which can't be compared
}

func (*HeartbeatResponse) Reset()                                  { panic(0) }
func (*HeartbeatResponse) String() string                          { panic(0) }
func (*HeartbeatResponse) ProtoMessage()                           { panic(0) }
func (*HeartbeatResponse) ProtoReflect() protoreflect.Message      { panic(0) }
func (*HeartbeatResponse) Descriptor() ([]byte, []int)             { panic(0) }
func (*HeartbeatResponse) GetEnded() bool                          { panic(0) }
func (*HeartbeatResponse) GetSeeds() []string                      { panic(0) }
func (*HeartbeatResponse) GetKeys() *GossipKeys                    { panic(0) }
func (*HeartbeatResponse) GetQuota() *Quota                        { panic(0) }
func (*HeartbeatResponse) GetAgents() int32                        { panic(0) }
func (*HeartbeatResponse) GetShares() []*Share                     { panic(0) }
func (*HeartbeatResponse) GetWalls() uint64                        { panic(0) }
func (*HeartbeatResponse) GetControlNodes() *ControlNodes          { panic(0) }
func (*HeartbeatResponse) GetGrantsIgnored() bool                  { panic(0) }
func (*HeartbeatResponse) GetUsers() *UsersUpdate                  { panic(0) }
func (*HeartbeatResponse) GetAcls() *AclsUpdate                    { panic(0) }
func (*HeartbeatResponse) GetEndingGrants() []*Grant               { panic(0) }
func (*HeartbeatResponse) GetRules() uint32                        { panic(0) }
func (*HeartbeatResponse) GetSubscriptions() *MetricsSubscriptions { panic(0) }
func (*HeartbeatResponse) GetTopics() *TopicsUpdate                { panic(0) }
func (*HeartbeatResponse) GetQuotaParts() []float64                { panic(0) }
func (*HeartbeatResponse) GetUnaskedShares() []string              { panic(0) }

type HeldProducer struct {
	ClientId        string
	Software        string
	Cause           string
	BytesIn         int64
	PossibleBytesIn int64
	WaitMs          int64
	Connections     int32
	_               func() // unexported fields, which can't be compared
}

func (*HeldProducer) Reset()                             { panic(0) }
func (*HeldProducer) String() string                     { panic(0) }
func (*HeldProducer) ProtoMessage()                      { panic(0) }
func (*HeldProducer) ProtoReflect() protoreflect.Message { panic(0) }
func (*HeldProducer) Descriptor() ([]byte, []int)        { panic(0) }
func (*HeldProducer) GetClientId() string                { panic(0) }
func (*HeldProducer) GetSoftware() string                { panic(0) }
func (*HeldProducer) GetCause() string                   { panic(0) }
func (*HeldProducer) GetBytesIn() int64                  { panic(0) }
func (*HeldProducer) GetPossibleBytesIn() int64          { panic(0) }
func (*HeldProducer) GetWaitMs() int64                   { panic(0) }
func (*HeldProducer) GetConnections() int32              { panic(0) }

type HistoryRequest struct {
	Topics []string
	_      func() // unexported fields, which can't be compared
}

func (*HistoryRequest) Reset()                             { panic(0) }
func (*HistoryRequest) String() string                     { panic(0) }
func (*HistoryRequest) ProtoMessage()                      { panic(0) }
func (*HistoryRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*HistoryRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*HistoryRequest) GetTopics() []string                { panic(0) }

type HistoryResponse struct {
	Topics []*TopicHistory
	_      func() // unexported fields, which can't be compared
}

func (*HistoryResponse) Reset()                             { panic(0) }
func (*HistoryResponse) String() string                     { panic(0) }
func (*HistoryResponse) ProtoMessage()                      { panic(0) }
func (*HistoryResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*HistoryResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*HistoryResponse) GetTopics() []*TopicHistory         { panic(0) }

type ImportPositions struct {
	ConsumerGroup string
	Topics        []string
	Seen          *mirrorpb.Answer
	_             func() // unexported fields, which can't be compared
}

func (*ImportPositions) Reset()                             { panic(0) }
func (*ImportPositions) String() string                     { panic(0) }
func (*ImportPositions) ProtoMessage()                      { panic(0) }
func (*ImportPositions) ProtoReflect() protoreflect.Message { panic(0) }
func (*ImportPositions) Descriptor() ([]byte, []int)        { panic(0) }
func (*ImportPositions) GetConsumerGroup() string           { panic(0) }
func (*ImportPositions) GetTopics() []string                { panic(0) }
func (*ImportPositions) GetSeen() *mirrorpb.Answer          { panic(0) }

type IndexEntry struct {
	Partition *Partition
	Offset    int64
	Nonce     []byte
	_         func() // unexported fields, which can't be compared
}

func (*IndexEntry) Reset()                             { panic(0) }
func (*IndexEntry) String() string                     { panic(0) }
func (*IndexEntry) ProtoMessage()                      { panic(0) }
func (*IndexEntry) ProtoReflect() protoreflect.Message { panic(0) }
func (*IndexEntry) Descriptor() ([]byte, []int)        { panic(0) }
func (*IndexEntry) GetPartition() *Partition           { panic(0) }
func (*IndexEntry) GetOffset() int64                   { panic(0) }
func (*IndexEntry) GetNonce() []byte                   { panic(0) }

type IndexServiceClient interface {
	ListOffsets(ctx context.Context, in *ListOffsetsRequest, opts ...grpc.CallOption) (*ListOffsetsResponse, error)
	Plan(ctx context.Context, in *PlanRequest, opts ...grpc.CallOption) (*PlanResponse, error)
	Topics(ctx context.Context, in *TopicsRequest, opts ...grpc.CallOption) (*TopicsResponse, error)
	Unreadable(ctx context.Context, in *UnreadableRequest, opts ...grpc.CallOption) (*UnreadableResponse, error)
	Watch(ctx context.Context, opts ...grpc.CallOption) (grpc.BidiStreamingClient[WatchRequest, WatchResponse], error)
}

type IndexServiceServer interface {
	ListOffsets(context.Context, *ListOffsetsRequest) (*ListOffsetsResponse, error)
	Plan(context.Context, *PlanRequest) (*PlanResponse, error)
	Topics(context.Context, *TopicsRequest) (*TopicsResponse, error)
	Unreadable(context.Context, *UnreadableRequest) (*UnreadableResponse, error)
	Watch(grpc.BidiStreamingServer[WatchRequest, WatchResponse]) error
	mustEmbedUnimplementedIndexServiceServer()
}

const IndexService_ListOffsets_FullMethodName = "/isthmus.control.v1.IndexService/ListOffsets"

const IndexService_Plan_FullMethodName = "/isthmus.control.v1.IndexService/Plan"

var IndexService_ServiceDesc grpc.ServiceDesc

const IndexService_Topics_FullMethodName = "/isthmus.control.v1.IndexService/Topics"

const IndexService_Unreadable_FullMethodName = "/isthmus.control.v1.IndexService/Unreadable"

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

type Invitation struct {
	Grant     *Grant
	Account   *CloudAccount
	Hash      []byte
	Expires   int64
	InvitedBy string
	Created   int64
	ByAdmin   bool
	Binds     bool
	Joined    int64
	JoinedBy  string
	_         func() // unexported fields, which can't be compared
}

func (*Invitation) Reset()                             { panic(0) }
func (*Invitation) String() string                     { panic(0) }
func (*Invitation) ProtoMessage()                      { panic(0) }
func (*Invitation) ProtoReflect() protoreflect.Message { panic(0) }
func (*Invitation) Descriptor() ([]byte, []int)        { panic(0) }
func (*Invitation) GetGrant() *Grant                   { panic(0) }
func (*Invitation) GetAccount() *CloudAccount          { panic(0) }
func (*Invitation) GetHash() []byte                    { panic(0) }
func (*Invitation) GetExpires() int64                  { panic(0) }
func (*Invitation) GetInvitedBy() string               { panic(0) }
func (*Invitation) GetCreated() int64                  { panic(0) }
func (*Invitation) GetByAdmin() bool                   { panic(0) }
func (*Invitation) GetBinds() bool                     { panic(0) }
func (*Invitation) GetJoined() int64                   { panic(0) }
func (*Invitation) GetJoinedBy() string                { panic(0) }

type InvitationStatus struct {
	Invitation *Invitation
	Stage      string
	Detail     string
	BucketRole *ShareRole
	Agents     int32
	_          func() // unexported fields, which can't be compared
}

func (*InvitationStatus) Reset()                             { panic(0) }
func (*InvitationStatus) String() string                     { panic(0) }
func (*InvitationStatus) ProtoMessage()                      { panic(0) }
func (*InvitationStatus) ProtoReflect() protoreflect.Message { panic(0) }
func (*InvitationStatus) Descriptor() ([]byte, []int)        { panic(0) }
func (*InvitationStatus) GetInvitation() *Invitation         { panic(0) }
func (*InvitationStatus) GetStage() string                   { panic(0) }
func (*InvitationStatus) GetDetail() string                  { panic(0) }
func (*InvitationStatus) GetBucketRole() *ShareRole          { panic(0) }
func (*InvitationStatus) GetAgents() int32                   { panic(0) }

type InvitationsChange struct {
	Change isInvitationsChange_Change
	_      func() // unexported fields, which can't be compared
}

func (*InvitationsChange) Reset()                                { panic(0) }
func (*InvitationsChange) String() string                        { panic(0) }
func (*InvitationsChange) ProtoMessage()                         { panic(0) }
func (*InvitationsChange) ProtoReflect() protoreflect.Message    { panic(0) }
func (*InvitationsChange) Descriptor() ([]byte, []int)           { panic(0) }
func (*InvitationsChange) GetChange() isInvitationsChange_Change { panic(0) }
func (*InvitationsChange) GetRemove() string                     { panic(0) }
func (*InvitationsChange) GetPutBucketRole() *ShareRoleChange    { panic(0) }
func (*InvitationsChange) GetPutAccount() *GroupAccount          { panic(0) }
func (*InvitationsChange) GetPutIssuer() *AgentIssuer            { panic(0) }
func (*InvitationsChange) GetRemoveIssuer() string               { panic(0) }

type InvitationsChange_PutAccount struct {
	PutAccount *GroupAccount
}

type InvitationsChange_PutBucketRole struct {
	PutBucketRole *ShareRoleChange
}

type InvitationsChange_PutIssuer struct {
	PutIssuer *AgentIssuer
}

type InvitationsChange_Remove struct {
	Remove string
}

type InvitationsChange_RemoveIssuer struct {
	RemoveIssuer string
}

type InvitationsCommand struct {
	Identity string
	Admin    bool
	Op       isInvitationsCommand_Op
	_        func() // unexported fields, which can't be compared
}

func (*InvitationsCommand) Reset()                             { panic(0) }
func (*InvitationsCommand) String() string                     { panic(0) }
func (*InvitationsCommand) ProtoMessage()                      { panic(0) }
func (*InvitationsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*InvitationsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*InvitationsCommand) GetIdentity() string                { panic(0) }
func (*InvitationsCommand) GetAdmin() bool                     { panic(0) }
func (*InvitationsCommand) GetOp() isInvitationsCommand_Op     { panic(0) }
func (*InvitationsCommand) GetInvite() *InviteCommand          { panic(0) }
func (*InvitationsCommand) GetAccept() *AcceptCommand          { panic(0) }
func (*InvitationsCommand) GetChange() *InvitationsChange      { panic(0) }

type InvitationsCommand_Accept struct {
	Accept *AcceptCommand
}

type InvitationsCommand_Change struct {
	Change *InvitationsChange
}

type InvitationsCommand_Invite struct {
	Invite *InviteCommand
}

type InvitationsRequest struct {
	Name  string
	After string
	_     func() // unexported fields, which can't be compared
}

func (*InvitationsRequest) Reset()                             { panic(0) }
func (*InvitationsRequest) String() string                     { panic(0) }
func (*InvitationsRequest) ProtoMessage()                      { panic(0) }
func (*InvitationsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*InvitationsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*InvitationsRequest) GetName() string                    { panic(0) }
func (*InvitationsRequest) GetAfter() string                   { panic(0) }

type InvitationsResponse struct {
	Invitations []*InvitationStatus
	More        bool
	_           func() // unexported fields, which can't be compared
}

func (*InvitationsResponse) Reset()                              { panic(0) }
func (*InvitationsResponse) String() string                      { panic(0) }
func (*InvitationsResponse) ProtoMessage()                       { panic(0) }
func (*InvitationsResponse) ProtoReflect() protoreflect.Message  { panic(0) }
func (*InvitationsResponse) Descriptor() ([]byte, []int)         { panic(0) }
func (*InvitationsResponse) GetInvitations() []*InvitationStatus { panic(0) }
func (*InvitationsResponse) GetMore() bool                       { panic(0) }

type InvitationsServiceClient interface {
	AcceptInvitation(ctx context.Context, in *AcceptInvitationRequest, opts ...grpc.CallOption) (*AcceptInvitationResponse, error)
	AgentIssuers(ctx context.Context, in *AgentIssuersRequest, opts ...grpc.CallOption) (*AgentIssuersResponse, error)
	BucketRole(ctx context.Context, in *BucketRoleRequest, opts ...grpc.CallOption) (*BucketRoleResponse, error)
	ChangeInvitations(ctx context.Context, in *ChangeInvitationsRequest, opts ...grpc.CallOption) (*ChangeInvitationsResponse, error)
	GroupAccounts(ctx context.Context, in *GroupAccountsRequest, opts ...grpc.CallOption) (*GroupAccountsResponse, error)
	Invitations(ctx context.Context, in *InvitationsRequest, opts ...grpc.CallOption) (*InvitationsResponse, error)
	InviteAccount(ctx context.Context, in *InviteAccountRequest, opts ...grpc.CallOption) (*InviteAccountResponse, error)
	ReadInvitation(ctx context.Context, in *ReadInvitationRequest, opts ...grpc.CallOption) (*ReadInvitationResponse, error)
}

type InvitationsServiceServer interface {
	AcceptInvitation(context.Context, *AcceptInvitationRequest) (*AcceptInvitationResponse, error)
	AgentIssuers(context.Context, *AgentIssuersRequest) (*AgentIssuersResponse, error)
	BucketRole(context.Context, *BucketRoleRequest) (*BucketRoleResponse, error)
	ChangeInvitations(context.Context, *ChangeInvitationsRequest) (*ChangeInvitationsResponse, error)
	GroupAccounts(context.Context, *GroupAccountsRequest) (*GroupAccountsResponse, error)
	Invitations(context.Context, *InvitationsRequest) (*InvitationsResponse, error)
	InviteAccount(context.Context, *InviteAccountRequest) (*InviteAccountResponse, error)
	ReadInvitation(context.Context, *ReadInvitationRequest) (*ReadInvitationResponse, error)
	mustEmbedUnimplementedInvitationsServiceServer()
}

const InvitationsService_AcceptInvitation_FullMethodName = "/isthmus.control.v1.InvitationsService/AcceptInvitation"

const InvitationsService_AgentIssuers_FullMethodName = "/isthmus.control.v1.InvitationsService/AgentIssuers"

const InvitationsService_BucketRole_FullMethodName = "/isthmus.control.v1.InvitationsService/BucketRole"

const InvitationsService_ChangeInvitations_FullMethodName = "/isthmus.control.v1.InvitationsService/ChangeInvitations"

const InvitationsService_GroupAccounts_FullMethodName = "/isthmus.control.v1.InvitationsService/GroupAccounts"

const InvitationsService_Invitations_FullMethodName = "/isthmus.control.v1.InvitationsService/Invitations"

const InvitationsService_InviteAccount_FullMethodName = "/isthmus.control.v1.InvitationsService/InviteAccount"

const InvitationsService_ReadInvitation_FullMethodName = "/isthmus.control.v1.InvitationsService/ReadInvitation"

var InvitationsService_ServiceDesc grpc.ServiceDesc

type InviteAccountRequest struct {
	Grant      *Grant
	Account    *CloudAccount
	Hash       []byte
	BucketRole *ShareRole
	DryRun     bool
	_          func() // unexported fields, which can't be compared
}

func (*InviteAccountRequest) Reset()                             { panic(0) }
func (*InviteAccountRequest) String() string                     { panic(0) }
func (*InviteAccountRequest) ProtoMessage()                      { panic(0) }
func (*InviteAccountRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*InviteAccountRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*InviteAccountRequest) GetGrant() *Grant                   { panic(0) }
func (*InviteAccountRequest) GetAccount() *CloudAccount          { panic(0) }
func (*InviteAccountRequest) GetHash() []byte                    { panic(0) }
func (*InviteAccountRequest) GetBucketRole() *ShareRole          { panic(0) }
func (*InviteAccountRequest) GetDryRun() bool                    { panic(0) }

type InviteAccountResponse struct {
	Refused   *ChangeResponse
	Status    *InvitationStatus
	Bucket    *BucketRoleFacts
	Topics    int32
	Replaces  bool
	Addresses []string
	Pin       string
	_         func() // unexported fields, which can't be compared
}

func (*InviteAccountResponse) Reset()                             { panic(0) }
func (*InviteAccountResponse) String() string                     { panic(0) }
func (*InviteAccountResponse) ProtoMessage()                      { panic(0) }
func (*InviteAccountResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*InviteAccountResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*InviteAccountResponse) GetRefused() *ChangeResponse        { panic(0) }
func (*InviteAccountResponse) GetStatus() *InvitationStatus       { panic(0) }
func (*InviteAccountResponse) GetBucket() *BucketRoleFacts        { panic(0) }
func (*InviteAccountResponse) GetTopics() int32                   { panic(0) }
func (*InviteAccountResponse) GetReplaces() bool                  { panic(0) }
func (*InviteAccountResponse) GetAddresses() []string             { panic(0) }
func (*InviteAccountResponse) GetPin() string                     { panic(0) }

type InviteCommand struct {
	Request       *InviteAccountRequest
	AzureAudience string
	_             func() // unexported fields, which can't be compared
}

func (*InviteCommand) Reset()                             { panic(0) }
func (*InviteCommand) String() string                     { panic(0) }
func (*InviteCommand) ProtoMessage()                      { panic(0) }
func (*InviteCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*InviteCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*InviteCommand) GetRequest() *InviteAccountRequest  { panic(0) }
func (*InviteCommand) GetAzureAudience() string           { panic(0) }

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

type IssueTableTokenRequest struct {
	Id      string
	Secret  string
	Token   string
	Address string
	_       func() // unexported fields, which can't be compared
}

func (*IssueTableTokenRequest) Reset()                             { panic(0) }
func (*IssueTableTokenRequest) String() string                     { panic(0) }
func (*IssueTableTokenRequest) ProtoMessage()                      { panic(0) }
func (*IssueTableTokenRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*IssueTableTokenRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*IssueTableTokenRequest) GetId() string                      { panic(0) }
func (*IssueTableTokenRequest) GetSecret() string                  { panic(0) }
func (*IssueTableTokenRequest) GetToken() string                   { panic(0) }
func (*IssueTableTokenRequest) GetAddress() string                 { panic(0) }

type IssueTableTokenResponse struct {
	Token  string
	LifeMs int64
	Id     string
	_      func() // unexported fields, which can't be compared
}

func (*IssueTableTokenResponse) Reset()                             { panic(0) }
func (*IssueTableTokenResponse) String() string                     { panic(0) }
func (*IssueTableTokenResponse) ProtoMessage()                      { panic(0) }
func (*IssueTableTokenResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*IssueTableTokenResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*IssueTableTokenResponse) GetToken() string                   { panic(0) }
func (*IssueTableTokenResponse) GetLifeMs() int64                   { panic(0) }
func (*IssueTableTokenResponse) GetId() string                      { panic(0) }

type JobsServiceClient interface {
	Checked(ctx context.Context, in *CheckedRequest, opts ...grpc.CallOption) (*CheckedResponse, error)
	Finish(ctx context.Context, in *FinishRequest, opts ...grpc.CallOption) (*FinishResponse, error)
	Lease(ctx context.Context, in *LeaseRequest, opts ...grpc.CallOption) (*LeaseResponse, error)
	Report(ctx context.Context, in *ReportRequest, opts ...grpc.CallOption) (*ReportResponse, error)
	Unchecked(ctx context.Context, in *UncheckedRequest, opts ...grpc.CallOption) (*UncheckedResponse, error)
}

type JobsServiceServer interface {
	Checked(context.Context, *CheckedRequest) (*CheckedResponse, error)
	Finish(context.Context, *FinishRequest) (*FinishResponse, error)
	Lease(context.Context, *LeaseRequest) (*LeaseResponse, error)
	Report(context.Context, *ReportRequest) (*ReportResponse, error)
	Unchecked(context.Context, *UncheckedRequest) (*UncheckedResponse, error)
	mustEmbedUnimplementedJobsServiceServer()
}

const JobsService_Checked_FullMethodName = "/isthmus.control.v1.JobsService/Checked"

const JobsService_Finish_FullMethodName = "/isthmus.control.v1.JobsService/Finish"

const JobsService_Lease_FullMethodName = "/isthmus.control.v1.JobsService/Lease"

const JobsService_Report_FullMethodName = "/isthmus.control.v1.JobsService/Report"

var JobsService_ServiceDesc grpc.ServiceDesc

const JobsService_Unchecked_FullMethodName = "/isthmus.control.v1.JobsService/Unchecked"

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

type Label struct {
	Object   string
	Instance string
	File     string
	_        func() // unexported fields, which can't be compared
}

func (*Label) Reset()                             { panic(0) }
func (*Label) String() string                     { panic(0) }
func (*Label) ProtoMessage()                      { panic(0) }
func (*Label) ProtoReflect() protoreflect.Message { panic(0) }
func (*Label) Descriptor() ([]byte, []int)        { panic(0) }
func (*Label) GetObject() string                  { panic(0) }
func (*Label) GetInstance() string                { panic(0) }
func (*Label) GetFile() string                    { panic(0) }

type Labels struct {
	Share  string
	Labels []*Label
	_      func() // unexported fields, which can't be compared
}

func (*Labels) Reset()                             { panic(0) }
func (*Labels) String() string                     { panic(0) }
func (*Labels) ProtoMessage()                      { panic(0) }
func (*Labels) ProtoReflect() protoreflect.Message { panic(0) }
func (*Labels) Descriptor() ([]byte, []int)        { panic(0) }
func (*Labels) GetShare() string                   { panic(0) }
func (*Labels) GetLabels() []*Label                { panic(0) }

const LabelsAtOnce = 500

const LacksBinding = "binding"

const LacksRole = "role"

const LateTrailer = "isthmus-late"

type LeaseRequest struct {
	Session        uint64
	Skip           []string
	Memory         int64
	LogCompactions bool
	Erases         bool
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
func (*LeaseRequest) GetErases() bool                    { panic(0) }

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

type LeaseTablesRequest struct {
	Session uint64
	Version int32
	_       func() // unexported fields, which can't be compared
}

func (*LeaseTablesRequest) Reset()                             { panic(0) }
func (*LeaseTablesRequest) String() string                     { panic(0) }
func (*LeaseTablesRequest) ProtoMessage()                      { panic(0) }
func (*LeaseTablesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*LeaseTablesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*LeaseTablesRequest) GetSession() uint64                 { panic(0) }
func (*LeaseTablesRequest) GetVersion() int32                  { panic(0) }

type LeaseTablesResponse struct {
	Task    uint64
	Share   string
	Time    int64
	Tables  []*TableWork
	Objects []*Object
	_       func() // unexported fields, which can't be compared
}

func (*LeaseTablesResponse) Reset()                             { panic(0) }
func (*LeaseTablesResponse) String() string                     { panic(0) }
func (*LeaseTablesResponse) ProtoMessage()                      { panic(0) }
func (*LeaseTablesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*LeaseTablesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*LeaseTablesResponse) GetTask() uint64                    { panic(0) }
func (*LeaseTablesResponse) GetShare() string                   { panic(0) }
func (*LeaseTablesResponse) GetTime() int64                     { panic(0) }
func (*LeaseTablesResponse) GetTables() []*TableWork            { panic(0) }
func (*LeaseTablesResponse) GetObjects() []*Object              { panic(0) }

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

type ListClientRulesRequest struct {
	Group string
	_     func() // unexported fields, which can't be compared
}

func (*ListClientRulesRequest) Reset()                             { panic(0) }
func (*ListClientRulesRequest) String() string                     { panic(0) }
func (*ListClientRulesRequest) ProtoMessage()                      { panic(0) }
func (*ListClientRulesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListClientRulesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListClientRulesRequest) GetGroup() string                   { panic(0) }

type ListClientRulesResponse struct {
	Groups []*ClientRules
	_      func() // unexported fields, which can't be compared
}

func (*ListClientRulesResponse) Reset()                             { panic(0) }
func (*ListClientRulesResponse) String() string                     { panic(0) }
func (*ListClientRulesResponse) ProtoMessage()                      { panic(0) }
func (*ListClientRulesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListClientRulesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListClientRulesResponse) GetGroups() []*ClientRules          { panic(0) }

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

type ListMirrorsRequest struct {
	Topic string
	After string
	_     func() // unexported fields, which can't be compared
}

func (*ListMirrorsRequest) Reset()                             { panic(0) }
func (*ListMirrorsRequest) String() string                     { panic(0) }
func (*ListMirrorsRequest) ProtoMessage()                      { panic(0) }
func (*ListMirrorsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListMirrorsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListMirrorsRequest) GetTopic() string                   { panic(0) }
func (*ListMirrorsRequest) GetAfter() string                   { panic(0) }

type ListMirrorsResponse struct {
	Mirrors []*mirrorpb.Status
	Next    string
	Groups  []*MirrorGroup
	_       func() // unexported fields, which can't be compared
}

func (*ListMirrorsResponse) Reset()                             { panic(0) }
func (*ListMirrorsResponse) String() string                     { panic(0) }
func (*ListMirrorsResponse) ProtoMessage()                      { panic(0) }
func (*ListMirrorsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListMirrorsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListMirrorsResponse) GetMirrors() []*mirrorpb.Status     { panic(0) }
func (*ListMirrorsResponse) GetNext() string                    { panic(0) }
func (*ListMirrorsResponse) GetGroups() []*MirrorGroup          { panic(0) }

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

type ListRequestsRequest struct {
	Number  uint64
	Group   string
	Share   string
	Waiting bool
	Before  uint64
	Limit   int32
	_       func() // unexported fields, which can't be compared
}

func (*ListRequestsRequest) Reset()                             { panic(0) }
func (*ListRequestsRequest) String() string                     { panic(0) }
func (*ListRequestsRequest) ProtoMessage()                      { panic(0) }
func (*ListRequestsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListRequestsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListRequestsRequest) GetNumber() uint64                  { panic(0) }
func (*ListRequestsRequest) GetGroup() string                   { panic(0) }
func (*ListRequestsRequest) GetShare() string                   { panic(0) }
func (*ListRequestsRequest) GetWaiting() bool                   { panic(0) }
func (*ListRequestsRequest) GetBefore() uint64                  { panic(0) }
func (*ListRequestsRequest) GetLimit() int32                    { panic(0) }

type ListRequestsResponse struct {
	Requests []*RequestProgress
	More     bool
	_        func() // unexported fields, which can't be compared
}

func (*ListRequestsResponse) Reset()                             { panic(0) }
func (*ListRequestsResponse) String() string                     { panic(0) }
func (*ListRequestsResponse) ProtoMessage()                      { panic(0) }
func (*ListRequestsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListRequestsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListRequestsResponse) GetRequests() []*RequestProgress    { panic(0) }
func (*ListRequestsResponse) GetMore() bool                      { panic(0) }

type ListSubjectsRequest struct {
	Asker        *SchemaAsker
	Name         string
	After        string
	Version      int32
	Deleted      bool
	DefaultsOnly bool
	_            func() // unexported fields, which can't be compared
}

func (*ListSubjectsRequest) Reset()                             { panic(0) }
func (*ListSubjectsRequest) String() string                     { panic(0) }
func (*ListSubjectsRequest) ProtoMessage()                      { panic(0) }
func (*ListSubjectsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListSubjectsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListSubjectsRequest) GetAsker() *SchemaAsker             { panic(0) }
func (*ListSubjectsRequest) GetName() string                    { panic(0) }
func (*ListSubjectsRequest) GetAfter() string                   { panic(0) }
func (*ListSubjectsRequest) GetVersion() int32                  { panic(0) }
func (*ListSubjectsRequest) GetDeleted() bool                   { panic(0) }
func (*ListSubjectsRequest) GetDefaultsOnly() bool              { panic(0) }

type ListSubjectsResponse struct {
	Refusal          *SchemaRefusal
	Subjects         []*Subject
	Next             string
	DefaultLevel     string
	DefaultReadOnly  bool
	Bundle           *schemapb.Bundle
	Sights           []*SchemaSight
	DefaultNormalize *bool
	_                func() // unexported fields, which can't be compared
}

func (*ListSubjectsResponse) Reset()                             { panic(0) }
func (*ListSubjectsResponse) String() string                     { panic(0) }
func (*ListSubjectsResponse) ProtoMessage()                      { panic(0) }
func (*ListSubjectsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListSubjectsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListSubjectsResponse) GetRefusal() *SchemaRefusal         { panic(0) }
func (*ListSubjectsResponse) GetSubjects() []*Subject            { panic(0) }
func (*ListSubjectsResponse) GetNext() string                    { panic(0) }
func (*ListSubjectsResponse) GetDefaultLevel() string            { panic(0) }
func (*ListSubjectsResponse) GetDefaultReadOnly() bool           { panic(0) }
func (*ListSubjectsResponse) GetBundle() *schemapb.Bundle        { panic(0) }
func (*ListSubjectsResponse) GetSights() []*SchemaSight          { panic(0) }
func (*ListSubjectsResponse) GetDefaultNormalize() bool          { panic(0) }

type ListTableLoginsRequest struct {
	Group string
	_     func() // unexported fields, which can't be compared
}

func (*ListTableLoginsRequest) Reset()                             { panic(0) }
func (*ListTableLoginsRequest) String() string                     { panic(0) }
func (*ListTableLoginsRequest) ProtoMessage()                      { panic(0) }
func (*ListTableLoginsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListTableLoginsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListTableLoginsRequest) GetGroup() string                   { panic(0) }

type ListTableLoginsResponse struct {
	Logins   []*TableLogin
	Catalogs []string
	_        func() // unexported fields, which can't be compared
}

func (*ListTableLoginsResponse) Reset()                             { panic(0) }
func (*ListTableLoginsResponse) String() string                     { panic(0) }
func (*ListTableLoginsResponse) ProtoMessage()                      { panic(0) }
func (*ListTableLoginsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListTableLoginsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListTableLoginsResponse) GetLogins() []*TableLogin           { panic(0) }
func (*ListTableLoginsResponse) GetCatalogs() []string              { panic(0) }

type ListTablesRequest struct {
	Topic string
	After string
	_     func() // unexported fields, which can't be compared
}

func (*ListTablesRequest) Reset()                             { panic(0) }
func (*ListTablesRequest) String() string                     { panic(0) }
func (*ListTablesRequest) ProtoMessage()                      { panic(0) }
func (*ListTablesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListTablesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListTablesRequest) GetTopic() string                   { panic(0) }
func (*ListTablesRequest) GetAfter() string                   { panic(0) }

type ListTablesResponse struct {
	Tables []*TableStatus
	More   bool
	_      func() // unexported fields, which can't be compared
}

func (*ListTablesResponse) Reset()                             { panic(0) }
func (*ListTablesResponse) String() string                     { panic(0) }
func (*ListTablesResponse) ProtoMessage()                      { panic(0) }
func (*ListTablesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListTablesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListTablesResponse) GetTables() []*TableStatus          { panic(0) }
func (*ListTablesResponse) GetMore() bool                      { panic(0) }

type ListTopicSchemasRequest struct {
	Asker        *SchemaAsker
	Topic        string
	After        string
	Fields       bool
	RecentBreaks bool
	_            func() // unexported fields, which can't be compared
}

func (*ListTopicSchemasRequest) Reset()                             { panic(0) }
func (*ListTopicSchemasRequest) String() string                     { panic(0) }
func (*ListTopicSchemasRequest) ProtoMessage()                      { panic(0) }
func (*ListTopicSchemasRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListTopicSchemasRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListTopicSchemasRequest) GetAsker() *SchemaAsker             { panic(0) }
func (*ListTopicSchemasRequest) GetTopic() string                   { panic(0) }
func (*ListTopicSchemasRequest) GetAfter() string                   { panic(0) }
func (*ListTopicSchemasRequest) GetFields() bool                    { panic(0) }
func (*ListTopicSchemasRequest) GetRecentBreaks() bool              { panic(0) }

type ListTopicSchemasResponse struct {
	Refusal *SchemaRefusal
	Topics  []*TopicSchemas
	Next    string
	_       func() // unexported fields, which can't be compared
}

func (*ListTopicSchemasResponse) Reset()                             { panic(0) }
func (*ListTopicSchemasResponse) String() string                     { panic(0) }
func (*ListTopicSchemasResponse) ProtoMessage()                      { panic(0) }
func (*ListTopicSchemasResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListTopicSchemasResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListTopicSchemasResponse) GetRefusal() *SchemaRefusal         { panic(0) }
func (*ListTopicSchemasResponse) GetTopics() []*TopicSchemas         { panic(0) }
func (*ListTopicSchemasResponse) GetNext() string                    { panic(0) }

type ListenerReport struct {
	Name       string
	Mechanisms []string
	Anonymous  int64
	LoggedIn   int64
	Addresses  []string
	Tls        bool
	_          func() // unexported fields, which can't be compared
}

func (*ListenerReport) Reset()                             { panic(0) }
func (*ListenerReport) String() string                     { panic(0) }
func (*ListenerReport) ProtoMessage()                      { panic(0) }
func (*ListenerReport) ProtoReflect() protoreflect.Message { panic(0) }
func (*ListenerReport) Descriptor() ([]byte, []int)        { panic(0) }
func (*ListenerReport) GetName() string                    { panic(0) }
func (*ListenerReport) GetMechanisms() []string            { panic(0) }
func (*ListenerReport) GetAnonymous() int64                { panic(0) }
func (*ListenerReport) GetLoggedIn() int64                 { panic(0) }
func (*ListenerReport) GetAddresses() []string             { panic(0) }
func (*ListenerReport) GetTls() bool                       { panic(0) }

type Listing struct {
	Owner       string
	Description string
	Contact     string
	Listed      *bool
	_           func() // unexported fields, which can't be compared
}

func (*Listing) Reset()                             { panic(0) }
func (*Listing) String() string                     { panic(0) }
func (*Listing) ProtoMessage()                      { panic(0) }
func (*Listing) ProtoReflect() protoreflect.Message { panic(0) }
func (*Listing) Descriptor() ([]byte, []int)        { panic(0) }
func (*Listing) GetOwner() string                   { panic(0) }
func (*Listing) GetDescription() string             { panic(0) }
func (*Listing) GetContact() string                 { panic(0) }
func (*Listing) GetListed() bool                    { panic(0) }

type LogStart struct {
	Index  int32
	Offset int64
	_      func() // unexported fields, which can't be compared
}

func (*LogStart) Reset()                             { panic(0) }
func (*LogStart) String() string                     { panic(0) }
func (*LogStart) ProtoMessage()                      { panic(0) }
func (*LogStart) ProtoReflect() protoreflect.Message { panic(0) }
func (*LogStart) Descriptor() ([]byte, []int)        { panic(0) }
func (*LogStart) GetIndex() int32                    { panic(0) }
func (*LogStart) GetOffset() int64                   { panic(0) }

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

type LoginAnswer struct {
	Refusal   *LoginRefusal
	Message   []byte
	State     []byte
	Mechanism string
	Ticket    []byte
	User      string
	RenewMs   int64
	LifeMs    int64
	Version   uint64
	_         func() // unexported fields, which can't be compared
}

func (*LoginAnswer) Reset()                             { panic(0) }
func (*LoginAnswer) String() string                     { panic(0) }
func (*LoginAnswer) ProtoMessage()                      { panic(0) }
func (*LoginAnswer) ProtoReflect() protoreflect.Message { panic(0) }
func (*LoginAnswer) Descriptor() ([]byte, []int)        { panic(0) }
func (*LoginAnswer) GetRefusal() *LoginRefusal          { panic(0) }
func (*LoginAnswer) GetMessage() []byte                 { panic(0) }
func (*LoginAnswer) GetState() []byte                   { panic(0) }
func (*LoginAnswer) GetMechanism() string               { panic(0) }
func (*LoginAnswer) GetTicket() []byte                  { panic(0) }
func (*LoginAnswer) GetUser() string                    { panic(0) }
func (*LoginAnswer) GetRenewMs() int64                  { panic(0) }
func (*LoginAnswer) GetLifeMs() int64                   { panic(0) }
func (*LoginAnswer) GetVersion() uint64                 { panic(0) }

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

type LoginRefusal struct {
	Reason string
	Text   string
	Again  bool
	WaitMs int64
	_      func() // unexported fields, which can't be compared
}

func (*LoginRefusal) Reset()                             { panic(0) }
func (*LoginRefusal) String() string                     { panic(0) }
func (*LoginRefusal) ProtoMessage()                      { panic(0) }
func (*LoginRefusal) ProtoReflect() protoreflect.Message { panic(0) }
func (*LoginRefusal) Descriptor() ([]byte, []int)        { panic(0) }
func (*LoginRefusal) GetReason() string                  { panic(0) }
func (*LoginRefusal) GetText() string                    { panic(0) }
func (*LoginRefusal) GetAgain() bool                     { panic(0) }
func (*LoginRefusal) GetWaitMs() int64                   { panic(0) }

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
	Session       uint64
	Incarnation   uint32
	Cluster       string
	ClusterId     string
	NodeId        int32
	LeaseMs       int64
	HeartbeatMs   int64
	GossipKey     []byte
	Seeds         []string
	Shares        []*Share
	Keys          *GossipKeys
	Quota         *Quota
	Agents        int32
	ControlNodes  *ControlNodes
	Rules         uint32
	UnaskedShares []string
	_             func() // unexported fields, which can't be compared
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
func (*LoginResponse) GetRules() uint32                   { panic(0) }
func (*LoginResponse) GetUnaskedShares() []string         { panic(0) }

type LoginStep struct {
	Connection *ClientConnection
	Listener   string
	Address    string
	Step       isLoginStep_Step
	_          func() // unexported fields, which can't be compared
}

func (*LoginStep) Reset()                             { panic(0) }
func (*LoginStep) String() string                     { panic(0) }
func (*LoginStep) ProtoMessage()                      { panic(0) }
func (*LoginStep) ProtoReflect() protoreflect.Message { panic(0) }
func (*LoginStep) Descriptor() ([]byte, []int)        { panic(0) }
func (*LoginStep) GetConnection() *ClientConnection   { panic(0) }
func (*LoginStep) GetListener() string                { panic(0) }
func (*LoginStep) GetAddress() string                 { panic(0) }
func (*LoginStep) GetStep() isLoginStep_Step          { panic(0) }
func (*LoginStep) GetScramFirst() *ScramFirst         { panic(0) }
func (*LoginStep) GetScramFinal() *ScramFinal         { panic(0) }
func (*LoginStep) GetToken() []byte                   { panic(0) }
func (*LoginStep) GetCertificate() *ClientCertificate { panic(0) }
func (*LoginStep) GetRenew() []byte                   { panic(0) }

type LoginStep_Certificate struct {
	Certificate *ClientCertificate
}

type LoginStep_Renew struct {
	Renew []byte
}

type LoginStep_ScramFinal struct {
	ScramFinal *ScramFinal
}

type LoginStep_ScramFirst struct {
	ScramFirst *ScramFirst
}

type LoginStep_Token struct {
	Token []byte
}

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
	Claim    string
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
func (*Match) GetClaim() string                   { panic(0) }

const MechanismBearer = "OAUTHBEARER"

const MechanismCertificate = "CERTIFICATE"

const MechanismPlain = "PLAIN"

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

type MetricsSubscriptions struct {
	Sum uint64
	All []*ResourceConfig
	_   func() // unexported fields, which can't be compared
}

func (*MetricsSubscriptions) Reset()                             { panic(0) }
func (*MetricsSubscriptions) String() string                     { panic(0) }
func (*MetricsSubscriptions) ProtoMessage()                      { panic(0) }
func (*MetricsSubscriptions) ProtoReflect() protoreflect.Message { panic(0) }
func (*MetricsSubscriptions) Descriptor() ([]byte, []int)        { panic(0) }
func (*MetricsSubscriptions) GetSum() uint64                     { panic(0) }
func (*MetricsSubscriptions) GetAll() []*ResourceConfig          { panic(0) }

type MirrorGroup struct {
	Name               string
	Sources            []string
	SecretFingerprints []string
	_                  func() // unexported fields, which can't be compared
}

func (*MirrorGroup) Reset()                             { panic(0) }
func (*MirrorGroup) String() string                     { panic(0) }
func (*MirrorGroup) ProtoMessage()                      { panic(0) }
func (*MirrorGroup) ProtoReflect() protoreflect.Message { panic(0) }
func (*MirrorGroup) Descriptor() ([]byte, []int)        { panic(0) }
func (*MirrorGroup) GetName() string                    { panic(0) }
func (*MirrorGroup) GetSources() []string               { panic(0) }
func (*MirrorGroup) GetSecretFingerprints() []string    { panic(0) }

type MirrorsCommand struct {
	Change   *ChangeMirrorRequest
	NewId    []byte
	Limited  bool
	Own      []string
	Member   []string
	Session  uint64
	Progress []*mirrorpb.Progress
	_        func() // unexported fields, which can't be compared
}

func (*MirrorsCommand) Reset()                             { panic(0) }
func (*MirrorsCommand) String() string                     { panic(0) }
func (*MirrorsCommand) ProtoMessage()                      { panic(0) }
func (*MirrorsCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*MirrorsCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*MirrorsCommand) GetChange() *ChangeMirrorRequest    { panic(0) }
func (*MirrorsCommand) GetNewId() []byte                   { panic(0) }
func (*MirrorsCommand) GetLimited() bool                   { panic(0) }
func (*MirrorsCommand) GetOwn() []string                   { panic(0) }
func (*MirrorsCommand) GetMember() []string                { panic(0) }
func (*MirrorsCommand) GetSession() uint64                 { panic(0) }
func (*MirrorsCommand) GetProgress() []*mirrorpb.Progress  { panic(0) }

type MirrorsServiceClient interface {
	AskSource(ctx context.Context, in *AskSourceRequest, opts ...grpc.CallOption) (*AskSourceResponse, error)
	ChangeMirror(ctx context.Context, in *ChangeMirrorRequest, opts ...grpc.CallOption) (*ChangeMirrorResponse, error)
	ListMirrors(ctx context.Context, in *ListMirrorsRequest, opts ...grpc.CallOption) (*ListMirrorsResponse, error)
	PollMirrors(ctx context.Context, in *PollMirrorsRequest, opts ...grpc.CallOption) (*PollMirrorsResponse, error)
}

type MirrorsServiceServer interface {
	AskSource(context.Context, *AskSourceRequest) (*AskSourceResponse, error)
	ChangeMirror(context.Context, *ChangeMirrorRequest) (*ChangeMirrorResponse, error)
	ListMirrors(context.Context, *ListMirrorsRequest) (*ListMirrorsResponse, error)
	PollMirrors(context.Context, *PollMirrorsRequest) (*PollMirrorsResponse, error)
	mustEmbedUnimplementedMirrorsServiceServer()
}

const MirrorsService_AskSource_FullMethodName = "/isthmus.control.v1.MirrorsService/AskSource"

const MirrorsService_ChangeMirror_FullMethodName = "/isthmus.control.v1.MirrorsService/ChangeMirror"

const MirrorsService_ListMirrors_FullMethodName = "/isthmus.control.v1.MirrorsService/ListMirrors"

const MirrorsService_PollMirrors_FullMethodName = "/isthmus.control.v1.MirrorsService/PollMirrors"

var MirrorsService_ServiceDesc grpc.ServiceDesc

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

const MostLoginSteps = 256

func NewAclsServiceClient(cc grpc.ClientConnInterface) AclsServiceClient { panic(0) }

func NewAuthServiceClient(cc grpc.ClientConnInterface) AuthServiceClient { panic(0) }

func NewDeletedTopicsServiceClient(cc grpc.ClientConnInterface) DeletedTopicsServiceClient { panic(0) }

func NewFilesServiceClient(cc grpc.ClientConnInterface) FilesServiceClient { panic(0) }

func NewIndexServiceClient(cc grpc.ClientConnInterface) IndexServiceClient { panic(0) }

func NewInvitationsServiceClient(cc grpc.ClientConnInterface) InvitationsServiceClient { panic(0) }

func NewJobsServiceClient(cc grpc.ClientConnInterface) JobsServiceClient { panic(0) }

func NewMembershipServiceClient(cc grpc.ClientConnInterface) MembershipServiceClient { panic(0) }

func NewMirrorsServiceClient(cc grpc.ClientConnInterface) MirrorsServiceClient { panic(0) }

func NewNodesServiceClient(cc grpc.ClientConnInterface) NodesServiceClient { panic(0) }

type NewPassword struct {
	Mechanism  int32
	Iterations int32
	Salt       []byte
	StoredKey  []byte
	ServerKey  []byte
	_          func() // unexported fields, which can't be compared
}

func (*NewPassword) Reset()                             { panic(0) }
func (*NewPassword) String() string                     { panic(0) }
func (*NewPassword) ProtoMessage()                      { panic(0) }
func (*NewPassword) ProtoReflect() protoreflect.Message { panic(0) }
func (*NewPassword) Descriptor() ([]byte, []int)        { panic(0) }
func (*NewPassword) GetMechanism() int32                { panic(0) }
func (*NewPassword) GetIterations() int32               { panic(0) }
func (*NewPassword) GetSalt() []byte                    { panic(0) }
func (*NewPassword) GetStoredKey() []byte               { panic(0) }
func (*NewPassword) GetServerKey() []byte               { panic(0) }

func NewRightsServiceClient(cc grpc.ClientConnInterface) RightsServiceClient { panic(0) }

func NewSchemasServiceClient(cc grpc.ClientConnInterface) SchemasServiceClient { panic(0) }

func NewSequencerServiceClient(cc grpc.ClientConnInterface) SequencerServiceClient { panic(0) }

func NewSharingServiceClient(cc grpc.ClientConnInterface) SharingServiceClient { panic(0) }

func NewStatusServiceClient(cc grpc.ClientConnInterface) StatusServiceClient { panic(0) }

func NewTableCatalogServiceClient(cc grpc.ClientConnInterface) TableCatalogServiceClient { panic(0) }

func NewTableRolesServiceClient(cc grpc.ClientConnInterface) TableRolesServiceClient { panic(0) }

func NewTablesServiceClient(cc grpc.ClientConnInterface) TablesServiceClient { panic(0) }

func NewTrafficServiceClient(cc grpc.ClientConnInterface) TrafficServiceClient { panic(0) }

func NewTunnelServiceClient(cc grpc.ClientConnInterface) TunnelServiceClient { panic(0) }

func NewUsersServiceClient(cc grpc.ClientConnInterface) UsersServiceClient { panic(0) }

func NewWallsServiceClient(cc grpc.ClientConnInterface) WallsServiceClient { panic(0) }

type NewerMirrorChange struct {
	Create *CreateMirror
	Alter  *AlterMirror
	_      func() // unexported fields, which can't be compared
}

func (*NewerMirrorChange) Reset()                             { panic(0) }
func (*NewerMirrorChange) String() string                     { panic(0) }
func (*NewerMirrorChange) ProtoMessage()                      { panic(0) }
func (*NewerMirrorChange) ProtoReflect() protoreflect.Message { panic(0) }
func (*NewerMirrorChange) Descriptor() ([]byte, []int)        { panic(0) }
func (*NewerMirrorChange) GetCreate() *CreateMirror           { panic(0) }
func (*NewerMirrorChange) GetAlter() *AlterMirror             { panic(0) }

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

type NoticeSent struct {
	Grant string
	Until int64
	Days  int32
	_     func() // unexported fields, which can't be compared
}

func (*NoticeSent) Reset()                             { panic(0) }
func (*NoticeSent) String() string                     { panic(0) }
func (*NoticeSent) ProtoMessage()                      { panic(0) }
func (*NoticeSent) ProtoReflect() protoreflect.Message { panic(0) }
func (*NoticeSent) Descriptor() ([]byte, []int)        { panic(0) }
func (*NoticeSent) GetGrant() string                   { panic(0) }
func (*NoticeSent) GetUntil() int64                    { panic(0) }
func (*NoticeSent) GetDays() int32                     { panic(0) }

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

type OwnedPartitions struct {
	TopicId    []byte
	Partitions []int32
	Since      []int32
	_          func() // unexported fields, which can't be compared
}

func (*OwnedPartitions) Reset()                             { panic(0) }
func (*OwnedPartitions) String() string                     { panic(0) }
func (*OwnedPartitions) ProtoMessage()                      { panic(0) }
func (*OwnedPartitions) ProtoReflect() protoreflect.Message { panic(0) }
func (*OwnedPartitions) Descriptor() ([]byte, []int)        { panic(0) }
func (*OwnedPartitions) GetTopicId() []byte                 { panic(0) }
func (*OwnedPartitions) GetPartitions() []int32             { panic(0) }
func (*OwnedPartitions) GetSince() []int32                  { panic(0) }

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

type PollMirrorsRequest struct {
	Session uint64
	Report  *mirrorpb.Report
	_       func() // unexported fields, which can't be compared
}

func (*PollMirrorsRequest) Reset()                             { panic(0) }
func (*PollMirrorsRequest) String() string                     { panic(0) }
func (*PollMirrorsRequest) ProtoMessage()                      { panic(0) }
func (*PollMirrorsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*PollMirrorsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*PollMirrorsRequest) GetSession() uint64                 { panic(0) }
func (*PollMirrorsRequest) GetReport() *mirrorpb.Report        { panic(0) }

type PollMirrorsResponse struct {
	Work *mirrorpb.Work
	_    func() // unexported fields, which can't be compared
}

func (*PollMirrorsResponse) Reset()                             { panic(0) }
func (*PollMirrorsResponse) String() string                     { panic(0) }
func (*PollMirrorsResponse) ProtoMessage()                      { panic(0) }
func (*PollMirrorsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*PollMirrorsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*PollMirrorsResponse) GetWork() *mirrorpb.Work            { panic(0) }

type PollRegistriesRequest struct {
	Session uint64
	Faults  map[string]string
	All     bool
	_       func() // unexported fields, which can't be compared
}

func (*PollRegistriesRequest) Reset()                             { panic(0) }
func (*PollRegistriesRequest) String() string                     { panic(0) }
func (*PollRegistriesRequest) ProtoMessage()                      { panic(0) }
func (*PollRegistriesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*PollRegistriesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*PollRegistriesRequest) GetSession() uint64                 { panic(0) }
func (*PollRegistriesRequest) GetFaults() map[string]string       { panic(0) }
func (*PollRegistriesRequest) GetAll() bool                       { panic(0) }

type PollRegistriesResponse struct {
	Refusal *SchemaRefusal
	Topics  []*TopicSchemas
	_       func() // unexported fields, which can't be compared
}

func (*PollRegistriesResponse) Reset()                             { panic(0) }
func (*PollRegistriesResponse) String() string                     { panic(0) }
func (*PollRegistriesResponse) ProtoMessage()                      { panic(0) }
func (*PollRegistriesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*PollRegistriesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*PollRegistriesResponse) GetRefusal() *SchemaRefusal         { panic(0) }
func (*PollRegistriesResponse) GetTopics() []*TopicSchemas         { panic(0) }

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

type PromoteMirrors struct {
	Topics []string
	Seen   *mirrorpb.Answer
	_      func() // unexported fields, which can't be compared
}

func (*PromoteMirrors) Reset()                             { panic(0) }
func (*PromoteMirrors) String() string                     { panic(0) }
func (*PromoteMirrors) ProtoMessage()                      { panic(0) }
func (*PromoteMirrors) ProtoReflect() protoreflect.Message { panic(0) }
func (*PromoteMirrors) Descriptor() ([]byte, []int)        { panic(0) }
func (*PromoteMirrors) GetTopics() []string                { panic(0) }
func (*PromoteMirrors) GetSeen() *mirrorpb.Answer          { panic(0) }

type Proof struct {
	Group  string
	Share  string
	Role   string
	Ok     bool
	Detail string
	By     string
	At     int64
	_      func() // unexported fields, which can't be compared
}

func (*Proof) Reset()                             { panic(0) }
func (*Proof) String() string                     { panic(0) }
func (*Proof) ProtoMessage()                      { panic(0) }
func (*Proof) ProtoReflect() protoreflect.Message { panic(0) }
func (*Proof) Descriptor() ([]byte, []int)        { panic(0) }
func (*Proof) GetGroup() string                   { panic(0) }
func (*Proof) GetShare() string                   { panic(0) }
func (*Proof) GetRole() string                    { panic(0) }
func (*Proof) GetOk() bool                        { panic(0) }
func (*Proof) GetDetail() string                  { panic(0) }
func (*Proof) GetBy() string                      { panic(0) }
func (*Proof) GetAt() int64                       { panic(0) }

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

type QuotaWants struct {
	Accounts []uint64
	Parts    []float64
	_        func() // unexported fields, which can't be compared
}

func (*QuotaWants) Reset()                             { panic(0) }
func (*QuotaWants) String() string                     { panic(0) }
func (*QuotaWants) ProtoMessage()                      { panic(0) }
func (*QuotaWants) ProtoReflect() protoreflect.Message { panic(0) }
func (*QuotaWants) Descriptor() ([]byte, []int)        { panic(0) }
func (*QuotaWants) GetAccounts() []uint64              { panic(0) }
func (*QuotaWants) GetParts() []float64                { panic(0) }

type ReadInvitationRequest struct {
	Secret []byte
	_      func() // unexported fields, which can't be compared
}

func (*ReadInvitationRequest) Reset()                             { panic(0) }
func (*ReadInvitationRequest) String() string                     { panic(0) }
func (*ReadInvitationRequest) ProtoMessage()                      { panic(0) }
func (*ReadInvitationRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReadInvitationRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReadInvitationRequest) GetSecret() []byte                  { panic(0) }

type ReadInvitationResponse struct {
	Invitation    *Invitation
	Cluster       string
	Contact       string
	Agents        []*Match
	BucketKind    string
	BucketRole    string
	AzureAudience string
	StsRegions    []string
	Issued        bool
	_             func() // unexported fields, which can't be compared
}

func (*ReadInvitationResponse) Reset()                             { panic(0) }
func (*ReadInvitationResponse) String() string                     { panic(0) }
func (*ReadInvitationResponse) ProtoMessage()                      { panic(0) }
func (*ReadInvitationResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReadInvitationResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReadInvitationResponse) GetInvitation() *Invitation         { panic(0) }
func (*ReadInvitationResponse) GetCluster() string                 { panic(0) }
func (*ReadInvitationResponse) GetContact() string                 { panic(0) }
func (*ReadInvitationResponse) GetAgents() []*Match                { panic(0) }
func (*ReadInvitationResponse) GetBucketKind() string              { panic(0) }
func (*ReadInvitationResponse) GetBucketRole() string              { panic(0) }
func (*ReadInvitationResponse) GetAzureAudience() string           { panic(0) }
func (*ReadInvitationResponse) GetStsRegions() []string            { panic(0) }
func (*ReadInvitationResponse) GetIssued() bool                    { panic(0) }

type Reader struct {
	ConsumerGroup string
	Group         string
	Members       bool
	Records       int64
	BehindMs      int64
	Topic         string
	_             func() // unexported fields, which can't be compared
}

func (*Reader) Reset()                             { panic(0) }
func (*Reader) String() string                     { panic(0) }
func (*Reader) ProtoMessage()                      { panic(0) }
func (*Reader) ProtoReflect() protoreflect.Message { panic(0) }
func (*Reader) Descriptor() ([]byte, []int)        { panic(0) }
func (*Reader) GetConsumerGroup() string           { panic(0) }
func (*Reader) GetGroup() string                   { panic(0) }
func (*Reader) GetMembers() bool                   { panic(0) }
func (*Reader) GetRecords() int64                  { panic(0) }
func (*Reader) GetBehindMs() int64                 { panic(0) }
func (*Reader) GetTopic() string                   { panic(0) }

type ReadersRequest struct {
	Topic         string
	ConsumerGroup string
	Word          string
	Skip          int32
	Limit         int32
	Sort          string
	_             func() // unexported fields, which can't be compared
}

func (*ReadersRequest) Reset()                             { panic(0) }
func (*ReadersRequest) String() string                     { panic(0) }
func (*ReadersRequest) ProtoMessage()                      { panic(0) }
func (*ReadersRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReadersRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReadersRequest) GetTopic() string                   { panic(0) }
func (*ReadersRequest) GetConsumerGroup() string           { panic(0) }
func (*ReadersRequest) GetWord() string                    { panic(0) }
func (*ReadersRequest) GetSkip() int32                     { panic(0) }
func (*ReadersRequest) GetLimit() int32                    { panic(0) }
func (*ReadersRequest) GetSort() string                    { panic(0) }

type ReadersResponse struct {
	Readers []*Reader
	Total   int64
	_       func() // unexported fields, which can't be compared
}

func (*ReadersResponse) Reset()                             { panic(0) }
func (*ReadersResponse) String() string                     { panic(0) }
func (*ReadersResponse) ProtoMessage()                      { panic(0) }
func (*ReadersResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReadersResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReadersResponse) GetReaders() []*Reader              { panic(0) }
func (*ReadersResponse) GetTotal() int64                    { panic(0) }

const ReadyHeader = "isthmus-ready"

const RefusedTrailer = "isthmus-refused"

func RegisterAclsServiceServer(s grpc.ServiceRegistrar, srv AclsServiceServer) { panic(0) }

func RegisterAuthServiceServer(s grpc.ServiceRegistrar, srv AuthServiceServer) { panic(0) }

func RegisterDeletedTopicsServiceServer(s grpc.ServiceRegistrar, srv DeletedTopicsServiceServer) {
	panic(0)
}

func RegisterFilesServiceServer(s grpc.ServiceRegistrar, srv FilesServiceServer) { panic(0) }

func RegisterIndexServiceServer(s grpc.ServiceRegistrar, srv IndexServiceServer) { panic(0) }

func RegisterInvitationsServiceServer(s grpc.ServiceRegistrar, srv InvitationsServiceServer) {
	panic(0)
}

func RegisterJobsServiceServer(s grpc.ServiceRegistrar, srv JobsServiceServer) { panic(0) }

func RegisterMembershipServiceServer(s grpc.ServiceRegistrar, srv MembershipServiceServer) { panic(0) }

func RegisterMirrorsServiceServer(s grpc.ServiceRegistrar, srv MirrorsServiceServer) { panic(0) }

func RegisterNodesServiceServer(s grpc.ServiceRegistrar, srv NodesServiceServer) { panic(0) }

func RegisterRightsServiceServer(s grpc.ServiceRegistrar, srv RightsServiceServer) { panic(0) }

func RegisterSchemasServiceServer(s grpc.ServiceRegistrar, srv SchemasServiceServer) { panic(0) }

func RegisterSequencerServiceServer(s grpc.ServiceRegistrar, srv SequencerServiceServer) { panic(0) }

func RegisterSharingServiceServer(s grpc.ServiceRegistrar, srv SharingServiceServer) { panic(0) }

func RegisterStatusServiceServer(s grpc.ServiceRegistrar, srv StatusServiceServer) { panic(0) }

func RegisterTableCatalogServiceServer(s grpc.ServiceRegistrar, srv TableCatalogServiceServer) {
	panic(0)
}

func RegisterTableRolesServiceServer(s grpc.ServiceRegistrar, srv TableRolesServiceServer) { panic(0) }

func RegisterTablesServiceServer(s grpc.ServiceRegistrar, srv TablesServiceServer) { panic(0) }

func RegisterTrafficServiceServer(s grpc.ServiceRegistrar, srv TrafficServiceServer) { panic(0) }

func RegisterTunnelServiceServer(s grpc.ServiceRegistrar, srv TunnelServiceServer) { panic(0) }

func RegisterUsersServiceServer(s grpc.ServiceRegistrar, srv UsersServiceServer) { panic(0) }

func RegisterWallsServiceServer(s grpc.ServiceRegistrar, srv WallsServiceServer) { panic(0) }

type RemindersRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*RemindersRequest) Reset()                             { panic(0) }
func (*RemindersRequest) String() string                     { panic(0) }
func (*RemindersRequest) ProtoMessage()                      { panic(0) }
func (*RemindersRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*RemindersRequest) Descriptor() ([]byte, []int)        { panic(0) }

type RemindersResponse struct {
	Ends            []*GrantEnd
	TotalEnds       int32
	WaitingRequests int32
	Reviews         []*DueReview
	Ended           []*GrantEnd
	_               func() // unexported fields, which can't be compared
}

func (*RemindersResponse) Reset()                             { panic(0) }
func (*RemindersResponse) String() string                     { panic(0) }
func (*RemindersResponse) ProtoMessage()                      { panic(0) }
func (*RemindersResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*RemindersResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*RemindersResponse) GetEnds() []*GrantEnd               { panic(0) }
func (*RemindersResponse) GetTotalEnds() int32                { panic(0) }
func (*RemindersResponse) GetWaitingRequests() int32          { panic(0) }
func (*RemindersResponse) GetReviews() []*DueReview           { panic(0) }
func (*RemindersResponse) GetEnded() []*GrantEnd              { panic(0) }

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

type RequestProgress struct {
	Request      *GrantRequest
	Stage        string
	Missing      string
	ShareTopics  int32
	MayDecide    bool
	Ends         int64
	Share        *Share
	Bindings     []*Binding
	OtherWriters []string
	CreatesTopic bool
	_            func() // unexported fields, which can't be compared
}

func (*RequestProgress) Reset()                             { panic(0) }
func (*RequestProgress) String() string                     { panic(0) }
func (*RequestProgress) ProtoMessage()                      { panic(0) }
func (*RequestProgress) ProtoReflect() protoreflect.Message { panic(0) }
func (*RequestProgress) Descriptor() ([]byte, []int)        { panic(0) }
func (*RequestProgress) GetRequest() *GrantRequest          { panic(0) }
func (*RequestProgress) GetStage() string                   { panic(0) }
func (*RequestProgress) GetMissing() string                 { panic(0) }
func (*RequestProgress) GetShareTopics() int32              { panic(0) }
func (*RequestProgress) GetMayDecide() bool                 { panic(0) }
func (*RequestProgress) GetEnds() int64                     { panic(0) }
func (*RequestProgress) GetShare() *Share                   { panic(0) }
func (*RequestProgress) GetBindings() []*Binding            { panic(0) }
func (*RequestProgress) GetOtherWriters() []string          { panic(0) }
func (*RequestProgress) GetCreatesTopic() bool              { panic(0) }

type ResourceConfig struct {
	Type       int32
	Name       string
	AgentGroup string
	Values     map[string]string
	_          func() // unexported fields, which can't be compared
}

func (*ResourceConfig) Reset()                             { panic(0) }
func (*ResourceConfig) String() string                     { panic(0) }
func (*ResourceConfig) ProtoMessage()                      { panic(0) }
func (*ResourceConfig) ProtoReflect() protoreflect.Message { panic(0) }
func (*ResourceConfig) Descriptor() ([]byte, []int)        { panic(0) }
func (*ResourceConfig) GetType() int32                     { panic(0) }
func (*ResourceConfig) GetName() string                    { panic(0) }
func (*ResourceConfig) GetAgentGroup() string              { panic(0) }
func (*ResourceConfig) GetValues() map[string]string       { panic(0) }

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

type Retention struct {
	Ms    int64
	Bytes int64
	_     func() // unexported fields, which can't be compared
}

func (*Retention) Reset()                             { panic(0) }
func (*Retention) String() string                     { panic(0) }
func (*Retention) ProtoMessage()                      { panic(0) }
func (*Retention) ProtoReflect() protoreflect.Message { panic(0) }
func (*Retention) Descriptor() ([]byte, []int)        { panic(0) }
func (*Retention) GetMs() int64                       { panic(0) }
func (*Retention) GetBytes() int64                    { panic(0) }

type Review struct {
	Number       uint64
	Share        string
	Listing      *Listing
	Bucket       string
	Topics       int32
	At           int64
	By           string
	Previous     int64
	Due          int64
	Lines        []*ReviewLine
	Changes      []*ReviewChange
	Unenforced   bool
	ShareDeleted bool
	Mirrors      []*mirrorpb.Status
	OpenRoles    []*ShareRole
	_            func() // unexported fields, which can't be compared
}

func (*Review) Reset()                             { panic(0) }
func (*Review) String() string                     { panic(0) }
func (*Review) ProtoMessage()                      { panic(0) }
func (*Review) ProtoReflect() protoreflect.Message { panic(0) }
func (*Review) Descriptor() ([]byte, []int)        { panic(0) }
func (*Review) GetNumber() uint64                  { panic(0) }
func (*Review) GetShare() string                   { panic(0) }
func (*Review) GetListing() *Listing               { panic(0) }
func (*Review) GetBucket() string                  { panic(0) }
func (*Review) GetTopics() int32                   { panic(0) }
func (*Review) GetAt() int64                       { panic(0) }
func (*Review) GetBy() string                      { panic(0) }
func (*Review) GetPrevious() int64                 { panic(0) }
func (*Review) GetDue() int64                      { panic(0) }
func (*Review) GetLines() []*ReviewLine            { panic(0) }
func (*Review) GetChanges() []*ReviewChange        { panic(0) }
func (*Review) GetUnenforced() bool                { panic(0) }
func (*Review) GetShareDeleted() bool              { panic(0) }
func (*Review) GetMirrors() []*mirrorpb.Status     { panic(0) }
func (*Review) GetOpenRoles() []*ShareRole         { panic(0) }

type ReviewChange struct {
	Grant  string
	Group  string
	Kind   string
	Detail string
	_      func() // unexported fields, which can't be compared
}

func (*ReviewChange) Reset()                             { panic(0) }
func (*ReviewChange) String() string                     { panic(0) }
func (*ReviewChange) ProtoMessage()                      { panic(0) }
func (*ReviewChange) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReviewChange) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReviewChange) GetGrant() string                   { panic(0) }
func (*ReviewChange) GetGroup() string                   { panic(0) }
func (*ReviewChange) GetKind() string                    { panic(0) }
func (*ReviewChange) GetDetail() string                  { panic(0) }

type ReviewDecision struct {
	Grant  string
	Action string
	Until  int64
	Note   string
	By     string
	At     int64
	_      func() // unexported fields, which can't be compared
}

func (*ReviewDecision) Reset()                             { panic(0) }
func (*ReviewDecision) String() string                     { panic(0) }
func (*ReviewDecision) ProtoMessage()                      { panic(0) }
func (*ReviewDecision) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReviewDecision) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReviewDecision) GetGrant() string                   { panic(0) }
func (*ReviewDecision) GetAction() string                  { panic(0) }
func (*ReviewDecision) GetUntil() int64                    { panic(0) }
func (*ReviewDecision) GetNote() string                    { panic(0) }
func (*ReviewDecision) GetBy() string                      { panic(0) }
func (*ReviewDecision) GetAt() int64                       { panic(0) }

type ReviewLine struct {
	Grant      *Grant
	Ended      bool
	Identities []string
	BucketRole string
	Record     *GrantRecord
	Proof      *Proof
	_          func() // unexported fields, which can't be compared
}

func (*ReviewLine) Reset()                             { panic(0) }
func (*ReviewLine) String() string                     { panic(0) }
func (*ReviewLine) ProtoMessage()                      { panic(0) }
func (*ReviewLine) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReviewLine) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReviewLine) GetGrant() *Grant                   { panic(0) }
func (*ReviewLine) GetEnded() bool                     { panic(0) }
func (*ReviewLine) GetIdentities() []string            { panic(0) }
func (*ReviewLine) GetBucketRole() string              { panic(0) }
func (*ReviewLine) GetRecord() *GrantRecord            { panic(0) }
func (*ReviewLine) GetProof() *Proof                   { panic(0) }

type ReviewsRequest struct {
	Share    string
	Finished bool
	Number   uint64
	After    string
	_        func() // unexported fields, which can't be compared
}

func (*ReviewsRequest) Reset()                             { panic(0) }
func (*ReviewsRequest) String() string                     { panic(0) }
func (*ReviewsRequest) ProtoMessage()                      { panic(0) }
func (*ReviewsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReviewsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReviewsRequest) GetShare() string                   { panic(0) }
func (*ReviewsRequest) GetFinished() bool                  { panic(0) }
func (*ReviewsRequest) GetNumber() uint64                  { panic(0) }
func (*ReviewsRequest) GetAfter() string                   { panic(0) }

type ReviewsResponse struct {
	Reviews []*Review
	Next    string
	_       func() // unexported fields, which can't be compared
}

func (*ReviewsResponse) Reset()                             { panic(0) }
func (*ReviewsResponse) String() string                     { panic(0) }
func (*ReviewsResponse) ProtoMessage()                      { panic(0) }
func (*ReviewsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*ReviewsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*ReviewsResponse) GetReviews() []*Review              { panic(0) }
func (*ReviewsResponse) GetNext() string                    { panic(0) }

type Revocation struct {
	Group    string
	At       int64
	Grants   []*Grant
	Bindings []*Binding
	_        func() // unexported fields, which can't be compared
}

func (*Revocation) Reset()                             { panic(0) }
func (*Revocation) String() string                     { panic(0) }
func (*Revocation) ProtoMessage()                      { panic(0) }
func (*Revocation) ProtoReflect() protoreflect.Message { panic(0) }
func (*Revocation) Descriptor() ([]byte, []int)        { panic(0) }
func (*Revocation) GetGroup() string                   { panic(0) }
func (*Revocation) GetAt() int64                       { panic(0) }
func (*Revocation) GetGrants() []*Grant                { panic(0) }
func (*Revocation) GetBindings() []*Binding            { panic(0) }

type RevokeRole struct {
	Group     string
	Role      string
	KeepRoles bool
	_         func() // unexported fields, which can't be compared
}

func (*RevokeRole) Reset()                             { panic(0) }
func (*RevokeRole) String() string                     { panic(0) }
func (*RevokeRole) ProtoMessage()                      { panic(0) }
func (*RevokeRole) ProtoReflect() protoreflect.Message { panic(0) }
func (*RevokeRole) Descriptor() ([]byte, []int)        { panic(0) }
func (*RevokeRole) GetGroup() string                   { panic(0) }
func (*RevokeRole) GetRole() string                    { panic(0) }
func (*RevokeRole) GetKeepRoles() bool                 { panic(0) }

type RightsRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*RightsRequest) Reset()                             { panic(0) }
func (*RightsRequest) String() string                     { panic(0) }
func (*RightsRequest) ProtoMessage()                      { panic(0) }
func (*RightsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*RightsRequest) Descriptor() ([]byte, []int)        { panic(0) }

type RightsResponse struct {
	Name     string
	Bindings []string
	Admin    bool
	View     bool
	Own      []string
	Member   []string
	Open     bool
	_        func() // unexported fields, which can't be compared
}

func (*RightsResponse) Reset()                             { panic(0) }
func (*RightsResponse) String() string                     { panic(0) }
func (*RightsResponse) ProtoMessage()                      { panic(0) }
func (*RightsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*RightsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*RightsResponse) GetName() string                    { panic(0) }
func (*RightsResponse) GetBindings() []string              { panic(0) }
func (*RightsResponse) GetAdmin() bool                     { panic(0) }
func (*RightsResponse) GetView() bool                      { panic(0) }
func (*RightsResponse) GetOwn() []string                   { panic(0) }
func (*RightsResponse) GetMember() []string                { panic(0) }
func (*RightsResponse) GetOpen() bool                      { panic(0) }

type RightsServiceClient interface {
	Rights(ctx context.Context, in *RightsRequest, opts ...grpc.CallOption) (*RightsResponse, error)
	SignOn(ctx context.Context, in *SignOnRequest, opts ...grpc.CallOption) (*SignOnResponse, error)
	SignOut(ctx context.Context, in *SignOutRequest, opts ...grpc.CallOption) (*SignOutResponse, error)
}

type RightsServiceServer interface {
	Rights(context.Context, *RightsRequest) (*RightsResponse, error)
	SignOn(context.Context, *SignOnRequest) (*SignOnResponse, error)
	SignOut(context.Context, *SignOutRequest) (*SignOutResponse, error)
	mustEmbedUnimplementedRightsServiceServer()
}

const RightsService_Rights_FullMethodName = "/isthmus.control.v1.RightsService/Rights"

var RightsService_ServiceDesc grpc.ServiceDesc

const RightsService_SignOn_FullMethodName = "/isthmus.control.v1.RightsService/SignOn"

const RightsService_SignOut_FullMethodName = "/isthmus.control.v1.RightsService/SignOut"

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

type SchemaAction int32

func (SchemaAction) Enum() *SchemaAction                     { panic(0) }
func (SchemaAction) String() string                          { panic(0) }
func (SchemaAction) Descriptor() protoreflect.EnumDescriptor { panic(0) }
func (SchemaAction) Type() protoreflect.EnumType             { panic(0) }
func (SchemaAction) Number() protoreflect.EnumNumber         { panic(0) }
func (SchemaAction) EnumDescriptor() ([]byte, []int)         { panic(0) }

const SchemaAction_SCHEMA_ACTION_CHECK SchemaAction = 3

const SchemaAction_SCHEMA_ACTION_LOOK_UP SchemaAction = 2

const SchemaAction_SCHEMA_ACTION_REGISTER SchemaAction = 1

const SchemaAction_SCHEMA_ACTION_UNSPECIFIED SchemaAction = 0

var SchemaAction_name map[int32]string

var SchemaAction_value map[string]int32

type SchemaAsker struct {
	Session uint64
	Group   string
	User    string
	_       func() // unexported fields, which can't be compared
}

func (*SchemaAsker) Reset()                             { panic(0) }
func (*SchemaAsker) String() string                     { panic(0) }
func (*SchemaAsker) ProtoMessage()                      { panic(0) }
func (*SchemaAsker) ProtoReflect() protoreflect.Message { panic(0) }
func (*SchemaAsker) Descriptor() ([]byte, []int)        { panic(0) }
func (*SchemaAsker) GetSession() uint64                 { panic(0) }
func (*SchemaAsker) GetGroup() string                   { panic(0) }
func (*SchemaAsker) GetUser() string                    { panic(0) }

type SchemaBreak struct {
	Id       int32
	Previous int32
	Key      bool
	Time     int64
	Changes  []string
	Reason   string
	Notified bool
	_        func() // unexported fields, which can't be compared
}

func (*SchemaBreak) Reset()                             { panic(0) }
func (*SchemaBreak) String() string                     { panic(0) }
func (*SchemaBreak) ProtoMessage()                      { panic(0) }
func (*SchemaBreak) ProtoReflect() protoreflect.Message { panic(0) }
func (*SchemaBreak) Descriptor() ([]byte, []int)        { panic(0) }
func (*SchemaBreak) GetId() int32                       { panic(0) }
func (*SchemaBreak) GetPrevious() int32                 { panic(0) }
func (*SchemaBreak) GetKey() bool                       { panic(0) }
func (*SchemaBreak) GetTime() int64                     { panic(0) }
func (*SchemaBreak) GetChanges() []string               { panic(0) }
func (*SchemaBreak) GetReason() string                  { panic(0) }
func (*SchemaBreak) GetNotified() bool                  { panic(0) }

type SchemaRefusal struct {
	Code    int32
	Message string
	_       func() // unexported fields, which can't be compared
}

func (*SchemaRefusal) Reset()                             { panic(0) }
func (*SchemaRefusal) String() string                     { panic(0) }
func (*SchemaRefusal) ProtoMessage()                      { panic(0) }
func (*SchemaRefusal) ProtoReflect() protoreflect.Message { panic(0) }
func (*SchemaRefusal) Descriptor() ([]byte, []int)        { panic(0) }
func (*SchemaRefusal) GetCode() int32                     { panic(0) }
func (*SchemaRefusal) GetMessage() string                 { panic(0) }

const SchemaRules = 10

type SchemaSight struct {
	Topic   string
	TopicId []byte
	Until   int64
	_       func() // unexported fields, which can't be compared
}

func (*SchemaSight) Reset()                             { panic(0) }
func (*SchemaSight) String() string                     { panic(0) }
func (*SchemaSight) ProtoMessage()                      { panic(0) }
func (*SchemaSight) ProtoReflect() protoreflect.Message { panic(0) }
func (*SchemaSight) Descriptor() ([]byte, []int)        { panic(0) }
func (*SchemaSight) GetTopic() string                   { panic(0) }
func (*SchemaSight) GetTopicId() []byte                 { panic(0) }
func (*SchemaSight) GetUntil() int64                    { panic(0) }

type SchemasCommand struct {
	Group   string
	Session uint64
	Words   *FieldWords
	TopicId []byte
	Op      isSchemasCommand_Op
	_       func() // unexported fields, which can't be compared
}

func (*SchemasCommand) Reset()                              { panic(0) }
func (*SchemasCommand) String() string                      { panic(0) }
func (*SchemasCommand) ProtoMessage()                       { panic(0) }
func (*SchemasCommand) ProtoReflect() protoreflect.Message  { panic(0) }
func (*SchemasCommand) Descriptor() ([]byte, []int)         { panic(0) }
func (*SchemasCommand) GetGroup() string                    { panic(0) }
func (*SchemasCommand) GetSession() uint64                  { panic(0) }
func (*SchemasCommand) GetWords() *FieldWords               { panic(0) }
func (*SchemasCommand) GetTopicId() []byte                  { panic(0) }
func (*SchemasCommand) GetOp() isSchemasCommand_Op          { panic(0) }
func (*SchemasCommand) GetAdd() *AddSchema                  { panic(0) }
func (*SchemasCommand) GetChange() *ChangeSubjectRequest    { panic(0) }
func (*SchemasCommand) GetAlter() *AlterTopicSchemasRequest { panic(0) }
func (*SchemasCommand) GetProgress() *CopySchemaRequest     { panic(0) }
func (*SchemasCommand) GetCompared() *SchemaBreak           { panic(0) }
func (*SchemasCommand) GetNotified() *SchemaBreak           { panic(0) }

type SchemasCommand_Add struct {
	Add *AddSchema
}

type SchemasCommand_Alter struct {
	Alter *AlterTopicSchemasRequest
}

type SchemasCommand_Change struct {
	Change *ChangeSubjectRequest
}

type SchemasCommand_Compared struct {
	Compared *SchemaBreak
}

type SchemasCommand_Notified struct {
	Notified *SchemaBreak
}

type SchemasCommand_Progress struct {
	Progress *CopySchemaRequest
}

type SchemasServiceClient interface {
	AlterTopicSchemas(ctx context.Context, in *AlterTopicSchemasRequest, opts ...grpc.CallOption) (*AlterTopicSchemasResponse, error)
	ChangeSubject(ctx context.Context, in *ChangeSubjectRequest, opts ...grpc.CallOption) (*ChangeSubjectResponse, error)
	CopySchema(ctx context.Context, in *CopySchemaRequest, opts ...grpc.CallOption) (*CopySchemaResponse, error)
	FindSchema(ctx context.Context, in *FindSchemaRequest, opts ...grpc.CallOption) (*FindSchemaResponse, error)
	ListSubjects(ctx context.Context, in *ListSubjectsRequest, opts ...grpc.CallOption) (*ListSubjectsResponse, error)
	ListTopicSchemas(ctx context.Context, in *ListTopicSchemasRequest, opts ...grpc.CallOption) (*ListTopicSchemasResponse, error)
	PollRegistries(ctx context.Context, in *PollRegistriesRequest, opts ...grpc.CallOption) (*PollRegistriesResponse, error)
	SubmitSchema(ctx context.Context, in *SubmitSchemaRequest, opts ...grpc.CallOption) (*SubmitSchemaResponse, error)
}

type SchemasServiceServer interface {
	AlterTopicSchemas(context.Context, *AlterTopicSchemasRequest) (*AlterTopicSchemasResponse, error)
	ChangeSubject(context.Context, *ChangeSubjectRequest) (*ChangeSubjectResponse, error)
	CopySchema(context.Context, *CopySchemaRequest) (*CopySchemaResponse, error)
	FindSchema(context.Context, *FindSchemaRequest) (*FindSchemaResponse, error)
	ListSubjects(context.Context, *ListSubjectsRequest) (*ListSubjectsResponse, error)
	ListTopicSchemas(context.Context, *ListTopicSchemasRequest) (*ListTopicSchemasResponse, error)
	PollRegistries(context.Context, *PollRegistriesRequest) (*PollRegistriesResponse, error)
	SubmitSchema(context.Context, *SubmitSchemaRequest) (*SubmitSchemaResponse, error)
	mustEmbedUnimplementedSchemasServiceServer()
}

const SchemasService_AlterTopicSchemas_FullMethodName = "/isthmus.control.v1.SchemasService/AlterTopicSchemas"

const SchemasService_ChangeSubject_FullMethodName = "/isthmus.control.v1.SchemasService/ChangeSubject"

const SchemasService_CopySchema_FullMethodName = "/isthmus.control.v1.SchemasService/CopySchema"

const SchemasService_FindSchema_FullMethodName = "/isthmus.control.v1.SchemasService/FindSchema"

const SchemasService_ListSubjects_FullMethodName = "/isthmus.control.v1.SchemasService/ListSubjects"

const SchemasService_ListTopicSchemas_FullMethodName = "/isthmus.control.v1.SchemasService/ListTopicSchemas"

const SchemasService_PollRegistries_FullMethodName = "/isthmus.control.v1.SchemasService/PollRegistries"

var SchemasService_ServiceDesc grpc.ServiceDesc

const SchemasService_SubmitSchema_FullMethodName = "/isthmus.control.v1.SchemasService/SubmitSchema"

type ScramCredential struct {
	Mechanism  int32
	Iterations int32
	Salt       []byte
	Ciphertext []byte
	Changed    int64
	Lost       bool
	_          func() // unexported fields, which can't be compared
}

func (*ScramCredential) Reset()                             { panic(0) }
func (*ScramCredential) String() string                     { panic(0) }
func (*ScramCredential) ProtoMessage()                      { panic(0) }
func (*ScramCredential) ProtoReflect() protoreflect.Message { panic(0) }
func (*ScramCredential) Descriptor() ([]byte, []int)        { panic(0) }
func (*ScramCredential) GetMechanism() int32                { panic(0) }
func (*ScramCredential) GetIterations() int32               { panic(0) }
func (*ScramCredential) GetSalt() []byte                    { panic(0) }
func (*ScramCredential) GetCiphertext() []byte              { panic(0) }
func (*ScramCredential) GetChanged() int64                  { panic(0) }
func (*ScramCredential) GetLost() bool                      { panic(0) }

type ScramFinal struct {
	State   []byte
	Message []byte
	_       func() // unexported fields, which can't be compared
}

func (*ScramFinal) Reset()                             { panic(0) }
func (*ScramFinal) String() string                     { panic(0) }
func (*ScramFinal) ProtoMessage()                      { panic(0) }
func (*ScramFinal) ProtoReflect() protoreflect.Message { panic(0) }
func (*ScramFinal) Descriptor() ([]byte, []int)        { panic(0) }
func (*ScramFinal) GetState() []byte                   { panic(0) }
func (*ScramFinal) GetMessage() []byte                 { panic(0) }

type ScramFirst struct {
	Mechanism string
	Message   []byte
	_         func() // unexported fields, which can't be compared
}

func (*ScramFirst) Reset()                             { panic(0) }
func (*ScramFirst) String() string                     { panic(0) }
func (*ScramFirst) ProtoMessage()                      { panic(0) }
func (*ScramFirst) ProtoReflect() protoreflect.Message { panic(0) }
func (*ScramFirst) Descriptor() ([]byte, []int)        { panic(0) }
func (*ScramFirst) GetMechanism() string               { panic(0) }
func (*ScramFirst) GetMessage() []byte                 { panic(0) }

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

type SetLabelsRequest struct {
	Labels *Labels
	_      func() // unexported fields, which can't be compared
}

func (*SetLabelsRequest) Reset()                             { panic(0) }
func (*SetLabelsRequest) String() string                     { panic(0) }
func (*SetLabelsRequest) ProtoMessage()                      { panic(0) }
func (*SetLabelsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*SetLabelsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*SetLabelsRequest) GetLabels() *Labels                 { panic(0) }

type SetLabelsResponse struct {
	Error  int32
	Reason string
	_      func() // unexported fields, which can't be compared
}

func (*SetLabelsResponse) Reset()                             { panic(0) }
func (*SetLabelsResponse) String() string                     { panic(0) }
func (*SetLabelsResponse) ProtoMessage()                      { panic(0) }
func (*SetLabelsResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*SetLabelsResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*SetLabelsResponse) GetError() int32                    { panic(0) }
func (*SetLabelsResponse) GetReason() string                  { panic(0) }

type SetListing struct {
	Share       string
	Topic       string
	Owner       *string
	Description *string
	Contact     *string
	Listed      *bool
	_           func() // unexported fields, which can't be compared
}

func (*SetListing) Reset()                             { panic(0) }
func (*SetListing) String() string                     { panic(0) }
func (*SetListing) ProtoMessage()                      { panic(0) }
func (*SetListing) ProtoReflect() protoreflect.Message { panic(0) }
func (*SetListing) Descriptor() ([]byte, []int)        { panic(0) }
func (*SetListing) GetShare() string                   { panic(0) }
func (*SetListing) GetTopic() string                   { panic(0) }
func (*SetListing) GetOwner() string                   { panic(0) }
func (*SetListing) GetDescription() string             { panic(0) }
func (*SetListing) GetContact() string                 { panic(0) }
func (*SetListing) GetListed() bool                    { panic(0) }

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

type ShareGroupCommand struct {
	Group      string
	AgentGroup string
	Op         isShareGroupCommand_Op
	_          func() // unexported fields, which can't be compared
}

func (*ShareGroupCommand) Reset()                             { panic(0) }
func (*ShareGroupCommand) String() string                     { panic(0) }
func (*ShareGroupCommand) ProtoMessage()                      { panic(0) }
func (*ShareGroupCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareGroupCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareGroupCommand) GetGroup() string                   { panic(0) }
func (*ShareGroupCommand) GetAgentGroup() string              { panic(0) }
func (*ShareGroupCommand) GetOp() isShareGroupCommand_Op      { panic(0) }
func (*ShareGroupCommand) GetJoin() *ShareGroupMember         { panic(0) }
func (*ShareGroupCommand) GetLeave() string                   { panic(0) }
func (*ShareGroupCommand) GetCall() *queuepb.Call             { panic(0) }
func (*ShareGroupCommand) GetResetStarts() *ShareGroupStarts  { panic(0) }
func (*ShareGroupCommand) GetDeleteStarts() *ShareGroupTopics { panic(0) }
func (*ShareGroupCommand) GetDelete() bool                    { panic(0) }

type ShareGroupCommand_Call struct {
	Call *queuepb.Call
}

type ShareGroupCommand_Delete struct {
	Delete bool
}

type ShareGroupCommand_DeleteStarts struct {
	DeleteStarts *ShareGroupTopics
}

type ShareGroupCommand_Join struct {
	Join *ShareGroupMember
}

type ShareGroupCommand_Leave struct {
	Leave string
}

type ShareGroupCommand_ResetStarts struct {
	ResetStarts *ShareGroupStarts
}

type ShareGroupMember struct {
	Id           string
	ClientId     string
	ClientHost   string
	Rack         string
	Subscription []string
	TopicIds     [][]byte
	_            func() // unexported fields, which can't be compared
}

func (*ShareGroupMember) Reset()                             { panic(0) }
func (*ShareGroupMember) String() string                     { panic(0) }
func (*ShareGroupMember) ProtoMessage()                      { panic(0) }
func (*ShareGroupMember) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareGroupMember) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareGroupMember) GetId() string                      { panic(0) }
func (*ShareGroupMember) GetClientId() string                { panic(0) }
func (*ShareGroupMember) GetClientHost() string              { panic(0) }
func (*ShareGroupMember) GetRack() string                    { panic(0) }
func (*ShareGroupMember) GetSubscription() []string          { panic(0) }
func (*ShareGroupMember) GetTopicIds() [][]byte              { panic(0) }

type ShareGroupStart struct {
	TopicId   []byte
	Partition int32
	Offset    int64
	_         func() // unexported fields, which can't be compared
}

func (*ShareGroupStart) Reset()                             { panic(0) }
func (*ShareGroupStart) String() string                     { panic(0) }
func (*ShareGroupStart) ProtoMessage()                      { panic(0) }
func (*ShareGroupStart) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareGroupStart) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareGroupStart) GetTopicId() []byte                 { panic(0) }
func (*ShareGroupStart) GetPartition() int32                { panic(0) }
func (*ShareGroupStart) GetOffset() int64                   { panic(0) }

type ShareGroupStarts struct {
	Starts []*ShareGroupStart
	_      func() // unexported fields, which can't be compared
}

func (*ShareGroupStarts) Reset()                             { panic(0) }
func (*ShareGroupStarts) String() string                     { panic(0) }
func (*ShareGroupStarts) ProtoMessage()                      { panic(0) }
func (*ShareGroupStarts) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareGroupStarts) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareGroupStarts) GetStarts() []*ShareGroupStart      { panic(0) }

type ShareGroupTopics struct {
	TopicIds [][]byte
	_        func() // unexported fields, which can't be compared
}

func (*ShareGroupTopics) Reset()                             { panic(0) }
func (*ShareGroupTopics) String() string                     { panic(0) }
func (*ShareGroupTopics) ProtoMessage()                      { panic(0) }
func (*ShareGroupTopics) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareGroupTopics) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareGroupTopics) GetTopicIds() [][]byte              { panic(0) }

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

type ShareRoleChange struct {
	Share string
	Role  *ShareRole
	_     func() // unexported fields, which can't be compared
}

func (*ShareRoleChange) Reset()                             { panic(0) }
func (*ShareRoleChange) String() string                     { panic(0) }
func (*ShareRoleChange) ProtoMessage()                      { panic(0) }
func (*ShareRoleChange) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareRoleChange) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareRoleChange) GetShare() string                   { panic(0) }
func (*ShareRoleChange) GetRole() *ShareRole                { panic(0) }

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

type ShareTableRoles struct {
	Share string
	Roles []*TableRoleGrants
	_     func() // unexported fields, which can't be compared
}

func (*ShareTableRoles) Reset()                             { panic(0) }
func (*ShareTableRoles) String() string                     { panic(0) }
func (*ShareTableRoles) ProtoMessage()                      { panic(0) }
func (*ShareTableRoles) ProtoReflect() protoreflect.Message { panic(0) }
func (*ShareTableRoles) Descriptor() ([]byte, []int)        { panic(0) }
func (*ShareTableRoles) GetShare() string                   { panic(0) }
func (*ShareTableRoles) GetRoles() []*TableRoleGrants       { panic(0) }

type SharingCommand struct {
	Change     *ChangeSharingRequest
	Identity   string
	TopicId    []byte
	NoticeSent *NoticeSent
	_          func() // unexported fields, which can't be compared
}

func (*SharingCommand) Reset()                             { panic(0) }
func (*SharingCommand) String() string                     { panic(0) }
func (*SharingCommand) ProtoMessage()                      { panic(0) }
func (*SharingCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*SharingCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*SharingCommand) GetChange() *ChangeSharingRequest   { panic(0) }
func (*SharingCommand) GetIdentity() string                { panic(0) }
func (*SharingCommand) GetTopicId() []byte                 { panic(0) }
func (*SharingCommand) GetNoticeSent() *NoticeSent         { panic(0) }

type SharingServiceClient interface {
	ChangeSharing(ctx context.Context, in *ChangeSharingRequest, opts ...grpc.CallOption) (*ChangeSharingResponse, error)
	Find(ctx context.Context, in *FindRequest, opts ...grpc.CallOption) (*FindResponse, error)
	ListRequests(ctx context.Context, in *ListRequestsRequest, opts ...grpc.CallOption) (*ListRequestsResponse, error)
	Reminders(ctx context.Context, in *RemindersRequest, opts ...grpc.CallOption) (*RemindersResponse, error)
	Reviews(ctx context.Context, in *ReviewsRequest, opts ...grpc.CallOption) (*ReviewsResponse, error)
}

type SharingServiceServer interface {
	ChangeSharing(context.Context, *ChangeSharingRequest) (*ChangeSharingResponse, error)
	Find(context.Context, *FindRequest) (*FindResponse, error)
	ListRequests(context.Context, *ListRequestsRequest) (*ListRequestsResponse, error)
	Reminders(context.Context, *RemindersRequest) (*RemindersResponse, error)
	Reviews(context.Context, *ReviewsRequest) (*ReviewsResponse, error)
	mustEmbedUnimplementedSharingServiceServer()
}

const SharingService_ChangeSharing_FullMethodName = "/isthmus.control.v1.SharingService/ChangeSharing"

const SharingService_Find_FullMethodName = "/isthmus.control.v1.SharingService/Find"

const SharingService_ListRequests_FullMethodName = "/isthmus.control.v1.SharingService/ListRequests"

const SharingService_Reminders_FullMethodName = "/isthmus.control.v1.SharingService/Reminders"

const SharingService_Reviews_FullMethodName = "/isthmus.control.v1.SharingService/Reviews"

var SharingService_ServiceDesc grpc.ServiceDesc

type SignOnRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*SignOnRequest) Reset()                             { panic(0) }
func (*SignOnRequest) String() string                     { panic(0) }
func (*SignOnRequest) ProtoMessage()                      { panic(0) }
func (*SignOnRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*SignOnRequest) Descriptor() ([]byte, []int)        { panic(0) }

type SignOnResponse struct {
	_ func() // unexported fields, which can't be compared
}

func (*SignOnResponse) Reset()                             { panic(0) }
func (*SignOnResponse) String() string                     { panic(0) }
func (*SignOnResponse) ProtoMessage()                      { panic(0) }
func (*SignOnResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*SignOnResponse) Descriptor() ([]byte, []int)        { panic(0) }

type SignOutRequest struct {
	_ func() // unexported fields, which can't be compared
}

func (*SignOutRequest) Reset()                             { panic(0) }
func (*SignOutRequest) String() string                     { panic(0) }
func (*SignOutRequest) ProtoMessage()                      { panic(0) }
func (*SignOutRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*SignOutRequest) Descriptor() ([]byte, []int)        { panic(0) }

type SignOutResponse struct {
	_ func() // unexported fields, which can't be compared
}

func (*SignOutResponse) Reset()                             { panic(0) }
func (*SignOutResponse) String() string                     { panic(0) }
func (*SignOutResponse) ProtoMessage()                      { panic(0) }
func (*SignOutResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*SignOutResponse) Descriptor() ([]byte, []int)        { panic(0) }

type SkipCommand struct {
	Share    string
	Entries  []*IndexEntry
	Readable []*IndexEntry
	Verified bool
	Identity string
	_        func() // unexported fields, which can't be compared
}

func (*SkipCommand) Reset()                             { panic(0) }
func (*SkipCommand) String() string                     { panic(0) }
func (*SkipCommand) ProtoMessage()                      { panic(0) }
func (*SkipCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*SkipCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*SkipCommand) GetShare() string                   { panic(0) }
func (*SkipCommand) GetEntries() []*IndexEntry          { panic(0) }
func (*SkipCommand) GetReadable() []*IndexEntry         { panic(0) }
func (*SkipCommand) GetVerified() bool                  { panic(0) }
func (*SkipCommand) GetIdentity() string                { panic(0) }

type SkipRequest struct {
	Share    string
	Entries  []*IndexEntry
	Readable []*IndexEntry
	Verified bool
	_        func() // unexported fields, which can't be compared
}

func (*SkipRequest) Reset()                             { panic(0) }
func (*SkipRequest) String() string                     { panic(0) }
func (*SkipRequest) ProtoMessage()                      { panic(0) }
func (*SkipRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*SkipRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*SkipRequest) GetShare() string                   { panic(0) }
func (*SkipRequest) GetEntries() []*IndexEntry          { panic(0) }
func (*SkipRequest) GetReadable() []*IndexEntry         { panic(0) }
func (*SkipRequest) GetVerified() bool                  { panic(0) }

type SkipResponse struct {
	Error   int32
	Reason  string
	Skipped []*SkippedRecords
	_       func() // unexported fields, which can't be compared
}

func (*SkipResponse) Reset()                             { panic(0) }
func (*SkipResponse) String() string                     { panic(0) }
func (*SkipResponse) ProtoMessage()                      { panic(0) }
func (*SkipResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*SkipResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*SkipResponse) GetError() int32                    { panic(0) }
func (*SkipResponse) GetReason() string                  { panic(0) }
func (*SkipResponse) GetSkipped() []*SkippedRecords      { panic(0) }

type SkippedRecords struct {
	TopicId []byte
	Records int64
	_       func() // unexported fields, which can't be compared
}

func (*SkippedRecords) Reset()                             { panic(0) }
func (*SkippedRecords) String() string                     { panic(0) }
func (*SkippedRecords) ProtoMessage()                      { panic(0) }
func (*SkippedRecords) ProtoReflect() protoreflect.Message { panic(0) }
func (*SkippedRecords) Descriptor() ([]byte, []int)        { panic(0) }
func (*SkippedRecords) GetTopicId() []byte                 { panic(0) }
func (*SkippedRecords) GetRecords() int64                  { panic(0) }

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
	Cluster         string
	ClusterId       string
	Incarnation     uint32
	Leader          string
	Applied         uint64
	Topics          int64
	Partitions      int64
	IndexEntries    int64
	Segments        int64
	Producers       int64
	Agents          []*AgentStatus
	Version         string
	LiveBytes       int64
	ClockFrozen     bool
	Warnings        []string
	Garbage         []*ShareGarbage
	Nodes           []*ControlNode
	Throughput      *Throughput
	EmptyGroups     []string
	Problems        []string
	GrantsIgnored   bool
	UnstartedGroups []string
	StoppedMs       map[string]int64
	Partial         bool
	_               func() // unexported fields, which can't be compared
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
func (*StatusResponse) GetGrantsIgnored() bool             { panic(0) }
func (*StatusResponse) GetUnstartedGroups() []string       { panic(0) }
func (*StatusResponse) GetStoppedMs() map[string]int64     { panic(0) }
func (*StatusResponse) GetPartial() bool                   { panic(0) }

type StatusServiceClient interface {
	Activity(ctx context.Context, in *ActivityRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[ActivityResponse], error)
	Backup(ctx context.Context, in *BackupRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[BackupResponse], error)
	ConfirmClock(ctx context.Context, in *ConfirmClockRequest, opts ...grpc.CallOption) (*ConfirmClockResponse, error)
	Entries(ctx context.Context, in *EntriesRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[EntriesResponse], error)
	Meter(ctx context.Context, in *MeterRequest, opts ...grpc.CallOption) (*MeterResponse, error)
	Objects(ctx context.Context, in *ObjectsRequest, opts ...grpc.CallOption) (grpc.ServerStreamingClient[ObjectsResponse], error)
	Status(ctx context.Context, in *StatusRequest, opts ...grpc.CallOption) (*StatusResponse, error)
}

type StatusServiceServer interface {
	Activity(*ActivityRequest, grpc.ServerStreamingServer[ActivityResponse]) error
	Backup(*BackupRequest, grpc.ServerStreamingServer[BackupResponse]) error
	ConfirmClock(context.Context, *ConfirmClockRequest) (*ConfirmClockResponse, error)
	Entries(*EntriesRequest, grpc.ServerStreamingServer[EntriesResponse]) error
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

type StatusService_EntriesClient = grpc.ServerStreamingClient[EntriesResponse]

type StatusService_EntriesServer = grpc.ServerStreamingServer[EntriesResponse]

const StatusService_Entries_FullMethodName = "/isthmus.control.v1.StatusService/Entries"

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

type StoredSchema struct {
	Schema *schemapb.Schema
	Record string
	Normal []byte
	_      func() // unexported fields, which can't be compared
}

func (*StoredSchema) Reset()                             { panic(0) }
func (*StoredSchema) String() string                     { panic(0) }
func (*StoredSchema) ProtoMessage()                      { panic(0) }
func (*StoredSchema) ProtoReflect() protoreflect.Message { panic(0) }
func (*StoredSchema) Descriptor() ([]byte, []int)        { panic(0) }
func (*StoredSchema) GetSchema() *schemapb.Schema        { panic(0) }
func (*StoredSchema) GetRecord() string                  { panic(0) }
func (*StoredSchema) GetNormal() []byte                  { panic(0) }

const StreamWindow = 1048576

type Subject struct {
	Name          string
	Versions      []*SubjectVersion
	Level         string
	ReadOnly      bool
	Sight         *SchemaSight
	Registry      string
	Payer         string
	ReadWrite     bool
	Normalize     *bool
	PartnersLevel bool
	_             func() // unexported fields, which can't be compared
}

func (*Subject) Reset()                             { panic(0) }
func (*Subject) String() string                     { panic(0) }
func (*Subject) ProtoMessage()                      { panic(0) }
func (*Subject) ProtoReflect() protoreflect.Message { panic(0) }
func (*Subject) Descriptor() ([]byte, []int)        { panic(0) }
func (*Subject) GetName() string                    { panic(0) }
func (*Subject) GetVersions() []*SubjectVersion     { panic(0) }
func (*Subject) GetLevel() string                   { panic(0) }
func (*Subject) GetReadOnly() bool                  { panic(0) }
func (*Subject) GetSight() *SchemaSight             { panic(0) }
func (*Subject) GetRegistry() string                { panic(0) }
func (*Subject) GetPayer() string                   { panic(0) }
func (*Subject) GetReadWrite() bool                 { panic(0) }
func (*Subject) GetNormalize() bool                 { panic(0) }
func (*Subject) GetPartnersLevel() bool             { panic(0) }

type SubjectConfig struct {
	Level     string
	Normalize *bool
	_         func() // unexported fields, which can't be compared
}

func (*SubjectConfig) Reset()                             { panic(0) }
func (*SubjectConfig) String() string                     { panic(0) }
func (*SubjectConfig) ProtoMessage()                      { panic(0) }
func (*SubjectConfig) ProtoReflect() protoreflect.Message { panic(0) }
func (*SubjectConfig) Descriptor() ([]byte, []int)        { panic(0) }
func (*SubjectConfig) GetLevel() string                   { panic(0) }
func (*SubjectConfig) GetNormalize() bool                 { panic(0) }

type SubjectVersion struct {
	Version    int32
	Id         int32
	OutsideId  int32
	Deleted    bool
	References []*schemapb.Reference
	Payer      string
	_          func() // unexported fields, which can't be compared
}

func (*SubjectVersion) Reset()                               { panic(0) }
func (*SubjectVersion) String() string                       { panic(0) }
func (*SubjectVersion) ProtoMessage()                        { panic(0) }
func (*SubjectVersion) ProtoReflect() protoreflect.Message   { panic(0) }
func (*SubjectVersion) Descriptor() ([]byte, []int)          { panic(0) }
func (*SubjectVersion) GetVersion() int32                    { panic(0) }
func (*SubjectVersion) GetId() int32                         { panic(0) }
func (*SubjectVersion) GetOutsideId() int32                  { panic(0) }
func (*SubjectVersion) GetDeleted() bool                     { panic(0) }
func (*SubjectVersion) GetReferences() []*schemapb.Reference { panic(0) }
func (*SubjectVersion) GetPayer() string                     { panic(0) }

type SubmitSchemaRequest struct {
	Asker     *SchemaAsker
	Action    SchemaAction
	Subject   string
	Bundle    *schemapb.Bundle
	Normalize bool
	Deleted   bool
	Version   int32
	Breaking  string
	Topic     *string
	Shared    bool
	_         func() // unexported fields, which can't be compared
}

func (*SubmitSchemaRequest) Reset()                             { panic(0) }
func (*SubmitSchemaRequest) String() string                     { panic(0) }
func (*SubmitSchemaRequest) ProtoMessage()                      { panic(0) }
func (*SubmitSchemaRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*SubmitSchemaRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*SubmitSchemaRequest) GetAsker() *SchemaAsker             { panic(0) }
func (*SubmitSchemaRequest) GetAction() SchemaAction            { panic(0) }
func (*SubmitSchemaRequest) GetSubject() string                 { panic(0) }
func (*SubmitSchemaRequest) GetBundle() *schemapb.Bundle        { panic(0) }
func (*SubmitSchemaRequest) GetNormalize() bool                 { panic(0) }
func (*SubmitSchemaRequest) GetDeleted() bool                   { panic(0) }
func (*SubmitSchemaRequest) GetVersion() int32                  { panic(0) }
func (*SubmitSchemaRequest) GetBreaking() string                { panic(0) }
func (*SubmitSchemaRequest) GetTopic() string                   { panic(0) }
func (*SubmitSchemaRequest) GetShared() bool                    { panic(0) }

type SubmitSchemaResponse struct {
	Refusal   *SchemaRefusal
	Subject   *Subject
	Bundle    *schemapb.Bundle
	Added     bool
	Conflicts []string
	Breaks    []string
	Shared    bool
	_         func() // unexported fields, which can't be compared
}

func (*SubmitSchemaResponse) Reset()                             { panic(0) }
func (*SubmitSchemaResponse) String() string                     { panic(0) }
func (*SubmitSchemaResponse) ProtoMessage()                      { panic(0) }
func (*SubmitSchemaResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*SubmitSchemaResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*SubmitSchemaResponse) GetRefusal() *SchemaRefusal         { panic(0) }
func (*SubmitSchemaResponse) GetSubject() *Subject               { panic(0) }
func (*SubmitSchemaResponse) GetBundle() *schemapb.Bundle        { panic(0) }
func (*SubmitSchemaResponse) GetAdded() bool                     { panic(0) }
func (*SubmitSchemaResponse) GetConflicts() []string             { panic(0) }
func (*SubmitSchemaResponse) GetBreaks() []string                { panic(0) }
func (*SubmitSchemaResponse) GetShared() bool                    { panic(0) }

type SubscribedTopic struct {
	Id         []byte
	Name       string
	Partitions int32
	_          func() // unexported fields, which can't be compared
}

func (*SubscribedTopic) Reset()                             { panic(0) }
func (*SubscribedTopic) String() string                     { panic(0) }
func (*SubscribedTopic) ProtoMessage()                      { panic(0) }
func (*SubscribedTopic) ProtoReflect() protoreflect.Message { panic(0) }
func (*SubscribedTopic) Descriptor() ([]byte, []int)        { panic(0) }
func (*SubscribedTopic) GetId() []byte                      { panic(0) }
func (*SubscribedTopic) GetName() string                    { panic(0) }
func (*SubscribedTopic) GetPartitions() int32               { panic(0) }

type SubscribedTopics struct {
	Topics  []uint64
	Unknown bool
	_       func() // unexported fields, which can't be compared
}

func (*SubscribedTopics) Reset()                             { panic(0) }
func (*SubscribedTopics) String() string                     { panic(0) }
func (*SubscribedTopics) ProtoMessage()                      { panic(0) }
func (*SubscribedTopics) ProtoReflect() protoreflect.Message { panic(0) }
func (*SubscribedTopics) Descriptor() ([]byte, []int)        { panic(0) }
func (*SubscribedTopics) GetTopics() []uint64                { panic(0) }
func (*SubscribedTopics) GetUnknown() bool                   { panic(0) }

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
	AgentGroup   string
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
func (*SyncGroupCommand) GetAgentGroup() string              { panic(0) }

type Table struct {
	Number       uint64
	Uuid         []byte
	TopicId      []byte
	Topic        string
	Share        string
	Settings     *TableSettings
	Created      int64
	Dropped      int64
	Commit       *TableCommit
	Partitions   []*TablePartition
	Committed    int64
	Complete     int64
	Backlog      bool
	Fault        string
	FailingSince int64
	Tried        int64
	Maintained   int64
	Appends      int32
	Swept        int64
	Garbage      []*TableGarbage
	Namespace    string
	Name         string
	_            func() // unexported fields, which can't be compared
}

func (*Table) Reset()                             { panic(0) }
func (*Table) String() string                     { panic(0) }
func (*Table) ProtoMessage()                      { panic(0) }
func (*Table) ProtoReflect() protoreflect.Message { panic(0) }
func (*Table) Descriptor() ([]byte, []int)        { panic(0) }
func (*Table) GetNumber() uint64                  { panic(0) }
func (*Table) GetUuid() []byte                    { panic(0) }
func (*Table) GetTopicId() []byte                 { panic(0) }
func (*Table) GetTopic() string                   { panic(0) }
func (*Table) GetShare() string                   { panic(0) }
func (*Table) GetSettings() *TableSettings        { panic(0) }
func (*Table) GetCreated() int64                  { panic(0) }
func (*Table) GetDropped() int64                  { panic(0) }
func (*Table) GetCommit() *TableCommit            { panic(0) }
func (*Table) GetPartitions() []*TablePartition   { panic(0) }
func (*Table) GetCommitted() int64                { panic(0) }
func (*Table) GetComplete() int64                 { panic(0) }
func (*Table) GetBacklog() bool                   { panic(0) }
func (*Table) GetFault() string                   { panic(0) }
func (*Table) GetFailingSince() int64             { panic(0) }
func (*Table) GetTried() int64                    { panic(0) }
func (*Table) GetMaintained() int64               { panic(0) }
func (*Table) GetAppends() int32                  { panic(0) }
func (*Table) GetSwept() int64                    { panic(0) }
func (*Table) GetGarbage() []*TableGarbage        { panic(0) }
func (*Table) GetNamespace() string               { panic(0) }
func (*Table) GetName() string                    { panic(0) }

type TableCatalogServiceClient interface {
	AnnounceCatalog(ctx context.Context, in *AnnounceCatalogRequest, opts ...grpc.CallOption) (*AnnounceCatalogResponse, error)
	ChangeTableLogin(ctx context.Context, in *ChangeTableLoginRequest, opts ...grpc.CallOption) (*ChangeTableLoginResponse, error)
	GrantedTables(ctx context.Context, in *GrantedTablesRequest, opts ...grpc.CallOption) (*GrantedTablesResponse, error)
	IssueTableToken(ctx context.Context, in *IssueTableTokenRequest, opts ...grpc.CallOption) (*IssueTableTokenResponse, error)
	ListTableLogins(ctx context.Context, in *ListTableLoginsRequest, opts ...grpc.CallOption) (*ListTableLoginsResponse, error)
}

type TableCatalogServiceServer interface {
	AnnounceCatalog(context.Context, *AnnounceCatalogRequest) (*AnnounceCatalogResponse, error)
	ChangeTableLogin(context.Context, *ChangeTableLoginRequest) (*ChangeTableLoginResponse, error)
	GrantedTables(context.Context, *GrantedTablesRequest) (*GrantedTablesResponse, error)
	IssueTableToken(context.Context, *IssueTableTokenRequest) (*IssueTableTokenResponse, error)
	ListTableLogins(context.Context, *ListTableLoginsRequest) (*ListTableLoginsResponse, error)
	mustEmbedUnimplementedTableCatalogServiceServer()
}

const TableCatalogService_AnnounceCatalog_FullMethodName = "/isthmus.control.v1.TableCatalogService/AnnounceCatalog"

const TableCatalogService_ChangeTableLogin_FullMethodName = "/isthmus.control.v1.TableCatalogService/ChangeTableLogin"

const TableCatalogService_GrantedTables_FullMethodName = "/isthmus.control.v1.TableCatalogService/GrantedTables"

const TableCatalogService_IssueTableToken_FullMethodName = "/isthmus.control.v1.TableCatalogService/IssueTableToken"

const TableCatalogService_ListTableLogins_FullMethodName = "/isthmus.control.v1.TableCatalogService/ListTableLogins"

var TableCatalogService_ServiceDesc grpc.ServiceDesc

type TableColumn struct {
	Name   string
	Type   string
	Source string
	_      func() // unexported fields, which can't be compared
}

func (*TableColumn) Reset()                             { panic(0) }
func (*TableColumn) String() string                     { panic(0) }
func (*TableColumn) ProtoMessage()                      { panic(0) }
func (*TableColumn) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableColumn) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableColumn) GetName() string                    { panic(0) }
func (*TableColumn) GetType() string                    { panic(0) }
func (*TableColumn) GetSource() string                  { panic(0) }

type TableCommit struct {
	Pointer string
	Columns []*TableColumn
	Rows    int64
	Errors  int64
	Files   int64
	Bytes   int64
	Version int32
	_       func() // unexported fields, which can't be compared
}

func (*TableCommit) Reset()                             { panic(0) }
func (*TableCommit) String() string                     { panic(0) }
func (*TableCommit) ProtoMessage()                      { panic(0) }
func (*TableCommit) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableCommit) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableCommit) GetPointer() string                 { panic(0) }
func (*TableCommit) GetColumns() []*TableColumn         { panic(0) }
func (*TableCommit) GetRows() int64                     { panic(0) }
func (*TableCommit) GetErrors() int64                   { panic(0) }
func (*TableCommit) GetFiles() int64                    { panic(0) }
func (*TableCommit) GetBytes() int64                    { panic(0) }
func (*TableCommit) GetVersion() int32                  { panic(0) }

type TableGarbage struct {
	Since int64
	Names []string
	_     func() // unexported fields, which can't be compared
}

func (*TableGarbage) Reset()                             { panic(0) }
func (*TableGarbage) String() string                     { panic(0) }
func (*TableGarbage) ProtoMessage()                      { panic(0) }
func (*TableGarbage) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableGarbage) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableGarbage) GetSince() int64                    { panic(0) }
func (*TableGarbage) GetNames() []string                 { panic(0) }

type TableLogin struct {
	Id        string
	Hash      []byte
	ChangedBy string
	Changed   int64
	LastUsed  int64
	_         func() // unexported fields, which can't be compared
}

func (*TableLogin) Reset()                             { panic(0) }
func (*TableLogin) String() string                     { panic(0) }
func (*TableLogin) ProtoMessage()                      { panic(0) }
func (*TableLogin) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableLogin) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableLogin) GetId() string                      { panic(0) }
func (*TableLogin) GetHash() []byte                    { panic(0) }
func (*TableLogin) GetChangedBy() string               { panic(0) }
func (*TableLogin) GetChanged() int64                  { panic(0) }
func (*TableLogin) GetLastUsed() int64                 { panic(0) }

type TableLoginCommand struct {
	Change   *ChangeTableLoginRequest
	Identity string
	_        func() // unexported fields, which can't be compared
}

func (*TableLoginCommand) Reset()                              { panic(0) }
func (*TableLoginCommand) String() string                      { panic(0) }
func (*TableLoginCommand) ProtoMessage()                       { panic(0) }
func (*TableLoginCommand) ProtoReflect() protoreflect.Message  { panic(0) }
func (*TableLoginCommand) Descriptor() ([]byte, []int)         { panic(0) }
func (*TableLoginCommand) GetChange() *ChangeTableLoginRequest { panic(0) }
func (*TableLoginCommand) GetIdentity() string                 { panic(0) }

type TablePartition struct {
	First   int64
	Next    int64
	Deleted int64
	Erased  int64
	Missed  int64
	_       func() // unexported fields, which can't be compared
}

func (*TablePartition) Reset()                             { panic(0) }
func (*TablePartition) String() string                     { panic(0) }
func (*TablePartition) ProtoMessage()                      { panic(0) }
func (*TablePartition) ProtoReflect() protoreflect.Message { panic(0) }
func (*TablePartition) Descriptor() ([]byte, []int)        { panic(0) }
func (*TablePartition) GetFirst() int64                    { panic(0) }
func (*TablePartition) GetNext() int64                     { panic(0) }
func (*TablePartition) GetDeleted() int64                  { panic(0) }
func (*TablePartition) GetErased() int64                   { panic(0) }
func (*TablePartition) GetMissed() int64                   { panic(0) }

type TableResult struct {
	Number      uint64
	FromPointer string
	FromNext    []int64
	Commit      *TableCommit
	Partitions  []*TablePartition
	Garbage     []string
	Deleted     int32
	Fault       string
	Backlog     bool
	Maintained  bool
	Swept       bool
	Purged      bool
	_           func() // unexported fields, which can't be compared
}

func (*TableResult) Reset()                             { panic(0) }
func (*TableResult) String() string                     { panic(0) }
func (*TableResult) ProtoMessage()                      { panic(0) }
func (*TableResult) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableResult) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableResult) GetNumber() uint64                  { panic(0) }
func (*TableResult) GetFromPointer() string             { panic(0) }
func (*TableResult) GetFromNext() []int64               { panic(0) }
func (*TableResult) GetCommit() *TableCommit            { panic(0) }
func (*TableResult) GetPartitions() []*TablePartition   { panic(0) }
func (*TableResult) GetGarbage() []string               { panic(0) }
func (*TableResult) GetDeleted() int32                  { panic(0) }
func (*TableResult) GetFault() string                   { panic(0) }
func (*TableResult) GetBacklog() bool                   { panic(0) }
func (*TableResult) GetMaintained() bool                { panic(0) }
func (*TableResult) GetSwept() bool                     { panic(0) }
func (*TableResult) GetPurged() bool                    { panic(0) }

type TableRoleGrants struct {
	Group   string
	RoleArn string
	Grants  []*Grant
	_       func() // unexported fields, which can't be compared
}

func (*TableRoleGrants) Reset()                             { panic(0) }
func (*TableRoleGrants) String() string                     { panic(0) }
func (*TableRoleGrants) ProtoMessage()                      { panic(0) }
func (*TableRoleGrants) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableRoleGrants) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableRoleGrants) GetGroup() string                   { panic(0) }
func (*TableRoleGrants) GetRoleArn() string                 { panic(0) }
func (*TableRoleGrants) GetGrants() []*Grant                { panic(0) }

type TableRolesCheck struct {
	Share string
	Fault string
	_     func() // unexported fields, which can't be compared
}

func (*TableRolesCheck) Reset()                             { panic(0) }
func (*TableRolesCheck) String() string                     { panic(0) }
func (*TableRolesCheck) ProtoMessage()                      { panic(0) }
func (*TableRolesCheck) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableRolesCheck) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableRolesCheck) GetShare() string                   { panic(0) }
func (*TableRolesCheck) GetFault() string                   { panic(0) }

type TableRolesRequest struct {
	Session uint64
	Checks  []*TableRolesCheck
	_       func() // unexported fields, which can't be compared
}

func (*TableRolesRequest) Reset()                             { panic(0) }
func (*TableRolesRequest) String() string                     { panic(0) }
func (*TableRolesRequest) ProtoMessage()                      { panic(0) }
func (*TableRolesRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableRolesRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableRolesRequest) GetSession() uint64                 { panic(0) }
func (*TableRolesRequest) GetChecks() []*TableRolesCheck      { panic(0) }

type TableRolesResponse struct {
	Shares []*ShareTableRoles
	_      func() // unexported fields, which can't be compared
}

func (*TableRolesResponse) Reset()                             { panic(0) }
func (*TableRolesResponse) String() string                     { panic(0) }
func (*TableRolesResponse) ProtoMessage()                      { panic(0) }
func (*TableRolesResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableRolesResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableRolesResponse) GetShares() []*ShareTableRoles      { panic(0) }

type TableRolesServiceClient interface {
	TableRoles(ctx context.Context, in *TableRolesRequest, opts ...grpc.CallOption) (*TableRolesResponse, error)
}

type TableRolesServiceServer interface {
	TableRoles(context.Context, *TableRolesRequest) (*TableRolesResponse, error)
	mustEmbedUnimplementedTableRolesServiceServer()
}

var TableRolesService_ServiceDesc grpc.ServiceDesc

const TableRolesService_TableRoles_FullMethodName = "/isthmus.control.v1.TableRolesService/TableRoles"

type TableSettings struct {
	Format      string
	FreshnessMs int64
	RetentionMs int64
	Columns     []*TableColumn
	Layout      string
	_           func() // unexported fields, which can't be compared
}

func (*TableSettings) Decode() table.Settings             { panic(0) }
func (*TableSettings) Reset()                             { panic(0) }
func (*TableSettings) String() string                     { panic(0) }
func (*TableSettings) ProtoMessage()                      { panic(0) }
func (*TableSettings) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableSettings) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableSettings) GetFormat() string                  { panic(0) }
func (*TableSettings) GetFreshnessMs() int64              { panic(0) }
func (*TableSettings) GetRetentionMs() int64              { panic(0) }
func (*TableSettings) GetColumns() []*TableColumn         { panic(0) }
func (*TableSettings) GetLayout() string                  { panic(0) }

type TableStatus struct {
	Table     *Table
	Location  string
	Waiting   int64
	WaitingMs int64
	Missed    int64
	HasWorker bool
	_         func() // unexported fields, which can't be compared
}

func (*TableStatus) Reset()                             { panic(0) }
func (*TableStatus) String() string                     { panic(0) }
func (*TableStatus) ProtoMessage()                      { panic(0) }
func (*TableStatus) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableStatus) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableStatus) GetTable() *Table                   { panic(0) }
func (*TableStatus) GetLocation() string                { panic(0) }
func (*TableStatus) GetWaiting() int64                  { panic(0) }
func (*TableStatus) GetWaitingMs() int64                { panic(0) }
func (*TableStatus) GetMissed() int64                   { panic(0) }
func (*TableStatus) GetHasWorker() bool                 { panic(0) }

type TableWork struct {
	Number          uint64
	Uuid            []byte
	Topic           string
	TopicId         []byte
	Prefix          string
	Location        string
	Settings        *TableSettings
	Pointer         string
	Partitions      []*TablePartition
	Plans           []*PartitionPlan
	Maintain        bool
	Sweep           bool
	Purge           bool
	WithoutRegistry bool
	Delete          []string
	_               func() // unexported fields, which can't be compared
}

func (*TableWork) Reset()                             { panic(0) }
func (*TableWork) String() string                     { panic(0) }
func (*TableWork) ProtoMessage()                      { panic(0) }
func (*TableWork) ProtoReflect() protoreflect.Message { panic(0) }
func (*TableWork) Descriptor() ([]byte, []int)        { panic(0) }
func (*TableWork) GetNumber() uint64                  { panic(0) }
func (*TableWork) GetUuid() []byte                    { panic(0) }
func (*TableWork) GetTopic() string                   { panic(0) }
func (*TableWork) GetTopicId() []byte                 { panic(0) }
func (*TableWork) GetPrefix() string                  { panic(0) }
func (*TableWork) GetLocation() string                { panic(0) }
func (*TableWork) GetSettings() *TableSettings        { panic(0) }
func (*TableWork) GetPointer() string                 { panic(0) }
func (*TableWork) GetPartitions() []*TablePartition   { panic(0) }
func (*TableWork) GetPlans() []*PartitionPlan         { panic(0) }
func (*TableWork) GetMaintain() bool                  { panic(0) }
func (*TableWork) GetSweep() bool                     { panic(0) }
func (*TableWork) GetPurge() bool                     { panic(0) }
func (*TableWork) GetWithoutRegistry() bool           { panic(0) }
func (*TableWork) GetDelete() []string                { panic(0) }

type TablesCommand struct {
	Op       isTablesCommand_Op
	Identity string
	Uuid     []byte
	_        func() // unexported fields, which can't be compared
}

func (*TablesCommand) Reset()                             { panic(0) }
func (*TablesCommand) String() string                     { panic(0) }
func (*TablesCommand) ProtoMessage()                      { panic(0) }
func (*TablesCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*TablesCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*TablesCommand) GetOp() isTablesCommand_Op          { panic(0) }
func (*TablesCommand) GetChange() *ChangeTableRequest     { panic(0) }
func (*TablesCommand) GetFinish() *FinishTablesRequest    { panic(0) }
func (*TablesCommand) GetIdentity() string                { panic(0) }
func (*TablesCommand) GetUuid() []byte                    { panic(0) }

type TablesCommand_Change struct {
	Change *ChangeTableRequest
}

type TablesCommand_Finish struct {
	Finish *FinishTablesRequest
}

type TablesServiceClient interface {
	ChangeTable(ctx context.Context, in *ChangeTableRequest, opts ...grpc.CallOption) (*ChangeTableResponse, error)
	FinishTables(ctx context.Context, in *FinishTablesRequest, opts ...grpc.CallOption) (*FinishTablesResponse, error)
	LeaseTables(ctx context.Context, in *LeaseTablesRequest, opts ...grpc.CallOption) (*LeaseTablesResponse, error)
	ListTables(ctx context.Context, in *ListTablesRequest, opts ...grpc.CallOption) (*ListTablesResponse, error)
}

type TablesServiceServer interface {
	ChangeTable(context.Context, *ChangeTableRequest) (*ChangeTableResponse, error)
	FinishTables(context.Context, *FinishTablesRequest) (*FinishTablesResponse, error)
	LeaseTables(context.Context, *LeaseTablesRequest) (*LeaseTablesResponse, error)
	ListTables(context.Context, *ListTablesRequest) (*ListTablesResponse, error)
	mustEmbedUnimplementedTablesServiceServer()
}

const TablesService_ChangeTable_FullMethodName = "/isthmus.control.v1.TablesService/ChangeTable"

const TablesService_FinishTables_FullMethodName = "/isthmus.control.v1.TablesService/FinishTables"

const TablesService_LeaseTables_FullMethodName = "/isthmus.control.v1.TablesService/LeaseTables"

const TablesService_ListTables_FullMethodName = "/isthmus.control.v1.TablesService/ListTables"

var TablesService_ServiceDesc grpc.ServiceDesc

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

const TaskKind_TASK_KIND_TABLES TaskKind = 5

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

func TokenAudience(ofIssuer string, cluster string, group string) string { panic(0) }

type TokenIssuer struct {
	Name        string
	Groups      []string
	Url         string
	KeysUrl     string
	Audience    string
	NameClaim   string
	Conditions  []*ClaimCondition
	SharedNames bool
	_           func() // unexported fields, which can't be compared
}

func (*TokenIssuer) Reset()                             { panic(0) }
func (*TokenIssuer) String() string                     { panic(0) }
func (*TokenIssuer) ProtoMessage()                      { panic(0) }
func (*TokenIssuer) ProtoReflect() protoreflect.Message { panic(0) }
func (*TokenIssuer) Descriptor() ([]byte, []int)        { panic(0) }
func (*TokenIssuer) GetName() string                    { panic(0) }
func (*TokenIssuer) GetGroups() []string                { panic(0) }
func (*TokenIssuer) GetUrl() string                     { panic(0) }
func (*TokenIssuer) GetKeysUrl() string                 { panic(0) }
func (*TokenIssuer) GetAudience() string                { panic(0) }
func (*TokenIssuer) GetNameClaim() string               { panic(0) }
func (*TokenIssuer) GetConditions() []*ClaimCondition   { panic(0) }
func (*TokenIssuer) GetSharedNames() bool               { panic(0) }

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
	Trimmed           bool
	Erasing           int64
	Contract          bool
	Registry          string
	Expiring          *Expiring
	Mirror            bool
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
func (*Topic) GetTrimmed() bool                   { panic(0) }
func (*Topic) GetErasing() int64                  { panic(0) }
func (*Topic) GetContract() bool                  { panic(0) }
func (*Topic) GetRegistry() string                { panic(0) }
func (*Topic) GetExpiring() *Expiring             { panic(0) }
func (*Topic) GetMirror() bool                    { panic(0) }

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

type TopicHistory struct {
	BytesIn  []int64
	BytesOut []int64
	_        func() // unexported fields, which can't be compared
}

func (*TopicHistory) Reset()                             { panic(0) }
func (*TopicHistory) String() string                     { panic(0) }
func (*TopicHistory) ProtoMessage()                      { panic(0) }
func (*TopicHistory) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicHistory) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicHistory) GetBytesIn() []int64                { panic(0) }
func (*TopicHistory) GetBytesOut() []int64               { panic(0) }

type TopicSchema struct {
	Id          int32
	OutsideId   int32
	Key         bool
	Used        bool
	Compared    bool
	Payer       string
	OutsideGuid []byte
	_           func() // unexported fields, which can't be compared
}

func (*TopicSchema) Reset()                             { panic(0) }
func (*TopicSchema) String() string                     { panic(0) }
func (*TopicSchema) ProtoMessage()                      { panic(0) }
func (*TopicSchema) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicSchema) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicSchema) GetId() int32                       { panic(0) }
func (*TopicSchema) GetOutsideId() int32                { panic(0) }
func (*TopicSchema) GetKey() bool                       { panic(0) }
func (*TopicSchema) GetUsed() bool                      { panic(0) }
func (*TopicSchema) GetCompared() bool                  { panic(0) }
func (*TopicSchema) GetPayer() string                   { panic(0) }
func (*TopicSchema) GetOutsideGuid() []byte             { panic(0) }

type TopicSchemas struct {
	TopicId       []byte
	Topic         string
	Share         string
	Schemas       []*TopicSchema
	Breaks        []*SchemaBreak
	Wanted        []*WantedSchema
	Contract      bool
	ListFields    bool
	Registry      string
	RegistryGroup string
	Promoted      bool
	Importing     bool
	RegistryFault string
	Latest        int32
	Fields        []*schemapb.Field
	Record        string
	Type          string
	Words         *FieldWords
	AwaitsSchema  bool
	_             func() // unexported fields, which can't be compared
}

func (*TopicSchemas) Reset()                             { panic(0) }
func (*TopicSchemas) String() string                     { panic(0) }
func (*TopicSchemas) ProtoMessage()                      { panic(0) }
func (*TopicSchemas) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicSchemas) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicSchemas) GetTopicId() []byte                 { panic(0) }
func (*TopicSchemas) GetTopic() string                   { panic(0) }
func (*TopicSchemas) GetShare() string                   { panic(0) }
func (*TopicSchemas) GetSchemas() []*TopicSchema         { panic(0) }
func (*TopicSchemas) GetBreaks() []*SchemaBreak          { panic(0) }
func (*TopicSchemas) GetWanted() []*WantedSchema         { panic(0) }
func (*TopicSchemas) GetContract() bool                  { panic(0) }
func (*TopicSchemas) GetListFields() bool                { panic(0) }
func (*TopicSchemas) GetRegistry() string                { panic(0) }
func (*TopicSchemas) GetRegistryGroup() string           { panic(0) }
func (*TopicSchemas) GetPromoted() bool                  { panic(0) }
func (*TopicSchemas) GetImporting() bool                 { panic(0) }
func (*TopicSchemas) GetRegistryFault() string           { panic(0) }
func (*TopicSchemas) GetLatest() int32                   { panic(0) }
func (*TopicSchemas) GetFields() []*schemapb.Field       { panic(0) }
func (*TopicSchemas) GetRecord() string                  { panic(0) }
func (*TopicSchemas) GetType() string                    { panic(0) }
func (*TopicSchemas) GetWords() *FieldWords              { panic(0) }
func (*TopicSchemas) GetAwaitsSchema() bool              { panic(0) }

type TopicUser struct {
	Group     string
	Principal string
	Access    string
	Reason    string
	OnlyFrom  []string
	NotFrom   []string
	_         func() // unexported fields, which can't be compared
}

func (*TopicUser) Reset()                             { panic(0) }
func (*TopicUser) String() string                     { panic(0) }
func (*TopicUser) ProtoMessage()                      { panic(0) }
func (*TopicUser) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicUser) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicUser) GetGroup() string                   { panic(0) }
func (*TopicUser) GetPrincipal() string               { panic(0) }
func (*TopicUser) GetAccess() string                  { panic(0) }
func (*TopicUser) GetReason() string                  { panic(0) }
func (*TopicUser) GetOnlyFrom() []string              { panic(0) }
func (*TopicUser) GetNotFrom() []string               { panic(0) }

type TopicUsersRequest struct {
	Topic string
	Group string
	_     func() // unexported fields, which can't be compared
}

func (*TopicUsersRequest) Reset()                             { panic(0) }
func (*TopicUsersRequest) String() string                     { panic(0) }
func (*TopicUsersRequest) ProtoMessage()                      { panic(0) }
func (*TopicUsersRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicUsersRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicUsersRequest) GetTopic() string                   { panic(0) }
func (*TopicUsersRequest) GetGroup() string                   { panic(0) }

type TopicUsersResponse struct {
	Users []*TopicUser
	_     func() // unexported fields, which can't be compared
}

func (*TopicUsersResponse) Reset()                             { panic(0) }
func (*TopicUsersResponse) String() string                     { panic(0) }
func (*TopicUsersResponse) ProtoMessage()                      { panic(0) }
func (*TopicUsersResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicUsersResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicUsersResponse) GetUsers() []*TopicUser             { panic(0) }

type TopicsRequest struct {
	Session      uint64
	All          bool
	Names        []string
	Ids          [][]byte
	Create       bool
	FeatureLevel uint32
	Erasing      bool
	Expiring     *Retention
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
func (*TopicsRequest) GetErasing() bool                   { panic(0) }
func (*TopicsRequest) GetExpiring() *Retention            { panic(0) }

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

type TopicsUpdate struct {
	Version  *TopicsVersion
	Changed  []*Topic
	Complete bool
	_        func() // unexported fields, which can't be compared
}

func (*TopicsUpdate) Reset()                             { panic(0) }
func (*TopicsUpdate) String() string                     { panic(0) }
func (*TopicsUpdate) ProtoMessage()                      { panic(0) }
func (*TopicsUpdate) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicsUpdate) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicsUpdate) GetVersion() *TopicsVersion         { panic(0) }
func (*TopicsUpdate) GetChanged() []*Topic               { panic(0) }
func (*TopicsUpdate) GetComplete() bool                  { panic(0) }

type TopicsVersion struct {
	Term    uint64
	Changes uint64
	_       func() // unexported fields, which can't be compared
}

func (*TopicsVersion) Reset()                             { panic(0) }
func (*TopicsVersion) String() string                     { panic(0) }
func (*TopicsVersion) ProtoMessage()                      { panic(0) }
func (*TopicsVersion) ProtoReflect() protoreflect.Message { panic(0) }
func (*TopicsVersion) Descriptor() ([]byte, []int)        { panic(0) }
func (*TopicsVersion) GetTerm() uint64                    { panic(0) }
func (*TopicsVersion) GetChanges() uint64                 { panic(0) }

type TrafficServiceClient interface {
	Flows(ctx context.Context, in *FlowsRequest, opts ...grpc.CallOption) (*FlowsResponse, error)
	History(ctx context.Context, in *HistoryRequest, opts ...grpc.CallOption) (*HistoryResponse, error)
	Readers(ctx context.Context, in *ReadersRequest, opts ...grpc.CallOption) (*ReadersResponse, error)
}

type TrafficServiceServer interface {
	Flows(context.Context, *FlowsRequest) (*FlowsResponse, error)
	History(context.Context, *HistoryRequest) (*HistoryResponse, error)
	Readers(context.Context, *ReadersRequest) (*ReadersResponse, error)
	mustEmbedUnimplementedTrafficServiceServer()
}

const TrafficService_Flows_FullMethodName = "/isthmus.control.v1.TrafficService/Flows"

const TrafficService_History_FullMethodName = "/isthmus.control.v1.TrafficService/History"

const TrafficService_Readers_FullMethodName = "/isthmus.control.v1.TrafficService/Readers"

var TrafficService_ServiceDesc grpc.ServiceDesc

type TransactionsRequest struct {
	Session         uint64
	Producers       []*Producer
	TransactionalId *string
	_               func() // unexported fields, which can't be compared
}

func (*TransactionsRequest) Reset()                             { panic(0) }
func (*TransactionsRequest) String() string                     { panic(0) }
func (*TransactionsRequest) ProtoMessage()                      { panic(0) }
func (*TransactionsRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*TransactionsRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*TransactionsRequest) GetSession() uint64                 { panic(0) }
func (*TransactionsRequest) GetProducers() []*Producer          { panic(0) }
func (*TransactionsRequest) GetTransactionalId() string         { panic(0) }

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

type UncheckedRequest struct {
	Session uint64
	Skip    []string
	_       func() // unexported fields, which can't be compared
}

func (*UncheckedRequest) Reset()                             { panic(0) }
func (*UncheckedRequest) String() string                     { panic(0) }
func (*UncheckedRequest) ProtoMessage()                      { panic(0) }
func (*UncheckedRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*UncheckedRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*UncheckedRequest) GetSession() uint64                 { panic(0) }
func (*UncheckedRequest) GetSkip() []string                  { panic(0) }

type UncheckedResponse struct {
	Objects []*Object
	Slots   []uint32
	_       func() // unexported fields, which can't be compared
}

func (*UncheckedResponse) Reset()                             { panic(0) }
func (*UncheckedResponse) String() string                     { panic(0) }
func (*UncheckedResponse) ProtoMessage()                      { panic(0) }
func (*UncheckedResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*UncheckedResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*UncheckedResponse) GetObjects() []*Object              { panic(0) }
func (*UncheckedResponse) GetSlots() []uint32                 { panic(0) }

type UnimplementedAclsServiceServer struct {
}

func (UnimplementedAclsServiceServer) ListClientRules(context.Context, *ListClientRulesRequest) (*ListClientRulesResponse, error) {
	panic(0)
}
func (UnimplementedAclsServiceServer) ChangeClientRules(context.Context, *ChangeClientRulesRequest) (*ChangeClientRulesResponse, error) {
	panic(0)
}
func (UnimplementedAclsServiceServer) CheckClient(context.Context, *CheckClientRequest) (*CheckClientResponse, error) {
	panic(0)
}
func (UnimplementedAclsServiceServer) TopicUsers(context.Context, *TopicUsersRequest) (*TopicUsersResponse, error) {
	panic(0)
}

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

type UnimplementedFilesServiceServer struct {
}

func (UnimplementedFilesServiceServer) FileFacts(context.Context, *FileFactsRequest) (*FileFactsResponse, error) {
	panic(0)
}
func (UnimplementedFilesServiceServer) CheckChanges(context.Context, *CheckChangesRequest) (*CheckChangesResponse, error) {
	panic(0)
}
func (UnimplementedFilesServiceServer) SetLabels(context.Context, *SetLabelsRequest) (*SetLabelsResponse, error) {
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
func (UnimplementedIndexServiceServer) Unreadable(context.Context, *UnreadableRequest) (*UnreadableResponse, error) {
	panic(0)
}

type UnimplementedInvitationsServiceServer struct {
}

func (UnimplementedInvitationsServiceServer) InviteAccount(context.Context, *InviteAccountRequest) (*InviteAccountResponse, error) {
	panic(0)
}
func (UnimplementedInvitationsServiceServer) Invitations(context.Context, *InvitationsRequest) (*InvitationsResponse, error) {
	panic(0)
}
func (UnimplementedInvitationsServiceServer) ChangeInvitations(context.Context, *ChangeInvitationsRequest) (*ChangeInvitationsResponse, error) {
	panic(0)
}
func (UnimplementedInvitationsServiceServer) BucketRole(context.Context, *BucketRoleRequest) (*BucketRoleResponse, error) {
	panic(0)
}
func (UnimplementedInvitationsServiceServer) GroupAccounts(context.Context, *GroupAccountsRequest) (*GroupAccountsResponse, error) {
	panic(0)
}
func (UnimplementedInvitationsServiceServer) AgentIssuers(context.Context, *AgentIssuersRequest) (*AgentIssuersResponse, error) {
	panic(0)
}
func (UnimplementedInvitationsServiceServer) ReadInvitation(context.Context, *ReadInvitationRequest) (*ReadInvitationResponse, error) {
	panic(0)
}
func (UnimplementedInvitationsServiceServer) AcceptInvitation(context.Context, *AcceptInvitationRequest) (*AcceptInvitationResponse, error) {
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
func (UnimplementedJobsServiceServer) Unchecked(context.Context, *UncheckedRequest) (*UncheckedResponse, error) {
	panic(0)
}
func (UnimplementedJobsServiceServer) Checked(context.Context, *CheckedRequest) (*CheckedResponse, error) {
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

type UnimplementedMirrorsServiceServer struct {
}

func (UnimplementedMirrorsServiceServer) ChangeMirror(context.Context, *ChangeMirrorRequest) (*ChangeMirrorResponse, error) {
	panic(0)
}
func (UnimplementedMirrorsServiceServer) ListMirrors(context.Context, *ListMirrorsRequest) (*ListMirrorsResponse, error) {
	panic(0)
}
func (UnimplementedMirrorsServiceServer) AskSource(context.Context, *AskSourceRequest) (*AskSourceResponse, error) {
	panic(0)
}
func (UnimplementedMirrorsServiceServer) PollMirrors(context.Context, *PollMirrorsRequest) (*PollMirrorsResponse, error) {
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

type UnimplementedRightsServiceServer struct {
}

func (UnimplementedRightsServiceServer) Rights(context.Context, *RightsRequest) (*RightsResponse, error) {
	panic(0)
}
func (UnimplementedRightsServiceServer) SignOn(context.Context, *SignOnRequest) (*SignOnResponse, error) {
	panic(0)
}
func (UnimplementedRightsServiceServer) SignOut(context.Context, *SignOutRequest) (*SignOutResponse, error) {
	panic(0)
}

type UnimplementedSchemasServiceServer struct {
}

func (UnimplementedSchemasServiceServer) FindSchema(context.Context, *FindSchemaRequest) (*FindSchemaResponse, error) {
	panic(0)
}
func (UnimplementedSchemasServiceServer) ListSubjects(context.Context, *ListSubjectsRequest) (*ListSubjectsResponse, error) {
	panic(0)
}
func (UnimplementedSchemasServiceServer) SubmitSchema(context.Context, *SubmitSchemaRequest) (*SubmitSchemaResponse, error) {
	panic(0)
}
func (UnimplementedSchemasServiceServer) ChangeSubject(context.Context, *ChangeSubjectRequest) (*ChangeSubjectResponse, error) {
	panic(0)
}
func (UnimplementedSchemasServiceServer) ListTopicSchemas(context.Context, *ListTopicSchemasRequest) (*ListTopicSchemasResponse, error) {
	panic(0)
}
func (UnimplementedSchemasServiceServer) AlterTopicSchemas(context.Context, *AlterTopicSchemasRequest) (*AlterTopicSchemasResponse, error) {
	panic(0)
}
func (UnimplementedSchemasServiceServer) CopySchema(context.Context, *CopySchemaRequest) (*CopySchemaResponse, error) {
	panic(0)
}
func (UnimplementedSchemasServiceServer) PollRegistries(context.Context, *PollRegistriesRequest) (*PollRegistriesResponse, error) {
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

type UnimplementedSharingServiceServer struct {
}

func (UnimplementedSharingServiceServer) Find(context.Context, *FindRequest) (*FindResponse, error) {
	panic(0)
}
func (UnimplementedSharingServiceServer) ListRequests(context.Context, *ListRequestsRequest) (*ListRequestsResponse, error) {
	panic(0)
}
func (UnimplementedSharingServiceServer) Reminders(context.Context, *RemindersRequest) (*RemindersResponse, error) {
	panic(0)
}
func (UnimplementedSharingServiceServer) Reviews(context.Context, *ReviewsRequest) (*ReviewsResponse, error) {
	panic(0)
}
func (UnimplementedSharingServiceServer) ChangeSharing(context.Context, *ChangeSharingRequest) (*ChangeSharingResponse, error) {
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
func (UnimplementedStatusServiceServer) Entries(*EntriesRequest, grpc.ServerStreamingServer[EntriesResponse]) error {
	panic(0)
}
func (UnimplementedStatusServiceServer) Activity(*ActivityRequest, grpc.ServerStreamingServer[ActivityResponse]) error {
	panic(0)
}
func (UnimplementedStatusServiceServer) Backup(*BackupRequest, grpc.ServerStreamingServer[BackupResponse]) error {
	panic(0)
}

type UnimplementedTableCatalogServiceServer struct {
}

func (UnimplementedTableCatalogServiceServer) ChangeTableLogin(context.Context, *ChangeTableLoginRequest) (*ChangeTableLoginResponse, error) {
	panic(0)
}
func (UnimplementedTableCatalogServiceServer) ListTableLogins(context.Context, *ListTableLoginsRequest) (*ListTableLoginsResponse, error) {
	panic(0)
}
func (UnimplementedTableCatalogServiceServer) AnnounceCatalog(context.Context, *AnnounceCatalogRequest) (*AnnounceCatalogResponse, error) {
	panic(0)
}
func (UnimplementedTableCatalogServiceServer) IssueTableToken(context.Context, *IssueTableTokenRequest) (*IssueTableTokenResponse, error) {
	panic(0)
}
func (UnimplementedTableCatalogServiceServer) GrantedTables(context.Context, *GrantedTablesRequest) (*GrantedTablesResponse, error) {
	panic(0)
}

type UnimplementedTableRolesServiceServer struct {
}

func (UnimplementedTableRolesServiceServer) TableRoles(context.Context, *TableRolesRequest) (*TableRolesResponse, error) {
	panic(0)
}

type UnimplementedTablesServiceServer struct {
}

func (UnimplementedTablesServiceServer) ChangeTable(context.Context, *ChangeTableRequest) (*ChangeTableResponse, error) {
	panic(0)
}
func (UnimplementedTablesServiceServer) ListTables(context.Context, *ListTablesRequest) (*ListTablesResponse, error) {
	panic(0)
}
func (UnimplementedTablesServiceServer) LeaseTables(context.Context, *LeaseTablesRequest) (*LeaseTablesResponse, error) {
	panic(0)
}
func (UnimplementedTablesServiceServer) FinishTables(context.Context, *FinishTablesRequest) (*FinishTablesResponse, error) {
	panic(0)
}

type UnimplementedTrafficServiceServer struct {
}

func (UnimplementedTrafficServiceServer) Flows(context.Context, *FlowsRequest) (*FlowsResponse, error) {
	panic(0)
}
func (UnimplementedTrafficServiceServer) History(context.Context, *HistoryRequest) (*HistoryResponse, error) {
	panic(0)
}
func (UnimplementedTrafficServiceServer) Readers(context.Context, *ReadersRequest) (*ReadersResponse, error) {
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

type UnimplementedUsersServiceServer struct {
}

func (UnimplementedUsersServiceServer) CheckLogins(context.Context, *CheckLoginsRequest) (*CheckLoginsResponse, error) {
	panic(0)
}
func (UnimplementedUsersServiceServer) Users(context.Context, *UsersRequest) (*UsersResponse, error) {
	panic(0)
}
func (UnimplementedUsersServiceServer) ChangeUsers(context.Context, *ChangeUsersRequest) (*ChangeUsersResponse, error) {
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
func (UnimplementedWallsServiceServer) Budgets(context.Context, *BudgetsRequest) (*BudgetsResponse, error) {
	panic(0)
}
func (UnimplementedWallsServiceServer) Access(context.Context, *AccessRequest) (*AccessResponse, error) {
	panic(0)
}
func (UnimplementedWallsServiceServer) Skip(context.Context, *SkipRequest) (*SkipResponse, error) {
	panic(0)
}

type UnreadableRequest struct {
	Session uint64
	Entry   *IndexEntry
	Fault   Fault
	_       func() // unexported fields, which can't be compared
}

func (*UnreadableRequest) Reset()                             { panic(0) }
func (*UnreadableRequest) String() string                     { panic(0) }
func (*UnreadableRequest) ProtoMessage()                      { panic(0) }
func (*UnreadableRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*UnreadableRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*UnreadableRequest) GetSession() uint64                 { panic(0) }
func (*UnreadableRequest) GetEntry() *IndexEntry              { panic(0) }
func (*UnreadableRequest) GetFault() Fault                    { panic(0) }

type UnreadableResponse struct {
	_ func() // unexported fields, which can't be compared
}

func (*UnreadableResponse) Reset()                             { panic(0) }
func (*UnreadableResponse) String() string                     { panic(0) }
func (*UnreadableResponse) ProtoMessage()                      { panic(0) }
func (*UnreadableResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*UnreadableResponse) Descriptor() ([]byte, []int)        { panic(0) }

type UnsafeAclsServiceServer interface{ mustEmbedUnimplementedAclsServiceServer() }

type UnsafeAuthServiceServer interface{ mustEmbedUnimplementedAuthServiceServer() }

type UnsafeDeletedTopicsServiceServer interface{ mustEmbedUnimplementedDeletedTopicsServiceServer() }

type UnsafeFilesServiceServer interface{ mustEmbedUnimplementedFilesServiceServer() }

type UnsafeIndexServiceServer interface{ mustEmbedUnimplementedIndexServiceServer() }

type UnsafeInvitationsServiceServer interface{ mustEmbedUnimplementedInvitationsServiceServer() }

type UnsafeJobsServiceServer interface{ mustEmbedUnimplementedJobsServiceServer() }

type UnsafeMembershipServiceServer interface{ mustEmbedUnimplementedMembershipServiceServer() }

type UnsafeMirrorsServiceServer interface{ mustEmbedUnimplementedMirrorsServiceServer() }

type UnsafeNodesServiceServer interface{ mustEmbedUnimplementedNodesServiceServer() }

type UnsafeRightsServiceServer interface{ mustEmbedUnimplementedRightsServiceServer() }

type UnsafeSchemasServiceServer interface{ mustEmbedUnimplementedSchemasServiceServer() }

type UnsafeSequencerServiceServer interface{ mustEmbedUnimplementedSequencerServiceServer() }

type UnsafeSharingServiceServer interface{ mustEmbedUnimplementedSharingServiceServer() }

type UnsafeStatusServiceServer interface{ mustEmbedUnimplementedStatusServiceServer() }

type UnsafeTableCatalogServiceServer interface{ mustEmbedUnimplementedTableCatalogServiceServer() }

type UnsafeTableRolesServiceServer interface{ mustEmbedUnimplementedTableRolesServiceServer() }

type UnsafeTablesServiceServer interface{ mustEmbedUnimplementedTablesServiceServer() }

type UnsafeTrafficServiceServer interface{ mustEmbedUnimplementedTrafficServiceServer() }

type UnsafeTunnelServiceServer interface{ mustEmbedUnimplementedTunnelServiceServer() }

type UnsafeUsersServiceServer interface{ mustEmbedUnimplementedUsersServiceServer() }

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

type User struct {
	Name        string
	Groups      []string
	Credentials []*ScramCredential
	CreatedBy   string
	Created     int64
	_           func() // unexported fields, which can't be compared
}

func (*User) Reset()                             { panic(0) }
func (*User) String() string                     { panic(0) }
func (*User) ProtoMessage()                      { panic(0) }
func (*User) ProtoReflect() protoreflect.Message { panic(0) }
func (*User) Descriptor() ([]byte, []int)        { panic(0) }
func (*User) GetName() string                    { panic(0) }
func (*User) GetGroups() []string                { panic(0) }
func (*User) GetCredentials() []*ScramCredential { panic(0) }
func (*User) GetCreatedBy() string               { panic(0) }
func (*User) GetCreated() int64                  { panic(0) }

type UserChange struct {
	Name    string
	Group   string
	Create  bool
	Delete  bool
	Groups  []string
	Set     []*ScramCredential
	Remove  []int32
	ByAgent bool
	_       func() // unexported fields, which can't be compared
}

func (*UserChange) Reset()                             { panic(0) }
func (*UserChange) String() string                     { panic(0) }
func (*UserChange) ProtoMessage()                      { panic(0) }
func (*UserChange) ProtoReflect() protoreflect.Message { panic(0) }
func (*UserChange) Descriptor() ([]byte, []int)        { panic(0) }
func (*UserChange) GetName() string                    { panic(0) }
func (*UserChange) GetGroup() string                   { panic(0) }
func (*UserChange) GetCreate() bool                    { panic(0) }
func (*UserChange) GetDelete() bool                    { panic(0) }
func (*UserChange) GetGroups() []string                { panic(0) }
func (*UserChange) GetSet() []*ScramCredential         { panic(0) }
func (*UserChange) GetRemove() []int32                 { panic(0) }
func (*UserChange) GetByAgent() bool                   { panic(0) }

type UsersChange struct {
	Change  isUsersChange_Change
	Replace bool
	_       func() // unexported fields, which can't be compared
}

func (*UsersChange) Reset()                             { panic(0) }
func (*UsersChange) String() string                     { panic(0) }
func (*UsersChange) ProtoMessage()                      { panic(0) }
func (*UsersChange) ProtoReflect() protoreflect.Message { panic(0) }
func (*UsersChange) Descriptor() ([]byte, []int)        { panic(0) }
func (*UsersChange) GetChange() isUsersChange_Change    { panic(0) }
func (*UsersChange) GetUser() *UserChange               { panic(0) }
func (*UsersChange) GetPutRule() *CertificateRule       { panic(0) }
func (*UsersChange) GetDeleteRule() string              { panic(0) }
func (*UsersChange) GetPutIssuer() *TokenIssuer         { panic(0) }
func (*UsersChange) GetDeleteIssuer() string            { panic(0) }
func (*UsersChange) GetReplace() bool                   { panic(0) }

type UsersChange_DeleteIssuer struct {
	DeleteIssuer string
}

type UsersChange_DeleteRule struct {
	DeleteRule string
}

type UsersChange_PutIssuer struct {
	PutIssuer *TokenIssuer
}

type UsersChange_PutRule struct {
	PutRule *CertificateRule
}

type UsersChange_User struct {
	User *UserChange
}

type UsersCommand struct {
	Change *UsersChange
	By     string
	_      func() // unexported fields, which can't be compared
}

func (*UsersCommand) Reset()                             { panic(0) }
func (*UsersCommand) String() string                     { panic(0) }
func (*UsersCommand) ProtoMessage()                      { panic(0) }
func (*UsersCommand) ProtoReflect() protoreflect.Message { panic(0) }
func (*UsersCommand) Descriptor() ([]byte, []int)        { panic(0) }
func (*UsersCommand) GetChange() *UsersChange            { panic(0) }
func (*UsersCommand) GetBy() string                      { panic(0) }

type UsersReport struct {
	Listeners          []*ListenerReport
	AuthoritiesVersion *uint64
	_                  func() // unexported fields, which can't be compared
}

func (*UsersReport) Reset()                             { panic(0) }
func (*UsersReport) String() string                     { panic(0) }
func (*UsersReport) ProtoMessage()                      { panic(0) }
func (*UsersReport) ProtoReflect() protoreflect.Message { panic(0) }
func (*UsersReport) Descriptor() ([]byte, []int)        { panic(0) }
func (*UsersReport) GetListeners() []*ListenerReport    { panic(0) }
func (*UsersReport) GetAuthoritiesVersion() uint64      { panic(0) }

type UsersRequest struct {
	Group string
	_     func() // unexported fields, which can't be compared
}

func (*UsersRequest) Reset()                             { panic(0) }
func (*UsersRequest) String() string                     { panic(0) }
func (*UsersRequest) ProtoMessage()                      { panic(0) }
func (*UsersRequest) ProtoReflect() protoreflect.Message { panic(0) }
func (*UsersRequest) Descriptor() ([]byte, []int)        { panic(0) }
func (*UsersRequest) GetGroup() string                   { panic(0) }

type UsersResponse struct {
	Users     []*User
	Rules     []*CertificateRule
	Issuers   []*TokenIssuer
	Listeners []*GroupListener
	Cluster   string
	_         func() // unexported fields, which can't be compared
}

func (*UsersResponse) Reset()                             { panic(0) }
func (*UsersResponse) String() string                     { panic(0) }
func (*UsersResponse) ProtoMessage()                      { panic(0) }
func (*UsersResponse) ProtoReflect() protoreflect.Message { panic(0) }
func (*UsersResponse) Descriptor() ([]byte, []int)        { panic(0) }
func (*UsersResponse) GetUsers() []*User                  { panic(0) }
func (*UsersResponse) GetRules() []*CertificateRule       { panic(0) }
func (*UsersResponse) GetIssuers() []*TokenIssuer         { panic(0) }
func (*UsersResponse) GetListeners() []*GroupListener     { panic(0) }
func (*UsersResponse) GetCluster() string                 { panic(0) }

type UsersServiceClient interface {
	ChangeUsers(ctx context.Context, in *ChangeUsersRequest, opts ...grpc.CallOption) (*ChangeUsersResponse, error)
	CheckLogins(ctx context.Context, in *CheckLoginsRequest, opts ...grpc.CallOption) (*CheckLoginsResponse, error)
	Users(ctx context.Context, in *UsersRequest, opts ...grpc.CallOption) (*UsersResponse, error)
}

type UsersServiceServer interface {
	ChangeUsers(context.Context, *ChangeUsersRequest) (*ChangeUsersResponse, error)
	CheckLogins(context.Context, *CheckLoginsRequest) (*CheckLoginsResponse, error)
	Users(context.Context, *UsersRequest) (*UsersResponse, error)
	mustEmbedUnimplementedUsersServiceServer()
}

const UsersService_ChangeUsers_FullMethodName = "/isthmus.control.v1.UsersService/ChangeUsers"

const UsersService_CheckLogins_FullMethodName = "/isthmus.control.v1.UsersService/CheckLogins"

var UsersService_ServiceDesc grpc.ServiceDesc

const UsersService_Users_FullMethodName = "/isthmus.control.v1.UsersService/Users"

type UsersUpdate struct {
	Version     uint64
	Authorities *AuthorityNames
	_           func() // unexported fields, which can't be compared
}

func (*UsersUpdate) Reset()                             { panic(0) }
func (*UsersUpdate) String() string                     { panic(0) }
func (*UsersUpdate) ProtoMessage()                      { panic(0) }
func (*UsersUpdate) ProtoReflect() protoreflect.Message { panic(0) }
func (*UsersUpdate) Descriptor() ([]byte, []int)        { panic(0) }
func (*UsersUpdate) GetVersion() uint64                 { panic(0) }
func (*UsersUpdate) GetAuthorities() *AuthorityNames    { panic(0) }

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
func (*WallChange) GetEnforceGrants() bool             { panic(0) }
func (*WallChange) GetRestoreGrant() string            { panic(0) }
func (*WallChange) GetRestoreBinding() string          { panic(0) }
func (*WallChange) GetRestoreGroup() *RevokeRole       { panic(0) }
func (*WallChange) GetCloseRole() *ClosedRole          { panic(0) }
func (*WallChange) GetOpenRole() *ClosedRole           { panic(0) }
func (*WallChange) GetForgetRevocation() string        { panic(0) }

type WallChange_CloseRole struct {
	CloseRole *ClosedRole
}

type WallChange_EnforceGrants struct {
	EnforceGrants bool
}

type WallChange_ForgetRevocation struct {
	ForgetRevocation string
}

type WallChange_OpenRole struct {
	OpenRole *ClosedRole
}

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

type WallChange_RestoreBinding struct {
	RestoreBinding string
}

type WallChange_RestoreGrant struct {
	RestoreGrant string
}

type WallChange_RestoreGroup struct {
	RestoreGroup *RevokeRole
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
	Shares             []*Share
	Groups             []*AgentGroup
	Grants             []*Grant
	Bindings           []*Binding
	Open               bool
	Logins             []*Login
	Unenforced         bool
	EnforcesFirstGrant bool
	Offers             []*Grant
	Unasked            []string
	Revocations        []*Revocation
	ClosedRoles        []*ClosedRole
	_                  func() // unexported fields, which can't be compared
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
func (*WallsResponse) GetUnenforced() bool                { panic(0) }
func (*WallsResponse) GetEnforcesFirstGrant() bool        { panic(0) }
func (*WallsResponse) GetOffers() []*Grant                { panic(0) }
func (*WallsResponse) GetUnasked() []string               { panic(0) }
func (*WallsResponse) GetRevocations() []*Revocation      { panic(0) }
func (*WallsResponse) GetClosedRoles() []*ClosedRole      { panic(0) }

type WallsServiceClient interface {
	Access(ctx context.Context, in *AccessRequest, opts ...grpc.CallOption) (*AccessResponse, error)
	Audit(ctx context.Context, in *AuditRequest, opts ...grpc.CallOption) (*AuditResponse, error)
	Budgets(ctx context.Context, in *BudgetsRequest, opts ...grpc.CallOption) (*BudgetsResponse, error)
	Change(ctx context.Context, in *ChangeRequest, opts ...grpc.CallOption) (*ChangeResponse, error)
	Skip(ctx context.Context, in *SkipRequest, opts ...grpc.CallOption) (*SkipResponse, error)
	Walls(ctx context.Context, in *WallsRequest, opts ...grpc.CallOption) (*WallsResponse, error)
}

type WallsServiceServer interface {
	Access(context.Context, *AccessRequest) (*AccessResponse, error)
	Audit(context.Context, *AuditRequest) (*AuditResponse, error)
	Budgets(context.Context, *BudgetsRequest) (*BudgetsResponse, error)
	Change(context.Context, *ChangeRequest) (*ChangeResponse, error)
	Skip(context.Context, *SkipRequest) (*SkipResponse, error)
	Walls(context.Context, *WallsRequest) (*WallsResponse, error)
	mustEmbedUnimplementedWallsServiceServer()
}

const WallsService_Access_FullMethodName = "/isthmus.control.v1.WallsService/Access"

const WallsService_Audit_FullMethodName = "/isthmus.control.v1.WallsService/Audit"

const WallsService_Budgets_FullMethodName = "/isthmus.control.v1.WallsService/Budgets"

const WallsService_Change_FullMethodName = "/isthmus.control.v1.WallsService/Change"

var WallsService_ServiceDesc grpc.ServiceDesc

const WallsService_Skip_FullMethodName = "/isthmus.control.v1.WallsService/Skip"

const WallsService_Walls_FullMethodName = "/isthmus.control.v1.WallsService/Walls"

type WantedSchema struct {
	Id      int32
	Key     bool
	Missing bool
	Guid    []byte
	Likely  bool
	_       func() // unexported fields, which can't be compared
}

func (*WantedSchema) Reset()                             { panic(0) }
func (*WantedSchema) String() string                     { panic(0) }
func (*WantedSchema) ProtoMessage()                      { panic(0) }
func (*WantedSchema) ProtoReflect() protoreflect.Message { panic(0) }
func (*WantedSchema) Descriptor() ([]byte, []int)        { panic(0) }
func (*WantedSchema) GetId() int32                       { panic(0) }
func (*WantedSchema) GetKey() bool                       { panic(0) }
func (*WantedSchema) GetMissing() bool                   { panic(0) }
func (*WantedSchema) GetGuid() []byte                    { panic(0) }
func (*WantedSchema) GetLikely() bool                    { panic(0) }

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

type isChangeMirrorRequest_Change interface{ isChangeMirrorRequest_Change() }

type isChangeSharingRequest_Change interface{ isChangeSharingRequest_Change() }

type isChangeSubjectRequest_Change interface{ isChangeSubjectRequest_Change() }

type isChangeTableLoginRequest_Change interface{ isChangeTableLoginRequest_Change() }

type isChangeTableRequest_Change interface{ isChangeTableRequest_Change() }

type isCommand_Op interface{ isCommand_Op() }

type isGrantedTablesRequest_Reader interface{ isGrantedTablesRequest_Reader() }

type isInvitationsChange_Change interface{ isInvitationsChange_Change() }

type isInvitationsCommand_Op interface{ isInvitationsCommand_Op() }

type isLoginStep_Step interface{ isLoginStep_Step() }

type isSchemasCommand_Op interface{ isSchemasCommand_Op() }

type isShareGroupCommand_Op interface{ isShareGroupCommand_Op() }

type isTablesCommand_Op interface{ isTablesCommand_Op() }

type isUsersChange_Change interface{ isUsersChange_Change() }

type isWallChange_Change interface{ isWallChange_Change() }
