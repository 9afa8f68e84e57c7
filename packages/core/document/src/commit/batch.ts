import { Draft, type Write } from "../content/draft.ts";
import type { HotKeys } from "../content/hot-keys.ts";
import type { Touched } from "../content/shared-document.ts";
import type { LogChange } from "../store/store.ts";
import type { Replica } from "./replica.ts";

/** What happened to one document when a batch was committed. */
export interface Applied {
  readonly replica: Replica;
  readonly touched: Touched;
  /** This peer's own writes, if any. */
  readonly local: Local | undefined;
}

/** This peer's writes to one document. */
interface Local {
  readonly update: Uint8Array;
  readonly writes: readonly Write[];
}

interface Staged {
  draft: Draft | undefined;
  hotKeys?: HotKeys | undefined;
  readonly remote: Uint8Array[];
  readonly clocks: Map<number, number>;
}

interface Encoded {
  readonly replica: Replica;
  readonly updates: readonly Uint8Array[];
  readonly local: Local | undefined;
}

/** Changes that are stored in one write, and become visible once it succeeds. */
export class Batch {
  readonly #staged = new Map<Replica, Staged>();
  readonly #changes: LogChange[] = [];
  readonly #effects: (() => void)[] = [];
  readonly #claimed = new Set<string>();
  #encoded: readonly Encoded[] = [];
  #isClosed = false;

  /** True once the batch accepts no more changes. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isEmpty(): boolean {
    return this.#changes.length === 0 && [...this.#staged.values()].every(isIdle);
  }

  /**
   * The draft for local writes, or undefined if they must wait for remote updates that are already staged.
   */
  draft(replica: Replica, client: number, hotKeys?: HotKeys): Draft | undefined {
    const staged = this.#of(replica);
    // A draft is encoded against the current document, which those updates are about to change.
    if (staged.remote.length > 0) return undefined;
    staged.draft ??= new Draft(replica.document, client);
    staged.hotKeys ??= hotKeys;
    return staged.draft;
  }

  /** The clocks after the staged remote updates are applied. */
  stagedClocks(replica: Replica): ReadonlyMap<number, number> {
    return this.#of(replica).clocks;
  }

  /** Stages a validated remote update. */
  update(replica: Replica, update: Uint8Array, clocks: ReadonlyMap<number, number>): void {
    const staged = this.#of(replica);
    staged.remote.push(update);
    for (const [client, clock] of clocks) {
      staged.clocks.set(client, Math.max(clock, staged.clocks.get(client) ?? 0));
    }
  }

  /** Stages other store changes, with an effect to run once they are written. */
  change(changes: readonly LogChange[], effect: () => void): void {
    this.#changes.push(...changes);
    this.#effects.push(effect);
  }

  /**
   * Reserves logs for replacing their document, so that nothing else in this batch writes to them.
   *
   * @returns false, reserving none, if any of them is already in use
   */
  claim(logs: readonly string[]): boolean {
    const used = [...this.#staged].filter(([, staged]) => !isIdle(staged)).map(([replica]) => replica.log);
    if (logs.some((log) => this.#claimed.has(log) || used.includes(log))) return false;
    for (const log of logs) this.#claimed.add(log);
    return true;
  }

  isClaimed(log: string): boolean {
    return this.#claimed.has(log);
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Returns the changes to store. Call only once. */
  encode(): readonly LogChange[] {
    this.#encoded = [...this.#staged].map(([replica, { draft, hotKeys, remote }]) => {
      const writes = draft?.changes() ?? [];
      const update = writes.length > 0 ? draft?.encode(hotKeys) : undefined;
      const local = update === undefined ? undefined : { update, writes };
      return { replica, updates: local === undefined ? remote : [local.update, ...remote], local };
    });
    const appends = this.#encoded.flatMap(({ replica, updates }) =>
      updates.map((entry): LogChange => ({ kind: "append", log: replica.log, entry })),
    );
    return [...this.#changes, ...appends];
  }

  /** Makes the changes visible. Call after they are stored. */
  apply(): readonly Applied[] {
    for (const effect of this.#effects) effect();
    return this.#encoded
      .filter(({ updates }) => updates.length > 0)
      .map(({ replica, updates, local }) => ({ replica, touched: replica.apply(updates), local }));
  }

  #of(replica: Replica): Staged {
    const staged = this.#staged.get(replica) ?? { draft: undefined, remote: [], clocks: new Map() };
    this.#staged.set(replica, staged);
    return staged;
  }
}

function isIdle({ draft, remote }: Staged): boolean {
  return remote.length === 0 && (draft?.changes().length ?? 0) === 0;
}
