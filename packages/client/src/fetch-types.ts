export interface ClientRequest {
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body: string | Blob | null;
  readonly signal: AbortSignal;
  readonly cache: "no-store";
  readonly credentials: "same-origin";
  readonly redirect: "error" | "manual";
}

/** The subset of `fetch` that a client needs. */
export type ClientFetch = (url: URL, request: ClientRequest) => Promise<ClientResponse>;

export interface ClientResponse {
  readonly ok: boolean;
  readonly status: number;
  /** @param name in lower case */
  readonly headers: { get(name: string): string | null };
  text(): Promise<string>;
  /** Needed only for downloads, functions and objects. */
  readonly body?: ReadableStream<Uint8Array> | null;
  /** Used for a stream of JSON lines in place of `body`, because Node is slow to load web streams. */
  readonly chunks?: AsyncIterable<Uint8Array>;
}
