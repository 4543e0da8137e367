"""Bounds of the library, each with its reason. Times are seconds."""

# Events or outcomes of one request: the node's limit.
BATCH_ITEMS_MAX = 1_000
# Their bytes: half of what a node takes at once.
BATCH_SIZE_BYTES_MAX = 2 * 1024 * 1024
# The largest answer that is decoded: four times what a page may take.
RESPONSE_SIZE_BYTES_MAX = 16 * 1024 * 1024
# Levels of a value: above what nodes take, and what ends a value that holds itself.
VALUE_DEPTH_MAX = 64
# Bytes of the reason of a failure: the node's limit.
REASON_SIZE_BYTES_MAX = 512
# Nodes that are remembered: more than a cluster of 256 partitions has use for.
NODES_MAX = 256

# How long something is sent again unless the caller says: an election takes a second, a restart some.
RETRY_FOR_DEFAULT = 30.0
# The first pause before that; it doubles up to the second, which is short against an election.
RETRY_PAUSE_FIRST = 0.01
RETRY_PAUSE_MAX = 0.25
# One attempt of a call: a publish waits for every partition.
ATTEMPT_MAX = 30.0
# Until a node has taken a connection.
CONNECT_MAX = 5.0
# A node that is frozen or cut off closes nothing: it is probed so often, and given up after so long.
KEEPALIVE_INTERVAL = 1.0
KEEPALIVE_ANSWER_MAX = 3.0
# How old the list of nodes may grow: this finds those that joined.
TABLE_REFRESH_INTERVAL = 30.0

# Unanswered effects of a worker that names no number: the node's default.
CREDIT_DEFAULT = 100
# Handlers at once: with the default credit, those of some seconds each end within a claim.
CONCURRENCY_DEFAULT = 32
# How long a stop waits for handlers that run: a claim holds no longer.
GRACE_DEFAULT = 30.0
# How long a node may take to end a worker's stream: it records what it was told before.
STREAM_END_MAX = 5.0
# How long effects and outcomes gather: waking a thread or writing a message costs more than an effect.
LINGER = 0.002
# How often that is drawn out while outcomes keep coming: a node pays for each commit, hardly for its size.
LINGERS_MAX = 16

# How far the time of a signature may be from ours: more than clocks differ, little for a replay.
SIGNATURE_TOLERANCE_DEFAULT = 300.0

# The default lifetime of a customer token: longer than most visits, and short if the token is stolen.
TOKEN_LIFETIME_DEFAULT = 3_600.0

# The longest lifetime of a customer token that a node accepts.
TOKEN_LIFETIME_MAX = 86_400.0
