import type { UserChange } from "@pi-controller/schema";
import { overdueStatements } from "@pi-controller/trust";
import { TEST_PASSWORD, type TestMesh, testMesh } from "@pi-controller/trust/testing";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { Acting } from "../caller.ts";
import { as, failure, meet, type Side, startSide } from "./users.fixture.ts";

const BOB_PASSWORD = "bob's own password";
const NEW_PASSWORD = "a password after a reset";

describe("Two admins", () => {
  let mesh: TestMesh;
  let here: Side;
  let there: Side;
  let ada: Acting;
  let bob: Acting;
  beforeEach(async () => {
    mesh = await testMesh();
    onTestFinished(() => mesh.dispose());
    here = await startSide(mesh, mesh.trust);
    ada = await as(here, "ada", TEST_PASSWORD);
    await addAdmin("bob", BOB_PASSWORD);
    there = await startSide(mesh, mesh.another());
    bob = await as(there, "bob", BOB_PASSWORD);
  });

  const idOf = ({ principal }: Acting) => principal.userId ?? "";
  const adaRemovesBob = () => here.users.remove(idOf(bob), { password: TEST_PASSWORD }, ada);
  const bobRemovesAda = () => there.users.remove(idOf(ada), { password: BOB_PASSWORD }, bob);
  const addAdmin = (name: string, newPassword: string) =>
    here.users.create({ name, roles: ["admin", "monitor"], newPassword, password: TEST_PASSWORD }, ada);
  const adaChanges = (id: string, fields: Partial<UserChange>) =>
    here.users.change(id, { ...fields, password: TEST_PASSWORD }, ada);
  const bobChanges = (id: string, fields: Partial<UserChange>) =>
    there.users.change(id, { ...fields, password: BOB_PASSWORD }, bob);
  const names = () => here.users.list(ada).map(({ name }) => name);

  /** Ends the partition. @returns the users who can really unseal the authority */
  async function adminsAfterMeeting(): Promise<string[]> {
    await meet(here, there);
    expect(there.logins.trust.hash).toBe(here.logins.trust.hash);
    const admins: string[] = [];
    for (const { id, name } of here.users.list(ada).filter(({ canUnseal }) => canUnseal)) {
      const attempts = [];
      for (const password of [TEST_PASSWORD, BOB_PASSWORD, NEW_PASSWORD]) {
        attempts.push(...(await Promise.allSettled([here.logins.keyring.unlockAuthority(id, password)])));
      }
      expect(attempts.map(({ status }) => status)).toContain("fulfilled");
      admins.push(name);
    }
    return admins;
  }

  it("can be reduced to one with a majority, even by self-removal", async () => {
    there.majority = [here];
    await there.users.remove(idOf(bob), { password: BOB_PASSWORD }, bob);
    expect(await adminsAfterMeeting()).toEqual(["ada"]);
    expect([names(), there.changes]).toEqual([["ada"], ["bob: removed"]]);
  });

  it("only get demoted and disabled by a removal without a majority", async () => {
    expect(await failure(adaRemovesBob())).toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("bob is disabled and no longer an admin, but is not removed yet"),
    });
    expect(here.users.get(idOf(bob), ada)).toMatchObject({ roles: ["monitor"], disabled: true });
    expect(here.changes.at(-1)).toBe("bob: roles: monitor; disabled");
    here.majority = [there];
    await adaRemovesBob();
    expect(names()).toEqual(["ada"]);
  });

  it.each([{}, { roles: [] }, { disabled: true }])(
    "cannot remove each other during a partition, even after the change %j",
    async (fields) => {
      await adaChanges(idOf(bob), fields);
      await bobChanges(idOf(ada), fields);
      for (const remove of [adaRemovesBob, bobRemovesAda, adaRemovesBob, bobRemovesAda])
        await failure(remove());
      expect(await adminsAfterMeeting()).toHaveLength(1);
      expect(names()).toEqual(["ada", "bob"]);
    },
  );

  it("cannot remove each other at the same moment while connected", async () => {
    [here.majority, there.majority] = [[there], [here]];
    const results = await Promise.allSettled([adaRemovesBob(), bobRemovesAda()]);
    expect(results.map(({ status }) => status)).toContain("rejected");
    expect(await adminsAfterMeeting()).toHaveLength(1);
  });

  it("leave one admin who can finish the removal without logging in again", async () => {
    for (const remove of [adaRemovesBob, bobRemovesAda]) await failure(remove());
    const [survivor] = await adminsAfterMeeting();
    [here.majority, there.majority] = [[there], [here]];
    await (survivor === "ada" ? adaRemovesBob() : bobRemovesAda());
    expect(await adminsAfterMeeting()).toEqual([survivor]);
    expect(names()).toEqual([survivor]);
  });

  it("resolve in favour of the majority's removal over any changes in the minority", async () => {
    here.majority = [];
    await adaRemovesBob();
    await mesh.clock.advance(1_000);
    for (let round = 0; round < 3; round++) {
      await bobChanges(idOf(ada), { disabled: false });
      await bobChanges(idOf(ada), { disabled: true });
    }
    expect(await adminsAfterMeeting()).toEqual(["ada"]);
  });

  it("need no majority for a removal once a majority has confirmed the demotion", async () => {
    here.majority = [there];
    await adaChanges(idOf(bob), { roles: [] });
    here.majority = undefined;
    await adaRemovesBob();
    expect(names()).toEqual(["ada"]);
  });

  it("leave an admin who can unseal the authority after conflicting changes merge", async () => {
    const eve = await addAdmin("eve", NEW_PASSWORD);
    await adaChanges(idOf(bob), { roles: [] });
    await adaChanges(idOf(ada), { roles: [] });
    for (const disabled of [true, false, true, false]) await bobChanges(idOf(ada), { disabled });
    await bobChanges(idOf(ada), { roles: [] });
    expect(await adminsAfterMeeting()).toEqual(["bob"]);
    expect(here.users.get(eve.id, ada)).toMatchObject({ roles: ["admin", "monitor"], canUnseal: false });
  });

  it("leave an admin when one resets the other's password and is disabled concurrently", async () => {
    await adaChanges(idOf(bob), { newPassword: NEW_PASSWORD });
    for (const disabled of [true, false, true]) await bobChanges(idOf(ada), { disabled });
    expect(await adminsAfterMeeting()).toEqual(["bob"]);
  });

  it("both regain the authority after resetting each other's passwords", async () => {
    await adaChanges(idOf(bob), { newPassword: NEW_PASSWORD });
    await mesh.clock.advance(1_000);
    await bobChanges(idOf(ada), { newPassword: NEW_PASSWORD });
    expect(await adminsAfterMeeting()).toEqual(["ada"]);
    const { keyring, trust } = here.logins;
    const authority = await keyring.unlockAuthority(idOf(ada), NEW_PASSWORD);
    await trust.publish(await overdueStatements(trust, trust.view, authority));
    expect(await adminsAfterMeeting()).toEqual(["ada", "bob"]);
  });
});
