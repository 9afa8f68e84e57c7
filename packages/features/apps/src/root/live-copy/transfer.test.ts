import { randomBytes } from "node:crypto";
import { chmodSync, linkSync, readdirSync, readFileSync, readlinkSync, statSync, symlinkSync } from "node:fs";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, onTestFinished } from "vitest";
import { folderData } from "../../testing/folder-data.ts";
import { TransferListener } from "../../transfer/listener.ts";
import { twoPassRelay } from "../../transfer/relay.ts";
import type { Endpoint } from "../../transfer/transfers.ts";
import { activate } from "../activation.ts";
import type { AppData } from "../app-data.ts";
import { listKept } from "../kept.ts";
import { receiveData } from "./receiver.ts";
import { sendData } from "./sender.ts";

const label = (digit: number) =>
  ({ id: `0${String(digit).repeat(25)}`, reason: "move", at: new Date(0).toISOString() }) as const;
const { signal } = new AbortController();

function send(data: AppData, endpoint: Endpoint): Promise<void> {
  return sendData({ clock: systemClock(), data, requireHeld: async () => {} }, endpoint, signal);
}

async function openRelay() {
  const listener = new TransferListener(
    { clock: new VirtualClock(), logger: silentLogger },
    { port: 0, address: "127.0.0.1" },
  );
  onTestFinished(() => listener.stop());
  const relay = twoPassRelay();
  relay.held.resolve();
  const transfer = await listener.open(relay);
  return { transfer, endpoint: await listener.reach(transfer.offer, signal) };
}

it("moves data with its modes and links", async () => {
  const [from, to] = [folderData({ "volumes/db/a b\n": "rows" }), folderData()];
  const large = randomBytes(3e6);
  from.write("project/large", large);
  chmodSync(from.pathOf("volumes/db"), 0o700);
  symlinkSync("/etc/localtime", from.pathOf("project/zone"));
  linkSync(from.pathOf("project/large"), from.pathOf("project/same"));
  const { endpoint } = await openRelay();
  await Promise.all([send(from, endpoint), receiveData(to, endpoint, label(1), signal)]);
  await activate(to, { kept: label(1).id, setAside: label(2) });
  expect(to.read("volumes/db/a b\n")).toBe("rows");
  expect(large.equals(readFileSync(to.pathOf("project/same")))).toBe(true);
  expect(statSync(to.pathOf("project/same")).nlink).toBe(2);
  expect(statSync(to.pathOf("volumes/db")).mode & 0o777).toBe(0o700);
  expect(readlinkSync(to.pathOf("project/zone"))).toBe("/etc/localtime");
});

it("keeps nothing if the sender could not read all the data", async () => {
  const [from, to] = [folderData(), folderData()];
  from.write("project/large", randomBytes(3e6));
  const parts = [...(await from.parts()), { name: "volumes/gone", path: from.pathOf("volumes/gone") }];
  const { endpoint } = await openRelay();
  const outcomes = await Promise.allSettled([
    send({ ...from, parts: async () => parts }, endpoint),
    receiveData(to, endpoint, label(1), signal),
  ]);
  expect(outcomes.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  expect(readdirSync(to.folder)).toEqual(["project"]);
});

it("gives up waiting for the sender when the transfer is closed", async () => {
  const to = folderData();
  const { endpoint, transfer } = await openRelay();
  const importing = receiveData(to, endpoint, label(1), signal).catch((error: unknown) => error);
  await transfer.close();
  expect(await importing).toMatchObject({ code: "UNAVAILABLE" });
  expect(await listKept(to.access, to.kept)).toEqual([]);
});

it("leaves out the mounts that do not move", async () => {
  const [from, to] = [folderData({ "project/[films]/a": "", "project/f/[films]": "kept" }), folderData()];
  const parts = [{ name: "project", path: from.pathOf("project"), excluded: ["[films]"] }];
  const { endpoint } = await openRelay();
  await Promise.all([
    send({ ...from, parts: async () => parts }, endpoint),
    receiveData(to, endpoint, label(1), signal),
  ]);
  const arrived = readdirSync(`${to.kept}/${label(1).id}/project`, { recursive: true });
  expect(new Set<unknown>(arrived)).toEqual(new Set(["compose.yaml", "f", "f/[films]"]));
});
