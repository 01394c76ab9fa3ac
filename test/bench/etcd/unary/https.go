package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
)

// httpsPlan is the file of requests for -https. It contains the token, which must not be an argument.
type httpsPlan struct {
	CA      string
	Method  string
	Headers map[string]string
	// If it has addresses, each call opens a new connection to the next one, with a full handshake.
	ConnectsTo []string
	Requests   []struct {
		Path string
		Body []byte
		// The body of the response must contain these bytes.
		Expected []byte
	}
}

// httpsCall sends gRPC and JSON with the same client: HTTP/2 with TLS.
func httpsCall(address string, file []byte, conns int) call {
	var plan httpsPlan
	if err := json.Unmarshal(file, &plan); err != nil {
		log.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(plan.CA))
	header := http.Header{}
	for name, value := range plan.Headers {
		header.Set(name, value)
	}
	isGrpc := header.Get("Content-Type") == "application/grpc"
	var protocols http.Protocols
	protocols.SetHTTP2(true)
	transports := make([]*http.Transport, conns)
	for i := range transports {
		transports[i] = &http.Transport{
			TLSClientConfig:    &tls.Config{RootCAs: roots},
			Protocols:          &protocols,
			MaxConnsPerHost:    1,
			DisableCompression: true,
			DisableKeepAlives:  len(plan.ConnectsTo) > 0,
		}
	}
	return func(ctx context.Context, client, n int) error {
		planned := plan.Requests[n%len(plan.Requests)]
		target := address
		if len(plan.ConnectsTo) > 0 {
			target = plan.ConnectsTo[n%len(plan.ConnectsTo)]
		}
		request, err := http.NewRequestWithContext(ctx, plan.Method, "https://"+target+planned.Path, bytes.NewReader(planned.Body))
		if err != nil {
			return err
		}
		request.Header = header
		response, err := transports[client%conns].RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		switch {
		case err != nil:
			return err
		case response.StatusCode != http.StatusOK:
			return fmt.Errorf("%s: HTTP status %d", planned.Path, response.StatusCode)
		case isGrpc && response.Trailer.Get("Grpc-Status") != "0":
			// A response without a message has its status in the headers.
			return fmt.Errorf("%s: gRPC error: %s%s", planned.Path, response.Header.Get("Grpc-Message"), response.Trailer.Get("Grpc-Message"))
		case !bytes.Contains(body, planned.Expected):
			return fmt.Errorf("%s: the response lacks the expected value", planned.Path)
		}
		return nil
	}
}
