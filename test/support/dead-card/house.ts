// A house with one of everything that a backup saves.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { addUser, bearerOf, logIn, nodeOf } from "../acts.ts";
import type { Cleanup, PeerProcess } from "../peer-process.ts";
import { makePlainKinds } from "../plain-kinds.ts";
import { type Scene, sendWith, signedKinds } from "../signed-kinds.ts";
import { startSink } from "../signed-scene.ts";
import { waitFor } from "../wait.ts";

export interface House {
  readonly kit: string;
  /** The path and query of the tank's report URL. */
  readonly reportPath: string;
}

/** The house has a record of every signed kind but these. */
const NOT_BUILT: Readonly<Record<string, readonly string[]>> = {
  "needs a cluster, which has backups of its own": [
    "deployment",
    "deployment-backup-policy",
    "service-offer",
    "cluster-removal",
  ],
  "is a released program, which no backup holds": ["k3s-release", "mesh-version", "upgrade-package"],
  "is about a machine that has gone": ["former-node", "machine-decision"],
  "is a change that waits for a node that is off": ["rule-change", "device-change"],
  "takes a node down, so `addSettings` makes the target": ["backup-target"],
};

/** In litres. */
export const PAST_CONSUMPTION = 100;

/** In the directory of the job `upload`. */
export const JOB_STATE = "uploaded until Friday";

/** No card or log may show these. */
export const SECRETS = {
  job: "secret-of-the-job",
  broker: "secret-of-the-broker",
  hook: "secret-of-the-hook",
};

/** Builds the house through the first peer, which also gets most devices. The last peer has the pump. */
export async function buildHouse(
  cleanup: Cleanup,
  peers: readonly [PeerProcess, ...PeerProcess[]],
): Promise<House> {
  const [home] = peers;
  const shed = peers.at(-1) ?? home;
  const { password } = home.access;
  const send = sendWith(home, await logIn(home, home.access));
  const kit = (await send("POST", "backup-kit", { password })) as string;
  await send("PUT", "backup-schedule", { everyHours: null, keep: 5 });
  await send("POST", "backup-kit/confirm", { kitKey: kit, password });
  const scene: Scene = {
    cleanup,
    author: { ...home.access, id: (await home.session()).principal?.userId ?? "" },
    send,
    home,
    homeId: await nodeOf(home),
    shed,
    shedId: await nodeOf(shed),
    office: home,
    sinkPort: await startSink(cleanup),
  };
  await addDevices(scene);
  const skipped = Object.values(NOT_BUILT).flat();
  for (const [kind, { make }] of Object.entries(signedKinds))
    if (!skipped.includes(kind)) await make?.(scene);
  await addSecrets(scene);
  await addSettings(scene);
  await makePlainKinds(send);
  const directory = await jobDirectoryAt(home);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "state"), JOB_STATE);
  return { kit, reportPath: await operate(home) };
}

async function addDevices({ homeId, send, shedId }: Scene): Promise<void> {
  const devices = [
    { name: "lamp", kind: "switch", class: "light", gpio: 17 },
    { name: "pump", kind: "switch", class: "pump", gpio: 20, node: shedId },
    { name: "freezer", kind: "switch", gpio: 26, afterRestart: "on" },
    { name: "holiday", kind: "switch", virtual: true },
    { name: "tank", kind: "sensor", source: "api", unit: "L" },
    { name: "water", kind: "counter", meter: "water", unit: "L", gpio: 16, startCount: 48_000 },
  ];
  for (const device of devices) await send("POST", "devices", { node: homeId, ...device });
}

async function addSecrets({ homeId, send, sinkPort }: Scene): Promise<void> {
  await send("POST", "jobs", {
    name: "upload",
    command: ["sh", "-c", "cd $PI_CONTROLLER_JOB_DIR && cp state seen"],
    schedule: { cron: "@yearly" },
    placement: { kind: "nodes", nodes: [homeId] },
    secrets: { API_KEY: SECRETS.job },
  });
  const url = `127.0.0.1:${sinkPort}`;
  await send("PATCH", "mqtt", {
    url: `mqtt://${url}`,
    userName: "pis",
    brokerPassword: SECRETS.broker,
    skipTest: true,
  });
  const hook = {
    name: "hook",
    kind: "webhook",
    url: `http://${url}/`,
    signingSecret: SECRETS.hook,
    paused: true,
  };
  await send("POST", "alert-channels", hook);
}

async function addSettings({ author: { password }, cleanup, home, homeId, send }: Scene): Promise<void> {
  const rules = [{ verbs: ["get", "list"], resources: ["devices"], names: ["lamp"] }];
  await send("PUT", "roles/family", { rules, password });
  await addUser(home, "guest", ["family"]);
  await send("PATCH", `nodes/${homeId}`, { displayName: "Küche", labels: { room: "kitchen" } });
  await send("PUT", "node-templates/desk", {
    labels: { room: "kitchen" },
    devices: ["wish", "echo"].map((name) => ({ name, kind: "switch", virtual: true })),
    rules: [{ name: "repeat", while: { device: "wish", is: "on" }, keep: [{ device: "echo", value: "on" }] }],
  });
  await send("POST", "pins", {
    node: homeId,
    resource: "GPIO27",
    mode: { kind: "output" },
    ttlMs: null,
    name: "bell",
  });
  await send("POST", `nodes/${homeId}/backup-targets`, {
    kind: "folder",
    place: cleanup.temporaryDirectory(),
  });
  await send("POST", "rules", {
    name: "dry-run",
    while: { device: "tank", below: 300 },
    block: ["pump"],
  });
}

/** Gives the devices values that exist only at run time. @returns the path of the tank's report URL */
async function operate(home: PeerProcess): Promise<string> {
  const send = sendWith(home, bearerOf(home.access.apiToken));
  for (const name of ["holiday", "freezer"]) await send("POST", `devices/${name}/state`, { value: "on" });
  const day = new Date(Date.now() - 2 * 86_400_000).toISOString().slice(0, 10);
  await waitFor("the meter has a history", () =>
    send("POST", "devices/water/history/corrections", { day, total: PAST_CONSUMPTION }).then(() => true),
  );
  const { url } = (await send("POST", "devices/tank/report-url", {})) as { url: string };
  const reportPath = `${new URL(url).pathname}?value=900`;
  expect((await fetch(home.url + reportPath)).ok).toBe(true);
  return reportPath;
}

/** What the meter's daily history adds up to. */
export async function consumptionAt(peer: PeerProcess): Promise<number> {
  const { body } = await peer.request("/api/v2/devices/water/history?range=month&step=1d");
  const { channels = [] } = body as { channels?: { increase?: (number | null)[] }[] };
  return channels
    .flatMap(({ increase = [] }) => increase)
    .reduce<number>((sum, each) => sum + (each ?? 0), 0);
}

/** Runs the job `upload`. @returns what it has found in its directory */
export async function jobStateAt(peer: PeerProcess): Promise<string> {
  await sendWith(peer, bearerOf(peer.access.apiToken))("POST", "jobs/upload/trigger", {});
  const seen = join(await jobDirectoryAt(peer), "seen");
  return waitFor("the job has copied its state", async () => readFileSync(seen, "utf8") || undefined);
}

async function jobDirectoryAt(peer: PeerProcess): Promise<string> {
  const { principal } = await peer.session();
  return join(peer.dataDirectory, "jobs", "directories", `upload.${principal?.userId}`);
}
