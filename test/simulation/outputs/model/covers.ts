// Shutters and doors, as in docs/guides/covers.md. The model does not follow a shutter's position, so a command for one
// between the ends allows any run that could lead there.
import { lockoutOf } from "./blocks.ts";
import type { CoverSettings, Ending, Keep, RelayChange, SetAction } from "./events.ts";
import type { Cover, NodeState, Onset, Order } from "./state.ts";

/** A run to an end takes a tenth more than the travel time. */
const FULL_RUN = 1.1;
const PULSE_MS = 500;
/** A door follows a block within this time, or not at all. */
const ONSET_MS = 1_000;
/** For the rounding of several timers in a row. */
const SLACK_MS = 10;
/** Longer than a contact's debounce time. */
const SETTLED_MS = 200;

/** Stands for a target that the model does not know. */
const SOME_POSITION = 50;

/** An edit halts a shutter. */
export function saveCover(state: NodeState, name: string, settings: CoverSettings): void {
  const old = state.covers.get(name);
  const { nowMs } = state;
  const run = old?.run && { ...old.run, earliestEndMs: nowMs, latestEndMs: nowMs };
  const lock = old?.lock && { ...old.lock, isSent: false };
  state.covers.set(name, {
    name,
    lifts: [],
    offAtMs: {},
    ...old,
    settings,
    run,
    lock,
    order: undefined,
    unfinished: undefined,
    startedAtMs: nowMs,
  });
}

/** After an emergency stop, nothing that was ordered before is made up for. */
export function haltCovers({ covers, nowMs }: NodeState): void {
  for (const cover of covers.values()) {
    cover.order = undefined;
    cover.unfinished = undefined;
    cover.run &&= { ...cover.run, earliestEndMs: nowMs, latestEndMs: nowMs };
  }
}

/** The end of a process halts a cover. A shutter may finish its movement later, unless the process has crashed. */
export function interruptOrder(state: NodeState, cover: Cover, how: Ending): void {
  const { order: wanted, run } = cover;
  cover.order = undefined;
  if (wanted === undefined || isDoor(cover) || how === "kill" || how === "hang") return;
  if (run !== undefined || mayStart(state, cover, wanted))
    cover.unfinished = wanted.isCertain ? wanted.value : SOME_POSITION;
}

/** Explains a run that no order of this process accounts for. */
function finishOrder(state: NodeState, cover: Cover, relay: RelayChange["relay"]): void {
  const { order: wanted, unfinished: value } = cover;
  const isOpposed = wanted?.value === (relay === "open" ? "close" : "open");
  const isOrdered = wanted !== undefined && mayStart(state, cover, wanted) && !isOpposed;
  cover.unfinished = undefined;
  if (value === undefined || value === "stop" || isOrdered) return;
  cover.order = { value, runsLeft: typeof value === "number" ? 2 : 1, byMs: state.nowMs, isCertain: false };
}

export function isShutter(state: NodeState, device: string): boolean {
  const cover = state.covers.get(device);
  return cover !== undefined && !isDoor(cover);
}

/** A condition that may have held all along moves nothing. One that began unseen moves a shutter, but not a door. */
export function moveByRule(state: NodeState, given: Keep | SetAction, onset: Onset): void {
  const { device, value } = given;
  const cover = state.covers.get(device);
  if (cover === undefined || onset === "resumed" || (onset === "late" && isDoor(cover))) return;
  if (value !== "open" && value !== "close") return;
  const lockout = lockoutOf(state, cover);
  if (lockout?.status === "starting" && !isDoor(cover)) cover.waiting = value;
  // The model is not told of every edit of an input, after which a trigger counts as resumed.
  else if (lockout === undefined) order(state, cover, value, !cover.mayBeHeld && !("type" in given));
  else if (lockout.hold === value) order(state, cover, value, false);
}

