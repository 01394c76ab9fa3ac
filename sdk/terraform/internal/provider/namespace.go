package provider

import (
	"context"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// The state keeps the namespace. Otherwise another default would make the resource take over an object with the same name.
var namespaceAttribute = schema.StringAttribute{
	Optional:      true,
	Computed:      true,
	Description:   "Defaults to the namespace that the provider has when it creates the resource.",
	PlanModifiers: []planmodifier.String{stringplanmodifier.UseStateForUnknown(), stringplanmodifier.RequiresReplace()},
}

// planNamespace shows the default namespace of a new object in the plan, and refuses a replacement that would move the resource.
//
// The plan cannot keep the earlier namespace, because the apply plans the new object again without the private data.
func (c *connection) planNamespace(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	if req.Plan.Raw.IsNull() {
		return
	}
	diags, attribute := &resp.Diagnostics, path.Root("namespace")
	var given types.String
	if diags.Append(req.Config.GetAttribute(ctx, attribute, &given)...); !given.IsNull() {
		return
	}
	var earlier string
	if !req.State.Raw.IsNull() {
		diags.Append(req.State.GetAttribute(ctx, attribute, &earlier)...)
		setPrivate(ctx, resp, earlierNamespaceKey, earlier)
		return
	}
	if getPrivate(ctx, req.Private, earlierNamespaceKey, &earlier, diags) && c.isKnown(diags) && earlier != c.cluster.Namespace() {
		diags.AddError("NAMESPACE_AMBIGUOUS", fmt.Sprintf(
			"The replacement would move this resource from the namespace %[1]s to %[2]s. Set namespace = %[1]q to keep it there, or %[2]q to move it.",
			earlier, c.cluster.Namespace()))
	}
	if c.cluster != nil {
		diags.Append(resp.Plan.SetAttribute(ctx, attribute, c.namespace(given))...)
	}
}
