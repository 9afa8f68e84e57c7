// An entry point of its own, so that the set-up API does not load all of this package.
import { MeshError } from "@pi-controller/schema";

export const notLoggedIn = (): MeshError => new MeshError("UNAUTHENTICATED", "Log in or send an API token");
