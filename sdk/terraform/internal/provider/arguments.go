package provider

import (
	"cmp"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

func identifier(description string) schema.Attribute {
	return schema.StringAttribute{Required: true, Description: description, PlanModifiers: []planmodifier.String{stringplanmodifier.RequiresReplace()}}
}

// refuseBlanks refuses null elements, and empty arguments and keys, which the API would read as "all" or "the default".
func refuseBlanks(config tfsdk.Config, diags *diag.Diagnostics) {
	empty := tftypes.NewValue(tftypes.String, "")
	failed(tftypes.Walk(config.Raw, func(at *tftypes.AttributePath, value tftypes.Value) (bool, error) {
		steps := at.Steps()
		switch {
		case len(steps) == 0:
		case steps[0] == tftypes.AttributeName("secrets_wo"), steps[0] == tftypes.AttributeName("description"):
			return false, nil
		case len(steps) == 1 && value.Equal(empty):
			invalid(diags, "%s is empty. Give it a value.", steps[0])
		case at.LastStep() == tftypes.ElementKeyString(""):
			invalid(diags, "%s has an empty key. Correct or remove it.", steps[0])
		case len(steps) > 1 && value.IsNull():
			invalid(diags, "%s contains null. Give each element a value, or remove it.", steps[0])
		}
		return true, nil
	}), diags)
}

// everything is the scope that the API writes as an empty string.
const everything = "*"

func scopeFromAPI(scope string) string { return cmp.Or(scope, everything) }

func scopeToAPI(scope string) string {
	if scope == everything {
		return ""
	}
	return scope
}

// refreshedMap returns live, but keeps the difference between an omitted and an empty argument.
func refreshedMap[V any](known, live map[string]V) map[string]V {
	switch {
	case len(live) > 0:
		return live
	case len(known) > 0:
		return nil
	}
	return known
}

// refreshedList is like refreshedMap.
func refreshedList(known, live []string) []string {
	if len(known)+len(live) == 0 {
		return known
	}
	return live
}
