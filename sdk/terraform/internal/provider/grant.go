package provider

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"env-cli.invalid/sdk/terraform/internal/api"
)

type grantResource struct{ *connection }

type grantModel struct {
	Subject   string       `tfsdk:"subject"`
	Role      string       `tfsdk:"role"`
	Scope     string       `tfsdk:"scope"`
	Namespace types.String `tfsdk:"namespace"`
	Targets   []string     `tfsdk:"targets"`
	Expires   types.String `tfsdk:"expires"`
}

func (m grantModel) grant() api.Grant {
	// ValidateConfig has checked the time. The cluster stores milliseconds.
	end, _ := time.Parse(time.RFC3339, m.Expires.ValueString())
	return api.Grant{
		Subject: m.Subject, Role: m.Role, Namespace: m.Namespace.ValueString(), Environments: scopeToAPI(m.Scope),
		Targets: m.Targets, ExpireTime: end.Truncate(time.Millisecond).UTC(),
	}
}

func (m grantModel) id() string {
	return fmt.Sprintf("%s,%s@%s,%s", m.Role, m.Namespace.ValueString(), m.Scope, m.Subject)
}

func (m grantModel) exists() error {
	return api.Refuse("GRANT_EXISTS", "%s has this grant. Nothing was written. %s", m.Subject, api.StepsForNewResource(m.id()))
}

func (m grantModel) hasEnded() bool {
	return !m.Expires.IsNull() && m.grant().ExpireTime.Before(time.Now())
}

// matches reports whether the cluster has this grant. A grant that has ended may be gone.
func (m grantModel) matches(live *api.Grant) bool {
	if live == nil {
		return m.hasEnded()
	}
	return sameSet(m.Targets, live.Targets) && m.grant().ExpireTime.Equal(live.ExpireTime)
}

func (grantResource) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = "envcli_grant"
}

func (grantResource) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	resp.Schema.Description = "Gives a role in a scope to a subject."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"subject":   identifier("A user, a group or a service."),
		"role":      identifier("A role, such as consumer."),
		"scope":     identifier("An environment, a folder with / at its end, or * for all."),
		"namespace": namespaceAttribute,
		"targets":   schema.SetAttribute{Optional: true, ElementType: types.StringType, Description: "The targets to which a maintainer can mirror."},
		"expires":   schema.StringAttribute{Optional: true, Description: "The end of the grant, in the format of RFC 3339."},
	}
}

func (grantResource) ValidateConfig(ctx context.Context, req resource.ValidateConfigRequest, resp *resource.ValidateConfigResponse) {
	refuseBlanks(req.Config, &resp.Diagnostics)
	var expires types.String
	resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root("expires"), &expires)...)
	// The API reads the time 0 as "never".
	if end, err := time.Parse(time.RFC3339, expires.ValueString()); expires.ValueString() != "" && (err != nil || end.Unix() <= 0) {
		invalid(&resp.Diagnostics, "expires is %s. Write a time such as 2030-01-31T18:00:00Z.", expires)
	}
}

func (r grantResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	r.planNamespace(ctx, req, resp)
	var model grantModel
	var earlier string
	diags := &resp.Diagnostics
	if !req.State.Raw.IsNull() {
		if load(ctx, req.State, &model, diags) {
			setPrivate(ctx, resp, earlierKey, model.id())
		}
		return
	}
	if r.cluster == nil || diags.HasError() || !resp.Plan.Raw.IsFullyKnown() || !load(ctx, resp.Plan, &model, diags) {
		return
	}
	// A renamed resource must fail in the plan, because the apply revokes the grant of the old name in any case.
	if getPrivate(ctx, req.Private, earlierKey, &earlier, diags); earlier != model.id() {
		if live, _ := r.cluster.FindGrant(ctx, model.grant()); live != nil {
			failed(model.exists(), diags)
		}
	}
}

func (r grantResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	var plan grantModel
	if !load(ctx, req.Plan, &plan, &resp.Diagnostics) {
		return
	}
	plan.Namespace = r.namespace(plan.Namespace)
	err := r.cluster.ChangeGrant(ctx, plan.grant(), func(live *api.Grant) (api.Object, error) {
		if live != nil {
			return nil, plan.exists()
		}
		return api.Object{"give": plan.grant()}, nil
	})
	if !failed(err, &resp.Diagnostics) {
		resp.Diagnostics.Append(resp.State.Set(ctx, plan)...)
	}
}

func (r grantResource) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	var state, plan grantModel
	if !load(ctx, req.State, &state, &resp.Diagnostics) || !load(ctx, req.Plan, &plan, &resp.Diagnostics) {
		return
	}
	err := r.cluster.ChangeGrant(ctx, plan.grant(), func(live *api.Grant) (api.Object, error) {
		if !state.matches(live) {
			return nil, api.Changed("The grant of " + plan.Subject)
		}
		return api.Object{"give": plan.grant()}, nil
	})
	if !failed(err, &resp.Diagnostics) {
		resp.Diagnostics.Append(resp.State.Set(ctx, plan)...)
	}
}

func (r grantResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	var state grantModel
	if !r.isKnown(&resp.Diagnostics) || !load(ctx, req.State, &state, &resp.Diagnostics) {
		return
	}
	live, err := r.cluster.FindGrant(ctx, state.grant())
	switch {
	case failed(err, &resp.Diagnostics), state.matches(live):
		return
	case live == nil:
		resp.State.RemoveResource(ctx)
		return
	case live.ExpireTime.IsZero():
		state.Expires = types.StringNull()
	case !live.ExpireTime.Equal(state.grant().ExpireTime):
		state.Expires = types.StringValue(live.ExpireTime.Format(time.RFC3339Nano))
	}
	state.Targets = refreshedList(state.Targets, live.Targets)
	resp.Diagnostics.Append(resp.State.Set(ctx, state)...)
}

// Delete also revokes a grant that has changed since the plan.
func (r grantResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	var state grantModel
	if r.isKnown(&resp.Diagnostics) && load(ctx, req.State, &state, &resp.Diagnostics) {
		revoke := func(*api.Grant) (api.Object, error) { return api.Object{"revoke": state.grant()}, nil }
		failed(r.cluster.ChangeGrant(ctx, state.grant(), revoke), &resp.Diagnostics)
	}
}

func (r grantResource) ImportState(ctx context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	// The subject is last, because the name of a group can contain commas.
	parts := strings.SplitN(req.ID, ",", 3)
	if len(parts) < 3 || parts[2] == "" {
		invalid(&resp.Diagnostics, "The id %q names no grant. Write ROLE,SCOPE,SUBJECT.", req.ID)
	} else if r.isKnown(&resp.Diagnostics) {
		namespace, scope := r.qualified(parts[1])
		state := grantModel{Role: parts[0], Namespace: namespace, Scope: scopeFromAPI(scope), Subject: parts[2]}
		resp.Diagnostics.Append(resp.State.Set(ctx, state)...)
	}
}
