import {
  ANY_ID_PATTERN,
  type CatalogQuery,
  idsOnly,
  type NameCatalog,
  NODE_ID_PATTERN,
} from "@pi-controller/cli-kit";
import {
  listApiTokens,
  listClientCertificates,
  listJoinTokens,
  listPendingNodes,
  listRoles,
  listSessions,
  listUsers,
} from "../contract/index.ts";

const ownOrAll = ({ all }: CatalogQuery) => (all === true ? ({ all: "true" } as const) : {});
const isNotRevoked = ({ state }: { readonly state: string }): boolean => state !== "revoked";

export const catalogs: Readonly<Record<string, NameCatalog>> = {
  "pending node": {
    sample: "porch",
    // It may have been approved already, which the node then explains.
    fallback: "node",
    idPattern: NODE_ID_PATTERN,
    list: async (client) =>
      (await client.call(listPendingNodes, {})).items.map(({ fingerprint, id, name }) => ({
        id,
        name,
        alias: fingerprint,
      })),
  },
  user: {
    sample: "mona",
    idPattern: /^user-[a-z0-9]{16}$/,
    list: async (client) =>
      (await client.call(listUsers, {})).items.map(({ displayName, id, name }) => ({
        id,
        name,
        alias: displayName,
      })),
  },
  "API token": {
    sample: "deploy",
    idPattern: ANY_ID_PATTERN,
    isPerUser: true,
    list: async (client, query) =>
      (await client.call(listApiTokens, ownOrAll(query))).items.filter(isNotRevoked),
  },
  "join token": {
    sample: "garden",
    idPattern: ANY_ID_PATTERN,
    list: async (client) =>
      (await client.call(listJoinTokens, {})).items
        .filter(isNotRevoked)
        .map(({ id, label }) => ({ id, name: label })),
  },
  "client certificate": {
    sample: "sensor",
    idPattern: ANY_ID_PATTERN,
    isPerUser: true,
    list: async (client, query) =>
      (await client.call(listClientCertificates, ownOrAll(query))).items
        .filter(isNotRevoked)
        .map(({ fingerprint, name }) => ({ id: fingerprint, name })),
  },
  session: {
    sample: "4f9c2a7be1d03c58",
    list: async (client) => idsOnly((await client.call(listSessions, {})).items),
  },
  role: {
    sample: "gardener",
    list: async (client) => (await client.call(listRoles, {})).items.map(({ name }) => ({ id: name })),
  },
};
