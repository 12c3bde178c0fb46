package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/clouds/containers"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// maxAccessFile limits the access file in bytes. The state applies it as one command, while everything else waits.
	maxAccessFile = 1 << 20
	// issuedAhead is how far in the future a file may have been issued. A later time would make the cluster ignore all files until then.
	issuedAhead = 24 * time.Hour
	// accessFileTicks is the number of ticks between two attempts to read or apply the file.
	accessFileTicks = 10
	// accessFileTimeout limits one attempt to read the file.
	accessFileTimeout = 30 * time.Second
)

var accessHash = lazyregexp.New(`^sha256:[0-9a-f]{64}$`)

// tidyHash returns the hash as the state stores it.
func tidyHash(hash string) string { return strings.ToLower(strings.TrimSpace(hash)) }

func checkAccessHash(hash string) error {
	if hash != "" && !accessHash.MatchString(tidyHash(hash)) {
		return fmt.Errorf("--access %.80q: write sha256: and the 64 hexadecimal digits of the SHA-256 of CLUSTER/meta/access.yaml", hash)
	}
	return nil
}

var errOtherAccessFile = errors.New("it has another hash than --access")

// loadedFile is the node's access file, or why it has none.
type loadedFile struct {
	file *controlpb.AccessFile
	err  error
}

type accessParser = func(text []byte, cluster string) (*controlpb.AccessFile, error)

// followAccessFile reads the file, and applies it whenever this node leads. Standbys read it too: Terraform may have replaced the object
// by the time they lead, and a deployment must fail before it ends the nodes that work.
func (s *service) followAccessFile(ctx context.Context, parse accessParser) {
	if s.config.Access == "" {
		return
	}
	tick := time.NewTicker(s.config.Tick)
	defer tick.Stop()
	var tried, version uint64 // the access versions at the last attempt and now. Only a change can help entries that were refused
	for wait := 0; ; wait-- {
		loaded := s.accessFile.Load()
		if wait <= 0 && (loaded == nil || loaded.err != nil) {
			if loaded = s.loadAccessFile(ctx, parse); loaded.err != nil {
				wait = accessFileTicks
			}
		}
		due := false
		s.node.Peek(func(st *control.State) {
			hash, _, faults := st.AccessFile()
			version = st.AccessVersion()
			due = s.mayApply(st, loaded.file) && (hash != loaded.file.GetHash() || (len(faults) > 0 && version != tried))
		})
		if due && wait <= 0 {
			if err := s.applyAccessFile(ctx, loaded.file); err == nil {
				tried = version
			} else if ctx.Err() == nil {
				s.log.Warn("cannot apply the access file, trying again", "error", err)
			}
			wait = accessFileTicks
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// mayApply reports whether this node serves as the leader, and the state would accept its file.
func (s *service) mayApply(st *control.State, file *controlpb.AccessFile) bool {
	_, issued, _ := st.AccessFile()
	return file != nil && s.serving() && file.GetIssued() >= issued
}

func (s *service) loadAccessFile(ctx context.Context, parse accessParser) *loadedFile {
	key := s.config.Cluster + "/meta/access.yaml"
	file, err := s.readAccessFile(ctx, key, parse)
	if err != nil {
		err = fmt.Errorf("cannot use the access file %s: %w", key, err)
		if before := s.accessFile.Load(); ctx.Err() == nil && (before == nil || before.err.Error() != err.Error()) {
			s.log.Warn("the access file is not applied", "error", err)
		}
	}
	loaded := &loadedFile{file, err}
	s.accessFile.Store(loaded)
	return loaded
}

func (s *service) readAccessFile(ctx context.Context, key string, parse accessParser) (*controlpb.AccessFile, error) {
	ctx, cancel := context.WithTimeout(ctx, accessFileTimeout)
	defer cancel()
	info, err := s.store.Head(ctx, key)
	if err != nil {
		return nil, err
	}
	if info.Size == 0 || info.Size > maxAccessFile {
		return nil, fmt.Errorf("it has %d bytes, and may have 1 to %d", info.Size, maxAccessFile)
	}
	text, err := s.store.GetRange(ctx, key, 0, info.Size)
	if err != nil {
		return nil, err
	}
	hash := fmt.Sprintf("sha256:%x", sha256.Sum256(text))
	if hash != tidyHash(s.config.Access) {
		return nil, fmt.Errorf("%w: run terraform apply, which writes both", errOtherAccessFile)
	}
	file, err := parse(text, s.config.Cluster)
	if err != nil {
		return nil, err
	}
	file.Hash = hash
	if err := s.checkAccessFile(file); err != nil {
		return nil, err
	}
	return file, nil
}

// checkAccessFile tries a file on a state that has only the cluster's shares. Conflicts with other objects show when the leader applies it.
func (s *service) checkAccessFile(file *controlpb.AccessFile) error {
	now := s.clock()
	if file.GetIssued() > now.Add(issuedAhead).UnixMilli() {
		return fmt.Errorf("it was issued at %s, which is in the future: check the clock of the machine that ran Terraform", base.FormatTime(file.GetIssued()))
	}
	for _, sh := range file.GetShares() {
		if _, ok := containers.Of(sh.GetBucket()); ok { // the state can't make the checks of proposeChanges
			return fmt.Errorf("share %s is at Azure: leave it out, and create it with isthmus apply", sh.GetName())
		}
	}
	trial := control.NewState(s.config.Raft.Limits)
	trial.Apply(&controlpb.Command{Time: now.UnixMilli(), Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}})
	addShare := func(name, bucket string) bool {
		trial.Apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: name, Bucket: bucket}}}})
		return true
	}
	addShare(topic.DefaultShare, cmp.Or(s.defaultBucket(), s.config.BucketURL))
	open := true
	file = proto.CloneOf(file) // the trial has no pair
	s.node.Peek(func(st *control.State) {
		st.EachShare(addShare)
		open = st.Open()
		for i, sh := range file.GetShares() {
			file.Shares[i] = st.InActiveBucket(sh)
		}
	})
	if !open { // the file needs no operator of its own
		admin := &controlpb.Binding{Name: "operator-of-the-trial", Admin: true, Match: &controlpb.Match{Method: access.MethodMTLS, Uri: "spiffe://trial/operator"}}
		trial.Apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{
			Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: admin}},
		}}})
	}
	if r := trial.Apply(accessFileCommand(file, nil)); r.Code != 0 {
		return errors.New(r.Reason)
	}
	if _, _, faults := trial.AccessFile(); len(faults) > 0 {
		return errors.New(strings.Join(faults, "; "))
	}
	return nil
}

