import { command } from "@pi-controller/hardware/pigpio-wire";
import { sleep } from "@pi-controller/runtime";
import { inRange } from "../command-error.ts";
import type { Request } from "../frames.ts";
import type { RemotePin } from "../remote/remote-pin.ts";
import type { Session } from "../session.ts";
import { bitsOf, type Context, forAll, type Handlers, pinsIn, somePermitted, userPinOf } from "./context.ts";

/** pigpio's limits. */
const MAX_GLITCH_FILTER_US = 300_000;
const MAX_WATCHDOG_MS = 60_000;

/** Edge notifications, with their filters and watchdogs. */
export const notificationCommands: Handlers = {
  async NOIB(_request, session, { handshakes, notifier, sessions }) {
    // The protocol does not say which connection is the library's other one, but that has used no pin yet.
    for (const other of sessions) other.isLibrary ||= other === session || !other.hasUsedHardware;
    await handshakes.onNotifications(session);
    return notifier.open(session.socket);
  },

  async NB({ p1: handle, p2: bits }, session, context) {
    const { edges, notifier } = context;
    const { pins, mask } = pinsIn(bits, context);
    await notifier.begin(handle, mask, async () => {
      // The stream comes first, so that no edge falls between a pin's level and the stream's start.
      if (mask !== 0) await edges.open(session.signal);
      await forAll(pins, (pin) => pin.configure(session));
    });
    if (mask !== bits) throw somePermitted();
  },

  NP: ({ p1: handle }, _session, { notifier }) => notifier.pause(handle),
  NC: ({ p1: handle }, _session, { notifier }) => notifier.close(handle),
  /** There are no events, but Node-RED's library subscribes to one whenever it connects. */
  EVM: ({ p1: handle }, _session, { notifier }) => notifier.check(handle),

  FG(request, session, context) {
    const pin = userPinOf(request, context);
    const glitchFilterUs = inRange(request.p2, [0, MAX_GLITCH_FILTER_US], "BAD_FILTER", "filter period");
    return pin.configure(session, (state) => ({ ...state, glitchFilterUs }));
  },

  async WDOG(request, session, context) {
    const pin = userPinOf(request, context);
    const timeoutMs = inRange(request.p2, [0, MAX_WATCHDOG_MS], "BAD_WDOG_TIMEOUT", "timeout");
    await pin.configure(session);
    context.notifier.setWatchdog(pin.gpio, timeoutMs);
  },
};

/**
 * Tells libraries the levels of the inputs that a command has set up or used for the first time. They find edges by comparing
 * each report with the one before, and would take this report for an edge once they have a callback for the pin.
 *
 * @param unused the pins that the session had not used before the request
 */
export async function announceInputs(
  { request, unused }: { readonly request: Request; readonly unused: readonly RemotePin[] },
  session: Session,
  { clock, notifier, options, pins }: Context,
): Promise<void> {
  if (!session.isLibrary) return;
  const isSetUp = request.command === command.MODES || request.command === command.PUD;
  const inputs = [...pins.values()]
    .filter((pin) => (isSetUp && pin.gpio === request.p1) || (unused.includes(pin) && pin.isUsedBy(session)))
    .filter((pin) => pin.state.signal.kind === "input");
  if (inputs.length === 0) return;
  await forAll(inputs, (pin) => pin.refresh());
  // Node-RED does not wait for answers, so it already has its callback when its `NB` is still queued.
  const watches = session.queued.filter((each) => each.command === command.NB);
  const withCallback = watches.reduce((bits, { p2 }) => bits | p2, 0);
  const wasTold = notifier.announce(bitsOf(inputs.map(({ gpio }) => gpio)) & ~withCallback);
  if (wasTold && options.reportLeadMs > 0) await sleep(clock, options.reportLeadMs);
}
