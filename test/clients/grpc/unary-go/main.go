// Command unary makes the calls on its standard input with grpc-go, and prints their results. See ../unary-clients.ts.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

func main() {
	var calls []struct {
		Path    string
		Request []byte
	}
	check(json.NewDecoder(os.Stdin).Decode(&calls))
	conn, err := grpc.NewClient("passthrough:///"+os.Args[1], grpc.WithTransportCredentials(insecure.NewCredentials()))
	check(err)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var results []map[string]any
	for _, call := range calls {
		// Empty keeps all fields as unknown ones, so the default codec works without generated code.
		var request, response emptypb.Empty
		check(proto.Unmarshal(call.Request, &request))
		result := status.Convert(conn.Invoke(ctx, call.Path, &request, &response))
		details := [][]byte{}
		for _, detail := range result.Proto().GetDetails() {
			details = append(details, detail.Value)
		}
		encoded, err := proto.Marshal(&response)
		check(err)
		results = append(results, map[string]any{"code": result.Code(), "message": result.Message(), "details": details, "response": encoded})
	}
	check(json.NewEncoder(os.Stdout).Encode(results))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
