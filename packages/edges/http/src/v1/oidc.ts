// As released, a node without an OpenID provider answers 501.
import { MeshError } from "@pi-controller/schema";
import type { Adapters } from "./adapter.ts";

export const oidcAdapters: Adapters = {
  oidcProvidersTrust: {
    errors: ["UNIMPLEMENTED"],
    error: (error) =>
      error.details.reason === "NO_OIDC_PROVIDER" ? new MeshError("UNIMPLEMENTED", error.message) : error,
  },
};
