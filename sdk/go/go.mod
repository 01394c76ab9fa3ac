module env-cli.invalid/sdk/go

go 1.27
