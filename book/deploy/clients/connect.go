package main

import (
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

// It must be longer than your slowest command.
const timeout = 2 * time.Second

func connectSentinel(sentinels []string) *redis.Client {
	return redis.NewFailoverClient(&redis.FailoverOptions{
		SentinelAddrs:    sentinels,
		MasterName:       "shop",
		Password:         os.Getenv("NODE_PASSWORD"),
		SentinelPassword: os.Getenv("SENTINEL_PASSWORD"),
		DialTimeout:      timeout,
		ReadTimeout:      timeout,
		// Dial once, instead of five times.
		DialerRetries: 1,
		// Never resend a command. 0 would select the default, which is 3.
		MaxRetries: -1,
	})
}

func connectCluster(seeds []string) *redis.ClusterClient {
	return redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:         seeds,
		Password:      os.Getenv("NODE_PASSWORD"),
		DialTimeout:   timeout,
		ReadTimeout:   timeout,
		DialerRetries: 1,
		// This also counts the retries after a timeout or a closed connection.
		MaxRedirects: -1,
		// Without retries, a dead master causes no reload of the slot table. The default is 60 s.
		ClusterStateReloadInterval: 5 * time.Second,
	})
}
