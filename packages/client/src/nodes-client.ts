import * as contract from "@pi-controller/nodes/contract";
import type { NodeId, NodeRegistration, NodeUpdate, nodeQuerySchema } from "@pi-controller/schema";
import type * as z from "zod";
import type { CallOptions } from "./call-options.ts";
import type { ProcedureCalls } from "./procedure-client.ts";

/** The query of `GET /api/v2/nodes`; omitted fields get the server's defaults. */
export type NodeListQuery = Partial<Omit<z.input<typeof nodeQuerySchema>, "limit">> & {
  readonly limit?: number;
};

export interface WriteOptions extends CallOptions {
  /** The revision that the change is based on. It fails with FAILED_PRECONDITION if the revision has changed. */
  readonly ifMatch?: string;
}

export function nodesClient({ callVoid, callWithResponse, call, callWithRevision }: ProcedureCalls) {
  return {
    nodes: {
      list: (query: NodeListQuery = {}, options?: CallOptions) => call(contract.listNodes, query, options),
      /** @throws MeshError NOT_FOUND */
      get: (id: NodeId, options?: CallOptions) => callWithRevision(contract.getNode, { id }, options),
      /** `created` is false when the machine was known already. */
      async create(registration: NodeRegistration, options?: CallOptions) {
        const { body, revision, status } = await callWithResponse(
          contract.registerNode,
          registration,
          options,
        );
        return { value: body, revision, created: status === 201 };
      },
      /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION, ALREADY_EXISTS when another node has the name */
      update: (id: NodeId, update: NodeUpdate, options?: WriteOptions) =>
        callWithRevision(contract.updateNode, { ...update, id }, options),
      /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION when the node is alive */
      remove: (id: NodeId, options?: WriteOptions) => callVoid(contract.removeNode, { id }, options),
      /** @throws MeshError NOT_FOUND */
      metrics: (
        id: NodeId,
        query?: { readonly since?: string; readonly limit?: number },
        options?: CallOptions,
      ) => call(contract.getNodeMetrics, { ...query, id }, options),
    },
  };
}
