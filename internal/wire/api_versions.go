package wire

import (
	"context"
	"maps"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// ApiVersions, key 18, versions 0 to 4: the requests and versions that this listener serves. Every agent answers the
// same, regardless of its role, because clients infer features from combinations of requests.
//
// If the client's version is not served, the answer is in version 0, with error 35 and only the versions of ApiVersions
// itself (KIP-511). The connection stays open, because recent clients begin with a version that is too high. The header
// of the answer never has tags. Version 3 adds the client's name and version, and features. Version 5 (KIP-1242) is not
// supported.

const (
	keyProduce     = int16(kmsg.Produce)
	keyFetch       = int16(kmsg.Fetch)
	keyApiVersions = int16(kmsg.ApiVersions)
)

// softwareName matches what Kafka accepts as the name or version of a client.
var softwareName = regexp.MustCompile(`^[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?$`)

func (s *Server) apiVersions() API {
	return API{Key: keyApiVersions, Min: 0, Max: 4, ServeMin: 0, Handler: HandlerFunc(s.serveApiVersions)}
}

func (s *Server) serveApiVersions(_ context.Context, r *Request, reply func(Reply)) {
	req := r.Body.(*kmsg.ApiVersionsRequest)
	resp := kmsg.NewPtrApiVersionsResponse()
	r.Conn.askedInVersion0.Store(r.Version == 0)
	if r.Version >= 3 {
		if !softwareName.MatchString(req.ClientSoftwareName) || !softwareName.MatchString(req.ClientSoftwareVersion) {
			resp.ErrorCode = kafka.InvalidRequest
			reply(Reply{Body: resp})
			return
		}
		r.Conn.setSoftware(req.ClientSoftwareName, req.ClientSoftwareVersion, r.ClientID)
	}
	o := s.offered
	resp.ApiKeys, resp.FinalizedFeaturesEpoch = o.versions, featuresEpoch(o.features)
	for _, f := range o.features {
		if r.Version >= 4 || f.Lowest > 0 { // older clients can't read a feature whose lowest version is 0
			resp.SupportedFeatures = append(resp.SupportedFeatures, kmsg.ApiVersionsResponseSupportedFeature{Name: f.Name, MinVersion: f.Lowest, MaxVersion: f.Level})
		}
		resp.FinalizedFeatures = append(resp.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: f.Name, MinVersionLevel: f.Level, MaxVersionLevel: f.Level})
	}
	reply(Reply{Body: resp})
}

// offer is what ApiVersions advertises.
type offer struct {
	versions []kmsg.ApiVersionsResponseApiKey // sorted by key
	features []Feature
}

func (s *Server) offer() (o offer) {
	for _, key := range slices.Sorted(maps.Keys(s.apis)) {
		a, k := s.apis[key], kmsg.NewApiVersionsResponseApiKey()
		k.ApiKey, k.MinVersion, k.MaxVersion = a.Key, a.Min, a.Max
		o.versions = append(o.versions, k)
	}
	o.features = Features(func(key int16) bool {
		_, served := s.apis[key]
		return served
	})
	return o
}

// supportedApiVersions is the answer to a version of ApiVersions that is not served: it lists those that are.
func supportedApiVersions(maxVersion int16) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.ErrorCode = kafka.UnsupportedVersion
	k := kmsg.NewApiVersionsResponseApiKey()
	k.ApiKey, k.MaxVersion = keyApiVersions, maxVersion
	resp.ApiKeys = append(resp.ApiKeys, k)
	return resp
}

// emptyApiVersions replaces a request whose body could not be read. Its version is 0.
func emptyApiVersions() kmsg.Request { return kmsg.NewPtrApiVersionsRequest() }
