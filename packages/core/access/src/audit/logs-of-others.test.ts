import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AddressBook, encodeJson } from "@pi-controller/mesh";
import { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type AuditedCall, type CallContext, Dispatcher, type Requester } from "@pi-controller/procedures";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type AuditQuery, MeshError, type NodeId } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import { listAuditRecords } from "../contract/index.ts";
import { type SecurityProceduresComponents, securityProcedures } from "../procedures.ts";
import { AuditLog } from "./audit-log.ts";

const [DOOR, GATE, AWAY] = ["node-of-the-door", "node-of-the-gate", "node-that-is-away"];

/** Only Ada may read logs. */
const requesterOf = (userName: string): Requester => ({
  userName,
  userId: null,
  refusal: () => (userName === "ada" ? undefined : `${userName} may not`),
});

async function startNodes() {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const hub = new SimulatedNetwork({ clock, random });
  const refusals: AuditedCall[] = [];
  const start = async (node: NodeId) => {
    const directory = mkdtempSync(join(tmpdir(), "pi-controller-audit-"));
    const addressBook = new AddressBook();
    for (const other of [DOOR, GATE, AWAY]) addressBook.add(other, [hub.addressOf(other)]);
    const { network } = hub.createPeer(node, { addressBook, logger: silentLogger });
    const common = { clock, logger: silentLogger, random, network };
    const log = new AuditLog(
      { ...common, now: () => clock.now() },
      { file: join(directory, "audit.db"), node },
    );
    const procedures = new Dispatcher({
      ...common,
      nodes: {
        all: () => [DOOR, GATE, AWAY],
        nameOf: (id) => id,
        stateOf: () => "alive",
        observe: () => () => {},
      },
      evidence: {
        async verify(text) {
          const name = /^jwt-of-(\w+)$/.exec(text)?.[1];
          if (name === undefined) throw new MeshError("UNAUTHENTICATED", "The token is not valid");
          return requesterOf(name);
        },
      },
      audit: { record: (call) => void refusals.push(call) },
    });
    const security = { audit: log } as Partial<SecurityProceduresComponents["security"]>;
    procedures.add(securityProcedures({ security, inventory: () => ({ items: [] }) } as never));
    procedures.serve();
    await network.start(new AbortController().signal);
    await log.start();
    onTestFinished(async () => {
      await log.stop();
      await network.stop();
      rmSync(directory, { recursive: true, force: true });
    });
    log.record({
      actor: "ada",
      userId: null,
      via: "session",
      address: "::1",
      action: `at ${node}`,
      target: "",
      outcome: "allowed",
      detail: "",
      correlationId: "",
    });
    return { network, procedures };
  };
  const [door] = [await start(DOOR), await start(GATE)];
  /** Calls through the node `DOOR`. Delivering or losing a message takes virtual time. */
  const ask = async (query: Partial<AuditQuery>, given: Partial<CallContext> = {}) => {
    const context: CallContext = {
      requester: requesterOf("ada"),
      correlationId: "c",
      idempotencyKey: undefined,
      timeoutMs: 8_000,
      evidence: async () => "jwt-of-ada",
      signIntent: async () => "",
      ...given,
    };
    const answer = door.procedures.call(listAuditRecords, { limit: 10, ...query }, context);
    answer.catch(() => undefined);
    await clock.advance(60_000);
    return answer;
  };
  return { door, ask, hub, clock, refusals };
}

describe("querying another node's audit log", () => {
  it("returns the log of the requested node to an authorized user", async () => {
    const { ask } = await startNodes();
    const own = await ask({});
    expect(own.items.map(({ action }) => action)).toEqual([`at ${DOOR}`]);
    const other = await ask({ node: GATE });
    expect(other).toMatchObject({ node: GATE, chain: { intact: true } });
    expect(other.items.map(({ action }) => action)).toEqual([`at ${GATE}`]);
    expect((await ask({ node: GATE, outcome: "denied" })).items).toEqual([]);
  });

  it("is denied and audited by the target node if the user is not authorized", async () => {
    const { ask, refusals } = await startNodes();
    for (const evidence of ["jwt-of-mo", "a lie"]) {
      const asked = ask({ node: GATE }, { evidence: async () => evidence });
      await expect(asked).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    }
    expect(refusals).toMatchObject([
      { from: DOOR, requester: { userName: "mo" }, outcome: "denied" },
      { from: DOOR, requester: undefined, outcome: "denied" },
    ]);
  });

  it("fails with UNAVAILABLE for a disconnected node and NOT_FOUND for an unknown one", async () => {
    const { ask, hub } = await startNodes();
    await expect(ask({ node: AWAY })).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await expect(ask({ node: "node-of-nobody" })).rejects.toMatchObject({ code: "NOT_FOUND" });
    hub.cut(DOOR, GATE);
    await expect(ask({ node: GATE })).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("validates the other node's response", async () => {
    const { ask, hub } = await startNodes();
    const { network } = hub.createPeer(AWAY, { addressBook: new AddressBook(), logger: silentLogger });
    await network.start(new AbortController().signal);
    onTestFinished(() => network.stop());
    const page = { items: [], nextCursor: null, chain: { intact: true, firstSequence: 1, detail: "" } };
    let answer: unknown;
    network.handle("procedures.call", async () => {
      return encodeJson(answer);
    });
    answer = { ...page, node: AWAY };
    expect(await ask({ node: AWAY, outcome: "denied" })).toEqual(answer);
    for (answer of [{ ...page, node: DOOR }, null, ""]) {
      await expect(ask({ node: AWAY })).rejects.toMatchObject({ code: "UNAVAILABLE" });
    }
  });
});
