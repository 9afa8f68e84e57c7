import type { RootAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { isHookName } from "../plan/compose-config.ts";
import { composeCommand } from "./compose.ts";
import { siteOf } from "./mount-site.ts";
import { placesOf } from "./places.ts";
import { requireData } from "./presence.ts";
import { requireInstallation } from "./state.ts";

/**
 * The start of the command line for `apps run`. The container gets the app's label, image and gate, and no other is touched.
 *
 * @throws MeshError NOT_FOUND for an unknown service; FAILED_PRECONDITION if the app is stopped or its data is missing
 */
export async function oneOffCommand(
  access: RootAccess,
  app: string,
  service: string,
): Promise<readonly string[]> {
  const installation = await requireInstallation(access, app);
  const services = Object.keys(installation.imageIds).filter((name) => !isHookName(name));
  if (!services.includes(service))
    throw new MeshError(
      "NOT_FOUND",
      `App ${app} has no service ${service}, only ${services.join(", ")}. If it is in a profile, enable that first: pictl apps up --name ${app} --profile PROFILE`,
    );
  await requireData(siteOf(access, app));
  if (!(await access.exists(placesOf(app).gate)))
    throw new MeshError(
      "FAILED_PRECONDITION",
      `App ${app} is stopped, or is being changed. See: pictl apps get ${app}`,
    );
  // A newer Compose would mix its progress into the command's output.
  return ["unshare", ...composeCommand(installation), "--progress=quiet", "run", "--rm", "--no-deps"];
}
