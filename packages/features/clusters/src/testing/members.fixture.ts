import type { OperationPlan } from "@pi-controller/operations";
import type { ClusterMember } from "../plans/members.ts";
import type { ClusterRecord } from "../records.ts";

export const VERSION = "v1.37.2+k3s1";

export function clusterRecord(changes: Partial<ClusterRecord> = {}): ClusterRecord {
  return {
    id: "home",
    uid: "01KCWQ7M1V0000000000000000",
    description: "",
    version: VERSION,
    datastore: "etcd",
    network: { podCidr: "10.42.0.0/16", serviceCidr: "10.43.0.0/16", flannelBackend: "vxlan" },
    disable: [],
    createdAt: "2026-12-19T12:00:00Z",
    createdBy: "ada",
    ...changes,
  };
}

/** @param spec such as `sss.aa`: servers and agents, with the offline ones after the dot */
export function clusterMembers(spec: string, version = VERSION): ClusterMember[] {
  const [present = "", away = ""] = spec.split(".");
  return (present + away).split("").map((role, index) => ({
    node: `node-${index + 1}-0000`,
    name: `pi-${index + 1}`,
    kubeName: `pi-${index + 1}`,
    role: role === "s" ? "server" : "agent",
    isAlive: index < present.length,
    version,
  }));
}

/** Groups the ids of a plan's steps into waves that can run concurrently. */
export function waves({ steps }: Pick<OperationPlan, "steps">): string[][] {
  const done = new Set<string>();
  const found: string[][] = [];
  while (done.size < steps.length) {
    const wave = steps.filter(({ id, after }) => !done.has(id) && after.every((it) => done.has(it)));
    if (wave.length === 0) throw new Error("The steps wait for each other, or for one that there is not");
    for (const { id } of wave) done.add(id);
    found.push(wave.map(({ id }) => id));
  }
  return found;
}
