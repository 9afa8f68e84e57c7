import { lazyPage } from "../components/pages.tsx";
import { WATCHING } from "../devices/rights.ts";
import type { UiFeature } from "../features/define-feature.ts";
import { HomePage } from "./home-page.tsx";
import { HOME_PATH } from "./layout.ts";

const ViewsPage = lazyPage(async () => (await import("./edit/views-page.tsx")).ViewsPage);
const TabletPage = lazyPage(async () => {
  // Nobody stands at a wall tablet to press Reload.
  const retry = setTimeout(() => window.location.reload(), 60_000);
  const loaded = await import("./tablet/tablet-page.tsx");
  clearTimeout(retry);
  return loaded.TabletPage;
});

export const feature: UiFeature = {
  page: {
    title: "Home",
    manual: "guides/web-ui#home",
    area: "home",
    order: 0,
    needs: WATCHING,
    routes: [
      { path: HOME_PATH, render: () => <HomePage /> },
      { path: "views", title: "Views", render: () => <ViewsPage /> },
    ],
  },
  standalonePage: { path: "/tablet", render: () => <TabletPage /> },
};
