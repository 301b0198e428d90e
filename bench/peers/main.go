// Measures two Raft libraries in memory, for `npm run bench -- peers`: three servers in this process, as the part
// `memory` has them. It prints commits per second.
//
//	peers -library etcd -clients 16 -commands 80000
package main

import (
	"flag"
	"fmt"
	"log"
	"slices"
	"time"
)

const (
	servers      = 3
	commandBytes = 16
	rounds       = 5
)

// A run commits so many commands, with so many in flight, and returns when the last one is applied at the leader.
type run func(clients, commands int)

func main() {
	library := flag.String("library", "etcd", "etcd or hashicorp")
	clients := flag.Int("clients", 1, "commands in flight")
	commands := flag.Int("commands", 20_000, "commands in a round")
	flag.Parse()
	libraries := map[string]func() run{"etcd": etcd, "hashicorp": hashicorp}
	start, isKnown := libraries[*library]
	if !isKnown {
		log.Fatalf("no library %q: choose etcd or hashicorp", *library)
	}
	fmt.Println(perSecond(start(), *clients, *commands))
}

// perSecond gives the median of the rounds, after a warm-up.
func perSecond(commit run, clients, commands int) int {
	commit(clients, commands/4)
	var rates []float64
	for range rounds {
		begun := time.Now()
		commit(clients, commands)
		rates = append(rates, float64(commands)/time.Since(begun).Seconds())
	}
	slices.Sort(rates)
	return int(rates[rounds/2])
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
