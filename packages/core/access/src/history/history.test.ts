import { MemoryEdits } from "@pi-controller/feature/testing";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { silentLogger } from "@pi-controller/runtime";
import type { Rule } from "@pi-controller/schema";
import { TEST_PASSWORD, testMesh } from "@pi-controller/trust/testing";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { authorize } from "../authorize.ts";
import type { Acting } from "../caller.ts";
import * as contract from "../contract/index.ts";
import { LocalRequester, securityProcedures } from "../procedures.ts";
import { as, meet, type Side, startSide } from "../users/users.fixture.ts";
import { AccessHistory } from "./access-history.ts";
import { historyProcedures } from "./procedures.ts";

const password = TEST_PASSWORD;
const BOBS_PASSWORD = "the first password of bob";
const rules = (...verbs: Rule["verbs"]): Rule[] => [{ verbs, resources: ["fans"] }];

let here: Awaited<ReturnType<typeof serve>>;
let there: typeof here;
let id: string;

async function serve(side: Side) {
  const { apiTokens, trust } = side.logins;
  const ownEdits = new MemoryEdits();
  const history = new AccessHistory({ logger: silentLogger, ownEdits, trust });
  await history.start();
  onTestFinished(() => history.stop());
  const procedures = {
    call: ({ name }, input, call) =>
      implementations.find(({ definition }) => definition.name === name)?.run(input, call),
  } as Pick<Procedures, "call">;
  const implementations = [
    ...securityProcedures({ security: { apiTokens, users: side.users }, procedures } as never),
    ...historyProcedures({ history, procedures, trust }),
  ];
  const contextOf = (acting: Acting) =>
    ({ requester: new LocalRequester(acting, {}, authorize) }) as unknown as CallContext;
  const ada = contextOf(await as(side, "ada", password));
  const call: Procedures["call"] = (definition, input, context) =>
    procedures.call(definition, input, { ...ada, ...context });
  return { ada, call, contextOf, ownEdits, side };
}

beforeEach(async () => {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  here = await serve(await startSide(mesh, mesh.trust));
  const bob = { name: "bob", roles: ["monitor"], newPassword: BOBS_PASSWORD, password };
  ({ id } = await here.call(contract.createUser, bob, here.ada));
  there = await serve(await startSide(mesh, mesh.another()));
});

const saveRole = (verbs: Rule["verbs"], ifMatch?: string[]) =>
  here.call(contract.putRole, { name: "airing", rules: rules(...verbs), password }, { ...here.ada, ifMatch });
const undoRole = () => here.call(contract.undoRole, { name: "airing", password }, here.ada);
const undoUser = () => here.call(contract.undoUser, { id, password }, here.ada);

it("tells another node who has changed a user", async () => {
  await here.call(contract.updateUser, { id, roles: ["operator"], password }, here.ada);
  await meet(here.side, there.side);
  expect((await there.call(contract.userHistory, { id }, there.ada)).items).toMatchObject([
    { revision: 2, state: "current", changedBy: "ada", spec: { roles: ["operator"] } },
    { revision: 1, state: "replaced", changedBy: "ada", spec: { roles: ["monitor"] } },
  ]);
});

it("undoes a change of a user", async () => {
  await here.call(contract.updateUser, { id, roles: ["operator"], displayName: "Bob", password }, here.ada);
  expect(await undoUser()).toMatchObject({ revision: 3, spec: { roles: ["monitor"], displayName: null } });
});

it("refuses an undo with a wrong password", async () => {
  await here.call(contract.updateUser, { id, disabled: true, password }, here.ada);
  const undone = here.call(contract.undoUser, { id, password: "not the password" }, here.ada);
  await expect(undone).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
});

it("does not undo the reset of a password, and stores no key", async () => {
  await here.call(contract.updateUser, { id, newPassword: `${BOBS_PASSWORD}!`, password }, here.ada);
  await expect(undoUser()).rejects.toThrow("An earlier password cannot come back");
  expect(JSON.stringify(here.ownEdits.rows)).not.toMatch(/key/i);
});

it("does not undo the removal of a user", async () => {
  await here.call(contract.removeUser, { id, password }, here.ada);
  await expect(undoUser()).rejects.toThrow("A removed user cannot come back");
});

it("undoes the creation of a role, and then its deletion", async () => {
  await saveRole(["get"]);
  expect(await undoRole()).toMatchObject({ revision: 2, changedBy: "ada", spec: null });
  expect(await undoRole()).toMatchObject({ revision: 3, spec: { rules: rules("get") } });
});

it("refuses to overwrite a role that must not exist yet", async () => {
  await saveRole(["get"], ["none"]);
  await expect(saveRole(["get", "update"], ["none"])).rejects.toThrow("has changed since you read it");
});

it("lets only one of two changes of the same revision of a role pass", async () => {
  await saveRole(["get"]);
  const { items } = await here.call(contract.roleHistory, { name: "airing" }, here.ada);
  const read = items.map(({ revisionId }) => revisionId);
  const results = await Promise.allSettled([saveRole(["list"], read), saveRole(["update"], read)]);
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
});

it("revokes a token by an undo, and never revives it", async () => {
  const token = await here.call(
    contract.createApiToken,
    { name: "ci", expiresInDays: 1, password },
    here.ada,
  );
  const undo = () => here.call(contract.undoApiToken, { id: token.id, password }, here.ada);
  expect(await undo()).toMatchObject({ revision: 2, changedBy: "ada", spec: null });
  await expect(undo()).rejects.toThrow("A revoked token cannot come back");
});

it("hides a token from other users", async () => {
  const token = await here.call(
    contract.createApiToken,
    { name: "ci", expiresInDays: 1, password },
    here.ada,
  );
  await here.call(contract.updateUser, { id, roles: [], password }, here.ada);
  const bob = here.contextOf(await as(here.side, "bob", BOBS_PASSWORD));
  await expect(here.call(contract.getApiToken, { id: token.id }, bob)).rejects.toThrow("not found");
});
