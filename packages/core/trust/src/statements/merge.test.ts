import { rmSync } from "node:fs";
import { pick, seededRandom, silentLogger } from "@pi-controller/runtime";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { TEST_BUILD_MS, type TestMesh, temporaryDirectory, testMesh } from "../testing/mesh.ts";
import { newUser, resetUser } from "./building/users.ts";
import { signStatement } from "./signed-statement.ts";
import type { Envelope, StatementOf } from "./statements.ts";
import { Trust } from "./trust.ts";
import { TrustStore } from "./trust-store.ts";

type User = StatementOf<"user">;

let mesh: TestMesh;
let id: string;
let here: Trust;
let there: Trust;

beforeEach(async () => {
  mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  here = mesh.trust;
  const bob = { name: "bob", roles: ["operator", "monitor"], oidcSubject: null, password: "first password" };
  const signing = { signer: here, hasher: mesh.hasher };
  const { envelopes, key } = await newUser(signing, { ...bob, createdMs: here.now() }, mesh.authority);
  await here.publish(envelopes);
  id = key.user.id;
  there = mesh.another();
});

const bobOn = ({ view }: Trust) => view.users.get(id) as User;
const lostOn = ({ view }: Trust) => view.contested?.flatMap(({ lost }) => lost.map(({ part }) => part));
const changed = (trust: Trust, fields: Partial<User>) => ({
  ...bobOn(trust),
  version: trust.nextVersion(`user/${id}`),
  ...fields,
});

async function edit(trust: Trust, fields: Partial<User>): Promise<Envelope> {
  const envelope = trust.sign(changed(trust, fields), [mesh.authority]);
  await trust.publish([envelope]);
  return envelope;
}

function editAsEarlierRelease(trust: Trust, fields: Partial<User>): Promise<void> {
  return trust.publish([signStatement(changed(trust, fields), [mesh.authority])]);
}

async function meet(one = here, other = there): Promise<void> {
  await one.merge(other.envelopes());
  await other.merge(one.envelopes());
}

/** Edits the user once after each restart, so that every statement has another writer. */
async function editAfterRestarts(count: number): Promise<{ node: Trust; signed: Envelope[] }> {
  const signed: Envelope[] = [];
  let node = here;
  for (let run = 0; run < count; run++) {
    const envelopes = node.envelopes();
    node = mesh.another();
    await node.merge(envelopes);
    signed.push(await edit(node, { roles: ["monitor"], disabled: false, displayName: `Bob ${run}` }));
  }
  return { node, signed };
}

it("A user's statement stays below 2 kB after edits by a hundred writers", async () => {
  const { signed } = await editAfterRestarts(100);
  expect(signed.at(-1)?.statement.length).toBeLessThan(2_000);
});

describe("Concurrent statements of a user", () => {
  it("merge alike on all nodes after random edits and meetings", async () => {
    for (const seed of [1, 2, 3]) {
      const random = seededRandom(seed);
      const nodes = [mesh.another(), mesh.another(), mesh.another()];
      const signed: Envelope[] = [];
      for (let step = 0; step < 30; step++) {
        const fields = pick<Partial<User>>(random, [
          { roles: ["monitor"] },
          { roles: ["operator"] },
          { disabled: true },
          { disabled: false },
          { displayName: `Bob ${step}` },
        ]);
        signed.push(await edit(pick(random, nodes) ?? here, fields ?? {}));
        if (step % 3 === 0) await meet(pick(random, nodes), pick(random, nodes));
      }
      for (const node of [...nodes, ...nodes]) await meet(nodes[0], node);
      const late = mesh.another();
      for (const envelope of signed.toReversed()) await late.merge([envelope]);
      for (const node of nodes)
        expect([node.hash, bobOn(node)], `seed ${seed}`).toEqual([late.hash, bobOn(late)]);
    }
  });

  it("survive in the store of a node that joins later", async () => {
    await edit(here, { disabled: true });
    await edit(there, { displayName: "Bobby" });
    await meet();
    const directory = temporaryDirectory();
    await TrustStore.create(directory, here.meshId, here.envelopes());
    const store = TrustStore.open(directory) as TrustStore;
    onTestFinished(() => store.close().then(() => rmSync(directory, { recursive: true })));
    const joined = Trust.load(
      { store, clock: mesh.clock, logger: silentLogger },
      { buildDateMs: TEST_BUILD_MS },
    );
    expect(bobOn(joined)).toMatchObject({ disabled: true, displayName: "Bobby" });
  });

  it("both count if one node has signed them before publishing either", async () => {
    const first = here.sign(changed(here, { disabled: true }), [mesh.authority]);
    await edit(here, { displayName: "Bobby", version: 5 });
    await here.publish([first]);
    expect(bobOn(here)).toMatchObject({ disabled: true, displayName: "Bobby" });
  });

  it("keep a reset by an earlier release against later edits of this one", async () => {
    const signer = {
      sign: (draft: object, keys: Parameters<Trust["sign"]>[1]) =>
        signStatement({ version: 2, issuedAt: bobOn(there).issuedAt, ...draft } as User, keys),
    };
    const user = { ...bobOn(there), sessionsSince: 2 };
    const reset = await resetUser({ signer, hasher: mesh.hasher }, user, "second password", mesh.authority);
    await there.publish(reset.envelopes);
    for (const displayName of ["Bobby", "Robert"]) await edit(here, { displayName });
    await meet();
    await expect(mesh.keyring.unlockUser({ id }, "second password")).resolves.toBeDefined();
    expect(bobOn(here).displayName).toBe("Robert");
  });

  it("keep a user disabled against an earlier release that has missed the disabling", async () => {
    await editAsEarlierRelease(here, { disabled: true });
    for (const displayName of ["Bobby", "Robert", "Rob"]) await edit(here, { displayName });
    for (const displayName of ["Bert", "Rob"]) await editAsEarlierRelease(there, { displayName });
    await meet();
    expect([bobOn(here).disabled, lostOn(here)]).toEqual([true, ["disabled"]]);
  });

  it("apply a withdrawal by an earlier release without a conflict", async () => {
    await editAsEarlierRelease(there, { disabled: true, roles: ["monitor"] });
    await edit(here, {});
    await meet();
    expect([bobOn(here).disabled, bobOn(here).roles]).toEqual([true, ["monitor"]]);
    expect(lostOn(here)).toEqual([]);
  });

  it("keep listing a lost edit until its own part is changed", async () => {
    await edit(here, { displayName: "Bobby" });
    await edit(there, { displayName: "Robert" });
    await meet();
    await edit(here, { disabled: true });
    expect(lostOn(here)).toEqual(["displayName"]);
    await edit(here, { displayName: "Rob" });
    expect(lostOn(here)).toEqual([]);
  });
});

describe("A member without the authority", () => {
  it("changes nothing by replaying old statements, even after a hundred restarts", async () => {
    const old = [await edit(here, { roles: [] }), await edit(there, { disabled: true })];
    await meet();
    const { node, signed } = await editAfterRestarts(100);
    expect((await node.merge([...old, ...signed])).accepted).toEqual([]);
  });

  it("cannot make an old statement concurrent by changing its lineage", async () => {
    const old = await edit(here, { disabled: true });
    await edit(here, { disabled: false });
    const statement = JSON.parse(old.statement) as User;
    const lineage = { writer: "other", seen: { other: statement.version }, floor: 0 };
    await here.merge([{ ...old, statement: JSON.stringify({ ...statement, lineage }) }]);
    expect(bobOn(here).disabled).toBe(false);
  });
});
