import { backgroundService, type Clock, type Logger, repeat, type Service } from "@pi-controller/runtime";
import { type NodeKey, redater, type Trust } from "@pi-controller/trust";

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
export function trustUpkeep(components: TrustUpkeepComponents): Service {
  const { clock, logger, onClockWrong, trust } = components;
  const redate = redater(components);
  let isWrong = false;
  /** The time that counts minus the monotonic clock, at the last look. */
  let lastOffsetMs = Number.NaN;

  const look = async () => {
    const status = trust.clockStatus();
    if (status !== null && !isWrong) {
      logger.warn(status, "The clock of this machine is wrong; what expires is judged by a better one");
      onClockWrong(status.behindByMs);
    }
    isWrong = status !== null;
    const offsetMs = trust.now() - clock.monotonic();
    // A wrong time that was written down would be taken for right after the next start.
    if (Math.abs(offsetMs - lastOffsetMs) > SET_MS) trust.rememberTime();
    lastOffsetMs = offsetMs;
    await redate();
  };
  const write = () => {
    trust.rememberTime();
    trust.tidy();
  };
  const onError = (error: unknown) => logger.error({ error }, "The trust database could not be kept up");
  return backgroundService("trust upkeep", async (subscriptions) => {
    // Before anything is forgotten that only seems to be over.
    await look();
    write();
    subscriptions.add(repeat(clock, LOOK_MS, look, onError));
    subscriptions.add(repeat(clock, WRITE_MS, write, onError));
  });
}
