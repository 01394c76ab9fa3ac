// Command unary makes one unary call again and again, from many goroutines over few connections, and prints what it
// measured as JSON. Requests are bytes that were made before, and answers are not decoded: what it costs is the call.
// It measures once for each duration that it reads from the standard input, and keeps its connections.
//
// It reaches env-cli and etcd alike, and with -https env-cli and Vault.
// Why not ghz: measured side by side at 128 in flight, ghz takes 53 µs of CPU a call and
// this 32, about what etcd's own benchmark takes. On a machine that members and generator share, that is 35 % of the rate.
package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"flag"
	"log"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// raw passes bytes through.
type raw struct{}

func (raw) Name() string                        { return "proto" }
func (raw) Marshal(v any) ([]byte, error)       { return *v.(*[]byte), nil }
func (raw) Unmarshal(bytes []byte, v any) error { *v.(*[]byte) = bytes; return nil }

type report struct {
	Operations   int     `json:"operations"`
	Failures     int     `json:"failures"`
	FirstFailure string  `json:"firstFailure"`
	Seconds      float64 `json:"seconds"`
	P50Ms        float64 `json:"p50Ms"`
	P99Ms        float64 `json:"p99Ms"`
}

func main() {
	address := flag.String("address", "", "host:port of a member")
	method := flag.String("method", "", "/package.Service/Method")
	file := flag.String("requests", "", "file of requests, each after its length (u32, big-endian); used in turn")
	clients := flag.Int("clients", 1, "calls in flight")
	conns := flag.Int("conns", 1, "connections")
	https := flag.Bool("https", false, "use the HTTP/2 client of Go with TLS; the file of requests is JSON, see https.go")
	flag.Parse()

	requests, err := os.ReadFile(*file)
	if err != nil {
		log.Fatal(err)
	}
	calls := &load{clients: *clients}
	if *https {
		calls.call = httpsCall(*address, requests, *conns)
	} else {
		calls.call = grpcCall(*address, *method, split(requests), *conns)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		duration, err := time.ParseDuration(lines.Text())
		if err != nil {
			log.Fatal(err)
		}
		write(calls.run(duration))
	}
}

// call makes the n-th request on the connection of a client.
type call func(ctx context.Context, client, n int) error

func grpcCall(address, method string, requests [][]byte, conns int) call {
	connections := make([]*grpc.ClientConn, conns)
	for i := range connections {
		conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			log.Fatal(err)
		}
		connections[i] = conn
	}
	return func(ctx context.Context, client, n int) error {
		var response []byte
		return connections[client%conns].Invoke(ctx, method, &requests[n%len(requests)], &response, grpc.ForceCodec(raw{}))
	}
}

// load is the calls of one process. Each run continues with the next request.
type load struct {
	call    call
	clients int
	next    atomic.Int64
}

// run also counts the calls that end after its time, and their time. A system with long latencies would otherwise lose more work.
func (l *load) run(measure time.Duration) report {
	began := time.Now()
	ends := began.Add(measure)
	var failures atomic.Int64
	var firstFailure atomic.Pointer[string]
	latencies := make([][]time.Duration, l.clients)
	var all sync.WaitGroup
	for c := range l.clients {
		all.Add(1)
		go func() {
			defer all.Done()
			for time.Now().Before(ends) {
				// A call that hangs must end the run, not lengthen it.
				ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
				sent := time.Now()
				err := l.call(ctx, c, int(l.next.Add(1)-1))
				cancel()
				done := time.Now()
				if err != nil {
					failures.Add(1)
					text := err.Error()
					firstFailure.CompareAndSwap(nil, &text)
				} else {
					latencies[c] = append(latencies[c], done.Sub(sent))
				}
			}
		}()
	}
	all.Wait()
	seconds := time.Since(began).Seconds()

	sorted := slices.Concat(latencies...)
	slices.Sort(sorted)
	result := report{Operations: len(sorted), Failures: int(failures.Load()), Seconds: seconds}
	if text := firstFailure.Load(); text != nil {
		result.FirstFailure = *text
	}
	if len(sorted) > 0 {
		result.P50Ms = ms(sorted[len(sorted)/2])
		result.P99Ms = ms(sorted[len(sorted)*99/100])
	}
	return result
}

func write(result report) {
	if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
		log.Fatal(err)
	}
}

func ms(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func split(bytes []byte) [][]byte {
	var requests [][]byte
	for len(bytes) > 0 {
		length := binary.BigEndian.Uint32(bytes)
		requests = append(requests, bytes[4:4+length])
		bytes = bytes[4+length:]
	}
	if len(requests) == 0 {
		log.Fatal("the file has no requests")
	}
	return requests
}
