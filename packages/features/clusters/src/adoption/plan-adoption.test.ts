import { describe, expect, it } from "vitest";
import type { ForeignK3sFacts } from "../contract/k3s-schemas.ts";
import { adviceFor } from "./advice.ts";
import { type AdoptionPlanOptions, planAdoption } from "./plan-adoption.ts";

const authority = "a".repeat(64);
const identity = {
  id: "home",
  uid: "01KCWQ7M1V0000000000000000",
  description: "",
  createdAt: new Date(0).toISOString(),
  createdBy: "ada",
};

function machine(name: string, special: Partial<ForeignK3sFacts> = {}) {
  const k3s: ForeignK3sFacts = {
    ...{
      authority,
      unit: "k3s.service",
      role: "server",
      isRunning: true,
      kubeName: name,
      datastore: "sqlite",
    },
    ...{
      apiPort: 6443,
      tlsNames: [],
      podCidr: "10.42.0.0/16",
      serviceCidr: "10.43.0.0/16",
      flannelBackend: "vxlan",
    },
    ...{ disable: [], ipv6Ranges: [], specialSettings: [], hasDefaultVolumes: true, ...special },
  };
  return { node: `id-${name}`, name, k3s };
}

function plan(
  nodes: AdoptionPlanOptions["nodes"],
  {
    version = "v1.34.3+k3s1",
    peerDaemonSets = [] as string[],
    restoringServer = undefined as string | undefined,
  } = {},
) {
  const listed = ["pi-a", "pi-b"].map((kubeName) => ({
    kubeName,
    version,
    role: "server" as const,
    address: null,
    addresses: [],
    isReady: true,
  }));
  const cluster = { identity: "1", nodes: listed, foundUids: [], peerDaemonSets };
  return planAdoption({
    identity,
    existing: undefined,
    authority,
    nodes,
    members: [],
    cluster,
    restoringServer,
    unasked: [],
  });
}

it("makes no node a member before the saved pin bindings are back", () => {
  const { steps } = plan([machine("pi-a"), machine("pi-b")], { restoringServer: "id-pi-b" }).plan;
  const joining = steps.filter(({ action }) => action === "clusters.adopt-node");
  expect(steps.find(({ id }) => id === "rebind")?.node).toBe("id-pi-b");
  expect(joining.map(({ after }) => after.includes("rebind"))).toEqual([true, true]);
});

describe("the plan of an adoption", () => {
  it.each([
    ["an external datastore", { datastore: "external" }, "cannot back up"],
    ["encrypted Secrets", { specialSettings: ["secrets-encryption"] }, "only with K3s' own commands"],
  ] as [string, Partial<ForeignK3sFacts>, string][])(
    "names the limit of backups with %s",
    (_, special, text) => {
      expect(plan([machine("pi-a", special)]).plan.remarks.join()).toContain(text);
      expect(plan([machine("pi-a")]).plan.remarks.join()).not.toContain(text);
    },
  );

  it("says that pods of an old Kubernetes cannot claim pins", () => {
    expect(plan([machine("pi-a")], { version: "v1.31.4+k3s1" }).plan.remarks.join()).toContain(
      "only from K3s v1.34",
    );
  });

  it("takes the path of every node's volumes from the servers", () => {
    const warnings = (server: boolean, agent: boolean) =>
      plan([
        machine("pi-a", { hasDefaultVolumes: server }),
        machine("pi-b", { role: "agent", hasDefaultVolumes: agent }),
      ]).nodes.map(({ findings }) => findings.length);
    expect(warnings(false, true)).toEqual([1, 1]);
    expect(warnings(true, false)).toEqual([0, 0]);
  });

  it("leaves out a machine that was deleted from the cluster", () => {
    const {
      nodes,
      plan: { remarks },
    } = plan([machine("pi-a"), machine("pi-z")]);
    expect(nodes.map(({ name }) => name)).toEqual(["pi-a"]);
    expect(remarks.join()).toMatch(/Left out.*pi-z/);
  });

  it("has a problem if two machines claim one Node, as after cloning a card", () => {
    const { nodes } = plan([machine("pi-a"), machine("clone", { kubeName: "pi-a" })]);
    expect(nodes.map(({ findings }) => findings[0]?.kind)).toEqual(["problem", "problem"]);
  });

  it("is refused while Pi-Controller runs in the cluster's pods", () => {
    expect(() => plan([machine("pi-a")], { peerDaemonSets: ["pins/peer"] })).toThrow(
      "remove the DaemonSet pins/peer",
    );
  });
});

it("gives a node of an adopted cluster no advice that would be refused", () => {
  const record = {
    cluster: identity,
    adopted: { unit: "k3s-lab.service", apiPort: 6443, datastore: "etcd" as const },
  };
  const text =
    "Restart k3s-agent.service, or run pictl clusters recover home, or remove this node from the cluster and add it again";
  expect(adviceFor(record, "pi-c", text)).toMatch(
    /^Restart k3s-lab.service, or follow https.*, or repair its K3s yourself, or run pictl clusters remove-node home pi-c$/,
  );
  expect(adviceFor({ cluster: identity }, "pi-c", text)).toBe(text);
});
