import { inRange } from "../command-error.ts";
import { forAll, type Handlers, pinsIn, somePermitted, userPinOf } from "./context.ts";

/** pigpio's limits. */
const MAX_GLITCH_FILTER_US = 300_000;
const MAX_WATCHDOG_MS = 60_000;

/** Edge notifications, with their filters and watchdogs. */
export const notificationCommands: Handlers = {
  NOIB(_request, session, { handshakes, notifier, sessions }) {
    handshakes.onNotifications(session);
    // The protocol does not say which connection is the library's other one, but that has used no pin yet.
    for (const other of sessions) other.isLibrary ||= other === session || !other.hasUsedHardware;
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
