// The features for everyday use: sensors, devices, and what is built on them.
import { join } from "node:path";
import { type AlertsPorts, alertsFeature } from "@pi-controller/alerts";
import { manifests } from "@pi-controller/catalog/manifests";
import { devicesFeature, textFile } from "@pi-controller/devices";
import { historyFeature } from "@pi-controller/history";
import { mqttFeature } from "@pi-controller/mqtt";
import type { PinsFeature } from "@pi-controller/pins";
import { type RulesFeature, type RulesPorts, ruleFile, rulesFeature } from "@pi-controller/rules";
import { sensorsFeature } from "@pi-controller/sensors";
import type { Member, openShared } from "./member/feature-context.ts";
import type { MemberFeature } from "./member/member-feature.ts";
import { mqttPorts } from "./member/mqtt-ports.ts";
import { ownVault } from "./member/own-seal.ts";
import { rulesPorts } from "./member/rules-ports.ts";
import {
  ALERT_CHANNELS,
  ALERT_QUEUE,
  DEVICE_STATES,
  DEVICES,
  HISTORY,
  LOST_HISTORY,
  MQTT_CONNECTION,
  RULES,
} from "./storage/data-directory.ts";

type Context = ReturnType<typeof openShared>["context"];

/** The ports through which these features reach the others. */
export interface HomePorts {
  readonly jobs: RulesPorts["jobs"];
  readonly pins: PinsFeature["local"];
  readonly downtimeOf: AlertsPorts["downtimeOf"];
}

/** In the order in which their services start. */
export function createHomeFeatures(
  member: Member,
  context: Context,
  { downtimeOf, pins, jobs }: HomePorts,
): readonly MemberFeature[] {
  const pathOf = (name: string) => join(member.config.dataDir, name);
  const sensors = sensorsFeature(
    context(manifests.sensors),
    { pins: pins.owner },
    { simulationFile: pathOf("simulated-sensors") },
  );
  const devices = devicesFeature(context(manifests.devices), {
    pins,
    sensors: sensors.sensors,
    machineTime: member.hardware.pinMachine.time,
    rulesStarted: () => rules.started,
    definitionsFile: textFile(pathOf(DEVICES)),
    statesFile: textFile(pathOf(DEVICE_STATES)),
  });
  const history = historyFeature(
    context(manifests.history),
    { devices: devices.directory },
    { path: pathOf(HISTORY), lostPath: pathOf(LOST_HISTORY) },
  );
  const alerts = alertsFeature(
    context(manifests.alerts),
    {
      devices: devices.directory,
      downtimeOf,
      observeEvents: (listener) => member.eventLog.observe(({ event }) => listener(event)),
    },
    {
      vault: ownVault(member.privateKey, "alert channels"),
      channelsPath: pathOf(ALERT_CHANNELS),
      queuePath: pathOf(ALERT_QUEUE),
    },
  );
  const rules: RulesFeature = rulesFeature(
    context(manifests.rules),
    { ...rulesPorts(member), devices: devices.directory, alerts, jobs },
    ruleFile(pathOf(RULES)),
  );
  const mqttContext = context(manifests.mqtt);
  const mqtt = mqttFeature(
    { ...mqttContext, ...mqttPorts(member, devices.directory, mqttContext.newId) },
    { path: pathOf(MQTT_CONNECTION) },
  );
  return [sensors, devices, history, alerts, rules, mqtt];
}
