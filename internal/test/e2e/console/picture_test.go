//go:build e2e && picture

package console

import (
	"bytes"
	"cmp"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// TestPicture takes the picture of Home for the docs, once its charts have a few minutes to show.
func TestPicture(t *testing.T) {
	_, b := startBusyCompany(t, startBrowser(t), 1)
	time.Sleep(3 * time.Minute)
	b.do(chromedp.EmulateViewport(1280, 880))
	b.open("/")
	b.shows("#pulse", "live")
	savePicture(t, b, "docs/operate/console.png")
}

// TestPictureOfTheDemo takes the picture for README.md.
func TestPictureOfTheDemo(t *testing.T) {
	page := freeport.Of(t)
	proc.Start(t, command(t, nil, program(t), "demo", "--open=false", "--http", page))
	time.Sleep(20 * time.Second)
	b := openTab(t, startBrowser(t), "http://"+page+"/")
	b.do(chromedp.EmulateViewport(1280, 540))
	time.Sleep(5 * time.Second)
	savePicture(t, b, "docs/start/demo.png")
}

func savePicture(t *testing.T, b *tab, path string) {
	t.Helper()
	shot, err := run(b, chromedp.CaptureScreenshot())
	must(t, err)
	full, err := png.Decode(bytes.NewReader(shot))
	must(t, err)
	var small bytes.Buffer
	must(t, (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&small, withPalette(full)))
	must(t, os.WriteFile("../../../../"+path, small.Bytes(), 0o644))
}

// withPalette keeps the 256 most common colours, which makes the file a third as large.
func withPalette(full image.Image) image.Image {
	uses := map[color.Color]int{}
	for y := range full.Bounds().Dy() {
		for x := range full.Bounds().Dx() {
			uses[full.At(x, y)]++
		}
	}
	colours := slices.SortedFunc(maps.Keys(uses), func(a, b color.Color) int { return cmp.Compare(uses[b], uses[a]) })
	reduced := image.NewPaletted(full.Bounds(), colours[:min(len(colours), 256)])
	draw.Draw(reduced, full.Bounds(), full, image.Point{}, draw.Src)
	return reduced
}
