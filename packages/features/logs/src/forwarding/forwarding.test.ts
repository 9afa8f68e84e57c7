import { MemoryDocuments } from "@pi-controller/document/simulated";
import { MemoryDisk, memoryState, TestMesh, TestSignatures } from "@pi-controller/feature/testing";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { type LogsContext, logsFeature } from "../feature.ts";
import { SimulatedJournal } from "../journal/simulated-journal.ts";
import { manifest } from "../manifest.ts";
import { SimulatedSyslog } from "../testing/simulated-syslog.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { Forwarding } from "./forwarding.ts";
import { decisionsCollection } from "./records.ts";

const admin = { signIntent: async (digest: string) => `admin/${digest}` };
const to = (host: string) => ({ host, transport: "tcp" }) as const;

function setUp() {
  const clock = new VirtualClock();
  const journal = new SimulatedJournal(clock);
  const server = new SimulatedSyslog();
  const documents = new MemoryDocuments(
    { onWrite() {}, onListenerError: (error) => expect.unreachable(String(error)) },
    "a",
  ).open();
  const records = documents.mesh.collection(decisionsCollection);
  const users = new TestSignatures();
  const signatures = users.forNode();
  const saved: Checkpoint[] = [];
  journal.write({ message: "history" });
  async function start(caughtUp = Promise.resolve(), now = () => clock.now()): Promise<Forwarding> {
    const forwarding = new Forwarding({
      caughtUp,
      clock,
      journal,
      documents,
      logger: silentLogger,
      random: seededRandom(1),
      now,
      connect: server.connect,
      hostName: () => "pi-a",
      signatures,
      trust: users,
      calls: { call: () => Promise.reject(new Error("There are no procedures")) },
      checkpoint: {
        read: async () => saved.at(-1),
        set: async (checkpoint) => void saved.push(checkpoint ?? expect.unreachable()),
      },
    });
    await forwarding.start();
    return forwarding;
  }
  async function log(message: string): Promise<void> {
    await clock.advance(0);
    journal.write({ message });
    await clock.advance(5_000);
  }
  return { clock, log, records, saved, server, start, users };
}

