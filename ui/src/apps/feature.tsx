import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const AppsPage = lazyPage(async () => (await import("./apps-page.tsx")).AppsPage);
const DeploymentPage = lazyPage(async () => (await import("./deployment-page.tsx")).DeploymentPage);
const AppPage = lazyPage(async () => (await import("./compose/page/app-page.tsx")).AppPage);
const NewAppPage = lazyPage(async () => (await import("./compose/edit/editor-page.tsx")).NewAppPage);
const EditAppPage = lazyPage(async () => (await import("./compose/edit/editor-page.tsx")).EditAppPage);
const NodeAppsPanel = lazyPage(
  async () => (await import("./compose/node/node-apps-panel.tsx")).NodeAppsPanel,
  null,
);

export const feature: UiFeature = {
  page: {
    title: "Apps",
    manual: "guides/compose",
    area: "programs",
    feature: "apps",
    order: 20,
    needs: [
      { verb: "list", resource: "apps" },
      { verb: "list", resource: "deployments" },
    ],
    routes: [
      { path: "apps", render: () => <AppsPage section="apps" /> },
      { path: "new-app", title: "New app", render: () => <NewAppPage /> },
      { path: "apps/compose/:id", title: "App", render: (name) => <AppPage key={name} name={name} /> },
      {
        path: "apps/compose/:id/edit",
        title: "Edit app",
        render: (name) => <EditAppPage key={name} name={name} />,
      },
      { path: "deployments", title: "Deployments", render: () => <AppsPage section="deployments" /> },
      { path: "apps/:id", title: "App", render: (id) => <DeploymentPage key={id} id={id} /> },
      { path: "packages", title: "Packages", render: () => <AppsPage section="packages" /> },
      { path: "images", title: "Images", render: () => <AppsPage section="images" /> },
    ],
  },
  nodePanels: [
    {
      order: 62,
      when: ({ may, node }) => node.kind === "peer" && may("list", "apps"),
      component: NodeAppsPanel,
    },
  ],
};
