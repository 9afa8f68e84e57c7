// Features: devices, rules
import { meshMethods } from "@pi-controller/client/procedures";
import type { BatchedSave, SaveResult } from "@pi-controller/devices/contract";
import { afterAll, beforeAll, expect, it } from "vitest";
import { addUser, logIn, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";

const cleanup = new Cleanup();
let peer: PeerProcess;
let api: ReturnType<typeof meshMethods>;
/** The node that does not get the requests. */
let node: string;

beforeAll(async () => {
  const [first, other] = await startMesh(cleanup, 2);
  peer = first;
  api = meshMethods(clientOf(peer));
  node = await nodeOf(other);
});
afterAll(() => cleanup.run());

function relay(name: string, gpio: unknown): BatchedSave {
  return { procedure: "devices.create", input: { name, node, kind: "switch", gpio } };
}

async function save(...saves: BatchedSave[]): Promise<SaveResult["error"][]> {
  return (await api.devices.saveBatch({ saves })).results.map(({ error }) => error);
}

it("answers each save of a batch in order, whatever becomes of the others", async () => {
  expect(await save(relay("lamp", 17), relay("bad", "x"), relay("fan", 27))).toMatchObject([
    undefined,
    { code: "INVALID_ARGUMENT", fields: [{ field: "gpio" }] },
    undefined,
  ]);
  expect(await api.devices.set({ name: "fan", value: "on" })).toMatchObject({ status: "ok" });
});

it("gives a pin to only one device of a batch", async () => {
  const errors = await save(relay("one", 22), relay("two", 22));
  expect(errors.flatMap((error) => error?.code ?? [])).toEqual(["ALREADY_EXISTS"]);
});

it("has all rules of a batch running when it answers", async () => {
  await save(relay("leader", 5), relay("left", 6), relay("right", 13));
  const saves = ["left", "right"].map(
    (name): BatchedSave => ({
      procedure: "rules.create",
      input: { name, while: { device: "leader", is: "on" }, keep: [{ device: name, value: "on" }] },
    }),
  );
  expect(await save(...saves)).toEqual([undefined, undefined]);
  expect((await api.rules.list({})).items.map(({ status }) => status)).toEqual(["active", "active"]);
});

it("authorizes and audits each save by itself", async () => {
  await api.roles.put({
    name: "fitter",
    rules: [{ verbs: ["create"], resources: ["devices"] }],
    password: peer.access.password,
  });
  const { cookie } = await logIn(peer, await addUser(peer, "vera", ["fitter"]));
  const edit = { procedure: "devices.update", input: { name: "lamp", room: "Hall" } };
  const answer = await fetch(`${peer.url}/api/v2/save-batches`, {
    method: "POST",
    headers: { cookie, "content-type": "application/json" },
    body: JSON.stringify({ saves: [relay("pump", 23), edit] }),
  });
  expect(await answer.json()).toEqual({
    results: [{}, { error: expect.objectContaining({ code: "PERMISSION_DENIED" }) }],
  });
  const records = async (): Promise<string[]> =>
    (await api.audit.list({})).items.map(
      ({ action, actor, outcome, target }) => `${actor} ${action} ${target} ${outcome}`,
    );
  await expect
    .poll(records)
    .toEqual(expect.arrayContaining(["vera devices.create pump allowed", "vera devices.update lamp denied"]));
});
