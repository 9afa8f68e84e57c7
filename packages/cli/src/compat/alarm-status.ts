import type { Caller } from "@pi-controller/cli-kit";
import type { DeviceAlarm } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";

/** Longer than a node waits for others. */
export const PATIENTLY = { timeoutMs: 6_000 };

/** The raised alarms. A user who may not list rules gets those of their devices. @returns null if the node cannot tell */
export async function readAlarms(client: Caller): Promise<DeviceAlarm[] | null> {
  for (const read of [alarmsOfRules, alarmsOfDevices]) {
    try {
      return await read(client);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      if (error.code !== "PERMISSION_DENIED") break;
    }
  }
  return null;
}

async function alarmsOfRules(client: Caller): Promise<DeviceAlarm[]> {
  const { listRules } = await import("@pi-controller/rules/contract");
  const { items } = await client.call(listRules, {}, PATIENTLY);
  return items.flatMap(({ alarm, alert, name }) =>
    alarm && alert ? { rule: name, title: alert.title, severity: alert.severity, since: alarm.since } : [],
  );
}

async function alarmsOfDevices(client: Caller): Promise<DeviceAlarm[]> {
  const { listDevices } = await import("@pi-controller/devices/contract");
  const { items } = await client.call(listDevices, {}, PATIENTLY);
  return [
    ...new Map(items.flatMap(({ alarms = [] }) => alarms).map((alarm) => [alarm.rule, alarm])).values(),
  ];
}
