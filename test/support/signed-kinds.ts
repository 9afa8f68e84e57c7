// How to make a record of each kind that `signatures.list` declares, and what becomes of it when its signature lapses.

import { cpSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import type { BackupList, BackupView } from "@pi-controller/backups";
import type { ClusterChange } from "@pi-controller/clusters";
import { writePeerPackage } from "@pi-controller/hosts/testing";
import type { OperationView } from "@pi-controller/operations";
import type { BackupChoice } from "@pi-controller/schema";
import { expect } from "vitest";
import { dockerFiles, tarOf } from "../../packages/features/images/src/testing/archives.ts";
import { SAMPLE_RELEASE_KEY } from "../../packages/features/upgrades/src/updates/testing/samples.ts";
import { productVersion } from "../../peer/src/version.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { approve, bearerOf, json, nodeOf, type Person } from "./acts.ts";
import { k3sProgram } from "./k3s-program.ts";
import { endOf } from "./operation-end.ts";
import { type Cleanup, PeerProcess } from "./peer-process.ts";
import { PATIENCE_MS, waitFor } from "./wait.ts";

/** Sends JSON, or a file, with one login. @returns the response's body. @throws unless the status is 2xx */
export type Send = (method: string, path: string, body?: object) => Promise<unknown>;

export function sendWith(peer: PeerProcess, login: Readonly<Record<string, string>>): Send {
  return async (method, path, body) => {
    const request =
      body instanceof Uint8Array ? { body: Buffer.from(body), headers: {} } : json(method, body);
    const headers = { ...(body && request.headers), ...login };
    const response = await fetch(`${peer.url}/api/v2/${path}`, { ...request, method, headers });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return response.headers.get("content-type")?.includes("json") === true
      ? (JSON.parse(text) as unknown)
      : text;
  };
}

/** A mesh that has an emergency kit, and can download K3s. */
export interface Scene {
  readonly cleanup: Cleanup;
  readonly author: Person;
  /** As the author, on `home`. */
  readonly send: Send;
  /** The cluster's server, with the switch `lamp`. */
  readonly home: PeerProcess;
  readonly homeId: string;
  /** The cluster's agent, with the switch `pump`. It is down after `takeShedDown`. */
  readonly shed: PeerProcess;
  readonly shedId: string;
  /** In no cluster, until an entry needs a second one. */
  readonly office: PeerProcess;
  /** A port on 127.0.0.1 that accepts connections and never answers. */
  readonly sinkPort: number;
}

/** Whether a lapsed record is in effect on a node that had accepted it, and on one that joins later. */
export interface Effect {
  readonly onOldNode: boolean;
  readonly onNewNode: boolean;
}
const ends: Effect = { onOldNode: false, onNewNode: false };
const persists: Effect = { onOldNode: true, onNewNode: false };
/** Restrictions, and records that other nodes vouch for. */
const staysEverywhere: Effect = { onOldNode: true, onNewNode: true };

export interface SignedKind {
  /** Omitted if an earlier entry makes the record too. */
  readonly make?: (scene: Scene) => Promise<unknown>;
  /** `history` has been carried out, and is no longer listed once it lapses. */
  readonly whenLapsed: Effect | "history";
  /** If it differs from `whenLapsed`. */
  readonly whenNodeRevoked?: Effect;
  /** Likewise, once its author has been removed as stolen. */
  readonly whenStolen?: Effect;
  /** The descriptions to which the effects apply; by default all. */
  readonly about?: RegExp;
  /** The part of a backup that brings it back, or why none does. */
  readonly backup: BackupChoice;
  /** Why the restored mesh of signed-records.test.ts has no such record, although a part saves it. */
  readonly unsignedAfterRestore?: string;
}

const CLUSTER = "It needs its cluster, which has a backup of its own";

const PACKAGE = `name: shop
version: "1.0"
classes:
  - key: Cart
    function_bindings:
      - { name: total, function_key: Cart.total, stateless: true }
functions:
  - key: Cart.total
    provision_config: { container_image: "hello:1.0", port: 8080 }
`;

/** These need a node with Docker or a restored mesh, or are only read from old data. Their features' own tests cover a signature that is not valid. */
export const kindsTestedElsewhere: readonly string[] = [
  "app",
  "app-invitation",
  "chosen-successor",
  "device-deletion",
  "rule-withdrawal",
];

/** Records are made, and restored, in this order. */
export const signedKinds: Readonly<Record<string, SignedKind>> = {
  flag: {
    make: ({ send }) => send("PUT", "flags/holiday", { value: true }),
    whenLapsed: persists,
    backup: { part: "flags" },
  },
  "time-zone": {
    make: ({ send }) => send("PUT", "mesh/time-zone", { timeZone: "Europe/Berlin" }),
    whenLapsed: persists,
    backup: { part: "time-zone" },
    unsignedAfterRestore: "The new mesh is founded with that zone",
  },
  "clock-policy": {
    make: ({ send }) => send("PUT", "mesh/clock", { afterBoot: "wait" }),
    whenLapsed: persists,
    backup: { part: "clock-policy" },
  },
  location: {
    make: ({ send }) => send("PUT", "mesh/location", { location: "52.52, 13.41" }),
    whenLapsed: persists,
    backup: { part: "location" },
  },
  "power-protection": {
    make: ({ homeId, send }) => send("PUT", `power/protections/${homeId}`, {}),
    whenLapsed: staysEverywhere,
    backup: { part: "power" },
  },
  view: {
    make: ({ send }) => send("PUT", "views/hall", { items: [{ heading: "Hall" }] }),
    whenLapsed: persists,
    backup: { part: "views" },
  },
  "device-name": {
    async make({ homeId, send }) {
      await send("POST", "devices", { name: "limit", node: homeId, kind: "number" });
      await send("POST", "devices/limit/rename", { newName: "cap" });
    },
    whenLapsed: persists,
    backup: { part: "device-names" },
  },
  "node-template": {
    make: ({ send }) => send("PUT", "node-templates/bench", { labels: { bench: "none" } }),
    whenLapsed: persists,
    backup: { part: "node-templates" },
  },
  "node-label": {
    async make({ homeId, send }) {
      await send("PUT", "node-templates/desk", { labels: { room: "kitchen" } });
      await send("PATCH", `nodes/${homeId}`, { labels: { room: "kitchen" } });
    },
    whenLapsed: persists,
    backup: { part: "nodes" },
  },
  tablet: {
    async make({ send }) {
      const login = { name: "wall tablet", publicKey: "A".repeat(43), expiresInDays: 1 };
      const { code } = (await send("POST", "terminal-logins", login)) as { code: string };
      await send("POST", "tablets", { name: "kitchen", view: "hall", code });
    },
    whenLapsed: persists,
    backup: { part: "tablets" },
    unsignedAfterRestore: "Its login has ended with its user",
  },
  job: {
    async make({ send }) {
      for (const name of ["note", "gone"])
        await send("POST", "jobs", {
          name,
          command: ["true"],
          schedule: { cron: "@yearly" },
          placement: { kind: "all" },
        });
      await send("DELETE", "jobs/gone");
    },
    whenLapsed: persists,
    whenNodeRevoked: ends,
    whenStolen: ends,
    about: /^Scheduled job/,
    backup: { part: "jobs" },
  },
  rule: {
    async make({ send }) {
      await send("POST", "rules", {
        name: "all-off",
        when: { type: "time", at: "03:00", timeZone: "UTC" },
        actions: ["lamp", "pump"].map((device) => ({ type: "set", device, value: "off" })),
      });
      await send("POST", "rules", {
        name: "take-note",
        when: { type: "change", device: "lamp", to: "on" },
        actions: [{ type: "job", job: "note" }],
      });
    },
    whenLapsed: ends,
    whenNodeRevoked: staysEverywhere,
    backup: { part: "rules" },
  },
  "rule-job": { whenLapsed: ends, backup: { part: "rules" } },
  "alert-channel": {
    make: ({ send, sinkPort }) =>
      send("POST", "alert-channels", {
        name: "phone",
        kind: "ntfy",
        url: `http://127.0.0.1:${sinkPort}/home`,
        paused: true,
      }),
    whenLapsed: persists,
    backup: { part: "alerts" },
  },
  "mqtt-connection": {
    make: ({ send, sinkPort }) =>
      send("PATCH", "mqtt", { url: `mqtt://127.0.0.1:${sinkPort}`, skipTest: true }),
    whenLapsed: persists,
    backup: { part: "mqtt" },
  },
  "log-forwarding": {
    make: ({ send, sinkPort }) =>
      send("PUT", "log-forwarding", { host: "127.0.0.1", port: sinkPort, transport: "tcp" }),
    whenLapsed: persists,
    backup: { part: "log-forwarding" },
  },
  "pin-setting": {
    make: ({ send }) => send("PUT", "pin-quotas/garden", { pins: 3 }),
    whenLapsed: staysEverywhere,
    backup: { part: "settings" },
  },
  "backup-schedule": {
    make: ({ send }) => send("PUT", "backup-schedule", { everyHours: null, keep: 5 }),
    whenLapsed: persists,
    backup: { part: "backups" },
    unsignedAfterRestore: "It comes back before any user can sign",
  },
  "update-setting": {
    // The address serves no release, and the checks that fail there do not matter.
    make: ({ author: { password }, home, send }) =>
      send("PUT", "updates", { address: home.url, releaseKey: SAMPLE_RELEASE_KEY, password }),
    whenLapsed: persists,
    backup: { part: "updates" },
  },
  "mesh-address": {
    make: ({ send }) => send("PUT", "mesh/address", { address: otherAddress() }),
    whenLapsed: persists,
    backup: { part: "mesh-address" },
  },
  "k3s-release": {
    make: ({ send }) => send("PUT", "k3s-releases/v1.36.1+k3s1/k3s-arm64", k3sProgram()),
    whenLapsed: ends,
    backup: { omitted: "program" },
  },
  "cluster-template": {
    make: ({ send }) => send("POST", "cluster-templates", { source: "name: quiet\nall: { v: 0 }\n" }),
    whenLapsed: persists,
    backup: { part: "cluster-templates" },
  },
  "upgrade-package": {
    make({ cleanup, send }) {
      const { path } = writePeerPackage(cleanup.temporaryDirectory(), {
        version: "9.0.0",
        processor: "arm64",
      });
      return send("PUT", "upgrades/packages/pi-controller_9.0.0_arm64.deb", readFileSync(path));
    },
    whenLapsed: ends,
    backup: { omitted: "program" },
  },
  "mesh-version": {
    async make({ author: { password }, cleanup, send }) {
      const version = productVersion();
      const { path } = writePeerPackage(cleanup.temporaryDirectory(), { version, processor: "arm64" });
      await send("PUT", `upgrades/packages/pi-controller_${version}_arm64.deb`, readFileSync(path));
      return send("PUT", "upgrades/catch-up", { password });
    },
    whenLapsed: ends,
    backup: { omitted: "program" },
  },
  "debian-update-window": {
    make: ({ author: { password }, send }) =>
      send("PUT", "debian-updates/window", { days: [dayAfterTomorrow()], at: "03:00", password }),
    whenLapsed: ends,
    backup: { part: "debian-updates" },
    unsignedAfterRestore: "It has ended with the revoked node, before the backup",
  },
  image: {
    async make({ send }) {
      const architecture = process.arch === "x64" ? "amd64" : process.arch;
      return send("PUT", "images", await tarOf(dockerFiles({ names: ["hello:1.0"], architecture })));
    },
    whenLapsed: ends,
    backup: { part: "images" },
    unsignedAfterRestore: "It has stopped with the revoked node, before the backup",
  },
  package: {
    make: ({ send }) => send("POST", "packages", { source: PACKAGE }),
    whenLapsed: persists,
    backup: { part: "deployments" },
  },
  deployment: {
    async make(scene) {
      await createCluster(scene);
      for (const name of ["hello", "gone"]) await deploy(scene, name);
      await scene.send("DELETE", "deployments/gone");
    },
    whenLapsed: persists,
    backup: { part: "deployments" },
    unsignedAfterRestore: CLUSTER,
    about: /hello/,
  },
  "deployment-backup-policy": {
    make: ({ send }) => send("PATCH", "deployments/hello/backup-policy?shallow=true", { keep: 3 }),
    whenLapsed: persists,
    backup: { part: "deployments" },
    unsignedAfterRestore: CLUSTER,
  },
  "backup-deletion": {
    async make({ send }) {
      const { id } = (await send("POST", "backups", {})) as BackupView;
      await send("DELETE", `backups/${id}`);
    },
    whenLapsed: "history",
    backup: { omitted: "log" },
  },
  "former-node": { make: revokeSpareNode, whenLapsed: ends, backup: { omitted: "transient" } },
  "machine-decision": { make: decideBetweenCopies, whenLapsed: ends, backup: { omitted: "identity" } },
  "report-url-revocation": {
    async make({ homeId, send }) {
      await send("POST", "devices", { name: "pond", node: homeId, kind: "sensor", source: "api" });
      await send("POST", "devices/pond/report-url", {});
      await send("DELETE", "devices/pond/report-url");
      await send("DELETE", "devices/pond");
    },
    whenLapsed: "history",
    backup: { omitted: "log" },
  },
  "backup-target": {
    make: removeAndKeepTarget,
    whenLapsed: persists,
    backup: { part: "backup-targets" },
    unsignedAfterRestore: "No machine replaces its node",
  },
  "rule-change": {
    async make(scene) {
      await takeShedDown(scene);
      await scene.send("DELETE", "rules/all-off");
    },
    whenLapsed: ends,
    backup: { part: "rules" },
    unsignedAfterRestore: "No change is pending in a restored mesh",
  },
  "device-change": {
    async make(scene) {
      await takeShedDown(scene);
      await scene.send("DELETE", "devices/pump?force=true");
    },
    whenLapsed: ends,
    backup: { part: "devices" },
    unsignedAfterRestore: "No change is pending in a restored mesh",
  },
  "service-offer": {
    async make({ home, office, send }) {
      const asAdmin = sendWith(home, bearerOf(home.access.apiToken));
      prepareForStandIn(office.dataDirectory);
      const nodes = [{ node: await nodeOf(office), role: "server" }];
      await finish(asAdmin, await asAdmin("POST", "clusters", { id: "annex", nodes }));
      await send("PUT", "clusters/lab/namespaces/default/services/db/offers/annex", {});
    },
    whenLapsed: persists,
    backup: { part: "service-offers" },
    unsignedAfterRestore: CLUSTER,
  },
  "cluster-removal": {
    async make(scene) {
      await takeShedDown(scene);
      await finish(scene.send, await scene.send("DELETE", `clusters/lab/nodes/${scene.shedId}`));
    },
    whenLapsed: persists,
    backup: { omitted: "transient" },
  },
};

/** As the first admin, so that the cluster's release of K3s never lapses. */
async function createCluster({ home, homeId, shed, shedId }: Scene): Promise<void> {
  const send = sendWith(home, bearerOf(home.access.apiToken));
  for (const { dataDirectory } of [home, shed]) prepareForStandIn(dataDirectory);
  const nodes = [
    { node: homeId, role: "server" },
    { node: shedId, role: "agent" },
  ];
  await finish(send, await send("POST", "clusters", { id: "lab", nodes }));
}

/** Waits until a change of a cluster has succeeded. */
export async function finish(send: Send, change: unknown): Promise<void> {
  const read = async () =>
    (await send("GET", `operations/${(change as ClusterChange).operation.id}`)) as OperationView;
  expect(await endOf(read, 3 * PATIENCE_MS)).toMatchObject({ state: "done", problem: null });
}

function deploy({ send }: Scene, name: string): Promise<unknown> {
  return send("POST", "deployments", { source: `name: ${name}\nimage: hello:1.0\nport: 8080\n` });
}

/** A neighbour of this machine's address. Simulated nodes only record it, and neither probe nor take it. */
export function otherAddress(): string {
  const own = Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses)
    .find(({ family, internal }) => family === "IPv4" && !internal);
  if (own === undefined) throw new Error("A virtual address needs a network interface");
  return own.address.replace(/\d+$/, (last) => String(Number(last) + (Number(last) % 4 >= 2 ? -1 : 1)));
}

