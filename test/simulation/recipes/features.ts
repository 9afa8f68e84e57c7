// The features of a Pi in the house, connected as in peer/src/wiring/home.ts.

import { createHmac } from "node:crypto";
import { manifests } from "@pi-controller/catalog/manifests";
import { devicesFeature } from "@pi-controller/devices";
import { describeActor, formatValue } from "@pi-controller/devices/contract";
import { withResources } from "@pi-controller/feature/resources";
import type { PeerParts } from "@pi-controller/feature/testing";
import { historyFeature } from "@pi-controller/history";
import { type PageFile, pageFile } from "@pi-controller/history/testing";
import { pinsFeature } from "@pi-controller/pins";
import { type PowerFeature, type PowerPorts, powerFeature } from "@pi-controller/power";
import type { PowerAction } from "@pi-controller/power/contract";
import { type RulesFeature, type RulesPorts, rulesFeature } from "@pi-controller/rules";
import { createRule, updateRule } from "@pi-controller/rules/contract";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { onTestFinished } from "vitest";
import { Alerting } from "../../../packages/features/alerts/src/alerting.ts";
import { ChannelStore } from "../../../packages/features/alerts/src/channels/channel-store.ts";
import type { Transport } from "../../../packages/features/alerts/src/queue/transport.ts";
import { METHODS } from "../../../packages/features/alerts/src/records.ts";
import { rulesPorts } from "../../../peer/src/member/rules-ports.ts";
import type { MemoryBroker } from "../devices/memory-broker.ts";
import type { Board } from "./board.ts";
// The virtual clock does not wait for `import()`.
import "../../../packages/features/devices/src/batch.ts";

export type HouseFeatures = ReturnType<typeof createFeatures>;

export interface Surroundings {
  readonly board: Board;
  /** Takes the place of the internet. */
  readonly transport: Transport;
  readonly broker: MemoryBroker;
  /** Takes the place of systemd. */
  readonly goDown: (action: PowerAction) => Promise<void>;
  readonly alertSlowdown: number;
}

export function createFeatures(peer: PeerParts, surroundings: Surroundings) {
  const { contextOf, eventLog, network, node } = peer;
  const { alertSlowdown, board, broker, transport } = surroundings;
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
    observeEvents: (listener) => eventLog.observe(({ event }) => listener(event)),
    rulesStarted: () => rules.started(),
    alarms: () => rules.alarms,
    ruleUses: () => rules.uses(),
    batches: { auditedCalls: peer.dispatcher, createRule, updateRule },
  });
  const history = historyFeature(contextOf(manifests.history), {
    devices: devices.directory,
    wording: { describeActor, formatValue },
    openFile: fileForTest,
  });
  const context = contextOf(manifests.alerts);
  const channels: ChannelStore = new ChannelStore(context, async (name) => alerting.views.channel(name));
  const alerting: Alerting = new Alerting({
    ...context,
    store: channels,
    clock: withSlowTimers(context.clock, alertSlowdown),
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
  const power = createPower(peer, surroundings, {
    pins,
    rules: {
      mandate: (from, rule, action) => rules.mandate({ from, rule, action }),
      audit: { record: (call) => void node.audited.push(call) },
    },
  });
  const noJobs = () => Promise.reject(new MeshError("NOT_FOUND", "There are no jobs"));
  const ports: RulesPorts = {
    ...rulesPorts({ eventLog } as unknown as Parameters<typeof rulesPorts>[0]),
    devices: devices.directory,
    lastRanAtMs: board.lastRanAtMs,
    jobs: { grant: noJobs, run: noJobs },
    power: { confirm: context.confirm, run: power.runForRule },
    alerts: {
      isSending: () => alerting.isSending(),
      send: async (alert) => {
        await alerting.send(alert);
      },
      raise: (alarm) => alerting.raise(alarm),
      clear: (key, reason) => alerting.clear(key, reason),
      raisedKeys: async () => alerting.raisedKeys(),
    },
  };
  const rulesContext = contextOf(manifests.rules);
  const rules: RulesFeature = rulesFeature(rulesContext, ports);
  const alerts = withResources([channels.resources], { services: [alerting], channels });
  return { pins, devices, history, alerts, rules, power };
}

/** A peer that crashes leaves its files open, and Node throws when it collects such a handle. Closing writes nothing. */
function fileForTest(path: string): PageFile {
  const file = pageFile(path);
  onTestFinished(() => file.close());
  return file;
}

function createPower(
  { contextOf, node }: PeerParts,
  { board, goDown }: Surroundings,
  ports: Pick<PowerPorts, "pins" | "rules">,
): Pick<PowerFeature, "runForRule" | "services"> {
  const bootId = `boot-${node.bootEpoch}`;
  const root = {
    bootId: async () => bootId,
    shutdownBlocker: async () => board.blocker,
    powerOff: () => goDown("shutdown"),
    hasPowerOffFailed: async () => false,
  };
  const machine = {
    hasRoot: () => true,
    rootClient: () => root as never,
    host: { reboot: () => goDown("restart") } as never,
  };
  const clusters = {
    clusterOf: () => undefined,
    countOwnPods: async () => 0,
    planRestart: () => undefined,
    planShutdown: () => undefined,
  };
  // Without its steps, because those would start the timers of operations.
  const { actions: _, ...power } = powerFeature(
    { ...contextOf(manifests.power), ...machine },
    { ...ports, clusters, deviceRemarks: async () => [] },
  );
  return power;
}

/** Alerting polls every two seconds, which would be most of the cost of a week. A factor of 15 delays an alert by up to two minutes. */
function withSlowTimers(clock: Clock, factor: number): Clock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    setTimer: (callback, delayMs) => clock.setTimer(callback, factor * delayMs),
  };
}
