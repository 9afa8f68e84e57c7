// Writes the OpenAPI document into the directory that is its argument. See build-openapi.ts.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { contracts } from "../../packages/catalog/src/contracts.ts";
import { definitionsOf } from "../../packages/client/src/definitions.ts";
import { publicDocument } from "../../packages/edges/http/src/openapi/public-document.ts";
import { createRoutes, loadWithResources } from "../../packages/edges/http/src/routes/create-routes.ts";
import { built } from "../../packages/edges/http/src/routes/deferred-route.ts";
import { gatewayRelays } from "../../packages/features/deployments/src/gateway/relays.ts";
import { namedKinds } from "../../peer/src/member/named-kinds.ts";
import { repositoryManifest } from "../processes.ts";
import { examples } from "./examples.ts";
import { sourceNotes } from "./source-notes.ts";
import { typeNames } from "./type-names.ts";

/** Stands for all that the routes need to answer a request, since they are only described here. */
const unused: unknown = new Proxy({}, { get: () => unused });

const definitions = definitionsOf(contracts);
const components = {
  events: unused as never,
  gateway: unused as never,
  health: unused as never,
  identity: unused as never,
  installation: unused as never,
  recovery: unused as never,
  security: unused as never,
  procedures: { definitions: definitions.filter((each) => "effect" in each) } as never,
  downloads: definitions
    .filter((each) => "mediaType" in each)
    .map((definition) => ({ definition, run: unused as never })),
  uploads: definitions
    .filter((each) => "maxBytes" in each)
    .map((definition) => ({ definition, run: unused as never })),
  relays: gatewayRelays(unused as never),
};
const routes = createRoutes(components, { loadExporter: unused as never });
const { version } = repositoryManifest();

const document = publicDocument((await loadWithResources(routes, components)).map(built), version, {
  ...sourceNotes,
  examples,
  namedKinds: namedKinds(unused as never),
  typeNames,
});
// A number says nothing, and would change with the order of a union.
const numbered = Object.keys(document.components.schemas).filter((name) => /Form\d/.test(name));
if (numbered.length > 0)
  throw new Error(`Put each of these into a constant whose name ends with Schema: ${numbered.join(", ")}`);
writeFileSync(join(process.argv[2] ?? "", "v2.json"), JSON.stringify(document));
