// How a node's state follows time and events.
import { enterBlock, recallBlocks } from "./blocks.ts";
import { commandClimate, forgetEndedOverride, noteLastTarget, saveClimate } from "./climate.ts";
import { currentCommand, endCommands, interrupt, noteEffects, operate, thermostatOf } from "./commands.ts";
import { haltCovers, moveByPerson, saveCover } from "./covers.ts";
import { deleteSwitch, replaceRule, saveSwitch } from "./edits.ts";
import type { NodeEvent } from "./events.ts";
import { loseFeed } from "./feeds.ts";
import { applyToInput } from "./inputs.ts";
import { decideRun, isDecidable, repeatEffects } from "./interrupted-runs.ts";
import { limitOf, reachLimit } from "./outputs.ts";
import { finishPause, noteReport, pauseEndOf, settlePause } from "./pauses.ts";
import { enforceProtections, lift, protectedDevices, reset, tripOnOldCard } from "./protections.ts";
import {
  becomeReady,
  copyCard,
  distrustCard,
  end,
  finishHandOver,
  forgetSnapshots,
  restoreCard,
  resume,
  start,
} from "./restarts.ts";
import { riseDeadlineOf, tripWithoutRise } from "./rise.ts";
import { changeFeed, fire, loseInput, outputsOf, rejudge, reviewRules, runningRules } from "./rules.ts";
import { haltSequence, isUnderWay, runFrom, switchSequence } from "./sequences.ts";
import { enterPhase, followWhile, isDelayDecidable, recallExpired } from "./standing.ts";
import { type Either, type NodeState, type Output, type RunningRule } from "./state.ts";
import { checkTimes, nextTimeCheck } from "./time-rules.ts";

/** "Within a second after the stop is cleared". */
const GRACE_MS = 1_000;
const NOTICE_JUMP_MS = 30_000;

interface Deadline {
  readonly atMs: number;
  /** It sets no switch, so its order among those of the same moment does not matter. Every order costs a run. */
  readonly isPassive?: boolean;
  happen(): void;
}

/**
 * Lets time pass, with all that falls due on the way.
 *
 * @param mayPause whether it may return between two things that are due; only for a step of a few milliseconds
 */
export function advance(state: NodeState, toMs: number, either: Either, mayPause?: () => boolean): void {
  for (let isFirst = true; state.phase !== "down"; isFirst = false) {
    const due = deadlinesOf(state, either).filter(({ atMs }) => atMs <= toMs);
    if (!isFirst && due.length > 0 && mayPause?.() === true && either()) break;
    const nextMs = Math.min(...due.map(({ atMs }) => atMs));
    const tied = due.filter(({ atMs }) => atMs < nextMs + 1);
    const next =
      tied.find(({ isPassive }) => isPassive) ??
      tied.find((_each, index) => index === tied.length - 1 || either());
    if (next === undefined) break;
    state.nowMs = Math.max(state.nowMs, next.atMs);
    next.happen();
    recallExpired(state, either);
    enforceProtections(state);
    noteEffects(state);
    // Most orders of timers that end together lead to the same state.
    if (tied.length > 1) either.merge();
  }
  state.nowMs = Math.max(state.nowMs, toMs);
}

function deadlinesOf(state: NodeState, either: Either): Deadline[] {
  const feed = state.climate?.feed;
  return [
    { atMs: nextTimeCheck(state), happen: () => checkTimes(state, either) },
    ...(state.phase === "ready" ? [...state.outputs.values()] : []).flatMap((output) => [
      { atMs: limitOf(output, currentCommand(state, output)), happen: () => reachLimit(state, output) },
      ...overrideEndsOf(state, output),
    ]),
    ...protectionDeadlinesOf(state),
    ...runningRules(state).flatMap((rule) => {
      const due = ruleDeadlinesOf(state, rule, either).filter(({ atMs }) => atMs < Infinity);
      const setsNothing =
        due.length > 0 && rule.spec.block === undefined && outputsOf(state, rule.spec).length === 0;
      return setsNothing ? due.map((each) => ({ ...each, isPassive: true })) : due;
    }),
    ...(feed === undefined
      ? []
      : [{ atMs: feed.lostAtMs ?? Infinity, isPassive: true, happen: () => void loseFeed(feed) }]),
  ];
}