export function moveByPerson(state: NodeState, device: string, value: Order["value"]): void {
  const cover = state.covers.get(device);
  if (cover === undefined) return;
  const { hold = value, status } = lockoutOf(state, cover) ?? {};
  if (value !== hold && !(value === "stop" && status === "starting")) return;
  if (value === "stop") cover.waiting = undefined;
  if (!state.isStopped && value !== "stop" && state.nowMs >= state.graceEndsAtMs) cover.mayBeHeld = false;
  for (const { run, spec } of state.phase === "ready" && (!state.isStopped || value === "stop")
    ? state.rules.values()
    : [])
    if (run?.isCatchingUp === true && spec.keep?.some((each) => each.device === device))
      run.isOvertaken = true;
  order(state, cover, value, true);
}

/** A shutter goes to the position of a block or trip whenever it can. A door does so only as the condition begins. */
export function followLockout(state: NodeState, cover: Cover): void {
  if (state.phase === "down") Object.assign(cover, { lock: undefined, waiting: undefined });
  const { hold, onsetMs, status } = lockoutOf(state, cover) ?? {};
  const isStray = ![undefined, "stop", hold].some((each) => each === cover.order?.value);
  if (status === "starting" && state.phase === "ready" && !isDoor(cover) && isStray) {
    order(state, cover, "stop", true);
    cover.lock &&= { ...cover.lock, isSent: false };
  }
  if (status === "starting") doubtOrderInGrace(state, cover);
  if (state.phase === "down" || status === "starting") return;
  const { lock, waiting } = cover;
  const canMove = state.phase === "ready" && !state.isStopped;
  cover.lock = hold && { hold, isSent: canMove };
  if (hold === undefined) {
    if (lock !== undefined) release(state, cover);
  } else if (isDoor(cover)) {
    const hasBegun = onsetMs !== undefined && onsetMs !== cover.onsetMs && state.nowMs < onsetMs + ONSET_MS;
    if (hasBegun && hold !== "stop") order(state, cover, hold, false);
    cover.onsetMs = onsetMs;
  } else if (canMove && (hold !== lock?.hold || !lock.isSent)) {
    order(state, cover, hold, !cover.mayBeHeld);
    cover.order &&= { ...cover.order, isCertain: !cover.mayBeHeld };
  }
  if (waiting === undefined || state.phase !== "ready") return;
  cover.waiting = undefined;
  if ((hold ?? waiting) === waiting) order(state, cover, waiting, false);
}

/** After a block, a shutter goes where a standing rule wants it. */
function release(state: NodeState, cover: Cover): void {
  doubtOrderInGrace(state, cover);
  const kept = state.demands.find(({ device }) => device === cover.name);
  if (kept !== undefined) moveByRule(state, kept, "late");
}

/** In the second after an emergency stop, a block that ends may not have given its order yet. */
function doubtOrderInGrace({ graceEndsAtMs, nowMs }: NodeState, cover: Cover): void {
  if (nowMs < graceEndsAtMs) cover.order &&= { ...cover.order, isCertain: false };
}

function isDoor({ settings }: Cover): boolean {
  return settings.deadTimeMs === undefined;
}

/** @param isAccepted false if the cover may refuse it */
function order(state: NodeState, cover: Cover, value: Order["value"], isAccepted: boolean): void {
  const { nowMs } = state;
  if (state.isStopped) return;
  const isCertain =
    isAccepted && state.phase === "ready" && nowMs > Math.max(state.graceEndsAtMs, cover.startedAtMs);
  if (isDoor(cover)) {
    const { isClosed, sinceMs = Infinity } = cover.contact ?? {};
    const isThere = sinceMs + SETTLED_MS < nowMs && value === (isClosed ? "close" : "open");
    if (!isThere && state.phase === "ready")
      cover.order = { value, runsLeft: 1, byMs: nowMs, isCertain: false };
    return;
  }
  const { order: before, run } = cover;
  if (isCertain) cover.unfinished = undefined;
  // Repeating a command does not extend its run.
  if (before?.isCertain === true && before.value === value && run?.relay === value) return;
  const runsLeft = value === "stop" ? 0 : typeof value === "number" ? 2 : 1;
  const byMs = state.phase === "ready" ? nowMs + (cover.settings.deadTimeMs ?? 0) : Infinity;
  const goesOn = run?.relay === value && run.latestEndMs > nowMs;
  cover.order = {
    value,
    runsLeft: goesOn ? 0 : runsLeft,
    byMs,
    isCertain: isCertain && typeof value !== "number" && value !== "toggle",
  };
  if (run === undefined) return;
  const mayGoOn = goesOn || typeof value === "number";
  const latestEndMs = mayGoOn ? nowMs + fullRunOf(cover) : isCertain ? nowMs : run.latestEndMs;
  cover.run = { ...run, earliestEndMs: nowMs, latestEndMs };
}

