// The two programs of Argo CD that synchronise an Application. The first argument selects one.
package main

import (
	"log"
	"os"

	controller "github.com/argoproj/argo-cd/v3/cmd/argocd-application-controller/commands"
	repositories "github.com/argoproj/argo-cd/v3/cmd/argocd-repo-server/commands"
)

func main() {
	newCommand := controller.NewCommand
	if os.Args[1] == "repo-server" {
		newCommand = repositories.NewCommand
	}
	command := newCommand()
	command.SetArgs(os.Args[2:])
	if err := command.Execute(); err != nil {
		log.Fatal(err)
	}
}