func accessFileCommand(file *controlpb.AccessFile, seed []byte) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_AccessFile{AccessFile: &controlpb.AccessFileCommand{File: file, GossipSeed: seed}}}
}

func (s *service) applyAccessFile(ctx context.Context, file *controlpb.AccessFile) error {
	seed := make([]byte, gossipKeyBytes)
	if _, err := rand.Read(seed); err != nil {
		return fmt.Errorf("create a gossip key: %w", err)
	}
	results, err := s.node.Propose(ctx, accessFileCommand(file, seed))
	if err != nil {
		return err
	}
	if results[0].Code != 0 {
		return errors.New(results[0].Reason)
	}
	s.log.Info("applied the access file", "hash", file.GetHash(), "issued", base.FormatTime(file.GetIssued()))
	return nil
}

// AccessFileReady returns nil if Config.Access lets a deployment go on. It doesn't block.
func (n *Node) AccessFileReady() (err error) {
	s := n.service
	if s.config.Access == "" {
		return nil
	}
	loaded := s.accessFile.Load()
	s.node.Peek(func(st *control.State) {
		switch hash, issued, _ := st.AccessFile(); {
		case hash == tidyHash(s.config.Access):
		case loaded == nil:
			err = errors.New("waiting for the access file from the bucket")
		case loaded.file != nil && loaded.file.GetIssued() < issued: // no rollback, because the bucket has this file: Terraform means it
			err = errors.New(olderFile(issued))
		case s.mayApply(st, loaded.file):
			err = errors.New("waiting until the access file is applied")
		case hash != "" && errors.Is(loaded.err, errOtherAccessFile): // as after a rollback, which must be able to start
		default:
			err = loaded.err
		}
	})
	return err
}

// olderFile names the remedy. Another plain apply wouldn't help, because Terraform renews issued only when the rest changes.
func olderFile(issued int64) string {
	return fmt.Sprintf("this control node has an older access file than the cluster, whose file of %s stays in effect: "+
		"after that time, run terraform apply with -replace for terraform_data.issued[0] of the module bucket", base.FormatTime(issued))
}

// accessFileProblems says what keeps the cluster from agreeing with this node's access file.
func (s *service) accessFileProblems(st *control.State) (all []finding.Finding) {
	hash, _, faults := st.AccessFile()
	if loaded := s.accessFile.Load(); loaded != nil && loaded.err != nil && hash != tidyHash(s.config.Access) {
		all = append(all, finding.AccessFile.Problem("%v", loaded.err))
	}
	for _, fault := range faults {
		all = append(all, finding.AccessFile.Problem("a part of Terraform's access file is not applied: %s", fault))
	}
	return append(all, st.ReopenedRoles()...)
}

// accessDifferences says where the cluster differs from the access file although nothing is broken.
func (s *service) accessDifferences(st *control.State, visited func(int)) []finding.Finding {
	var few finding.Few
	switch hash, issued, _ := st.AccessFile(); {
	case hash != "" && s.config.Access == "":
		f := finding.AccessDifference.Warning("this control node has no --access, but Terraform still owns what its last access file named")
		few.Add(f.See("docs/secure/access-control.md#terraform"))
	case s.accessFile.Load() == nil || s.accessFile.Load().file == nil:
	case s.accessFile.Load().file.GetIssued() < issued:
		few.Add(finding.AccessDifference.Warning("%s", olderFile(issued)))
	}
	few.Add(st.AccessFileDifferences(visited)...)
	return few.All("differences from Terraform's access file", "")
}
