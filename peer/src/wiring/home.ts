// The features for everyday use: sensors, devices, and what is built on them.

import { lastingRulesOf } from "@pi-controller/access";
import { type AlertsPorts, alertsFeature } from "@pi-controller/alerts";
import { manifests } from "@pi-controller/catalog/manifests";
import { actorName, type DeviceNames } from "@pi-controller/device-model";
import {
  type DeviceNamesFeature,
  type DevicesFeature,
  type DevicesPorts,
  deviceNamesFeature,
  devicesFeature,
} from "@pi-controller/devices";
import { describeActor, formatValue } from "@pi-controller/devices/contract";
import { type Feature, type FeatureContext } from "@pi-controller/feature";
import { historyFeature } from "@pi-controller/history";
import { type BootLevelsFeature, bootLevelsFeature } from "@pi-controller/machine";
import { type MqttFeature, mqttFeature } from "@pi-controller/mqtt";
import type { PinsFeature } from "@pi-controller/pins";
import { type RulesFeature, type RulesPorts, rulesFeature } from "@pi-controller/rules";
import { createRule, updateRule } from "@pi-controller/rules/contract";
import { type Rule, rulesAllow } from "@pi-controller/schema";
import { sensorsFeature } from "@pi-controller/sensors";
import type { TemplatesFeature, TemplatesPorts } from "@pi-controller/templates";
import { wasUserStolen } from "@pi-controller/trust";
import { type ViewsFeature, viewsFeature } from "@pi-controller/views";
import { DEVICE_RESOURCES } from "../device-references/mappers.ts";
import { DeviceReferences } from "../device-references/references.ts";
import { refusalByTemplates } from "../device-references/template-clashes.ts";
import { type ContextFactory, endGrants, type Member } from "../member/feature-context.ts";
import { mqttPorts } from "../member/mqtt-ports.ts";
import { rulesPorts } from "../member/rules-ports.ts";
import { pageAddressOf } from "../network/page-address.ts";
import { drivesOwnHeader } from "./machine.ts";
import { createTemplates } from "./templates.ts";

/** The ports through which these features reach the others. */
export interface HomePorts {
  readonly jobs: {
    readonly sensorCommands: NonNullable<DevicesPorts["commands"]>;
    readonly triggers: Required<RulesPorts["jobs"]>;
  };
  readonly pins: PinsFeature["local"];
  readonly reservationsOf: NonNullable<DevicesPorts["reservationsOf"]>;
  readonly findings: AlertsPorts["findings"];
  readonly downtimeOf: AlertsPorts["downtimeOf"];
  readonly takeDown: NonNullable<RulesPorts["power"]>["run"];
  readonly isBeingReplaced: (node: string) => boolean;
  readonly isTakingOver: () => boolean;
  readonly labels: TemplatesPorts["labels"];
}

export interface HomeFeatures {
  readonly alerts: Feature;
  readonly bootLevels: Feature;
  readonly deviceNames: DeviceNamesFeature & { readonly references: DeviceReferences };
  readonly devices: ReturnType<typeof devicesFeature>;
  readonly history: Feature;
  readonly mqtt: Feature;
  readonly rules: RulesFeature;
  readonly sensors: Feature;
  readonly templates: TemplatesFeature;
  readonly views: ViewsFeature;
}

type DevicesContext = FeatureContext<typeof manifests.devices>;

