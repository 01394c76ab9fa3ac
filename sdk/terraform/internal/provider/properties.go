package provider

import (
	"errors"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"env-cli.invalid/sdk/terraform/internal/api"
)

// properties are the parts of an environment other than its variables.
type properties struct {
	Description types.String        `tfsdk:"description"`
	Labels      map[string]string   `tfsdk:"labels"`
	Parents     []string            `tfsdk:"parents"`
	LinkGrants  map[string][]string `tfsdk:"link_grants"`
}

var propertyAttributes = map[string]schema.Attribute{
	"description": schema.StringAttribute{Optional: true, Description: "A description for readers."},
	"labels":      schema.MapAttribute{Optional: true, ElementType: types.StringType, Description: "All labels."},
	"parents":     schema.ListAttribute{Optional: true, ElementType: types.StringType, Description: "All parents. A later one wins."},
	"link_grants": schema.MapAttribute{
		Optional: true, ElementType: types.SetType{ElemType: types.StringType},
		Description: `For each scope of dependents, the variables that they can use. ["*"] grants all.`,
	},
}

func (p properties) refreshed(live api.Environment) properties {
	if p.Description.ValueString() != live.Description {
		p.Description = types.StringValue(live.Description)
	}
	grants := map[string][]string{}
	for _, grant := range live.Links.Grants {
		if len(grant.Variables) == 0 {
			grant.Variables = []string{everything}
		}
		grants[scopeFromAPI(grant.Scope)] = grant.Variables
	}
	p.Labels = refreshedMap(p.Labels, live.Labels)
	p.Parents = refreshedList(p.Parents, live.Links.Parents)
	p.LinkGrants = refreshedMap(p.LinkGrants, grants)
	return p
}

// operationsTo writes only the properties that the plan changes, because some of them need further rights.
func (p properties) operationsTo(plan properties, live api.Environment) (operations []api.Object, err error) {
	present := p.refreshed(live)
	add := func(argument string, equals func(properties) bool, operation api.Object) {
		if equals(plan) {
			return
		}
		if !equals(present) {
			err = errors.Join(err, api.Changed("The "+argument+" of "+live.Name))
		}
		operations = append(operations, operation)
	}
	grants, err := linkGrantMessages(plan.LinkGrants)
	add("description", func(other properties) bool { return p.Description.ValueString() == other.Description.ValueString() },
		api.Object{"describe": api.Object{"description": plan.Description.ValueString()}})
	add("labels", func(other properties) bool { return maps.Equal(p.Labels, other.Labels) },
		api.Object{"label": labelChange(p.Labels, plan.Labels)})
	add("parents", func(other properties) bool { return slices.Equal(p.Parents, other.Parents) },
		api.Object{"setParents": api.Object{"parents": plan.Parents}})
	add("link grants", func(other properties) bool { return maps.EqualFunc(p.LinkGrants, other.LinkGrants, sameSet) },
		api.Object{"linkGrants": api.Object{"give": grants, "replace": true}})
	return operations, err
}

func labelChange(from, to map[string]string) api.Object {
	set := maps.Clone(to)
	var removed []string
	for key, before := range from {
		if after, stays := to[key]; !stays {
			removed = append(removed, key)
		} else if after == before {
			delete(set, key)
		}
	}
	return api.Object{"set": set, "remove": removed}
}

func linkGrantMessages(grants map[string][]string) (messages []api.Object, err error) {
	for scope, variables := range grants {
		// The API would grant all variables for an empty list.
		if len(variables) == 0 {
			return nil, api.Refuse("INVALID_FIELD", `The link grant for %s has no variables. Name them, or write ["*"] for all.`, scope)
		}
		if slices.Equal(variables, []string{everything}) {
			variables = nil
		}
		messages = append(messages, api.Object{"scope": scopeToAPI(scope), "variables": variables})
	}
	return messages, nil
}

func sameSet(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}
