import { BRIDGE_VERSION, command, commandName } from "@pi-controller/hardware/pigpio-wire";
import { CommandError, inRange, toCommandError } from "../command-error.ts";
import type { Request, Result } from "../frames.ts";
import type { Session } from "../session.ts";
import type { Context, Handler, Handlers } from "./context.ts";
import { i2cCommands } from "./i2c.ts";
import { levelCommands, startPreparedOutputs } from "./levels.ts";
import { announceInputs, notificationCommands } from "./notifications.ts";
import { pwmCommands } from "./pwm.ts";
import { spiCommands } from "./spi.ts";

/** The commands that involve no pin or device. */
const generalCommands: Handlers = {
  TICK: (_request, _session, { ticks }) => ticks.now(),
  HWVER: (_request, _session, { node }) => node.revision,
  PIGPV: () => BRIDGE_VERSION,
  MICS: ({ p1 }, session) => session.delay(inRange(p1, [0, 1_000_000], "BAD_MICS_DELAY", "delay") / 1_000),
  MILS: ({ p1 }, session) => session.delay(inRange(p1, [0, 60_000], "BAD_MILS_DELAY", "delay")),
};

const hardwareHandlers = byNumber({ ...levelCommands, ...pwmCommands, ...i2cCommands, ...spiCommands });
const otherHandlers = byNumber({ ...generalCommands, ...notificationCommands });

/** Runs a command. A failure is explained by `warn`, and has pigpio's error code as its result. */
export async function execute(request: Request, session: Session, context: Context): Promise<Result> {
  const usesHardware = hardwareHandlers.has(request.command);
  session.hasUsedHardware ||= usesHardware;
  const handler = hardwareHandlers.get(request.command) ?? otherHandlers.get(request.command) ?? unsupported;
  try {
    await startPreparedOutputs(request, session, context);
    const unused = [...context.pins.values()].filter((pin) => !pin.isUsedBy(session));
    const result = (await handler(request, session, context)) ?? 0;
    await announceInputs({ request, unused }, session, context);
    return result;
  } catch (cause) {
    const { code, errorName, message } = toCommandError(cause);
    session.wasInterrupted ||= cause === session.signal.reason;
    // After a program has disconnected, only hardware failures are logged: errors about its closed handles are expected.
    if (usesHardware || !session.signal.aborted)
      context.warn(`${commandName(request.command)}: ${message} (PI_${errorName})`);
    return code;
  }
}

function unsupported(): never {
  throw new CommandError(
    "UNKNOWN_COMMAND",
    "This command is not supported. Waves, scripts, files, serial ports and bit-banged buses are not available",
  );
}

function byNumber(handlers: Handlers): ReadonlyMap<number, Handler> {
  return new Map(
    Object.entries(handlers).map(([name, handler]) => [command[name as keyof Handlers], handler]),
  );
}
