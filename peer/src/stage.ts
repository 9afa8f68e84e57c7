export type StageEnd =
  /** It belongs to a mesh now; `nodeName` is what it shall be called there, when somebody said so. */
  | { readonly kind: "enrolled"; readonly nodeName: string | undefined }
  /** It belongs to its mesh no more, and has to forget it. */
  | { readonly kind: "gone"; readonly reason: "left" | "revoked" | "dismissed" }
  /** It stays what it is, and begins anew. */
  | { readonly kind: "again" };

/** Where a peer listens: for people and programs, and for other peers. */
export interface Ports {
  readonly port: number;
  readonly meshPort: number;
}

/** One part of a peer's life: while it belongs to no mesh, or to one. */
export interface Stage {
  /** @throws what the service that failed threw; those that had started are stopped again */
  start(signal: AbortSignal): Promise<void>;
  stop(): Promise<void>;
  /** Of the API and the web UI, once started. */
  url(): string;
  /** Where it listens, once started: the next stage does so at the same ports. */
  ports(): Ports;
  /** Resolves when this stage is over. Never rejects. */
  readonly ended: Promise<StageEnd>;
}
