// Loads the leader among the given endpoints with etcd's Go client. It prints the rate of 128-byte puts from 64
// clients, and then the delay from the start of a single put to its watch event.
package main

import (
	"context"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func must[A any](value A, err error) A {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	var leader string
	for _, endpoint := range os.Args[1:] {
		if status := must(must(clientv3.NewFromURL(endpoint)).Status(ctx, endpoint)); status.Leader == status.Header.MemberId {
			leader = endpoint
		}
	}
	value := strings.Repeat("x", 128)
	var puts atomic.Int64
	var isOver atomic.Bool
	var client *clientv3.Client
	for i := 0; i < 64; i++ {
		if i%8 == 0 {
			client = must(clientv3.NewFromURL(leader))
		}
		go func(client *clientv3.Client) {
			for !isOver.Load() {
				must(client.Put(ctx, fmt.Sprint("k", puts.Add(1)%1000), value))
			}
		}(client)
	}
	// Node compiles a function only after many calls, so the warm-up is a count.
	for start := time.Now(); puts.Load() < 25000 && time.Since(start) < time.Minute; {
		time.Sleep(100 * time.Millisecond)
	}
	warm := puts.Load()
	time.Sleep(5 * time.Second)
	rate := (puts.Load() - warm) / 5
	isOver.Store(true)

	events := client.Watch(ctx, "watched", clientv3.WithCreatedNotify())
	<-events
	delays := make([]float64, 500)
	for i := range delays {
		start := time.Now()
		go func() { must(client.Put(ctx, "watched", value)) }()
		<-events
		delays[i] = time.Since(start).Seconds() * 1000
		time.Sleep(time.Millisecond)
	}
	sort.Float64s(delays)
	fmt.Printf("%d puts/s; put to event: median %.2f ms, p99 %.2f ms\n", rate, delays[250], delays[495])
}
