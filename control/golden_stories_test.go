package control

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table"
)

// goldenStories lead to decisions that depend on the rules, and that neither scripts nor random commands reach. A story must work under
// the rules of this version and of the release before. So it uses do for a command that only one of them accepts; the log has the answer.
var goldenStories = []struct {
	name string
	tell func(*mirrorBed)
}{
	{"random mirrors", storyOfRandomMirrors},
	{"history at Kafka", storyOfKafkasHistory},
	{"promotions", storyOfPromotions},
	{"many mirrors", storyOfManyMirrors},
	{"long filters", storyOfLongFilters},
	{"options of mirrors", storyOfMirrorOptions},
	{"reserves", storyOfReserves},
	{"bucket roles", storyOfBucketRoles},
	{"kept offsets", storyOfKeptOffsets},
	{"sweeps", storyOfSweeps},
	{"files of a table", storyOfTableFiles},
	{"copied schemas", storyOfCopiedSchemas},
}

const storyDay = 24 * 3_600_000

// upgrade puts this version's rules into effect, and lets the timers run that the earlier rules have set.
func (b *mirrorBed) upgrade() {
	b.ok(&controlpb.ElectCommand{Term: b.Term() + 1, Rules: Rules})
	for _, ms := range []int64{1, 60_000, storyDay, 40 * storyDay} {
		b.pass(ms)
	}
}

func (b *mirrorBed) changeAccess(change proto.Message) {
	b.ok(&controlpb.ChangeWallsCommand{Change: inOneof(&controlpb.WallChange{}, change)})
}

func storyOfRandomMirrors(b *mirrorBed) {
	c := newGenerator(uint64(b.Rules()))
	for step := range 900 {
		if b.anything(c); step == 600 {
			b.ok(&controlpb.ElectCommand{Term: 2, Rules: Rules})
		}
	}
}

func storyOfKafkasHistory(b *mirrorBed) {
	for _, name := range []string{"expiring", "stopped", "changed", "trimmed", "waiting"} {
		b.ok(b.creation(name, "carts", "acme"))
		b.write(name, 10, spanOf(0, 0, 10, 10))
	}
	b.report("expiring", &mirrorpb.Progress{SourceConfig: map[string]string{"retention.ms": "1000"}})
	b.report("waiting", &mirrorpb.Progress{SourceConfig: map[string]string{"retention.ms": "30000"}})
	b.report("stopped", &mirrorpb.Progress{SourceConfig: map[string]string{"retention.ms": "1000"}})
	b.report("stopped", &mirrorpb.Progress{Stop: "gone"})
	b.pass(2000)
	b.report("changed", &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{CompleteMsAgo: new(int64(0))})
	b.report("changed", &mirrorpb.Progress{SourceConfig: map[string]string{"cleanup.policy": "compact"}})
	b.trimTo("trimmed", 5)
}

func storyOfPromotions(b *mirrorBed) {
	b.ok(b.creation("carts", "carts", "acme"))
	b.write("carts", 10, spanOf(0, 0, 10, 10))
	b.keepFor(1000)
	b.pass(2000)
	b.keepFor(0)
	b.do(b.promotion(map[string]string{"retention.ms": "5000"})) // the mirror lacks records that Kafka still has
	b.trimTo("carts", 10)
	b.ok(b.promotion(map[string]string{"retention.ms": "6000"}))
}

func storyOfManyMirrors(b *mirrorBed) {
	for i := range 101 {
		b.do(b.creation(fmt.Sprint("copy-", i), "orders", "acme"))
	}
}

func storyOfLongFilters(b *mirrorBed) {
	long := keeping("json", strings.Repeat("x", 16_000))
	for i := range maxOwnerFilterBytes/proto.Size(long) + 1 {
		b.do(b.filtered(fmt.Sprint("copy-", i), "carts", "acme", long))
	}
	b.do(b.filtered("other", "carts", "more", long))
}

func storyOfMirrorOptions(b *mirrorBed) {
	b.write("orders", 100)
	later, enveloped := b.creation("later", "orders", "acme"), keeping("json", "id")
	later.GetChange().GetCreate().Starts, enveloped.Envelope = []int64{42}, "debezium"
	b.do(later)
	b.do(b.filtered("enveloped", "orders", "acme", enveloped))
	b.ok(b.filtered("carts", "carts", "acme", keeping("json", "id")))
	span := spanOf(0, 0, 10, 10)
	span.Checksum, span.Counts = 7, &mirrorpb.Counts{Passed: 10}
	b.write("carts", 10, span)
}

