import type { Example } from "../../packages/edges/http/src/openapi/public-document.ts";

/** By operation id. */
export const examples: Readonly<Record<string, Example>> = {};
