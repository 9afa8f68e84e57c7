import { randomBytes } from "node:crypto";
import { urlHost } from "@pi-controller/runtime";
import { type StoreTemplate, secretVariable } from "../store-template.ts";
import { PASSWORD_VARIABLE, valkeyContainers } from "./containers.ts";

/** The append-only file grows to twice the data, and a rewrite or a full sync puts further copies beside it. */
const VOLUME_BYTES_PER_DATA_BYTE = 8;
const DOWN_AFTER_MS = 5_000;

export const valkeyTemplate: StoreTemplate = {
  createCredentials: async () => ({ password: randomBytes(24).toString("hex") }),
  containers: ({ topology, volumeBytes }) =>
    valkeyContainers({
      ...topology,
      maxMemoryBytes: Math.floor(volumeBytes / VOLUME_BYTES_PER_DATA_BYTE),
      downAfterMs: DOWN_AFTER_MS,
    }),
  serverAccess: ({ name }) => ({ env: [secretVariable(PASSWORD_VARIABLE, name, "password")] }),
  clientAccess: ({ name, ip, topology }) => ({
    env: [
      secretVariable("STORE_PASSWORD", name, "password"),
      // The kubelet fills in the password.
      { name: "STORE_URL", value: `redis://default:$(STORE_PASSWORD)@${urlHost(ip)}:${topology.clientPort}` },
    ],
  }),
};
