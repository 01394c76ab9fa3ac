package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/ephemeral"
	"github.com/hashicorp/terraform-plugin-framework/ephemeral/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"env-cli.invalid/sdk/terraform/internal/api"
)

type valuesResource struct{ *connection }

func (valuesResource) Metadata(_ context.Context, _ ephemeral.MetadataRequest, resp *ephemeral.MetadataResponse) {
	resp.TypeName = "envcli_values"
}

func (valuesResource) Schema(_ context.Context, _ ephemeral.SchemaRequest, resp *ephemeral.SchemaResponse) {
	resp.Schema.Description = "The resolved values of an environment, with its secrets. Needs the right reveal."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"environment": schema.StringAttribute{Required: true, Description: "The name of the environment."},
		"namespace":   schema.StringAttribute{Optional: true, Description: "Defaults to the namespace of the provider."},
		"values":      schema.MapAttribute{Computed: true, Sensitive: true, ElementType: types.StringType, Description: "The values by name."},
		// Terraform defers the read only for an unknown argument, and revisions is unknown in each plan that changes its resource.
		"after": schema.ListAttribute{
			Optional: true, ElementType: types.MapType{ElemType: types.Int64Type},
			Description: "The attribute revisions of each resource that writes the values. The read waits for their changes.",
		},
	}
}

func (r valuesResource) Open(ctx context.Context, req ephemeral.OpenRequest, resp *ephemeral.OpenResponse) {
	var model struct {
		Environment string            `tfsdk:"environment"`
		Namespace   types.String      `tfsdk:"namespace"`
		Values      map[string]string `tfsdk:"values"`
		After       types.List        `tfsdk:"after"`
	}
	refuseBlanks(req.Config, &resp.Diagnostics)
	if !r.isKnown(&resp.Diagnostics) || !load(ctx, req.Config, &model, &resp.Diagnostics) {
		return
	}
	key := api.Key{Namespace: r.namespace(model.Namespace).ValueString(), Name: model.Environment}
	live, err := r.cluster.Get(ctx, key, api.Selection{Reveal: true})
	if err == nil && !live.Exists() {
		err = api.Refuse("ENVIRONMENT_NOT_FOUND",
			"The namespace %s has no environment %s. If this configuration creates it, set after = [envcli_environment.NAME.revisions].", key.Namespace, key.Name)
	}
	if failed(err, &resp.Diagnostics) {
		return
	}
	if live.Links.Frozen {
		resp.Diagnostics.AddWarning("The environment "+key.Name+" is frozen", "Its values can be outdated. 'env-cli check' shows the cause.")
	}
	model.Values = map[string]string{}
	for _, variable := range live.Variables {
		model.Values[variable.Name] = variable.Value
	}
	resp.Diagnostics.Append(resp.Result.Set(ctx, model)...)
}
