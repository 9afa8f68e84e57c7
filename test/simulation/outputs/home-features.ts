import { manifests } from "@pi-controller/catalog/manifests";
import type { Sensors } from "@pi-controller/device-model";
import { type DevicesFeature, type DevicesPorts, devicesFeature } from "@pi-controller/devices";
import type { MeshContext, UserSignatures } from "@pi-controller/feature";
import type { PinsFeature } from "@pi-controller/pins";
import { type RulesFeature, type RulesPorts, rulesFeature, type StoredRule } from "@pi-controller/rules";
import { type Clock, type Random, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { RuleSnapshot } from "../../../packages/features/rules/src/engine/snapshot.ts";
import type { FeatureParts } from "../../../peer/src/member/core.ts";
import { rulesPorts } from "../../../peer/src/member/rules-ports.ts";
// Members import these on first use, which would take real time; see `loadLazyModules`.
import "../../../packages/features/devices/src/api/devices-api.ts";
import "../../../packages/features/devices/src/local/local-devices.ts";
import "../../../packages/features/devices/src/snapshots/inheritance.ts";
import "../../../packages/features/devices/src/remote/remote-states.ts";
import "../../../packages/features/rules/src/node/local-rules.ts";
import "../../../packages/features/rules/src/registry.ts";
import { noAlerts } from "../devices/no-alerts.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import { between, type Room } from "./house.ts";
import { ownEditsOn, stateOn, stateTextOn } from "./state-files.ts";

export interface HomeComponents {
  readonly machine: SimulatedMachine;
  readonly parts: FeatureParts;
  readonly clock: Clock;
  readonly pins: PinsFeature;
  readonly room: Room;
  readonly random: Random;
  readonly broker?: DevicesPorts["broker"];
  readonly alerts?: RulesPorts["alerts"];
  /** Called when an alarm begins or ends. */
  readonly onAlarm?: (isRaised: boolean) => void;
  /** Called when a rule reports the outputs that it has left off. */
  readonly onInterrupted?: (rule: string) => void;
  readonly onTimeCheck?: RulesPorts["onTimeCheck"];
  /** Called when the rules are on the disk, which is when a change takes effect. */
  readonly onRulesWritten?: () => void;
}

/** Devices and rules as they ship, with a simulated sensor and their files on the simulated disk. */
export function homeFeatures(components: HomeComponents): { devices: DevicesFeature; rules: RulesFeature } {
  const {
    alerts = noAlerts,
    broker,
    machine,
    onAlarm,
    onRulesWritten,
    onTimeCheck,
    parts,
    pins,
  } = components;
  const context = parts.meshContext(manifests.rules);
  const ofStores = {
    ownEdits: ownEditsOn(machine),
    confirm: async () => {},
    signatures: signaturesBy(context.evidence),
  };
  const timeZone = () => "Europe/Berlin";
  const devices = devicesFeature(
    {
      ...parts.meshContext(manifests.devices),
      vault: { seal: String, open: String },
      ...ofStores,
      timeZone,
      state: stateOn(machine, manifests.devices, context),
    },
    {
      ...(broker && { broker }),
      pins: pins.local,
      sensors: sensorsIn(components),
      machineTime: { bootId: machine.clock.bootId, uptimeMs: () => machine.clock.uptimeMs() },
      rulesStarted: () => rules.started(),
      alarms: () => rules.alarms,
      ruleUses: () => rules.uses(),
    },
  );
  const noJobs = () => Promise.reject(new MeshError("NOT_FOUND", "There are no jobs"));
  const rules: RulesFeature = rulesFeature(
    {
      ...context,
      ...ofStores,
      timeZone,
      state: stateOn(machine, manifests.rules, {
        ...context,
        onWritten: (name) => name === manifests.rules.stateFiles.rules.name && onRulesWritten?.(),
      }),
      events: {
        ...context.events,
        emit(type, event) {
          if (type.startsWith("rules.alarm.")) onAlarm?.(type === "rules.alarm.raised");
          if (type === "rules.rule.interrupted") {
            const { name, reason } = (event as { data: { name: string; reason: string } }).data;
            if (reason.startsWith("It left")) components.onInterrupted?.(name);
          }
          return context.events.emit(type, event);
        },
      },
      evidence: {
        ...context.evidence,
        // Simulated signatures are valid for ever, whatever has become of their users.
        recallIntent(signature) {
          const recalled = context.evidence.recallIntent(signature);
          return userNamesOf(parts).includes(recalled.signer?.userName ?? "")
            ? recalled
            : { ...recalled, signer: undefined };
        },
      },
    },
    {
      ...rulesPorts(parts),
      devices: devices.directory,
      alerts,
      jobs: { grant: noJobs, run: noJobs },
      stopsChecked: () => pins.local.owner(),
      onTimeCheck,
    },
  );
  return { devices, rules };
}

/** Accepts any genuine signature, whatever its signer's rights. */
export function signaturesBy(evidence: MeshContext["evidence"]): UserSignatures {
  return {
    problemOf: ({ digest, signature }) =>
      evidence.verifyIntent(signature, digest, { isLasting: true }).then(
        () => undefined,
        () => "invalid" as const,
      ),
    wasAccepted: async () => false,
  };
}

export function userNamesOf({ trust }: Pick<FeatureParts, "trust">): string[] {
  return Array.from(trust.view.users.values(), ({ name }) => name);
}

/** @returns undefined if the rule is not on the machine's disk */
export function storedRule(machine: SimulatedMachine, rule: string): StoredRule | undefined {
  return rulesOn(machine).find(({ spec }) => spec.name === rule);
}

export function rulesOn(machine: SimulatedMachine): StoredRule[] {
  return (JSON.parse(stateTextOn(machine, "rules.json") ?? "{}") as { rules?: StoredRule[] }).rules ?? [];
}

/** Which parts of its state a rule has saved on the card. */
export function savedPartsOf({ snapshot }: StoredRule): string[] {
  const { held, parts, progress, triggers, wasFalse } = (snapshot?.data ?? {}) as RuleSnapshot;
  const saved = {
    overridden: held?.overridden,
    parts,
    pause: progress?.paused,
    trigger: triggers?.[0]?.settled,
    wasFalse,
  };
  return Object.entries(saved).flatMap(([name, value]) => (value === undefined ? [] : name));
}

function sensorsIn({ clock, machine, random, room }: HomeComponents): Sensors {
  return {
    describe: async (source) => ({
      source,
      channels: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 1 }],
      claim: { type: "1-wire", serial: source.serial ?? "" },
      minIntervalSeconds: 1,
    }),
    open: async () => ({
      async read() {
        await sleep(clock, between(random, 20, 200));
        const temperature = room.read(machine.worldMs());
        if (temperature === undefined) throw new MeshError("UNAVAILABLE", "Check its wires");
        return { temperature };
      },
      close: async () => {},
    }),
  };
}
