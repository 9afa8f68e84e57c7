import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const AppsPage = lazyPage(async () => (await import("./apps-page.tsx")).AppsPage);
const DeploymentPage = lazyPage(async () => (await import("./deployment-page.tsx")).DeploymentPage);

export const feature: UiFeature = {
  page: {
    title: "Apps",
    manual: "guides/apps",
    group: "compute",
    order: 32,
    needs: { verb: "list", resource: "deployments" },
    routes: [
      { path: "apps", render: () => <AppsPage section="deployments" /> },
      { path: "apps/:id", title: "App", render: (id) => <DeploymentPage key={id} id={id} /> },
      { path: "packages", title: "Packages", render: () => <AppsPage section="packages" /> },
      { path: "images", title: "Images", render: () => <AppsPage section="images" /> },
    ],
  },
};
