/** The request method that carries all operations in `messages.ts`. */
export const LOCKS_METHOD = "locks.request";
/** The gossip topic on which a voter announces that some lock has changed hands. Messages are empty. */
export const CHANGES_TOPIC = "locks.changes";
