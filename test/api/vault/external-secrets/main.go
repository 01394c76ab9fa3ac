// This program calls the Vault provider of External Secrets as its controller does. The controller itself links the SDKs of all
// providers, and takes far longer to build.
//
// The arguments are a SecretStore and an ExternalSecret as JSON. The output is the data of the Secret.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"strings"

	esv1 "github.com/external-secrets/external-secrets/apis/externalsecrets/v1"
	_ "github.com/external-secrets/external-secrets/pkg/provider/vault"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
)

func main() {
	ctx := context.Background()
	store, external := decode[esv1.SecretStore](os.Args[1]), decode[esv1.ExternalSecret](os.Args[2])
	provider := must(esv1.GetProvider(store))
	must(provider.ValidateStore(store))
	kube := must(client.New(must(config.GetConfig()), client.Options{}))
	secrets := must(provider.NewClient(ctx, store, kube, store.Namespace))
	must(secrets.Validate())

	data := map[string]string{}
	for _, source := range external.Spec.DataFrom {
		for name, value := range must(read(ctx, secrets, source)) {
			data[name] = string(value)
		}
	}
	for _, entry := range external.Spec.Data {
		data[entry.SecretKey] = string(must(secrets.GetSecret(ctx, entry.RemoteRef)))
	}
	check(secrets.Close(ctx))
	check(json.NewEncoder(os.Stdout).Encode(data))
}

func read(ctx context.Context, secrets esv1.SecretsClient, source esv1.ExternalSecretDataFromRemoteRef) (map[string][]byte, error) {
	if source.Find != nil {
		return secrets.GetAllSecrets(ctx, *source.Find)
	}
	return secrets.GetSecretMap(ctx, *source.Extract)
}

func decode[T any](text string) *T {
	var object T
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	check(decoder.Decode(&object))
	return &object
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
