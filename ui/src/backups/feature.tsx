import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const BackupsPage = lazyPage(async () => (await import("./backups-page.tsx")).BackupsPage);
const ReplaceKeysPage = lazyPage(async () => (await import("./replace-keys-page.tsx")).ReplaceKeysPage);
const OldCardBanner = lazyPage(async () => (await import("./old-card-banner.tsx")).OldCardBanner, null);
const FirstKitPrompt = lazyPage(async () => (await import("./first-kit-prompt.tsx")).FirstKitPrompt, null);

export const feature: UiFeature = {
  page: {
    title: "Backups",
    manual: "guides/backups",
    area: "mesh",
    isAdministration: true,
    order: 45,
    needs: { verb: "list", resource: "backups" },
    routes: [
      { path: "backups", render: () => <BackupsPage /> },
      { path: "backups/replace-keys", title: "Replace keys", render: () => <ReplaceKeysPage /> },
    ],
  },
  banners: [
    { order: 90, component: FirstKitPrompt },
    { order: 25, when: ({ may }) => may("list", "nodes"), component: OldCardBanner },
  ],
};
