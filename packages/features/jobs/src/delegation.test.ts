import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { describe, expect, it } from "vitest";
import { cancelJob } from "./contract/index.ts";
import { signDelegated } from "./delegation.ts";
import type { JobDefinition } from "./model/definition.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const OTHER_ID = "01JBQ6ZK3V8X2M4N5P7R9S0T1W";

/** A paused schedule on pi-b, which pi-a may trigger. */
async function granted() {
  const mesh = await JobMesh.start(["pi-a", "pi-b", "pi-c"]);
  await mesh.submit({
    name: "water",
    command: ["sleep", "infinity"],
    schedule: { cron: "@yearly" },
    placement: { kind: "nodes", nodes: [mesh.node("pi-b").id] },
    paused: true,
  });
  await mesh.clock.advance(1_000);
  const at = (name: string) => mesh.scheduler(name).api.submissions;
  const grantAs = (user: string, job = "water") =>
    at("pi-c").grant(job, mesh.node("pi-a").id, mesh.caller({ at: "pi-c", user }));
  const grant = await grantAs("ada");
  const trigger = (node = "pi-a") => mesh.run(at(node).triggerGranted("water", grant));
  return { mesh, grant, grantAs, trigger };
}

describe("a grant to trigger a schedule", () => {
  it("runs a cancellable copy as the granting user, long after it was signed", async () => {
    const { mesh, trigger } = await granted();
    await mesh.clock.advance(3_600_000);
    const { id, submittedBy } = await trigger();
    await mesh.clock.advance(1_000);
    expect([submittedBy, mesh.started.map(({ node }) => node)]).toEqual(["ada", ["pi-b"]]);
    await mesh.call(cancelJob, { id });
    await mesh.clock.advance(15_000);
    expect(await mesh.runs(id)).toMatchObject([{ state: "cancelled" }]);
  });

  it("requires an existing schedule and the right to run jobs", async () => {
    const { grantAs } = await granted();
    await expect(grantAs("operator")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    await expect(grantAs("ada", "nothing")).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("is rejected on another node, or after the theft of its user", async () => {
    const { mesh, trigger } = await granted();
    await expect(trigger("pi-c")).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    mesh.users.removeAsStolen("ada");
    await expect(trigger()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("outlives its user", async () => {
    const { mesh, trigger } = await granted();
    mesh.removeUser("ada");
    await expect(trigger()).resolves.toMatchObject({ submittedBy: "ada" });
  });

  it("does not authorize a different program, target or sender", async () => {
    const { mesh, grant, trigger } = await granted();
    const { signed: _signed, ...copy } = await trigger();
    const deliver = (from: string, to: string, changes: Partial<JobDefinition>) => {
      const signed = signDelegated(
        simulatedSigner(mesh.node(from).id),
        { ...copy, id: OTHER_ID, ...changes },
        grant,
      );
      return mesh.send(from, to, "jobs.deliver", signed);
    };
    const denied = { code: "PERMISSION_DENIED" };
    await expect(
      deliver("pi-a", "pi-b", { spec: { ...copy.spec, command: ["true"] } }),
    ).rejects.toMatchObject(denied);
    await expect(deliver("pi-a", "pi-c", { targets: [mesh.node("pi-c").id] })).rejects.toMatchObject(denied);
    await expect(deliver("pi-c", "pi-b", {})).rejects.toMatchObject(denied);
    await expect(deliver("pi-a", "pi-b", {})).resolves.toBeDefined();
  });
});
