import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import type { AppRequest } from "../contract/index.ts";
import { readProjectHere } from "../node-procedures.ts";

/** Adds the files of the project that a request adopts, if any. @throws MeshError INVALID_ARGUMENT, NOT_FOUND or FAILED_PRECONDITION */
export async function withAdoptedFiles(
  { calls, registry }: Pick<AppsComponents, "calls" | "registry">,
  request: AppRequest,
  call: CallContext,
): Promise<AppRequest> {
  const { adopt: project, name, node } = request;
  if (project === undefined) return request;
  if (node === undefined) throw fieldError("Invalid app", "node", "name the node that runs the project");
  for (const field of ["files", "keepFiles", "composeFiles", "variables"] as const)
    if (request[field] !== undefined) throw fieldError("Invalid app", field, "cannot be combined with adopt");
  if ((registry.get(name)?.state ?? "deleted") !== "deleted")
    throw new MeshError("FAILED_PRECONDITION", `There already is an app ${name}. Choose another name`);
  return { ...request, ...(await calls.call(readProjectHere, { node, name, project }, call)) };
}
