// A closed loop of etcd clients for the benchmarks. It uses etcd's own Go client, so that a slower client does not
// lower etcd's result. The operations come from standard input, one per line: "read RECORD" or "write RECORD".
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

type operation struct {
	isWrite bool
	key     string
}

func keyOf(record int) string { return fmt.Sprintf("key-%09d", record) }

func readOperations() []operation {
	var operations []operation
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var kind string
		var record int
		if _, err := fmt.Sscan(lines.Text(), &kind, &record); err != nil {
			log.Fatal(err)
		}
		operations = append(operations, operation{kind == "write", keyOf(record)})
	}
	return operations
}

func connect(endpoint string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, DialTimeout: 5 * time.Second})
	if err != nil {
		log.Fatal(err)
	}
	return client
}

// Ironkeel's clients talk to the leader, so etcd's do too.
func findLeader(endpoints []string) string {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		for _, endpoint := range endpoints {
			client := connect(endpoint)
			limited, cancel := context.WithTimeout(context.Background(), time.Second)
			status, err := client.Status(limited, endpoint)
			cancel()
			client.Close()
			if err == nil && status.Leader == status.Header.MemberId {
				return endpoint
			}
		}
	}
	log.Fatal("etcd elected no leader within a minute")
	return ""
}

// The user and system time of processes, from Linux's /proc; 0 on other systems.
func cpuMicrosOf(pids []string) float64 {
	total := 0.0
	for _, pid := range pids {
		stat, _ := os.ReadFile("/proc/" + pid + "/stat")
		if fields := strings.Fields(string(stat)); len(fields) > 14 {
			var user, system float64
			fmt.Sscan(fields[13]+" "+fields[14], &user, &system)
			total += (user + system) * 10000
		}
	}
	return total
}

func main() {
	pids := flag.String("pids", "", "the processes of the nodes, separated by commas")
	endpoints := flag.String("endpoints", "", "the nodes, separated by commas")
	clients := flag.Int("clients", 64, "clients, each with one request in flight")
	connections := flag.Int("connections", 8, "connections that the clients share")
	records := flag.Int("records", 1000, "records to write first")
	valueBytes := flag.Int("value-bytes", 1000, "the size of a record")
	warmUp := flag.Duration("warm-up", 0, "load that is not counted")
	measured := flag.Duration("measured", time.Second, "load that is counted")
	flag.Parse()

	operations := readOperations()
	leader := findLeader(strings.Split(*endpoints, ","))
	pool := make([]*clientv3.Client, *connections)
	for i := range pool {
		pool[i] = connect(leader)
		// The client dials in the background, which must not count as load.
		if _, err := pool[i].Get(context.Background(), keyOf(0), clientv3.WithSerializable()); err != nil {
			log.Fatal(err)
		}
	}
	value := strings.Repeat("x", *valueBytes)
	for record := 0; record < *records; record++ {
		if _, err := pool[0].Put(context.Background(), keyOf(record), value); err != nil {
			log.Fatal(err)
		}
	}

	start := time.Now().Add(*warmUp)
	end := start.Add(*measured)
	running, cancel := context.WithDeadline(context.Background(), end.Add(10*time.Second))
	defer cancel()
	var next, errors int64
	latencies := make([][]float64, *clients)
	var group sync.WaitGroup
	for i := range latencies {
		group.Add(1)
		go func(i int, client *clientv3.Client) {
			defer group.Done()
			for sent := time.Now(); sent.Before(end); sent = time.Now() {
				op := operations[int(atomic.AddInt64(&next, 1))%len(operations)]
				var err error
				if op.isWrite {
					_, err = client.Put(running, op.key, value)
				} else {
					_, err = client.Get(running, op.key)
				}
				if now := time.Now(); err != nil {
					atomic.AddInt64(&errors, 1)
				} else if now.After(start) && now.Before(end) {
					latencies[i] = append(latencies[i], now.Sub(sent).Seconds()*1000)
				}
			}
		}(i, pool[i%len(pool)])
	}
	time.Sleep(time.Until(start))
	cpuBefore := cpuMicrosOf(strings.Split(*pids, ","))
	time.Sleep(time.Until(end))
	cpuMicros := cpuMicrosOf(strings.Split(*pids, ",")) - cpuBefore
	group.Wait()

	var all []float64
	for _, some := range latencies {
		all = append(all, some...)
	}
	if len(all) == 0 {
		log.Fatal("etcd answered no request in the measured time")
	}
	sort.Float64s(all)
	json.NewEncoder(os.Stdout).Encode(map[string]interface{}{
		"requestsPerSecond": int(float64(len(all)) / measured.Seconds()),
		"p50Ms":             all[len(all)/2],
		"p99Ms":             all[len(all)*99/100],
		"cpuMicros":         cpuMicros / float64(len(all)),
		"errors":            errors,
	})
}
