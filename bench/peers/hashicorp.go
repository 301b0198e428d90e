package main

import (
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// hashicorp runs the library with what it has for tests in memory: transport, log and snapshots.
func hashicorp() run {
	var (
		members    raft.Configuration
		transports []*raft.InmemTransport
		all        []*raft.Raft
	)
	for range servers {
		address, transport := raft.NewInmemTransport("")
		for _, other := range transports {
			other.Connect(address, transport)
			transport.Connect(other.LocalAddr(), other)
		}
		transports = append(transports, transport)
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(address), Address: address})
	}
	for _, transport := range transports {
		all = append(all, newHashicorpServer(transport, members))
	}
	leader := leaderAmong(all)
	return func(clients, commands int) {
		// All entries share it, so that the log fills the memory and the commands do not.
		command := make([]byte, commandBytes)
		var running sync.WaitGroup
		for client := range clients {
			running.Go(func() {
				for n := client; n < commands; n += clients {
					must(leader.Apply(command, 0).Error())
				}
			})
		}
		running.Wait()
	}
}

func newHashicorpServer(transport *raft.InmemTransport, members raft.Configuration) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(transport.LocalAddr())
	config.LogOutput = io.Discard
	config.LogLevel = "ERROR"
	// Faster than the defaults when many commands are in flight.
	config.BatchApplyCh = true
	config.MaxAppendEntries = 1024
	store, snapshots := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	must(raft.BootstrapCluster(config, store, store, snapshots, transport, members))
	server, err := raft.NewRaft(config, ignoring{}, store, store, snapshots, transport)
	must(err)
	return server
}

// leaderAmong waits until one of the servers leads.
func leaderAmong(all []*raft.Raft) *raft.Raft {
	elected := make(chan *raft.Raft)
	for _, server := range all {
		go func() {
			for leads := range server.LeaderCh() {
				if leads {
					elected <- server
				}
			}
		}()
	}
	return <-elected
}

// A state machine without a state.
type ignoring struct{}

func (ignoring) Apply(*raft.Log) any                  { return nil }
func (ignoring) Snapshot() (raft.FSMSnapshot, error)  { return ignoring{}, nil }
func (ignoring) Restore(state io.ReadCloser) error    { return state.Close() }
func (ignoring) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (ignoring) Release()                             {}
