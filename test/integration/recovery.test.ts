// Features: backups
// One owner's story, so each test builds on the one before it.
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type BackupList, type BackupView, openBackup, readAgeKey } from "@pi-controller/backups";
import { afterAll, expect, it } from "vitest";
import { setupCodeIn } from "../../scripts/mesh-setup.ts";
import { logIn } from "../support/acts.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { makeResetCode } from "../support/reset-code.ts";
import { type Send, sendWith } from "../support/signed-kinds.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const PICTL = fileURLToPath(new URL("../../packages/cli/src/main.ts", import.meta.url));
const SLOW = { timeout: 5 * PATIENCE_MS };

const cleanup = new Cleanup();
afterAll(() => cleanup.run());
const settings = join(cleanup.temporaryDirectory(), "pictl.json");
let password = "the forgotten password";
let peer: PeerProcess;
let send: Send;
let kit: string;
let backup: string;

it("prints a confirmed kit when pictl sets up a mesh", SLOW, async () => {
  peer = await startNode("pi");
  const codeFile = fileWith(await setupCodeIn(peer.dataDirectory));
  kit = await pictl("setup", "--node", peer.url, "--user", "ada", "--code-file", codeFile);
  send = sendWith(peer, await logIn(peer, { userName: "ada", password }));
  expect(await send("GET", "backups")).toMatchObject({
    kit: { recipient: (await readAgeKey(kit)).recipient },
    kitStatus: { task: null },
  });
});

it("refuses the old kit once a script has replaced it with pictl", SLOW, async () => {
  const request = { kitKey: kit, resetCode: await makeResetCode(peer), newPassword: password };
  kit = await pictl("backups", "create-kit");
  await expect(sendWith(peer, {})("POST", "recovery", request)).rejects.toThrow(/was replaced/);
});

it("ends the logins of an admin whom pictl resets", SLOW, async () => {
  await pictl("backups", "set-schedule", "48h", "5");
  password = "the new long password";
  await pictl(
    "account",
    "recover",
    peer.url,
    "--kit",
    fileWith(kit),
    "--code-file",
    fileWith(await makeResetCode(peer)),
  );
  await expect(send("GET", "users")).rejects.toThrow(/401|UNAUTH/);
  await expect(pictl("users", "list")).rejects.toThrow(/token|login/);
  send = sendWith(peer, await logIn(peer, { userName: "ada", password }));
});

it("keeps what pictl signed before the reset", async () => {
  expect(await send("GET", "signatures")).toMatchObject({ items: [{ inEffect: true, problem: null }] });
});

it("reports the reset in an event", async () => {
  expect(JSON.stringify(await send("GET", "events"))).toContain(
    "of ada were reset with the emergency kit on pi",
  );
});

it("leaves the sealed authority out of a backup", SLOW, async () => {
  const { id } = (await send("POST", "backups", {})) as BackupView;
  backup = (await send("GET", `backups/${id}/file`)) as string;
  const { content } = await openBackup(backup, await readAgeKey(kit));
  // The key of the root certificate is the only thing in this backup that is sealed to the kit.
  const sealedRoot = JSON.stringify(content.backups.root?.sealedKey);
  expect(JSON.stringify(content).replace(sealedRoot, "")).not.toContain("AGE ENCRYPTED");
});

it("resets an admin of a restored mesh with the same kit", SLOW, async () => {
  await peer.kill("SIGTERM");
  const fresh = await startNode("restored");
  const stranger = sendWith(fresh, {});
  const admin = { userName: "ada", password };
  await stranger("POST", "setup/restore", {
    ...admin,
    backup,
    key: kit,
    code: await setupCodeIn(fresh.dataDirectory),
  });
  const asAdmin = sendWith(
    fresh,
    await waitFor("the admin can log in", () => logIn(fresh, admin).catch(() => undefined)),
  );
  await waitFor("the kit is restored", async () => ((await asAdmin("GET", "backups")) as BackupList).kit);
  const request = {
    kitKey: kit,
    resetCode: await makeResetCode(fresh),
    newPassword: "a third long password",
  };
  expect(await stranger("POST", "recovery", request)).toEqual({ userName: "ada" });
});

async function pictl(...args: readonly string[]): Promise<string> {
  const env = { ...process.env, PICTL_CONFIG: settings, PICTL_PASSWORD: password };
  return (await promisify(execFile)(process.execPath, [PICTL, ...args], { env })).stdout;
}

async function startNode(name: string): Promise<PeerProcess> {
  const dataDirectory = join(cleanup.temporaryDirectory(), name);
  return cleanup.peer(await PeerProcess.start({ name, dataDirectory, flags: ["--no-mdns"] }));
}

function fileWith(text: string): string {
  const path = join(cleanup.temporaryDirectory(), "file.txt");
  writeFileSync(path, text);
  return path;
}
