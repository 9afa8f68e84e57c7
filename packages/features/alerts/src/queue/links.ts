import type { NodeId } from "@pi-controller/schema";
import { MAX_PAGE_CHARACTERS } from "../contract/index.ts";
import type { AlertsContext, AlertsPorts } from "../ports.ts";
import { MAX_ADDRESS_CHARACTERS, pageAddressCollection } from "../records.ts";
import type { Transport } from "./transport.ts";

export const MAX_LINK_CHARACTERS = MAX_ADDRESS_CHARACTERS + 1 + MAX_PAGE_CHARACTERS;
const KEY = "address";

type Components = Pick<AlertsContext, "documents" | "nodes"> & Pick<AlertsPorts, "pageAddress">;

/** Adds a message's link as it is sent, so that the link leads to a node that is alive. */
export function withLinks(components: Components, transport: Transport): Transport {
  return {
    probe: transport.probe,
    deliver(destination, message) {
      const address = bestAddress(components);
      const link = address && message.page && `${address}/${message.page}`;
      return transport.deliver(destination, { ...message, link });
    },
  };
}

/** Tells the other nodes this node's configured address, since any of them may be the one that sends. */
export async function publishAddress({ documents, pageAddress }: Components): Promise<void> {
  const records = documents.own.collection(pageAddressCollection);
  const own = pageAddress();
  if (own === undefined) return;
  const url = own.isConfigured && own.url.length <= MAX_ADDRESS_CHARACTERS ? own.url : undefined;
  if (records.get(KEY)?.url === url) return;
  await (url === undefined ? records.delete(KEY) : records.put(KEY, { url }));
}

function bestAddress({ documents, nodes, pageAddress }: Components): string | undefined {
  const own = pageAddress();
  if (own?.isConfigured) return own.url;
  const configuredOn = (node: NodeId) =>
    documents.node(node).collection(pageAddressCollection).get(KEY)?.url ?? [];
  return (
    nodes
      .all()
      .filter((node) => nodes.isAlive(node))
      .flatMap(configuredOn)[0] ?? own?.url
  );
}
