package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// decision says which people without admin may call a method.
type decision struct {
	may     string        // their rights, or noLogin
	request proto.Message // nil: an empty one
}

const (
	nobody    = ""
	everybody = "view own member"
	noLogin   = "the method has its own proof, and rights don't matter"
)

// decisions has a line for every gRPC method. If people may call a new one, it must limit its answer to their rights: give it a request
// that asks for as much as possible.
func decisions(w *partners) map[string]decision {
	deleted, paid := w.topics["hidden-deleted"].ID, w.topics["paid"].ID
	var plans []*controlpb.PlanPartition
	var offsets []*controlpb.ListOffsetsPartition
	for _, t := range w.topics {
		p := &controlpb.Partition{TopicId: t.ID[:]}
		plans, offsets = append(plans, &controlpb.PlanPartition{Partition: p, MaxBytes: 1}), append(offsets, &controlpb.ListOffsetsPartition{Partition: p})
	}
	listGroups := &controlpb.CallRequest{Key: int32(kmsg.ListGroups), Body: (&kmsg.ListGroupsRequest{}).AppendTo(nil)}
	grant := client.AccessGrant{Name: "new", Group: "lab", Share: "orders", Access: "fetch", Topic: "paid"}
	return map[string]decision{
		"Auth/Begin": {may: noLogin}, "Auth/Authenticate": {may: noLogin}, "Nodes/Join": {may: noLogin},
		"Invitations/ReadInvitation": {may: noLogin}, "Invitations/AcceptInvitation": {may: noLogin},

		"Sequencer/Commit": {}, "Sequencer/Transactions": {}, "Index/Watch": {},
		"Membership/Login": {}, "Membership/EndSession": {}, "Membership/BucketToken": {},
		"Membership/Heartbeat": {nobody, &controlpb.HeartbeatRequest{Session: w.agents["lab"].grant.Session}},
		"Jobs/Lease":           {}, "Jobs/Report": {}, "Jobs/Finish": {}, "Jobs/Unchecked": {}, "Jobs/Checked": {nobody, &controlpb.CheckedRequest{Share: "orders"}},
		"Nodes/Meet": {}, "Nodes/Confirm": {}, "Nodes/TestLinks": {}, "Nodes/Invite": {}, "Nodes/RemoveNode": {}, "Nodes/Transfer": {},
		"Status/ConfirmClock": {}, "Status/Backup": {}, "Walls/Skip": {},
		"Rights/SignOn": {}, "Rights/SignOut": {}, // only with a token from a sign-on

		"Rights/Rights":     {may: everybody},
		"Index/Plan":        {everybody, &controlpb.PlanRequest{Partitions: plans}},
		"Index/ListOffsets": {everybody, &controlpb.ListOffsetsRequest{Partitions: offsets}},
		"Index/Topics":      {everybody, &controlpb.TopicsRequest{All: true}},
		"Index/Unreadable":  {may: everybody}, // ignored without a session
		"Tunnel/Call":       {everybody, listGroups},
		"Tunnel/CallAll":    {everybody, &controlpb.CallAllRequest{Calls: []*controlpb.CallRequest{listGroups}}},

		"Walls/Walls": {may: everybody}, "Walls/Audit": {may: everybody}, "Walls/Budgets": {may: everybody},
		"Walls/Access": {everybody, &controlpb.AccessRequest{Topic: "paid"}},
		"Walls/Change": {"own", &controlpb.ChangeRequest{Change: grant.Put()}},

		"Status/Status": {may: everybody}, "Status/Activity": {may: everybody},
		"Status/Meter":   {everybody, &controlpb.MeterRequest{SpanMs: 3_600_000}},
		"Status/Objects": {"view own", &controlpb.ObjectsRequest{Share: "orders"}},
		"Status/Entries": {"view own", &controlpb.EntriesRequest{Share: "orders", All: true}},

		"DeletedTopics/ListDeleted": {may: everybody},
		"DeletedTopics/Restore":     {"own", &controlpb.RestoreRequest{Id: deleted[:]}},
		"DeletedTopics/Purge":       {"own", &controlpb.PurgeRequest{Id: deleted[:]}},

		"Tables/ListTables": {may: everybody}, "Tables/LeaseTables": {}, "Tables/FinishTables": {},
		"Tables/ChangeTable": {"own", &controlpb.ChangeTableRequest{Topic: "paid", Change: &controlpb.ChangeTableRequest_Delete{Delete: true}}},

		"TableRoles/TableRoles": {},

		"Files/FileFacts":    {may: "view own"},
		"Files/CheckChanges": {"own", &controlpb.CheckChangesRequest{Access: []*controlpb.WallChange{grant.Put()}}},
		"Files/SetLabels":    {"own", &controlpb.SetLabelsRequest{Labels: &controlpb.Labels{Share: "orders", Labels: []*controlpb.Label{{Object: "x", File: "x"}}}}},

		"Schemas/FindSchema": {may: everybody}, "Schemas/ListSubjects": {may: everybody}, "Schemas/CopySchema": {}, "Schemas/PollRegistries": {},
		"Schemas/DeriveSchema":      {},
		"Schemas/ListTopicSchemas":  {everybody, &controlpb.ListTopicSchemasRequest{Fields: true}},
		"Schemas/SubmitSchema":      {everybody, registration("paid-value", avro("paid", "b"))}, // refusals of these two are in their answers
		"Schemas/ChangeSubject":     {everybody, deletion("paid-value", 1, false)},
		"Schemas/AlterTopicSchemas": {"own", &controlpb.AlterTopicSchemasRequest{Topic: "paid", Contract: new(true)}},

		"Late/ListLate": {may: "admin"}, "Late/ChangeLate": {may: "admin"},
		"Mirrors/ListMirrors": {may: everybody}, "Mirrors/PollMirrors": {},
		"Mirrors/ChangeMirror": {"own", &controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Delete{Delete: "copy"}}},
		"Mirrors/AskSource":    {"member", &controlpb.AskSourceRequest{Group: "lab", Question: &mirrorpb.Question{}}},

		"Searches/TakeSearch": {}, "Searches/FinishSearch": {},
		"Searches/PlanSearch": {"own", &controlpb.PlanSearchRequest{Topic: "paid"}},
		"Searches/FindTime":   {"own", &controlpb.FindTimeRequest{TopicId: paid[:]}},
		"Searches/SearchPart": {"own", &controlpb.SearchPartRequest{TopicId: paid[:]}},

		"Standby/ChangePair":      {},
		"Standby/StandbyPosition": {may: everybody},
		"Erasures/ListErasures":   {may: everybody},
		"Status/ConfirmStop":      {"member", &controlpb.ConfirmStopRequest{Group: "lab"}},
		"Erasures/StartErasure":   {"own", &controlpb.StartErasureRequest{Topics: []*controlpb.ErasedTopic{{TopicId: paid[:]}}}},

		"Traffic/Flows": {may: everybody}, "Traffic/History": {may: everybody}, "Traffic/Readers": {may: everybody},

		"Sharing/Find": {may: everybody}, "Sharing/ListRequests": {may: everybody}, "Sharing/Reminders": {may: everybody},
		"Sharing/Reviews": {may: everybody}, "Sharing/ChangeSharing": {may: everybody},

		"Invitations/InviteAccount": {}, "Invitations/Invitations": {may: everybody}, "Invitations/ChangeInvitations": {},
		"Invitations/BucketRole":    {"view own", &controlpb.BucketRoleRequest{Share: "orders", Group: "lab", Access: "fetch"}},
		"Invitations/GroupAccounts": {may: everybody}, "Invitations/AgentIssuers": {may: "view"},

		"TableCatalog/ChangeTableLogin": {}, "TableCatalog/ListTableLogins": {may: everybody},
		"TableCatalog/AnnounceCatalog": {}, "TableCatalog/IssueTableToken": {}, "TableCatalog/GrantedTables": {},

		"Users/CheckLogins": {}, "Users/Users": {may: "view"}, "Users/ChangeUsers": {},
		"Acls/ListClientRules": {may: "view member"}, "Acls/ChangeClientRules": {},
		"Acls/CheckClient": {"view", &controlpb.CheckClientRequest{
			Group: "lab", Principal: "User:x", Operation: int32(kmsg.ACLOperationRead), ResourceType: int32(kmsg.ACLResourceTypeTopic), Name: "paid",
		}},
		"Acls/TopicUsers": {everybody, &controlpb.TopicUsersRequest{Topic: "paid"}},
	}
}

