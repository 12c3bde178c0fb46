package containers

import "testing"

func TestMayHold(t *testing.T) {
	t.Setenv("AZURE_STORAGE_ACCOUNT", "acme")
	const plain = "azblob://stream/a?account=acme"
	for other, want := range map[string]bool{
		"azblob://stream/b?account=acme": true,
		"azblob://stream":                true,
		"azblob://stream?account=other&endpoint=https://acme.blob.core.windows.net":                  true,
		"azblob://stream?account=other&endpoint=https://ACME.blob.core.windows.net.:443/":            true,
		"azblob://stream?account=other&endpoint=https://acme-secondary.blob.core.windows.net":        true,
		"azblob://stream?account=other&endpoint=https://acme.privatelink.blob.core.windows.net":      true,
		"azblob://stream?account=other&endpoint=https://acme.z12.blob.storage.azure.net":             true,
		"azblob://stream?account=other&endpoint=https://data.example.org":                            true,
		"azblob://folder?account=stream&endpoint=https://acme.blob.core.windows.net&path-style=true": true,
		"azblob://stream?account=acme&endpoint=https://127.0.0.1:10000":                              true,

		"azblob://stream?account=other": false,
		"azblob://bills?account=acme":   false,
		"azblob://stream?account=acme&endpoint=https://other.blob.core.windows.net": false,
		"azblob://stream?account=other&endpoint=https://127.0.0.1:10000":            false,
		"azblob://bills?account=acme&endpoint=https://data.example.org":             false,
		"gs://stream": false,
	} {
		for _, pair := range [][2]string{{plain, other}, {other, plain}} {
			c, ok := Of(pair[0])
			if got := ok && c.MayHold(pair[1]); got != want {
				t.Errorf("the container of %s may hold %s: %v", pair[0], pair[1], got)
			}
		}
	}

	t.Setenv("AZURE_STORAGE_ACCOUNT", "")
	if c, _ := Of(plain); !c.MayHold("azblob://stream") {
		t.Error("a share whose account only its agents know is taken to be elsewhere")
	}
}
