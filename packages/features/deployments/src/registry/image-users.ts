import type { StoredDeployment } from "./revisions.ts";

export interface ImageUser {
  /** As in the plan, so with a digest if the image was uploaded. */
  readonly image: string;
  readonly deployment: string;
}

/** The images of all kept revisions, since an undo or a rollback needs those of earlier ones. */
export function imageUsers(deployments: readonly StoredDeployment[]): ImageUser[] {
  return deployments.flatMap(({ name, overruled, revisions }) => {
    const kept = [...revisions, ...overruled.filter((entry) => entry.kind === "revision")];
    const functions = kept.flatMap(({ plan }) => plan.units.flatMap((unit) => unit.functions));
    return [...new Set(functions.map(({ image }) => image))].map((image) => ({ image, deployment: name }));
  });
}
