import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import { expect, it, vi } from "vitest";
import { mqttBackupPart, type StoredConnection } from "./backup-part.ts";
import { settings as defaults } from "./bridge.fixture.ts";
import { digestOfSecret, type Secret } from "./messages.ts";

const settings = { ...defaults, userName: "pis" };
const secret = { salt: "salt", password: "hunter2" };
const secretDigest = digestOfSecret(secret);
const stored = { record: { settings, secretDigest }, secret };

/** @param copies what the backup has under the password's digest */
async function restore(current: StoredConnection | undefined, ...copies: Secret[]) {
  const call = vi.fn();
  const secrets = copies.map((copy) => ({ digest: secretDigest, content: btoa(JSON.stringify(copy)) }));
  const request = { calls: { call }, context: {}, secrets } as unknown as PartRestoreRequest;
  const part = mqttBackupPart(async () => current, vi.fn());
  const [difference] =
    (await part.compare?.({ ...settings, hasPassword: true, secretDigest }, request))?.differences ?? [];
  if (difference && "apply" in difference) await difference.apply();
  return { difference, input: call.mock.calls[0]?.[1] as unknown };
}

it("restores the connection from a backup without the password, and says so", async () => {
  const { difference, input } = await restore(undefined);
  expect(difference?.caveat).toContain("without the broker's password");
  expect(input).toEqual({ ...settings, caCertificate: null, skipTest: true });
});

it("restores only the password that the signed record names", async () => {
  const { input } = await restore(undefined, { ...secret, password: "another" }, secret);
  expect(input).toMatchObject({ brokerPassword: "hunter2" });
});

it("reports a changed password without showing it", async () => {
  expect((await restore(stored, secret)).difference).toBeUndefined();
  const { difference } = await restore({ ...stored, secret: { ...secret, password: "newer" } }, secret);
  expect(difference?.change).toBe("different password");
});

it("keeps the present password if the backup has none", async () => {
  expect((await restore(stored)).difference).toBeUndefined();
  const { difference, input } = await restore({
    ...stored,
    record: { secretDigest, settings: { ...settings, role: "admin" } },
  });
  expect(difference?.change).toContain("role: family, now admin");
  expect(input).toMatchObject({ brokerPassword: undefined });
});
