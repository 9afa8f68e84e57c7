import { defineCollection } from "@pi-controller/document";
import * as z from "zod";

export const MAX_ADDRESS_CHARACTERS = 200;

/** In a node's own document, as its only record: the address that its owner has configured for its web UI. */
export const pageAddressCollection = defineCollection({
  name: "alert-page-address",
  backup: { omitted: "derived" },
  schema: z.object({
    url: z
      .string()
      .max(MAX_ADDRESS_CHARACTERS)
      .regex(/^https?:\/\/[\w.:/~%[\]-]+$/),
  }),
});

/** The requests between peers. See `requests.ts`. */
export const METHODS = ["alerts.ping", "alerts.sync", "alerts.report"] as const;
export type Method = (typeof METHODS)[number];
