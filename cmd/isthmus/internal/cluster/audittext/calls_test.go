package audittext

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// recorded has the calls that change a cluster, with the beginnings of their events. Commands and forms have no other way to change one.
var recorded = map[string][]string{
	"Walls/Change":                  {"put share", "put group", "put grant", "put binding", "remove ", "revoke group", "rotate the keys", "resume "},
	"Walls/Skip":                    {"skip unreadable records"},
	"Auth/Authenticate":             {"a join token let it in"},
	"Membership/Login":              {"session "},
	"Membership/EndSession":         {"end session"},
	"Nodes/Invite":                  {"invite control node"},
	"Nodes/RemoveNode":              {"remove control node"},
	"Status/ConfirmClock":           {"confirm the clock"},
	"Status/ConfirmStop":            {"confirm that group"},
	"DeletedTopics/Restore":         {"restore topic"},
	"DeletedTopics/Purge":           {"purge deleted topic"},
	"Standby/ChangePair":            {"put the standby", "remove the standby"},
	"Erasures/StartErasure":         {"erase records"},
	"Tables/ChangeTable":            {"{verb} table {name}", "delete table"},
	"TableCatalog/ChangeTableLogin": {"{verb} table login"},
	"Schemas/SubmitSchema":          {"register schema"},
	"Schemas/ChangeSubject":         {"alter subject", "delete {ours} of subject"},
	"Schemas/AlterTopicSchemas":     {"alter the schemas"},
	"Schemas/CopySchema":            {"copy schema"},
	"Schemas/DeriveSchema":          {"derive schema"},
	"Late/ChangeLate":               {"recover the late records", "discard the late records"},
	"Mirrors/ChangeMirror":          {"create mirror", "alter mirror", "promote mirror", "fail over mirror", "import positions", "follow the committed offsets"},
	"Sharing/ChangeSharing":         {"make request", "request {number} is", "review: ", "describe ", "accept grant"},
	"Invitations/InviteAccount":     {"invite {name} account", "invite a guest"},
	"Invitations/AcceptInvitation":  {"accept invitation"},
	"Invitations/ChangeInvitations": {"remove invitation", "put the role", "put issuer", "group {name} belongs to"},
	"Users/ChangeUsers":             {"{verb} user", "delete user", "{verb} {source}"},
	"Acls/ChangeClientRules":        {"{verb} ACL", "{verb} super user", "set {name} of {clients}"},
	"Rights/SignOn":                 {"signed on"},
	"Rights/SignOut":                {"signed out"},

	"CreateTopics":              {"create topic"},
	"CreatePartitions":          {"alter topic {name}: partitions"},
	"DeleteTopics":              {"delete topic"},
	"DeleteRecords":             {"trim topic"},
	"AlterConfigs":              {"alter topic", "alter configs of"},
	"IncrementalAlterConfigs":   {"alter topic", "alter configs of"},
	"OffsetCommit":              {"reset offsets"}, // unless a consumer sends it
	"OffsetDelete":              {"delete offsets"},
	"DeleteGroups":              {"delete consumer group", "delete share group"},
	"AlterShareGroupOffsets":    {"reset offsets"},
	"DeleteShareGroupOffsets":   {"delete offsets"},
	"WriteTxnMarkers":           {"abort the open transaction"},
	"CreateACLs":                {"{verb} ACL"},
	"DeleteACLs":                {"{verb} ACL"},
	"AlterClientQuotas":         {"set {name} of {clients}", "remove {name} of {clients}"},
	"AlterUserSCRAMCredentials": {"{verb} user"},
}

// unrecorded has all other calls, under the reason why they need no event of a change.
var unrecorded = map[string]string{
	"they only read": `Auth/Begin Index/Plan Index/Watch Index/ListOffsets Walls/Walls Walls/Audit Walls/Budgets Walls/Access DeletedTopics/ListDeleted
		Status/Status Status/Meter Status/Objects Status/Entries Status/Activity Status/Backup Erasures/ListErasures Files/FileFacts Files/CheckChanges
		Invitations/Invitations Invitations/BucketRole Invitations/GroupAccounts Invitations/AgentIssuers Invitations/ReadInvitation
		Late/ListLate Mirrors/ListMirrors Mirrors/AskSource Rights/Rights Schemas/FindSchema Schemas/ListSubjects Schemas/ListTopicSchemas
		Searches/FindTime Searches/PlanSearch Searches/SearchPart Sharing/Find Sharing/ListRequests Sharing/Reminders Sharing/Reviews
		TableCatalog/ListTableLogins TableCatalog/GrantedTables TableRoles/TableRoles Tables/ListTables Traffic/Flows Traffic/History Traffic/Readers
		Users/Users Acls/ListClientRules Acls/CheckClient Acls/TopicUsers Standby/StandbyPosition`,
	"they carry the Kafka requests of this list, or create a topic on first use with its event": `Tunnel/Call Tunnel/CallAll Index/Topics`,
	"the audit has their sums": `Sequencer/Commit Membership/BucketToken Users/CheckLogins TableCatalog/IssueTableToken`,
	"they are the work of producers and consumers": `Sequencer/Transactions InitProducerID AddPartitionsToTxn AddOffsetsToTxn EndTxn TxnOffsetCommit
		JoinGroup LeaveGroup ConsumerGroupHeartbeat ShareGroupHeartbeat ShareFetch`,
	"they are the cluster's own work": `Membership/Heartbeat Index/Unreadable Jobs/Lease Jobs/Report Jobs/Finish Jobs/Unchecked Jobs/Checked
		Tables/LeaseTables Tables/FinishTables Mirrors/PollMirrors Schemas/PollRegistries Searches/TakeSearch Searches/FinishSearch
		TableCatalog/AnnounceCatalog Nodes/Meet Nodes/Confirm Nodes/TestLinks`,
	"the invitation of the node has the event":                        `Nodes/Join`,
	"it does what any election does":                                  `Nodes/Transfer`,
	"it notes which file has made objects, whose changes have events": `Files/SetLabels`,
}

// allCalls returns the gRPC methods of the control plane, and the Kafka requests that change something there.
func allCalls() (names []string) {
	protoregistry.GlobalFiles.RangeFilesByPackage((&controlpb.Command{}).ProtoReflect().Descriptor().ParentFile().Package(), func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				names = append(names, strings.TrimSuffix(string(service.Name()), "Service")+"/"+string(service.Methods().Get(j).Name()))
			}
		}
		return true
	})
	for key := range int16(kmsg.MaxKey + 1) {
		if kafka.Tunnelled(key).Effect != kafka.Harmless {
			names = append(names, kmsg.NameForKey(key))
		}
	}
	return names
}

func TestEveryCallIsInTheAuditOrHasAReason(t *testing.T) {
	left := map[string]bool{}
	for _, names := range unrecorded {
		for name := range strings.FieldsSeq(names) {
			left[name] = true
		}
	}
	kept := slices.Concat(rules["change"], rules["topic"], rules["join"], rules["login"]) // for a year
	for name, beginnings := range recorded {
		left[name] = true
		for _, beginning := range beginnings {
			if !slices.ContainsFunc(kept, func(r rule) bool { return strings.HasPrefix(r.stored, beginning) }) {
				t.Errorf("%s: no event begins with %q", name, beginning)
			}
		}
	}
	for _, name := range allCalls() {
		if !left[name] {
			t.Errorf("%s is new: if it changes something, record an event and add it to recorded; otherwise add it to unrecorded", name)
		}
		delete(left, name)
	}
	for name := range left {
		t.Errorf("there is no call %s", name)
	}
}
