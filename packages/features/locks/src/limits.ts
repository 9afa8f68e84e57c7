/** The shortest and longest TTL of a lease. A forced voter set waits for the longest. */
export const MIN_TTL_MS = 1_000;
export const MAX_TTL_MS = 300_000;
export const DEFAULT_TTL_MS = 15_000;

/** The longest wait of one `locks.acquire` call. Clients that want to wait longer call again. */
export const MAX_WAIT_MS = 30_000;
/** Suggested to clients when the voters have not decided a request. It tells them that the outage may pass. */
export const RETRY_AFTER_MS = 1_000;

export const MAX_HOLDER_LENGTH = 200;
/** How many locks can be held at once. */
export const MAX_LOCKS = 2_000;

/** The size of one note, in UTF-8. */
export const MAX_NOTE_BYTES = 512;
/** The size of all notes with their names and versions, as JSON. They must fit into one message when the voters change. */
export const MAX_TOTAL_NOTE_BYTES = 6 * 1024 * 1024;

/** Only the job scheduler may acquire locks whose names start with this. */
export const RESERVED_PREFIX = "jobs/";
