import {
  type Client,
  type ClientClock,
  type HeldReservation,
  holdReservation,
  keepReservation,
  type ReservationTerms,
} from "@pi-controller/client";
import { type GpioView, type ReservationId, reservationIdSchema } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import { signal } from "@preact/signals";
import { createContext } from "preact";
import * as z from "zod";
import { useProvided } from "../context.ts";

interface Components {
  readonly client: Pick<Client, "gpio">;
  readonly clock: ClientClock;
  readonly memory: LeaseStorage;
}

/** A lease that ended though this page renewed it. */
interface LostLease extends Remembered {
  readonly reason: string;
}

/** `waiting`: this page renews it as soon as it is granted. `taking`: it is being asked for. */
type KeptState = "renewing" | "waiting" | "taking";

/** How often an owner that is out of reach is tried again. */
const RETRY_MS = 1_000;
const UNREACHABLE_CODES: ReadonlySet<string> = new Set([
  "UNAVAILABLE",
  "DEADLINE_EXCEEDED",
  "RESOURCE_EXHAUSTED",
]);

/**
 * The reservations whose leases this page renews, for as long as it is open. A page that is loaded anew in the same tab goes
 * on with those that still stand; one that is closed, or whose machine is gone, lets the owners end them.
 */
export class TabLeases {
  /** What is kept, by the reservation's id. */
  readonly kept = signal<ReadonlyMap<ReservationId, KeptState>>(new Map());
  /** What was lost and not yet read by anybody. */
  readonly losses = signal<readonly LostLease[]>([]);
  readonly #client: Pick<Client, "gpio">;
  readonly #clock: ClientClock;
  readonly #held = new Map<ReservationId, HeldReservation>();
  /** Of those that wait: ends the waiting. */
  readonly #waiting = new Map<ReservationId, AbortController>();
  readonly #memory: LeaseStorage;
  /** What the next page in this tab is to go on with. */
  readonly #remembered = new Map<ReservationId, Remembered>();
  #stopped = false;

  constructor({ client, clock, memory }: Components) {
    this.#client = client;
    this.#clock = clock;
    this.#memory = memory;
  }

  /** Goes on with what the page before this one held, and notes what is lost of it. */
  async resume(): Promise<void> {
    const left = this.#memory.read();
    for (const one of left) {
      this.#remembered.set(one.id, one);
      this.#mark(one.id, "taking");
    }
    await Promise.all(left.map((one) => this.#resumeOne(one)));
  }

  async #resumeOne(one: Remembered): Promise<void> {
    while (!this.#stopped && this.#remembered.has(one.id)) {
      try {
        const view = await this.#client.gpio.get(one.id);
        if (!this.#remembered.has(one.id)) return;
        if (view.state === "granted") return await this.keep(view);
        this.#mark(one.id, "waiting");
      } catch (error) {
        if (!(error instanceof MeshError && UNREACHABLE_CODES.has(error.code))) {
          this.#mark(one.id, null);
          return this.#note(one, error);
        }
        this.#remember(one);
        this.#mark(one.id, "taking");
      }
      await new Promise<void>((resolve) => void this.#clock.setTimer(resolve, RETRY_MS));
    }
  }

  /**
   * Asks for a reservation and renews it from its grant on.
   *
   * @returns as granted, or as it stands in line
   * @throws MeshError as `GpioClient.gpio.reserve`
   */
  reserve(terms: ReservationTerms): Promise<GpioView> {
    return new Promise((resolve, reject) => {
      const left = new AbortController();
      const hold = async () => {
        let waiting: GpioView | undefined;
        try {
          const held = await holdReservation(this.#client, terms, {
            clock: this.#clock,
            signal: left.signal,
            onLost: (reason) => this.#lost(held.view, reason),
            onWaiting: (view) => {
              waiting = view;
              this.#waiting.set(view.id, left);
              this.#remember(view);
              this.#mark(view.id, "waiting");
              resolve(view);
            },
          });
          this.#waiting.delete(held.view.id);
          this.#take(held);
          resolve(held.view);
        } catch (error) {
          if (waiting === undefined) return reject(error);
          this.#waiting.delete(waiting.id);
          this.#mark(waiting.id, null);
          if (!left.signal.aborted) this.#note(waiting, error);
        }
      };
      void hold();
    });
  }

  /** Renews one's own reservation that was made elsewhere, or before this page was loaded. @throws MeshError */
  async keep(view: GpioView): Promise<void> {
    this.#mark(view.id, "taking");
    try {
      this.#take(
        await keepReservation(this.#client, view, {
          clock: this.#clock,
          onLost: (reason) => this.#lost(view, reason),
        }),
      );
    } catch (error) {
      this.#mark(view.id, null);
      throw error;
    }
  }

