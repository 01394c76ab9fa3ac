package provider

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"env-cli.invalid/sdk/terraform/internal/api"
	"env-cli.invalid/sdk/terraform/internal/owned"
)

type environmentResource struct{ owner }

type environmentModel struct {
	content
	properties
	Name string `tfsdk:"name"`
}

func (m environmentModel) place() (*content, string) { return &m.content, m.Name }

func (m environmentModel) writeFrom(state environmentModel, change owned.Change) api.Decision {
	return func(live api.Environment) ([]api.Object, error) {
		var creation []api.Object
		switch isNew := state.Name == ""; {
		case isNew && live.Exists():
			return nil, api.EnvironmentExists(m.Name)
		case isNew:
			creation = []api.Object{{"create": api.Object{}}}
		case !live.Exists():
			return nil, api.Changed(m.Name)
		}
		forProperties, conflict := state.operationsTo(m.properties, live)
		forVariables, err := change.Operations(live)
		return slices.Concat(creation, forProperties, forVariables), errors.Join(conflict, err)
	}
}

func (m environmentModel) deletion(live api.Environment) ([]api.Object, error) {
	change := owned.Change{From: m.variables()}
	if !live.Exists() {
		return nil, nil
	}
	if names := change.From.Foreign(live); len(names) > 0 {
		return nil, api.Refuse("ENVIRONMENT_NOT_EMPTY",
			"%s has variables that this resource does not manage, such as %s. Nothing was deleted. Remove them, or use 'env-cli delete'.",
			m.Name, shortList(names))
	}
	_, conflict := change.Operations(live)
	return []api.Object{{"delete": api.Object{}}}, conflict
}

func (environmentResource) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = "envcli_environment"
}

func (environmentResource) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	resp.Schema.Description = "An environment, and the variables that are created and deleted with it."
	resp.Schema.Attributes = contentAttributes()
	resp.Schema.Attributes["name"] = identifier("The name, such as payments/prod.")
	maps.Copy(resp.Schema.Attributes, propertyAttributes)
}

func (r environmentResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	r.checkPlan(ctx, req, resp)
	warnOfPlan[environmentModel](ctx, r.owner, req, resp)
}

func (r environmentResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	var plan environmentModel
	if diags := &resp.Diagnostics; load(ctx, req.Plan, &plan, diags) && r.apply(ctx, r.takeKept(plan), &plan, req.Config, diags) {
		diags.Append(resp.State.Set(ctx, plan)...)
	}
}

// takeKept returns the state that a replaced object has left, or the zero value.
func (r environmentResource) takeKept(plan environmentModel) (state environmentModel) {
	plan.Namespace = r.namespace(plan.Namespace)
	l := r.lock(plan.key(plan.Name))
	defer l.Unlock()
	if l.keptEnvironment != nil {
		state, l.keptEnvironment = *l.keptEnvironment, nil
	}
	return state
}

func (r environmentResource) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	var state, plan environmentModel
	diags := &resp.Diagnostics
	if load(ctx, req.State, &state, diags) && load(ctx, req.Plan, &plan, diags) && r.apply(ctx, state, &plan, req.Config, diags) {
		diags.Append(resp.State.Set(ctx, plan)...)
	}
}

// apply creates the environment if state is the zero value.
func (r environmentResource) apply(ctx context.Context, state environmentModel, plan *environmentModel, config tfsdk.Config, diags *diag.Diagnostics) bool {
	plan.Namespace = r.namespace(plan.Namespace)
	change := owned.Change{From: state.variables(), To: plan.variables(), Secrets: secretsOf(ctx, config, diags)}
	ok := r.write(ctx, plan.key(plan.Name), change, plan.writeFrom(state, change), diags)
	plan.setVariables(change.To)
	return ok
}

func (r environmentResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	var state environmentModel
	if !load(ctx, req.State, &state, &resp.Diagnostics) {
		return
	}
	if live, ok := r.refresh(ctx, state.Name, &state.content, &resp.Diagnostics); ok && live.Exists() {
		state.properties = state.refreshed(live)
		resp.Diagnostics.Append(resp.State.Set(ctx, state)...)
	} else if ok {
		resp.State.RemoveResource(ctx)
	}
}

func (r environmentResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	var state environmentModel
	if !r.isKnown(&resp.Diagnostics) || !load(ctx, req.State, &state, &resp.Diagnostics) {
		return
	}
	if getPrivate(ctx, req.Private, successorKey, &holding{}, &resp.Diagnostics) {
		state.setVariables(state.variables().Unversioned())
		l := r.lock(state.key(state.Name))
		defer l.Unlock()
		l.keptEnvironment = &state
		return
	}
	r.write(ctx, state.key(state.Name), owned.Change{From: state.variables()}, state.deletion, &resp.Diagnostics)
}

func (r environmentResource) ImportState(ctx context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	if name, state, ok := r.imported(ctx, req.ID, &resp.Diagnostics); ok {
		resp.Diagnostics.Append(resp.State.Set(ctx, environmentModel{content: state, Name: name})...)
	}
}
