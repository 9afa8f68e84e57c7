import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { askAt, bearer, type MeshAccess } from "../../../scripts/mesh-setup.ts";
import { allAlive, type BundledPeer, BundledPeers } from "../../support/bundled-peers.ts";
import type { Cleanup } from "../../support/peer-process.ts";
import { cpuMs } from "../footprint/usage.ts";
import { BOARD } from "../house/rooms.ts";
import { homeFile } from "./home-file.ts";

const NODES = ["pi-a", "pi-b", "pi-c"];
/** By then a peer has shrunk its heap, and V8 has the flags that it keeps; see `scripts/peer-entry.ts`. */
const SETTLED_AFTER_MS = 26_000;
const WINDOW_MS = 3_000;
/** The share of a core below which a node counts as quiet. */
const QUIET = 0.06;
const QUIET_WITHIN_MS = 120_000;
/** A device of the first node. */
const EDITED_DEVICE = "hall-light-1";
const EDITS = 50;

export interface Cost {
  /** Of each node, without its idle use. The first node gets the requests. */
  readonly cpuSeconds: readonly number[];
  /** Until `pictl apply` has ended. */
  readonly wallSeconds: number;
  /** Likewise the mean CPU time for changing one device's room afterwards. */
  readonly editCpuMs: readonly number[];
}

/** Applies a house to a new mesh and then edits one device, with the peer and the `pictl` in a bundle's directory. */
export async function measureApply(cleanup: Cleanup, bundle: string, deviceCount: number): Promise<Cost> {
  const directory = cleanup.temporaryDirectory();
  const peers = new BundledPeers(directory, BOARD, bundle);
  cleanup.add(() => peers.kill());
  const places = await Promise.all(NODES.map((name) => peers.place(name)));
  const access = await peers.makeMesh(places);
  const mesh = await Promise.all(places.map((place) => peers.start(place)));
  const settled = sleep(SETTLED_AFTER_MS);
  await allAlive(mesh, access);
  const url = mesh[0]?.url ?? "";
  const pictl = await loggedInPictl({ bundle, directory }, url, access);
  const file = join(directory, "home.yaml");
  writeFileSync(file, homeFile(deviceCount, NODES));
  await settled;

  const apply = await costOf(mesh, () => pictl("apply", file));
  // The first round compiles the code.
  await editRooms(url, access);
  const edits = await costOf(mesh, () => editRooms(url, access));
  return {
    cpuSeconds: apply.cpuMs.map((ms) => ms / 1_000),
    wallSeconds: apply.wallMs / 1_000,
    editCpuMs: edits.cpuMs.map((ms) => ms / EDITS),
  };
}

/** @returns each node's CPU time until all are quiet again, without its idle use */
async function costOf(
  mesh: readonly BundledPeer[],
  work: () => Promise<unknown>,
): Promise<{ readonly cpuMs: number[]; readonly wallMs: number }> {
  const idle = await quietUse(mesh);
  const before = mesh.map(({ child }) => cpuMs(child));
  const startedMs = performance.now();
  await work();
  const wallMs = performance.now() - startedMs;
  await quietUse(mesh);
  const elapsedMs = performance.now() - startedMs;
  return {
    cpuMs: mesh.map(
      ({ child }, index) => cpuMs(child) - (before[index] ?? 0) - (idle[index] ?? 0) * elapsedMs,
    ),
    wallMs,
  };
}

async function editRooms(url: string, access: MeshAccess): Promise<void> {
  for (let edit = 0; edit < EDITS; edit++) {
    const { body, status } = await askAt(url)(`/api/v2/devices/${EDITED_DEVICE}`, {
      method: "PATCH",
      headers: { ...bearer(access), "content-type": "application/json" },
      body: JSON.stringify({ room: `Room ${edit}` }),
    });
    if (status !== 200) throw new Error(`An edit was refused: ${JSON.stringify(body)}`);
  }
}

async function loggedInPictl(
  { bundle, directory }: { readonly bundle: string; readonly directory: string },
  url: string,
  { password, userName }: MeshAccess,
): Promise<(...args: string[]) => Promise<unknown>> {
  const env = {
    ...process.env,
    NODE: process.execPath,
    XDG_CACHE_HOME: join(directory, "cache"),
    PICTL_CONFIG: join(directory, "pictl.json"),
    PICTL_PASSWORD: password,
  };
  const pictl = (...args: string[]) => promisify(execFile)(join(bundle, "pictl"), args, { env });
  const root = new X509Certificate(await (await fetch(`${url}/root.pem`)).text());
  await pictl(
    "login",
    url.replace("http:", "https:"),
    "--user",
    userName,
    "--fingerprint",
    root.fingerprint256,
  );
  return pictl;
}

/** Waits until all nodes are quiet. @returns the share of a core that each uses then */
async function quietUse(mesh: readonly BundledPeer[]): Promise<number[]> {
  for (let waitedMs = 0; waitedMs < QUIET_WITHIN_MS; waitedMs += WINDOW_MS) {
    const before = mesh.map(({ child }) => cpuMs(child));
    await sleep(WINDOW_MS);
    const shares = mesh.map(({ child }, index) => (cpuMs(child) - (before[index] ?? 0)) / WINDOW_MS);
    if (shares.every((share) => share < QUIET)) return shares;
  }
  throw new Error("The mesh has not become quiet");
}
