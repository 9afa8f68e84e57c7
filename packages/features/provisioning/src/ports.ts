import type { OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { InstallationPage } from "./contract/index.ts";

/** What provisioning needs of the roster, of enrolment and of clusters. */
export interface ProvisioningPorts {
  readonly machines: MachinesPort;
  readonly mesh: MeshPort;
  readonly clusters: ClustersPort;
  /** Where this node serves, and what with. */
  readonly page: () => InstallationPage;
}

export interface MachineView {
  readonly id: NodeId;
  readonly name: string;
  /** `manual`: no peer runs there, as far as the mesh knows. */
  readonly kind: "manual" | "peer";
  /** Host name or address; undefined when none is known. */
  readonly address: string | undefined;
}

/** Port: the roster. */
export interface MachinesPort {
  readonly self: NodeId;
  /** @throws MeshError NOT_FOUND */
  get(id: NodeId): MachineView;
  /** Whether a machine is in the roster, or runs a peer that waits to be admitted. */
  isKnown(machine: { readonly address: string; readonly macAddress: string }): boolean;
  /**
   * Gives a new member the name and labels of the machine that was registered by hand, and takes that entry away.
   *
   * @returns whether the new member is in the roster already; else nothing was done
   */
  merge(registered: NodeId, member: NodeId, correlationId: string): Promise<boolean>;
}

/** As much of a `CallContext` as says on whose behalf keys of the mesh are used. */
export interface MeshCallContext extends Pick<CallContext, "correlationId"> {
  readonly requester: Pick<CallContext["requester"], "userId" | "userName">;
}

/** Port: who belongs to the mesh. */
export interface MeshPort {
  /**
   * Makes a join token for one node, good for an hour.
   *
   * @throws MeshError UNAUTHENTICATED for a wrong password, PERMISSION_DENIED
   */
  createJoinToken(
    label: string,
    password: string,
    context: MeshCallContext,
  ): Promise<{ readonly id: string; readonly token: string }>;
  /** Whether a join token that somebody shows would let a node in now. */
  isGoodToken(token: string): boolean;
  /** The member that has joined with a token. */
  joinedWith(tokenId: string): NodeId | undefined;
  /** Looks for a pending node where multicast may not reach; finding it is enough for it to be admitted. */
  lookFor(address: string): Promise<void>;
  /** @throws MeshError as `createJoinToken` */
  revoke(node: NodeId, password: string, context: MeshCallContext): Promise<void>;
}

/** Port: the clusters of the mesh. */
export interface ClustersPort {
  add(cluster: string, node: NodeId, context: CallContext): Promise<OperationView>;
  /** @throws MeshError FAILED_PRECONDITION when the node is in no cluster */
  remove(node: NodeId, context: CallContext): Promise<OperationView>;
  isInCluster(node: NodeId, context: CallContext): Promise<boolean>;
}
