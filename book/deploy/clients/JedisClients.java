import java.util.Set;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.RedisSentinelClient;

class JedisClients {
    /** The timeout applies to connecting, and to each reply. */
    static DefaultJedisClientConfig.Builder settings(String passwordVariable) {
        return DefaultJedisClientConfig.builder()
            .password(System.getenv(passwordVariable))
            .timeoutMillis(2000);
    }

    static RedisSentinelClient connectSentinel(Set<HostAndPort> sentinels) {
        return RedisSentinelClient.builder()
            .sentinels(sentinels)
            .masterName("shop")
            .clientConfig(settings("NODE_PASSWORD").build())
            // Connections to the sentinels cannot negotiate RESP3.
            .sentinelClientConfig(settings("SENTINEL_PASSWORD").serverDefaultProtocol().build())
            .build();
    }

    static RedisClusterClient connectCluster(Set<HostAndPort> seeds) {
        return RedisClusterClient.builder()
            .nodes(seeds)
            .clientConfig(settings("NODE_PASSWORD").build())
            // Never resend a command. A connection error or MOVED still reloads the slot table.
            .maxAttempts(1)
            .build();
    }
}