function protectionDeadlinesOf(state: NodeState): Deadline[] {
  const { climate } = state;
  const look = (atMs: number): Deadline => ({
    atMs,
    isPassive: true,
    happen: () => enforceProtections(state),
  });
  const ofLifts = protectedDevices(state).flatMap(({ lifts }) => lifts.map(({ untilMs }) => look(untilMs)));
  if (climate?.rise === undefined) return ofLifts;
  const trip = { atMs: riseDeadlineOf(climate), happen: () => tripWithoutRise(state, climate) };
  return [...ofLifts, look(climate.rise.looksAtMs), trip];
}

function ruleDeadlinesOf(state: NodeState, rule: RunningRule, either: Either): Deadline[] {
  const { delayEndsAtMs = Infinity, firesAtMs = Infinity, judgement, lostAtMs = Infinity, wait } = rule.run;
  return [
    { atMs: lostAtMs, happen: () => loseInput(state, rule, either) },
    { atMs: firesAtMs, happen: () => fire(state, rule, either) },
    { atMs: wait?.endsAtMs ?? Infinity, happen: () => runFrom(state, rule, wait?.next ?? 0, either) },
    { atMs: isDecidable(state, rule) ? state.nowMs : Infinity, happen: () => decideRun(state, rule, either) },
    {
      atMs: isDelayDecidable(state, rule) ? state.nowMs : Infinity,
      happen: () => followWhile(state, rule, either),
    },
    ...(rule.run.effects ?? []).map(({ repeatsAtMs = Infinity }) => ({
      atMs: repeatsAtMs,
      happen: () => repeatEffects(state, rule, either),
    })),
    { atMs: pauseEndOf(state, rule), happen: () => finishPause(state, rule, either) },
    { atMs: delayEndsAtMs, happen: () => enterPhase(state, rule, "idle") },
    { atMs: rule.run.block?.endsAtMs ?? Infinity, happen: () => enterBlock(state, rule, "clear") },
    { atMs: judgement?.durationEndsAtMs ?? Infinity, happen: () => rejudge(state, rule, either) },
    ...Object.entries(judgement?.feeds ?? {}).map(([name, feed]) => ({
      atMs: feed.lostAtMs ?? Infinity,
      isPassive: rule.spec.while === undefined && !rule.run.isDeferred,
      happen() {
        if (changeFeed(rule, name, loseFeed)) rejudge(state, rule, either);
      },
    })),
  ];
}

/** When a running thermostat takes over from each command. */
function overrideEndsOf(state: NodeState, output: Output): Deadline[] {
  const { run, spec } = thermostatOf(state, output) ?? {};
  if (run === undefined || spec?.thermostat === undefined) return [];
  const overrideMs = spec.thermostat.overrideSeconds * 1_000;
  return [output.command, ...output.fallbacks].map((command) => ({
    atMs: (command?.sinceMs ?? Infinity) + overrideMs,
    happen() {
      if (command === output.command) output.claims = [];
      endCommands(output, (each) => each === command);
    },
  }));
}

/** What an event does, in parts. The checker merges equal states between them, so that their questions do not multiply. */
export function changesBy(event: NodeEvent): ((state: NodeState, either: Either) => void)[] {
  const change = (state: NodeState, either: Either) => apply(state, event, either);
  return event.type === "ready"
    ? [(state, either) => finishHandOver(state, event.hasMissedStop, either), change, settle]
    : [
        (state, either) => {
          change(state, either);
          settle(state, either);
        },
      ];
}

