// The features of a Pi in the house, connected as in peer/src/wiring/home.ts.

import { createHmac } from "node:crypto";
import { manifests } from "@pi-controller/catalog/manifests";
import { devicesFeature } from "@pi-controller/devices";
import { describeActor, formatValue } from "@pi-controller/devices/contract";
import type { PeerParts } from "@pi-controller/feature/testing";
import { historyFeature } from "@pi-controller/history";
import { pinsFeature } from "@pi-controller/pins";
import { type RulesFeature, type RulesPorts, rulesFeature } from "@pi-controller/rules";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { Alerting } from "../../../packages/features/alerts/src/alerting.ts";
import type { Transport } from "../../../packages/features/alerts/src/queue/transport.ts";
import { METHODS } from "../../../packages/features/alerts/src/records.ts";
import { rulesPorts } from "../../../peer/src/member/rules-ports.ts";
import type { MemoryBroker } from "../devices/memory-broker.ts";
import type { Board } from "./board.ts";

export type HouseFeatures = ReturnType<typeof createFeatures>;

/** @param transport takes the place of the internet */
export function createFeatures(
  { contextOf, eventLog, network, node }: PeerParts,
  board: Board,
  transport: Transport,
  broker: MemoryBroker,
) {
  const machineTime = { bootId: `boot-${node.bootEpoch}`, uptimeMs: () => node.clock.monotonic() };
  const pinsContext = contextOf(manifests.pins);
  const pins = pinsFeature(pinsContext, {
    ...board.boot(pinsContext, machineTime),
    network,
    seal: { mac: (text) => createHmac("sha256", node.id).update(text).digest("base64") },
  });
  const devicesContext = contextOf(manifests.devices);
  const devices = devicesFeature(devicesContext, {
    pins: pins.local,
    broker: async () => broker.portFor(devicesContext.clock),
    sensors: board.sensors,
    machineTime,
    rulesStarted: () => rules.started(),
    alarms: () => rules.alarms,
    ruleUses: () => rules.uses(),
  });
  const history = historyFeature(contextOf(manifests.history), {
    devices: devices.directory,
    wording: { describeActor, formatValue },
  });
  const context = contextOf(manifests.alerts);
  const alerting = new Alerting({
    ...context,
    clock: withSlowTimers(context.clock),
    delivery: () => transport,
    devices: devices.directory,
    downtimeOf: () => undefined,
    pageAddress: () => undefined,
    findings: {
      current: () => [devices, rules].flatMap(({ problems }) => problems?.current?.() ?? []),
      observe: (listener) => devices.problems?.observe?.(listener) ?? (() => {}),
    },
    observeEvents: (listener) => eventLog.observe(({ event }) => listener(event)),
  });
  for (const method of METHODS) context.network.handle(method, (request) => alerting.answer(method, request));
  const noJobs = () => Promise.reject(new MeshError("NOT_FOUND", "There are no jobs"));
  const ports: RulesPorts = {
    ...rulesPorts({ eventLog } as unknown as Parameters<typeof rulesPorts>[0]),
    devices: devices.directory,
    lastRanAtMs: board.lastRanAtMs,
    jobs: { grant: noJobs, run: noJobs },
    alerts: {
      send: async (alert) => void (await alerting.send(alert)),
      raise: (alarm) => alerting.caughtUp().then(() => alerting.raise(alarm)),
      clear: (key, reason) => alerting.caughtUp().then(() => alerting.clear(key, reason)),
      raisedKeys: async () => alerting.raisedKeys(),
    },
  };
  const rulesContext = contextOf(manifests.rules);
  const rules: RulesFeature = rulesFeature(rulesContext, ports);
  return { pins, devices, history, alerts: { services: [alerting], alerting }, rules };
}

/** Alerting polls every two seconds, which would be most of the cost of a week. This delays an alert by up to a minute. */
function withSlowTimers(clock: Clock): Clock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    setTimer: (callback, delayMs) => clock.setTimer(callback, 15 * delayMs),
  };
}