func storyOfReserves(b *mirrorBed) {
	b.useRegistry("orders")
	b.copySchemas("orders")
	b.changeAccess(&controlpb.AgentGroup{Name: "export", Budgets: &controlpb.Budgets{IndexEntries: new(int64(8)), SchemaBytes: new(int64(1))}})
	b.do(b.creation("copy", "orders", "acme"))
	for _, share := range []string{"acme", "more"} {
		b.ok(b.creation(share, "carts", share))
		for at := range int64(10) {
			b.write(share, 1, spanOf(at, at, at+1, at+1))
		}
	}
}

// storyOfBucketRoles finishes reviews, which the state stores. They name the groups that can read a mirror only at its bucket.
func storyOfBucketRoles(b *mirrorBed) {
	const arn = "arn:aws:iam::111111111111:role/read"
	b.changeAccess(&controlpb.Share{Name: "lake", Bucket: "s3://lake", Roles: []*controlpb.ShareRole{{Group: "sales", Role: controlpb.RoleFetch, RoleArn: arn}}})
	b.changeAccess(&controlpb.Grant{Name: "lake-produce", Group: "export", Share: "lake", Access: controlpb.RoleProduce})
	b.changeAccess(&controlpb.Grant{Name: "lake-fetch", Group: "sales", Share: "lake", Access: controlpb.RoleFetch, Topic: "other"})
	b.ok(b.creation("copy", "orders", "lake"))
	for _, share := range []string{"default", "lake"} {
		b.ok(&controlpb.SharingCommand{Identity: "ann", Change: inOneof(&controlpb.ChangeSharingRequest{}, &controlpb.Decide{
			Share: share, Finish: true,
			Decisions: []*controlpb.ReviewDecision{{Grant: share + "-produce", Action: access.ReviewKeep}, {Grant: share + "-fetch", Action: access.ReviewKeep}},
		})})
	}
	role := &controlpb.ClosedRole{Share: "lake", Group: "sales", Role: controlpb.RoleFetch, RoleArn: arn}
	for _, change := range []*controlpb.WallChange{
		{Change: &controlpb.WallChange_RevokeGroup{RevokeGroup: "sales"}},
		{Change: &controlpb.WallChange_CloseRole{CloseRole: role}},
		{Change: &controlpb.WallChange_ForgetRevocation{ForgetRevocation: "sales"}},
	} {
		b.do(&controlpb.ChangeWallsCommand{Change: change, GossipKey: []byte("new")})
	}
}

func storyOfKeptOffsets(b *mirrorBed) {
	b.ok(&controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{{Group: "once", TopicId: b.id("orders"), Offset: 1, AgentGroup: "lab"}}})
	for range 12 {
		b.changeAccess(&controlpb.Grant{Name: "brief", Group: "lab", Share: "default", Access: controlpb.RoleFetch})
		b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "brief"}}})
		b.pass(5 * storyDay)
	}
}

// lease gives a new worker a task.
func (b *mirrorBed) lease(kind controlpb.TaskKind, share string) uint64 {
	b.changeAccess(&controlpb.Grant{Name: "jobs", Group: "worker", Share: share, Access: controlpb.RoleJobs})
	b.logIn("worker", controlpb.RoleJobs)
	task := b.ok(&controlpb.LeaseTaskCommand{Session: b.session, Kind: kind, Share: share}).Task.Number
	b.equal(task != 0, true)
	return task
}

// storyOfSweeps finds more orphans than the deletion queue holds, some of an unknown group, and then lets the lease expire.
func storyOfSweeps(b *mirrorBed) {
	b.ok(&controlpb.ElectCommand{Term: 2, Rules: b.Rules(), Limits: &controlpb.StateLimits{MaxDeadObjects: 16, MaxSegments: 40}})
	b.changeAccess(&controlpb.AgentGroup{Name: "export", Budgets: &controlpb.Budgets{Segments: new(int64(10))}})
	b.write("orders", 1)
	writer := b.session
	b.pass(storyDay)
	orphans := &controlpb.QueueOrphansCommand{Task: b.lease(controlpb.TaskKind_TASK_KIND_SWEEP, "default")}
	orphans.Session = b.session
	for i := range 40 {
		orphans.Objects = append(orphans.Objects, &controlpb.StoredObject{
			Group: []string{"export", "made-up"}[i%2], Incarnation: 1, Session: writer, Sequence: 1, Nonce: fmt.Appendf(nil, "%012d", i),
		})
	}
	b.ok(orphans)
	b.pass(leaseTime)
}