export function createHomeFeatures(member: Member, context: ContextFactory, ports: HomePorts): HomeFeatures {
  const { downtimeOf, findings, isBeingReplaced, isTakingOver, labels, pins, jobs, takeDown } = ports;
  const sensors = sensorsFeature(context(manifests.sensors), { pins: pins.owner });
  const views: ViewsFeature = viewsFeature(context(manifests.views), {
    deviceOf: (name) => devices.directory.get(name),
    keyOfCode: (code) => member.security.useCases.terminalLogins.tabletKeyOf(code),
  });
  const endGrantsOf = async (kind: "devices" | "rules", name: string, exceptUser?: string): Promise<void> => {
    await endGrants(member, manifests[kind], name, exceptUser);
    if (kind === "devices") await views.forgetDevice(name);
  };
  const devicesContext = context(manifests.devices);
  const deviceNames = createDeviceNames(devicesContext, () => ({ devices, templates }));
  const devices: DevicesFeature = devicesFeature(devicesContext, {
    deviceNames: deviceNames.names,
    pins,
    reservationsOf: ports.reservationsOf,
    editBootLevels: (edit) => bootLevels.edit(edit),
    broker: (use) => mqtt.broker(use),
    commands: jobs.sensorCommands,
    sensors: sensors.sensors,
    machineTime: member.hardware.pinMachine.time,
    lastRanAtMs: member.trust.clock.lastRanAtMs,
    observeEvents: (listener) => member.eventLog.observe(({ event }) => listener(event)),
    rulesStarted: () => rules.started(),
    catchUpOnTemplate: (name) => templates.catchUp(name),
    alarms: () => rules.alarms,
    userMay: (userId, access, atMs) => rulesAllow(lastingRulesOf(member.trust.view, userId, atMs), access),
    ruleUses: () => rules.uses(),
    rules: {
      blocks: (removedNode) => rules.blocks(removedNode),
      references: () => rules.references(),
      follow: (...change) => rules.follow(...change),
      catchUp: () => rules.catchUp(),
    },
    renameIn: nameReferences(member, views),
    endGrants: (name) => endGrantsOf("devices", name),
    ...requestPorts(member, devicesContext, deviceNames.references),
  });
  const bootLevels: BootLevelsFeature = bootLevelsFeature(context(manifests.machine), {
    ...devices.bootLevels,
    drivesOwnHeader: drivesOwnHeader(member),
  });
  const history = historyFeature(context(manifests.history), {
    devices: devices.directory,
    correctMeter: devices.correctMeter,
    formerPlaces: devices.formerPlaces,
    wording: wordingOf(deviceNames.names),
  });
  const alerts = alertsFeature(context(manifests.alerts), {
    devices: devices.directory,
    findings,
    downtimeOf,
    pageAddress: () => pageAddressOf(member),
    observeEvents: (listener) => member.eventLog.observe(({ event }) => listener(event)),
  });
  const rulesContext = context(manifests.rules);
  const portsOfRules = {
    ...rulesPorts(member),
    devices: devices.directory,
    alerts,
    jobs: jobs.triggers,
    power: { confirm: rulesContext.confirm, run: takeDown },
    lastRanAtMs: member.trust.clock.lastRanAtMs,
    isLeaving: devices.isLeaving,
    prepareTemplates: () => templates.prepare(),
    grantOfTemplate: (name: string) => templates.grantOf(name),
    stopsChecked: () => pins.owner(),
    endGrants: endGrantsOf,
  };
  const rules: RulesFeature = rulesFeature(rulesContext, portsOfRules);
  const needs = { devices, isTakingOver, labels, rules };
  const templates: TemplatesFeature = createTemplates(member, context, needs);
  const mqttContext = context(manifests.mqtt);
  const portsOfMqtt = { alarms: rules.alarms, devices: devices.directory, isBeingReplaced };
  const mqtt: MqttFeature = mqttFeature({
    ...mqttContext,
    ...mqttPorts(member, portsOfMqtt, mqttContext.newId),
  });
  return {
    sensors,
    deviceNames,
    devices,
    bootLevels,
    history,
    alerts,
    rules,
    mqtt,
    templates,
    views,
  };
}

function createDeviceNames(
  context: DevicesContext,
  users: () => { readonly devices: DevicesFeature; readonly templates: TemplatesFeature },
): HomeFeatures["deviceNames"] {
  const feature = deviceNamesFeature(context, {
    deviceIds: () =>
      users()
        .devices.directory.list()
        .map(({ name }) => name),
    refusalOfName: (id, name) =>
      users().devices.refusalOfName(id, name) ?? refusalByTemplates(users().templates.specs(), id, name),
  });
  const exists = (id: string) => users().devices.directory.get(id) !== undefined;
  return { ...feature, references: new DeviceReferences(feature.names, exists) };
}

/** For the requests that devices check themselves: batches, and reports without a login. */
function requestPorts(
  member: Member,
  { signer }: DevicesContext,
  references: DeviceReferences,
): Pick<DevicesPorts, "batches" | "reportUrls"> {
  const auditedCalls = references.translateCalls(member.gateway.callsFor("batch"));
  return {
    batches: { auditedCalls, createRule, updateRule },
    reportUrls: {
      signer,
      apiUrls: () => member.expectedApiUrls(),
      isInForce: (userId, atMs) => isInForce(member, userId, atMs),
    },
  };
}

function wordingOf(names: DeviceNames): Parameters<typeof historyFeature>[1]["wording"] {
  return {
    describeActor: (actor) => describeActor({ ...actor, name: actorName(actor, names) }),
    formatValue,
  };
}

function nameReferences({ trust }: Member, views: ViewsFeature): NonNullable<DevicesPorts["renameIn"]> {
  const isIn = (rules: readonly Rule[], name: string): boolean =>
    rules.some(
      ({ names, resources }) =>
        names?.includes(name) && resources.some((each) => each === "*" || DEVICE_RESOURCES.includes(each)),
    );
  return {
    views: views.renameDevice,
    using: (name) => ({
      views: views.showsDevice(name),
      roles: [...trust.view.roles.values()].some(({ rules }) => isIn(rules, name)),
      tokens: [...trust.view.apiTokens.values()].some(
        ({ revoked, scope }) => !revoked && isIn(scope ?? [], name),
      ),
    }),
  };
}

function isInForce({ trust: { view } }: Member, userId: string, atMs: number): boolean {
  const isTrusted = view.users.get(userId)?.disabled === false || view.formerUsers?.get(userId) === "retired";
  return isTrusted && !wasUserStolen(view, userId, atMs);
}
