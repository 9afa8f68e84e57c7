import { isWithin } from "../files/paths.ts";
import type { AppsClient, NodeInspection } from "../root/index.ts";
import type { Adoption, NodeQuery } from "../root/inputs.ts";
import { placesOf } from "../root/places.ts";

/** Inspects the node as if a project already were the app, so that its own ports, names and memory are no conflict. */
export async function inspectAsAdopted(
  root: AppsClient,
  { app, folder, project }: Pick<Adoption, "folder" | "project"> & { readonly app: string },
  { images, paths }: NodeQuery,
): Promise<NodeInspection> {
  const link = placesOf(app).project;
  const placeOf = (path: string): string => (isWithin(path, link) ? folder + path.slice(link.length) : path);
  const node = await root.inspectAppNode({ images, paths: paths.map(placeOf) });
  return {
    ...node,
    existingPaths: paths.filter((path) => node.existingPaths.includes(placeOf(path))),
    containers: node.containers.map((each) =>
      each.project === project ? { ...each, app, project: app } : each,
    ),
    memory: { ...node.memory, availableBytes: node.memory.totalBytes },
  };
}
