import { definitions } from "@pi-controller/client/procedures";
import { type Resource, resourcesAmong } from "../resources/resources.ts";

/** The resources of all features. */
export const resources: readonly Resource[] = resourcesAmong(definitions.filter((each) => "effect" in each));
