package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
	"github.com/CycloneDX/cyclonedx-gomod/pkg/generate/bin"
	"github.com/google/uuid"
	"github.com/rs/zerolog"
)

// sbom writes the modules in the program, with their versions, checksums and licences, in the format of CycloneDX.
func (b build) sbom(s *stage, file string) error {
	generator, err := bin.NewGenerator(s.program,
		bin.WithIncludeStdlib(true), bin.WithVersionOverride("v"+b.version), bin.WithLogger(zerolog.Nop()))
	if err != nil {
		return err
	}
	bom, err := generator.Generate()
	if err != nil {
		return err
	}
	license(bom.Metadata.Component, []string{"Apache-2.0"})
	for i := range *bom.Components {
		component := &(*bom.Components)[i]
		at := slices.IndexFunc(s.modules, func(m module) bool { return m.path == component.Name })
		if at < 0 {
			return fmt.Errorf("no licence was looked up for the module %s", component.Name)
		}
		license(component, s.modules[at].licenses)
	}
	program, err := os.ReadFile(s.program)
	if err != nil {
		return err
	}
	hash := sha256.Sum256(program)
	bom.SerialNumber = uuid.NewSHA1(uuid.NameSpaceOID, hash[:]).URN() // the usual random one would differ in each build
	bom.Metadata.Timestamp = b.time.Format(time.RFC3339)
	return create(file, func(out io.Writer) error {
		return cdx.NewBOMEncoder(out, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_6)
	})
}

// license names the licences of a component.
func license(component *cdx.Component, ids []string) {
	licenses := cdx.Licenses{}
	for _, id := range ids {
		licenses = append(licenses, cdx.LicenseChoice{License: &cdx.License{ID: id}})
	}
	component.Licenses = &licenses
}