function fullRunOf(cover: Cover): number {
  return isDoor(cover) ? PULSE_MS : FULL_RUN * 1_000 * cover.settings.travelSeconds;
}

/** The covers' relays have been switched off for the first time. */
export function readyCovers({ covers, isStopped, nowMs }: NodeState): void {
  for (const cover of covers.values()) {
    const byMs = nowMs + (cover.settings.deadTimeMs ?? 0);
    cover.order = isStopped ? undefined : cover.order && { ...cover.order, byMs };
    Object.assign(cover, { startedAtMs: nowMs, contact: undefined });
  }
}

/** @returns what is wrong with the change, if anything */
export function changeRelay(state: NodeState, { isOn, name, relay }: RelayChange): string | undefined {
  const { nowMs } = state;
  const cover = state.covers.get(name);
  if (cover === undefined) return isOn ? `${name} moves, but does not exist` : undefined;
  if (isOn) finishOrder(state, cover, relay);
  const { offAtMs, order: wanted, run, settings } = cover;
  const { deadTimeMs = 0 } = settings;
  if (!isOn) {
    if (run === undefined) return undefined;
    cover.run = undefined;
    cover.offAtMs = { ...offAtMs, [relay]: nowMs };
    if (wanted !== undefined && typeof wanted.value === "number" && wanted.runsLeft > 0)
      cover.order = { ...wanted, byMs: nowMs + deadTimeMs };
    return nowMs < run.earliestEndMs - SLACK_MS
      ? `the ${relay} relay of ${name} went off too early`
      : undefined;
  }
  const subject = `the ${relay} relay of ${name} went on`;
  if (run !== undefined) return `${subject} while its ${run.relay} relay is on`;
  if (nowMs < (offAtMs[relay === "open" ? "close" : "open"] ?? -Infinity) + deadTimeMs - SLACK_MS)
    return `${subject} within the dead time`;
  if (wanted === undefined || !mayStart(state, cover, wanted))
    return `${subject} without a command, or a condition that has just begun`;
  const isToEnd = wanted.value === "open" || wanted.value === "close";
  if (isToEnd && !isDoor(cover) && wanted.value !== relay)
    return `${subject} after an order to ${wanted.value}`;
  const latestEndMs = nowMs + fullRunOf(cover);
  cover.run = { relay, earliestEndMs: isToEnd || isDoor(cover) ? latestEndMs : nowMs, latestEndMs };
  cover.order = { ...wanted, runsLeft: wanted.runsLeft - 1 };
  return undefined;
}

function mayStart(state: NodeState, cover: Cover, wanted: Order): boolean {
  return wanted.runsLeft > 0 && state.nowMs <= latestStartOf(state, cover, wanted);
}

/** Just after an emergency stop, the dead time counts from when the relays are known to be off. */
function latestStartOf({ graceEndsAtMs }: NodeState, { settings }: Cover, { byMs }: Order): number {
  return Math.max(byMs, graceEndsAtMs + (settings.deadTimeMs ?? -Infinity)) + SLACK_MS;
}

/** @returns the first thing that a cover should have done by now, if any */
export function lateCover(state: NodeState): string | undefined {
  for (const [name, cover] of state.covers) {
    const { order: wanted, run } = cover;
    if (run !== undefined && state.nowMs > run.latestEndMs + SLACK_MS)
      return `the ${run.relay} relay of ${name} is still on`;
    if (
      wanted?.isCertain === true &&
      wanted.runsLeft > 0 &&
      state.nowMs > latestStartOf(state, cover, wanted)
    )
      return `${name} has not begun to ${wanted.value}`;
  }
  return undefined;
}
