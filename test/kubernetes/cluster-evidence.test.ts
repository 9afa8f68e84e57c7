import { ClusterEvidence } from "@pi-controller/kubernetes";
import { systemClock } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";
import { codeOf } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const SELF = "12D3KooWSelf";
const NAMESPACE = "--namespace=pi-controller";

/** A node of one cluster, which is shown tokens that a cluster has made. */
describe.skipIf(skipWithout(capabilities.kubernetes))("the evidence of a cluster", () => {
  let server: K3sMachine;
  let stranger: K3sMachine;
  let evidence: ClusterEvidence;
  let cluster: { readonly id: string; readonly uid: string } | undefined;
  let reviews = 0;
  let passedMs = 0;

  beforeAll(async () => {
    const machines = await K3sMachines.create(cleanup);
    [server, stranger] = [machines.add("pi-a"), machines.add("pi-x")];
    for (const machine of [server, stranger]) {
      await machine.startServer();
      await machine.kubectl("create", "namespace", "pi-controller");
      for (const name of ["pins-controller", "other"])
        await machine.kubectl("create", "serviceaccount", name, NAMESPACE);
    }
    evidence = new ClusterEvidence(
      {
        clock: { ...systemClock(), now: () => Date.now() + passedMs },
        ownNode: { get: () => cluster && { cluster, kubeName: "pi-a", role: "server" } },
        async nodeKubeconfig() {
          reviews++;
          return server.read("/etc/rancher/k3s/k3s.yaml");
        },
      },
      { self: SELF },
    );
  });

  function token(machine: K3sMachine, audience = `pi-controller:${SELF}`, account = "pins-controller") {
    return machine.kubectl("create", "token", account, NAMESPACE, `--audience=${audience}`, "--duration=1h");
  }

  const outcome = async (text: string) => codeOf(Promise.resolve(evidence.verify(`kubernetes ${text}`)));

  it("is that of its controller, for this node, and is looked at once", async () => {
    cluster = { id: "home", uid: "1" };
    const text = `kubernetes ${await token(server)}`;
    reviews = 0;
    const [requester] = await Promise.all([evidence.verify(text), evidence.verify(text)]);
    await evidence.verify(text);
    expect(reviews).toBe(1);
    // The account may be gone meanwhile, however long its token was to live.
    passedMs = 601_000;
    await evidence.verify(text);
    expect(reviews).toBe(2);
    passedMs = 0;
    expect(requester).toMatchObject({ userName: "kubernetes:home", userId: null });
    expect(requester?.refusal({ verb: "create", resource: "gpio", namespace: "default" })).toBeUndefined();
    for (const access of [
      { verb: "create", resource: "gpio" },
      { verb: "revoke", resource: "gpio", namespace: "default" },
      { verb: "create", resource: "gpio-stops" },
      { verb: "list", resource: "nodes" },
    ] as const) {
      expect(requester?.refusal(access)).toContain("nothing else");
    }
  });

  it("is nothing else", async () => {
    cluster = { id: "home", uid: "1" };
    expect(evidence.verify(await token(server))).toBeUndefined();
    expect(await outcome(await token(server, "pi-controller:12D3KooWOther"))).toBe("UNAUTHENTICATED");
    expect(await outcome(await token(server, undefined, "other"))).toBe("UNAUTHENTICATED");
    expect(await outcome(await token(stranger))).toBe("UNAUTHENTICATED");
    expect(await outcome("nonsense")).toBe("UNAUTHENTICATED");
    const good = await token(server);
    expect(await outcome(good)).toBeUndefined();
    cluster = undefined;
    expect(await outcome(good)).toBe("UNAUTHENTICATED");
  });
});
