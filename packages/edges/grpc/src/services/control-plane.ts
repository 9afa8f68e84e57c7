import type { MessageInitShape } from "@bufbuild/protobuf";
import { acquireLock, type Grant, releaseLock, renewLock } from "@pi-controller/locks/contract";
import { getNode, registerNode, removeNode, updateNode } from "@pi-controller/nodes/contract";
import type { CallFacts } from "@pi-controller/procedures";
import { provisionNode } from "@pi-controller/provisioning/contract";
import { getRing, getTopology, watchTopology } from "@pi-controller/topology/contract";
import type { Call } from "../call.ts";
import { fromEnum, given, invalidField, toEnum } from "../convert.ts";
import { NodeStateSchema } from "../generated/pi_controller/v1/common_pb.ts";
import {
  ControlPlane,
  type HealthReport,
  type LockGrantSchema,
  type NodeRegistration,
  type RegistrationResponseSchema,
  ReportedHealthSchema,
} from "../generated/pi_controller/v1/control_plane_pb.ts";
import { service } from "../service.ts";
import { clusterStateOf, nodeOf, unavailableSections } from "./cluster-state.ts";
import { nodeIdOf, requiredNodeIdOf } from "./node-names.ts";

const HEALTH_LABEL = "health";

export const controlPlane = service(ControlPlane, {
  registerNode: register,
  addNode: register,

  async removeNode({ node }, call) {
    await call.run(removeNode, { id: await requiredNodeIdOf(call, node) });
    return {};
  },

  async requestProvisioning({ $typeName: _name, $unknown: _unknown, node, ...login }, call) {
    const id = await requiredNodeIdOf(call, node);
    const { hostKey, operation } = await call.run(provisionNode, given({ ...login, id }));
    if (operation === null) return { result: { case: "hostKey", value: hostKey ?? "" } };
    return { result: { case: "operation", value: operation.id } };
  },

  async reportHealth(report, call) {
    await labelHealth(report, call);
    return {};
  },

  getClusterState: async (_request, call) => clusterStateOf(await call.run(getTopology, {})),

  async syncClusterState({ knownVersion }, call) {
    const topology = await call.run(getTopology, {});
    const { version } = topology;
    return version === knownVersion ? { version } : { version, state: clusterStateOf(topology) };
  },

  async *watchTopology(_request, call) {
    let sections = {};
    for await (const message of call.follow(watchTopology, {})) {
      for (const change of message.kind === "changes" ? message.changes : []) {
        sections = { ...sections, ...change };
        yield clusterStateOf(change, unavailableSections(sections));
      }
    }
  },

  async getHashRing({ labels, replicas }, call) {
    const ring = await call.run(getRing, given({ labels, replicas }));
    const members = ring.members.map((member) => ({
      ...member,
      state: toEnum(NodeStateSchema, member.state),
    }));
    return { ...ring, members };
  },

  async acquireLock({ cluster, holder, name, ttlMs, waitMs }, call) {
    const grant = await call.run(acquireLock, given({ name, ttlMs, waitMs, holder, cluster }));
    // The client would never receive the lease, and the lock would stay held for its whole TTL.
    if (call.signal.aborted) {
      await call.run(releaseLock, given({ name, lease: grant.lease, cluster }), { isCleanUp: true });
    }
    return grantOf(grant);
  },

  renewLock: async ({ cluster, lease, name }, call) =>
    grantOf(await call.run(renewLock, given({ name, lease, cluster }))),

  async releaseLock({ cluster, lease, name }, call) {
    await call.run(releaseLock, given({ name, lease, cluster }));
    return {};
  },
});

async function register(
  { address, labels, macAddress, name }: NodeRegistration,
  call: Call,
): Promise<MessageInitShape<typeof RegistrationResponseSchema>> {
  let facts: CallFacts = {};
  const hasLabels = Object.keys(labels).length > 0;
  const input = given({ address, name, macAddress, labels: hasLabels ? labels : undefined });
  const node = await call.run(registerNode, input, { onFacts: (told) => (facts = told) });
  return { node: nodeOf({ ...node, state: node.membership.state }), created: facts.isNew !== false };
}

/** Writes only a change, so that a program may report every few seconds without wearing out the cards. */
async function labelHealth({ health, node }: HealthReport, call: Call): Promise<void> {
  const value = fromEnum(ReportedHealthSchema, health, "health");
  if (value === undefined) throw invalidField("health", "must be healthy, degraded or unhealthy");
  const id = await nodeIdOf(call, node);
  call.authorize(updateNode, { id });
  let facts: CallFacts = {};
  const view = await call.run(getNode, { id }, { onFacts: (told) => (facts = told) });
  if (view.labels[HEALTH_LABEL] === value) return;
  const labels = { ...view.labels, ...view.labelTexts, [HEALTH_LABEL]: value };
  await call.run(updateNode, { id, labels }, { ifRevision: facts.revision });
}

function grantOf(grant: Grant): MessageInitShape<typeof LockGrantSchema> {
  return { ...grant, token: BigInt(grant.token), validForMs: Math.max(grant.validForMs, 0) };
}
