// What other features ask about apps. The code behind it is imported only where there are apps, or where they are allowed.
import type { DoctorFinding } from "@pi-controller/feature/doctor";
import { localAccess } from "@pi-controller/hosts";
import type { AppsComponents } from "../components.ts";
import { instanceReportsCollection } from "../records.ts";

export interface AppOversight {
  /** For the doctor; undefined on a node that does not allow apps. @throws MeshError if the root helper fails */
  readonly diagnose: () => Promise<DoctorFinding | undefined>;
  /** The images that apps run, as their Compose files name them. */
  readonly images: () => { readonly app: string; readonly image: string }[];
}

export function appOversight(components: AppsComponents): AppOversight {
  const { documents, nodes, registry, root } = components;
  const ownReports = () => documents.own.collection(instanceReportsCollection);
  return {
    async diagnose() {
      const { allowsApps } = await import("@pi-controller/hosts/app-permission");
      if (components.isSimulated || !(await allowsApps(localAccess()))) return undefined;
      const { appsFinding } = await import("./doctor-check.ts");
      const reports = registry.all().flatMap(({ name }) => {
        const report = ownReports().get(name);
        return report === undefined ? [] : [[name, report] as const];
      });
      return appsFinding(await root.inspectAppNode({ images: [], paths: [] }), new Map(reports));
    },
    images: () =>
      registry
        .all()
        .filter(({ state }) => state !== "deleted")
        .flatMap(({ instances, name }) =>
          instances
            .filter(({ node }) => nodes.all().includes(node))
            .flatMap(
              ({ node }) =>
                documents.node(node).collection(instanceReportsCollection).get(name)?.services ?? [],
            )
            .map(({ image }) => ({ app: name, image })),
        ),
  };
}
