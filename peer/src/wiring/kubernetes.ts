import type { Clusters } from "@pi-controller/clusters";
import type { ReadonlyDocument } from "@pi-controller/document";
import type { KubernetesPorts, MeshPinsPort, NodePinsPort } from "@pi-controller/kubernetes";
import { pinOwner, reservationsCollection, stopsCollection } from "@pi-controller/pins";
import { watchPins } from "@pi-controller/pins/contract";
import { openDeviceSocket } from "@pi-controller/pod-socket";
import { boardsCollection } from "@pi-controller/roster";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Member } from "../member/feature-context.ts";

/** Connects pins for Kubernetes with clusters and with the owners of pins. */
export function kubernetesPorts(
  member: Member,
  clusters: Pick<Clusters, "askServer" | "nodesOf" | "ownNode" | "reportProblem">,
): KubernetesPorts {
  return {
    clusters,
    k3s: member.host.k3s,
    meshPins: meshPins(member),
    ownPins: ownPins(member),
    openSocket: (path, device) =>
      openDeviceSocket({ ...member.component("kubernetes"), gateway: member.gateway }, path, device),
  };
}

/** The pins of all nodes for a caller that is no user: each owner is asked itself, and verifies who asks. */
function meshPins({ documents, membership, procedures }: Member): MeshPinsPort {
  return {
    describe: (node, context) => procedures.call(pinOwner.describe, { node }, context),
    list: (node, context) => procedures.call(pinOwner.list, { node, ids: null }, context),
    reserve: (node, request, context) => procedures.call(pinOwner.reserve, { node, request }, context),
    async write(node, { id, token }, value, context) {
      const writes = [{ id, token: token ?? "", value }];
      const [result] = await procedures.call(pinOwner.write, { node, writes }, context);
      if (result === undefined)
        throw new MeshError("UNAVAILABLE", "The node did not say what it has written");
      if ("error" in result) throw new MeshError(result.error.code, result.error.detail);
      return result.observed;
    },
    async renew(node, { id, token }, context) {
      await procedures.call(pinOwner.renew, { node, id, renewal: { token: token ?? "" } }, context);
    },
    async release(node, { id, token }, context) {
      await procedures.call(pinOwner.release, { node, id, token, force: false }, context);
    },
    i2c(node, { id, token }, operations, context) {
      const transaction = { token: token ?? "", operations };
      return procedures.call(pinOwner.i2c, { node, id, transaction }, context);
    },
    follow: ({ ids, node }, context, reader) =>
      procedures.follow(watchPins, { node, id: ids.join(",") }, context, reader),
    recordsOf: (node) => documents.node(node).collection(reservationsCollection).all(),
    observe: (node, listener) =>
      together(
        observePins(documents.node(node), documents.mesh, listener),
        membership.observe(({ id }) => {
          if (id === node) listener();
        }),
      ),
  };
}

/** The pins of this node for its pods: their owner is asked in process. */
function ownPins({ documents, network: { self }, pins }: Member): NodePinsPort {
  return {
    owner: () => pins.own.owner(),
    changes: () => pins.own.changes,
    observe: (listener) => observePins(documents.own, documents.mesh, listener),
    board: async () => documents.node(self).collection(boardsCollection).get(self)?.board.family ?? "unknown",
  };
}

/** Calls back when a reservation of a node, or an emergency stop that it obeys, has come or gone. */
function observePins(node: ReadonlyDocument, mesh: ReadonlyDocument, listener: () => void): Unsubscribe {
  return together(
    node.collection(reservationsCollection).observe(listener),
    node.collection(stopsCollection).observe(listener),
    mesh.collection(stopsCollection).observe(listener),
  );
}

function together(...subscriptions: readonly Unsubscribe[]): Unsubscribe {
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe();
  };
}
