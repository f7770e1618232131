// Package raftboltdb takes the place of the log store of Consul 1.14, and chooses as later versions do: a server that has
// raft/raft.db keeps using it, and any other keeps its log in raft/wal, with the library and the codec of those versions.
// It also imitates their rule for server_metadata.json, with their words.
package raftboltdb

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metrics"
	"go.etcd.io/bbolt"
)

type Options struct {
	BoltOptions *bbolt.Options
	Path        string
}

type store interface {
	raft.LogStore
	raft.StableStore
	io.Closer
}

type BoltStore struct{ store }

// New opens the log. Without WAL_SEGMENT_BYTES, segments are small, so that every test sees sealed ones.
func New(options Options) (*BoltStore, error) {
	if err := renewLastSeen(filepath.Join(options.Path, "../../server_metadata.json")); err != nil {
		return nil, err
	}
	if _, err := os.Stat(options.Path); err == nil {
		log, err := boltdb.NewBoltStore(options.Path)
		return &BoltStore{log}, err
	}
	dir := filepath.Join(filepath.Dir(options.Path), "wal")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	size, err := strconv.Atoi(os.Getenv("WAL_SEGMENT_BYTES"))
	if err != nil {
		size = 16 << 10
	}
	collector := metrics.NewGoMetricsCollector([]string{"raft", "wal"}, nil, nil)
	log, err := wal.Open(dir, wal.WithSegmentSize(size), wal.WithMetricsCollector(collector))
	if err != nil {
		return nil, fmt.Errorf("fail to open write-ahead-log: %w", err)
	}
	return &BoltStore{log}, nil
}

// renewLastSeen refuses a server that has not run for a week, or whose record of that is damaged.
func renewLastSeen(path string) error {
	var stored struct {
		Seconds int64 `json:"last_seen_unix"`
	}
	text, err := os.ReadFile(path)
	if err == nil {
		if err := json.Unmarshal(text, &stored); err != nil {
			return fmt.Errorf("error reading server metadata: %w", err)
		}
	}
	if err == nil && time.Since(time.Unix(stored.Seconds, 0)) > 168*time.Hour {
		return errors.New("refusing to rejoin cluster because server has been offline for more than the configured " +
			"server_rejoin_age_max (168h0m0s) - consider wiping your data dir")
	}
	// Tests kill servers at any moment.
	if err := os.WriteFile(path+".new", []byte(fmt.Sprintf(`{"last_seen_unix":%d}`, time.Now().Unix())), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// IsMonotonic tells raft that the WAL takes no gap in its indexes.
func (s *BoltStore) IsMonotonic() bool {
	_, isWal := s.store.(*wal.WAL)
	return isWal
}

func (*BoltStore) RunMetrics(context.Context, time.Duration) {}
