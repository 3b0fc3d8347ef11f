//! Random commands on every type.

use core_types::Rng;

use crate::support::{lookup, parse_args};

/// `K` is a key, `V` a value, `M` a member, `N` a number and `C` a small count. Each occurrence is random.
const TEMPLATES: &str = "
    SET K V, SET K N, SET K V PX N, APPEND K V, INCRBY K N, SETRANGE K 3 V, SETBIT K N 1, SETBIT K N 0,
    BITOP XOR K K K, GETDEL K, GETEX K PERSIST, MSET K V K V, GET K,
    RPUSH K V V V, LPUSH K N V, LPOP K, LSET K 0 V, LTRIM K 0 2, LINSERT K BEFORE V V, LREM K 1 V,
    LMOVE K K LEFT RIGHT, BLPOP K K 0, BRPOP K 0, BLMOVE K K LEFT RIGHT 0, BRPOPLPUSH K K 0,
    BLMPOP 0 2 K K RIGHT COUNT C, LRANGE K 0 -1,
    HSET K V V N N, HDEL K V, HINCRBY K V N,
    SADD K V N, SADD K M M M, SREM K M V, SPOP K, SPOP K C, SMOVE K K M, SUNIONSTORE K K K,
    SINTERSTORE K K K, SDIFFSTORE K K K,
    ZADD K N V, ZADD K C M C M, ZADD K GT CH C M, ZADD K INCR C M, ZINCRBY K N V, ZREM K M V, ZPOPMIN K,
    ZPOPMAX K C, ZMPOP 2 K K MAX COUNT C, BZPOPMIN K K 0, ZREMRANGEBYSCORE K 2 4,
    ZUNIONSTORE K 2 K K WEIGHTS 2 0.5, ZINTERSTORE K 2 K K AGGREGATE MAX, ZDIFFSTORE K 2 K K,
    ZREMRANGEBYRANK K 0 0, ZRANGESTORE K K 1 -2,
    DEL K K, UNLINK K, RENAME K K, COPY K K REPLACE, PEXPIRE K N, PEXPIRE K 100000, PERSIST K, TOUCH K,
    SORT K ALPHA STORE K";

/// Each command group has its own keys, so that most commands find the right type.
const GROUPS: [&str; 5] = ["string", "list", "hash", "set", "sorted-set"];

const VALUES: [&str; 4] =
    ["x", "y", "12", "a-somewhat-longer-value-that-no-small-form-holds-because-it-is-long"];

/// A random command for a database with about `keys` keys of each type.
pub(crate) fn command(rng: &mut Rng, keys: u64) -> String {
    let templates: Vec<&str> = TEMPLATES.split(',').collect();
    let template = rng.pick(&templates).unwrap().trim();
    fill(rng, keys, template)
}

pub(crate) fn fill(rng: &mut Rng, keys: u64, template: &str) -> String {
    let group = lookup(parse_args(template).as_args()).0.group;
    let arg = |arg: &str| match arg {
        "K" if GROUPS.contains(&group) && rng.chance(80) => format!("{group}:{}", rng.below(keys)),
        "K" => format!("{}:{}", rng.pick(&GROUPS).unwrap(), rng.below(keys)),
        "V" => rng.pick(&VALUES).unwrap().to_string(),
        "M" => member(rng),
        "N" => rng.between(1, 200).to_string(),
        "C" => rng.below(5).to_string(),
        arg => arg.to_string(),
    };
    template.split(' ').map(arg).collect::<Vec<_>>().join(" ")
}

pub(crate) fn member(rng: &mut Rng) -> String {
    match rng.below(5) {
        0 => format!("m{}", rng.below(8)),
        1 => format!("long{}", rng.below(3)),
        _ => format!("{}", rng.below(20) as i64 - 8),
    }
}