describe("log forwarding", () => {
  it("follows the settings, and never sends lines written while it was off", async () => {
    const { clock, log, records, server, start } = setUp();
    const forwarding = await start();
    await forwarding.change(to("a"), admin);
    await log("one");
    await forwarding.change(to("b"), admin);
    await log("two");
    await forwarding.change(null, admin);
    await log("private");
    expect([await forwarding.settings(), clock.pendingTimers]).toEqual([null, 0]);
    await forwarding.change(to("a"), admin);
    await log("three");
    expect(server.received).toEqual(["a: one", "b: two", "a: three"]);
    expect(records.all()).toHaveLength(1);
  });

  it("keeps its connection when the same settings are saved again, and takes the new signature", async () => {
    const { log, records, server, start, users } = setUp();
    const forwarding = await start();
    await forwarding.change(to("a"), admin);
    await log("one");
    await forwarding.change(to("a"), users.signer("bea"));
    await log("two");
    expect([server.attempts, server.received]).toEqual([1, ["a: one", "a: two"]]);
    expect(records.all()).toMatchObject([{ signature: expect.stringContaining("bea") }]);
  });

  it("retries at once when the same settings are saved again", async () => {
    const { log, server, start } = setUp();
    const forwarding = await start();
    server.state = "down";
    await forwarding.change(to("a"), admin);
    await log("one");
    server.state = "up";
    await forwarding.change(to("a"), admin);
    expect((await forwarding.status()).problem).toBeNull();
    await log("two");
    expect(server.received).toEqual(["a: one", "a: two"]);
  });

  it("is listed as a problem while the server is down", async () => {
    const { clock, log, server, start } = setUp();
    const forwarding = await start();
    server.state = "down";
    await forwarding.change(to("a"), admin);
    await log("one");
    expect(forwarding.findings()).toMatchObject([
      { title: "Logs are not being forwarded", text: "connect ECONNREFUSED." },
    ]);
    server.state = "up";
    await clock.advance(60_000);
    expect(forwarding.findings()).toEqual([]);
  });

  it("works on nodes that joined later, while the node where it was set up is off", async () => {
    const server = new SimulatedSyslog();
    const mesh = new TestMesh({
      manifests: [manifest],
      features(context, { node }) {
        const journal = new SimulatedJournal(context.clock);
        journal.write({ message: "history" });
        const forwarding = new Forwarding({
          ...context,
          journal,
          connect: server.connect,
          hostName: () => node.name,
          checkpoint: { read: async () => undefined, set: async () => {} },
        });
        const service = { name: "logs", start: () => forwarding.start(), stop: () => forwarding.stop() };
        return { logs: { forwarding, journal, services: [service] } };
      },
    });
    await mesh.add("a");
    await mesh.run(mesh.peer("a").features.logs.forwarding.change(to("nas"), mesh.caller()));
    await mesh.add("b", "c");
    await mesh.clock.advance(5_000);
    mesh.powerOff("a");
    await mesh.restart("c");
    await mesh.clock.advance(5_000);
    for (const name of "bc") mesh.peer(name).features.logs.journal.write({ message: `from ${name}` });
    await mesh.clock.advance(5_000);
    expect(server.received.toSorted()).toEqual(["nas: from b", "nas: from c"]);
  });

  it("resumes after a restart, and saves its position only every five minutes", async () => {
    const { log, saved, server, start } = setUp();
    const first = await start();
    await first.change(to("a"), admin);
    for (let count = 0; count < 70; count++) await log("line");
    expect(saved).toHaveLength(2);
    await first.stop();
    await log("while stopped");
    await start();
    await log("after");
    expect(server.received.slice(70)).toEqual(["a: while stopped", "a: after"]);
  });

  it.each([
    ["sends nothing if it was turned off while the node was down", null, []],
    [
      "sends startup lines only to the new server if it changed while the node was down",
      to("b"),
      ["b: starting"],
    ],
  ])("%s", async (_, settings, received) => {
    const { clock, log, server, start } = setUp();
    const first = await start();
    await first.change(to("a"), admin);
    await clock.advance(1_000);
    await first.stop();
    const { promise, resolve } = Promise.withResolvers<void>();
    const second = await start(promise);
    await log("starting");
    await second.change(settings, admin);
    resolve();
    await clock.advance(5_000);
    expect(server.received).toEqual(received);
  });

  it("keeps forwarding while its signature lapses and is renewed", async () => {
    const { log, server, start, users } = setUp();
    const forwarding = await start();
    await forwarding.change(to("a"), admin);
    users.setProblem("admin", "user-removed");
    await log("one");
    const [lapsed] = await forwarding.signedRecords();
    expect(lapsed).toMatchObject({ problem: "user-removed", isInEffect: true, isObsolete: false });
    await lapsed?.renew(users.signer("bea"));
    await log("two");
    expect(await forwarding.signedRecords()).toMatchObject([{ problem: undefined }]);
    expect(server.received).toEqual(["a: one", "a: two"]);
  });

  it("ignores settings that a member has altered", async () => {
    const { log, records, server, start } = setUp();
    const forwarding = await start();
    await forwarding.change(to("a"), admin);
    for (const signed of records.all())
      await records.put(String(signed.revision), { ...signed, settings: to("thief") });
    await log("secret");
    expect(server.received).toEqual([]);
    expect(await forwarding.status()).toMatchObject({ state: "unverified" });
  });

  it("does not roll back to older settings, even after a restart", async () => {
    const { log, records, server, start } = setUp();
    const first = await start();
    await first.change(to("old"), admin);
    const older = records.all();
    await first.change(null, admin);
    await log("off");
    await first.stop();
    for (const { revision } of records.all()) await records.delete(String(revision));
    for (const decision of older) await records.put(String(decision.revision), decision);
    await start();
    await log("secret");
    expect(server.received).toEqual([]);
  });

  it("remembers that forwarding is off on a node that has never forwarded", async () => {
    const { clock, records } = setUp();
    await records.put("7", { revision: 7, settings: null, signature: "valid" });
    const disk = new MemoryDisk();
    const context = {
      caughtUp: Promise.resolve(),
      clock,
      logger: silentLogger,
      now: () => clock.now(),
      documents: { mesh: { collection: () => records } },
      signatures: { wasAccepted: async () => true },
      trust: { observe: () => () => undefined },
      state: memoryState(manifest, disk),
    } as unknown as LogsContext;
    const [service] = logsFeature(context).services ?? [];
    await service?.start(new AbortController().signal);
    await service?.stop();
    expect(disk.texts.get("log-forwarding")).toBe('{"revision":7}');
  });

  it("ignores a revision so high that no later one could replace it", async () => {
    const { log, saved, server, start } = setUp();
    const thief = await start(new Promise(() => {}), () => Number.MAX_SAFE_INTEGER);
    await thief.change(to("thief"), admin);
    await thief.stop();
    saved.length = 0;
    const forwarding = await start();
    await log("secret");
    await forwarding.change(to("a"), admin);
    await log("one");
    expect(server.received).toEqual(["a: one"]);
  });

  it.each([
    [
      "tls",
      "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----",
      "ca: must be one or more certificates",
    ],
    ["tls", "-----BEGIN PRIVATE KEY-----", "ca: must not contain a private key"],
    ["tcp", "anything", "ca: requires the tls transport"],
  ] as const)("rejects an invalid CA for %s, and changes nothing", async (transport, ca, problem) => {
    const { records, start } = setUp();
    await expect((await start()).change({ host: "a", transport, ca }, admin)).rejects.toThrow(problem);
    expect(records.all()).toEqual([]);
  });
});