// TestEveryMethodHasADecision calls every method of the server as each kind of person. A method must refuse those who may not call it, and
// no answer or error may name what belongs to another partner.
func TestEveryMethodHasADecision(t *testing.T) {
	t.Parallel()
	w := newPartners(t).withSchemas().withMirror()
	people := map[string]*grpc.ClientConn{"view": w.connectAs("view"), "own": w.connectAs("own"), "member": w.connectAs("member")}
	hidden := map[string][]string{"own": {"hidden", "rival"}, "member": {"hidden", "rival", "other-", "other1", `"other"`, "/other", "shop"}}
	left := decisions(w)
	for service, info := range w.node.grpc.GetServiceInfo() {
		found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
		must(t, err)
		for _, m := range info.Methods {
			name := strings.TrimSuffix(string(found.Name()), "Service") + "/" + m.Name
			d, decided := left[name]
			delete(left, name)
			if !decided {
				t.Errorf("%s has no decision: check the rights of people in it, and add it to decisions", name)
			}
			if !decided || d.may == noLogin {
				continue
			}
			for person, conn := range people {
				answer, err := invoke(t.Context(), conn, found.(protoreflect.ServiceDescriptor).Methods().ByName(protoreflect.Name(m.Name)), d.request)
				code := status.Code(err)
				refused := code == codes.PermissionDenied || code == codes.Unauthenticated
				if may := slices.Contains(strings.Fields(d.may), person); (may && err != nil) || (!may && !refused) {
					t.Errorf("%s by %s, who may call it: %v; got %.200s %v", name, person, may, answer, err)
				}
				for _, word := range hidden[person] {
					if text := fmt.Sprint(answer, err); strings.Contains(text, word) {
						t.Errorf("%s tells %s about %s: %s", name, person, word, text)
					}
				}
			}
		}
	}
	for name := range left {
		t.Errorf("there is no method %s", name)
	}
}

