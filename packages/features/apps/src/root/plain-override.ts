import type { Override } from "./override.ts";
import { IMAGE_LABEL } from "./places.ts";
import type { Installation } from "./results.ts";

interface OverriddenService {
  readonly labels?: Readonly<Record<string, string>>;
  readonly volumes?: readonly { readonly type: string }[];
}

/** Reduces our override to what plain Compose needs to run the same images on the same data. It outlives the package. */
export function plainOverride({ app, imageIds }: Installation, file: Override["file"]): object {
  const services = Object.entries<OverriddenService>(file.services).map(
    ([name, { labels, volumes = [] }]): [string, object] => [
      name,
      {
        image: imageIds[name],
        pull_policy: "never",
        labels: { [IMAGE_LABEL]: labels?.[IMAGE_LABEL] },
        volumes: volumes.filter(({ type }) => type === "volume"),
      },
    ],
  );
  // With other labels, a newer Compose would offer to recreate the volumes.
  return { name: app, services: Object.fromEntries(services), volumes: file.volumes };
}
