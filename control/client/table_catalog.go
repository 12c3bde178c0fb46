package client

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/certreport"
	"github.com/isthmusdata/isthmus/internal/table"
)

// TableLogin lets query engines read the tables that a group was granted.
type TableLogin struct {
	ID        string    `json:"client_id"` // GROUP or GROUP/NAME
	ChangedBy string    `json:"changed_by"`
	Changed   time.Time `json:"changed"` // when it got its secret
	LastUsed  time.Time `json:"last_used,omitzero"`
}

// ErrTableLogin means that an engine's secret or token is refused.
var ErrTableLogin = errors.New("the login is refused")

// PutTableLogin creates a login or, with rotate, replaces its secret. The control plane learns only the hash of the secret. A refusal wraps
// *Refused, as with DeleteTableLogin.
func (c *Client) PutTableLogin(ctx context.Context, id string, rotate bool) (secret string, err error) {
	secret = "isthmus_" + rand.Text() + rand.Text() // too many random bits to guess, so a fast hash protects it
	hash := sha256.Sum256([]byte(secret))
	if rotate {
		return secret, c.changeTableLogin(ctx, "rotate", &controlpb.ChangeTableLoginRequest{Id: id, Change: &controlpb.ChangeTableLoginRequest_Rotate{Rotate: hash[:]}})
	}
	return secret, c.changeTableLogin(ctx, "create", &controlpb.ChangeTableLoginRequest{Id: id, Change: &controlpb.ChangeTableLoginRequest_Create{Create: hash[:]}})
}

// DeleteTableLogin deletes a login. Its tokens end with it.
func (c *Client) DeleteTableLogin(ctx context.Context, id string) error {
	return c.changeTableLogin(ctx, "delete", &controlpb.ChangeTableLoginRequest{Id: id, Change: &controlpb.ChangeTableLoginRequest_Delete{Delete: true}})
}

func (c *Client) changeTableLogin(ctx context.Context, verb string, r *controlpb.ChangeTableLoginRequest) error {
	got, err := controlpb.NewTableCatalogServiceClient(c.conn(onceATerm)).ChangeTableLogin(ctx, r)
	if err == nil {
		err = refusalOf(got)
	}
	if err != nil {
		return fmt.Errorf("%s a table login: %w", verb, err)
	}
	return nil
}

// TableLogins returns the logins of a group or, without a name, all that the caller may see. catalogs has the URLs of those that are running.
func (c *Client) TableLogins(ctx context.Context, group string) (logins []TableLogin, catalogs []string, err error) {
	got, err := controlpb.NewTableCatalogServiceClient(c.conn(always)).ListTableLogins(ctx, &controlpb.ListTableLoginsRequest{Group: group})
	if err != nil {
		return nil, nil, fmt.Errorf("list table logins: %w", err)
	}
	logins = []TableLogin{}
	for _, l := range got.GetLogins() {
		logins = append(logins, TableLogin{ID: l.GetId(), ChangedBy: l.GetChangedBy(), Changed: timeOrZero(l.GetChanged()), LastUsed: timeOrZero(l.GetLastUsed())})
	}
	return logins, got.GetCatalogs(), nil
}

// AnnounceCatalog tells the control plane where engines reach this catalog. It returns the name of the cluster.
func (c *Client) AnnounceCatalog(ctx context.Context, url string) (cluster string, err error) {
	request := &controlpb.AnnounceCatalogRequest{Url: url, Certificates: certreport.Write(c.Certificates().Due())}
	got, err := controlpb.NewTableCatalogServiceClient(c.conn(always)).AnnounceCatalog(ctx, request)
	if err != nil {
		return "", fmt.Errorf("announce the catalog: %w", err)
	}
	return got.GetCluster(), nil
}

// TableProof is what an engine shows to get a token: the id and secret of a login, or else a valid token.
type TableProof struct {
	ID, Secret, Token string
	Address           string // of the engine, for the audit
}

// TableToken is the bearer token of an engine.
type TableToken struct {
	Value string
	Life  time.Duration
	Login string // id
}

// IssueTableToken returns a new token, or ErrTableLogin.
func (c *Client) IssueTableToken(ctx context.Context, p TableProof) (TableToken, error) {
	ask := &controlpb.IssueTableTokenRequest{Id: p.ID, Secret: p.Secret, Token: p.Token, Address: p.Address}
	got, err := controlpb.NewTableCatalogServiceClient(c.conn(always)).IssueTableToken(ctx, ask)
	switch {
	case err != nil:
		return TableToken{}, fmt.Errorf("check a login: %w", err)
	case got.GetToken() == "":
		return TableToken{}, ErrTableLogin
	}
	return TableToken{Value: got.GetToken(), Life: time.Duration(got.GetLifeMs()) * time.Millisecond, Login: got.GetId()}, nil
}

// TableQuery asks what the holder of a token, or else a group, may read.
type TableQuery struct {
	Token, Group string
	Namespace    string // empty: only the namespaces
	Table        string // empty: all of the namespace
	Load         bool   // the engine gets access to the table's files
}

// GrantedTables answers a TableQuery.
type GrantedTables struct {
	Login      string // id of the token's login
	Cluster    string
	Namespaces []string       // those with a granted table, sorted
	Tables     []GrantedTable // sorted by name
	Share      Share          // of the tables, with at most the group's role for them
}

// GrantedTable is a table that a group may read.
type GrantedTable struct {
	Name, Topic string
	Prefix      string         // of its keys
	Location    string         // URL of its folder
	Pointer     string         // name of its metadata file in that folder
	Until       time.Time      // when the last grant for it ends; zero: never
	Columns     []table.Column // only if the query names the table
}

// GrantedTables asks the leader. The error is ErrTableLogin if the token is refused.
func (c *Client) GrantedTables(ctx context.Context, q TableQuery) (GrantedTables, error) {
	ask := &controlpb.GrantedTablesRequest{Reader: &controlpb.GrantedTablesRequest_Token{Token: q.Token}, Namespace: q.Namespace, Table: q.Table, Load: q.Load}
	if q.Group != "" {
		ask.Reader = &controlpb.GrantedTablesRequest_Group{Group: q.Group}
	}
	got, err := controlpb.NewTableCatalogServiceClient(c.conn(always)).GrantedTables(ctx, ask)
	switch {
	case err != nil:
		return GrantedTables{}, fmt.Errorf("ask for the granted tables: %w", err)
	case got.GetRefused():
		return GrantedTables{}, ErrTableLogin
	}
	out := GrantedTables{Login: got.GetId(), Cluster: got.GetCluster(), Namespaces: got.GetNamespaces(), Share: shareOf(got.GetShare())}
	for _, t := range got.GetTables() {
		out.Tables = append(out.Tables, GrantedTable{
			Name: t.GetName(), Topic: t.GetTopic(), Prefix: t.GetPrefix(), Location: t.GetLocation(), Pointer: t.GetPointer(),
			Until: timeOrZero(t.GetUntil()), Columns: controlpb.DecodeTableColumns(t.GetColumns()),
		})
	}
	return out, nil
}
