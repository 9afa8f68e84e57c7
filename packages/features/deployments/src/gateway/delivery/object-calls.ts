import type { RelayResponse } from "@pi-controller/procedures/relay";
import { MeshError } from "@pi-controller/schema";
import type { DeploymentsComponents } from "../../ports.ts";
import { NAMESPACE } from "../../runtime/names.ts";
import { checkEntries, type ObjectStore } from "../../store/object-store.ts";
import { StorePool } from "../../store/store-pool.ts";
import { type Call, NotDelivered, type ObjectTarget } from "../call.ts";
import { classIdOf, type Site } from "../routing.ts";
import { entriesOf, listQueryOf, objectResponse, pageResponse } from "./object-formats.ts";

export type ObjectCallsComponents = Pick<DeploymentsComponents, "clock" | "clusters">;

/** Reads and writes objects in the stores of this node's cluster. Only a server can. */
export class ObjectCalls {
  readonly #components: ObjectCallsComponents;
  readonly #pool: StorePool;

  constructor(components: ObjectCallsComponents) {
    this.#components = components;
    this.#pool = new StorePool(components);
  }

  /** @throws NotDelivered; MeshError NOT_FOUND, and as `ObjectStore` */
  async run(call: Call<ObjectTarget>, site: Site): Promise<RelayResponse> {
    const operation = operationOf(call, site);
    let mayHaveWritten = false;
    try {
      return await this.#components.clusters.withApi(site.cluster.id, (kube) =>
        this.#pool.use(kube, { namespace: NAMESPACE, name: site.request.name }, (store) => {
          mayHaveWritten = call.target.action === "put" || call.target.action === "delete";
          return operation(store);
        }),
      );
    } catch (error) {
      const isUnavailable = error instanceof MeshError && error.code === "UNAVAILABLE";
      throw isUnavailable && !mayHaveWritten ? new NotDelivered(error.message, error) : error;
    }
  }

  close(): void {
    this.#pool.close();
  }
}

/** Validates the request before any connection is made. */
function operationOf(
  { request, target }: Call<ObjectTarget>,
  site: Site,
): (store: ObjectStore) => Promise<RelayResponse> {
  if (target.action === "list") {
    const query = listQueryOf(target.partition, request.query);
    return (store) => store.list(query).then(pageResponse);
  }
  const address = { partition: target.partition, id: target.objectId };
  const empty = (status: number): RelayResponse => ({ status, headers: {}, body: new Uint8Array() });
  switch (target.action) {
    case "get":
      return async (store) => {
        const entries = await store.get(address);
        if (entries === undefined)
          throw new MeshError("NOT_FOUND", `${target.class} has no object ${address.id}`);
        return objectResponse(
          { ...address, classId: classIdOf(site.request), entries },
          request.headers["accept"],
        );
      };
    case "put": {
      const entries = entriesOf(request);
      checkEntries(entries);
      return (store) => store.put(address, entries).then(() => empty(200));
    }
    case "delete":
      return (store) => store.delete(address).then(() => empty(204));
  }
}