// storyOfTableFiles has a long deletion delay, a sweep that finds a waiting file, and more files than a short delay has room for.
func storyOfTableFiles(b *mirrorBed) {
	b.ok(&controlpb.ElectCommand{Term: 2, Rules: b.Rules(), Limits: &controlpb.StateLimits{DeletionDelayMs: 3 * storyDay}})
	b.changeAccess(&controlpb.Share{Name: "lake", Bucket: "s3://lake"})
	b.ok(&controlpb.CreateTopicCommand{Name: "views", Id: b.newID(), Share: "lake", Partitions: 1})
	create := &controlpb.ChangeTableRequest_Create{Create: &controlpb.TableSettings{Format: table.JSON, FreshnessMs: 60_000}}
	b.ok(inOneof(&controlpb.TablesCommand{Uuid: b.newID()}, &controlpb.ChangeTableRequest{Topic: "views", Change: create}))
	for _, files := range []int{1, 2, table.MaxGarbage} {
		b.pass(storyDay)
		x := b.tables.byNumber.Values()[0]
		result := &controlpb.TableResult{
			Number: x.GetNumber(), FromPointer: x.GetCommit().GetPointer(), Commit: &controlpb.TableCommit{Pointer: fmt.Sprint("metadata/", files)},
			FromNext: []int64{0}, Partitions: []*controlpb.TablePartition{{}}, Garbage: fileNames(0, files), Swept: files == 2,
		}
		finish := &controlpb.FinishTablesRequest{Task: b.lease(controlpb.TaskKind_TASK_KIND_TABLES, "lake"), Results: []*controlpb.TableResult{result}}
		finish.Session = b.session
		b.equal(b.ok(inOneof(&controlpb.TablesCommand{}, finish)).Codes, "[0]")
	}
}

// storyOfCopiedSchemas has ids, GUIDs and references that the registry once refused or ignored, and filtered mirrors that want schemas.
func storyOfCopiedSchemas(b *mirrorBed) {
	ofOrders := func(op proto.Message) {
		b.do(inOneof(&controlpb.SchemasCommand{TopicId: b.id("orders"), Group: "export"}, op))
	}
	b.useRegistry("orders")
	b.write("orders", 100) // names the id 7
	ofOrders(&controlpb.CopySchemaRequest{Registry: "corp", OutsideId: 7, Version: 1, Missing: true})
	for range 20 { // a hash must see the wanted schema before it is forgotten
		b.pass(1)
	}
	ofOrders(&controlpb.AlterTopicSchemasRequest{ForgetMissing: true})
	b.do(b.copyText("orders", "high", 1, &controlpb.CopySchemaRequest{OutsideId: schema.FirstID + 1}))
	b.do(b.copyText("orders", "named", 2, &controlpb.CopySchemaRequest{OutsideId: 20, Guid: b.newID()}))
	var chain []*controlpb.StoredSchema
	for i := range int32(102) {
		s := &schemapb.Schema{Type: schema.Avro, Text: fmt.Sprint(i), Guid: fmt.Appendf([]byte{1, byte(i)}, "%014d", i)}
		s.References = []*schemapb.Reference{{Name: "previous", Id: i - 1}}[:min(i, 1)]
		chain = append(chain, &controlpb.StoredSchema{Schema: s, Normal: s.GetGuid()})
	}
	ofOrders(&controlpb.AddSchema{Schemas: chain, Copy: &controlpb.CopySchemaRequest{Registry: "corp", OutsideId: 21}})

	b.ok(b.filtered("copy", "orders", "acme", &mirrorpb.Filter{Where: []string{"@key=a"}}))
	b.copySchemas("orders")
	b.copyNaming("copy", naming(2))
	b.ok(b.creation("carts", "carts", "acme"))
	b.useRegistry("carts")
	b.copyNaming("carts", naming(schema.FirstID+9))

	subject := func(q *controlpb.ChangeSubjectRequest) { q.Subject = "orders-key"; ofOrders(q) }
	ofOrders(&controlpb.AlterTopicSchemasRequest{Promoted: new(true)})
	subject(&controlpb.ChangeSubjectRequest{Change: &controlpb.ChangeSubjectRequest_Level{Level: "full"}})
	for _, permanent := range []bool{false, true} {
		subject(&controlpb.ChangeSubjectRequest{Permanent: permanent, Change: &controlpb.ChangeSubjectRequest_DeleteVersion{DeleteVersion: 3}})
	}
}
