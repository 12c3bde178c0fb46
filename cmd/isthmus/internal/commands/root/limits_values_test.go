package root

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/control/standby"
	"github.com/isthmusdata/isthmus/control/tunnel"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// fixedLimits returns the values of the limits that have no option, by the first cell of their row in docs/reference/limits.md.
func fixedLimits(t *testing.T) map[string][]any {
	const (
		access  = "control/access"
		tunnels = "control/tunnel"
		service = "control/server"
		gate    = "cmd/isthmus/internal/console/gate"
		logins  = "control/internal/logins"
		wires   = "internal/wire"
		pushed  = "internal/kafka/clientmetrics"

		stepsOfLogin = 2 // by password. Each step costs one unit of work
	)
	c, fetching, conns := constants{t, map[string]*types.Package{}}.value, fetch.Default(), wire.Default()
	firstDelay := time.Duration(c("agent/internal/logins", "failurePause"))
	return map[string][]any{
		"[ACLs](../secure/users.md#acls)":                                                       {c(access, "maxACLs"), c(access, "maxACLBytes")},
		"a name, principal or client id in an ACL or quota":                                     {c("internal/kafka/acl", "MaxText")},
		"an item in the [log's table](../operate/diskless.md#the-logs-table), and writes to it": {c("control/logtable", "MaxData"), c("control/journal", "unitsPerSecond")},
		"super users":                                       {c(access, "maxSuperUsers")},
		"users and client ids with quotas":                  {c(access, "maxClientQuotas")},
		"ACLs and quotas that one Kafka request changes":    {c(tunnels, "rulesAtOnce")},
		"filters in such a request":                         {c(tunnels, "filtersAtOnce")},
		"ACLs and quotas that the group's clients change":   {c(tunnels, "rulesAtOnce"), c(tunnels, "rulesASecond")},
		"denials that are remembered":                       {c("internal/kafka/acl", "MaxDenials"), c("internal/kafka/acl", "MaxDenialsOfOne")},
		"users and client ids that an agent counts at once": {c("internal/kafka/quota", "maxBuckets"), c("internal/kafka/quota", "maxBucketsOfUser")},
		"members and subscriptions of a consumer group, even if `--max-group-bytes` is higher": {c("control/coordinator", "maxStoredBytes")},
		"topics that a member names":                                                 {c(tunnels, "maxSubscribedNames")},
		"a member's id, instance id and rack":                                        {c(tunnels, "maxMemberText")},
		"members (`group.share.max.size`)":                                           {c("control", "MaxShareGroupMembers")},
		"topics of a member":                                                         {c("control", "MaxShareGroupTopics")},
		"share sessions":                                                             {int64(fetching.MaxSessions), int64(fetching.MaxConnSessions)},
		"partitions of a share session":                                              {c("fetch", "maxSharePartitions")},
		"records of a ShareFetch, not counting the rest of their batch":              {c("fetch", "maxShareRecords")},
		"ranges that a request acknowledges":                                         {c("internal/queue/queuepb", "MaxRanges")},
		"tables, including those that were deleted within the last day":              {c("control", "MaxTablesOfShare"), c("control", "MaxTables")},
		"values or keys that one search looks for, and their size":                   {c("internal/search", "MaxValues"), c("internal/search", "MaxBytes")},
		"fields of one search":                                                       {c("internal/search", "MaxFields")},
		"offsets of the erasures that run":                                           {c("control", "MaxErasedOfShare"), c("control", "MaxErased")},
		"depth of nested columns":                                                    {c("internal/table/columns", "maxDepth")},
		"struct columns, including nested ones":                                      {c("internal/table/columns", "maxStructColumns")},
		"fields and items of one Avro value":                                         {c("internal/table/columns", "baseData"), c("internal/table/columns", "dataPerByte"), c("internal/table/columns", "maxItems")},
		"items in the lists and maps of one record":                                  {c("internal/table/columns", "maxItems"), c("internal/table/columns", "maxStructs")},
		"files that one task rewrites for a wider type, or reads for an erasure":     {c("jobs", "maxRewritten"), c("jobs", "maxPromotedFiles")},
		"history of snapshots":                                                       {iceberg.History, c("internal/table/iceberg", "maxSnapshots")},
		"columns for fields, including the members of nested columns":                {c("internal/table", "MaxColumns"), c("internal/table", "MaxSource")},
		"records of one batch, after decompression":                                  {c("jobs", "maxTableBatch")},
		"schemas that one task looks up for a table":                                 {c("internal/table/columns", "maxSchemas"), c("internal/table/columns", "maxMisses"), c("internal/table/columns", "maxSchemaBytes"), c("internal/table/columns", "maxAvroWork")},
		"days that get partitions in one commit":                                     {c("internal/table/iceberg", "maxEncoding"), c("internal/table/iceberg", "maxWaiting"), c("internal/table/iceberg", "manyFiles")},
		"records that one task converts":                                             {c("control", "tableTaskBytes")},
		"bindings that match one person without admin":                               {c(service, "maxBindingsOfPerson")},
		"shares and groups in the `--own` and `--member` of a binding":               {c(access, "maxRights")},
		"calls of a person without admin":                                            {c(service, "callsOfPerson"), c(service, "burstOfPerson")},
		"changes of grants and shares by an owner":                                   {c(service, "changesOfOwner"), c(service, "changesASecond")},
		"sign-ons and sign-outs of a person":                                         {c(service, "signOnsOfPerson"), int64(authority.TokenLife.Minutes())},
		"sign-ons that a node completes at once":                                     {c(gate, "maxExchanges")},
		"console tabs that one person has open at a node (each has an event stream)": {c(gate, "maxStreams")},
		"requests that one person has in progress at a console, including open tabs": {c(gate, "maxRequests")},
		"logins of one person in use at a node":                                      {c(gate, "maxSessionsOfPerson")},
		"logins of all people in use at a node":                                      {c(gate, "maxSessions")},
		"connections to a console":                                                   {c(gate, "maxConnections")},
		"a form of the console":                                                      {c("cmd/isthmus/internal/console", "maxFormBytes"), c("cmd/isthmus/internal/console", "maxValue")},
		"topics with a live rate":                                                    {c("control/tally", "maxGroupTopics"), c("control/tally", "maxRated")},
		"topics with a chart of the last hour":                                       {c("control/tally", "maxHistories")},
		"undecided [requests](../use/sharing.md) of a group":                         {c(access, "maxWaitingRequests")},
		"requests of a group within a day":                                           {c(access, "maxRequestsADay")},
		"requests that are kept for a group":                                         {c(access, "maxKeptRequests")},
		"changes of listings, requests, proofs and reviews, by a person other than an admin or by a group's agents": {c(service, "changeBurst"), c(service, "changesASecond")},
		"the text of an owner or contact": {c(access, "maxShortText")},
		"a description, reason or note":   {c(access, "maxLongText")},
		"a search":                        {c(access, "maxFindWords"), c(access, "maxShortText"), c(access, "maxPage")},
		"finished [reviews](../secure/access-control.md#access-review) that are kept for a share": {c(access, "maxKeptReviews"), c(access, "maxKeptLines")},
		"identities in a line of a review":                           {c(access, "maxLineIdentities")},
		"grants that are reported as expiring soon":                  {c(access, "MaxEnds"), c(service, "maxAgentEnds")},
		"entries in all lists of a request, except lists of numbers": {c(wires, "MaxEntries")},
		"a string, as in Apache Kafka":                               {int64(wire.MaxString)},
		"topics and partitions of a Produce":                         {c(wires, "produceEntries"), c(wires, "produceEntryMin")},
		"strings of a request, where a name counts once for each list entry that it applies to (a topic's name once for each partition)": {c(wires, "MaxRepeated")},
		"a regular expression for topics or transactional ids, with repetitions written out. A class such as `\\pL` counts 256":          {c("internal/kafka/pattern", "MaxSize")},
		"all patterns of a subscription to client metrics, counted in the same way":                                                      {c("internal/kafka/pattern", "MaxSize")},
		"groups and subscriptions in a DescribeConfigs that don't exist":                                                                 {c(tunnels, "maxUnconfigured")},
		"topics that a CreateTopics only validates":                                                                                      {c(tunnels, "maxValidated")},
		"a request other than Produce":                                                                   {int64(conns.MaxOtherFrame)},
		"partitions of one Fetch":                                                                        {int64(fetching.MaxRequestPartitions)},
		"partitions that an agent follows at once":                                                       {int64(fetching.MaxPartitions)},
		"requests of a connection that aren't answered yet":                                              {int64(conns.MaxInFlight), c("produce", "MaxInFlight")},
		"broker ids for a client with connections=N":                                                     {c("internal/kafka/alias", "MaxOfAgent"), c("internal/kafka/alias", "MaxOfGroup")},
		"certificates that are due":                                                                      {c("internal/certs/expiry", "MaxReported"), c("internal/finding", "Most"), c("internal/certs/expiry", "MaxText")},
		"held-back producers that are named":                                                             {c("internal/kafka/slowproducer", "MaxOfAgent"), c("internal/kafka/slowproducer", "MaxOfGroup"), c("internal/kafka/slowproducer", "MaxText")},
		"partitions of a connection whose last idempotent batch has failed":                              {c("internal/pipeline", "MaxFailed")},
		"log entries that wait for their objects at a [standby](../architecture/standby.md#copying)":     {units.Bytes(standby.DefaultLimits().Entries)},
		"deletions that wait at a standby":                                                               {int64(standby.DefaultLimits().Deletions)},
		"connections to a control node":                                                                  {int64(server.Default().Connections)},
		"requests of one agent that a control node works on, members that wait for their group included": {int64(server.Default().Streams)},
		"name of a consumer group":                                                                       {int64(coordinator.MaxGroupName)},
		"session timeout of a member":                                                                    {coordinator.Default().MinSessionTimeout, coordinator.Default().MaxSessionTimeout},
		"a configuration, a price list or a policy":                                                      {userfile.Config},
		"a file of bindings":                                                                             {userfile.AccessConfig},
		"a certificate, a key or a token":                                                                {userfile.Keys},
		"consumer groups and share groups with configs, for each group of agents":                        {c("control", "maxConfiguredGroups")},
		"subscriptions to client metrics, for each group of agents":                                      {c("control", "maxSubscriptions")},
		"name and configs of one consumer group, share group, subscription or broker":                    {c("control", "maxResourceBytes")},
		"changes of such configs, for each group of agents":                                              {c(tunnels, "rulesAtOnce"), c(tunnels, "rulesASecond")},
		"partitions in an answer to DescribeTopicPartitions":                                             {c("internal/kafka/broker", "maxPagePartitions")},
		"a push of client metrics, also after decompression":                                             {c(pushed, "MaxBytes")},
		"pushed metrics":                                                     {c(pushed, "maxClientSeries"), c(pushed, "maxSeries")},
		"latest values of gauges at an agent":                                {c(pushed, "maxGauges")},
		"time to log in":                                                     {conns.LoginTimeout},
		"requests before the login":                                          {c(wires, "maxLoginFrames")},
		"bytes through TLS before the login, with its handshake":             {c(wires, "maxLoginBytes")},
		"headers of an HTTP request, also after the login":                   {c(wires, "maxHTTPHead")},
		"[large logins](#large-logins) at a time":                            {(1 << 30) / c("agent", "memoryPerPending") / c(wires, "pendingPerLarge")},
		"the TLS handshake":                                                  {c(wires, "smallHello")},
		"all bytes through TLS":                                              {c(wires, "smallLoginBytes")},
		"a request with credentials":                                         {c(wires, "maxLoginFrame")},
		"the headers of the first HTTP request, with up to 4KiB of its body": {c(wires, "smallHTTPHead")},
		"the same, in lines":                                                 {c(wires, "smallHTTPLines")},
		"users of a guest":                                                   {c(access, "maxGuestUsers")},
		"size of a request before the login":                                 {c(wires, "maxLoginFrame"), c(wires, "maxTokenFrame")},
		"wrong passwords whose answer is being delayed, for one user and address": {c("agent/internal/logins", "guessesAtOnce")},
		"users with a password":               {c(access, "maxGroupUsers"), c(access, "maxUsers")},
		"issuers and certificate rules":       {c(access, "maxGroupSources"), c(access, "maxSources"), c(access, "maxSourceBytes")},
		"groups of one user, issuer or rule":  {c(access, "maxLoginGroups")},
		"name of a user":                      {c(access, "maxUserName")},
		"a token":                             {c("iam/identity", "maxToken")},
		"certificates that a client presents": {c(logins, "maxChain")},
		"passwords that agents set or delete": {c(tunnels, "userChangesBurst"), c(tunnels, "userChangesPerSecond")},
		"logins by password":                  {c(logins, "workBurst") / stepsOfLogin, c(logins, "workRate") / stepsOfLogin, c(logins, "signatureCost")},
		"wrong logins from one address":       {c(logins, "wrongBurst"), c(logins, "wrongRate")},
		"wrong logins from all addresses":     {c(logins, "groupWrongBurst"), c(logins, "groupWrongRate")},
		"invitations of a share":              {c(access, "maxInvitations")},
		"new group names that the invitations of a share's owners may ever add":                                        {c(access, "maxInvitedNames")},
		"people that one invitation code binds":                                                                        {c(access, "maxInvitedPeople"), c(access, "maxGroupMembers")},
		"calls that present an invitation code":                                                                        {c(service, "strangerCallsBurst"), c(service, "strangerCallsRate")},
		"calls about invitations by a person without `admin`":                                                          {c(service, "invitationCallsBurst"), c(service, "invitationCallsRate")},
		"token issuers that operators add for agents":                                                                  {c(access, "maxAgentIssuers"), c(access, "maxAudiences")},
		"a group's requests above 32KiB that the control plane works on or slows down, except JoinGroup and SyncGroup": {int64(tunnel.Default().MaxRequestBytes)},

		"size of one call by a person without admin":                                      {c(service, "maxAccessChange"), c(service, "maxSharingChange"), c(service, "maxTableChange"), c(service, "maxMirrorChange")},
		"grants for tables in one [role](../operate/catalog.md#access-to-tables)":         {c("iam/clouds/cloudpolicy", "GoogleConditions")},
		"time to match topics or transactional ids, for one request of a group at a time": {time.Duration(c(tunnels, "maxMatching"))},
		"a pushed metric's name":                                            {c(pushed, "maxName")},
		"connections that haven't logged in":                                {(1 << 30) / c("agent", "memoryPerPending")},
		"delay of the answer to a wrong password, for one user and address": {firstDelay, 2 * firstDelay, time.Duration(c("agent/internal/logins", "longestWait"))},

		"mirrors that a group copies":                                                {c("internal/mirroring", "MaxOfGroup")},
		"mirrors of one topic in this cluster":                                       {c("internal/mirroring", "MaxOfSource")},
		"failovers of a pair that [`recover`](../operate/late-records.md) remembers": {c("control", "maxForks")},
		"earlier runs of `recover` for a topic whose batches are refused":            {c("control", "maxFenced")},
		"mirrors of mirrors, in a row":                                               {c("internal/mirroring", "MaxChain")},
		"partitions at Kafka that one command names":                                 {c("internal/mirroring", "MaxPartitions")},
		"conditions of a [filter](../use/filters.md)":                                {c("internal/mirroring/filter", "maxConditions")},
		"a filter, without its lists":                                                {c("internal/mirroring", "MaxFilterBytes")},
		"values in the [lists](filter-rules.md#lists) of a filter, and their size":   {c("internal/mirroring", "MaxListValues"), c("internal/mirroring", "MaxListBytes")},
		"values in the lists of a source's share in one group, and their size":       {c("control", "maxOwnerListValues"), c("control", "maxOwnerListBytes")},
		"all filters of a source's share in one group":                               {c("control", "maxOwnerFilterBytes")},
		"levels of a path to keep or hash":                                           {c("internal/mirroring/filter", "maxLevels")},
		"a record before or after a filter":                                          {c("internal/field", "MaxBytes")},
		"headers of such a record":                                                   {c("internal/mirroring/filter", "MaxHeaders")},
		"different headers `isthmus.fields` at a filter, and the schemas that it derives for them": {
			c("internal/mirroring/filter", "maxKeptHeaders"), c("control/internal/registry", "maxOfHeaders"),
		},
		"levels and values of its JSON": {c("internal/mirroring/filter/strictjson", "maxDepth"), c("internal/mirroring/filter/strictjson", "maxValues")},

		"sources whose offsets or new topics a group follows":                    {c("internal/schema", "MaxRegistries")},
		"stored patterns of a group at one source":                               {c("internal/mirroring", "MaxPatterns")},
		"groups that read the share of a pattern with `--new-topics mirror`":     {c("control", "maxPatternReaders")},
		"new topics of a source that get mirrors at once":                        {c("mirror", "describedAtOnce"), time.Duration(c("internal/mirroring", "TopicsEvery"))},
		"committed offsets that a group copies from one source":                  {c("internal/mirroring", "MaxOffsets")},
		"offsets that [a failover](../operate/failover.md) skips in a partition": {c("internal/mirroring", "MaxSkip")},

		"a schema": {c("internal/schema", "MaxBytes"), c("internal/schema", "MaxBundleBytes")},
		"schemas that one refers to, directly or not":                  {c("internal/schema", "MaxReferences")},
		"references in a schema and in all that it refers to":          {c("internal/schema", "MaxLinks")},
		"name of a subject or reference":                               {c("internal/schema", "MaxNameBytes")},
		"schemas of a topic, and versions of a subject":                {c("internal/schema", "MaxOfTopic")},
		"all schemas of a cluster":                                     {c("internal/schema", "MaxClusterBytes")},
		"versions that a transitive level compares":                    {c("control/internal/schemacheck", "MaxComparedBytes")},
		"parsed versions that the leader keeps for such levels":        {c("control/internal/schemacheck", "MaxCachedBytes")},
		"changes of schemas by a group, or by the people of a binding": {c("control/server", "schemaBurst"), c("control/server", "schemaChanges"), c("control/server", "schemaChangeBytes")},
		"schema ids in the keys of a batch, and in its values":         {c("internal/schema", "MaxOfRow")},
		"outside ids that a topic wants, for keys and for values":      {c("internal/schema", "MaxWanted")},
		"outside registries of an agent":                               {c("internal/schema", "MaxRegistries")},
		"breaks that a topic shows":                                    {c("control/internal/registry", "MaxBreaks")},
		"names and docs of a topic's fields that a search finds":       {c("control/internal/schemacheck", "MaxWordsBytes")},
	}
}

