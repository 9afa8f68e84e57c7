// Features: devices, pins
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createClient, type WatchOptions } from "@pi-controller/client";
import { meshMethods } from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { examplesInSection } from "../support/examples.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { PYTHON } from "../support/python.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let first: PeerProcess;
let second: PeerProcess;
let rootCertificate: string;
const meshAt = ({ url }: PeerProcess) =>
  meshMethods(createClient({ baseUrl: url, credentials: { bearer: first.access.apiToken } }));

beforeAll(async () => {
  [first, second] = await startMesh(cleanup, 2);
  rootCertificate = await (await fetch(`${first.url}/root.pem`)).text();
  await meshAt(first).devices.create({ name: "pump", node: "pi-b", kind: "switch", gpio: 17 });
});

/** A link to the first peer that can be cut. */
async function startLink() {
  const sockets: Socket[] = [];
  let isCut = false;
  const server = createServer((socket) => {
    if (isCut) return void socket.destroy();
    const peer = connect(Number(new URL(first.url).port), "127.0.0.1");
    sockets.push(socket, peer);
    socket.on("error", () => peer.destroy()).pipe(peer);
    peer.on("error", () => socket.destroy()).pipe(socket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async cutDuring(work: () => Promise<unknown>): Promise<void> {
      isCut = true;
      for (const socket of sockets.splice(0)) socket.destroy();
      await work();
      isCut = false;
    },
  };
}

/** Runs the manual's example until the test ends. @returns a function that returns what it has printed so far */
function runExample(language: string, url: string): () => string {
  const example = examplesInSection("docs/guides/streams.md", "Examples").find(
    (each) => each.language === language,
  );
  const text = (example?.text ?? "").replace("https://pi-a.local:8080", url);
  const cwd = cleanup.temporaryDirectory();
  mkdirSync(join(cwd, "node_modules/@pi-controller"), { recursive: true });
  symlinkSync(join(repositoryRoot, "packages/client"), join(cwd, "node_modules/@pi-controller/client"));
  const { apiToken } = first.access;
  const [program, file, prelude] = {
    ts: [process.execPath, "example.mts", `const token = "${apiToken}";`],
    python: [PYTHON, "example.py", `token = "${apiToken}"`],
    sh: ["sh", "example.sh", `TOKEN=${apiToken}`],
  }[language] as [string, string, string];
  writeFileSync(join(cwd, file), `${prelude}\n${text}\n`);
  writeFileSync(join(cwd, "root.pem"), rootCertificate);
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: "root.pem" };
  const child = spawn(program, [file], { cwd, env, detached: true, stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void process.kill(-Number(child.pid)));
  let printed = "";
  child.stdout.on("data", (chunk) => (printed += chunk));
  return () => printed;
}

describe.skipIf(skipWithout(capabilities.streamClients))("the manual's example", () => {
  it.each(["ts", "python", "sh"])("in %s follows a device, and resumes after a cut", async (language) => {
    const set = (value: "on" | "off") => meshAt(first).devices.set({ name: "pump", value });
    await set("off");
    // It keeps the node from forgetting what each client has seen, as it does after 15 seconds without any.
    await follow((options) => meshAt(first).devices.watch({}, options));
    const link = await startLink();
    const printed = runExample(language, link.url);
    await expect.poll(printed).toContain('"devices":[{');
    await set("on");
    await expect.poll(printed).toMatch(/"states":\{"pump":.*"on":1/);
    const before = printed().length;
    await link.cutDuring(() => set("off"));
    await expect.poll(() => printed().slice(before)).toMatch(/"states":\{"pump":.*"on":0/);
    expect(printed().slice(before)).not.toContain('"devices"');
  });
});

/** Collects a stream until the test ends, or `stop` is called. Resolves once it has begun. */
async function follow<Item>(open: (options: WatchOptions) => AsyncIterable<Item>, position?: string) {
  const cancel = new AbortController();
  const seen = { items: [] as Item[], gaps: 0, position: "", stop: () => cancel.abort() };
  onTestFinished(seen.stop);
  const begun = Promise.withResolvers<void>();
  const onPosition = (reached: string) => {
    seen.position = reached;
    begun.resolve();
  };
  const read = async () => {
    const options = {
      position,
      onPosition,
      onGap: () => {
        seen.gaps++;
      },
      signal: cancel.signal,
    };
    for await (const item of open(options)) seen.items.push(item);
  };
  read().catch(begun.reject);
  await begun.promise;
  return seen;
}

describe("a stream that resumes through another node", () => {
  it("gets every change of a node's pins, without a gap", async () => {
    const mesh = meshAt(first);
    const { id, token } = await mesh.pins.reserve({
      node: "pi-a",
      resource: "GPIO20",
      mode: { kind: "output" },
    });
    const before = await follow((options) => mesh.pins.changes({ node: "pi-a" }, options));
    before.stop();
    for (const level of ["high", "low"] as const)
      await mesh.pins.write({ id, token: token ?? "", value: { level } });
    const after = await follow(
      (options) => meshAt(second).pins.changes({ node: "pi-a" }, options),
      before.position,
    );
    await expect
      .poll(() => [after.gaps, after.items.map(({ level }) => level)])
      .toEqual([0, ["high", "low"]]);
  });

  it("gets the events that it has missed, and is told of a gap", async () => {
    const filter = { type: "devices.device.created", node: "pi-a" } as const;
    const before = await follow((options) => meshAt(first).events.watch(filter, options));
    before.stop();
    await meshAt(first).devices.create({ name: "lamp", node: "pi-a", kind: "switch", gpio: 17 });
    const after = await follow((options) => meshAt(second).events.watch(filter, options), before.position);
    await expect.poll(() => [after.gaps, after.items.map(({ data }) => data.name)]).toEqual([1, ["lamp"]]);
  });
});

it("refuses a stream whose filter has an unknown name", async () => {
  const stream = meshAt(first).devices.watch({ node: "greenhouse" });
  await expect(stream.next()).rejects.toMatchObject({ details: { reason: "UNKNOWN_NAME" } });
});
