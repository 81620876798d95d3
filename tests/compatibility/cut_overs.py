# SPDX-License-Identifier: Apache-2.0
"""The table of cut-overs that follows.py runs: what a source holds, and what happens to it once all
its keys have been compared. Each situation can run on every kind of source."""

from dataclasses import dataclass, field

KINDS = ["primary", "no PSYNC", "TLS", "sharded", "no tracking"]
LARGE_KEYS = """local filler = string.rep('x', 100000)
for i = 1, 180 do
  redis.call('SADD', '{a}set', i .. filler)
  redis.call('ZADD', '{a}ranking', i / 7, i .. filler)
  redis.call('HSET', '{a}hash', i, filler)
  redis.call('APPEND', '{a}text', i .. filler)
end"""
LONG_STREAM = "for i = 1, 180 do redis.call('XADD', KEYS[1], i, 'f', string.rep('x', 100000)) end"
LONG_LIST = "for i = 1, 700 do redis.call('RPUSH', KEYS[1], i .. string.rep('x', 100000)) end"
UNREPLICATED = "redis.set_repl(redis.REPL_NONE) redis.call('SET', KEYS[1], 'unreplicated')"
GROUP = "XGROUP CREATE {a}stream g 0; XREADGROUP GROUP g c COUNT 3 STREAMS {a}stream >"

# A key of each type, with about 1.5 MB.
BUSY_KEYS_BYTES = 9_000_000
BUSY_KEYS = """redis.call('XGROUP', 'CREATE', 'stream', 'g', '0', 'MKSTREAM')
for i = 1, 5000 do
  local value = i .. string.rep('x', 300)
  redis.call('RPUSH', 'list', value)
  redis.call('SADD', 'set', value)
  redis.call('ZADD', 'ranking', i, value)
  redis.call('HSET', 'hash', i, value)
  redis.call('XADD', 'stream', i, 'f', value)
  redis.call('APPEND', 'text', value)
end"""
# One round of writes, with its number. None of them needs the whole key to be read again.
# Each must change something, because the source counts any other write without replicating it.
BUSY_WRITES = """RPUSH list r{n} s{n}; LPOP list; LPUSH list l{n}; LMOVE list list LEFT RIGHT;
LSET list -40 {n}; RPOP list; LTRIM list 1 -1; RPOPLPUSH list list; RPUSH list t{n}; SADD set a{n};
SPOP set; ZADD ranking {n}.5 z{n}; ZINCRBY ranking 2 z{n}; ZPOPMAX ranking; ZADD ranking 0 y{n};
ZREMRANGEBYSCORE ranking 0 0; ZADD ranking 0 w{n}; ZREMRANGEBYRANK ranking 30 30; HSET hash f{n} v;
HINCRBY hash count 1; HDEL hash {n}; XADD stream MAXLEN 5000 * f {n}; XACK stream g {n}-0;
XREADGROUP GROUP g c COUNT 2 STREAMS stream >; APPEND text {n}; SETRANGE text {n}000 changed;
SETBIT text {n}776 1; BITFIELD text INCRBY u16 #{n}11 1; EXPIRE text 9999"""
# Each changes a part that those writes do not name, and keeps the key's length.
HIDDEN_WRITES = {
    "list": "LSET list 2500 hidden",
    "set": "SPOP set; SADD set hidden",
    "ranking": "ZINCRBY ranking 0.25 2500" + "x" * 300,
    "hash": "HSET hash 4999 hidden",
    "stream": "XCLAIM stream g hidden 0 4999-0 FORCE; XACK stream g 4998-0",
    "text": "SETRANGE text 1400000 hidden",
}


def commands(text: str) -> list[list[str]]:
    return [line.split() for line in text.split(";")]


@dataclass
class Situation:
    before: list[list[str]]
    after: list[list[str]]
    # The kinds that run without --all-rows, and those that cannot have this situation.
    quick: list[str]
    impossible: list[str] = field(default_factory=list)
    reads_all: bool = False


SITUATIONS = {
    "a few writes": Situation(
        commands("MSET {a}1 1 {a}2 2 {a}3 3"),
        commands("INCR {a}1; DEL {a}2; RENAME {a}3 {a}4; MOVE {a}1 2; COPY {a}4 {a}5 DB 1"),
        quick=["primary", "TLS", "sharded", "no tracking"],
    ),
    "a write that is not replicated": Situation(
        commands("SET {a}1 1"), [["EVAL", UNREPLICATED, "1", "{a}1"]], quick=["primary"]
    ),
    "an acknowledgement, which Redis does not report": Situation(
        commands(f"XADD {{a}}stream 1-0 f 1; XADD {{a}}stream 2-0 f 2; {GROUP}"),
        commands("XACK {a}stream g 1-0"),
        quick=["no PSYNC"],
    ),
    "keys and fields that expire during the pause": Situation(
        commands("SET {a}1 1; HSET {a}whole f 1; HSET {a}part f 1 g 2"),
        commands(
            "PEXPIRE {a}1 300; HPEXPIRE {a}whole 300 FIELDS 1 f; HPEXPIRE {a}part 300 FIELDS 1 f"
        ),
        quick=["primary"],
    ),
    "SWAPDB, which Redis does not report": Situation(
        commands("SELECT 1; SET {a}1 1; SELECT 2; SET {a}1 2"),
        commands("SWAPDB 1 2"),
        quick=["no PSYNC"],
        impossible=["sharded"],
        reads_all=True,
    ),
    "SWAPDB behind reset statistics": Situation(
        commands("SELECT 1; SET {a}1 1"),
        commands("MULTI; SWAPDB 1 2; CONFIG RESETSTAT; EXEC"),
        quick=[],
        impossible=["sharded"],
        reads_all=True,
    ),
    "a flush": Situation(
        commands("SET {a}1 1"), commands("FLUSHALL; SET {a}2 2"), quick=[], reads_all=True
    ),
    "a write while nobody listens": Situation(
        commands("SET {a}1 1"),
        commands("CLIENT KILL TYPE pubsub") + [["EVAL", UNREPLICATED, "1", "{a}1"]],
        quick=["primary"],
        reads_all=True,
    ),
    "a full resynchronisation": Situation(
        commands("SET {a}1 1"),
        commands("MULTI; CLIENT KILL TYPE replica; SETRANGE {a}2 0 " + "x" * 99_000 + "; EXEC"),
        quick=[],
        reads_all=True,
    ),
    "a list of 70 MB": Situation(
        [["EVAL", LONG_LIST, "1", "{a}list"]], commands("LPOP {a}list"), quick=[]
    ),
    "a stream of 18 MB, with a pending entry that was deleted": Situation(
        [["EVAL", LONG_STREAM, "1", "{a}stream"]] + commands(f"{GROUP}; XDEL {{a}}stream 2-0"),
        commands("XADD {a}stream * f 1"),
        quick=["no PSYNC"],
    ),
    "large keys of the other types": Situation(
        [["EVAL", LARGE_KEYS, "1", "{a}set"]] + commands("HEXPIRE {a}hash 9999 FIELDS 1 7"),
        commands("SADD {a}set 1; ZADD {a}ranking 1 1; HSET {a}hash 1 1; EXPIRE {a}text 9999"),
        quick=[],
    ),
}
