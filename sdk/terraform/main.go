// Command terraform-provider-envcli is the provider for Terraform and OpenTofu. docs/environments/terraform.md is its manual.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/providerserver"

	"env-cli.invalid/sdk/terraform/internal/provider"
)

func main() {
	options := providerserver.ServeOpts{Address: "env-cli.invalid/env-cli/envcli"}
	if err := providerserver.Serve(context.Background(), provider.New, options); err != nil {
		log.Fatal(err)
	}
}
