// Programs on a laptop drive the pins of pi-b through each of the other nodes, which then dies, hangs or loses its cable.
// Features: devices, locks, pins
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Voters } from "@pi-controller/locks/contract";
import type { GpioView } from "@pi-controller/pins/contract";
import type { EventPage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import type { FailoverReport, FailoverTask } from "../support/failover-program.ts";
import { askFrom } from "../support/from-host.ts";
import { startMeshOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { allConnected, allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { PYTHON } from "../support/python.ts";
import { waitFor } from "../support/wait.ts";

const MAX_GAP_MS = 2_000;
/** Longer than the leases. */
const FAULT_MS = 6_000;
/** How long blink.py sleeps between two writes. */
const BLINK_MS = 500;
const NAMES = ["pi-a", "pi-b", "pi-c"];
const FAULTS = ["loses its cable", "hangs", "dies"] as const;
const PICTL = [process.execPath, join(bundleDirectory, "pictl.mjs")];
/** The wait is longer than the lease. */
const WAIT_FOR_OWN_LOCK = `
import os, sys, requests, blink
mesh = blink.Mesh(sys.argv[1], os.environ["TOKEN"])
lease = mesh.request("POST", "/locks/python/acquire", {"ttlMs": 5000})["lease"]
with mesh.renewing("/locks/python", {"lease": lease}) as is_held:
    try:
        mesh.request("POST", "/locks/python/acquire", {"waitMs": 6000})
    except requests.HTTPError as error:
        print(error.response.status_code, is_held())
`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let hosts: ReadonlyMap<string, Host>;
let laptop: Host;
let directory: string;
const peers = new Map<string, PeerProcess>();
const peerNamed = (name: string) => peers.get(name) as PeerProcess;
const urlOf = (name: string) => `https://${hosts.get(name)?.address}:${new URL(peerNamed(name).url).port}`;

/** A program on the laptop, with the times at which it printed its lines. */
class Program {
  readonly child: ChildProcess;
  readonly lines: { readonly text: string; readonly atMs: number }[] = [];
  readonly exitCode: Promise<unknown>;
  errors = "";

  constructor(command: readonly string[]) {
    const [program = "", ...args] = [...laptop.wrapper, ...command];
    const env = {
      ...process.env,
      TOKEN: peerNamed("pi-b").access.apiToken,
      NODE_EXTRA_CA_CERTS: join(directory, "root.pem"),
      PICTL_CONFIG: join(directory, "pictl.json"),
      XDG_CACHE_HOME: directory,
    };
    const child = spawn(program, args, { cwd: directory, env });
    cleanup.add(() => child.kill("SIGKILL"));
    createInterface({ input: child.stdout }).on("line", (text) =>
      this.lines.push({ text, atMs: performance.now() }),
    );
    child.stderr.on("data", (text) => (this.errors += String(text)));
    this.child = child;
    this.exitCode = once(child, "close").then(([code]: unknown[]) => code);
  }

  async printed(pattern: RegExp): Promise<string> {
    const find = () => this.lines.find(({ text }) => pattern.test(text))?.text;
    await waitFor(`it prints ${pattern}`, () => find() !== undefined || this.child.exitCode !== null);
    return find() ?? expect.fail(`It ended early:\n${this.errors}`);
  }
}

async function meshIsWhole(): Promise<void> {
  await allSee([...peers.values()], NAMES, "alive");
  await allConnected([...peers.values()]);
  await waitFor("three lock voters are ready", async () => {
    await peerNamed("pi-b").send("POST", "/api/v2/locks/first/acquire", { ttlMs: 5_000 });
    const { items } = (await peerNamed("pi-b").request("/api/v2/lock-voters")).body as Voters;
    return items.filter(({ state }) => state === "ready").length === NAMES.length;
  });
}

function savePictlLogin(...urls: string[]): void {
  const rootCertificate = readFileSync(join(directory, "root.pem"), "utf8");
  const login = { urls, rootCertificate, userName: "admin", tokenExpiresAt: "" };
  const contexts = { test: { ...login, token: peerNamed("pi-b").access.apiToken } };
  writeFileSync(join(directory, "pictl.json"), JSON.stringify({ current: "test", contexts }), {
    mode: 0o600,
  });
}

async function startPrograms(baseUrl: string) {
  savePictlLogin(baseUrl);
  const bridge = new Program([...PICTL, "pins", "pigpiod", "pi-b", "--pins", "22", "--port", "0"]);
  const bridgePort = Number((await bridge.printed(/localhost:\d+$/)).split(":").at(-1));
  const task: FailoverTask = { baseUrl, bridgePort, node: await nodeOf(peerNamed("pi-b")) };
  const sdk = new Program([
    process.execPath,
    join(repositoryRoot, "test/support/failover-program.ts"),
    JSON.stringify(task),
  ]);
  await sdk.printed(/^ready$/);
  const locked = new Program([
    ...PICTL,
    "mesh",
    "locks",
    "run",
    "job",
    "--ttl",
    "5s",
    "--",
    "sh",
    "-c",
    "echo held; cat",
  ]);
  await locked.printed(/^held$/);
  const python = new Program([PYTHON, "blink.py", baseUrl, "pi-b", "GPIO23"]);
  await python.printed(/^low$/);
  return { bridge, locked, python, sdk };
}

/** @returns a function that repairs the node */
async function breakNode(name: string, fault: (typeof FAULTS)[number]): Promise<() => unknown> {
  const [peer, host] = [peerNamed(name), hosts.get(name) as Host];
  if (fault === "loses its cable") {
    host.cut();
    return () => host.plug();
  }
  if (fault === "hangs") {
    peer.signal("SIGSTOP");
    return () => peer.signal("SIGCONT");
  }
  const meshPort = /\/tcp\/(\d+)/.exec(peer.meshAddress)?.[1] ?? "";
  const samePorts = ["--listen", "0.0.0.0", "--port", new URL(peer.url).port, "--mesh-port", meshPort];
  await peer.kill("SIGKILL");
  return async () => peers.set(name, cleanup.peer(await peer.again(samePorts)));
}

/** Reserves and releases a pin for a while. @returns the ids of the events about that */
async function causeEvents(namespace: string, forMs: number): Promise<string[]> {
  const owner = peerNamed("pi-b");
  const untilMs = performance.now() + forMs;
  const terms = { node: "pi-b", resource: "GPIO5", mode: { kind: "input" }, namespace };
  const causeOne = async () => {
    const { id, token } = (await owner.send("POST", "/api/v2/pins", terms)).body as GpioView;
    await owner.request(`/api/v2/pins/${id}?token=${token}`, { method: "DELETE" });
    return performance.now() > untilMs;
  };
  await waitFor("the time is up", causeOne, { everyMs: 250 });
  const { items } = (await owner.request("/api/v2/events?type=gpio.reservation.*&limit=200"))
    .body as EventPage;
  return items.filter(({ data }) => data.namespace === namespace).map(({ id }) => id);
}

async function survive(name: string, fault: (typeof FAULTS)[number]) {
  await meshIsWhole();
  const { bridge, locked, python, sdk } = await startPrograms(urlOf(name));
  const namespace = `${name}-${FAULTS.indexOf(fault)}`;
  await causeEvents(namespace, 1_000);
  const repair = await breakNode(name, fault);
  sdk.child.stdin?.write("fault\n");
  const eventIds = await causeEvents(namespace, FAULT_MS);
  await repair();
  await meshIsWhole();
  sdk.child.stdin?.write("end\n");
  locked.child.stdin?.end();
  python.child.kill("SIGINT");
  const endedMs = performance.now();
  const report = JSON.parse(await sdk.printed(/^\{/)) as FailoverReport;
  bridge.child.kill("SIGTERM");
  await Promise.all([bridge, locked, python].map(({ exitCode }) => exitCode));
  const blinksMs = [
    ...python.lines.filter(({ text }) => /^(high|low)$/.test(text)).map(({ atMs }) => atMs),
    endedMs,
  ];
  const pausesMs = blinksMs.map((atMs, index) => atMs - (blinksMs[index - 1] ?? atMs));
  const slowestMs = { ...report.slowestMs, python: Math.round(Math.max(...pausesMs) - BLINK_MS) };
  console.log(`${name} ${fault}; the slowest calls in ms:`, JSON.stringify(slowestMs));
  return { bridge, eventIds, locked, python, report, slowestMs };
}

describe.skipIf(skipWithout(capabilities.namespaces) || skipWithout(capabilities.streamClients))(
  "programs on a laptop",
  () => {
    beforeAll(async () => {
      const lan = new Ethernet();
      cleanup.add(() => lan.remove());
      hosts = new Map(NAMES.map((name) => [name, lan.addHost(name)]));
      laptop = lan.addHost("laptop");
      for (const peer of await startMeshOn(cleanup, hosts, { meshName: "lan" })) peers.set(peer.name, peer);
      const lamp = { name: "lamp", node: "pi-b", kind: "switch", gpio: 24 };
      expect(await peerNamed("pi-b").send("POST", "/api/v2/devices", lamp)).toMatchObject({ status: 201 });
      directory = cleanup.temporaryDirectory();
      for (const [file, path] of Object.entries({
        "root.pem": "/root.pem",
        "blink.py": "/manual/examples/blink.py",
      }))
        writeFileSync(join(directory, file), (await askFrom(laptop, urlOf("pi-a") + path)).text);
    });

    it("get the Python example from a node's manual", () => {
      const read = (path: string) => readFileSync(path, "utf8");
      expect(read(join(directory, "blink.py"))).toBe(read(join(repositoryRoot, "examples/blink.py")));
    });

    it("keep a lock with the Python example, which also waits for a slow call", async () => {
      await meshIsWhole();
      const python = new Program([PYTHON, "-c", WAIT_FOR_OWN_LOCK, urlOf("pi-a")]);
      expect(await python.printed(/./)).toBe("409 True");
    });

    it("stop a node's outputs with pictl within four seconds, although its own node hangs", async () => {
      await meshIsWhole();
      savePictlLogin(urlOf("pi-a"), urlOf("pi-c"));
      const repair = await breakNode("pi-a", "hangs");
      const startedMs = performance.now();
      const pictl = new Program([...PICTL, "pins", "stop", await nodeOf(peerNamed("pi-c"))]);
      try {
        await waitFor("pictl reports the stop", () => pictl.errors.includes("in their safe state"));
        expect(performance.now() - startedMs).toBeLessThan(4_000);
      } finally {
        await pictl.exitCode;
        repair();
      }
    });

    describe.each(FAULTS.flatMap((fault) => ["pi-a", "pi-c"].map((name) => [name, fault] as const)))(
      "when %s %s",
      (name, fault) => {
        let outcome: Awaited<ReturnType<typeof survive>>;
        beforeAll(async () => {
          outcome = await survive(name, fault);
        });

        it("the SDK keeps its leases, and no call fails or runs twice", () => {
          expect(outcome.report.failures).toEqual([]);
        });

        it("the Python example keeps its lease, and no call fails", async () => {
          expect([await outcome.python.exitCode, outcome.python.errors]).toEqual([0, ""]);
        });

        it("pictl keeps its lock", async () => {
          expect(await outcome.locked.exitCode, outcome.locked.errors).toBe(0);
        });

        it("the pigpio bridge keeps its lease", () => {
          expect(outcome.bridge.errors).not.toContain("Lost the reservation");
        });

        it("writes go on within two seconds", () => {
          expect(Object.entries(outcome.slowestMs).filter(([, tookMs]) => tookMs > MAX_GAP_MS)).toEqual([]);
        });

        it("a write that was stuck in that node does not undo a later one", () => {
          expect(outcome.report.lastLevel).toBe("low");
        });

        it.each(["stream", "watch", "python"] as const)("each event arrives once by %s", (reader) => {
          const { eventIds, python, report } = outcome;
          const ids =
            reader === "python"
              ? python.lines.map(({ text }) => text.split(" ")[0] ?? "")
              : report.eventIds[reader];
          expect(eventIds).not.toEqual([]);
          expect(ids.filter((id) => eventIds.includes(id)).toSorted()).toEqual(eventIds.toSorted());
        });
      },
    );
  },
);
