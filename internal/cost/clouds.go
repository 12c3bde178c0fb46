package cost

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// AWS is the cloud whose machines and disks have prices. For the others, only buckets and traffic do.
const AWS = "aws"

// Place is a region of a cloud.
type Place struct {
	Cloud  string `json:"cloud"`
	Region string `json:"region"`
}

func (p Place) String() string { return p.Cloud + " " + p.Region }

// Cloud has the prices of a cloud's buckets.
type Cloud struct {
	Date    string                 `yaml:"date"` // year-month-day on which the sources were read
	Sources []string               `yaml:"sources"`
	Regions map[string]CloudRegion `yaml:"regions"`
}

// CloudRegion has the prices of a region.
type CloudRegion struct {
	Storage     []Step        `yaml:"storage"`
	Requests    RequestPrices `yaml:"per_1000"`
	CrossZoneGB float64       `yaml:"cross_zone_gb"` // for both ends together
	Egress      Egress        `yaml:"egress_gb"`
}

// Egress has the prices of a GB that leaves a region, in the first step.
type Egress struct {
	Internet float64 `yaml:"internet"`
	Region   float64 `yaml:"region"` // to another region of the cloud on the same continent
	Cloud    float64 `yaml:"cloud"`  // to another cloud
}

// to returns the price of a GB from one place to another.
func (e *Egress) to(from, to Place) float64 {
	switch {
	case from == to:
		return 0
	case from.Cloud == to.Cloud:
		return e.Region
	}
	return e.Cloud
}

// aliases are other names of clouds: their companies, services, and the schemes of their buckets.
var aliases = map[string]string{
	"amazon": AWS, "s3": AWS, "google": "gcp", "gcs": "gcp", "gs": "gcp", "microsoft": "azure", "azblob": "azure", "cloudflare": "r2",
}

// FindPlace returns the place that a user names. The cloud may be empty, because no two clouds have a region of the same name. So may
// the region of a cloud that has only one.
func (p *Prices) FindPlace(cloud, region string) (Place, error) {
	if _, ok := p.Regions[region]; ok && cloud == "" {
		return Place{AWS, region}, nil // as it is in the price file, which may have names of its own
	}
	cloud, region = strings.ToLower(strings.TrimSpace(cloud)), strings.ToLower(strings.ReplaceAll(region, " ", ""))
	if full, ok := aliases[cloud]; ok {
		cloud = full
	}
	if cloud == "" {
		cloud = AWS
		for name, c := range p.Clouds {
			if _, ok := c.Regions[region]; ok {
				cloud = name
			}
		}
	}
	c, known := p.Clouds[cloud]
	if cloud != AWS && !known {
		return Place{}, fmt.Errorf("there are no prices for cloud %q, only for %s", cloud, strings.Join(append([]string{AWS}, slices.Sorted(maps.Keys(p.Clouds))...), ", "))
	}
	if region == "" && len(c.Regions) == 1 {
		region = slices.Collect(maps.Keys(c.Regions))[0]
	}
	place := Place{cloud, region}
	if region == "" {
		return place, fmt.Errorf("name the region of %s: %s", cloud, strings.Join(p.regionNames(cloud), ", "))
	}
	_, err := p.regionOf(place)
	return place, err
}

// regionNames returns the regions of a cloud that have prices.
func (p *Prices) regionNames(cloud string) []string {
	if cloud == AWS {
		return slices.Sorted(maps.Keys(p.Regions))
	}
	return slices.Sorted(maps.Keys(p.Clouds[cloud].Regions))
}

// regionOf returns the prices of a place. Outside of AWS, machines, disks and gateways have none.
func (p *Prices) regionOf(at Place) (*Region, error) {
	if at.Cloud == AWS || at.Cloud == "" {
		return p.region(at.Region)
	}
	c, ok := p.Clouds[at.Cloud].Regions[at.Region]
	if !ok {
		return nil, fmt.Errorf("there are no confirmed prices for region %q of %s, only for %s (add it to a copy of: isthmus cost prices)",
			at.Region, at.Cloud, strings.Join(p.regionNames(at.Cloud), ", "))
	}
	return &Region{S3Storage: c.Storage, S3: c.Requests, CrossZoneGB: c.CrossZoneGB / 2, Egress: &c.Egress}, nil
}

// dateOf returns the date of the prices of a cloud.
func (p *Prices) dateOf(cloud string) string {
	if c, ok := p.Clouds[cloud]; ok {
		return c.Date
	}
	return p.Date
}

// PlaceOfBucket returns where the bucket of a share is. region is that of the share, and may be empty. Folders, memory and servers of
// your own have no price list: for them, it returns otherwise and a note.
func PlaceOfBucket(bucket, region string, otherwise Place) (at Place, note string, err error) {
	u, err := url.Parse(bucket)
	if err != nil {
		return Place{}, "", errors.New("its bucket is not a URL")
	}
	if region == "" {
		region = u.Query().Get("region")
	}
	switch u.Scheme {
	case "gs":
		at.Cloud = "gcp"
	case "azblob":
		at.Cloud = "azure"
	case "s3":
		at.Cloud, err = cloudOfEndpoint(u.Query().Get("endpoint"))
	default:
		err = fmt.Errorf("a %s:// bucket", u.Scheme)
	}
	if err != nil {
		return otherwise, fmt.Sprintf("%s has no price list, and is priced like %s", err, otherwise), nil
	}
	at.Region = strings.ToLower(strings.ReplaceAll(region, " ", ""))
	switch {
	case at.Cloud == "r2":
		at.Region = "auto"
	case at.Region == "" && at.Cloud == otherwise.Cloud:
		at.Region = otherwise.Region
	case at.Region == "":
		return at, "", errors.New("the region of its bucket is unknown: set it with isthmus share alter NAME --region")
	}
	return at, "", nil
}

// cloudOfEndpoint returns the cloud of a server that speaks S3.
func cloudOfEndpoint(endpoint string) (string, error) {
	if endpoint == "" {
		return AWS, nil
	}
	u, err := url.Parse(endpoint)
	if err != nil {
		return "", errors.New("the endpoint")
	}
	for suffix, cloud := range map[string]string{
		".r2.cloudflarestorage.com": "r2", ".storage.googleapis.com": "gcp", ".amazonaws.com": AWS, ".amazonaws.com.cn": AWS,
	} {
		if strings.HasSuffix("."+strings.ToLower(u.Hostname()), suffix) {
			return cloud, nil
		}
	}
	return "", fmt.Errorf("the endpoint %s", u.Host)
}

// The names of zones, each with the region in the first group: us-east-1a, us-east1-b, and eastus2-1 as Kubernetes writes it.
var zoneNames = map[string]*regexp.Regexp{
	AWS:     regexp.MustCompile(`^([a-z]{2}(?:-[a-z]+)+-\d)[a-z]$`),
	"gcp":   regexp.MustCompile(`^([a-z]+-[a-z]+\d+)-[a-z]$`),
	"azure": regexp.MustCompile(`^([a-z]+\d?)-\d$`),
}

// PlaceOfZone returns the place that the name of a zone belongs to, if the name shows it. Regions of Azure are plain words, so only those with
// prices count: rack-1 is not an Azure zone.
func (p *Prices) PlaceOfZone(zone string) (Place, bool) {
	for cloud, name := range zoneNames {
		if found := name.FindStringSubmatch(strings.ToLower(zone)); found != nil {
			_, priced := p.Clouds[cloud].Regions[found[1]]
			return Place{cloud, found[1]}, cloud != "azure" || priced
		}
	}
	return Place{}, false
}
