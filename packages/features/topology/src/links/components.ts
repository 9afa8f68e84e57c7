import type { MeshContext } from "@pi-controller/feature";
import type { LinkPorts } from "../ports.ts";

export type LinksContext = Pick<
  MeshContext,
  "calls" | "clock" | "logger" | "membership" | "newId" | "signer"
>;
export type Components = LinksContext & LinkPorts;
