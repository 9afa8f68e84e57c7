// Features: devices, pins, rules
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { DeviceState } from "@pi-controller/device-model";
import type { StopList } from "@pi-controller/pins/contract";
import { mountSmallDisk, type SmallDisk } from "@pi-controller/runtime/testing";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { bearerOf, logIn, makeApiToken, statusWith } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";

const DISK_MEGABYTES = 32;
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

let disk: SmallDisk;
let peer: PeerProcess;

/** Continues a peer on a small disk, as `peer`. */
async function moveToSmallDisk(original: PeerProcess, flags: readonly string[] = []): Promise<void> {
  disk = mountSmallDisk(DISK_MEGABYTES);
  cleanup.add(() => disk.remove());
  await original.kill("SIGTERM");
  const { access, name } = original;
  const dataDirectory = join(disk.path, "data");
  cpSync(original.dataDirectory, dataDirectory, {
    recursive: true,
    filter: (path) => !path.endsWith(".sock"),
  });
  peer = cleanup.peer(
    await PeerProcess.start({ access, name, dataDirectory, flags: ["--no-mdns", ...flags] }),
  );
}

const fill = () =>
  expect(() => writeFileSync(join(disk.path, "filler"), Buffer.alloc(DISK_MEGABYTES * 2 ** 20))).toThrow(
    "ENOSPC",
  );
const free = () => rmSync(join(disk.path, "filler"));
const untilWritable = () => expect.poll(async () => (await peer.session()).storage).toBeNull();
const get = async <Body>(path: string, from = peer) => (await from.request(`/api/v2${path}`)).body as Body;
const valuesOf = async (name: string) =>
  Object.values((await get<{ state: DeviceState }>(`/devices/${name}`)).state.values);

async function post(path: string, body: object = {}, to = peer): Promise<unknown> {
  const answer = await to.send("POST", `/api/v2${path}`, body);
  expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
  return answer.body;
}

async function crashAndRestart(meanwhile?: () => unknown, flags: readonly string[] = []): Promise<void> {
  await peer.kill("SIGKILL");
  await meanwhile?.();
  peer = cleanup.peer(await peer.again(flags));
}

describe.skipIf(skipWithout(capabilities.mounts))("a node whose disk cannot be written", () => {
  it.each([
    { when: "fills while it runs", spoil: async () => fill(), mend: free },
    {
      when: "is read-only at its start",
      spoil: () => crashAndRestart(() => disk.remount("ro")),
      mend: () => disk.remount("rw"),
    },
  ])("keeps every change through a crash if the disk $when", async ({ mend, spoil }) => {
    await moveToSmallDisk((await startMesh(cleanup, 1))[0]);
    const { node } = await peer.mesh();
    await post("/devices", { name: "target", node, kind: "number", min: 0, max: 30, initial: 20 });
    await post("/devices", { name: "pump", node, kind: "switch", gpio: 17 });
    await post("/devices", { name: "away", node, kind: "switch", virtual: true });
    await post("/rules", {
      name: "drain",
      while: { device: "away", is: "off" },
      keep: [{ device: "pump", value: "on" }],
    });
    const login = await logIn(peer, peer.access);

    await spoil();
    await expect.poll(() => valuesOf("pump")).toEqual([1]);
    await post("/rules/drain/disable");
    await post("/devices/target/state", { value: 5 });
    await post("/devices/away/state", { value: "on" });
    await peer.request("/api/v2/session", { method: "DELETE", headers: login });
    expect(await post("/pin-stops")).toMatchObject({
      summary: expect.stringMatching(/^The outputs of pi-a are in their safe state/),
    });
    await crashAndRestart();
    mend();
    await untilWritable();

    await expect.poll(() => Promise.all(["target", "away"].map(valuesOf))).toEqual([[5], [1]]);
    await expect.poll(async () => JSON.stringify(await get("/rules/drain"))).toContain('"enabled":false');
    expect((await get<StopList>("/pin-stops")).mesh).toHaveLength(1);
    expect(await statusWith(peer, login)).toBe(401);
  });

  it("keeps a stop and a revocation that it has learned from another node", async () => {
    const [first, other] = await startMesh(cleanup, 2);
    const joining = ["--join", other.meshAddress];
    await moveToSmallDisk(first, joining);
    const tokenIds = async () =>
      (await get<{ items: { id: string }[] }>("/api-tokens", other)).items.map(({ id }) => id);
    const earlier = await tokenIds();
    const token = bearerOf(await makeApiToken(other, other.access, await logIn(other, other.access)));
    const id = (await tokenIds()).find((each) => !earlier.includes(each));
    await expect.poll(() => statusWith(peer, token)).toBe(200);
    const meshStops = async () => (await get<StopList>("/pin-stops")).mesh;

    fill();
    await crashAndRestart(async () => {
      await post(`/api-tokens/${id}/revoke`, { password: other.access.password }, other);
      await post("/pin-stops", {}, other);
    }, joining);
    await expect.poll(() => statusWith(peer, token)).toBe(401);
    await expect.poll(meshStops).toHaveLength(1);
    await other.kill("SIGKILL");
    await crashAndRestart(free);

    expect(await statusWith(peer, token)).toBe(401);
    await expect.poll(meshStops).toHaveLength(1);
  });
});
