import { idsOnly, type NameCatalog, SAMPLE_ULID } from "@pi-controller/cli-kit";
import { listBackups } from "../contract/index.ts";

export const catalogs: Readonly<Record<string, NameCatalog>> = {
  backup: {
    sample: SAMPLE_ULID,
    list: async (client) => idsOnly((await client.call(listBackups, {})).items),
  },
  "cluster backup": {
    list: async (client) => idsOnly((await client.call(listBackups, {})).clusters),
  },
  "backup target": {
    sample: "/media/usb",
    idPattern: /^[0-9A-Z]{26}$/,
    list: async (client, { node }) =>
      (await client.call(listBackups, {})).targets
        .filter((target) => node === undefined || target.node === node)
        .map(({ id, place }) => ({ id, name: place })),
  },
  "lost node": {
    sample: "porch",
    idPattern: /^[a-z0-9-]+$/,
    list: async (client) =>
      (await client.call(listBackups, {})).lostNodes.map(({ displayName, name }) => ({
        id: name,
        alias: displayName,
      })),
  },
};
