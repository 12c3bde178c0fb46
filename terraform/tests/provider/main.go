package main

import (
	"context"
	"fmt"
	"os"

	"github.com/hashicorp/terraform-plugin-go/tfprotov5"
	"github.com/hashicorp/terraform-plugin-go/tfprotov5/tf5server"
)

const notReal = "This is isthmus's schema-only test provider and not the real one: it cannot read, plan or manage anything. " +
	"Unset TF_CLI_CONFIG_FILE and run terraform init again to use the real one."

func main() {
	if err := serve(); err != nil {
		fmt.Fprintln(os.Stderr, "schema-only provider:", err)
		os.Exit(1)
	}
}

func serve() error {
	name, err := nameOf(os.Args[0])
	if err != nil {
		return err
	}
	f, err := readFacts(name)
	if err != nil {
		return err
	}
	p := &provider{own: options[name]}
	if p.resources, err = schemas(f.Resources); err != nil {
		return err
	}
	if p.sources, err = schemas(f.DataSources); err != nil {
		return err
	}
	return tf5server.Serve("isthmus/schema-only", func() tfprotov5.ProviderServer { return p })
}

// provider handles the calls of validate, and of terraform test with mock_provider. The embedded nil interface covers the
// calls that only a configured provider gets, which this one never is.
type provider struct {
	tfprotov5.ProviderServer
	own                *tfprotov5.Schema
	resources, sources map[string]*tfprotov5.Schema
}

// capabilities let Terraform read the schema once, instead of at each start of the provider.
var capabilities = &tfprotov5.ServerCapabilities{GetProviderSchemaOptional: true}

func (p *provider) GetMetadata(context.Context, *tfprotov5.GetMetadataRequest) (*tfprotov5.GetMetadataResponse, error) {
	m := &tfprotov5.GetMetadataResponse{ServerCapabilities: capabilities}
	for name := range p.resources {
		m.Resources = append(m.Resources, tfprotov5.ResourceMetadata{TypeName: name})
	}
	for name := range p.sources {
		m.DataSources = append(m.DataSources, tfprotov5.DataSourceMetadata{TypeName: name})
	}
	return m, nil
}

func (p *provider) GetProviderSchema(context.Context, *tfprotov5.GetProviderSchemaRequest) (*tfprotov5.GetProviderSchemaResponse, error) {
	return &tfprotov5.GetProviderSchemaResponse{
		ServerCapabilities: capabilities, Provider: p.own, ResourceSchemas: p.resources, DataSourceSchemas: p.sources,
	}, nil
}

func (p *provider) PrepareProviderConfig(_ context.Context, r *tfprotov5.PrepareProviderConfigRequest) (*tfprotov5.PrepareProviderConfigResponse, error) {
	return &tfprotov5.PrepareProviderConfigResponse{PreparedConfig: r.Config}, nil
}

func (p *provider) ConfigureProvider(context.Context, *tfprotov5.ConfigureProviderRequest) (*tfprotov5.ConfigureProviderResponse, error) {
	return &tfprotov5.ConfigureProviderResponse{Diagnostics: []*tfprotov5.Diagnostic{{
		Severity: tfprotov5.DiagnosticSeverityError, Summary: "Not the real provider", Detail: notReal,
	}}}, nil
}

func (p *provider) StopProvider(context.Context, *tfprotov5.StopProviderRequest) (*tfprotov5.StopProviderResponse, error) {
	return &tfprotov5.StopProviderResponse{}, nil
}

func (p *provider) ValidateDataSourceConfig(context.Context, *tfprotov5.ValidateDataSourceConfigRequest) (*tfprotov5.ValidateDataSourceConfigResponse, error) {
	return &tfprotov5.ValidateDataSourceConfigResponse{}, nil
}