  /** Does not renew it any more, as it is given back, handed over or taken away. */
  letGo(id: ReservationId): void {
    this.#held.get(id)?.letGo();
    this.#held.delete(id);
    this.#waiting.get(id)?.abort();
    this.#waiting.delete(id);
    this.#mark(id, null);
  }

  /** Somebody has read what was lost. */
  dismissLosses(): void {
    this.losses.value = [];
  }

  /** The user is gone: nothing is renewed any more. */
  stop(): void {
    this.#stopped = true;
    for (const held of this.#held.values()) held.letGo();
    this.#held.clear();
    for (const waiting of this.#waiting.values()) waiting.abort();
    this.#waiting.clear();
    this.kept.value = new Map();
    this.#remembered.clear();
    this.#memory.write([]);
  }

  #remember({ id, resource, nodeName }: Remembered): void {
    this.#remembered.set(id, { id, resource, nodeName });
    this.#memory.write([...this.#remembered.values()]);
  }

  #take(held: HeldReservation): void {
    const { id, ttlMs } = held.view;
    if (this.#stopped) return held.letGo();
    if (ttlMs === null) return this.#mark(id, null);
    // Two that renew one lease would both be told when it is lost.
    this.#held.get(id)?.letGo();
    this.#held.set(id, held);
    this.#remember(held.view);
    this.#mark(id, "renewing");
  }

  #lost(view: GpioView, reason: unknown): void {
    this.#held.delete(view.id);
    this.#mark(view.id, null);
    this.#note(view, reason);
  }

  #note({ id, resource, nodeName }: Remembered, reason: unknown): void {
    const text = reason instanceof MeshError ? reason.message : String(reason);
    this.losses.value = [{ id, resource, nodeName, reason: text }, ...this.losses.value].slice(0, 20);
  }

  #mark(id: ReservationId, state: KeptState | null): void {
    const kept = new Map(this.kept.value);
    if (state !== null) kept.set(id, state);
    else {
      kept.delete(id);
      if (this.#remembered.delete(id)) this.#memory.write([...this.#remembered.values()]);
    }
    this.kept.value = kept;
  }
}

export const TabLeasesContext = createContext<TabLeases | null>(null);

/** The reservations that this page renews. */
export function useTabLeases(): TabLeases {
  return useProvided(TabLeasesContext, "a user's session");
}

/** A reservation that a page renews, or waits for. */
const rememberedSchema = z.object({ id: reservationIdSchema, resource: z.string(), nodeName: z.string() });
type Remembered = z.infer<typeof rememberedSchema>;

/** What outlives a page, for the next one in the same tab. */
interface LeaseStorage {
  read(): readonly Remembered[];
  write(held: readonly Remembered[]): void;
}

const KEY = "held-reservations";
const storedSchema = z.object({ userName: z.string(), held: z.array(rememberedSchema).max(1_000) });

/** In the tab's own storage, which ends with the tab; what another user left there is nobody's. */
export function tabStorage(userName: string, storage: Pick<Storage, "getItem" | "setItem">): LeaseStorage {
  return {
    read() {
      try {
        const stored = storedSchema.safeParse(JSON.parse(storage.getItem(KEY) ?? "null"));
        return stored.success && stored.data.userName === userName ? stored.data.held : [];
      } catch {
        return [];
      }
    },
    write(held) {
      try {
        storage.setItem(KEY, JSON.stringify({ userName, held }));
      } catch {
        // Storage that is full or forbidden: a reload then loses what the page held, as closing it does.
      }
    },
  };
}
