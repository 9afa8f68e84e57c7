import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import { expect, it, vi } from "vitest";
import { mqttBackupPart } from "./backup-part.ts";
import { settings } from "./bridge.fixture.ts";
import { type MqttConnection, setMqtt } from "./contract/index.ts";

const saved: MqttConnection = { ...settings, userName: "pis", hasPassword: true };

async function compareWith(current: MqttConnection | undefined) {
  const call = vi.fn();
  const request = { calls: { call }, context: {} } as unknown as PartRestoreRequest;
  const comparison = await mqttBackupPart(async () => current).compare?.(saved, request);
  return { call, differences: comparison?.differences ?? [] };
}

it("restores a missing connection, and warns that the password is not included", async () => {
  const { call, differences } = await compareWith(undefined);
  expect(differences[0]?.change).toBe(
    "Connect to mqtt://broker (backups do not contain the broker's password)",
  );
  for (const difference of differences) if ("apply" in difference) await difference.apply();
  expect(call).toHaveBeenCalledWith(
    setMqtt,
    { ...settings, userName: "pis", caCertificate: null, skipTest: true },
    {},
  );
});

it("compares the settings, but not the password", async () => {
  expect((await compareWith({ ...saved, hasPassword: false })).differences).toEqual([]);
  expect((await compareWith({ ...saved, role: "admin" })).differences[0]?.change).toContain(
    "role: family, now admin",
  );
});
