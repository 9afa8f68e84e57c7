import { resourceKinds } from "../contract/index.ts";
import { customResourceDefinition } from "./custom-resources.ts";
import { deviceClasses } from "./device-classes.ts";
import { controllerAccount, nodeRole, userRoles } from "./roles.ts";

/** The objects that are installed into a cluster, keyed by the file in `crds` that shows them. */
export const definitionFiles: Readonly<Record<string, readonly DefinedObject[]>> = {
  ...Object.fromEntries(
    resourceKinds.map((resource) => [`${resource.plural}.yaml`, [customResourceDefinition(resource)]]),
  ),
  "roles.yaml": userRoles,
  "controller.yaml": [...controllerAccount, ...nodeRole],
  "deviceclasses.yaml": deviceClasses,
};

/** An object that the product installs into a cluster. */
export interface DefinedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}