function apply(state: NodeState, event: NodeEvent, either: Either): void {
  switch (event.type) {
    case "started":
      state.namePrefix = event.namePrefix;
      state.ruleOrder = event.ruleOrder;
      for (const [name, rule] of state.rules) rule.onCard = event.onCard[name];
      recallBlocks(state, either);
      if (!event.hasSnapshots) forgetSnapshots(state);
      start(state, event.bootId, either);
      break;
    case "ended":
      end(state, event, either);
      break;
    case "ready":
      becomeReady(state, event.hasMissedStop, either);
      break;
    case "card-copied":
      copyCard(state, either);
      break;
    case "card-restored":
      restoreCard(state);
      break;
    case "newer-copy":
      distrustCard(state, event, either);
      for (const protection of event.protections) tripOnOldCard(state, protection);
      break;
    case "past-stop":
      state.mayRecallStop = true;
      break;
    case "stop":
      setStop(state, event.isStopped, either);
      break;
    case "clock":
      for (const rule of runningRules(state)) settlePause(state, rule);
      forgetEndedOverride(state, either);
      if (!event.isKnown) noteLastTarget(state, either);
      state.oldClock = { ...state.clock, jumpedAtMs: state.nowMs, untilMs: state.nowMs + NOTICE_JUMP_MS };
      state.clock = event;
      state.clockCheckAtMs = state.nowMs + NOTICE_JUMP_MS;
      break;
    case "clock-announced":
      checkTimes(state, either);
      resume(state, either);
      break;
    case "clock-read":
      if (state.clockCheckAtMs !== undefined && either()) checkTimes(state, either);
      break;
    case "users":
      state.users = event.names;
      break;
    case "command":
      operate(state, event.action, either);
      break;
    case "interruption-reported":
      noteReport(state, event.name);
      break;
    case "sequence-command":
      for (const rule of runningRules(state))
        if (rule.spec.name === event.name) switchSequence(state, rule, event.isOn, either);
      break;
    case "reset":
      reset(state, event.name);
      break;
    case "lift":
      lift(state, event.name, event.forSeconds);
      break;
    case "switch-saved":
      saveSwitch(state, event.name, event.settings, either);
      break;
    case "switch-deleted":
      deleteSwitch(state, event.name);
      break;
    case "rule-saved":
    case "rule-enabled":
    case "rule-disabled":
    case "rule-deleted":
      applyToRule(state, event, either);
      break;
    case "cover-saved":
    case "cover-command":
    case "cover-contact":
    case "climate-saved":
    case "climate-command":
      applyToAppliance(state, event);
      break;
    case "input-saved":
    case "input-unknown":
    case "input-value":
      applyToInput(state, event, either);
  }
}

function settle(state: NodeState, either: Either): void {
  reviewRules(state, either);
  recallExpired(state, either);
  enforceProtections(state);
  noteEffects(state);
}

function applyToAppliance(
  state: NodeState,
  event: NodeEvent & { type: `${"cover" | "climate"}-${string}` },
): void {
  switch (event.type) {
    case "cover-saved":
      saveCover(state, event.name, event.settings);
      break;
    case "cover-command":
      moveByPerson(state, event.name, event.value);
      break;
    case "cover-contact": {
      const cover = state.covers.get(event.name);
      if (cover !== undefined) cover.contact = { isClosed: event.isClosed, sinceMs: state.nowMs };
      break;
    }
    case "climate-saved":
      saveClimate(state, event.name, event.settings);
      break;
    case "climate-command":
      commandClimate(state, event.command);
      break;
  }
}

function applyToRule(state: NodeState, event: NodeEvent & { type: `rule-${string}` }, either: Either): void {
  if (event.type === "rule-saved") {
    replaceRule(state, event.spec.name, { ...event, isEnabled: true }, either);
    return;
  }
  const rule = event.type === "rule-deleted" ? undefined : state.rules.get(event.name);
  replaceRule(
    state,
    event.name,
    rule && { ...rule, ...event, isEnabled: event.type === "rule-enabled" },
    either,
  );
}

function setStop(state: NodeState, isStopped: boolean, either: Either): void {
  if (isStopped === state.isStopped) return;
  state.isStopped = isStopped;
  state.graceEndsAtMs = state.nowMs + GRACE_MS;
  if (isStopped) haltCovers(state);
  for (const rule of runningRules(state)) {
    Object.assign(rule.run, { interrupted: undefined, pause: undefined });
    if (!isUnderWay(state, rule) || outputsOf(state, rule.spec).length === 0) continue;
    if (isStopped || either()) haltSequence(state, rule, either);
  }
  for (const output of state.outputs.values()) {
    // A stop that is cleared in the moment in which a start ends may never reach the commands that rules gave during the start.
    const { beforeStop } = output;
    const isAtStart = beforeStop?.atMs === state.nowMs;
    if (!isStopped && isAtStart && beforeStop.command !== undefined && either())
      output.command = beforeStop.command;
    output.beforeStop =
      state.phase === "starting" ? { atMs: state.nowMs, command: output.command } : undefined;
    if (isStopped && state.phase === "ready") output.last = undefined;
    if (isStopped && state.phase === "ready" && output.override?.command.isOn) output.override = undefined;
    if (isStopped) interrupt(output);
    else
      output.wentOff = {
        ...output.wentOff,
        latestMs: Math.min(output.wentOff.latestMs, state.graceEndsAtMs),
      };
  }
}
