import { type Clock, type Logger, repeat, type Service, type Timer } from "@pi-controller/runtime";
import { type NodeKey, Redating, type Trust } from "@pi-controller/trust";

export interface TrustUpkeepComponents {
  readonly trust: Trust;
  readonly nodeKey: NodeKey;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Told once whenever this machine's clock is found wrong. `behindByMs` is negative when it is ahead. */
  readonly onClockWrong: (behindByMs: number) => void;
}

/** How soon a clock that was set, or is wrong, is noticed. */
const LOOK_MS = 5_000;
/** A change of the time by more than this means that a clock was set. */
const SET_MS = 60_000;
/** Time is written down so seldom for the sake of the card: it only has to be roughly right after a start. */
const WRITE_MS = 3_600_000;

/** Keeps the trust database of a peer small and its time fresh, and looks after its clock. */
export class TrustUpkeep implements Service {
  readonly name = "trust upkeep";
  readonly #components: TrustUpkeepComponents;
  readonly #redating: Redating;
  readonly #timers: Timer[] = [];
  #isWrong = false;
  /** The time that counts minus the monotonic clock, at the last look. */
  #offsetMs = Number.NaN;

  constructor(components: TrustUpkeepComponents) {
    this.#components = components;
    this.#redating = new Redating(components);
  }

  async start(): Promise<void> {
    // Before anything is forgotten that only seems to be over.
    await this.#look();
    this.#write();
    this.#repeat(LOOK_MS, () => this.#look());
    this.#repeat(WRITE_MS, () => this.#write());
  }

  async stop(): Promise<void> {
    for (const timer of this.#timers.splice(0)) timer.cancel();
  }

  #repeat(intervalMs: number, work: () => void | Promise<void>): void {
    const { clock, logger } = this.#components;
    const onError = (error: unknown) => logger.error({ error }, "The trust database could not be kept up");
    this.#timers.push(repeat(clock, () => intervalMs, work, onError));
  }

  async #look(): Promise<void> {
    const { clock, logger, onClockWrong, trust } = this.#components;
    const status = trust.clockStatus();
    if (status !== null && !this.#isWrong) {
      logger.warn(status, "The clock of this machine is wrong; what expires is judged by a better one");
      onClockWrong(status.behindByMs);
    }
    this.#isWrong = status !== null;
    const offsetMs = trust.now() - clock.monotonic();
    // A wrong time that was written down would be taken for right after the next start.
    if (Math.abs(offsetMs - this.#offsetMs) > SET_MS) trust.rememberTime();
    this.#offsetMs = offsetMs;
    await this.#redating.update();
  }

  #write(): void {
    const { trust } = this.#components;
    trust.rememberTime();
    trust.tidy();
  }
}
