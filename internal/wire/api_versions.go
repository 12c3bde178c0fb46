package wire

import (
	"context"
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
	if r.Version >= 3 {
		if !softwareName.MatchString(req.ClientSoftwareName) || !softwareName.MatchString(req.ClientSoftwareVersion) {
			resp.ErrorCode = kafka.InvalidRequest
			reply(Reply{Body: resp})
			return
		}
		r.Conn.setSoftware(req.ClientSoftwareName, req.ClientSoftwareVersion)
	}
	resp.ApiKeys = s.versions
	resp.SupportedFeatures, resp.FinalizedFeatures, resp.FinalizedFeaturesEpoch = supportedFeatures, finalizedFeatures, featuresEpoch
	if r.Version < 4 { // older clients can't read a feature whose lowest version is 0
		resp.SupportedFeatures = supportedFeatures[:1]
	}
	reply(Reply{Body: resp})
}

// The Kafka features that are finalized here. Tools infer Kafka's release from metadata.version, so it is that of Kafka
// 4.0, whose requests are served. From other features, clients infer which protocols they may use. transaction.version is 2:
// each transaction has its own producer epoch (KIP-890). Newer types of consumer groups (group.version, share.version,
// streams.version) are not served, and left out, which means version 0.
const (
	metadataFeature = "metadata.version"
	metadataLowest  = 7  // 3.3-IV3, the lowest that Kafka 4 knows
	metadataVersion = 25 // 4.0-IV3
	// featuresEpoch must rise with every change to the finalized features. If two agents answer differently, clients keep
	// the answer with the higher epoch.
	featuresEpoch = 2

	transactionFeature = "transaction.version"
	transactionVersion = 2
)

var (
	supportedFeatures = []kmsg.ApiVersionsResponseSupportedFeature{
		{Name: metadataFeature, MinVersion: metadataLowest, MaxVersion: metadataVersion}, {Name: transactionFeature, MaxVersion: transactionVersion},
	}
	finalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{
		{Name: metadataFeature, MinVersionLevel: metadataVersion, MaxVersionLevel: metadataVersion},
		{Name: transactionFeature, MinVersionLevel: transactionVersion, MaxVersionLevel: transactionVersion},
	}
)

// advertise lists the versions of apis, sorted by key.
func advertise(apis []API) []kmsg.ApiVersionsResponseApiKey {
	keys := make([]kmsg.ApiVersionsResponseApiKey, 0, len(apis))
	for _, a := range apis {
		k := kmsg.NewApiVersionsResponseApiKey()
		k.ApiKey, k.MinVersion, k.MaxVersion = a.Key, a.Min, a.Max
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b kmsg.ApiVersionsResponseApiKey) int { return int(a.ApiKey) - int(b.ApiKey) })
	return keys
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
