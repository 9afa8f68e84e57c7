// Features: all
import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { createClient } from "@pi-controller/client";
import { meshMethods } from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { buildClients, clientsDirectory } from "../../scripts/build-clients.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

/** The one that runs npm. */
const USERS_NODE = process.env["npm_node_execpath"] ?? process.execPath;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe("the client package, used outside this repository", () => {
  let program: string;
  beforeAll(async () => {
    program = cleanup.temporaryDirectory();
    const installed = join(program, "node_modules", "@pi-controller", "client");
    mkdirSync(installed, { recursive: true });
    await buildClients();
    const archive = join(clientsDirectory, "sdk.tgz");
    execFileSync("tar", ["--extract", "--strip-components=1", "--file", archive], { cwd: installed });
    writeFileSync(join(program, "package.json"), '{ "type": "module" }');
  });

  it("has types, including for every procedure's method", () => {
    const methods = Object.entries(meshMethods(createClient({ baseUrl: "http://127.0.0.1:1" }))).flatMap(
      ([noun, verbs]) => Object.keys(verbs).map((verb) => `mesh.${noun}.${verb}`),
    );
    expect(methods).toContain("mesh.clusters.create");
    writeFileSync(
      join(program, "main.ts"),
      `import { createClient, type Client, type Device, type MeshEvent } from "@pi-controller/client";
import { createFailoverClient } from "@pi-controller/client/failover";
import type { readAppFolder } from "@pi-controller/client/node";
import { meshMethods } from "@pi-controller/client/procedures";
const client: Client = createClient({ baseUrl: "http://127.0.0.1:1" });
const mesh = meshMethods(createFailoverClient({ baseUrl: "http://127.0.0.1:1" }));
async function wrong(read: typeof readAppFolder) {
  await mesh.apps.up((await read("wiki")).request);
  // @ts-expect-error: a name is no number
  await client.nodes.list({ name: 1 });
  // @ts-expect-error: a cluster needs nodes
  await mesh.clusters.create({ id: "home" });
  // @ts-expect-error: an id is no number
  const id: number = (await mesh.clusters.get({ id: "home" })).id;
  // @ts-expect-error: only nodes ask each other for that
  void mesh.ownFirewall;
  const devices: Device[] = (await mesh.devices.list()).items;
  for await (const change of mesh.devices.watch({ room: "Garden" })) devices.push(...(change.devices ?? []));
  for await (const { data } of mesh.events.watch({ type: "devices.device.tripped" })) data.cause.trim();
  const events: MeshEvent[] = (await client.events.list()).items;
  for (const { data, type } of events) {
    if (type === "devices.device.timed-out") data.seconds.toFixed();
    // @ts-expect-error: only some events have it
    else data.seconds.toFixed();
  }
}
type Callable<Method> = [Method] extends [never] ? "has no type" : 0 extends 1 & Method ? "takes anything" : Method;
const kindOf = <Method extends (...input: never) => Promise<unknown> | AsyncIterable<unknown>>(method: Method & NoInfer<Callable<Method>>) => typeof method;
console.log(typeof client.nodes.list, typeof wrong, ...new Set([${methods.map((method) => `kindOf(${method})`).join(", ")}]));
`,
    );
    const tsc = join(repositoryRoot, "node_modules", ".bin", "tsc");
    const flags = ["--strict", "--noEmit", "--module", "nodenext", "--target", "es2024", "--types", ""];
    execFileSync(tsc, [...flags, "--lib", "es2024,dom,esnext.disposable", "main.ts"], {
      cwd: program,
      stdio: "inherit",
    });
    expect(execFileSync(process.execPath, ["main.ts"], { cwd: program, encoding: "utf8" })).toBe(
      "function function function\n",
    );
  });

  it("reads a Compose app's folder", async () => {
    writeFileSync(join(program, "compose.yaml"), "name: wiki\nservices: {web: {image: nginx}}");
    writeFileSync(
      join(program, "read.js"),
      `import { readAppFolder } from "@pi-controller/client/node";
const { request } = await readAppFolder(".");
console.log(request.name, ...request.composeFiles);
`,
    );
    const { stdout } = await promisify(execFile)(USERS_NODE, ["read.js"], { cwd: program });
    expect(stdout).toBe("wiki compose.yaml\n");
  });

  it("controls a mesh, and reports its errors", async () => {
    const [peer] = await startMesh(cleanup, 1);
    writeFileSync(
      join(program, "drive.js"),
      `import { MeshError } from "@pi-controller/client";
import { createFailoverClient } from "@pi-controller/client/failover";
import { meshMethods } from "@pi-controller/client/procedures";
const mesh = meshMethods(createFailoverClient({ baseUrl: process.env.URL, credentials: { bearer: process.env.TOKEN } }));
const { items: [{ id }] } = await mesh.nodes.list();
const { name } = await mesh.nodes.update({ id, name: "kitchen" });
const file = new Blob(["age-encryption.org/v1\\n-> X25519 nobody\\nnothing\\n--- nothing\\ncontent"]);
const uploaded = await mesh.backups.uploadCluster({ cluster: "lab" }, file);
const { bytes } = await mesh.backups.downloadCluster({ id: uploaded.id });
const missing = await mesh.clusters.get({ id: "nowhere" }).catch((error) => error);
console.log(name, bytes === file.size, missing instanceof MeshError, missing.code);
process.exit();
`,
    );
    const env = { URL: peer.url, TOKEN: peer.access.apiToken };
    const { stdout } = await promisify(execFile)(USERS_NODE, ["drive.js"], { cwd: program, env });
    expect(stdout).toBe("kitchen true true NOT_FOUND\n");
  });
});
