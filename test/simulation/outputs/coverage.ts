import { SHARED_RULE } from "./house.ts";
import { blocksInForce, lockoutOf } from "./model/blocks.ts";
import { currentCommand } from "./model/commands.ts";
import { conditionInputsOf, hasFormula } from "./model/conditions.ts";
import type { Effect, NodeEvent } from "./model/events.ts";
import { deviceNamed, protectedDevices } from "./model/protections.ts";
import { runningRules } from "./model/rules.ts";
import { isUnderWay } from "./model/sequences.ts";
import { keptValueOf } from "./model/standing.ts";
import type { NodeState } from "./model/state.ts";

/** The situations that a node is in. A model that is never put to the test would pass too. */
export function situationsIn(state: NodeState): string[] {
  const rules = runningRules(state);
  const runs = rules.map(({ run }) => run);
  const judgements = runs.flatMap(({ judgement }) => judgement ?? []);
  const { climate } = state;
  const situations = {
    holding: runs.some(({ phase }) => phase === "holding"),
    offDelay: runs.some(({ phase }) => phase === "delayed"),
    unknownCondition: runs.some(({ phase }) => phase === "stale"),
    knownWithoutInput: judgements.some(
      ({ feeds, truth }) => truth !== undefined && Object.values(feeds).some(({ input }) => input === "lost"),
    ),
    duration: judgements.some(({ durationEndsAtMs }) => durationEndsAtMs < Infinity),
    window: judgements.some(({ edgeWallMs }) => edgeWallMs < Infinity),
    formula: rules.some(({ run, spec }) => run.judgement?.truth !== undefined && hasFormula(spec)),
    skipped: runs.some(({ wasSkipped }) => wasSkipped),
    waiting: runs.some(({ wait }) => wait !== undefined),
    shared: rules.some(({ spec }) => spec.name === SHARED_RULE),
    awaitingTime: state.phase === "ready" && !state.clock.isKnown,
    commandAwaitingTime:
      state.phase === "ready" && [...state.outputs.values()].some(({ last }) => last !== undefined),
    resumedOverride: [...state.outputs.values()].some(({ command }) => command?.isResumed === true),
    heating: state.outputs.get(climate?.settings.output ?? "")?.isOn === true,
    thermostatOverride: climate?.override !== undefined,
    thermostatKept: state.demands.some(({ device }) => device === climate?.name),
    ...protectionsIn(state),
  };
  return Object.entries(situations).flatMap(([name, holds]) => (holds ? name : []));
}

function protectionsIn(state: NodeState): Record<string, boolean> {
  const devices = protectedDevices(state);
  const outputs = [...state.outputs.values()];
  const blocked = devices.filter((device) => blocksInForce(state, device).length > 0);
  const blocks = blocked.flatMap((device) => blocksInForce(state, device));
  const inputs = blocks.flatMap(({ rule }) => state.rules.get(rule)?.spec ?? []).flatMap(conditionInputsOf);
  const wanted = outputs.filter(
    (each) => currentCommand(state, each)?.isOn ?? keptValueOf(state, each) === "on",
  );
  const causes = devices.map(({ trip }) => trip?.cause);
  return {
    blockHolds: blocks.some(({ status }) => status === "holds"),
    blockUnknown: blocks.some(({ status }) => status === "unknown"),
    blockStarting: blocks.some(({ status }) => status === "starting"),
    blockRemote: inputs.some((name) => !name.startsWith(state.namePrefix)),
    blockedButWanted: wanted.some((each) => blocked.includes(each)),
    blockedThermostat: blocked.some(({ name }) => name === state.climate?.settings.output),
    blockedCover: blocked.some(({ name }) => state.covers.has(name)),
    onWhileLifted: outputs.some(({ isOn, lifts }) => isOn && lifts.length > 0),
    trippedByLimit: causes.includes("limit"),
    trippedByBlock: causes.includes("block"),
    trippedWithoutRise: causes.includes("no-rise"),
    trippedOnOldCard: causes.includes("old-card"),
    trippedButWanted: wanted.some(({ trip }) => trip !== undefined),
  };
}

/** How an event puts a block, trip or sequence to the test. @param state the node's state before the event */
export function challengesBy(state: NodeState, event: NodeEvent | Effect): string[] {
  if (event.type === "ready")
    return protectedDevices(state).some(({ trip }) => trip !== undefined) ? ["trippedStarts"] : [];
  if (event.type === "sequence-command") {
    const rule = state.rules.get(event.name);
    return !event.isOn && rule !== undefined && isUnderWay(state, rule) ? ["stoppedSequences"] : [];
  }
  if (event.type === "reset") return deviceNamed(state, event.name)?.trip === undefined ? [] : ["resets"];
  if (event.type !== "command" || event.action.value !== "on") return [];
  const device = deviceNamed(state, event.action.device);
  const lockout = device && lockoutOf(state, device);
  return lockout === undefined ? [] : [lockout.status === "tripped" ? "trippedCommands" : "blockedCommands"];
}

/** The movements of covers, and the alarms, in one moment. */
export function effectsIn(happenings: readonly (NodeEvent | Effect)[]): string[] {
  const isCommanded = happenings.some(({ type }) => type === "cover-command");
  return happenings.flatMap((each) => {
    if (each.type === "alarm") return each.isRaised ? "alarms" : "allClears";
    if (each.type !== "relay" || !each.isOn) return [];
    return each.relay !== "pulse" ? "shutterRuns" : isCommanded ? "pulses" : "pulsesByRule";
  });
}
