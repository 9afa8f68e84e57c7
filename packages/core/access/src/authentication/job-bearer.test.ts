import type { JobRun } from "@pi-controller/procedures";
import { rulesAllow } from "@pi-controller/schema";
import type { StatementOf } from "@pi-controller/trust";
import { TEST_PASSWORD, testMesh } from "@pi-controller/trust/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Principal } from "../caller.ts";
import { acting, addAdmin, origin, testLogins } from "../testing/logins.ts";
import { DIGEST } from "../testing/members.ts";
import { Intents } from "../tokens/intents.ts";
import { jobBearer } from "./job-bearer.ts";

/** The admin ada has signed a job with this role. */
async function signedJob(role: string) {
  const mesh = await testMesh();
  const { trust } = mesh;
  const here = await testLogins(trust, mesh.clock, mesh.node.key);
  onTestFinished(() => here.dispose().then(() => mesh.dispose()));
  await addAdmin(mesh);
  const intents = new Intents({ trust, store: here.store, nodeKey: mesh.node.key });
  const { principal, secret } = await here.sessions.login(
    { userName: "ada", password: TEST_PASSWORD },
    origin(),
  );
  const signature = await intents.sign(acting(principal), { session: secret }, DIGEST, 1_000);
  const run: JobRun = {
    id: "run-1",
    jobName: "heat",
    role,
    intents: [{ signature, digest: DIGEST }],
    isCurrent: () => true,
  };
  async function changeAda(fields: Partial<StatementOf<"user">>): Promise<void> {
    const {
      version: _,
      issuedAt: __,
      ...ada
    } = trust.view.users.get(principal.userId ?? "") ?? expect.fail();
    await trust.publish([trust.sign({ ...ada, ...fields }, [mesh.authority])]);
  }
  return { changeAda, intents, run, trust };
}

const may = (principal: Principal | undefined, verb: "list" | "update") =>
  rulesAllow(principal?.rules ?? [], { verb, resource: "nodes" });

describe("a job with a role", () => {
  it("acts under its own name, with no more rights than its role", async () => {
    const { run, trust } = await signedJob("monitor");
    const { principal } = await jobBearer(run, trust.view);
    expect(principal).toMatchObject({ userName: "job:heat", userId: null, rulesOnly: true });
    expect([may(principal, "list"), may(principal, "update")]).toEqual([true, false]);
  });

  it("has no more rights than its signer has now", async () => {
    const { changeAda, run, trust } = await signedJob("admin");
    expect(may((await jobBearer(run, trust.view)).principal, "update")).toBe(true);
    await changeAda({ roles: ["monitor"] });
    const { principal } = await jobBearer(run, trust.view);
    expect([may(principal, "list"), may(principal, "update")]).toEqual([true, false]);
  });

  it("has no rights once its role has been deleted", async () => {
    const { run, trust } = await signedJob("deleted-role");
    expect((await jobBearer(run, trust.view)).principal.rules).toEqual([]);
  });

  it("loses its role when its signer is disabled, also on an open stream", async () => {
    const { changeAda, run, trust } = await signedJob("admin");
    const bearer = await jobBearer(run, trust.view);
    await changeAda({ disabled: true });
    expect(bearer.renewed(trust.view, trust.now())).toBeUndefined();
    await expect(jobBearer(run, trust.view)).rejects.toThrow("has lost its role");
  });

  it("is refused if nobody has signed it", async () => {
    const { run, trust } = await signedJob("admin");
    for (const intents of [[], run.intents.map((intent) => ({ ...intent, digest: "0".repeat(64) }))]) {
      await expect(jobBearer({ ...run, intents }, trust.view)).rejects.toMatchObject({
        code: "UNAUTHENTICATED",
      });
    }
  });

  it("cannot sign anything", async () => {
    const { intents, run, trust } = await signedJob("admin");
    const { principal } = await jobBearer(run, trust.view);
    await expect(intents.sign({ principal }, {}, DIGEST, 1_000)).rejects.toThrow("A job cannot");
  });
});
