package server

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/tabletoken"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/internal/table"
)

// tableCatalogService serves controlpb.TableCatalogServiceServer.
type tableCatalogService struct {
	controlpb.UnimplementedTableCatalogServiceServer
	*service

	keyOnce sync.Once // the authority may open after the service is registered
	key     []byte
	keyErr  error

	mu       sync.Mutex
	catalogs map[string]time.Time // when each URL was last announced
}

// The leader remembers a few catalogs for a short time. They announce themselves much more often.
const (
	maxCatalogs   = 16
	catalogMemory = 30 * time.Second
)

// ChangeTableLogin creates, rotates or deletes a login. A login reads the tables of all grants of its group, and no right of people but
// admin reaches data.
func (s *tableCatalogService) ChangeTableLogin(ctx context.Context, r *controlpb.ChangeTableLoginRequest) (*controlpb.ChangeTableLoginResponse, error) {
	_, rights, err := s.authorizeRights(ctx, access.CallChange)
	if err != nil {
		return nil, err
	}
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_TableLogin{TableLogin: &controlpb.TableLoginCommand{Change: r, Identity: rights.Name}}})
	if err != nil {
		return nil, fmt.Errorf("change table login %.140q: %w", r.GetId(), err)
	}
	return &controlpb.ChangeTableLoginResponse{Error: int32(results[0].Code), Reason: results[0].Reason}, nil
}

// ListTableLogins lists logins without their hashes.
func (s *tableCatalogService) ListTableLogins(ctx context.Context, r *controlpb.ListTableLoginsRequest) (*controlpb.ListTableLoginsResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	var all []*controlpb.TableLogin
	s.node.Peek(func(st *control.State) { all = st.TableLogins(r.GetGroup()) })
	answer := &controlpb.ListTableLoginsResponse{Catalogs: s.knownCatalogs("")}
	for _, l := range all {
		if rights.SeesGroup(table.GroupOfLogin(l.GetId())) {
			answer.Logins = append(answer.Logins, &controlpb.TableLogin{Id: l.GetId(), ChangedBy: l.GetChangedBy(), Changed: l.GetChanged(), LastUsed: l.GetLastUsed()})
		}
	}
	return answer, nil
}

// AnnounceCatalog remembers the URL of a catalog.
func (s *tableCatalogService) AnnounceCatalog(ctx context.Context, r *controlpb.AnnounceCatalogRequest) (*controlpb.AnnounceCatalogResponse, error) {
	if _, err := s.authorizeCall(ctx, access.Call{Kind: access.CallCatalog}, 0); err != nil {
		return nil, err
	}
	if !table.IsCatalogURL(r.GetUrl()) {
		return nil, fmt.Errorf("%w: %.200q is not the URL of a catalog", errInvalid, r.GetUrl())
	}
	if slices.Contains(s.knownCatalogs(r.GetUrl()), r.GetUrl()) {
		s.certificateReports.add("catalog "+r.GetUrl(), r.GetCertificates(), s.now())
	}
	return &controlpb.AnnounceCatalogResponse{Cluster: s.config.Cluster}, nil
}

// knownCatalogs adds a URL, unless it is empty, and returns all that were announced lately.
func (s *tableCatalogService) knownCatalogs(announced string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.catalogs, func(url string, at time.Time) bool { return url == announced || time.Since(at) > catalogMemory })
	if announced != "" && len(s.catalogs) < maxCatalogs {
		s.catalogs[announced] = time.Now()
	}
	return slices.Sorted(maps.Keys(s.catalogs))
}

// authorizeCatalog checks the caller, and returns the key of tokens.
func (s *tableCatalogService) authorizeCatalog(ctx context.Context) ([]byte, error) {
	if _, err := s.authorizeCall(ctx, access.Call{Kind: access.CallCatalog}, 0); err != nil {
		return nil, err
	}
	s.keyOnce.Do(func() { s.key, s.keyErr = s.authority.DeriveKey("table tokens") })
	return s.key, s.keyErr
}

func (s *tableCatalogService) login(id string) (l *controlpb.TableLogin) {
	s.node.Peek(func(st *control.State) { l = st.TableLogin(id) })
	return l
}

// loginOf returns the login of a valid token, or nil.
func (s *tableCatalogService) loginOf(key []byte, token string) *controlpb.TableLogin {
	if l := s.login(tabletoken.Login(token)); l != nil && tabletoken.Valid(key, token, l.GetHash(), s.wallTime()) {
		return l
	}
	return nil
}

// IssueTableToken returns a token, or nothing if the proof is wrong. The audit has only wrong secrets of logins that exist, because
// anybody can send others.
func (s *tableCatalogService) IssueTableToken(ctx context.Context, r *controlpb.IssueTableTokenRequest) (*controlpb.IssueTableTokenResponse, error) {
	key, err := s.authorizeCatalog(ctx)
	if err != nil {
		return nil, err
	}
	hash, l := sha256.Sum256([]byte(r.GetSecret())), s.login(r.GetId())
	if r.GetId() == "" {
		l = s.loginOf(key, r.GetToken())
	} else if l != nil && subtle.ConstantTimeCompare(hash[:], l.GetHash()) != 1 {
		who := tally.Who{Identity: access.TableLoginIdentity + l.GetId(), Group: table.GroupOfLogin(l.GetId())}
		s.tally.Denied(tally.Denial{Who: who, Call: "IssueTableToken", Reason: fmt.Sprintf("wrong secret, from %.64s", r.GetAddress())})
		l = nil
	}
	if l == nil {
		return &controlpb.IssueTableTokenResponse{}, nil
	}
	if err := s.checkGroup(table.GroupOfLogin(l.GetId())); err != nil {
		return nil, err
	}
	return &controlpb.IssueTableTokenResponse{Token: tabletoken.New(key, l.GetId(), l.GetHash(), s.wallTime()), LifeMs: tabletoken.Life.Milliseconds(), Id: l.GetId()}, nil
}

// GrantedTables checks a token and the grants of its group in one confirmed read, so whatever was deleted before is refused.
func (s *tableCatalogService) GrantedTables(ctx context.Context, r *controlpb.GrantedTablesRequest) (answer *controlpb.GrantedTablesResponse, err error) {
	key, err := s.authorizeCatalog(ctx)
	if err != nil {
		return nil, err
	}
	group, id := r.GetGroup(), ""
	if group == "" {
		l := s.loginOf(key, r.GetToken())
		if l == nil {
			return &controlpb.GrantedTablesResponse{Refused: true}, nil
		}
		group, id = table.GroupOfLogin(l.GetId()), l.GetId()
	}
	if err := s.checkGroup(group); err != nil {
		return nil, err
	}
	var load tally.TableLoad
	s.node.Peek(func(st *control.State) {
		now := s.node.Now()
		if answer, err = st.GrantedTables(group, r, now); err == nil && r.GetLoad() && id != "" && len(answer.GetTables()) == 1 {
			share, topic := answer.GetShare().GetName(), answer.GetTables()[0].GetTopic()
			load = tally.TableLoad{Login: id, Share: share, Topic: topic, Grant: st.TableGrant(group, share, topic, now).GetName()}
		}
	})
	if err != nil {
		return nil, fmt.Errorf("tables of group %.80q: %w", group, err)
	}
	if load.Login != "" {
		s.tally.Loaded(load)
	}
	answer.Id = id
	return answer, nil
}
