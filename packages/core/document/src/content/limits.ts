/** Maximum length of a collection name or record id, in UTF-16 code units. */
export const MAX_KEY_LENGTH = 256;

/** Maximum length of a record's JSON, in UTF-16 code units. Larger data does not belong in a document. */
export const MAX_RECORD_LENGTH = 64 * 1024;

/** Limit on a document's records for this peer's writes, because it must fit into one response. See `room.ts`. */
export const MAX_DOCUMENT_BYTES = 8 * 1024 * 1024;
