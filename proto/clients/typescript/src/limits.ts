/** Bounds of the library, each with its reason. */

/** Events or outcomes of one request: the node's limit. */
export const BATCH_ITEMS_MAX = 1_000;
/** Their bytes: half of what a node takes at once. */
export const BATCH_SIZE_BYTES_MAX = 2 * 1024 * 1024;
/** The largest answer that is decoded: four times what a page may take. */
export const RESPONSE_SIZE_BYTES_MAX = 16 * 1024 * 1024;
/** Levels of a value: above what nodes take, and what ends a value that holds itself. */
export const VALUE_DEPTH_MAX = 64;
/** Bytes of the reason of a failure: the node's limit. */
export const REASON_SIZE_BYTES_MAX = 512;
/** Nodes that are remembered: more than a cluster of 256 partitions has use for. */
export const NODES_MAX = 256;

/** How long something is sent again unless the caller says: an election takes a second, a restart some. */
export const RETRY_FOR_DEFAULT_MS = 30_000;
/** The first pause before that; it doubles. */
export const RETRY_PAUSE_FIRST_MS = 10;
/** The longest of these pauses: short against an election. */
export const RETRY_PAUSE_MAX_MS = 250;
/** One attempt of a call: a publish waits for every partition. */
export const ATTEMPT_MAX_MS = 30_000;
/** Until a node has taken a connection. */
export const CONNECT_MAX_MS = 5_000;
/** A node that is frozen or cut off closes nothing: it is probed so often. */
export const KEEPALIVE_INTERVAL_MS = 1_000;
/** And given up after so long. */
export const KEEPALIVE_ANSWER_MAX_MS = 3_000;
/** How old the list of nodes may grow: this finds those that joined. */
export const TABLE_REFRESH_INTERVAL_MS = 30_000;

/** Unanswered effects of a worker that names no number: the node's default. */
export const CREDIT_DEFAULT = 100;
/** Handlers at once: with the default credit, those of some seconds each end within a claim. */
export const CONCURRENCY_DEFAULT = 32;
/** How long a stop waits for handlers that run: a claim holds no longer. */
export const GRACE_DEFAULT_MS = 30_000;
/** How long outcomes gather: a node pays for each commit, hardly for its size. */
export const LINGER_MS = 2;
/** How often that is drawn out while they keep coming. */
export const LINGERS_MAX = 16;
/** How long a node may take to end a worker's stream: it records what it was told before. */
export const STREAM_END_MAX_MS = 5_000;

/** How far the time of a signature may be from ours: more than clocks differ, little for a replay. */
export const SIGNATURE_TOLERANCE_DEFAULT_MS = 300_000;

/** The default lifetime of a customer token: longer than most visits, and short if the token is stolen. */
export const TOKEN_LIFETIME_DEFAULT_MS = 3_600_000;

/** The longest lifetime of a customer token that a node accepts. */
export const TOKEN_LIFETIME_MAX_MS = 86_400_000;