// constants reads constants from the source, so that a package needn't export them for the docs.
type constants struct {
	t        *testing.T
	packages map[string]*types.Package // by folder
}

func (c constants) value(folder, name string) int64 {
	if found, ok := c.read(folder).Scope().Lookup(name).(*types.Const); ok {
		if n, exact := constant.Int64Val(constant.ToInt(found.Val())); exact {
			return n
		}
	}
	c.t.Fatalf("%s has no constant %s that is a whole number and depends only on this module", folder, name)
	return 0
}

// Import implements types.Importer. Packages of other modules are empty, except for time.Second.
func (c constants) Import(path string) (*types.Package, error) {
	if folder, ours := strings.CutPrefix(path, "github.com/isthmusdata/isthmus/"); ours {
		return c.read(folder), nil
	}
	p := types.NewPackage(path, filepath.Base(path))
	if path == "time" {
		p.Scope().Insert(types.NewConst(token.NoPos, p, "Second", types.Typ[types.Int64], constant.MakeInt64(int64(time.Second))))
		p.MarkComplete()
	}
	return p, nil
}

func (c constants) read(folder string) *types.Package {
	if p := c.packages[folder]; p != nil {
		return p
	}
	paths, err := filepath.Glob(filepath.Join("../../../../..", folder, "*.go"))
	if err != nil {
		c.t.Fatal(err)
	}
	var files []*ast.File
	positions := token.NewFileSet()
	for _, path := range paths {
		if !strings.HasSuffix(path, "_test.go") && !strings.HasSuffix(path, ".pb.go") {
			file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
			if err != nil {
				c.t.Fatal(err)
			}
			files = append(files, file)
		}
	}
	// Whatever needs another module has errors. value fails if they affect its constant.
	config := types.Config{Importer: c, IgnoreFuncBodies: true, Error: func(error) {}}
	c.packages[folder], _ = config.Check(folder, positions, files, nil)
	return c.packages[folder]
}