// connectAs returns a connection whose calls have the token of a person with one binding.
func (w *partners) connectAs(binding string) *grpc.ClientConn {
	w.t.Helper()
	claims, _ := w.node.service.bindPerson(authority.Claims{Method: identity.MethodSigV4, Identity: binding}, func(b *controlpb.Binding) bool { return b.GetName() == binding })
	return w.connectWith(claims)
}

// connectWith returns a connection whose calls carry a token with these claims.
func (w *partners) connectWith(claims authority.Claims) *grpc.ClientConn {
	w.t.Helper()
	token, _, err := w.node.service.authority.Sign(claims)
	must(w.t, err)
	conn, err := grpc.NewClient("passthrough:///"+inProcess, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithPerRPCCredentials(staticToken(token)),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return w.listener.Load().DialContext(ctx) }))
	must(w.t, err)
	w.t.Cleanup(func() { conn.Close() })
	return conn
}

// invoke sends one request to any method, and returns all its answers as text.
func invoke(ctx context.Context, conn *grpc.ClientConn, m protoreflect.MethodDescriptor, request proto.Message) (answers string, err error) {
	if request == nil {
		request = dynamicpb.NewMessage(m.Input())
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name()))
	if err != nil {
		return "", err
	}
	if err := stream.SendMsg(request); err != nil && !errors.Is(err, io.EOF) { // EOF: RecvMsg has the error
		return "", err
	}
	if err := stream.CloseSend(); err != nil {
		return "", err
	}
	for {
		answer := dynamicpb.NewMessage(m.Output())
		if err := stream.RecvMsg(answer); errors.Is(err, io.EOF) {
			return answers, nil
		} else if err != nil {
			return answers, err
		}
		answers += answer.String()
	}
}

// TestInvitationsReachNoOtherShare: an owner can't do with an invitation what Change refuses.
func TestInvitationsReachNoOtherShare(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), controlpb.NewInvitationsServiceClient(newPartners(t).connectAs("own"))
	role := &controlpb.ShareRole{Group: "lab", Role: "fetch", RoleArn: "arn:aws:iam::111111111111:role/bucket-rival"}
	_, named := c.ChangeInvitations(ctx, &controlpb.ChangeInvitationsRequest{Change: &controlpb.InvitationsChange{
		Change: &controlpb.InvitationsChange_PutBucketRole{PutBucketRole: &controlpb.ShareRoleChange{Share: "orders", Role: role}},
	}})
	_, invited := c.InviteAccount(ctx, &controlpb.InviteAccountRequest{Grant: &controlpb.Grant{Name: "x", Group: "lab", Share: "orders", Access: "fetch"}, BucketRole: role})
	_, creates := c.InviteAccount(ctx, &controlpb.InviteAccountRequest{Grant: &controlpb.Grant{Name: "x", Group: "rival", Share: "orders", Access: "produce", Create: true}})
	for i, err := range []error{named, invited, creates} {
		if status.Code(err) != codes.PermissionDenied || !strings.Contains(err.Error(), "another share") {
			t.Errorf("attempt %d: %v", i+1, err)
		}
	}
}
