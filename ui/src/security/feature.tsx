import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";
import { securitySections } from "./paths.ts";

const SecurityPage = lazyPage(async () => (await import("./security-page.tsx")).SecurityPage);

export const feature: UiFeature = {
  // It needs no right: every user can see their own sessions there.
  page: {
    title: "Security",
    manual: "guides/users",
    area: "mesh",
    isAdministration: true,
    order: 40,
    routes: [
      { path: "security", render: () => <SecurityPage section="overview" /> },
      ...securitySections.map((section) => ({
        path: `security/${section}`,
        render: () => <SecurityPage section={section} />,
      })),
    ],
  },
};
