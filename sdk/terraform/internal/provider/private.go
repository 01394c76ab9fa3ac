package provider

import (
	"context"
	"encoding/json"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
)

// Terraform plans a replacement in two calls. The second one has no state, but has the private data of the first one.
// The deletion of the old object gets the private data of the second one.
const (
	earlierNamespaceKey = "namespace"
	// earlierKey identifies the old object for the second call.
	earlierKey = "earlier"
	// successorKey has the holding of a new object in the same environment, for the deletion.
	successorKey = "successor"
)

type privateData interface {
	GetKey(ctx context.Context, key string) ([]byte, diag.Diagnostics)
}

func setPrivate(ctx context.Context, resp *resource.ModifyPlanResponse, key string, value any) {
	if encoded, err := json.Marshal(value); !failed(err, &resp.Diagnostics) {
		resp.Diagnostics.Append(resp.Private.SetKey(ctx, key, encoded)...)
	}
}

// getPrivate reports whether the key has a value.
func getPrivate(ctx context.Context, private privateData, key string, target any, diags *diag.Diagnostics) bool {
	encoded, problems := private.GetKey(ctx, key)
	diags.Append(problems...)
	return encoded != nil && !failed(json.Unmarshal(encoded, target), diags)
}
