// SPDX-License-Identifier: Apache-2.0
//
// Increments a key for ever, and prints each result. Arguments: the client's name, which is also
// the key, and the Redis ports.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

func connect(name string, nodes []string) redis.UniversalClient {
	if name == "go-redis-sentinel" {
		return redis.NewFailoverClient(&redis.FailoverOptions{
			MasterName: "kv", SentinelAddrs: nodes, ReadTimeout: 7 * time.Second,
		})
	}
	return redis.NewClusterClient(&redis.ClusterOptions{Addrs: nodes, ReadTimeout: 7 * time.Second})
}

func main() {
	name := os.Args[1]
	var nodes []string
	for _, port := range os.Args[2:] {
		nodes = append(nodes, "127.0.0.1:"+port)
	}
	for client := connect(name, nodes); ; time.Sleep(20 * time.Millisecond) {
		if value, err := client.Incr(context.Background(), name).Result(); err == nil {
			fmt.Println(value)
		} else {
			fmt.Fprintln(os.Stderr, err)
		}
	}
}
