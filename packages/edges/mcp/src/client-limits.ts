import { type Clock, Pacer, RateLimiter } from "@pi-controller/runtime";
import { MeshError, rateRefusal } from "@pi-controller/schema";

/** Far more than a model asks for, and a tenth of its user's limit: an agent in a loop cannot lock its user out. */
export const CALL_RATE = { perSecond: 10, burst: 60, maxSenders: 1_024 } as const;
/** A call that waits holds one of the 64 requests that a node serves at once. */
export const MAX_CALLS_AT_ONCE = 16;
/** The pace of calls that switch outputs off beyond a limit. */
const OFF_PACE = { perSecond: 50 };

interface LimitedCall {
  readonly turnsOff: boolean;
  /** See `GatewayCaller.overLimit`. */
  readonly overLimit?: MeshError | undefined;
}

/** Limits the tool calls of each client. */
export class ClientLimits {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #rate = new RateLimiter(CALL_RATE);
  readonly #offPacer: Pacer;
  readonly #running = new Map<string, number>();

  constructor(clock: Clock) {
    this.#offPacer = new Pacer(clock, OFF_PACE);
    this.#clock = clock;
  }

  /** @throws MeshError RESOURCE_EXHAUSTED, and whatever `work` throws */
  async run<Result>(client: string, work: () => Promise<Result>, call?: LimitedCall): Promise<Result> {
    const refusal = this.#refusal(client) ?? call?.overLimit;
    if (refusal !== undefined) {
      if (call?.turnsOff !== true) throw refusal;
      await this.#offPacer.turn(client);
    }
    this.#count(client, 1);
    try {
      return await work();
    } finally {
      this.#count(client, -1);
    }
  }

  #refusal(client: string): MeshError | undefined {
    const waitMs = this.#rate.take(client, this.#clock.monotonic());
    if (waitMs > 0) return rateRefusal(waitMs, "Too many tool calls from this client");
    if ((this.#running.get(client) ?? 0) < MAX_CALLS_AT_ONCE) return undefined;
    return new MeshError("RESOURCE_EXHAUSTED", `At most ${MAX_CALLS_AT_ONCE} tool calls may run at once`);
  }

  #count(client: string, change: number): void {
    const count = (this.#running.get(client) ?? 0) + change;
    if (count === 0) this.#running.delete(client);
    else this.#running.set(client, count);
  }
}