async function decideBetweenCopies({ author, cleanup, home, send, shed, shedId }: Scene): Promise<void> {
  const dataDirectory = join(cleanup.temporaryDirectory(), "copy");
  const filter = (path: string) => !path.endsWith(".sock") && !path.endsWith("simulated-machine");
  cpSync(shed.dataDirectory, dataDirectory, { recursive: true, filter });
  const flags = ["--no-mdns", "--join", home.meshAddress];
  const copy = cleanup.peer(await PeerProcess.start({ name: shed.name, dataDirectory, flags }));
  const { run } = await waitFor("both machines are known", async () => {
    const { machines = [] } = (await home.nodes()).find(({ id }) => id === shedId) ?? {};
    return machines.length === 2 && machines.find(({ urls }) => urls.includes(shed.url));
  });
  await send("POST", `nodes/${await nodeOf(shed)}/keep-machine`, { run, password: author.password });
  await copy.kill("SIGKILL");
}

async function revokeSpareNode({ author, cleanup, home, send }: Scene): Promise<void> {
  const dataDirectory = cleanup.temporaryDirectory();
  const spare = cleanup.peer(await PeerProcess.start({ name: "spare", dataDirectory, flags: ["--no-mdns"] }));
  await approve(home, spare);
  const { id } = await waitFor("the spare node has joined", async () =>
    (await home.nodes()).find(({ name }) => name === "spare"),
  );
  await spare.kill("SIGKILL");
  await send("POST", `nodes/${id}/revoke`, { password: author.password });
}

async function removeAndKeepTarget(scene: Scene): Promise<void> {
  const { cleanup, send, shedId } = scene;
  const path = `nodes/${shedId}/backup-targets`;
  const target = { kind: "folder", place: cleanup.temporaryDirectory() };
  // Right after the decision between its copies, the shed can still count as down.
  await waitFor("the shed takes the target", () => send("POST", path, target).catch(() => undefined));
  const { id } = await waitFor(
    "the target is listed",
    async () => ((await send("GET", "backups")) as BackupList).targets[0],
  );
  await takeShedDown(scene);
  await send("DELETE", `${path}/${id}?allowPending=true`);
  await send("POST", `${path}/${id}/keep`, {});
}

async function takeShedDown({ home, shed }: Scene): Promise<void> {
  if (shed.running) await shed.kill("SIGTERM");
  await waitFor("the shed is down", async () => (await home.stateOf(shed.name)) !== "alive");
}

/** A day on which no window opens while a test runs. */
function dayAfterTomorrow(): string {
  return new Date(Date.now() + 2 * 86_400_000).toUTCString().slice(0, 3).toLowerCase();
}
